// A row for the volume's server, each replica, its backup and its mirror, with their addresses.
import {act} from './commands.js';
import {byId, make, setClass, setText} from './dom.js';
import {serverName} from './format.js';
import {mayAct, model, volumeNamed} from './model.js';
import {drawOn} from './redraw.js';

const KINDS = {server: 'Server', standby: 'Standby', readers: 'Readers', replica: 'Replica', backup: 'Backup',
  mirror: 'Mirror', replication: 'Replication', scaling: 'Scaling'};
const HEALTHY = ['up', 'ready', 'streaming', 'retiring', 'running'];
const list = byId('service-rows');

const cloneEngine = () => volumeNamed(model.hello.volume)?.clone_engine;

function makeRow() {
  const start = make('button', {class: 'button', onclick: () => act([cloneEngine(), model.hello.volume])}, 'Start');
  return make('li', {}, make('b'), make('span', {class: 'name'}),
              make('span', {class: 'state'}, make('i', {class: 'dot'}), make('span')), make('code'),
              make('span', {class: 'detail'}, make('span', {class: 'note'}), start));
}

function nameOf({kind, name}) {
  const names = {server: serverName(name), standby: name, readers: 'any replica', replica: name};
  return names[kind] ?? `of ${model.hello.volume}`;
}

function detailOf({kind, state, detail}) {
  if (kind === 'backup' && state === 'none') return `hexad backup start ${model.hello.volume} URL --key-file FILE`;
  return detail?.replace(new RegExp(`^${state}(, |; |$)`), '') ?? '';
}

// Rows are reused, so that a selected address survives an update.
function showRow(service, index) {
  const row = list.children[index] ?? list.appendChild(makeRow());
  const [kind, name, state, address, {children: [detail, start]}] = row.children;
  row.dataset.kind = service.kind;
  setText(kind, KINDS[service.kind] ?? '');
  setText(name, nameOf(service));
  setText(state.lastChild, service.state ?? '');
  state.firstChild.hidden = !service.state;
  setClass(state, 'up', !service.bad && HEALTHY.includes(service.state));
  setClass(state, 'bad', service.bad);
  setText(address, service.address ?? '');
  setText(detail, detailOf(service));
  setClass(detail, 'bad', service.bad);
  start.hidden = service.kind !== 'server' || service.state !== 'stopped' || !cloneEngine();
  start.disabled = !mayAct();
}

drawOn(['state', 'volumes', 'connection'], () => {
  if (!model.hello) return;
  const services = [...model.state?.services ?? []];
  // A clone has no address until its server first starts.
  if (cloneEngine() && !services.some(({kind}) => kind === 'server')) {
    services.unshift({kind: 'server', name: cloneEngine(), state: 'stopped'});
  }
  while (list.children.length > services.length) list.lastChild.remove();
  services.forEach(showRow);
  byId('services').hidden = !services.length;
});
