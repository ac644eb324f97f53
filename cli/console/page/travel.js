// The two ways to use a moment: a clone that begins there, or a backtrack to it.
import {act, showCommand} from './commands.js';
import {byId} from './dom.js';
import {model} from './model.js';
import {moment} from './past.js';
import {lookAtTime} from './view.js';

function* names() {
  yield* ['dev', 'test', 'try', 'lab'];
  for (let number = 2; ; ++number) yield `dev${number}`;
}

function freeName() {
  const taken = new Set([...model.epochs.map(epoch => epoch.volume), ...(model.hello.volumes ?? [])]);
  for (const name of names()) {
    if (!taken.has(name)) return name;
  }
  return null;
}

const cloneHere = () => ['clone', model.hello.volume, freeName(), '--at', String(moment().lsn)];
const goBackHere = () => ['backtrack', model.hello.volume, '--to', String(moment().lsn)];

for (const [id, command] of [['clone', cloneHere], ['go-back', goBackHere]]) {
  for (const event of ['focus', 'mouseenter']) byId(id).addEventListener(event, () => showCommand(command()));
}
byId('clone').addEventListener('click', () => act(cloneHere()));
byId('go-back').addEventListener('click', async () => {
  if (await act(goBackHere(), {chosen: moment()})) lookAtTime(null);
});
