// The commands that need confirmation, whether they come from a button, a key, Undo or the command line.
import {clock, duration, isKnown, number, serverName} from './format.js';
import {model, serverNow} from './model.js';
import {currentTree} from './tree.js';

function backtrackTarget(argv) {
  const at = argv.findLastIndex(word => word === '--to' || word.startsWith('--to='));
  return at < 0 ? null : argv[at].slice('--to='.length) || argv[at + 1];
}

// `chosen` is the moment at the timeline's cursor, if the command came from there.
function backtrackQuestion(argv, chosen) {
  const to = backtrackTarget(argv) ?? '?';
  const {engine, rows} = model.state?.volume ?? {};
  const target = /^\d+$/.test(to) ? `LSN\xa0${number(Number(to))}` : to;
  const isReturn = currentTree().branches.some(branch => String(branch.lastLsn) === to);
  return {
    title: `Backtrack volume ${model.hello.volume}?`,
    lines: [
      chosen ? `It is rewound to ${clock(chosen.t)}, ${duration(serverNow() - chosen.t)} ago (${target}).`
        : isReturn ? `It returns to the branch that ends at ${target}.` : `It is rewound to ${target}.`,
      isKnown(chosen?.rows) && isKnown(rows)
        && `The query returns ${number(chosen.rows)} there, and ${number(rows)} now.`,
      engine ? `${serverName(engine)} restarts if it is running, and open transactions may fail.`
        : 'Open transactions fail.',
      'Newer commits are hidden, not deleted. Undo brings them back until the volume’s retention expires.',
    ],
    yes: 'Backtrack',
  };
}

function workloadQuestion() {
  const refusal = model.state?.workload?.refusal;
  if (refusal) return {title: 'The workload cannot start', lines: [`${refusal[0].toUpperCase()}${refusal.slice(1)}.`]};
  return {
    title: `Start a workload on volume ${model.hello.volume}?`,
    lines: ['Four clients insert up to 200 rows a second into the table hexad_console_workload, which they create. '
              + 'They touch no other table, and reconnect after a fault.',
            'It runs for ten minutes, or until you stop it or the console.'],
    yes: 'Start',
  };
}

// What to pass to confirm(), or null if the command can run at once.
export function questionFor(argv, chosen) {
  if (argv.includes('--dry-run')) return null;
  if (argv[0] === 'backtrack') return backtrackQuestion(argv, chosen);
  return argv[0] === 'workload' && argv[1] === 'start' ? workloadQuestion() : null;
}
