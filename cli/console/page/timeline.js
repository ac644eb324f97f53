// The line that one drags into the past: a slider for screen readers and keys, a line above all lanes for the eye.
import {axis} from './chart.js';
import {byId, make, setAttribute, setClass, setText} from './dom.js';
import {clock, duration, milliseconds, number, ordinal} from './format.js';
import {model, serverNow} from './model.js';
import {drawOn} from './redraw.js';
import {secondAt} from './series.js';
import {lookAtTime, showMinutes, view} from './view.js';

const DRAG_PIXELS = 12;
const lanes = byId('lanes');
const slider = byId('slider');
let touchedAt = null;  // x, until the finger has moved sideways

function showLine() {
  const {at} = view;
  const line = byId('moment');
  const isOutside = at !== null && at < axis.from;
  line.style.left = `${axis.x(at ?? axis.to)}px`;
  setClass(line, 'now', at === null);
  setText(byId('moment-time'), at === null ? 'now' : `${isOutside ? '‹ ' : ''}${clock(at)}`);
}

function showSlider() {
  const ago = view.at === null ? 0 : Math.round((serverNow() - view.at) / 1000);
  slider.style.left = `${axis.left}px`;
  slider.style.width = `${axis.right - axis.left}px`;
  setAttribute(slider, 'min', -60 * view.minutes);
  slider.value = -ago;
  setAttribute(slider, 'aria-valuetext', view.at === null ? 'now' : `${clock(view.at)}, ${duration(ago * 1000)} ago`);
}

let measured = null;

// What was measured at that moment, in one line.
function showMeasured() {
  const second = view.at === null ? model.seconds.at(-1) : secondAt(model.seconds, view.at);
  if (!second || second === measured) return;
  measured = second;
  const ranks = (second.rank_us ?? []).map((us, rank) =>
    make('span', {class: rank === 3 ? 'ok rank' : 'rank'}, `${ordinal(rank + 1)} `, make('b', {}, milliseconds(us))));
  const latency = make('b', {class: 'ok'}, milliseconds(second.p50_us));
  byId('measured').replaceChildren(make('span', {}, make('b', {}, number(second.commits)), ' commits/s'),
                                   make('span', {class: 'rank'}, 'median ms to store each copy:'),
                                   ...ranks, make('span', {class: 'brief'}, 'median latency ', latency, ' ms'));
}

function drag(event) {
  lookAtTime(axis.time(event.clientX - lanes.getBoundingClientRect().left));
}

// A finger may be scrolling the page, so it chooses a moment only by a tap or a sideways drag.
lanes.addEventListener('pointerup', event => { if (event.pointerType === 'touch') drag(event); });
lanes.addEventListener('pointerdown', event => {
  touchedAt = event.pointerType === 'touch' ? event.clientX : null;
  if (touchedAt !== null) return;
  event.preventDefault();
  lanes.setPointerCapture(event.pointerId);
  slider.focus({preventScroll: true});
  drag(event);
});
lanes.addEventListener('pointermove', event => {
  if (touchedAt !== null && Math.abs(event.clientX - touchedAt) < DRAG_PIXELS) return;
  touchedAt = null;
  if (lanes.hasPointerCapture(event.pointerId)) drag(event);
});
slider.addEventListener('input', () => lookAtTime(slider.value === '0' ? null : serverNow() + 1000 * slider.value));

for (const button of document.querySelectorAll('[data-minutes]')) {
  button.addEventListener('click', () => showMinutes(Number(button.dataset.minutes)));
}

drawOn(['span'], () => {
  for (const button of document.querySelectorAll('[data-minutes]')) {
    setAttribute(button, 'aria-pressed', Number(button.dataset.minutes) === view.minutes);
  }
});
drawOn(['state', 'at', 'span', 'size'], () => {
  showLine();
  showSlider();
  showMeasured();
});
