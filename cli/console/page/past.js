// What the probe query found at the chosen moment, and the two ways to use that moment: a clone or a backtrack.
import {byId, make, setClass, setText} from './dom.js';
import {clock, count, isKnown, number} from './format.js';
import {mayAct, model, replacedAt} from './model.js';
import {changed, drawOn} from './redraw.js';
import {secondAt} from './series.js';
import {lookAt} from './server.js';
import {view} from './view.js';

const REST_MS = 150;  // the query runs once the line rests
const RETRY_MS = 1000;  // after an error; it doubles each time
let found = null;  // the newest answer of the server, for the time `asked`
let asked = null;
let pending = new AbortController();
let timer = 0;

async function ask(time, retryMs = RETRY_MS) {
  clearTimeout(timer);
  pending.abort();
  pending = new AbortController();
  try {
    found = await lookAt(time, pending.signal);
  } catch (error) {
    if (error.name === 'AbortError') return;
    found = {t: time, epoch: null, lsn: null, rows: null, error: error.message};
  }
  asked = time;
  if (found.error && view.at === time) timer = setTimeout(ask, retryMs, time, 2 * retryMs);
  changed('found', {soon: true});
}

drawOn(['at'], () => {
  clearTimeout(timer);
  if (view.at !== null && view.at !== asked) timer = setTimeout(ask, REST_MS, view.at);
});

// {t, lsn, rows, error} of the chosen moment: measured with the others until the query has answered.
export function moment() {
  const {at} = view;
  const last = model.seconds.at(-1);
  const volume = model.state?.volume;
  if (at === null) return {t: null, lsn: volume?.vdl ?? null, rows: volume?.rows ?? last?.rows ?? null, error: null};
  const second = secondAt(model.seconds, at);
  if (second?.t < replacedAt()) return {error: 'The volume’s data was replaced since. Choose a snapshot.'};
  if (asked === at) return found;
  // Only the server knows whether a backtrack has changed the state in an idle second.
  return {rows: null, error: null, ...second, lsn: second?.commits > 0 ? second.lsn : null, t: at};
}

// A query that finds more than a number.
function showFound(answer) {
  const table = byId('found');
  table.hidden = !answer;
  if (table.answer === answer) return;
  table.answer = answer;
  const row = (tag, cells) => make('tr', {}, ...cells.map(cell => make(tag, {}, cell ?? 'null')));
  table.replaceChildren(...(answer ? [row('th', answer.columns), ...answer.rows.map(cells => row('td', cells))] : []));
}

function difference(then, now) {
  if (!isKnown(then.rows) || !isKnown(now)) return '';
  const fewer = now - then.rows;
  if (fewer === 0) return 'as many as now';
  return `${number(Math.abs(fewer))} ${fewer > 0 ? 'fewer' : 'more'} than now`;
}

function advice(then, now) {
  if (then.error) return then.error;
  if (view.at === null && model.state?.volume.files) return 'Click the timeline, or press ←, to choose a moment.';
  if (view.at === null) return 'Click the timeline, or press ←, to see the query’s earlier results.';
  const fewer = isKnown(then.rows) && isKnown(now) ? now - then.rows : 0;
  const hidden = fewer > 0 ? count(fewer, 'row') : 'later commits';
  return `A backtrack hides ${hidden}. You can undo it.`;
}

drawOn(['hello', 'state', 'second', 'at', 'found', 'connection'], () => {
  if (!model.hello) return;
  const then = moment();
  const now = model.state?.volume.rows ?? model.seconds.at(-1)?.rows;
  const isPast = view.at !== null;
  setText(byId('past-title'), isPast ? `At ${clock(view.at)}` : 'Now');
  setText(byId('past-lsn'), `LSN ${number(then.lsn)}`);
  setText(byId('probe'), model.hello.probe ?? 'no query: the volume has no table');
  if (model.state?.volume.files) {  // the probe cannot read a file system
    setText(byId('rows'), number(secondAt(model.seconds, view.at ?? Infinity)?.commits));
    setText(byId('difference'), 'volume commits/s');
  } else {
    setText(byId('rows'), number(then.rows));
    setText(byId('difference'), isPast ? difference(then, now) : 'rows');
  }
  showFound(then.found);
  setText(byId('advice'), advice(then, now));
  setClass(byId('advice'), 'bad', then.error);
  byId('clone').disabled = !mayAct() || !isKnown(then.lsn) || Boolean(model.state?.volume.gone);
  byId('go-back').disabled = byId('clone').disabled || !isPast;
});
