// What can fail now without stopping writes or reads, and how far the copies are repaired.
import {byId, make, setAttribute, setClass, setText} from './dom.js';
import {DASH, count, isKnown} from './format.js';
import {isBehind, isUnhealthy} from './copies.js';
import {model} from './model.js';
import {drawOn} from './redraw.js';

function showTable(losses) {
  const cell = outcome => make('td', {class: outcome === 'stop' ? 'bad' : ''}, outcome);
  const key = JSON.stringify(losses);
  const table = byId('losses');
  if (table.dataset.shown === key) return;
  table.dataset.shown = key;
  table.replaceChildren(...losses.map(loss =>
    make('tr', {}, make('th', {scope: 'row'}, loss.name), cell(loss.writes), cell(loss.reads))));
}

const names = nodes => (nodes.length > 4 ? `${nodes.length} nodes` : nodes.map(node => node.id).join(', '));

function repairText({volume, nodes, repaired, repair}) {
  if (volume.gone || isKnown(repair?.percent)) return '';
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
  setText(byId('verdict'), state.tolerance.text?.replace(/zone (?=\w[ .:])/g, 'zone\xa0') ?? DASH);
  setClass(byId('verdict'), 'bad', state.tolerance.bad);
  showTable(state.tolerance.losses);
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
