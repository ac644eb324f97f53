// PostgreSQL's active sessions: a lane of the chart, and the top wait events and statements below it.
import {fill, write} from './canvas.js';
import {byId, make, setClass, setText} from './dom.js';
import {clock} from './format.js';
import {OTHER, STACK, assignColors, colorOf, loadBy, samplesIn} from './load.js';
import {model, serverNow} from './model.js';
import {drawOn} from './redraw.js';
import {view} from './view.js';

const BARS = 90;
const ROWS = 6;
const CURSOR_MS = 10_000;  // the lists cover this much time before the cursor
const STALE_MS = 5000;

export const hasSessions = () => model.state?.volume.engine === 'postgres' || model.sessions.length > 0;

function drawLane(axis, samples, top, bottom) {
  const {context, left, right} = axis;
  const size = Math.max(1000, (axis.to - axis.from) / BARS);
  const bars = [...Map.groupBy(samples, ({t}) => Math.floor(t / size) * size)].map(([t, group]) =>
    ({t, load: 0, byColor: {}, ...loadBy(group, () => '')[0]}));
  const most = Math.max(2, ...bars.map(({load}) => Math.ceil(load - 1e-6)));
  const middle = (top + bottom) / 2;
  for (const y of [top, bottom]) fill(context, 'line', left, y, right - left, 1);
  for (const {t, byColor} of bars) {
    let y = bottom;
    for (const color of STACK) {
      const height = (byColor[color] ?? 0) / most * (bottom - top);
      y -= height;
      fill(context, color, axis.x(t), y, Math.max(0, axis.x(t + size) - axis.x(t) - 1), height);
    }
  }
  write(context, String(most), left - 8, top + 8, {align: 'right'});
  write(context, 'active', 0, middle);
  write(context, 'sessions', 0, middle + 13);
  const last = bars.findLast(({t}) => t < axis.to);
  if (last && !problem()) write(context, last.load.toFixed(1), right + 8, middle + 4, {color: 'ink', weight: 600});
}

function problem() {
  const last = model.sessions.at(-1);
  if (!last) return 'no sample yet';
  if (serverNow() - last.t > STALE_MS) return `no sample since ${clock(last.t)}`;
  return last.active ? null : `cannot sample: ${last.error}`;
}

// Rows are reused, so that selected text and tooltips survive an update.
function showList(list, groups, widthOf) {
  while (list.children.length > groups.length) list.lastChild.remove();
  groups.forEach(({key, load, byColor}, index) => {
    const row = list.children[index] ?? list.appendChild(
      make('li', {}, make('span', {}, ...STACK.map(() => make('i'))), make('b'), make('code')));
    const [bar, value, text] = row.children;
    STACK.forEach((color, part) => Object.assign(bar.children[part].style, {
      background: `var(--${color})`, width: `${100 * widthOf(byColor[color] ?? 0, load)}%`,
    }));
    setText(value, load.toFixed(2));
    setText(text, key);
    text.title = key;
  });
}

function showLists(visible) {
  const isPast = view.at !== null;
  const samples = isPast ? samplesIn(model.sessions, view.at - CURSOR_MS, view.at) : visible;
  // At the cursor, name a wait event even if it is too rare overall to have a colour.
  const waits = loadBy(samples, wait => (isPast || colorOf(wait) !== OTHER ? wait : 'other'));
  const statements = loadBy(samples, (_, statement) => statement);
  showList(byId('waits'), waits.slice(0, ROWS), (part, load) => part / load);
  showList(byId('statements'), statements.slice(0, ROWS), part => part / statements[0].load);
  const subject = waits.length ? 'average active sessions' : samples.length ? 'no active sessions' : 'no samples';
  const note = byId('activity-note');
  note.title = isPast ? `${subject} in the 10 s before ${clock(view.at)}` : problem() ?? subject;
  setText(note, note.title);
  setClass(note, 'bad', !isPast && model.sessions.length && problem());
}

export function drawSessions(axis, top, bottom) {
  const samples = samplesIn(model.sessions, axis.from, Infinity);
  assignColors(samples);
  drawLane(axis, samples, top, bottom);
  showLists(samples);
}

drawOn(['state'], () => {
  byId('activity').hidden = !hasSessions();
  setClass(document.body, 'sessions', hasSessions());
});
