"""hexad postgres --pool on a local cluster (docs/guides/replicas.md)."""
import concurrent.futures
import contextlib
import os
import pathlib
import signal

import psycopg2

from harness import FAILED, LONG, main
from harness.postgres import query
from harness.servers import SupervisedTest, port_of
from pg_load import Load

NOW = "SELECT clock_timestamp()::text"


def conninfo(address):
    return f"host=127.0.0.1 port={address.rpartition(':')[2]} user=postgres dbname=postgres"


class PoolTest(SupervisedTest):
    poll_interval_s = 0.2

    def poolers(self):
        found = []
        for pid in self.processes():
            with contextlib.suppress(OSError):  # it has exited
                if pathlib.Path(f"/proc/{pid}/comm").read_text() == "pgbouncer\n":
                    found.append(int(pid))
        return found

    def assert_refused(self, reason, **overrides):
        self.assertRaisesRegex(psycopg2.OperationalError, reason, query, self.writer, "SELECT 1", **overrides)

    def check_backtrack(self, readers):
        with Load({self.writer: "INSERT INTO t VALUES (1)", readers: "SELECT count(*) FROM t"}) as load:
            for _ in range(10 if LONG else 1):
                before = query(self.writer, NOW)
                query(self.writer, "CREATE TABLE undone ()")
                self.wait_for("the replica", lambda: query(readers, "SELECT to_regclass('undone')"))
                output = self.hexad("backtrack", "db", "--to", before)
                self.assertRegex(output, r"[1-9]\d* clients? waited")
                self.assertNotIn("did not end in time", output)
                self.assertIsNone(query(readers, "SELECT to_regclass('undone')"))
                load.wait_for_commits()
            self.wait_for("readers on the replica", lambda: query(readers, "SELECT pg_is_in_recovery()"))
            self.hexad("postgres", "db", "--replicas", "1", "--", "-c", "max_files_per_process=900")  # a restart
            if LONG:
                self.hexad("restart", "db")

    def check_a_long_transaction_delays_no_stop_for_ever(self):
        with contextlib.closing(psycopg2.connect(self.writer)) as idle, \
                contextlib.closing(psycopg2.connect(self.writer)) as busy:
            busy.cursor().execute(NOW)
            self.assertIn("1 open transaction did not end in time", self.hexad("backtrack", "db", "--to", "now"))
            self.assertRaises(psycopg2.OperationalError, busy.commit)
            idle.cursor().execute(NOW)

    def set_rules(self, rule, others="scram-sha-256"):
        path = query(self.writer, "SHOW hba_file")
        query(self.writer, f"COPY (VALUES ('{rule}'), ('host all all 127.0.0.1/32 {others}')) TO '{path}'")

    def check_logins(self):
        query(self.writer, "CREATE ROLE app LOGIN")
        query(self.writer, "CREATE DATABASE shop")
        self.assertEqual(query(self.writer, "SELECT current_user || current_database()", user="app", dbname="shop"),
                         "appshop")
        # The pool now has a server connection for this login, which must not let it in.
        query(self.writer, "REVOKE CONNECT ON DATABASE shop FROM PUBLIC")
        self.assert_refused("no such user", user="app", dbname="shop")
        self.assert_refused("database removed", dbname='no"such')
        self.assert_refused("login rejected", user="hexad_pool")
        self.assert_refused("login rejected", user="hexad_pool", dbname="pgbouncer")

        query(self.writer, NOW, user="app")
        self.set_rules("host all postgres 127.0.0.1/32 trust")
        self.assert_refused("no such user", user="app")
        self.hexad("restart", "db")
        query(self.writer, "ALTER ROLE app PASSWORD 'later'")
        self.assertEqual(query(self.writer, "SELECT current_user", user="app", password="later"), "app")
        self.assert_refused("authentication failed", user="app", password="wrong")
        self.assert_refused("no password supplied", user="app")

    def check_restart_of_the_pool(self):
        query(self.writer, NOW)
        killed, = self.poolers()
        os.kill(killed, signal.SIGKILL)
        self.wait_for("its exit", lambda: killed not in self.poolers())
        query(self.writer, NOW)

    def check_pause(self):
        self.hexad("postgres", "db", "--pause-after", "1s")
        with contextlib.closing(psycopg2.connect(self.writer)) as idle:
            self.wait_for("a pause", lambda: self.server("db")["state"] == "paused")
            idle.cursor().execute(NOW)
        self.wait_for("a pause without a pool", lambda: self.server("db")["state"] == "paused" and not self.poolers())
        with concurrent.futures.ThreadPoolExecutor(3) as clients:
            self.assertEqual(list(clients.map(lambda n: query(self.writer, f"SELECT {n}"), range(3))), [0, 1, 2])

    def check_rules_that_the_pool_cannot_apply(self):
        self.hexad("postgres", "db", "--pause-after", "never")
        self.set_rules("host all +postgres 127.0.0.1/32 trust")
        self.hexad("postgres", "db", "--no-pool")
        self.assertIsNone(query(self.writer, "SELECT to_regrole('hexad_pool')"))
        self.assertIn("cannot apply line 1 of pg_hba.conf", self.hexad("postgres", "db", "--pool", code=FAILED))
        query(self.writer, NOW)
        if LONG:
            self.set_rules("host all app 127.0.0.1/32 scram-sha-256", others="trust")
            self.assertIn("must require its password", self.hexad("postgres", "db", "--pool", code=FAILED))
            self.assertIsNone(query(self.writer, "SELECT to_regrole('hexad_pool')"))

    def test_the_pool_hides_planned_stops_and_admits_only_the_servers_clients(self):
        self.start()
        server = self.json("postgres", "db", "--pool", "--replicas", "1")
        self.writer = conninfo(server["address"])
        query(self.writer, "CREATE TABLE t (n int)")
        self.assertNotEqual(query(self.writer, "SELECT inet_server_port()"), int(port_of(server)))
        self.check_backtrack(conninfo(server["reader_address"]))
        self.hexad("postgres", "db", "--replicas", "0")
        if LONG:
            self.check_a_long_transaction_delays_no_stop_for_ever()
        self.check_logins()
        self.check_restart_of_the_pool()
        self.check_pause()
        self.check_rules_that_the_pool_cannot_apply()
        self.check_down_leaves_nothing()


if __name__ == "__main__":
    main()
