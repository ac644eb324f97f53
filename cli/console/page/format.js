// How numbers and times are written. What is not known is a dash, never 0.
export const DASH = '–';

const grouped = new Intl.NumberFormat('en');

export const isKnown = value => value !== null && value !== undefined && !Number.isNaN(value);
export const number = value => (isKnown(value) ? grouped.format(Math.round(value)) : DASH);
export const compact = new Intl.NumberFormat('en', {notation: 'compact'}).format;
export const capitalized = text => `${text[0].toUpperCase()}${text.slice(1)}`;
export const count = (value, noun) => `${number(value)} ${noun}${value === 1 ? '' : 's'}`;

// Microseconds as milliseconds, with two digits that count.
export function milliseconds(us) {
  if (!isKnown(us)) return DASH;
  if (us < 995) return (us / 1000).toFixed(2);
  return us < 9950 ? (us / 1000).toFixed(1) : number(us / 1000);
}

export function bytes(value) {
  if (!isKnown(value)) return DASH;
  if (value < 1e3) return `${value} B`;
  const [size, unit] = [[1e12, 'TB'], [1e9, 'GB'], [1e6, 'MB'], [1e3, 'kB']].find(([least]) => value >= least);
  return `${(value / size).toFixed(value / size < 9.95 ? 1 : 0)} ${unit}`;
}

export function clock(time) {
  if (!isKnown(time)) return DASH;
  const date = new Date(time);
  return [date.getHours(), date.getMinutes(), date.getSeconds()].map(part => String(part).padStart(2, '0')).join(':');
}

// Names the state after a commit by the commit's time, with the date unless that is today.
export function asOf({t, lsn}) {
  if (!isKnown(t)) return `as of LSN\xa0${number(lsn)}`;
  const date = new Date(t);
  const isToday = date.toDateString() === new Date().toDateString();
  return `as of ${isToday ? '' : `${date.toLocaleDateString('en', {dateStyle: 'medium'})}, `}${clock(t)}`;
}

export function duration(ms) {
  const seconds = Math.round(ms / 1000);
  if (seconds < 90) return count(seconds, 'second');
  if (seconds >= 172_800) return count(Math.round(seconds / 86_400), 'day');
  return seconds < 5400 ? count(Math.round(seconds / 60), 'minute') : count(Math.round(seconds / 3600), 'hour');
}

export const span = ms => (ms < 1000 ? 'under a second' : duration(ms));

export const ordinal = rank => ['1st', '2nd', '3rd'][rank - 1] ?? `${rank}th`;

// "az:b" is how commands write a zone.
export const targetName = target => (target === 'compute' ? 'writer' : String(target).replace(/^az:/, 'zone '));

const SERVERS = {postgres: 'PostgreSQL', mariadb: 'MariaDB', mysql: 'MySQL', redis: 'Redis', sql: 'SQL endpoint',
  dynamodb: 'DynamoDB'};
export const serverName = engine => SERVERS[engine] ?? engine;

// The workload is a command of the console, not of hexad.
export const commandText = argv => `${argv[0] === 'workload' ? '' : 'hexad '}${argv.join(' ')}`;
