// The sweep's result, as `hexad bench sweep --json` prints it, and how its cells are found.
'use strict';

const sweep = JSON.parse(document.getElementById('sweep').textContent);
const QUORUM = sweep.setup.write_quorum;

// The cells of a fault at the depth that all faults share, by rising W.
const cellsOf = fault => sweep.cells.filter(cell => cell.fault === fault && cell.depth === sweep.setup.fault_depth);
const cellOf = (fault, w) => cellsOf(fault).find(cell => cell.count_at === w);
const titleOf = fault => sweep.faults[fault].title;
