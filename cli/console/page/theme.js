// Light or dark: as the system says, until somebody chooses. Canvases get their colours here, as they cannot read CSS.
import {byId, make} from './dom.js';
import {changed} from './redraw.js';
import {keep, recall} from './storage.js';

const KEY = 'hexad-console-theme';
const NAMES = ['back', 'card', 'ink', 'mid', 'dim', 'line', 'soft', 'ok', 'bad', 'bad-back', 'clone', 'bar',
               'cpu', 'wait-1', 'wait-2', 'wait-3', 'wait-4'];
const systemIsDark = matchMedia('(prefers-color-scheme: dark)');

export const colors = {};
export const fonts = {};

function readColors() {
  const probe = make('i', {hidden: true});
  document.body.append(probe);
  for (const name of NAMES) {
    probe.style.color = `var(--${name})`;
    colors[name] = getComputedStyle(probe).color;
  }
  fonts.sans = getComputedStyle(document.body).fontFamily;
  probe.remove();
  changed('theme', {soon: true});
}

function show(theme) {
  if (theme) document.documentElement.dataset.theme = theme;
  readColors();
}

export function switchTheme() {
  const isDark = (document.documentElement.dataset.theme ?? (systemIsDark.matches ? 'dark' : 'light')) === 'dark';
  const theme = isDark ? 'light' : 'dark';
  keep('localStorage', KEY, theme);
  show(theme);
}

byId('theme').addEventListener('click', switchTheme);
systemIsDark.addEventListener('change', readColors);
show(recall('localStorage', KEY));
