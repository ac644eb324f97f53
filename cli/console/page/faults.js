// What one can do to a node, a zone or the writer, as commands.
import {targetName} from './format.js';
import {model} from './model.js';

const NEEDS_TEST_CLUSTER = 'Only in a test cluster: hexad up --faults';
const DISK_DELAY = '50ms';

// {key, name, argv, known: what it does if that needs no asking, reason: why it cannot be done,
//  deletes: it is never forced}
const action = (key, name, argv, more = {}) => ({key, name, argv, known: null, reason: null, ...more});

// The writer is the compute, a bench or a mount.
function writerActions({writer, writer_name: name, epoch}) {
  const target = name ?? 'compute';
  if (writer === 'none' || writer === 'idle') return [];
  if (writer === 'paused') return [action('r', 'Resume', ['resume', target], {known: 'the writer continues'})];
  if (writer !== 'down') return [action('k', 'Kill', ['kill', target]), action('p', 'Pause', ['pause', target])];
  return [action('s', 'Start', ['up'], {known: `the next writer opens epoch ${(epoch ?? 0) + 1}`})];
}

function nodeActions(target, nodes) {
  const actions = [];
  const others = model.state.nodes.filter(node => !nodes.includes(node)).map(node => node.id);
  const writers = new Set(['compute', model.state.volume.endpoint ?? 'compute']);
  const testOnly = model.hello.test_cluster ? {} : {reason: NEEDS_TEST_CLUSTER};
  if (nodes.some(node => node.state === 'down')) {
    actions.push(action('s', 'Start', ['up'], {known: 'starts all that is down; it catches up from its peers'}));
  }
  if (nodes.some(node => node.state === 'paused')) {
    actions.push(action('r', 'Resume', ['resume', target], {known: 'continues where it stopped'}));
  }
  if (nodes.some(node => node.cut || node.slow_ms)) {
    actions.push(action('h', 'Heal', ['heal'], {known: 'removes all injected network and disk faults'}));
  }
  if (nodes.some(node => node.state === 'up')) {
    actions.push(action('k', 'Kill', ['kill', target]), action('p', 'Pause', ['pause', target]),
                 action('l', 'Slow', ['slow', target, '--disk', DISK_DELAY], testOnly),
                 action('x', 'Cut', ['cut', target, [...others, ...writers].join(',')], testOnly));
  }
  if (!target.startsWith('az:')) actions.push(action('e', 'Wipe', ['wipe', target], {deletes: true}));
  return actions;
}

export const nodesOf = target => model.state.nodes.filter(node => node.id === target || `az:${node.az}` === target);

export const actionsFor = target =>
  (target === 'compute' ? writerActions(model.state.volume) : nodeActions(target, nodesOf(target)));

// One kind of fault, such as 'Kill', for each target that can have it now.
export function actionsNamed(name) {
  const {nodes} = model.state;
  const targets = [...nodes.map(node => node.id), ...new Set(nodes.map(node => `az:${node.az}`)), 'compute'];
  return targets.flatMap(target => actionsFor(target).filter(one => one.name === name)
    .map(one => ({...one, key: null, name: targetName(target)})));
}
