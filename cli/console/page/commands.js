// Everything that acts is a command of the command line: this runs them, shows what they said, and offers to undo.
import {confirm} from './confirm.js';
import {byId, setClass, setText} from './dom.js';
import {commandText} from './format.js';
import {mayAct, model, volumeNamed} from './model.js';
import {needsDryRun, questionFor} from './questions.js';
import {changed, drawOn} from './redraw.js';
import {run} from './server.js';

const line = byId('command');
const typed = [];  // newest last
let recalled = 0;
let isRunning = false;

export const LOOKS_ONLY = 'This console is read-only. Start hexad console without --look to act.';

// The command of what is pointed at, unless somebody types.
export function showCommand(argv) {
  if (document.activeElement !== line) line.value = argv ? commandText(argv) : '';
}

export function say({rc, says, next = '', earlier = ''}) {
  setText(byId('said'), `${earlier && `${earlier}; `}${[says, next].filter(Boolean).join('. Next: ')}`);
  setClass(byId('said'), 'bad', rc !== 0);
}

// If not, it says why.
function canRun(argv) {
  if (!isRunning && mayAct()) return true;
  const idle = model.hello?.look ? LOOKS_ONLY : 'Nothing was done: the console does not answer.';
  say({rc: 1, says: isRunning ? `${commandText(argv)} was not run: the last command still runs.` : idle});
  return false;
}

// The server's response; null if it refused the request, which is then shown.
async function send(argv, {isDry = false} = {}) {
  if (!canRun(argv)) return null;
  isRunning = true;
  setClass(byId('command-line'), 'running', true);
  showCommand(argv);
  say({rc: 0, says: isDry ? 'checking the effect' : 'running'});
  try {
    return await run(isDry ? [...argv, '--dry-run'] : argv, {dryRun: isDry});
  } catch (error) {
    say({rc: 1, says: error.message, next: error.next});
    return null;
  } finally {
    isRunning = false;
    setClass(byId('command-line'), 'running', false);
  }
}

// The command that the user agreed to, or that needs no confirmation; otherwise null.
async function agreedCommand(argv, context) {
  if (argv.includes('--dry-run')) return argv;
  let dryRun = null;
  if (needsDryRun(argv)) {
    dryRun = await send(argv, {isDry: true});
    if (dryRun?.rc) say(dryRun);
    if (dryRun?.rc !== 0) return null;
    say({rc: 0, says: ''});
  }
  const question = questionFor(argv, {...context, dryRun});
  if (!question) return argv;
  const agreed = question.argv ?? argv;
  return await confirm({...question, command: question.yes ? commandText(agreed) : ''}) ? agreed : null;
}

// The only way to run a command, so that no button or key bypasses its question. Returns whether it was done.
// `context` is for questionFor(), and `earlier` is what the last command said, if the same click ran it.
export async function act(argv, {earlier = '', ...context} = {}) {
  const agreed = canRun(argv) && await agreedCommand(argv, context);
  const answer = agreed && await send(agreed);
  if (!answer) return false;
  model.ran = {...answer, earlier};
  changed('ran', {soon: true});
  return answer.rc === 0;
}

// A clone may be gone by now, or the console that made it.
function undoCommand() {
  const back = model.ran?.undo;
  return back?.[0] === 'volume' && !volumeNamed(back[2])?.droppable ? null : back;
}

export function undo() {
  if (undoCommand()) act(undoCommand(), {isUndo: true});
}

function recall(step) {
  recalled = Math.max(0, Math.min(typed.length, recalled + step));
  line.value = typed[recalled] ?? '';
}

byId('command-line').addEventListener('submit', event => {
  event.preventDefault();
  const argv = line.value.trim().split(/\s+/).filter(Boolean);
  while (argv[0] === '$' || argv[0] === 'hexad') argv.shift();
  if (!argv.length) return;
  typed.push(line.value);
  recalled = typed.length;
  act(argv);
  line.select();
});
line.addEventListener('keydown', event => {
  if (event.key !== 'ArrowUp' && event.key !== 'ArrowDown') return;
  event.preventDefault();
  recall(event.key === 'ArrowUp' ? -1 : 1);
});
byId('undo').addEventListener('click', undo);

// Also what was run in a terminal, or by another page.
drawOn(['ran'], () => {
  if (!isRunning) say(model.ran);
  if (byId('menu').hidden) showCommand(model.ran.argv);  // else what the menu points at stays
});
drawOn(['ran', 'volumes'], () => {
  const back = undoCommand();
  byId('undo').hidden = !back;
  byId('undo').title = back ? commandText(back) : '';
});
drawOn(['hello', 'connection'], () => {
  line.disabled = Boolean(model.hello?.look);
  line.placeholder = line.disabled ? LOOKS_ONLY : 'Each click runs a command. Press / to type one.';
});
