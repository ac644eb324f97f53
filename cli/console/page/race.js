// The race of a commit's acknowledgements: a dot for each copy on one axis of time. The one that made the commit
// durable draws a line through all zones. Ticks behind the dots are earlier commits.
import {fill, prepare, reserve, roundSteps, write} from './canvas.js';
import {laneOf} from './copies.js';
import {byId, make, setText} from './dom.js';
import {milliseconds, ordinal} from './format.js';
import {model} from './model.js';
import {drawOn} from './redraw.js';
import {colors} from './theme.js';

const QUORUM = 4;
const SWEEP_MS = 600;  // from the first acknowledgement to the last
const MARGIN = 16;
const lessMotion = matchMedia('(prefers-reduced-motion: reduce)');
const dots = [];
let timers = [];
let place = null;  // where the lanes are
let shown = null;  // the commit whose dots are there

// Which of the acknowledgements made it durable. In a volume of several protection groups that may be a later one than
// the fourth.
export function durableRank({acks, durable_us: durable}) {
  if (durable === null || acks.length < QUORUM) return null;
  if (acks.length <= 6) return QUORUM - 1;
  return Math.max(QUORUM - 1, acks.findLastIndex(([, us]) => us <= durable));
}

function measure() {
  const first = laneOf(model.hello?.nodes[0]?.id);
  if (!first) return null;
  const race = byId('race');
  const zones = byId('zones');
  race.style.left = `${first.offsetLeft}px`;
  race.style.width = `${first.offsetWidth}px`;
  const top = zones.getBoundingClientRect().top;
  const rows = new Map();
  for (const {id} of model.hello.nodes) {
    const lane = laneOf(id)?.getBoundingClientRect();
    if (lane) rows.set(id, Math.round(lane.top + lane.height / 2 - top));
  }
  return {rows, width: first.offsetWidth, height: zones.offsetHeight, axis: 22};
}

// An axis in powers, so that a slow disk stays on it. It holds all that is shown, in round steps.
function makeScale(width) {
  const all = model.commits.flatMap(commit => commit.acks.map(([, us]) => us)).filter(us => us > 0);
  const low = Math.min(2000, ...all) / 1000;
  const high = Math.max(20, ...all.map(us => us / 1000));
  const from = roundSteps(low / 10, low).at(-1);
  const to = roundSteps(high, high * 10)[0];
  const fraction = us => Math.max(0, Math.min(1, Math.log(us / 1000 / from) / Math.log(to / from)));
  const x = us => MARGIN + fraction(us) * (width - 2 * MARGIN);
  return {steps: roundSteps(from, to), x};
}

function drawBehind(scale) {
  const {width, height, axis, rows} = place;
  const context = prepare(byId('trail'), width, height + axis);
  const label = byId('durable-label');
  const {offsetLeft: middle, offsetTop: top} = label;
  const half = label.offsetWidth / 2 + 6;
  if (!label.hidden) reserve(context, middle - half, top, middle + half, top + label.offsetHeight);
  for (const step of scale.steps) {
    const x = Math.round(scale.x(step * 1000));
    fill(context, 'line', x, 0, 1, height);
    write(context, String(step), x, height + 15, {align: 'center'});
  }
  for (const y of rows.values()) fill(context, 'line', 0, y, width, 1);
  const earlier = model.commits.slice(0, -1);
  earlier.forEach((commit, index) => {
    const durable = durableRank(commit);
    commit.acks.forEach(([node, us], rank) => {
      context.globalAlpha = (0.12 + 0.4 * index / earlier.length) * (rank === durable ? 1.5 : 1);
      if (rows.has(node)) fill(context, rank === durable ? 'ok' : 'dim', scale.x(us) - 1, rows.get(node) - 5, 2, 11);
    });
  });
  context.globalAlpha = 1;
}

// Hides an element until its time in the race. Timers, as an animation would draw 60 frames a second.
function appear(element, us, {acks}, scale) {
  element.style.visibility = '';
  if (lessMotion.matches || !acks.length) return;
  const [first, last] = [acks[0], acks.at(-1)].map(ack => scale.x(ack[1]));
  const delay = SWEEP_MS * (scale.x(us) - first) / Math.max(1, last - first);
  if (delay <= 0) return;
  element.style.visibility = 'hidden';
  timers.push(setTimeout(() => { element.style.visibility = ''; }, delay));
}

function placeDot(index, commit, durable, scale, isNew) {
  const [node, us] = commit.acks[index];
  dots[index] ??= byId('race').appendChild(make('i', {class: 'dot-of-ack'}));
  const dot = dots[index];
  dot.hidden = !place.rows.has(node);
  dot.className = `dot-of-ack${index === durable ? ' durable' : durable !== null && index > durable ? ' late' : ''}`;
  setText(dot, index + 1);
  dot.style.left = `${scale.x(us)}px`;
  dot.style.top = `${place.rows.get(node) ?? 0}px`;
  if (isNew) appear(dot, us, commit, scale);
}

function placeLine(commit, scale, isNew) {
  const line = byId('durable-line');
  const label = byId('durable-label');
  line.hidden = label.hidden = commit.durable_us === null;
  if (line.hidden) return;
  const x = scale.x(commit.durable_us);
  line.style.left = `${x}px`;
  line.style.height = `${place.height}px`;
  label.style.top = `${place.height + 1}px`;
  setText(label, `durable after ${milliseconds(commit.durable_us)} ms`);
  const half = label.offsetWidth / 2;
  label.style.left = `${Math.max(half, Math.min(place.width - half, x))}px`;
  if (isNew) for (const part of [line, label]) appear(part, commit.durable_us, commit, scale);
}

function describe(commit) {
  const order = commit.acks.map(([node], rank) => `${ordinal(rank + 1)} ${node}`).join(', ');
  return `Last commit: durable after ${milliseconds(commit.durable_us)} milliseconds. On disk: ${order}`;
}

function draw() {
  const commit = model.commits.at(-1);
  if (!place || !colors.ink) return;
  const scale = makeScale(place.width);
  dots.forEach((dot, index) => { dot.hidden = index >= (commit?.acks.length ?? 0); });
  if (!commit) {
    shown = null;
    byId('durable-line').hidden = byId('durable-label').hidden = true;
    byId('race').setAttribute('aria-label', 'No commit seen yet');
    drawBehind(scale);
    return;
  }
  const isNew = commit !== shown;
  shown = commit;
  if (isNew) timers.forEach(clearTimeout);
  if (isNew) timers = [];
  const durable = durableRank(commit);
  commit.acks.forEach((ack, index) => placeDot(index, commit, durable, scale, isNew));
  placeLine(commit, scale, isNew);
  drawBehind(scale);
  byId('race').setAttribute('aria-label', describe(commit));
}

drawOn(['hello', 'size'], () => { place = measure(); });
drawOn(['hello', 'size', 'theme', 'commit'], draw);
drawOn(['state'], () => { if (shown && !model.commits.length) draw(); });
