"""A copy of PostgreSQL changes nothing outside itself (docs/guides/postgres.md, Clones), and a mask leaves nothing."""
import json
import os
import pathlib
import re
import shutil
from typing import Any

from harness import FAILED, attempt, check, main, run
from harness.case import now
from harness.postgres import query
from harness.servers import SupervisedTest, port_of
from hosted import HostedTest
from printed_clients import ask, command

ODD = "-it's a \\ \"db\"\nhost=x"
RUNS = "SELECT count(*) FROM runs"
REAL_SAMPLES = """SELECT (SELECT count(*) FROM pg_stats s WHERE s::text LIKE '%@real%')
                       + (SELECT count(*) FROM pg_stats_ext s WHERE s::text LIKE '%@real%')"""


def identifier(name: str) -> str:
    return '"' + name.replace('"', '""') + '"'


class CopyCase(SupervisedTest):
    def setUp(self) -> None:
        self.start()
        self.scratch.chmod(0o755)
        self.ports: dict[str, str] = {}

    def serve(self, volume: str, *words: object) -> str:
        output = self.hexad(*(words or ("postgres", volume)))
        self.ports[volume] = re.findall(rf"serves volume {volume} at \S+:(\d+)", output)[0]
        return output

    def ask(self, volume: str, *statements: str, **options: Any) -> Any:
        return query(self.ports[volume], *statements, **options)

    def assert_fails(self, volume: str, statement: str, cause: str, **options: Any) -> None:
        with self.assertRaisesRegex(Exception, cause):
            self.ask(volume, statement, **options)

    def mask(self, text: str) -> tuple[object, ...]:
        path = self.scratch / "mask.sql"
        path.write_text(text)
        return "clone", "shop", "dev", "--if-missing", "--serve", "--init-sql", path


