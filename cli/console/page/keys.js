// The keys of the page. `?` lists them.
import {say, undo} from './commands.js';
import {byId} from './dom.js';
import {closeMenu, isMenuOpen, menuKey, openMenu} from './menu.js';
import {model} from './model.js';
import {switchTheme} from './theme.js';
import {endTour, isTourOpen, startTour} from './tour.js';
import {lookAtTime, moveBySeconds, zoom} from './view.js';

let digits = '';  // of a node's number: 1 2 opens n12

const press = id => () => byId(id).click();

function openTarget(target) {
  const button = document.querySelector(`[data-target="${CSS.escape(target)}"]`);
  if (!button) return false;
  closeMenu();
  button.focus();
  openMenu(button);
  return true;
}

function openNode(digit) {
  const nodes = model.hello?.nodes ?? [];
  digits = nodes[digits + digit - 1] ? digits + digit : digit;
  const node = nodes[digits - 1];
  return Boolean(node) && openTarget(node.id);
}

function leave() {
  if (isTourOpen()) return endTour();
  document.activeElement.blur();
  say({rc: 0, says: ''});
  return lookAtTime(null);
}

const keys = {
  arrowleft: event => moveBySeconds(event.shiftKey ? -10 : -1),
  arrowright: event => moveBySeconds(event.shiftKey ? 10 : 1),
  n: () => lookAtTime(null),
  '+': () => zoom(-1),
  '=': () => zoom(-1),
  '-': () => zoom(1),
  k: press('clone'),
  g: press('go-back'),
  u: undo,
  h: press('heal'),
  l: press('workload'),
  w: () => openTarget('compute'),
  v: press('volume-button'),
  t: startTour,
  d: switchTheme,
  '?': press('open-help'),
  '/': () => { byId('command').focus(); byId('command').select(); },
  escape: leave,
};

function takeKey(event) {
  const key = event.key.toLowerCase();
  if (/^\d$/.test(key)) return openNode(key);
  digits = '';
  if (isMenuOpen()) return menuKey(event.key);
  if (keys[key]) {
    keys[key](event);
    return true;
  }
  return /^[a-z]$/.test(key) && openTarget(`az:${key}`);
}

// A key that is held moves on, and does nothing else again: it must not answer the question that it opened.
function mayRepeat({key}) {
  if (document.activeElement === byId('command')) return key !== 'Enter';
  return /^(Arrow|Page|Tab$)/.test(key);
}

document.addEventListener('keydown', event => {
  if (event.ctrlKey || event.metaKey || event.altKey || byId('volumes').matches(':popover-open')) return;
  if (event.repeat && !mayRepeat(event)) {
    event.preventDefault();  // else Enter clicks the button again
    return;
  }
  if (document.querySelector('dialog[open]')) return;
  if (document.activeElement.matches('#command, select') && event.key !== 'Escape') return;
  if (takeKey(event)) event.preventDefault();
});
