// What an application does with node-postgres, against the database that PGHOST and so on name.
// node_postgres_test.cc runs it with `node --test`.
'use strict';
const assert = require('node:assert/strict');
const { once } = require('node:events');
const { pipeline } = require('node:stream/promises');
const { Readable } = require('node:stream');
const { after, before, test } = require('node:test');
const { Client, Pool, Query } = require('pg');
const { from: copyFrom, to: copyTo } = require('pg-copy-streams');

let client;
before(async () => {
  client = new Client();
  await client.connect();
  await client.query(
    `create table thing (id serial primary key, small smallint, big bigint, real real, exact numeric(10,2),
                         yes boolean, name varchar(20) unique, bytes bytea, at timestamptz, more jsonb)`);
});
after(() => client.end());

const refused = (sqlstate) => (error) => {
  assert.equal(error.code, sqlstate, error.message);
  return true;
};

const at = new Date('2026-01-31T12:00:00.123Z');
const values = [7, '9007199254740993', 1.5, '12.70', true, "it's", Buffer.from([0, 1, 255]), at, { a: [1] }];

test('parameters go in as JavaScript has them', async () => {
  const { rows, rowCount, command } = await client.query(
    `insert into thing (small, big, real, exact, yes, name, bytes, at, more)
     values ($1, $2, $3, $4, $5, $6, $7, $8, $9) returning id`, values);
  assert.deepEqual([command, rowCount, rows], ['INSERT', 1, [{ id: 1 }]]);
  const nothing = await client.query('select $1::text as a, $2::int as b', [null, undefined]);
  assert.deepEqual(nothing.rows, [{ a: null, b: null }]);
});

test('types come back as they are', async () => {
  const { rows } = await client.query('select id, small, big, real, yes, name, bytes from thing');
  assert.deepEqual(rows, [
    { id: 1, small: 7, big: values[1], real: 1.5, yes: true, name: "it's", bytes: values[6] }]);
});

// The driver decodes binary values as UTF-8, so each of their bytes must be below 128: 12.30 would read as 12.31.
test('and in binary', async () => {
  const text = 'select id, small, big, exact, yes, name from thing where id = $1';
  const { rows } = await client.query({ text, values: [1], binary: true });
  assert.deepEqual(rows.map((row) => ({ ...row, big: String(row.big) })),
    [{ id: 1, small: 7, big: values[1], exact: 12.7, yes: true, name: "it's" }]);
});

test('expressions have the types that PostgreSQL gives them', async () => {
  const { rows } = await client.query(
    `select exists(select 1 from thing where id = 0) as missing, count(*), sum(exact), min(name) = $1 as same
     from thing`, ["it's"]);
  assert.deepEqual(rows.map((row) => ({ ...row, sum: Number(row.sum) })),
    [{ missing: false, count: '1', sum: 12.7, same: true }]);
});

test('numeric, time and json come back', async () => {
  const { rows: [row] } = await client.query('select exact, at, more from thing where id = 1');
  assert.equal(Number(row.exact), 12.7);
  assert.equal(new Date(row.at).getTime(), at.getTime());
  assert.deepEqual(typeof row.more === 'string' ? JSON.parse(row.more) : row.more, { a: [1] });
});

test('a named statement is prepared once and used again', async () => {
  const named = (id) => client.query({ name: 'by-id', text: 'select name from thing where id = $1', values: [id] });
  assert.equal((await named(1)).rows[0].name, "it's");
  assert.equal((await named(2)).rowCount, 0);
  await client.query('alter table thing add column later integer');
  assert.equal((await named(1)).rows[0].name, "it's");
});

test('several statements in one query give several results', async () => {
  const results = await client.query('select 1::int as a; select 2::int as b');
  assert.deepEqual(results.map((result) => result.rows), [[{ a: 1 }], [{ b: 2 }]]);
});

test('an error in the middle of a transaction undoes it', async () => {
  await client.query('begin');
  await client.query('insert into thing (name) values ($1)', ['half']);
  await assert.rejects(client.query('insert into thing (name) values ($1)', ["it's"]), refused('23505'));
  await assert.rejects(client.query('select 1'), refused('25P02'));
  await client.query('rollback');
  assert.equal((await client.query("select 1 from thing where name = 'half'")).rowCount, 0);
});

test('an error leaves the connection as it was', async () => {
  await assert.rejects(client.query('selec 1'), refused('42601'));
  await assert.rejects(client.query('select * from missing where a = $1', [1]), refused('42P01'));
  await assert.rejects(client.query('select $1::int', ['seven']), refused('22P02'));
  assert.deepEqual((await client.query('select $1::int as a', [1])).rows, [{ a: 1 }]);
});

test('queries that are sent ahead are answered in turn, each for itself', async () => {
  const ahead = new Client({ pipeline: true });
  await ahead.connect();
  const outcomes = await Promise.allSettled(['one', 'two', "it's", 'four'].map((name) =>
    ahead.query('insert into thing (name) values ($1) returning name', [name])));
  assert.deepEqual(outcomes.map((outcome) => outcome.value?.rows[0].name ?? outcome.reason.code),
    ['one', 'two', '23505', 'four']);
  await ahead.end();
});

test('clients of a pool add up', async () => {
  await client.query('create table counter (id integer primary key, n integer not null)');
  await client.query('insert into counter values (1, 0)');
  const pool = new Pool({ max: 8 });
  const add = async () => {
    const one = await pool.connect();
    try {
      await one.query('begin');
      await one.query('update counter set n = n + 1 where id = $1', [1]);
      await one.query('commit');
    } finally {
      one.release();
    }
  };
  await Promise.all(Array.from({ length: 200 }, add));
  const { rows } = await pool.query('select n from counter');
  await pool.end();
  assert.deepEqual(rows, [{ n: 200 }]);
});

test('copy goes in and out as a stream', async () => {
  await client.query('create table copied (a integer, b text)');
  const lines = Array.from({ length: 5000 }, (_, i) => `${i}\tline ${i}\n`);
  await pipeline(Readable.from(lines), client.query(copyFrom('copy copied from stdin')));
  const out = [];
  for await (const chunk of client.query(copyTo('copy copied to stdout'))) out.push(chunk);
  assert.equal(Buffer.concat(out).toString(), lines.join(''));
});

test('a query that takes too long is cancelled', async () => {
  const long = new Client();
  await long.connect();
  const query = long.query(new Query('select pg_sleep(60)'));
  const ended = once(query, 'error');
  new Client().cancel(long, query);
  refused('57014')((await ended)[0]);
  assert.deepEqual((await long.query('select 1::int as a')).rows, [{ a: 1 }]);
  await long.end();
});
