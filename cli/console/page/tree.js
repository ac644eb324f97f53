// Draws the tree of epochs on the chart's time axis: what is visible is one straight line, and branches and clones
// hang from it.
import {fill, write} from './canvas.js';
import {readTree} from './epoch_tree.js';
import {isKnown, number, span} from './format.js';
import {model, replacedAt} from './model.js';
import {drawOn} from './redraw.js';
import {colors, fonts} from './theme.js';

const FIRST_LANE = 18;
const LANE = 24;
const LEAST_LANE = 15;
const LABEL_GAP = 12;
let tree = {line: [], branches: [], clones: []};
let laneOf = new Map();  // of what hangs from the line

drawOn(['history', 'hello'], () => { tree = readTree(model, model.hello?.volume); });

export const currentTree = () => tree;

// A branch's label follows its end, or precedes its fork, or else lies on its line. `from` and `to` enclose both.
function layOut({context, left, right, x}, branch) {
  const text = isKnown(branch.start) ? `${span(branch.end - branch.start)}, kept` : 'kept';
  context.font = `400 11px ${fonts.sans}`;
  const {width} = context.measureText(text);
  const [fork, end] = [x(branch.fork.t), x(branch.end)];
  const at = [end + 9, fork - 6 - width].find(start => start >= left && start + width + 3 < right) ?? end - 9 - width;
  return {branch, text, at, from: Math.min(fork, at), to: Math.max(end, at + width)};
}

// Gives each branch and clone of the window the first lane that is free.
function packLanes(axis) {
  const freeAt = [];
  laneOf = new Map();
  const layouts = tree.branches.filter(({end}) => end > axis.from).map(branch => layOut(axis, branch));
  for (const {branch, from, to} of layouts.sort((a, b) => a.from - b.from)) {
    const lane = freeAt.findIndex(free => free < from);
    const index = lane < 0 ? freeAt.length : lane;
    freeAt[index] = to + LABEL_GAP;
    laneOf.set(branch, index);
  }
  [...tree.clones].reverse().forEach((clone, index) => laneOf.set(clone, freeAt.length + index));
  return freeAt.length + tree.clones.length;
}

export const wantedHeight = axis => FIRST_LANE + 10 + LANE * Math.max(1, packLanes(axis));

function drawFork({context, x}, fork, yOf, toY, color) {
  const fromX = x(fork.t);
  const fromY = yOf(fork.branch);
  const bend = Math.max(-8, Math.min(8, (toY - fromY) / 2));
  context.beginPath();
  context.moveTo(fromX, fromY);
  context.lineTo(fromX, toY - bend);
  context.quadraticCurveTo(fromX, toY, fromX + Math.abs(bend), toY);
  context.strokeStyle = colors[color];
  context.lineWidth = 1.3;
  context.stroke();
}

function drawRing(context, x, y, color, size = 4) {
  context.beginPath();
  context.arc(x, y, size, 0, 7);
  context.fillStyle = colors.back;
  context.fill();
  context.strokeStyle = colors[color];
  context.lineWidth = 2;
  context.stroke();
}

function shorten(context, text, width) {
  context.font = `600 11px ${fonts.sans}`;
  if (context.measureText(text).width <= width) return text;
  let kept = text.length;
  while (kept > 1 && context.measureText(`${text.slice(0, kept)}…`).width > width) --kept;
  return `${text.slice(0, kept)}…`;
}

function drawEpochs(axis, line, labels) {
  const {context, left, right, x} = axis;
  let nextRing = Infinity;
  let labelStart = right + 3;
  for (const epoch of tree.line.toReversed()) {
    const [start, end] = [x(epoch.t0), x(epoch.until)];
    if (end > left) fill(context, 'ok', start, line - 2, Math.max(1, end - start), 4);
    if (epoch.t0 <= axis.from || nextRing - start < 12) continue;
    drawRing(context, start, line, 'ok');
    nextRing = start;
    const fits = label => start + context.measureText(label).width < labelStart;
    const text = [`epoch ${epoch.epoch}`, String(epoch.epoch)].find(fits);
    if (!text) continue;
    labels.push([text, start - 4, line - 9, {color: 'ok'}]);
    labelStart = start - 10;
  }
}

