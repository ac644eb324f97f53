// The last minutes on one time axis: faults as bands over commits and acknowledgements, the tree of epochs below them.
import {drawSessions, hasSessions} from './activity.js';
import {fill, prepare, roundSteps, write} from './canvas.js';
import {byId} from './dom.js';
import {clock, milliseconds, number, targetName} from './format.js';
import {model, serverNow} from './model.js';
import {drawOn} from './redraw.js';
import {pointsOf} from './series.js';
import {colors, fonts} from './theme.js';
import {drawTree, wantedHeight} from './tree.js';
import {view} from './view.js';

const LEFT = 74;
const RIGHT = 68;
const AXIS = 22;
const FAULT_ROW = 13;
const TICKS_MS = {1: 10_000, 3: 30_000, 15: 120_000, 60: 600_000};

// How times become pixels, for the cursor as well.
export const axis = {
  from: 0, to: 1, left: LEFT, right: LEFT + 1, gutter: RIGHT - 8, x: () => LEFT, time: () => 0, context: null,
};

function updateAxis(width) {
  const last = model.seconds.at(-1)?.t ?? 0;
  axis.to = serverNow() - last < 3000 ? last : serverNow();
  axis.from = axis.to - view.minutes * 60_000;
  axis.right = Math.max(LEFT + 10, width - RIGHT);
  const scale = (axis.right - LEFT) / (axis.to - axis.from);
  axis.x = time => Math.max(LEFT, Math.min(axis.right, LEFT + (time - axis.from) * scale));
  axis.time = x => axis.from + (x - LEFT) / scale;
}

// Faults of the window, each with the row of its label: 0 or 1, or none if there is no room. Newest first.
function placeFaults(context) {
  context.font = `400 11px ${fonts.sans}`;
  const usedFrom = [Infinity, Infinity];
  const visible = model.faults.filter(fault => (fault.until ?? axis.to) > axis.from && fault.t <= axis.to);
  return visible.sort((a, b) => b.t - a.t).map(fault => {
    const [start, end] = [axis.x(fault.t), axis.x(fault.until ?? axis.to)];
    const text = `${targetName(fault.target)} ${fault.what}`;
    const width = context.measureText(text).width;
    const x = Math.max(0, Math.min(start, axis.right - width));
    const row = usedFrom.findIndex(used => x + width + 8 < used);
    if (row >= 0) usedFrom[row] = x;
    return {start, width: Math.max(2, end - start), text, x, row};
  });
}

function drawFaults(context, faults, top, bottom) {
  for (const {start, width, text, x, row} of faults) {
    fill(context, 'bad-back', start, top, width, bottom - top);
    fill(context, 'bad', start, top, width, 2);
    if (row >= 0) write(context, text, x, top - 5 - row * FAULT_ROW, {color: 'bad'});
  }
}

function drawCommits(context, points, top, bottom) {
  if (!points.length) return write(context, 'nothing measured yet', LEFT, bottom - 10);
  if (points.every(point => point.commits === null)) return write(context, 'commits are not reported', LEFT, bottom - 10);
  const most = Math.max(10, ...points.map(point => point.commits ?? 0));
  const room = (axis.right - LEFT) / Math.min(180, 60 * view.minutes);
  for (const {t, commits} of points) {
    const height = (commits ?? 0) / most * (bottom - top - 4);
    const x = axis.x(t);
    if (x > LEFT) fill(context, 'bar', Math.max(LEFT, x - room), bottom - height, Math.max(0.8, room - 0.8), height);
  }
  fill(context, 'line', LEFT, bottom, axis.right - LEFT, 1);
  write(context, 'commits/s', 0, Math.max(top + 24, (top + bottom) / 2 + 8));
  write(context, number(most), LEFT - 8, top + 12, {align: 'right'});
  const now = number(points.at(-1).commits);
  return write(context, now, axis.right + 8, (top + bottom) / 2 + 8, {color: 'ink', weight: 600});
}

function drawLine(context, points, valueOf, y, {color, width, dash = []}) {
  context.beginPath();
  let isDrawing = false;
  for (const point of points) {
    const value = valueOf(point);
    if (value) context[isDrawing ? 'lineTo' : 'moveTo'](axis.x(point.t), y(value));
    isDrawing = Boolean(value);  // a gap where nothing was measured
  }
  context.setLineDash(dash);
  context.strokeStyle = colors[color];
  context.lineWidth = width;
  context.stroke();
  context.setLineDash([]);
}

