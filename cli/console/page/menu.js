// The menu of a node, a zone or the writer: each fault with its cost, which the server's dry run tells. A fault cannot
// be chosen before its cost is there, and one that stops writes or deletes data asks twice.
import {LOOKS_ONLY, act, showCommand} from './commands.js';
import {byId, make, setClass, setText} from './dom.js';
import {targetName} from './format.js';
import {actionsFor, nodesOf} from './faults.js';
import {model} from './model.js';
import {run} from './server.js';

const menu = byId('menu');
let items = [];  // {action, button, cost: {text, bad, breaks}, isSure}
let opener = null;

export const isMenuOpen = () => !menu.hidden;

export function closeMenu() {
  if (menu.hidden) return;
  menu.hidden = true;
  items = [];
  opener?.focus({preventScroll: true});
  showCommand(null);
}

const argvOf = ({action, cost}) => (cost?.breaks && !action.deletes ? [...action.argv, '--force'] : action.argv);

function point(item) {
  showCommand(argvOf(item));
  setText(byId('menu-command'), `hexad ${argvOf(item).join(' ')}`);
}

function choose(item) {
  item.button.focus();
  if (!item.cost || item.action.reason) return;
  if ((item.cost.breaks || item.action.deletes) && !item.isSure) {
    item.isSure = true;
    const warning = item.action.deletes ? `Its disk is erased; ${item.cost.text}` : item.cost.text.split(':')[0];
    setText(item.button.lastChild, `${warning}. Press again to do it.`);
    return;
  }
  const argv = argvOf(item);
  closeMenu();
  act(argv);
}

function showCost(item, cost) {
  item.cost = cost;
  setText(item.button.lastChild, cost.text);
  setClass(item.button.lastChild, 'bad', cost.bad);
  if (document.activeElement === item.button) point(item);
}

async function askCost(item) {
  const {action} = item;
  if (action.known) return showCost(item, {text: action.known, bad: false, breaks: false});
  try {
    const {rc, says, cost} = await run(action.argv, {dryRun: true});
    if (rc !== 0) action.reason = says;
    if (cost?.breaks && action.deletes) {
      action.reason = `Not from this page: ${cost.text}`;
      item.button.setAttribute('aria-disabled', 'true');
      return showCost(item, {...cost, text: action.reason});
    }
    return showCost(item, cost ?? {text: says || 'what it costs is not known', bad: rc !== 0, breaks: false});
  } catch (error) {
    action.reason = error.message;
    return showCost(item, {text: error.message, bad: true, breaks: false});
  }
}

function makeItem(action) {
  const button = make('button', {role: 'menuitem', 'aria-disabled': action.reason ? 'true' : null},
                      make('kbd', {}, action.key.toUpperCase()), make('b', {}, action.name),
                      make('span', {}, action.reason ?? 'asking what it costs'));
  const item = {action, button, cost: null, isSure: false};
  button.addEventListener('focus', () => point(item));
  button.addEventListener('mouseenter', () => button.focus());
  button.addEventListener('click', () => choose(item));
  return item;
}

function describe(target) {
  if (target === 'compute' && model.state.volume.writer === 'none') return 'no process writes to this volume';
  if (target === 'compute' && model.state.volume.writer === 'idle') return 'paused until a client connects';
  if (target === 'compute') return 'orders commits and waits for the fourth copy';
  const nodes = nodesOf(target);
  if (target.startsWith('az:')) return nodes.map(node => node.id).join(', ');
  const {az, address, pid} = nodes[0] ?? {};
  return [`zone ${az}`, address, pid ? `pid ${pid}` : null].filter(Boolean).join(', ');
}

function placeBeside(box) {
  const isWriter = opener.dataset.target === 'compute';
  const left = isWriter ? box.left : box.right + 10;
  const top = isWriter ? box.bottom + 8 : box.top - 8;
  menu.style.left = `${Math.max(8, Math.min(left, innerWidth - menu.offsetWidth - 8))}px`;
  menu.style.top = `${Math.max(8, Math.min(top, innerHeight - menu.offsetHeight - 48))}px`;
}

export function openMenu(button) {
  if (!model.state) return;
  const {target} = button.dataset;
  opener = button;
  setText(byId('menu-title'), target === 'compute' ? 'The writer' : targetName(target));
  setText(byId('menu-about'), describe(target));
  setText(byId('menu-command'), '');
  items = model.hello.look ? [] : actionsFor(target).map(makeItem);
  byId('menu-items').replaceChildren(...items.map(item => item.button));
  byId('menu-reason').hidden = !model.hello.look;
  setText(byId('menu-reason'), model.hello.look ? LOOKS_ONLY : '');
  menu.hidden = false;
  placeBeside(button.getBoundingClientRect());
  for (const item of items) if (!item.action.reason) askCost(item);
  (items[0]?.button ?? menu).focus();
}

// Returns whether the key was for the menu.
export function menuKey(key) {
  const at = items.findIndex(item => item.button === document.activeElement);
  const move = {ArrowDown: 1, ArrowUp: -1}[key];
  if (move && items.length) items[(at + move + items.length) % items.length].button.focus();
  else if (key === 'Tab' || key === 'Escape') closeMenu();
  const chosen = items.find(item => item.action.key === key.toLowerCase());
  if (chosen) choose(chosen);
  return Boolean(move || chosen || key === 'Tab' || key === 'Escape');
}

document.addEventListener('click', ({target}) => {
  const button = target.closest('[data-target]');
  if (button) openMenu(button);
  else if (!menu.contains(target)) closeMenu();
});
