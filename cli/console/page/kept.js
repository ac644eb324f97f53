// The clones of the volume, and the branches that one can return to. The other volumes are named below them.
import {act, showCommand} from './commands.js';
import {byId, make} from './dom.js';
import {clock, duration, number, serverName} from './format.js';
import {mayAct, model, volumeNamed} from './model.js';
import {drawOn} from './redraw.js';
import {currentTree} from './tree.js';

const MOST = 200;

// A button for a command. What cannot be undone asks once more.
function commandButton(text, argv, question = null) {
  let isSure = question === null;
  const press = ({currentTarget: button}) => {
    if (isSure) return act(argv);
    isSure = true;
    button.textContent = question;
    return null;
  };
  const point = () => showCommand(argv);
  const events = {onclick: press, onfocus: point, onmouseenter: point};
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

function cloneItem({volume, start, fork}) {
  const when = start ? clock(start) : `at LSN ${number(fork.lsn)}`;  // its first commit dates it
  const link = make('a', {href: `?volume=${encodeURIComponent(volume)}`}, volume);
  return make('li', {class: 'clone'}, make('i'), make('span', {}, link, ` cloned ${when}`),
              commandButton('Drop', ['volume', 'drop', volume, '--force'], 'Delete its data?'), cloneServer(volume));
}

function branchItem(branch) {
  const back = commandButton('Return', ['backtrack', model.hello.volume, '--to', String(branch.lastLsn)]);
  const name = make('b', {}, duration(branch.end - branch.start));
  return make('li', {}, make('i'), make('span', {}, name, ` hidden at ${clock(branch.end)}`), back);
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
    ...clones.map(clone => ({since: clone.start ?? clone.fork.t, makeItem: () => cloneItem(clone)})),
    ...branches.map(branch => ({since: branch.end, makeItem: () => branchItem(branch)})),
  ];
  const newest = items.sort((a, b) => b.since - a.since).slice(0, MOST);
  const list = byId('kept');
  const hadFocus = list.contains(document.activeElement);
  list.replaceChildren(...newest.map(item => item.makeItem()), ...[otherVolumes()].filter(Boolean));
  list.hidden = !list.children.length;
  if (hadFocus) list.focus();
});
