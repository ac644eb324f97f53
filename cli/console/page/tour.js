// Six steps that show what the page is about. They come by themselves on the first visit.
import {act} from './commands.js';
import {byId, make, setClass, setText} from './dom.js';
import {actionsFor} from './faults.js';
import {targetName} from './format.js';
import {mayAct, model, serverNow} from './model.js';
import {drawOn} from './redraw.js';
import {keep, recall} from './storage.js';
import {lookAtTime} from './view.js';

const KEY = 'hexad-console-toured';
const box = byId('tour');
// The tour kills a node and then its zone, which together cost no quorum.
const lastNode = () => model.hello.nodes.at(-1);
const canKill = target => actionsFor(target).some(({name}) => name === 'Kill');
const kill = target =>
  ({name: `Kill ${targetName(target)}`, go: () => act(['kill', target]), works: () => canKill(target)});
const canStartWorkload = ({workload}) => !workload?.running && !workload?.refusal;

const steps = [
  {part: 'copies', title: 'Six copies in three zones',
   text: 'Each row is a storage node: a process with a disk of its own. The bar shows how much of the log it holds. '
     + 'The green edge marks how far the log is durable.'},
  {part: 'copies', title: 'The fourth copy decides',
   text: 'A commit is sent to all copies at once. It is durable when the fourth has it on disk, and then the client '
     + 'gets its response. Nobody waits for the two slowest. Start a workload to watch that.',
   acts: () => [{name: 'Start workload', go: () => act(['workload', 'start', model.hello.volume]),
                 works: canStartWorkload}]},
  {part: 'copies', title: 'Kill a node',
   text: 'Four of six are enough, so writers should not notice. Watch the commits per second while it is gone.',
   acts: () => [kill(lastNode().id)]},
  {part: 'risk', title: 'Kill a whole zone',
   text: 'Two copies are gone then. This panel says what else may fail, before and after. Bring the nodes back and see '
     + 'how their peers repair them.',
   acts: () => [kill(`az:${lastNode().az}`),
                {name: 'Start all', go: () => act(['up']),
                 works: ({nodes}) => nodes.some(node => node.state !== 'up')}]},
  {part: 'time', title: 'Backtrack',
   text: 'Click the timeline to choose an earlier moment. A backtrack rewinds the volume to that moment. It '
     + 'copies nothing, and keeps the later commits as a branch that you can return to.',
   acts: () => [{name: 'Look at a minute ago', go: () => lookAtTime(serverNow() - 60_000)}]},
  {part: 'command-line', title: 'Everything is a command',
   text: 'Whatever you click, this line shows the command for it. Press / and type one: hexad kill n2'},
];
let at = -1;
let acts = [];  // of that step. One with `works` runs a command, and is offered only while that holds

export const isTourOpen = () => !box.hidden;

function placeBeside(part) {
  part.scrollIntoView({block: 'nearest'});
  const around = part.getBoundingClientRect();
  const [width, height] = [box.offsetWidth, box.offsetHeight];
  const isSide = part.id === 'risk' && around.left > width;
  const isBelow = part.id === 'copies';
  const left = isSide ? around.left - width - 14 : around.left + 90;
  const top = isSide ? around.top + 10 : isBelow ? around.bottom + 12 : around.top - height - 12;
  box.style.left = `${Math.max(8, Math.min(document.body.clientWidth - width - 8, left))}px`;
  box.style.top = `${Math.max(8, Math.min(innerHeight - height - 8, top))}px`;
}

function enableActs() {
  acts.forEach(({works}, index) => {
    byId('tour-acts').children[index].disabled = Boolean(works) && !(mayAct() && model.state && works(model.state));
  });
}

function showStep(index) {
  for (const step of steps) setClass(byId(step.part), 'lit', false);
  const step = steps[index];
  at = step ? index : -1;
  box.hidden = !step;
  if (!step) return;
  setClass(byId(step.part), 'lit', true);
  setText(byId('tour-count'), `${index + 1} of ${steps.length}`);
  setText(byId('tour-title'), step.title);
  setText(byId('tour-text'), step.text);
  acts = step.acts?.() ?? [];
  byId('tour-acts').replaceChildren(...acts.map(({name, go}) => make('button', {class: 'button', onclick: go}, name)));
  enableActs();
  const isLast = index === steps.length - 1;
  setText(byId('tour-next'), isLast ? 'Done' : 'Next');
  byId('tour-skip').hidden = isLast;
  placeBeside(byId(step.part));
  byId('tour-next').focus({preventScroll: true});
}

export const startTour = () => { if (model.hello) showStep(0); };
export const endTour = () => showStep(-1);

byId('tour-next').addEventListener('click', () => showStep(at + 1));
byId('tour-skip').addEventListener('click', endTour);
byId('start-tour').addEventListener('click', startTour);
byId('open-help').addEventListener('click', () => byId('help').showModal());
drawOn(['state', 'connection'], enableActs);
drawOn(['hello'], () => {
  if (recall('localStorage', KEY)) return;
  keep('localStorage', KEY, 'yes');
  startTour();
});
