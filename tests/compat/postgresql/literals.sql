-- A literal takes the type that its position requires, and is an error if it does not fit.
CREATE TABLE t (id bigserial primary key, b boolean, s smallint, i integer, f float8, r real, n numeric, d date, u uuid, a int[]);

-- Errors do not depend on rows: the table is empty.
SELECT id FROM t WHERE b = 'maybe';
SELECT id FROM t WHERE s = '40000';
SELECT id FROM t WHERE i IN ('1', '1.5');
SELECT id FROM t WHERE i = ANY ('{a}');
SELECT id FROM t WHERE f < '1e999';
SELECT id FROM t WHERE d = '2026-02-30';
SELECT id FROM t WHERE a = '{1';
SELECT 'x'::int FROM t;
UPDATE t SET u = 'x';
CREATE TABLE bad_default (b boolean DEFAULT 'maybe' NOT NULL);
ALTER TABLE t ADD COLUMN j int DEFAULT 'x';

-- Conditions.
SELECT 1 WHERE 'maybe';
SELECT 1 WHERE true AND NOT 'maybe';
SELECT count(*) FROM t HAVING 'maybe';
SELECT 1 FROM t JOIN t AS other ON 'maybe';
SELECT CASE WHEN 'maybe' THEN 1 END;
SELECT 'maybe' IS TRUE;
SELECT 'x' IN (1, 2);
SELECT 'x' NOT BETWEEN 1 AND 2;
SELECT 1 WHERE 'yes';
SELECT NOT 'on', 't' OR false, 'y' IS NOT FALSE, '1.5' IN (1, 1.5), '2' BETWEEN 1 AND 3;
SELECT 'a' LIKE 'a' IS TRUE, 'a' || 'b' IN ('ab'), 'b' BETWEEN 'a' AND 'c', 'a' IS NOT NULL;
-- values: true
SELECT 1 WHERE $1;

-- Casts.
SELECT '1e999'::float8;
SELECT '1e-999'::float8;
SELECT 1e999::float8;
SELECT ('1e' || '999')::float8;
SELECT '1e-50'::real;
-- changed: 16
SELECT '0x10'::numeric;
SELECT '1e9999999'::numeric;
SELECT '+9223372036854775808'::bigint;
SELECT 'no such table'::int;
SELECT 'o'::boolean;
SELECT '12:00'::date;
SELECT '0000-01-01'::date;
SELECT '12'::time;
SELECT '25:00'::time;
SELECT '{a0eebc999c0b4ef8bb6d6bb9bd380a11'::uuid;
SELECT '{1,,2}'::int[];
SELECT sqrt('x');
SELECT 'tr'::boolean, 'of'::boolean, ' +7 '::int, '0e-999'::float8, '1e-310'::float8, '-inf'::float8;
SELECT '24:00'::time, 'now'::date > '2020-01-01', '{a0eebc99-9c0b4ef8-bb6d6bb9-bd380a11}'::uuid;

-- Stored values, parameters and COPY follow the same rules.
INSERT INTO t (r) VALUES ('1e-50');
INSERT INTO t (a) VALUES ('x');
-- values: 1e999
INSERT INTO t (f) VALUES ($1);
-- values: 99999999999999999999
INSERT INTO t (i) VALUES ($1);
-- lines: 1e999\n
COPY t (f) FROM STDIN;
INSERT INTO t (id, f, a) VALUES ('3000000000', '1.5', '{1, NULL}');
SELECT f, a FROM t WHERE id = '3000000000' AND f > '-Infinity' AND f <> 'NaN';
-- values: 3000000000
SELECT f FROM t WHERE id = $1;

-- A timestamp converts to its time of day.
CREATE TABLE shifts (d date, starts time);
INSERT INTO shifts VALUES ('2026-01-01', '12:00');
SELECT (d + interval '1 day')::time FROM shifts WHERE starts = '2026-01-01 12:00:00';
