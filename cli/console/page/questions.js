// The commands that need confirmation, whether they come from a button, a key, Undo or the command line.
import {asOf, capitalized, clock, duration, isKnown, number, serverName, targetName} from './format.js';
import {model, serverNow} from './model.js';
import {currentTree} from './tree.js';

const FAULTS = ['kill', 'pause', 'restart', 'wipe', 'cut', 'slow'];

const sentence = text => text && `${capitalized(text)}.`;
const namesIn = argv => argv.slice(1).filter(word => !word.startsWith('-'));

function backtrackTarget(argv) {
  const at = argv.findLastIndex(word => word === '--to' || word.startsWith('--to='));
  return at < 0 ? null : argv[at].slice('--to='.length) || argv[at + 1];
}

// `chosen` is the moment at the timeline's cursor, if the command came from there.
function backtrackQuestion(argv, {chosen, isUndo, dryRun}) {
  const to = backtrackTarget(argv) ?? '?';
  const {engine, rows} = model.state?.volume ?? {};
  const target = /^\d+$/.test(to) ? `LSN\xa0${number(Number(to))}` : to;
  const branch = currentTree().branches.find(({lastLsn}) => String(lastLsn) === to);
  const snapshot = model.snapshots.find(({name}) => name === to);
  const ending = isKnown(branch?.end) ? `${asOf({t: branch.end})} (${target})` : `that ends at ${target}`;
  return {
    title: `${isUndo ? 'Undo the backtrack of' : 'Backtrack'} volume ${model.hello.volume}?`,
    lines: [
      chosen ? `It is rewound to ${clock(chosen.t)}, ${duration(serverNow() - chosen.t)} ago (${target}).`
        : snapshot ? `It returns to snapshot ${to}, ${asOf(snapshot)}.`
        : branch ? `It returns to the branch ${ending}.` : `It is rewound to ${target}.`,
      sentence(dryRun.cost?.text),
      isKnown(chosen?.rows) && isKnown(rows)
        && `The query returns ${number(chosen.rows)} there, and ${number(rows)} now.`,
      engine ? `${serverName(engine)} restarts if it is running, and open transactions may fail.`
        : 'Open transactions fail.',
      engine && 'Its accounts and passwords are rewound too, so a later password stops protecting it.',
      engine && (engine === 'postgres'
        ? 'Replication slots are dropped and subscriptions are disabled. Undo does not restore them.'
        : 'It stops replicating from other servers, and its own replicas need a new copy of the data.'),
      snapshot ? 'Undo restores the current state. If the snapshot is outside the retention window, '
          + 'only snapshots remain of the history.'
        : 'Newer commits are hidden, not deleted. Undo brings them back until the volume’s retention expires.',
    ],
    yes: isUndo ? 'Undo' : 'Backtrack',
  };
}

function workloadQuestion() {
  const refusal = model.state?.workload?.refusal;
  if (refusal) return {title: 'The workload cannot start', lines: [sentence(refusal)]};
  return {
    title: `Start a workload on volume ${model.hello.volume}?`,
    lines: ['Four clients insert up to 200 rows a second into the table hexad_console_workload, which they create. '
              + 'They touch no other table, and reconnect after a fault.',
            'It runs for ten minutes, or until you stop it or the console.'],
    yes: 'Start',
    isHarmless: true,
  };
}

// Only a fault that is known to go unnoticed by clients runs at once.
function faultQuestion(argv, {cost, says}) {
  const [verb] = argv;
  const isWipe = verb === 'wipe';
  const isForced = argv.includes('--force');
  if (cost && !cost.bad && !isWipe && !isForced) return null;
  const effect = sentence(cost?.text ?? says);
  const what = `${capitalized(verb)} ${targetName(namesIn(argv)[0])}`;
  if (isWipe && cost?.breaks) return {title: `${what}: not from this page`, lines: [effect]};
  return {
    title: `${what}?`,
    lines: [isWipe && 'All data on its disk is erased. This cannot be undone.', effect],
    argv: cost?.breaks && !isForced ? [...argv, '--force'] : argv,
    yes: capitalized(verb),
  };
}

function dropQuestion(argv, {says}) {
  return {
    title: `Drop clone ${namesIn(argv)[1]}?`,
    lines: [argv.includes('--force') ? 'It is deleted, with everything that was written to it.'
              : 'It is deleted, unless something was written to it.',
            'This cannot be undone.', sentence(says)],
    yes: 'Drop',
  };
}

function stopQuestion(argv) {
  return {
    title: `Stop ${serverName(argv[0])} on volume ${namesIn(argv)[0]}?`,
    lines: ['Its clients are disconnected, and open transactions fail. Committed data is kept.'],
    yes: 'Stop',
  };
}

export const needsDryRun = argv => [...FAULTS, 'volume', 'backtrack'].includes(argv[0]) || argv.includes('--force');

// What to pass to confirm(), or null if the command can run at once. `dryRun` is the server's response, if the command
// needs one. A question with `argv` is about that command instead.
export function questionFor(argv, {chosen, isUndo, dryRun}) {
  if (argv[0] === 'volume') return dropQuestion(argv, dryRun);
  if (argv[0] === 'backtrack') return backtrackQuestion(argv, {chosen, isUndo, dryRun});
  if (dryRun) return faultQuestion(argv, dryRun);
  if (argv.includes('--stop')) return stopQuestion(argv);
  return argv[0] === 'workload' && argv[1] === 'start' ? workloadQuestion() : null;
}