function drawAcks(context, points, top, bottom) {
  const all = points.flatMap(point => [point.p99_us, ...(point.rank_us ?? [])]).filter(Boolean);
  if (!all.length) return;
  const low = Math.min(...all, 10_000) * 0.85;
  const high = Math.max(...all, low * 10) * 1.1;
  const y = us => bottom - 3 - Math.log(us / low) / Math.log(high / low) * (bottom - top - 6);
  let lowest = -Infinity;
  for (const step of roundSteps(low / 1000, high / 1000).reverse()) {
    const at = Math.round(y(step * 1000));
    if (at < lowest + 16) continue;  // no room for its number
    lowest = at;
    fill(context, 'line', LEFT, at, axis.right - LEFT, 1);
    write(context, String(step), LEFT - 8, at + 4, {align: 'right'});
  }
  write(context, 'latency', 0, (top + bottom) / 2);
  write(context, '(ms)', 0, (top + bottom) / 2 + 13);
  for (const rank of [0, 1, 2, 4, 5]) {
    drawLine(context, points, point => point.rank_us?.[rank], y, {color: 'dim', width: 0.8});
  }
  drawLine(context, points, point => point.p99_us, y, {color: 'ink', width: 1, dash: [2, 2]});
  drawLine(context, points, point => point.p50_us, y, {color: 'ok', width: 2.2});
  const last = points.at(-1);
  if (!last?.p50_us) return;
  const fourth = Math.max(top + 22, y(last.p50_us) + 4);
  const slowest = Math.min(fourth - 13, y(last.p99_us ?? last.p50_us) + 4);
  write(context, `p50 ${milliseconds(last.p50_us)}`, axis.right + 8, fourth, {color: 'ok', weight: 600});
  write(context, `p99 ${milliseconds(last.p99_us)}`, axis.right + 8, slowest, {color: 'ink'});
}

function drawTimes(context, y) {
  const every = TICKS_MS[view.minutes] * (axis.right - LEFT < 400 ? 2 : 1);
  for (let time = Math.ceil(axis.from / every) * every; time < axis.to; time += every) {
    const x = Math.round(axis.x(time));
    fill(context, 'line', x, y, 1, 4);
    const text = clock(time).slice(0, time % 60_000 ? 8 : 5);
    const isCovered = view.at !== null && Math.abs(x - axis.x(view.at)) < 66;
    if (!isCovered && x > LEFT + 14 && x < axis.right - 50) write(context, text, x, y + 17, {align: 'center'});
  }
}

let drawnAt = 0;
let drawnFor = null;  // the chosen moment, which covers times of the axis

function draw() {
  const {clientWidth: width, clientHeight: height} = byId('lanes');
  if (!width || !colors.ink || !model.hello) return;
  drawnAt = serverNow();
  drawnFor = view.at;
  updateAxis(width);
  const context = prepare(byId('chart'), width, height);
  axis.context = context;
  const points = pointsOf(model.seconds, axis.from, axis.to);
  const faults = placeFaults(context);
  const top = 4 + FAULT_ROW * (faults.some(fault => fault.row === 1) ? 2 : 1);
  const room = height - top - AXIS;
  const treeHeight = Math.min(room * (hasSessions() ? 0.3 : 0.45), wantedHeight(axis));
  const acksEnd = top + room - treeHeight;
  const sessionsEnd = hasSessions() ? Math.round(top + (acksEnd - top) * 0.42) : top;
  const commitsEnd = sessionsEnd + (acksEnd - sessionsEnd) * 0.36;
  drawFaults(context, faults, top, acksEnd);
  if (hasSessions()) drawSessions(axis, top + 8, sessionsEnd);
  drawCommits(context, points, sessionsEnd + 4, commitsEnd);
  drawAcks(context, points, commitsEnd + 8, acksEnd);
  drawTree(axis, acksEnd, treeHeight);
  drawTimes(context, height - AXIS);
}

drawOn(['hello', 'fault', 'history', 'theme', 'size', 'span'], draw);
drawOn(['state', 'at'], () => {
  const every = view.at === drawnFor ? 1000 : 250;
  if (serverNow() >= drawnAt + every) draw();
});
