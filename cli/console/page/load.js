// Database load from samples of pg_stat_activity: the average number of active sessions.
const WAIT_COLORS = ['wait-1', 'wait-2', 'wait-3', 'wait-4'];
export const OTHER = 'bar';
export const STACK = ['cpu', ...WAIT_COLORS, OTHER];  // bottom to top
const owners = [];  // the wait event that has each of WAIT_COLORS

export const colorOf = wait => (wait === 'CPU' ? 'cpu' : WAIT_COLORS[owners.indexOf(wait)] ?? OTHER);

// A failed sample is unknown, and must not count as zero.
export const samplesIn = (samples, from, to) => samples.filter(({t, active}) => active && t > from && t <= to);

// [{key, load, byColor}], largest first. `keyOf` gets a wait event and a statement.
export function loadBy(samples, keyOf) {
  const groups = new Map();
  for (const [wait, statement, sessions] of samples.flatMap(sample => sample.active)) {
    const key = keyOf(wait, statement);
    if (!groups.has(key)) groups.set(key, {key, load: 0, byColor: {}});
    const [group, color, load] = [groups.get(key), colorOf(wait), sessions / samples.length];
    group.load += load;
    group.byColor[color] = (group.byColor[color] ?? 0) + load;
  }
  return [...groups.values()].sort((a, b) => b.load - a.load);
}

// The most frequent wait events get a colour each, and keep it while they stay among them.
export function assignColors(samples) {
  const top = loadBy(samples, wait => wait).map(({key}) => key).filter(wait => wait !== 'CPU').slice(0, WAIT_COLORS.length);
  for (const wait of top) {
    if (!owners.includes(wait)) owners[WAIT_COLORS.findIndex((_, slot) => !top.includes(owners[slot]))] = wait;
  }
}
