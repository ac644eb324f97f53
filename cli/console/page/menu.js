// The menu of a target or of a kind of fault: each command with its cost, which the server's dry run tells. None can
// be chosen before its cost is there. This is only a preview: act() asks before a command that does harm.
import {LOOKS_ONLY, act, showCommand} from './commands.js';
import {byId, make, setClass, setText} from './dom.js';
import {bytes, commandText, serverName, targetName} from './format.js';
import {actionsFor, actionsNamed, nodesOf} from './faults.js';
import {model} from './model.js';
import {run} from './server.js';

const FAULTS = {
  Kill: 'end a process with SIGKILL',
  Pause: 'freeze a process with SIGSTOP',
  Slow: 'add 50 ms to each fsync',
  Cut: 'partition it from the rest of the cluster',
  Wipe: 'erase a disk; its peers rebuild it',
};
const menu = byId('menu');
let items = [];  // {action, button, cost: {text, bad, breaks}}
let opener = null;

export const isMenuOpen = () => !menu.hidden;

export function closeMenu() {
  if (menu.hidden) return;
  menu.hidden = true;
  items = [];
  opener?.focus({preventScroll: true});
  showCommand(null);
}

function point(item) {
  showCommand(item.action.argv);
  setText(byId('menu-command'), commandText(item.action.argv));
}

function choose(item) {
  item.button.focus();
  if (!item.cost || item.action.reason) return;
  closeMenu();
  act(item.action.argv);
}

function showCost(item, cost) {
  item.cost = cost;
  setText(item.button.lastChild, cost.text);
  setClass(item.button.lastChild, 'bad', cost.bad);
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
    return showCost(item, cost ?? {text: says || 'the effect is unknown', bad: rc !== 0, breaks: false});
  } catch (error) {
    action.reason = error.message;
    return showCost(item, {text: error.message, bad: true, breaks: false});
  }
}

function makeItem(action) {
  const button = make('button', {role: 'menuitem', 'aria-disabled': action.reason ? 'true' : null},
                      action.key && make('kbd', {}, action.key.toUpperCase()), make('b', {}, action.name),
                      make('span', {}, action.reason ?? 'checking the effect'));
  const item = {action, button, cost: null};
  button.addEventListener('focus', () => point(item));
  button.addEventListener('mouseenter', () => button.focus({preventScroll: true}));
  button.addEventListener('click', () => choose(item));
  return item;
}

function describe(target) {
  if (target === 'compute' && model.state.volume.writer === 'none') return 'no process writes to this volume';
  if (target === 'compute' && model.state.volume.writer === 'idle') return 'paused until a client connects';
  if (target === 'compute') return 'orders commits and waits for the write quorum';
  const nodes = nodesOf(target);
  const {zone, engine} = model.state.volume;
  const writer = target === `az:${zone}` ? `, and ${serverName(engine) ?? 'the writer'}` : '';
  if (target.startsWith('az:')) return `${nodes.map(node => node.id).join(', ')}${writer}`;
  const {az, address, pid, disk} = nodes[0] ?? {};
  return [`zone ${az}`, address, pid && `pid ${pid}`, disk && bytes(disk)].filter(Boolean).join(', ');
}

function place() {
  const box = opener.getBoundingClientRect();
  const isBelow = !opener.closest('#zones') || box.right + menu.offsetWidth > innerWidth;
  const left = isBelow ? box.left : box.right + 10;
  const top = isBelow ? box.bottom + 6 : box.top - 8;
  menu.style.left = `${Math.max(8, Math.min(left, document.body.clientWidth - menu.offsetWidth - 8))}px`;
  menu.style.top = `${Math.max(8, Math.min(top, innerHeight - menu.offsetHeight - 48))}px`;
}

// One at a time, as the server runs them, so that a chosen fault does not queue behind the rest. The focused one first.
async function askCosts(asked) {
  while (items === asked) {
    const waiting = asked.filter(item => !item.cost && !item.action.reason);
    if (!waiting.length) return;
    await askCost(waiting.find(item => item.button === document.activeElement) ?? waiting[0]);
  }
}

function show(button, {title, about, actions, reason = ''}) {
  opener = button;
  setText(byId('menu-title'), title);
  setText(byId('menu-about'), about);
  setText(byId('menu-command'), '');
  items = model.hello.look ? [] : actions.map(makeItem);
  byId('menu-items').replaceChildren(...items.map(item => item.button));
  setText(byId('menu-reason'), model.hello.look ? LOOKS_ONLY : reason);
  byId('menu-reason').hidden = !byId('menu-reason').textContent;
  menu.hidden = false;
  place();
  (items[0]?.button ?? menu).focus({preventScroll: true});
  askCosts(items);
}

// `button` names a target, whose faults are listed, or a fault, whose targets are.
export function openMenu(button) {
  if (!model.state) return;
  const {target, fault} = button.dataset;
  if (target) {
    const title = target === 'compute' ? 'The writer' : targetName(target);
    show(button, {title, about: describe(target), actions: actionsFor(target)});
    return;
  }
  const actions = actionsNamed(fault);
  const reason = actions.length ? actions[0].reason ?? '' : 'Nothing is running. Heal all starts it.';
  show(button, {title: button.textContent, about: FAULTS[fault], actions: reason ? [] : actions, reason});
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

new ResizeObserver(() => { if (!menu.hidden) place(); }).observe(menu);  // a cost may need a second line
document.addEventListener('click', ({target}) => {
  const button = target.closest('[data-target], [data-fault]');
  if (button) openMenu(button);
  else if (!menu.contains(target)) closeMenu();
});
