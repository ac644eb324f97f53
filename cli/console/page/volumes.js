// The volume menu. Its entries are links, so the browser's back button works.
import {byId, make} from './dom.js';
import {model} from './model.js';

const WIDTH = 360;  // as in parts.css
const menu = byId('volumes');

function link({name, writer, address}) {
  const isShown = name === model.hello.volume;
  return make('a', {href: `?volume=${encodeURIComponent(name)}`, 'aria-current': isShown && 'page', autofocus: isShown},
              make('b', {}, name),
              make('span', {class: 'note'}, [writer || 'no writer', address].filter(Boolean).join(' at ')));
}

menu.addEventListener('beforetoggle', ({newState}) => {
  if (newState !== 'open') return;
  const {left, bottom} = byId('volume-button').getBoundingClientRect();
  const x = Math.max(8, Math.min(left - 16, document.body.clientWidth - WIDTH - 8));
  menu.style.inset = `${bottom + 8}px auto auto ${x}px`;
  menu.replaceChildren(...(model.volumes.length ? model.volumes.map(link) : ['No node lists a volume.']));
});

menu.addEventListener('keydown', event => {
  const next = {ArrowDown: event.target.nextElementSibling, ArrowUp: event.target.previousElementSibling}[event.key];
  if (!next) return;
  event.preventDefault();
  next.focus();
});
