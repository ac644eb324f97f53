-- Bytes have texts of their own, and text is UTF-8.
CREATE TABLE b (id int primary key, b bytea);
INSERT INTO b VALUES (1, '\x616263') RETURNING b, length(b);
INSERT INTO b VALUES (2, 'a\\b') RETURNING b, length(b);
INSERT INTO b VALUES (3, 'a\000b\377') RETURNING b, length(b);
INSERT INTO b VALUES (4, '\x6');
INSERT INTO b VALUES (5, 'a\b');
INSERT INTO b VALUES (6, 'ä') RETURNING b, length(b);
-- values: 7 | a\\b
INSERT INTO b VALUES ($1, $2) RETURNING b;
-- values: 8 | \x00ff
INSERT INTO b VALUES ($1, $2) RETURNING b;
-- values: 9 | a\b
INSERT INTO b VALUES ($1, $2) RETURNING b;
SELECT id FROM b WHERE b = '\x616263';
SELECT id FROM b WHERE b = 'abc';
SELECT id FROM b WHERE b > '\x61' ORDER BY b LIMIT 2;
SELECT 'abc'::bytea, '\x41'::bytea = 'A'::bytea;
SELECT encode(b, 'hex') FROM b ORDER BY id;
SELECT E'\xfc';
SELECT E'a\0b';
SELECT E'\303\244';
SELECT ascii('ä'), chr(228), chr(8364);
COPY b TO STDOUT;
COPY b TO STDOUT CSV;
-- lines: 20\t\\x4142\n21\ta\\\\b\n
COPY b FROM STDIN;
SELECT b FROM b WHERE id > 19 ORDER BY id;
SET client_encoding = 'nonsense';
SET application_name = 'Müller';
-- changed: 16
SHOW application_name;
