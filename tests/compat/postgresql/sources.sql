-- Whatever stands in FROM gives its columns their types.
CREATE TABLE item (id int PRIMARY KEY, at timestamptz, sold boolean, prices numeric[], flags boolean[], codes text[], days date[]);
CREATE TABLE tag (id int, data jsonb);
INSERT INTO item VALUES (1, '2026-01-01 05:00+00', true, '{1.5,10,2.25}', '{t,f}', '{10,9}', '{2026-01-01,2026-12-31}');
INSERT INTO tag VALUES (1, '{"a": 1}');

SELECT g * 0.1, g / 2 FROM generate_series(1, 3) g WHERE g = '3';
-- values: 2
SELECT g FROM generate_series(1, 3) g WHERE g = $1;
SELECT g * g FROM generate_series(100000, 100000) g;
SELECT date '2026-01-31' + g FROM generate_series(1, 2) g;

SELECT p FROM item, unnest(prices) p WHERE p > 2 ORDER BY p;
SELECT count(*) FROM item, unnest(item.flags) f WHERE f;
SELECT c FROM item, unnest(codes) c ORDER BY c;
SELECT d - date '2026-01-01' FROM item, unnest(days) d;
SELECT n + 0.2, i FROM unnest(ARRAY[1, 0.1]) WITH ORDINALITY AS u (n, i) WHERE i = '2';
SELECT 2 = ANY (ARRAY[1, 2.0]), 1.5 = ANY (prices), false = ANY (flags), '10' = ANY (codes) FROM item;
SELECT json_array_length('{}');

WITH v (a, b, n) AS (VALUES (date '2026-12-31', date '2026-01-01', 0.1), (NULL, NULL, 1)) SELECT a - b, n + 0.2 FROM v;
SELECT column1 || column2 FROM (VALUES ('{"a": 1}'::jsonb, '{"b": 2}'::jsonb)) v;
WITH RECURSIVE r (n) AS (VALUES (1) UNION ALL SELECT n + 1 FROM r WHERE n < '3') SELECT n FROM r;

SELECT count(*) FROM (item JOIN tag USING (id)) WHERE at = '2026-01-01 00:00-05' AND sold = 'yes';
SELECT data || data FROM tag a JOIN item b ON a.id = b.id, (SELECT 1) one;
SELECT count(*) FROM tag a JOIN tag b ON a.id = b.id, item WHERE at = '2026-01-01 00:00-05';
