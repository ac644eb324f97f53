// Which part of a volume's history is visible, which was left by going back, and which clones hang from it.
//
// Going back opens a new epoch that forks from an older place. What came after that place is a branch: it is kept, and
// one can return to its end.

// {line: epochs with `until`, branches: [{start, end, epoch, lastLsn, fork}], clones: [{volume, fork}]}.
// The branches are the server's, the most recently left first; `start` and `end` date their first and last hidden
// commits. A clone's fork is {volume, epoch, t, lsn, branch}: the branch that it lies on, if it is not visible.
// Times are Unix ms, or null if unknown; what goes on ends at Infinity.
export function readTree({epochs, branches: hidden}, volume) {
  const own = epochs.filter(epoch => epoch.volume === volume).map((epoch, index, all) => ({
    ...epoch,  // one in which nothing was written may not know its times
    t0: epoch.t0 ?? all[index - 1]?.t1 ?? epoch.from?.t ?? 0,
    t1: epoch.t1 ?? all[index + 1]?.t0 ?? Infinity,
  }));
  const byNumber = new Map(own.map(epoch => [epoch.epoch, epoch]));
  const visible = partsUpTo(own.at(-1), byNumber);
  const branches = hidden.map(({t0: start, t1: end, epoch, last_lsn: lastLsn, from: fork}) =>
    ({start, end, epoch, lastLsn, fork}));
  const clones = clonesOf(epochs, volume);
  for (const {fork} of clones) {
    const holdsFork = parts => fork.lsn <= parts.get(fork.epoch)?.lsn;
    if (fork.volume !== volume || holdsFork(visible)) continue;
    fork.branch = branches.find(branch => holdsFork(partsUpTo(byNumber.get(branch.epoch), byNumber)));
  }
  return {
    line: own.filter(epoch => visible.has(epoch.epoch)).map(epoch => ({...epoch, until: visible.get(epoch.epoch).t})),
    branches,
    clones,
  };
}

// Up to where each epoch is part of the history that ends with `newest`: {t, lsn}.
function partsUpTo(newest, byNumber) {
  const parts = new Map();
  let fork = null;  // where the next epoch of that history went back to
  for (let at = newest; at && !parts.has(at.epoch); at = byNumber.get(at.from?.epoch)) {
    parts.set(at.epoch, {t: Math.min(fork?.t ?? Infinity, at.t1), lsn: fork?.lsn ?? Infinity});
    fork = at.how === 'backtrack' ? at.from : null;
    if (at.from && at.from.volume !== at.volume) break;  // it began as a clone
  }
  return parts;
}

// Of this volume or of its clones.
function clonesOf(epochs, volume) {
  const family = new Set([volume]);
  const clones = [];
  for (const epoch of epochs) {
    if (epoch.how !== 'clone' || family.has(epoch.volume) || !family.has(epoch.from?.volume)) continue;
    family.add(epoch.volume);
    clones.push({volume: epoch.volume, fork: {...epoch.from}});
  }
  return clones;
}
