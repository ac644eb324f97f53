// The plots over the round trip, over time, over the offered load, and over the log's length.
'use strict';

function showLatency() {
  const rates = [...new Set(sweep.latency.map(point => point.planned_per_s))];
  const kinds = ['unsafe', 'durable', 'five'];
  for (const field of ['p50', 'p99']) {
    for (const noisy of [false, true]) {
      const points = sweep.latency.filter(point => (point.neighbour_mb_per_s !== null) === noisy);
      const bulk = points.map(point => Math.round(point.neighbour_mb_per_s));
      const note = noisy ? `beside a bulk load of ${Math.min(...bulk)} to ${Math.max(...bulk)} MB/s` : 'without a neighbour';
      addPlot(addFigure('latency', `Commit ${field}`, note), {
        x: linearAxis(points.map(point => point.round_trip_us), duration, true),
        y: logAxis(sweep.latency.map(point => point[`${field}_us`]), duration),
        xTitle: 'round trip between zones',
        height: 220,
        series: rates.map((rate, i) => ({
          label: rate === null ? 'lone commit' : `${short(rate)} a second`, kind: kinds[i], dots: true,
          points: points.filter(point => point.planned_per_s === rate).map(point => (
            {x: point.round_trip_us, y: point[`${field}_us`], hollow: !point.held, tip: duration(point[`${field}_us`])})),
        })),
      });
    }
  }
}

function showTimeline() {
  const {samples, marks} = sweep.timeline;
  const shared = {
    x: linearAxis([...samples, ...marks].map(stretch => stretch.to_ms), ms => `${ms / 1000} s`, true),
    xTitle: 'time',
    height: 190,
    marks: marks.map(mark => ({from: mark.from_ms, to: mark.to_ms, label: mark.fault.replace('_', ' ')})),
  };
  const steps = field => samples.flatMap((sample, i) => sample[field] === null ? [] : [
    {x: sample.from_ms, y: sample[field], afterGap: samples[i - 1]?.[field] === null},
    {x: sample.to_ms, y: sample[field]},
  ]);
  const rates = steps('commits_per_s');
  addPlot(addFigure('timeline', 'Commits a second', `${sweep.setup.fault_depth} in flight`),
          {...shared, y: linearAxis(rates.map(point => point.y), short), series: [{kind: 'durable', points: rates}]});
  const tails = steps('p99_us');
  addPlot(addFigure('timeline', 'Commit p99', 'of each step'),
          {...shared, y: logAxis(tails.map(point => point.y), duration), series: [{points: tails}]});
}

function showOfferedLoad() {
  const load = sweep.offered_load;
  const seriesOf = (label, field, kind) => ({
    label, kind, dots: true,
    points: load.map(point => ({
      x: point.planned_per_s, y: point[field], hollow: !point.held,
      tip: `${label} ${duration(point[field])}; ${whole(point.offered_per_s)} of ${whole(point.planned_per_s)} a second were offered`,
    })),
  });
  addPlot(addFigure('offered-load', 'Commit latency'), {
    x: logAxis(load.map(point => point.planned_per_s), short),
    y: logAxis(load.flatMap(point => [point.p50_us, point.p99_us]), duration),
    xTitle: 'planned commits a second',
    height: 260,
    series: [seriesOf('p99', 'p99_us', ''), seriesOf('p50', 'p50_us', 'durable')],
  });
}

function showRecovery() {
  const points = sweep.recovery.map(one => ({
    x: one.log_bytes, y: one.opening_us, tip: `${duration(one.opening_us)} after ${whole(one.commits)} commits`,
  }));
  addPlot(addFigure('recovery', 'Time until the volume takes writes'), {
    x: linearAxis(points.map(point => point.x), megabytes),
    y: linearAxis(points.map(point => point.y), duration),
    xTitle: 'log of the killed writer',
    height: 260,
    series: [{kind: 'durable', points, line: false, dots: true}],
  });
}
