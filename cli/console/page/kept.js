// The clones of the volume, and the branches that one can return to. The other volumes are named below them.
import {act, showCommand} from './commands.js';
import {byId, make} from './dom.js';
import {asOf, capitalized, isKnown, number, serverName, span} from './format.js';
import {mayAct, model, volumeNamed} from './model.js';
import {drawOn} from './redraw.js';
import {currentTree} from './tree.js';

const MOST = 200;

function commandButton(text, argv) {
  const point = () => showCommand(argv);
  const events = {onclick: () => act(argv), onfocus: point, onmouseenter: point};
  return make('button', {class: 'button', disabled: !mayAct(), ...events}, text);
}

// The second line of a clone: where clients find it, and its server's button.
function cloneServer(name) {
  const {address, clone_engine: engine} = volumeNamed(name) ?? {};
  if (!address && !engine) return null;
  if (!address) {
    return make('div', {}, make('span', {}, 'no server'), commandButton(`Start ${serverName(engine)}`, [engine, name]));
  }
  return make('div', {}, make('code', {}, address), engine ? commandButton('Stop', [engine, name, '--stop']) : null);
}

function cloneItem({volume, fork}) {
  const link = make('a', {href: `?volume=${encodeURIComponent(volume)}`}, volume);
  const drop = volumeNamed(volume)?.droppable ? commandButton('Drop', ['volume', 'drop', volume, '--force']) : null;
  return make('li', {class: 'clone'}, make('i'), make('span', {}, link, ` cloned ${asOf(fork)}`), drop,
              cloneServer(volume));
}

function branchItem({start, end, lastLsn}, isLeftLast) {
  const back = commandButton('Return', ['backtrack', model.hello.volume, '--to', String(lastLsn)]);
  const date = capitalized(asOf({t: end, lsn: lastLsn}));
  const name = make('span', {}, make('b', {}, date), isLeftLast ? ', left last' : '');
  const extent = isKnown(start) && isKnown(end) && `${span(end - start)} hidden`;
  const detail = [extent, isKnown(end) && `LSN\xa0${number(lastLsn)}`].filter(Boolean).join(', ');
  return make('li', {class: 'branch'}, make('i'), name, back, detail ? make('div', {class: 'note'}, detail) : null);
}

function otherVolumes() {
  const {volumes = [], volume} = model.hello;
  const clones = new Set(currentTree().clones.map(clone => clone.volume));
  const others = volumes.filter(name => name !== volume && !clones.has(name));
  if (!others.length) return null;
  return make('li', {class: 'others'}, make('span', {}, `Other volumes: ${others.join(', ')}. `,
                                            make('kbd', {}, 'V'), ' switches volumes.'));
}

drawOn(['history', 'hello', 'volumes', 'connection'], () => {
  if (!model.hello) return;
  const {clones, branches} = currentTree();
  const items = [
    ...branches.map((branch, index) => ({t: branch.end, makeItem: () => branchItem(branch, index === 0)})),
    ...clones.map(clone => ({t: clone.fork.t, makeItem: () => cloneItem(clone)})).reverse(),
  ];
  const newest = items.sort((a, b) => b.t - a.t).slice(0, MOST);
  const list = byId('kept');
  const hadFocus = list.contains(document.activeElement);
  list.replaceChildren(...newest.map(item => item.makeItem()), ...[otherVolumes()].filter(Boolean));
  list.hidden = !list.children.length;
  if (hadFocus) list.focus();
});
