// The buttons below the header: the workload, a menu for each kind of fault (menu.js), and the end of all faults.
import {act} from './commands.js';
import {byId, setClass, setText} from './dom.js';
import {count, duration} from './format.js';
import {mayAct, model} from './model.js';
import {drawOn} from './redraw.js';

const running = () => model.state?.workload?.running ?? null;

const toggleWorkload = () => act(['workload', running() ? 'stop' : 'start', model.hello.volume]);

async function healAll() {
  if (!model.hello.test_cluster) await act(['up']);
  else if (await act(['heal'])) await act(['up'], {earlier: model.ran.says});
}

function progressText({commits, errors, error, left_s: left}) {
  if (error) return `reconnecting: ${error}`;
  return [count(commits, 'commit'), errors && count(errors, 'error'), `${duration(left * 1000)} left`]
    .filter(Boolean).join(', ');
}

byId('workload').addEventListener('click', toggleWorkload);
byId('heal').addEventListener('click', healAll);

drawOn(['hello', 'state', 'connection'], () => {
  const progress = running();
  for (const button of byId('toolbar').querySelectorAll('button')) button.disabled = !mayAct();
  setText(byId('workload-action'), progress ? 'Stop workload' : 'Start workload');
  setClass(byId('workload'), 'main', !progress && mayAct() && !model.state?.workload?.refusal);
  const note = byId('workload-note');
  note.title = progress ? progressText(progress) : '';
  setText(note, note.title);
  setClass(note, 'bad', progress?.error);
});
