"""A scan on the storage nodes returns what an ordinary scan returns in the same snapshot.

With HEXAD_LONG: 100,000 random queries. HEXAD_POSTGRES_BIN names the programs of another version."""
import concurrent.futures
import contextlib
import os
import pathlib
import random
import re
import shutil
import tempfile
import threading

import psycopg2.errors
from random_queries import RandomTable

from harness import LONG, USAGE, attempt, main, run
from harness.metrics import sum_over_nodes
from harness.postgres import ask, ask_column, connect, postgres_bin, query
from harness.servers import SupervisedTest, frozen, port_of

ROOT = pathlib.Path(__file__).resolve().parents[3]
ALWAYS, OFF = "SET hexad.parallel_query = always", "SET hexad.parallel_query = off"
ORDERS = ["CREATE TABLE orders WITH (autovacuum_enabled = off) AS SELECT n AS id, n % 1000 AS total, "
          "CASE n % 1000 WHEN 7 THEN 'open' ELSE 'closed' END AS status, md5(n::text) AS note "
          "FROM generate_series(1, 300000) n", "VACUUM (FREEZE, ANALYZE) orders", "CHECKPOINT"]
REPORT = "SELECT (count(*), sum(total))::text FROM orders WHERE status = 'open'"


def plan_of(connection, statement):
    return "\n".join(ask_column(connection, f"EXPLAIN (ANALYZE, COSTS OFF, TIMING OFF) {statement}"))


