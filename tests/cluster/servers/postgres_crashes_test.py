"""PostgreSQL keeps every commit and every page through kills and clones, under a load that evicts pages.

With HEXAD_LONG: 200 kills of the mount, 100 of a backend and then the mount, and 100 clones."""
import contextlib
import os
import random
import signal
import threading

import psycopg2

from harness import LONG, main, run, wait_for
from harness.postgres import ask, connect, postgres_bin, query, query_column
from harness.servers import SupervisedTest, port_of

ROWS = 20_000  # five times the buffer pool
TRANSFER = """WITH entry AS (INSERT INTO ledger VALUES ({number}, {account}))
              UPDATE accounts SET balance = balance + 1 WHERE id = {account}"""
OTHER_WORK = ["CHECKPOINT", "CHECKPOINT", "CHECKPOINT", "VACUUM scratch", "TRUNCATE scratch", "DELETE FROM scratch",
              "INSERT INTO scratch SELECT generate_series(1, 5000)", "REINDEX TABLE scratch"]
WRONG_BALANCES = """SELECT count(*) FROM accounts FULL JOIN (SELECT account AS id, count(*) FROM ledger GROUP BY 1) sums
                    USING (id) WHERE balance IS DISTINCT FROM coalesce(count, 0)"""


class Crashes(SupervisedTest):
    poll_interval_s = 0.1

    def setUp(self):
        self.start()
        self.random, self.acknowledged, self.last_number = random.Random(94), [], 0
        self.hexad("postgres", "db", "--", "--shared_buffers=1MB", "--max_connections=20")
        self.port = port_of(self.server("db"))
        query(self.port, "CREATE EXTENSION amcheck", "CREATE TABLE scratch (n int); CREATE INDEX ON scratch (n)",
              "CREATE TABLE ledger (number int PRIMARY KEY, account int)",
              "CREATE TABLE accounts (id int PRIMARY KEY, balance int, filler char(200))",
              f"INSERT INTO accounts SELECT n, 0, '' FROM generate_series(1, {ROWS}) n")

    def transfer(self, connection):
        self.last_number += 1
        ask(connection, TRANSFER.format(number=self.last_number, account=self.random.randint(1, ROWS)))
        self.acknowledged.append(self.last_number)

    @contextlib.contextmanager
    def load(self):
        """Yields a backend's pid. Each client ends when the server or its mount is killed."""
        stop = threading.Event()

        def repeat(step, connection):
            with contextlib.suppress(psycopg2.OperationalError, psycopg2.InterfaceError, psycopg2.InternalError):
                while not stop.is_set():
                    step(connection)
        with connect(self.port) as first, connect(self.port) as second:
            steps = {self.transfer: first, lambda other: ask(other, self.random.choice(OTHER_WORK)): second}
            threads = [threading.Thread(target=repeat, args=client) for client in steps.items()]
            count = len(self.acknowledged) + self.random.randint(50, 200)
            for thread in threads:
                thread.start()
            try:
                wait_for("commits", lambda: len(self.acknowledged) >= count, interval_s=0.01)
                yield first.get_backend_pid()
            finally:
                stop.set()
                for thread in threads:
                    thread.join()

    def check(self, volume, port, acknowledged):
        """Leaves the server stopped."""
        self.assertLessEqual(set(acknowledged), set(query_column(port, "SELECT number FROM ledger")))
        self.assertEqual(query(port, WRONG_BALANCES), 0)
        run(postgres_bin() / "pg_amcheck", "-h", "127.0.0.1", "-p", port, "-U", "postgres", "--heapallindexed",
            "--schema=public", "postgres")
        self.hexad("postgres", volume, "--stop")
        self.hexad("run", volume, "--", postgres_bin() / "pg_checksums", "postgres/data")

    def crash(self, kills_backend):
        server = self.wait_until_up("db")
        with self.load() as backend:
            if kills_backend:
                os.kill(backend, signal.SIGKILL)
                threading.Event().wait(self.random.uniform(0, 0.3))  # anywhere in PostgreSQL's own recovery
            os.kill(server["pid"], signal.SIGKILL)
        self.wait_for_restart("db", server)
        self.check("db", self.port, self.acknowledged)
        self.port = port_of(self.json("postgres", "db"))

    def clone(self):
        with self.load():
            acknowledged = list(self.acknowledged)
            self.hexad("clone", "db", "copy")
        self.check("copy", port_of(self.json("postgres", "copy")), acknowledged)
        self.hexad("volume", "drop", "copy", "--force")

    def test_kills_and_clones(self):
        for _ in range(100 if LONG else 1):
            for kills_backend in False, False, True:
                self.crash(kills_backend)
            self.clone()


if __name__ == "__main__":
    main(private_network=True)
