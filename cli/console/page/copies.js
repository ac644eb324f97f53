// A row for each node, in bands by zone, because a zone is what is lost together.
import {byId, make, setClass, setText} from './dom.js';
import {DASH, bytes, compact, isKnown, milliseconds, number} from './format.js';
import {model} from './model.js';
import {drawOn} from './redraw.js';

const ON_ITS_WAY = 200;  // records
const rows = new Map();  // by node
let zones = [];

export const laneOf = node => rows.get(node)?.lane;

export const isUnhealthy = node => isKnown(node.health) && node.health !== 'healthy';

// One word for a node's state, also the class that colours it.
function condition(node) {
  if (node.state !== 'up') return node.state;
  if (node.cut) return 'cut';
  if (isKnown(node.filling)) return 'filling';
  if (node.slow_ms || node.slow) return 'slow';
  return isUnhealthy(node) ? 'unhealthy' : 'up';
}

export const isBehind = node => !isKnown(node.filling) && node.lag > (condition(node) === 'down' ? 0 : ON_ITS_WAY);

function conditionText(node) {
  if (node.refill) return 'catching up';
  const how = condition(node);
  const slow = node.slow_ms ? `+${node.slow_ms} ms` : 'slow';
  return {cut: 'cut off', filling: 'rebuilding', unhealthy: node.health, slow}[how] ?? how;
}

function targetButton(target, name, kind) {
  const state = make('span');
  const dot = kind === 'node-button' ? make('i', {class: 'dot'}) : null;
  const attributes = {class: kind, 'data-target': target, 'aria-haspopup': 'menu', title: `Faults of ${name}`};
  const button = make('button', attributes, dot, make('b', {}, name), state);
  return {button, state};
}

function makeRow({id}) {
  const {button, state} = targetButton(id, id, 'node-button');
  const cells = {
    held: make('i'), missing: make('span'), lane: make('span'), fourth: make('span', {class: 'right'}),
    ack: make('span', {class: 'right'}), disk: make('span', {class: 'right note'}),
  };
  const log = make('div', {class: 'log'}, cells.held, cells.missing);
  const row = make('div', {class: 'node-grid node'},
                   make('span'), button, log, cells.lane, cells.fourth, cells.ack, cells.disk);
  rows.set(id, {row, state, ...cells});
  return row;
}

function build() {
  const nodes = (model.state ?? model.hello).nodes;
  rows.clear();
  const names = new Set(nodes.map(node => node.az));
  zones = [...names].map(az => ({az, ...targetButton(`az:${az}`, `zone ${az}`, 'zone-button')}));
  byId('zones').replaceChildren(...zones.map(({az, button}) =>
    make('div', {class: 'zone', role: 'group', 'aria-label': `zone ${az}`}, button,
         ...nodes.filter(node => node.az === az).map(makeRow))));
  byId('copies').style.setProperty('--nodes', nodes.length);
}

function updateRow(node, {mostMissing, commits, fourth}) {
  const row = rows.get(node.id);
  if (!row) return;
  const behind = isBehind(node);
  const wanted = `node-grid node ${condition(node)}${behind ? ' behind' : ''}`;
  if (row.row.className !== wanted) row.row.className = wanted;
  if (node.scanned > row.scanned) row.scannedAt = Date.now();
  row.scanned = node.scanned ?? 0;
  const scans = condition(node) === 'up' && Date.now() - row.scannedAt < 2000;
  setText(row.state, scans ? `scanned ${compact(node.scanned)}` : conditionText(node));
  row.missing.title = behind ? `${number(node.lag)} log records behind` : '';
  if (isKnown(node.filling)) {
    row.held.style.width = `${node.filling}%`;
    setText(row.missing, `${node.filling} %`);
  } else {
    row.held.style.width = isKnown(node.lag) ? `${100 * (1 - node.lag / mostMissing * 0.92)}%` : '0';
    setText(row.missing, behind ? `${compact(node.lag)} behind` : isKnown(node.lag) ? '' : DASH);
  }
  setText(row.fourth, commits ? `${number(100 * (fourth[node.id] ?? 0) / commits)}%` : DASH);
  const answers = node.state === 'up' && !node.cut && isKnown(node.last_ack_us);
  setText(row.ack, answers ? `${milliseconds(node.last_ack_us)} ms` : DASH);
  setText(row.disk, bytes(node.disk));
}

function update() {
  const {nodes, fourth} = model.state;
  const scale = {
    mostMissing: Math.max(2000, ...nodes.filter(isBehind).map(node => node.lag)),
    commits: Object.values(fourth ?? {}).reduce((sum, count) => sum + count, 0),
    fourth: fourth ?? {},
  };
  for (const node of nodes) updateRow(node, scale);
  for (const {az, state} of zones) {
    const own = nodes.filter(node => node.az === az);
    const up = own.filter(node => ['up', 'slow'].includes(condition(node)) && !isUnhealthy(node)).length;
    setText(state, `${up} of ${own.length} up`);
    setClass(state, 'bad', up < own.length);
  }
}

drawOn(['hello'], build);
drawOn(['hello', 'state'], () => {
  if (!model.state) return;
  const {nodes} = model.state;
  if (nodes.length !== rows.size || nodes.some(node => !rows.has(node.id))) build();  // one was added or removed
  update();
});
