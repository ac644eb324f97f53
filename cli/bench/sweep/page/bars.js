// The bar charts: the six acknowledgements, the node that gave the fourth, and the traffic of a transaction.
'use strict';

// A row is {label, value, reach, text, kind}. A thin line goes on from the bar to `reach`.
function addBars(figure, rows, longest = Math.max(...rows.map(row => row.value))) {
  const piece = (kind, value) => html('i', {class: kind, style: `width: ${100 * value / longest}%`});
  figure.append(html('div', {class: 'bars'}, ...rows.flatMap(row => [
    html('span', {}, row.label),
    html('span', {class: `track ${row.kind ?? ''}`}, piece('whisker', row.reach ?? 0), piece('bar', row.value)),
    html('span', {class: 'value'}, row.text),
  ])));
}

function showAcks(faults) {
  const longest = Math.max(...faults.flatMap(fault => cellOf(fault, QUORUM).ack_us.map(ack => ack.p99)));
  for (const fault of faults) {
    const cell = cellOf(fault, QUORUM);
    addBars(addFigure('acks', capital(titleOf(fault)), 'p50 and p99'), cell.ack_us.map(ack => ({
      label: `ack ${ack.rank}`, value: ack.p50, reach: ack.p99, kind: ack.rank === QUORUM ? 'durable' : '',
      text: `${duration(ack.p50)}, ${duration(ack.p99)}`,
    })), longest);
    addBars(addFigure('fourths', 'Who was fourth', titleOf(fault)), Object.entries(sweep.setup.zones).map(([node, zone]) => {
      const share = cell.fourth_ack_node[node] ?? 0;
      return {label: `${node}, zone ${zone}`, value: share, text: `${whole(share * 100)} %`, kind: 'durable'};
    }), 1);
  }
}

function showShipping() {
  const {measured, computed_page_shipping: pages, quoted} = sweep.per_transaction;
  byId('shipping-note').textContent =
    `What the writer sends to one copy for each transaction. Green bars are measured here: a transaction changes ` +
    `${sweep.setup.record_bytes} bytes of one page, and an I/O is a boxcar. Hollow bars are not measured. The page is computed, as one ` +
    `write of the changed page and no log. The paper's figures (${quoted.source}) are quoted; they are of SysBench's larger ` +
    `transactions, so compare them with each other only.`;
  const hexad = (field, format) => measured.map(one => (
    {label: `Hexad, ${one.depth} in flight`, value: one[field], text: `${format(one[field])} measured`, kind: 'durable'}));
  const other = (label, value, source) => ({label, value, text: `${significant(value, 4)} ${source}`, kind: 'unmeasured'});
  addBars(addFigure('shipping', 'Bytes per transaction'),
          [...hexad('bytes', whole), other('shipping the page', pages.bytes, 'computed')]);
  addBars(addFigure('shipping', 'I/Os per transaction'), [
    ...hexad('ios', value => significant(value, 2)),
    other('shipping the page', pages.ios, 'computed'),
    other('Aurora', quoted.aurora_ios, 'quoted'),
    other('mirrored MySQL', quoted.mirrored_mysql_ios, 'quoted'),
  ]);
}
