// Line plots as SVG, drawn at the width that they get.
//
// An axis is {place, ticks, format}: place(value) is 0 at its low end and 1 at its high end.
// A series is {kind, label, points, line, dots}: kind is a class of report.css, and a point is {x, y, tip, hollow, afterGap}.
// A mark is {from, to, label}: a stretch of the x axis.
'use strict';

const MARGIN = {top: 20, left: 54, bottom: 38};
const LABEL_HEIGHT = 13;
const LETTER_WIDTH = 6.4;

// 1, 2 and 5 times the powers of ten, from the last at or below `low` to the first at or above `high`.
function roundValues(low, high) {
  const values = [];
  for (let power = Math.floor(Math.log10(low)); power <= Math.ceil(Math.log10(high)) + 1; ++power) {
    values.push(...[1, 2, 5].map(digit => digit * 10 ** power));
  }
  const first = values.findLastIndex(value => value <= low);
  return values.slice(first, Math.max(values.findIndex(value => value >= high), first + 1) + 1);
}

function logAxis(values, format) {
  const ticks = roundValues(Math.max(Math.min(...values), 1), Math.max(...values, 1));
  const [low, high] = [ticks[0], ticks.at(-1)];
  return {place: value => Math.log(Math.max(value, low) / low) / Math.log(high / low), ticks, format};
}

// From zero. It ends at a tick, unless `exact`.
function linearAxis(values, format, exact = false) {
  const highest = Math.max(...values, 1);
  const step = roundValues(highest / 6, highest).find(value => value >= highest / 6);
  const high = exact ? highest : Math.ceil(highest / step) * step;
  const ticks = Array.from({length: Math.floor(high / step) + 1}, (_, i) => i * step);
  return {place: value => value / high, ticks, format};
}

// Leaves out the ticks whose texts would touch.
function roomyTicks(ticks, position, room) {
  const kept = [];
  for (const tick of ticks) {
    if (kept.length === 0 || Math.abs(position(tick) - position(kept.at(-1))) >= room) kept.push(tick);
  }
  return kept;
}

function drawAxes({x, y, xTitle}, frame) {
  const axes = svg('g', {class: 'axis'});
  for (const tick of roomyTicks(y.ticks, frame.y, LABEL_HEIGHT)) {
    axes.append(svg('line', {x1: frame.left, x2: frame.right, y1: frame.y(tick), y2: frame.y(tick)}),
                svg('text', {x: frame.left - 7, y: frame.y(tick) + 4, 'text-anchor': 'end'}, y.format(tick)));
  }
  const widest = Math.max(...x.ticks.map(tick => x.format(tick).length)) * LETTER_WIDTH;
  for (const tick of roomyTicks(x.ticks, frame.x, widest + 4)) {
    axes.append(svg('line', {x1: frame.x(tick), x2: frame.x(tick), y1: frame.top, y2: frame.bottom + 3}),
                svg('text', {x: frame.x(tick), y: frame.bottom + 17, 'text-anchor': 'middle'}, x.format(tick)));
  }
  axes.append(svg('text', {x: (frame.left + frame.right) / 2, y: frame.bottom + 34, 'text-anchor': 'middle'}, xTitle));
  return axes;
}

function drawMark(mark, frame) {
  const [from, to] = [frame.x(mark.from), frame.x(mark.to)];
  return svg('g', {class: 'mark'},
             svg('rect', {x: from, y: frame.top, width: Math.max(to - from, 2), height: frame.bottom - frame.top}),
             svg('text', {x: (from + to) / 2, y: frame.top - 6, 'text-anchor': 'middle'}, mark.label));
}

// Each label stands at the height where its line ends, or as near to it as the others allow.
function labelHeights(series, frame) {
  const labels = series.filter(one => one.label).map(one => ({one, y: frame.y(one.points.at(-1).y)}));
  labels.sort((a, b) => a.y - b.y);
  labels.forEach((label, i) => {
    const lowest = frame.bottom - (labels.length - 1 - i) * LABEL_HEIGHT;
    label.y = Math.min(i === 0 ? label.y : Math.max(label.y, labels[i - 1].y + LABEL_HEIGHT), lowest);
  });
  return new Map(labels.map(label => [label.one, label.y]));
}

function drawSeries({kind = '', label, points, line = true, dots = false}, labelHeight, frame) {
  const group = svg('g', {class: `series ${kind}`});
  if (line && points.length > 0) {
    const corners = points.map((point, i) =>
      `${i === 0 || point.afterGap ? 'M' : 'L'}${frame.x(point.x).toFixed(1)},${frame.y(point.y).toFixed(1)}`);
    group.append(svg('path', {d: corners.join('')}));
  }
  for (const point of dots ? points : []) {
    const place = {cx: frame.x(point.x), cy: frame.y(point.y), r: 3.5, class: point.hollow ? 'hollow' : ''};
    group.append(svg('circle', place, svg('title', {}, point.tip)));
  }
  if (label) group.append(svg('text', {x: frame.labels, y: labelHeight + 4}, label));
  return group;
}

function drawPlot(plot, width) {
  const labelWidth = Math.max(2, ...plot.series.map(one => one.label?.length ?? 0)) * LETTER_WIDTH;
  const frame = {
    left: MARGIN.left, right: width - labelWidth - 16, top: MARGIN.top, bottom: plot.height - MARGIN.bottom,
    x: value => frame.left + plot.x.place(value) * (frame.right - frame.left),
    y: value => frame.bottom - plot.y.place(value) * (frame.bottom - frame.top),
  };
  frame.labels = 8 + Math.max(...plot.series.flatMap(one => one.points.slice(-1)).map(point => frame.x(point.x)));
  const heights = labelHeights(plot.series, frame);
  return [...(plot.marks ?? []).map(mark => drawMark(mark, frame)), drawAxes(plot, frame),
          ...plot.series.map(one => drawSeries(one, heights.get(one), frame))];
}

// plot: {x, y, xTitle, height, series, marks}
function addPlot(figure, plot) {
  const picture = figure.appendChild(svg('svg', {height: plot.height, role: 'img', 'aria-label': figure.textContent}));
  const draw = () => picture.replaceChildren(...drawPlot(plot, picture.getBoundingClientRect().width));
  draw();
  new ResizeObserver(draw).observe(figure);
}
