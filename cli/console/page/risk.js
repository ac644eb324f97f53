// What can fail now without stopping writes or reads, and how far the copies are repaired.
import {byId, make, setAttribute, setClass, setText} from './dom.js';
import {count, isKnown} from './format.js';
import {isBehind, isUnhealthy} from './copies.js';
import {model} from './model.js';
import {drawOn} from './redraw.js';

const lossName = ({nodes, azs}) =>
  ({'1,0': 'any node', '2,0': 'any two nodes', '0,1': 'a zone', '1,1': 'a zone and a node'})[`${nodes},${azs}`]
  ?? `${count(azs, 'zone')} and ${count(nodes, 'node')}`;

// One sentence, and whether it is bad news.
function verdict({volume, can_lose: lose, nodes}) {
  if (volume.writer === 'starting' || volume.mode === 'opening') return ['The writer is starting.', false];
  if (volume.writer === 'idle' && lose?.now.writes) return ['The server is paused. A connection wakes it.', false];
  if (volume.writer !== 'up') return ['Writes have stopped: no writer runs.', true];
  if (!lose) return ['Not known: the cluster does not answer.', true];
  if (!lose.now.reads) return ['Writes and reads have stopped: start the nodes.', true];
  if (!lose.now.writes) return ['Writes have stopped: too few nodes for a write quorum.', true];
  if (volume.mode && volume.mode !== 'read-write') return [`Writes have stopped: the volume is ${volume.mode}.`, true];
  const survives = (losingNodes, losingZones) =>
    lose.if.some(loss => loss.nodes === losingNodes && loss.azs === losingZones && loss.writes);
  if (survives(2, 0) && survives(0, 1)) return ['Any two nodes or a whole zone can fail, and writes continue.', false];
  if (survives(2, 0)) return ['Any two nodes can fail, and writes continue.', false];
  if (nodes.some(node => node.refill)) return ['Copies that came back are being repaired.', false];
  if (survives(1, 0)) return ['One more node can fail, and writes continue.', false];
  return ['If one more node fails, writes stop.', true];
}

function showTable(losses) {
  const cell = goesOn => make('td', {class: goesOn ? '' : 'bad'}, goesOn ? 'continue' : 'stop');
  const key = JSON.stringify(losses);
  const table = byId('losses');
  if (table.dataset.shown === key) return;
  table.dataset.shown = key;
  table.replaceChildren(...losses.map(loss =>
    make('tr', {}, make('th', {scope: 'row'}, lossName(loss)), cell(loss.writes), cell(loss.reads))));
}

const names = nodes => (nodes.length > 4 ? `${nodes.length} nodes` : nodes.map(node => node.id).join(', '));

function repairText({nodes, repaired, repair}) {
  if (isKnown(repair?.percent)) return '';
  const filling = nodes.filter(node => node.refill);
  const missing = nodes.filter(node => !node.refill && isBehind(node));
  if (filling.length) {
    const left = count(Math.max(...filling.map(node => node.refill.left)), 'record');
    return `Peers send ${names(filling)} the ${left} still missing.`;
  }
  if (missing.length) {
    const most = count(Math.max(...missing.map(node => node.lag)), 'record');
    return `Nothing is lost: ${names(missing)} ${missing.length > 1 ? 'lack' : 'lacks'} ${most}, which peers keep.`;
  }
  if (nodes.some(node => !isKnown(node.lag))) return 'The lag of a copy is unknown.';
  if (nodes.some(node => node.state === 'up' && isUnhealthy(node))) return '';
  if (!repaired) return 'All copies are complete.';
  const {node, records, s: seconds} = repaired;
  const time = seconds < 0.1 ? 'under 0.1' : seconds.toFixed(1);
  return `All copies are complete. The last repair: ${node}, ${count(records, 'record')} in ${time}\xa0s.`;
}

drawOn(['state'], () => {
  const {state} = model;
  const [text, isBad] = verdict(state);
  setText(byId('verdict'), text);
  setClass(byId('verdict'), 'bad', isBad);
  showTable(state.can_lose?.if ?? []);
  const slow = state.nodes.filter(node => node.slow).map(node => `${node.slow.text}.`);
  setText(byId('repair'), [...slow, repairText(state), state.repair?.text.replace(/ s\b/g, '\xa0s')]
      .filter(Boolean).join(' '));
  setText(byId('read-rates'), state.reads ?? '');
  byId('reads').hidden = !state.reads;
  const filling = state.nodes.filter(node => node.refill);
  const left = filling.reduce((sum, node) => sum + node.refill.left, 0);
  const all = filling.reduce((sum, node) => sum + node.refill.records, 0);
  const percent = state.repair?.percent;
  byId('repair-bar').hidden = !filling.length && !isKnown(percent);
  setAttribute(byId('repair-bar'), 'value', isKnown(percent) ? percent / 100 : all ? 1 - left / all : 1);
});
