// The line on top: which volume this is, who writes, and whether what the page shows is still true.
import {byId, setClass, setText} from './dom.js';
import {DASH, clock, number} from './format.js';
import {model} from './model.js';
import {drawOn} from './redraw.js';

const NO_TOKEN =
  'This address lacks the token, or the console has restarted. Run hexad console, and open the address that it prints.';

function writerText({writer, writer_name: name, engine, hosts}) {
  if (writer === 'idle') return `${engine}, paused`;
  if (engine && hosts) return `${engine}: ${hosts}`;
  return writer === 'up' ? name ?? 'up' : writer ?? DASH;
}

drawOn(['state', 'hello'], () => {
  const volume = model.state?.volume ?? {};
  const name = model.hello?.volume ?? DASH;
  setText(byId('volume'), name);
  setText(byId('epoch'), number(volume.epoch));
  setText(byId('vdl'), number(volume.vdl));
  setText(byId('writer'), writerText(volume));
  setClass(byId('writer'), 'bad', volume.writer && !['up', 'idle'].includes(volume.writer));
  byId('mode').hidden = !volume.mode || volume.mode === 'read-write';
  setText(byId('mode'), volume.mode ?? '');
  setClass(document.body, 'files', volume.files);
  setClass(document.body, 'gone', volume.gone);
  const title = `${name} · Hexad`;
  if (document.title !== title) document.title = title;
});

function newsText({since, refused}) {
  if (refused?.status === 401) return NO_TOKEN;
  if (refused) return [refused.message, refused.next].filter(Boolean).join('. Next: ');
  if (!model.hello) return 'Connecting to hexad console.';
  return `No data since ${clock(since)}: what you see may have changed. Does hexad console still run? Trying again.`;
}

drawOn(['connection', 'hello'], () => {
  const {live} = model.connection;
  byId('news').hidden = live;
  if (!live) setText(byId('news'), newsText(model.connection));
  setClass(document.body, 'stale', !live);
  setClass(document.body, 'waiting', !model.hello);
});