class Surroundings(CopyCase):
    def outside_logins(self) -> int:
        """Whatever reaches the parent from a job or a foreign table logs in as this role."""
        return (self.directory / "logs/shop.log").read_text().count("connection authorized: user=outsider")

    def fill_parent(self) -> None:
        self.serve("shop", "postgres", "shop", "--port", self.reserve_port(), "--",
                   "-c", "shared_preload_libraries=pg_cron",
                   "-c", "log_connections=on", "-c", "max_prepared_transactions=2", "-c", "archive_command=true sesame")
        port = self.ports["shop"]
        self.link = f"SELECT dblink_exec('host=127.0.0.1 port={port} user=outsider dbname=postgres', 'RESET ALL')"
        self.ask("shop", "CREATE ROLE outsider SUPERUSER LOGIN", f"CREATE DATABASE {identifier(ODD)}",
                 "ALTER SYSTEM SET primary_conninfo = 'password=sesame'", "CREATE TABLE runs (port int)",
                 "CREATE TABLE accounts AS SELECT 'real' iban", "CREATE EXTENSION pg_cron", "CREATE EXTENSION dblink",
                 "CREATE EXTENSION file_fdw", "CREATE SERVER files FOREIGN DATA WRAPPER file_fdw",
                 "CREATE FOREIGN TABLE program (a text) SERVER files OPTIONS (program 'echo ran')", "SET ROLE outsider",
                 "SELECT cron.schedule('at-start', '@reboot', 'INSERT INTO runs VALUES (inet_server_port())')")
        self.ask("shop", "CREATE EXTENSION postgres_fdw",
                 f"CREATE SERVER itself FOREIGN DATA WRAPPER postgres_fdw OPTIONS (host '127.0.0.1', port '{port}',"
                 " dbname 'postgres')", "CREATE USER MAPPING FOR postgres SERVER itself OPTIONS (user 'outsider')",
                 "CREATE FOREIGN TABLE accounts (iban text) SERVER itself", "VACUUM FULL pg_foreign_data_wrapper",
                 "VACUUM FULL pg_extension", "BEGIN; LOCK pg_foreign_server IN SHARE MODE; PREPARE TRANSACTION 'it''s'",
                 dbname=ODD)
        self.hexad("restart", "shop")
        self.wait_for("the parent's job", lambda: self.ask("shop", RUNS) > 0)

    def assert_detached(self, volume: str) -> None:
        self.assert_fails(volume, "TABLE accounts", "hexad-detached", dbname=ODD)
        self.assert_fails(volume, self.link, "detached")

    def check_clone(self) -> None:
        self.hexad("clone", "shop", "dev")
        failure = self.hexad(*self.mask("TABLE program"), code=FAILED)
        self.assertIn("detached foreign servers: itself", failure)
        output = self.serve("dev", *self.mask("TRUNCATE runs"))
        for name in "at-start", "itself", "file_fdw", "dblink", "it's", "archive_command", "reattach.sql":
            self.assertIn(name, output)
        self.assert_detached("dev")
        self.assertEqual(self.ask("dev", "SELECT count(*) FROM cron.job WHERE active"), 0)
        self.assertEqual(self.ask("dev", "SELECT count(*) FROM pg_prepared_xacts"), 0)
        self.assertNotIn("sesame", self.ask("dev", """SELECT string_agg(pg_read_file(file), '')
            FROM unnest('{postgresql.auto.conf,../hexad.conf,../options,reattach.sql}'::text[]) file"""))

    def check_standby(self) -> None:
        self.hexad("run", "standby", "--", "pg_basebackup", "-h", "127.0.0.1", "-p", self.ports["shop"],
                   "-U", "postgres", "-c", "fast", "-N", "-R", "-D", "postgres/data")
        self.hexad("postgres", "standby", "--", "-c", "shared_preload_libraries=pg_cron",
                   "-c", "max_prepared_transactions=2")
        self.serve("promoted", "clone", "standby", "promoted", "--serve")
        self.hexad("postgres", "standby", "--stop")
        self.ask("promoted", "SELECT pg_promote()")
        self.assert_fails("promoted", self.link, "hexad-detached")
        self.assertEqual(self.ask("promoted", "SHOW cron.max_running_jobs"), "0")
        self.hexad("postgres", "promoted", "--stop")
        self.assertIn("at-start", self.serve("promoted"))
        self.assert_detached("promoted")

    def check_attaching(self) -> None:
        script = self.scratch / "reattach.sql"
        script.write_text(self.ask("dev", "SELECT pg_read_file('reattach.sql')"))
        check("psql", "-X", "-v", "ON_ERROR_STOP=1", "-h", "127.0.0.1", "-p", self.ports["dev"], "-U", "postgres",
              "-f", script)
        self.assertEqual(self.ask("dev", "TABLE accounts", dbname=ODD), "real")
        self.assertEqual([self.ask("dev", self.link), self.ask("dev", "TABLE program")], ["RESET", "ran"])
        self.hexad("restart", "dev")
        port = self.wait_for("the clone's job", lambda: self.ask("dev", "TABLE runs"))
        self.assertEqual(str(port), self.ports["dev"])

    def check_directories(self) -> None:
        self.hexad("postgres", "dev", "--stop")
        self.hexad("postgres", "promoted", "--stop")
        self.hexad("down")
        copy = shutil.copytree(self.directory, self.scratch / "copy", symlinks=True)
        moved = self.scratch / "moved"
        self.addCleanup(lambda: run(self.cluster.hexad, "down", "--wipe", "--dir", moved if moved.exists() else copy))
        self.assertNotIn("detached", self.hexad("up"))
        output = run(self.cluster.hexad, "up", "--dir", copy)
        self.assertIn(f"pass them again: archive_command, --port {self.ports['shop']}", output)
        self.ports["copy"] = re.findall(r"serves volume shop at \S+:(\d+)", output)[0]
        self.assert_detached("copy")
        self.assertEqual(self.ask("copy", "SELECT setting FROM pg_file_settings WHERE name = 'archive_command'"), "")
        self.assertEqual(self.ask("shop", "TABLE accounts", dbname=ODD), "real")
        run(self.cluster.hexad, "down", "--dir", copy)
        copy.rename(moved)
        self.assertNotIn("detached", run(self.cluster.hexad, "up", "--dir", moved))

    def test_copies_are_detached(self) -> None:
        self.fill_parent()
        logins = self.outside_logins()
        self.check_clone()
        self.check_standby()
        self.assertEqual(self.outside_logins(), logins)
        self.check_attaching()
        self.assertEqual(self.ask("shop", "SELECT count(DISTINCT port) FROM runs"), 1)
        self.assertEqual(self.ask("shop", "SELECT gid FROM pg_prepared_xacts"), "it's")
        self.check_directories()


class Ports(CopyCase):
    def test_a_copy_that_starts_first_after_a_reboot_leaves_the_ports_to_its_original(self) -> None:
        def block_of(directory: pathlib.Path) -> int:
            return json.loads((directory / "cluster.json").read_text())["port_block"]

        self.hexad("down")
        block = block_of(self.directory)
        copy = shutil.copytree(self.directory, self.scratch / "copy", symlinks=True)
        self.addCleanup(run, self.cluster.hexad, "down", "--wipe", "--dir", copy)
        pathlib.Path(f"/tmp/hexad-ports-{os.getuid()}/{block}").unlink()
        run(self.cluster.hexad, "up", "--dir", copy)
        self.assertNotEqual(block_of(copy), block)


