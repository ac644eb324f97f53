// The two ways to use a moment or a snapshot: a clone that begins there, or a backtrack to it.
import {act, showCommand} from './commands.js';
import {byId, setText} from './dom.js';
import {count, span} from './format.js';
import {mayAct, model, serverNow} from './model.js';
import {moment} from './past.js';
import {drawOn} from './redraw.js';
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

const cloneAt = when => ['clone', model.hello.volume, freeName(), '--at', String(when)];
const backtrackTo = when => ['backtrack', model.hello.volume, '--to', String(when)];
const list = byId('snapshot');

function offer(id, command, chosen) {
  for (const event of ['focus', 'mouseenter']) byId(id).addEventListener(event, () => showCommand(command()));
  byId(id).addEventListener('click', async () => {
    const argv = command();
    if (await act(argv, {chosen: chosen?.()}) && argv[0] === 'backtrack') lookAtTime(null);
  });
}

offer('clone', () => cloneAt(moment().lsn));
offer('go-back', () => backtrackTo(moment().lsn), moment);
offer('clone-snapshot', () => cloneAt(list.value));
offer('to-snapshot', () => backtrackTo(list.value));

function showSnapshots() {
  model.snapshots.toReversed().forEach(({name, kind, t}, index) =>
    setText(list[index + 1], `${name} (${kind}, ${span(serverNow() - t)} ago)`));
  byId('clone-snapshot').disabled = byId('to-snapshot').disabled = !mayAct() || !list.value;
}

// If the chosen snapshot is gone, none is chosen.
drawOn(['history'], () => {
  const {value} = list;
  const options = model.snapshots.map(({name}) => new Option('', name, false, name === value));
  list.replaceChildren(new Option(count(options.length, 'snapshot'), ''), ...options.reverse());
  byId('snapshots').hidden = !options.length;
});
drawOn(['history', 'second', 'connection'], showSnapshots);
list.addEventListener('change', showSnapshots);
