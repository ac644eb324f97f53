// What the user looks at: a moment of the past or now, and how many minutes the time axis shows.
import {serverNow} from './model.js';
import {changed} from './redraw.js';

const SPANS = [1, 3, 15, 60];  // minutes
const FARTHEST_MS = 60 * 60_000;
const NOW_MS = 900;  // less than that ago is now

export const view = {at: null, minutes: 3};

export function lookAtTime(time) {
  const now = serverNow();
  const wanted = time === null || time > now - NOW_MS ? null : Math.round(Math.max(now - FARTHEST_MS, time));
  if (wanted === view.at) return;
  view.at = wanted;
  changed('at', {soon: true});
}

export const moveBySeconds = seconds => lookAtTime((view.at ?? serverNow()) + seconds * 1000);

export function showMinutes(minutes) {
  view.minutes = minutes;
  changed('span', {soon: true});
}

// To the next longer or shorter span.
export function zoom(direction) {
  showMinutes(SPANS[Math.max(0, Math.min(SPANS.length - 1, SPANS.indexOf(view.minutes) + direction))]);
}