class ParallelQuery(SupervisedTest):
    def serve(self, *flags):
        self.start()
        programs = ["--bin", os.environ["HEXAD_POSTGRES_BIN"]] if "HEXAD_POSTGRES_BIN" in os.environ else []
        self.port = port_of(self.json_of_server("db", *programs, *flags))
        return self.enterContext(connect(self.port))

    def json_of_server(self, volume, *flags):
        self.hexad("postgres", volume, *flags, "--", "--shared_buffers=8MB", "--max_parallel_workers_per_gather=0",
                   "--synchronize_seqscans=off", "--bgwriter_lru_maxpages=0")
        return self.server(volume)

    def on_nodes(self, metric):
        return sum_over_nodes(self.directory, f"hexad_node_{metric}_total")

    @contextlib.contextmanager
    def changing(self, table):
        stop = threading.Event()

        def change():
            with connect(self.port) as writer:
                while not stop.wait(0.02):
                    ask(writer, table.change())
        with concurrent.futures.ThreadPoolExecutor() as pool:
            writer = pool.submit(change)
            try:
                yield
            finally:
                stop.set()
                writer.result()

    def test_random_queries_while_others_write_and_vacuum(self):
        db = self.serve("--parallel-query")
        first_seed = int(os.environ.get("HEXAD_SEED", 0))
        for seed in range(first_seed, first_seed + (500 if LONG else 4)):
            table = RandomTable(random.Random(seed), f"t{seed}")
            ask(db, *table.create(), f"VACUUM {table.name}", "CHECKPOINT")
            statements, scanned = [table.query() for _ in range(200)], self.on_nodes("scanned_pages")
            with self.changing(table):
                for first in range(0, len(statements), 10):
                    ask(db, "BEGIN ISOLATION LEVEL REPEATABLE READ")
                    for statement in statements[first:first + 10]:
                        self.assertEqual(ask(db, ALWAYS, statement), ask(db, OFF, statement), f"{seed}: {statement}")
                    ask(db, "COMMIT")
            self.assertGreater(self.on_nodes("scanned_pages"), scanned + 1000, f"seed {seed}")
            ask(db, f"DROP TABLE {table.name}")

    def test_the_flag_explain_and_the_bytes_sent(self):
        db = self.serve("--parallel-query")
        ask(db, *ORDERS)
        pages = ask(db, "SELECT relpages FROM pg_class WHERE relname = 'orders'")
        for statement in REPORT, "SELECT * FROM orders WHERE status = 'open'":
            before = self.on_nodes("sent_scan_bytes") + self.on_nodes("sent_page_bytes")
            plan = plan_of(db, statement)
            self.assertIn("Pushed down: (status = 'open'::text)", plan)
            self.assertRegex(plan, f"Pages: {pages} on [2-6] nodes, 0 read here")
            self.assertLess(self.on_nodes("sent_scan_bytes") + self.on_nodes("sent_page_bytes") - before,
                            0.02 * pages * 8192)
        self.assertIn("Pushed down: count(*), sum(total)", plan_of(db, REPORT))
        for statement in "SELECT *", "SELECT ctid":
            self.assertNotIn("Hexad", plan_of(db, f"{statement} FROM orders"))
        self.assertNotIn("Hexad", plan_of(db, "DELETE FROM orders WHERE id = 0"))
        ask(db, "CREATE TABLE all_orders (status text, note text, id int, total int) PARTITION BY RANGE (id)",
            "ALTER TABLE all_orders ATTACH PARTITION orders DEFAULT")
        self.assertIn("Hexad", plan_of(db, REPORT.replace("orders", "all_orders")))
        self.assertEqual(ask(db, REPORT.replace("orders", "all_orders")), "(300,2100)")
        self.assertIn("Read here because: the conditions are too long",
                      plan_of(db, f"{REPORT} OR note = '{'x' * 20000}'"))
        self.hexad("clone", "db", "copy")
        with connect(port_of(self.json("postgres", "copy"))) as copy:
            self.assertRegex(plan_of(copy, REPORT), f"Pages: {pages} on")
        self.assertIn("auto or always", self.hexad("postgres", "db", "--", "--hexad.parallel_query=on", code=USAGE))
        self.hexad("postgres", "db", "--no-parallel-query")
        self.assertEqual(query(self.port, "SHOW shared_preload_libraries"), "")
        self.assertEqual(query(self.port, REPORT), "(300,2100)")

    def test_auto_reads_a_table_with_many_changed_pages_itself(self):
        db = self.serve("--parallel-query")
        ask(db, *ORDERS)
        statement = "SELECT (count(*), sum(total))::text FROM orders"
        ask(db, "UPDATE orders SET total = total + 1 WHERE id % 5000 = 0", "CHECKPOINT")
        self.assertNotIn("Read here because", plan_of(db, statement))
        ask(db, "UPDATE orders SET total = total + 1 WHERE id % 300 = 0 AND id < 90000", "CHECKPOINT")
        plan = plan_of(db, statement)
        self.assertIn("Read here because: the nodes left too many pages", plan)
        # The nodes take over again after one stretch.
        self.assertIn(int(re.search(r"(\d+) read here", plan)[1]), range(1024, 1600))
        result = ask(db, statement)
        self.assertEqual(ask(db, OFF, statement), result)
        ask(db, ALWAYS)
        self.assertNotIn("Read here because", plan_of(db, statement))

    def test_a_server_without_a_module_refuses_the_flag_and_keeps_running(self):
        self.start()
        self.hexad("postgres", "db")
        programs = self.scratch / "bin"
        shutil.copytree(self.cluster.hexad.parent, programs, copy_function=os.symlink,
                        ignore=shutil.ignore_patterns("hexad", "hexad-parallel-query-*"))
        shutil.copy(self.cluster.hexad, programs)
        server = self.server("db")
        refused = attempt(programs / "hexad", "--dir", self.directory, "postgres", "db", "--parallel-query")
        self.assertNotEqual(refused.returncode, 0)
        self.assertRegex(refused.stderr, "(?s)no module for PostgreSQL.*cmake -S")
        self.assertEqual(self.server("db")["pid"], server["pid"])

    def test_faults_cancels_and_many_scans(self):
        db = self.serve("--parallel-query")
        ask(db, *ORDERS)
        with concurrent.futures.ThreadPoolExecutor(70) as pool:  # more than the mount admits
            reports = [pool.submit(query, self.port, REPORT, REPORT, REPORT) for _ in range(70)]
            self.hexad("kill", "az:b")
            self.assertEqual({report.result() for report in reports}, {"(300,2100)"})
        nodes = {node["id"]: node["pid"] for node in self.status()["nodes"] if node["state"] == "up"}
        with frozen(next(iter(nodes.values()))):
            self.assertEqual(ask(db, REPORT), "(300,2100)")
        with self.assertRaises(psycopg2.errors.QueryCanceled):
            query(self.port, ALWAYS, "SET statement_timeout = 50",
                  "SELECT (SELECT count(*) FROM orders WHERE total = n) FROM generate_series(1, 100000) n")
        # The mount forgets this scan while its cursor is idle.
        ask(db, ALWAYS, "BEGIN", "DECLARE c NO SCROLL CURSOR FOR SELECT id FROM orders", "MOVE 1000 c",
            "SELECT pg_sleep(5.1)")
        self.assertEqual(ask_column(db, "FETCH 298999 c"), list(range(1001, 300000)))
        self.assertEqual(ask(db, "DELETE FROM orders WHERE CURRENT OF c RETURNING id"), 299999)
        self.assertEqual(ask(db, "DECLARE d CURSOR FOR SELECT id FROM orders", "MOVE 5 d", "FETCH BACKWARD d"), 4)

    def test_row_security_and_serializable_transactions(self):
        db = self.serve("--parallel-query")
        ask(db, *ORDERS, "CREATE ROLE clerk", "GRANT SELECT ON orders TO clerk",
            "ALTER TABLE orders ENABLE ROW LEVEL SECURITY", "CREATE POLICY few ON orders USING (id % 2 = 0)")
        with connect(self.port) as clerk:
            ask(clerk, ALWAYS, "SET ROLE clerk")
            self.assertEqual(ask(clerk, "SELECT count(*) FROM orders WHERE id <= 10"), 5)
            self.assertIn("Pushed down: (id <= 10)\n",
                          plan_of(clerk, "SELECT FROM orders WHERE id <= 10 AND note LIKE 'a%'"))
        with connect(self.port) as other, self.assertRaises(psycopg2.errors.SerializationFailure):
            for session in db, other:
                ask(session, ALWAYS, f"PREPARE report AS {REPORT}", "EXECUTE report",
                    "BEGIN ISOLATION LEVEL SERIALIZABLE")
                self.assertIn("because: the transaction is serializable", plan_of(session, "EXECUTE report"))
            for session in db, other:
                ask(session, "INSERT INTO orders VALUES (0, 1, 'open')", "COMMIT")

    def test_a_module_that_does_not_write_dirty_buffers_is_caught(self):
        """It also builds the module as the guide says."""
        ask(self.serve(), *ORDERS)
        source = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        source.chmod(0o755)
        for part in "servers/parallel_query", "quorum/scan", "files/mount/scan":
            shutil.copytree(ROOT / part, source / part)
        scan = source / "servers/parallel_query/scan.c"
        scan.write_text(scan.read_text().replace("FlushRelationBuffers(table);", ""))
        programs = pathlib.Path(os.environ.get("HEXAD_POSTGRES_BIN", postgres_bin()))
        run("cmake", "-S", scan.parent, "-B", source / "build", f"-DPG_CONFIG={programs / 'pg_config'}",
            f"-DMODULE_DIR={source}")
        run("cmake", "--build", source / "build")
        planted = next(source.glob("*.so"))
        shutil.copy(self.cluster.hexad.parent / planted.name, source / "sound.so")
        query(self.port, "UPDATE orders SET status = 'lost' WHERE ctid = '(0,7)'")
        self.assertEqual(query(self.port, f"LOAD '{planted}'", REPORT), "(300,2100)")
        self.assertEqual(query(self.port, f"LOAD '{source}/sound.so'", REPORT), "(299,2093)")


if __name__ == "__main__":
    main()
