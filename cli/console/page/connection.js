// Keeps the stream of events open. When it ends, or nothing comes for a while, it tells the page at once and tries
// again from the last event that came. A laptop that slept finds out by its clock. While nobody sees the page there is no
// stream: a browser makes few connections, and the cluster need not be asked.
import {Refused, openEvents} from './server.js';
import {readEvents} from './event_reader.js';

const SILENCE_MS = 3000;  // events come three times a second
const GIVE_UP_MS = 12000;  // then the connection itself counts as dead
const RETRY_MS = [300, 1000, 2000, 4000];

const becomeVisible = () => new Promise(resolve => {
  if (!document.hidden) resolve();
  else document.addEventListener('visibilitychange', resolve, {once: true});
});

// Calls `onEvent(name, data)` for each event, and `onChange({live, since, refused})` when news stop or come again:
// `since` is the time of the last news, `refused` the server's refusal, if that is why.
export function connect(onEvent, onChange) {
  let lastId = null;
  let heardAt = Date.now();
  let triedAt = Date.now();
  let live = false;
  let attempt = new AbortController();
  let retryNow = () => {};

  const tell = (isLive, refused = null) => {
    live = isLive;
    onChange({live, since: heardAt, refused});
  };

  const deliver = (name, data) => {
    try {
      onEvent(name, data);
    } catch (error) {
      reportError(error);  // a defect of the page: the stream goes on
    }
  };

  async function listen() {
    triedAt = Date.now();
    attempt = new AbortController();
    for await (const {name, id, data} of readEvents(await openEvents(lastId, attempt.signal))) {
      heardAt = Date.now();
      if (id !== null) lastId = id;
      if (!live) tell(true);
      deliver(name, data);
    }
  }

  async function listenForever() {
    for (let failures = 0;;) {
      let refused = null;
      await becomeVisible();
      try {
        await listen();
      } catch (error) {  // the network's errors are expected here
        if (error instanceof Refused && error.status) refused = error;
        if (error instanceof SyntaxError) reportError(error);
      }
      tell(false, refused);
      failures = heardAt > triedAt ? 0 : failures + 1;
      await new Promise(resolve => {
        retryNow = resolve;
        if (refused?.status !== 401) setTimeout(resolve, RETRY_MS[Math.min(failures, RETRY_MS.length - 1)]);
      });
    }
  }

  setInterval(() => {
    const now = Date.now();
    if (live && now - heardAt > SILENCE_MS) tell(false);
    if (now - Math.max(heardAt, triedAt) > GIVE_UP_MS) attempt.abort();
  }, 1000);
  document.addEventListener('visibilitychange', () => (document.hidden ? attempt.abort() : retryNow()));
  addEventListener('online', () => retryNow());
  addEventListener('hashchange', () => retryNow());  // a new token was pasted into the address
  listenForever();
}
