// What the page knows: the newest of each event of the stream, and what the user looks at.
import {changed} from './redraw.js';

const KEPT_SECONDS = 3600;
const KEPT_COMMITS = 70;

export const model = {
  hello: null,
  state: null,
  seconds: [],   // oldest first, of the last hour
  commits: [],   // oldest first
  sessions: [],  // samples of pg_stat_activity, oldest first
  volumes: [],   // {name, writer, address, clone_engine, droppable}
  faults: [],
  epochs: [],
  branches: [],  // hidden ones, the most recently left first
  snapshots: [],  // {name, kind, t}, oldest first
  ran: null,     // the last command that somebody ran
  connection: {live: false, since: Date.now(), refused: null},
};

let offset = 0;  // the server's clock may differ from the browser's, as through an SSH tunnel

export const serverNow = () => Date.now() + offset;
export const mayAct = () => Boolean(model.hello) && !model.hello.look && model.connection.live;
export const volumeNamed = name => model.volumes.find(volume => volume.name === name);

// The end of the last second whose LSN may be of an earlier timeline. A change of timeline leaves an undo snapshot.
export const replacedAt = () => (model.snapshots.findLast(({kind}) => kind === 'undo')?.t ?? 0) + 1000;

// The name of a writer that does not report its commits, such as a bench.
export const otherWriter = state => (state?.volume.unreported ? state.volume.writer_name : null);

const handlers = {
  // Comes again with each connection, then only with what is new.
  hello(hello) {
    const first = hello.seconds[0]?.t ?? Infinity;
    model.seconds = [...model.seconds.filter(second => second.t < first), ...hello.seconds].slice(-KEPT_SECONDS);
    hello.faults.forEach(handlers.fault);
    model.hello = hello;
  },
  state(state) {
    if (otherWriter(state)) model.commits = [];  // they are no longer the newest
    offset = state.t - Date.now();
    model.state = state;
  },
  second(second) {
    if (second.t <= (model.seconds.at(-1)?.t ?? 0)) return;
    model.seconds.push(second);
    if (model.seconds.length > KEPT_SECONDS) model.seconds.shift();
  },
  sessions(sample) {
    if (sample.t <= (model.sessions.at(-1)?.t ?? 0)) return;
    model.sessions.push(sample);
    if (model.sessions.length > KEPT_SECONDS) model.sessions.shift();
  },
  volumes(volumes) {
    model.volumes = volumes;
    model.hello.volumes = volumes.map(volume => volume.name);
  },
  commit(commit) {
    model.commits.push(commit);
    if (model.commits.length > KEPT_COMMITS) model.commits.shift();
  },
  fault(fault) {
    model.faults = [...model.faults.filter(known => known.id !== fault.id), fault];
  },
  history(history) {
    model.epochs = history.epochs;
    model.branches = history.branches;
    model.snapshots = history.snapshots;
  },
  ran(ran) {
    const isEcho = `${ran.argv} ${ran.says}` === `${model.ran?.argv} ${model.ran?.says}`;  // of this page's own command
    if (!isEcho) model.ran = ran;
  },
};

const processStates = () => JSON.stringify([model.state?.volume.writer, model.state?.nodes.map(node => node.state)]);

// A process that stops or comes back is drawn at once.
export function takeEvent(name, data) {
  if (!handlers[name]) return;  // of a newer server
  const before = processStates();
  handlers[name](data);
  changed(name, {soon: processStates() !== before});
}

export function takeConnection(connection) {
  model.connection = connection;
  changed('connection', {soon: true});
}