class Masks(CopyCase):
    def test_no_statistics_and_no_replica_show_what_was_masked(self) -> None:
        self.serve("shop", "postgres", "shop", "--", "-c", "max_prepared_transactions=1")
        self.ask("shop", "CREATE DATABASE other")
        for database in "postgres", "other":
            self.ask("shop",
                     "CREATE TABLE users AS SELECT i % 2 id, i % 3 || '@real' email FROM generate_series(1, 99) i",
                     "CREATE STATISTICS pairs (mcv) ON id, email FROM users", "CREATE INDEX ON users (lower(email))",
                     "ANALYZE users", "CREATE VIEW link AS SELECT ''::text email",
                     "CREATE MATERIALIZED VIEW report AS TABLE link",
                     "CREATE MATERIALIZED VIEW emails AS SELECT DISTINCT email FROM users",
                     "CREATE OR REPLACE VIEW link AS TABLE emails", "REFRESH MATERIALIZED VIEW report",
                     "CREATE MATERIALIZED VIEW total AS SELECT 1 / count(*) FROM users", dbname=database)
        self.ask("shop", "CREATE EXTENSION postgres_fdw", "CREATE SERVER far FOREIGN DATA WRAPPER postgres_fdw",
                 "CREATE TABLE unanalyzable (id int) PARTITION BY LIST (id)",
                 "CREATE FOREIGN TABLE part PARTITION OF unanalyzable DEFAULT SERVER far")
        self.assertGreater(self.ask("shop", REAL_SAMPLES), 0)
        first = self.mask("UPDATE users SET email = 'first';\n\\connect other\nTRUNCATE users")
        self.assertIn("total in other", self.serve("dev", *first, "--replicas", 1))
        self.assertEqual(self.ask("dev", "SELECT string_agg(email, ' ') FROM report"), "first")
        is_populated = "SELECT ispopulated FROM pg_matviews WHERE matviewname = 'total'"
        self.assertIs(self.ask("dev", is_populated, dbname="other"), False)
        self.assertEqual([self.ask("dev", REAL_SAMPLES, dbname=database) for database in ("postgres", "other")], [0, 0])
        samples = self.ask("dev", "SELECT most_common_vals::text FROM pg_stats WHERE attname = 'email'")
        self.assertEqual(samples, "{first}")

        self.ask("dev", "BEGIN; UPDATE users SET email = 'late@real'; PREPARE TRANSACTION 'late'")
        before_second = now()
        self.assertIn("late", self.serve("dev", *self.mask("UPDATE users SET email = 'second'")))
        reader = port_of({"address": self.json("postgres", "dev")["reader_address"]})
        self.assertEqual(query(reader, "SELECT email FROM users"), "second")
        self.assertIn("the current text ran again", self.hexad("backtrack", "dev", "--to", before_second))
        self.assertEqual(query(reader, "SELECT email FROM users"), "second")
        unfinished = self.mask("BEGIN; DELETE FROM users; PREPARE TRANSACTION 'mask'")
        self.assertIn("COMMIT PREPARED", self.hexad(*unfinished, code=FAILED))


class OnHosts(HostedTest):
    engine = "postgres"

    def test_a_branch_is_detached_and_says_so(self) -> None:
        self.hexad("up")
        self.start_managers()
        self.hexad("postgres", "--", "-c", "shared_preload_libraries=pg_cron")
        parent = self.json("postgres")
        host, _, port = parent["address"].rpartition(":")
        ask(parent, f"""CREATE EXTENSION pg_cron; CREATE EXTENSION postgres_fdw;
            SELECT cron.schedule('at-start', '@reboot', 'SELECT 1');
            CREATE SERVER itself FOREIGN DATA WRAPPER postgres_fdw OPTIONS (host '{host}', port '{port}');
            CREATE USER MAPPING FOR postgres SERVER itself; CREATE FOREIGN TABLE remote (a int) SERVER itself""")
        output = self.hexad("clone", "postgres", "dev", "--serve")
        for name in "at-start", "itself", "reattach.sql":
            self.assertIn(name, output)
        branch = self.json("postgres", "dev")
        self.assertEqual(ask(branch, "SELECT active FROM cron.job"), "f")
        self.assertIn("hexad-detached", attempt(*command(branch, "TABLE remote")).stderr)


if __name__ == "__main__":
    main(private_network=True)
