// Latency by percentile, with one line for each W. Each further nine takes the same width.
'use strict';

const HIGHEST_SHARE = 0.999;
const FEWEST_IN_TAIL = 10;  // a line ends where fewer commits than this are slower
const ninesOf = share => -Math.log10(1 - share);

const percentileAxis = {
  place: share => ninesOf(share) / ninesOf(HIGHEST_SHARE),
  ticks: [0.5, 0.9, 0.99, HIGHEST_SHARE],
  format: share => `p${significant(share * 100, 3)}`,
};

// A point for the end of each bucket of the cell's histogram.
function percentilePoints(cell) {
  const last = Math.max(0.5, Math.min(HIGHEST_SHARE, 1 - FEWEST_IN_TAIL / cell.acked));
  const points = [];
  let commits = 0;
  for (const [micros, count] of cell.histogram_us) {
    commits += count;
    const share = Math.min(commits / cell.acked, last);
    if (share >= 0.01) points.push({x: share, y: micros});
    if (share === last) break;
  }
  return points;
}

function kindOfW(cell) {
  if (cell.unsafe) return 'unsafe';
  return {[QUORUM]: 'durable', 5: 'five'}[cell.count_at] ?? '';
}

function percentileSeries(fault) {
  const series = cellsOf(fault).filter(cell => cell.writes)
    .map(cell => ({kind: kindOfW(cell), label: nameOfW(cell), points: percentilePoints(cell)}));
  return [...series.filter(one => one.kind !== 'durable'), ...series.filter(one => one.kind === 'durable')];
}

// The panels share their latency axis, so that they can be compared.
function showPercentiles(id, faults, height) {
  const latencies = faults.flatMap(percentileSeries).flatMap(one => one.points.map(point => point.y));
  for (const fault of faults) {
    const figure = addFigure(id, capital(titleOf(fault)), sweep.faults[fault].what);
    addPlot(figure, {
      x: percentileAxis, y: logAxis(latencies, duration), height, series: percentileSeries(fault),
      xTitle: `percentile of commits, ${sweep.setup.fault_depth} in flight`,
    });
    const stopped = cellsOf(fault).filter(cell => !cell.writes).map(nameOfW);
    if (stopped.length > 0) figure.append(html('p', {class: 'note bad'}, `${stopped.join(', ')}: no writes`));
  }
}
