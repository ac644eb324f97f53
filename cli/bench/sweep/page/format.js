// Numbers as people read them.
'use strict';

const significant = (value, digits) => Number(value.toPrecision(digits)).toLocaleString('en-US', {maximumFractionDigits: 6});
const whole = value => Math.round(value).toLocaleString('en-US');
const short = value => value >= 1e6 ? `${value / 1e6}M` : value >= 1e3 ? `${value / 1e3}k` : `${value}`;
const duration = micros => micros < 1e6 ? `${significant(micros / 1e3, 2)} ms` : `${significant(micros / 1e6, 2)} s`;
const megabytes = bytes => `${significant(bytes / 1e6, 2)} MB`;
const capital = text => text.charAt(0).toUpperCase() + text.slice(1);
const nameOfW = cell => `W = ${cell.count_at}${cell.unsafe ? ' unsafe' : ''}`;
