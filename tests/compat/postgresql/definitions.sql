-- What a definition promises: checks, generated columns, indexes, views and keys that are added later.
CREATE TABLE stay (arrives date, leaves date, CHECK (leaves - arrives <= 30));
INSERT INTO stay VALUES ('2026-01-01', '2026-12-31');
INSERT INTO stay VALUES ('2026-12-20', '2027-01-05');
UPDATE stay SET leaves = leaves + 20;
-- session: fresh
ALTER TABLE stay ADD COLUMN paid date CONSTRAINT in_time CHECK (paid <= leaves + 7);
UPDATE stay SET paid = '2027-01-13';
UPDATE stay SET paid = '2027-01-12';
CREATE TABLE shift (starts timestamptz CHECK (starts >= '2026-01-01 00:00-05'), ends timestamptz, CONSTRAINT short CHECK (ends - starts < '10 hours'));
INSERT INTO shift VALUES ('2026-01-01 04:00+00', NULL);
INSERT INTO shift VALUES ('2026-01-01 05:00+00', '2026-01-01 16:00+00');
INSERT INTO shift VALUES ('2026-01-01 05:00+00', '2026-01-01 14:00+00');
CREATE TABLE ratio (a int, b int, CHECK (a / b < 10));
INSERT INTO ratio VALUES (1, 0);
INSERT INTO ratio VALUES (100, 1);
CREATE TABLE split (net numeric, tax numeric, gross numeric, ok boolean CHECK (ok = 'yes'), CHECK (net + tax = gross));
INSERT INTO split VALUES (0.1, 0.2, 0.3, true);
INSERT INTO split VALUES (0.1, 0.2, 0.4, true);
CREATE TABLE doc (data jsonb CHECK (data - 'a' = '{}'), tags text[] CHECK (cardinality(tags || '{x}') < 3));
INSERT INTO doc VALUES ('{"a": 1}', '{a}');
INSERT INTO doc VALUES ('{"b": 1}', '{a}');
INSERT INTO doc VALUES ('{"a": 1}', '{a,b}');
CREATE TABLE mixed (name text CHECK (name > 5));

CREATE TABLE made (a int, b int, day date, price numeric(10,2),
  q int GENERATED ALWAYS AS (a / b) STORED, due date GENERATED ALWAYS AS (day + 30) STORED,
  third numeric(10,2) GENERATED ALWAYS AS (price / 3) STORED, small smallint GENERATED ALWAYS AS (a * 2) STORED);
INSERT INTO made (a, b, day, price) VALUES (7, 2, '2026-01-31', 10) RETURNING q, due, third, small;
INSERT INTO made (a, b) VALUES (1, 0);
INSERT INTO made (a, b) VALUES (20000, 1);

CREATE TABLE span (a date, b date, n int);
-- session: two
SELECT * FROM span;
CREATE UNIQUE INDEX span_days ON span ((b - a));
-- session: two
INSERT INTO span VALUES ('2026-01-01', '2026-01-02', 1), ('2026-01-01', '2026-01-03', 1);
INSERT INTO span VALUES ('2025-12-31', '2026-01-01', 1);
INSERT INTO span VALUES ('2025-12-31', '2026-01-01', 1) ON CONFLICT ((b - a)) DO NOTHING;
-- values: 2025-12-31 | 2026-01-01
INSERT INTO span VALUES ($1, $2, 1) ON CONFLICT ((b - a)) DO UPDATE SET n = span.n + 1 RETURNING n;
INSERT INTO span VALUES (NULL, NULL, 1) ON CONFLICT ((a - b)) DO NOTHING;
INSERT INTO span VALUES (NULL, NULL, 1) ON CONFLICT (n) DO NOTHING;
CREATE TABLE log (id int, gone boolean, share int DEFAULT 1 / 0);
CREATE UNIQUE INDEX log_id ON log (id) WHERE gone = 'f';
INSERT INTO log (id) VALUES (1);
INSERT INTO log VALUES (1, false, 1), (1, false, 2) ON CONFLICT (id) WHERE gone = 'f' DO NOTHING; SELECT share FROM log;
CREATE INDEX span_share ON span ((100 / n) DESC);
INSERT INTO span VALUES (NULL, NULL, 0);
CREATE UNIQUE INDEX span_long ON span (n) WHERE b - a > 30;
INSERT INTO span VALUES ('2026-01-01', '2026-03-01', 2), ('2026-01-01', '2026-04-01', 2);

CREATE VIEW lengths AS SELECT arrives + 1 AS second, max(leaves) AS last, count(*) > 0 AS used, '{"a": 1, "b": 2}'::jsonb AS data FROM stay GROUP BY arrives;
CREATE VIEW outer_lengths AS SELECT * FROM lengths;
SELECT last - second, data - 'a', data || '{"c": 3}' FROM lengths;
SELECT last - second FROM outer_lengths WHERE used = 'yes';
SELECT * FROM outer_lengths;
CREATE VIEW latest (at) AS SELECT max(starts) FROM shift;
SELECT at FROM latest WHERE at = '2026-01-01 00:00-05';
SELECT * FROM (SELECT a < b AS ordered FROM span) s;

CREATE TABLE copied AS SELECT arrives, leaves + 1 AS after, paid IS NULL AS open FROM stay;
SELECT after - arrives, open FROM copied;
INSERT INTO copied (arrives) VALUES ('2026-02-30');
CREATE TABLE IF NOT EXISTS copied AS SELECT 1;
CREATE TEMP TABLE IF NOT EXISTS counted AS SELECT count(*) FROM copied;
SELECT count FROM counted;

CREATE TABLE late (a int, b text DEFAULT 'x', c int);
INSERT INTO late VALUES (1, NULL, 1);
ALTER TABLE late ADD PRIMARY KEY (a, b);
INSERT INTO late VALUES (NULL, 'y', 2);
DELETE FROM late;
BEGIN;
ALTER TABLE late ADD PRIMARY KEY (a, b);
ROLLBACK;
INSERT INTO late VALUES (NULL, 'y', 2);
DELETE FROM late;
-- session: two
SELECT * FROM late;
ALTER TABLE late ADD PRIMARY KEY (a, b);
INSERT INTO late (c) VALUES (1);
-- session: two
INSERT INTO late VALUES (1, NULL, 1);
INSERT INTO late (a) VALUES (1);
INSERT INTO late (a) VALUES (1);
UPDATE late SET a = NULL;
SELECT column_name, is_nullable FROM information_schema.columns WHERE table_name = 'late';
ALTER TABLE counted ADD PRIMARY KEY (count);
SELECT count FROM counted;

CREATE TABLE parent (id int PRIMARY KEY);
ALTER TABLE parent ADD PRIMARY KEY (id);
CREATE TABLE child (id int REFERENCES parent);
BEGIN;
SET CONSTRAINTS ALL DEFERRED;
INSERT INTO child VALUES (1);
ROLLBACK;

CREATE TABLE sized (codes varchar(3)[], prices numeric(4,2)[], price numeric(10,2));
INSERT INTO sized (codes) VALUES ('{abc,defg}');
INSERT INTO sized (prices) VALUES ('{100}');
INSERT INTO sized VALUES ('{abc,NULL}', '{1.239,2}', 10.5) RETURNING codes, prices;
SELECT 'EUR ' || price, price::text || '!', concat('EUR ', price) FROM sized;

BEGIN;
SELECT count(*) FROM pg_class WHERE false;
SELECT 1 FROM (SELECT pg_sleep(0.05)) s;
SELECT clock_timestamp() - now() >= interval '0.05 seconds';
COMMIT;
