"""Clients with their default settings, through the pool and beside it (docs/guides/replicas.md)."""
import concurrent.futures
import contextlib
import os
import pathlib
import shutil
import time

import psycopg

from harness import main, run, wait_for
from harness.postgres import ask, connect, query, query_column
from harness.servers import SupervisedTest, port_of

HERE = pathlib.Path(__file__).parent
NODE_CLIENTS = """
const [a, b] = [0, 1].map(() => new (require('pg').Client)('postgresql://postgres@' + process.argv[1]));
(async () => {
  await Promise.all([a.connect(), b.connect()]);
  await a.query('SET search_path = tenant');
  for (let i = 0; i < 2; ++i) await b.query('UPDATE account SET balance = balance + $1 WHERE id = 1', [1]);
  await Promise.all([a.end(), b.end()]);
  console.log(2);
})();
"""


class PoolClients(SupervisedTest):
    def psycopg(self, address):
        committed = 0
        url = f"postgresql://postgres@{address}"
        with contextlib.suppress(psycopg.errors.InvalidSqlStatementName), \
                psycopg.connect(url) as a, psycopg.connect(url) as b:
            credit = "UPDATE account SET balance = balance + %s WHERE id = 1"
            for _ in range(7):
                a.execute(credit, (0,))
                b.execute("UPDATE account SET balance = balance - %s WHERE id = 2", (0,))
            a.commit()
            b.commit()
            for _ in range(2):
                a.execute(credit, (1,))
                a.commit()
                committed += 1
        return committed

    def jdbc(self, address):
        return int(run("java", "-cp", "/usr/share/java/postgresql.jar", HERE / "pool_clients/Credit.java", address))

    def node(self, address):
        packages = self.scratch / "node"
        if not packages.exists():
            shutil.copytree(HERE.parent / "node_postgres", packages)
            run("npm", "ci", "--prefix", packages, "--ignore-scripts", "--no-audit", "--no-fund", "--prefer-offline")
        return int(run("node", "-e", NODE_CLIENTS, address, env={**os.environ, "NODE_PATH": packages / "node_modules"}))

    def check_drivers(self, served, port):
        query(port, "CREATE TABLE account AS SELECT generate_series(1, 2) id, 0 balance")
        for driver in self.psycopg, self.jdbc, self.node:
            self.assertEqual(driver(served["direct_address"]), 2)
            credits = 2 + driver(served["address"])
            self.assertEqual(query_column(port, "SELECT balance FROM account ORDER BY id"), [credits, 0], driver)
            query(port, "UPDATE account SET balance = 0")

    def check_that_idle_connections_yield(self, port):
        for user in "abc":
            query(port, f"CREATE ROLE {user} LOGIN")
        for user in "abc":
            with concurrent.futures.ThreadPoolExecutor(8) as pool:
                list(pool.map(lambda _: query(port, "SELECT pg_sleep(1)", user=user), range(8)))
            wait_for("room", lambda: query(port, "SELECT count(datname) < 13 FROM pg_stat_activity"),
                     timeout_s=40)  # they would otherwise stay for 60 s

    def check_that_clients_of_a_full_server_wait(self, served):
        with concurrent.futures.ThreadPoolExecutor() as pool, contextlib.ExitStack() as sessions:
            self.hexad("restart", "postgres")  # closes the pool's connections
            with self.assertRaisesRegex(psycopg.OperationalError, "too many clients"):
                while True:
                    sessions.enter_context(psycopg.connect("postgresql://postgres@" + served["direct_address"]))
            waiting = pool.submit(query, port_of(served), "SELECT 1", dbname="template1")
            self.wait_for("the cause", lambda: "lower --pool-size" in self.attempt("status").stdout)
            time.sleep(3)  # a missing database would be reported by now
        self.assertEqual(waiting.result(), 1)

    def check_one_shared_connection(self, port):
        self.hexad("postgres", "--pool-size", "1")
        with connect(port) as a, connect(port) as b:
            self.wait_for("one connection", lambda: len({ask(one, "SELECT pg_backend_pid()") for one in (a, b)}) == 1)
            ask(a, "SET ROLE a; CREATE TEMP TABLE account (); LISTEN x; SELECT pg_advisory_lock(1)")
            self.assertEqual(ask(b, "SELECT concat(current_user, count(*), (SELECT count(*) FROM pg_locks WHERE "
                                    "locktype = 'advisory'), (SELECT pg_listening_channels())) FROM account"),
                             "postgres20")

    def test_no_client_sees_the_state_of_another(self):
        self.start()
        self.hexad("postgres", "--pool", "--", "-c", "max_connections=20")
        served = self.json("postgres")
        self.check_drivers(served, port_of(served))
        self.check_that_idle_connections_yield(port_of(served))
        self.check_that_clients_of_a_full_server_wait(served)
        self.check_one_shared_connection(port_of(served))

    def test_a_server_that_follows_another_stays_awake(self):
        self.start()
        source = port_of(self.json("redis", "source"))
        copy = port_of(self.json("redis", "copy", "--pause-after", "1s"))
        run("redis-cli", "-p", copy, "replicaof", "127.0.0.1", source)
        time.sleep(3)
        self.assertEqual(self.server("copy")["state"], "up")
        self.hexad("redis", "source", "--stop")
        self.wait_for("a pause", lambda: self.server("copy")["state"] == "paused")


if __name__ == "__main__":
    main()
