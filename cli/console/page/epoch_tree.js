// Which part of a volume's history is visible, which was left by going back, and which clones hang from it.
//
// Going back opens a new epoch that forks from an older place. What came after that place is a branch: it is kept, and
// one can return to its end.

// {line: epochs with `until`, branches: [{start, end, epoch, lastLsn, fork}], clones: [{volume, start, fork}]}.
// A fork is {volume, epoch, t, lsn, branch}: the branch that it lies on, if it is not visible. Times are Unix ms; what
// goes on ends at Infinity.
export function readTree(epochs, volume) {
  const own = epochs.filter(epoch => epoch.volume === volume).map((epoch, index, all) => ({
    ...epoch,  // one in which nothing was written may not know its times
    t0: epoch.t0 ?? all[index - 1]?.t1 ?? epoch.from?.t ?? 0,
    t1: epoch.t1 ?? all[index + 1]?.t0 ?? Infinity,
  }));
  const visible = visibleParts(own);
  const {branches, branchOf} = branchesOf(own, visible);
  const clones = clonesOf(epochs, volume);
  for (const {fork} of [...branches, ...clones]) {
    if (fork?.volume === volume && !(fork.lsn <= visible.get(fork.epoch)?.lsn)) fork.branch = branchOf.get(fork.epoch);
  }
  return {
    line: own.filter(epoch => visible.has(epoch.epoch)).map(epoch => ({...epoch, until: visible.get(epoch.epoch).t})),
    branches,
    clones,
  };
}

// Up to where each epoch is part of what is visible now: {t, lsn}, followed back from the newest.
function visibleParts(own) {
  const byNumber = new Map(own.map(epoch => [epoch.epoch, epoch]));
  const visible = new Map();
  let fork = null;  // where the next visible epoch went back to
  for (let at = own.at(-1); at && !visible.has(at.epoch); at = byNumber.get(at.from?.epoch)) {
    visible.set(at.epoch, {t: Math.min(fork?.t ?? Infinity, at.t1), lsn: fork?.lsn ?? Infinity});
    fork = at.how === 'backtrack' ? at.from : null;
    if (at.from && at.from.volume !== at.volume) break;  // it began as a clone
  }
  return visible;
}

function leftPart(epoch, visible) {
  const shown = visible.get(epoch.epoch);
  if (!shown) return {start: epoch.t0, end: epoch.t1, fork: epoch.from && {...epoch.from}};
  if (shown.lsn >= epoch.last_lsn) return null;
  return {start: shown.t, end: epoch.t1, fork: {volume: epoch.volume, epoch: epoch.epoch, t: shown.t, lsn: shown.lsn}};
}

function branchesOf(own, visible) {
  const branchOf = new Map();  // by epoch
  for (const epoch of own) {
    const part = leftPart(epoch, visible);
    if (!part) continue;
    const before = epoch.how === 'restart' && branchOf.get(epoch.from?.epoch);
    const branch = before || part;  // a writer that restarted went on with the same branch
    Object.assign(branch, {end: part.end, epoch: epoch.epoch, lastLsn: epoch.last_lsn});
    branchOf.set(epoch.epoch, branch);
  }
  return {branches: [...new Set(branchOf.values())], branchOf};
}

// Of this volume or of its clones.
function clonesOf(epochs, volume) {
  const family = new Set([volume]);
  const clones = [];
  for (const epoch of epochs) {
    if (epoch.how !== 'clone' || family.has(epoch.volume) || !family.has(epoch.from?.volume)) continue;
    family.add(epoch.volume);
    clones.push({volume: epoch.volume, start: epoch.t0, fork: {...epoch.from}});
  }
  return clones;
}