function drawBranch(axis, branch, yOf, labels) {
  const {context, left, x} = axis;
  const y = yOf(branch);
  const [start, end] = [x(branch.start ?? 0), x(branch.end)];
  const hasFork = branch.fork.t > axis.from;
  const bend = hasFork ? x(branch.fork.t) + 8 : left;
  if (hasFork) drawFork(axis, branch.fork, yOf, y, 'dim');
  if (start > bend) fill(context, 'dim', bend, y - 0.5, start - bend, 1);  // up to its first commit
  context.setLineDash([5, 3]);
  context.beginPath();
  context.moveTo(Math.min(Math.max(start, bend), end), y);
  context.lineTo(end, y);
  context.strokeStyle = colors.mid;
  context.lineWidth = 2;
  context.stroke();
  context.setLineDash([]);
  drawRing(context, end, y, 'mid', 3.5);
  const {text, at} = layOut(axis, branch);
  labels.push([text, at, y + 4, {}]);
}

function drawClone(axis, clone, yOf, labels) {
  const {context, right, x} = axis;
  const y = yOf(clone);
  const hasFork = clone.fork.t > axis.from;
  const start = Math.min(right, x(clone.fork.t) + (hasFork ? 7 : 0));
  if (hasFork) drawFork(axis, clone.fork, yOf, y, 'clone');
  fill(context, 'clone', start, y - 1.5, right - start, 3);
  labels.push([shorten(context, clone.volume, axis.gutter), right + 8, y + 4, {color: 'clone', weight: 600}]);
}

// Marks the snapshots, and fades the line where no commit can be reached.
function drawReach({context, from, left, x}, line, labels) {
  const oldest = Math.max(model.state?.volume.retained_t ?? 0, replacedAt());
  if (oldest > from) {
    fill(context, 'soft', left, line - 2, x(oldest) - left, 4);
    if (x(oldest) > left + 80) labels.push(['not retained', left, line + 15, {}]);
  }
  for (const {t} of model.snapshots) {
    if (t > from) fill(context, 'ink', x(t) - 1, line - 6, 3, 12);
  }
}

// `axis`: {context, from, left, right, gutter, x: time to pixels, within left and right}.
export function drawTree(axis, top, height) {
  const {context, left, right} = axis;
  const line = top + FIRST_LANE;
  const lanes = laneOf.size ? Math.max(...laneOf.values()) + 1 : 1;
  const fitting = Math.max(1, Math.floor((height - FIRST_LANE - 6) / LEAST_LANE));
  const step = Math.min(LANE, (height - FIRST_LANE - 6) / Math.min(lanes, fitting));
  const yOf = item => line + ((laneOf.get(item) ?? -1) + 1) * step;  // without an item: the line
  const labels = [];  // above all lines
  context.globalAlpha = 0.35;
  fill(context, 'ok', left, line - 0.5, right - left, 1);
  context.globalAlpha = 1;
  const hidden = lanes - fitting;
  const isShown = item => laneOf.has(item) && laneOf.get(item) < (hidden > 0 ? fitting - 1 : lanes);
  for (const clone of tree.clones.filter(isShown)) drawClone(axis, clone, yOf, labels);
  for (const branch of tree.branches.filter(isShown)) drawBranch(axis, branch, yOf, labels);
  drawEpochs(axis, line, labels);
  drawReach(axis, line, labels);
  write(context, 'epochs', 0, line + 4);
  const name = shorten(context, model.hello?.volume ?? '', axis.gutter);
  labels.push([name, right + 8, line + 4, {color: 'ok', weight: 600}]);
  if (hidden > 0) {
    labels.push([`and ${number(hidden + 1)} more`, left, line + fitting * step + 4, {}]);
  }
  for (const [text, x, y, style] of labels) write(context, text, x, y, {halo: true, ...style});
}
