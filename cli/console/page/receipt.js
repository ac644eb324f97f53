// Who had the last commit on disk, and when: what `select * from hexad_last_commit` says.
import {byId, make, setText} from './dom.js';
import {DASH, count, number} from './format.js';
import {model, otherWriter} from './model.js';
import {durableRank} from './race.js';
import {drawOn} from './redraw.js';

const COPIES = 6;

function line(rank, node, zone, time, kind) {
  const durable = kind === 'durable' ? make('b', {}, 'durable') : null;
  return make('li', {class: kind}, make('span', {}, rank), make('span', {}, node),
              make('span', {}, `zone ${zone}`, durable), make('span', {}, time));
}

drawOn(['state'], () => {
  if (model.commits.length) return;
  const other = otherWriter(model.state);
  byId('acks').replaceChildren();
  setText(byId('receipt-lsn'), '');
  setText(byId('receipt-zones'), other ? `Not known: ${other} writes, and reports no commits.` : 'No commit seen yet.');
});

drawOn(['hello', 'commit'], () => {
  const commit = model.commits.at(-1);
  if (!commit || !model.hello) return;
  const zoneOf = new Map(model.hello.nodes.map(node => [node.id, node.az]));
  const durable = durableRank(commit);
  const answered = new Set(commit.acks.map(([node]) => node));
  const silent = zoneOf.size > COPIES ? [] : [...zoneOf.keys()].filter(node => !answered.has(node));
  byId('acks').replaceChildren(
    ...commit.acks.map(([node, us], rank) => {
      const kind = rank === durable ? 'durable' : rank > durable ? 'late' : '';
      return line(rank + 1, node, zoneOf.get(node) ?? DASH, `${number(us)} µs`, kind);
    }),
    ...silent.map(node => line('·', node, zoneOf.get(node), 'no answer', 'late')));
  const zones = new Set(commit.acks.slice(0, (durable ?? -1) + 1).map(([node]) => zoneOf.get(node)));
  setText(byId('receipt-lsn'), `LSN ${number(commit.lsn)}`);
  const durably = `On disk in ${count(zones.size, 'zone')} when acknowledged.`;
  setText(byId('receipt-zones'), zones.size ? durably : 'Not durable yet.');
});
