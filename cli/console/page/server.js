// The three requests that the page makes. Each carries the token; each error says what happened, why, and what to do.
import {model} from './model.js';
import {readToken} from './token.js';

export class Refused extends Error {
  constructor(status, {what, why, next}) {
    super([what, why].filter(Boolean).join(': '));
    this.status = status;
    this.next = next ?? '';
  }
}

function unreachable(error) {
  if (error.name === 'AbortError') throw error;
  throw new Refused(0, {what: 'the console does not answer', next: 'look whether hexad console still runs'});
}

async function ask(path, options = {}) {
  const headers = {...options.headers, Authorization: `Bearer ${readToken() ?? ''}`};
  const volume = model.hello?.volume ?? new URLSearchParams(location.search).get('volume');
  const url = volume ? `${path}${path.includes('?') ? '&' : '?'}volume=${encodeURIComponent(volume)}` : path;
  const answer = await fetch(url, {...options, headers, cache: 'no-store'}).catch(unreachable);
  if (answer.ok) return answer;
  const said = await answer.json().catch(() => null);
  throw new Refused(answer.status, said?.error ?? {what: `the console answered with HTTP status ${answer.status}`});
}

// `argv` is a command without the word "hexad". A dry run only says what the command costs.
export async function run(argv, {dryRun = false} = {}) {
  const body = JSON.stringify({argv, dry_run: dryRun});
  const answer = await ask('/run', {method: 'POST', headers: {'Content-Type': 'application/json'}, body});
  return answer.json();
}

// What the probe query found at a time: {t, epoch, lsn, rows, error}.
export async function lookAt(time, signal) {
  return (await ask(`/at?t=${Math.round(time)}`, {signal})).json();
}

// The stream of events since a time, as bytes.
export async function openEvents(since, signal) {
  return (await ask(since === null ? '/events' : `/events?since=${since}`, {signal})).body;
}
