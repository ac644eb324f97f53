// The figures in numbers: the head of the page, the ratios, and every cell.
'use strict';

const tableRow = (tag, texts, kind = '') => html('tr', {class: kind}, ...texts.map(text => html(tag, {}, text)));

function showSetup() {
  const {setup} = sweep;
  byId('command').textContent = setup.command;
  byId('setup').textContent =
    `${setup.began}, ${setup.cores} cores. Six nodes in three zones on one machine, the writer in zone ${setup.writer_zone}. ` +
    `${setup.distance_us / 1000} ms are added between zones each way, and ${setup.disk_us / 1000} ms to each fsync. ` +
    `Each cell is measured for ${setup.cell_ms / 1000} s or more, in ${setup.rounds} ${setup.rounds === 1 ? 'round' : 'rounds'}.`;
  byId('in-memory').hidden = !setup.in_memory;
  for (const fault of ['healthy', 'slow_node', 'dead_zone']) {
    for (const w of [QUORUM, sweep.setup.copies]) {
      const cell = cellOf(fault, w);
      byId('figures').append(html('div', {}, html('dt', {}, `p99 at W = ${w}, ${titleOf(fault)}`),
                                  html('dd', {}, cell.writes ? duration(cell.commit_us.p99) : 'no writes')));
    }
  }
}

function showRatios() {
  byId('ratios').append(
    tableRow('th', ['fault', 'median', 'rounds']),
    ...sweep.p99_ratios.map(({fault, ratio, rounds}) =>
      tableRow('td', [titleOf(fault), ratio.toFixed(2), rounds.map(round => round.ratio.toFixed(2)).join(', ')])));
}

function cellRow(cell) {
  const names = [titleOf(cell.fault), whole(cell.depth), nameOfW(cell)];
  if (!cell.writes) return tableRow('td', [...names, 'no writes', '', '', '', ''], 'no-writes');
  const {p50, p99, p999, max} = cell.commit_us;
  return tableRow('td', [...names, whole(cell.commits_per_s), ...[p50, p99, p999, max].map(duration)], kindOfW(cell));
}

function showCells() {
  byId('cells').append(tableRow('th', ['cluster', 'in flight', 'counted at', 'commits/s', 'p50', 'p99', 'p99.9', 'max']),
                       ...sweep.cells.map(cellRow));
}
