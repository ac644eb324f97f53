"""Each engine and version survives a lost zone, kill -9, a clone and a backtrack under load, and passes its own check.

Without HEXAD_LONG, only the newest of those that Debian lacks."""
import contextlib
import itertools
import os
import signal
import threading

from harness import FAILED, LONG, main, run
from harness.case import now
from harness.engines import install_or_skip, programs
from harness.postgres import query
from harness.servers import SupervisedTest, port_of, server_process
from printed_clients import answers, ask
from shards_test import LocalShardCases


class VersionCase:
    def serve(self, *words):
        return {**self.json(*words), "bin": self.tools}

    def insert(self, number):
        return answers(self.served, f"INSERT INTO app.t VALUES ({number}, repeat('x', 3000))")

    def create(self):
        ask(self.served, "CREATE SCHEMA app; CREATE TABLE app.t (n int PRIMARY KEY, filler text)")

    def rows(self, served):
        return set(map(int, ask(served, "SELECT n FROM app.t").split()))

    @contextlib.contextmanager
    def load(self):
        stop = threading.Event()

        def write():
            for number in itertools.takewhile(lambda _: not stop.wait(0.1), itertools.count()):
                if self.insert(number):
                    self.acknowledged.add(number)
        thread = threading.Thread(target=write)
        thread.start()
        try:
            yield
        finally:
            stop.set()
            thread.join()

    def await_writes(self):
        count = len(self.acknowledged) + 5
        self.wait_for("writes", lambda: len(self.acknowledged) >= count)
        return set(self.acknowledged)

    def test_faults(self):
        self.start()
        self.tools, self.acknowledged = programs(self.version).with_name("bin"), set()
        self.served = self.serve(self.engine, "db", "--bin", programs(self.version))
        self.create()
        with self.load():
            self.hexad("kill", "az:c")
            for victim in server_process, lambda server: server["pid"]:
                self.await_writes()
                server = self.wait_until_up("db")
                os.kill(victim(server), signal.SIGKILL)
                self.wait_for_restart("db", server)
            self.hexad("up")
            early, target = self.await_writes(), now()
            clone = self.serve("clone", "db", "copy", "--serve")
            self.assertLessEqual(early, self.rows(clone))
            undone = max(self.await_writes())
            self.hexad("backtrack", "db", "--to", target)
            self.await_writes()
        self.assertLessEqual(early, self.rows(self.served))
        self.assertNotIn(undone, self.rows(self.served))
        self.check_engine(clone)
        for served in self.served, clone:
            self.check_data(served)

    def check_engine(self, clone):
        self.assertIn(self.version.partition("-")[2], ask(clone, "SELECT version()")[:14])


class Postgres18(VersionCase, SupervisedTest):
    engine, version = "postgres", "postgresql-18"

    def check_data(self, served):
        run(self.tools / "pg_amcheck", "-h", "127.0.0.1", "-p", port_of(served), "-U", "postgres", "--install-missing",
            "--heapallindexed", "postgres")

    def check_engine(self, clone):
        super().check_engine(clone)
        readers = self.json("postgres", "db", "--replicas", "1")["reader_address"].rpartition(":")[2]
        ages = [0]

        def base_has_moved():
            ask(self.served, "UPDATE app.t SET n = n; CHECKPOINT")
            ages.append(self.cluster.volume("db")["replicas"][0]["base_age_ms"] or ages[-1])
            return ages[-1] < ages[-2]
        self.wait_for("the replica's base to move", base_has_moved)
        self.assertTrue(query(readers, "SELECT pg_is_in_recovery()"))


class MysqlFamilyCase(VersionCase):
    def check_data(self, served):
        self.assertEqual(ask(served, "CHECK TABLE app.t EXTENDED").split(), ["app.t", "check", "status", "OK"])

    def check_engine(self, clone):
        super().check_engine(clone)
        self.assertNotIn("not checked", self.attempt("doctor").stdout)
        mask = self.scratch / "mask.sql"
        words = "clone", "db", "copy", "--if-missing", "--serve", "--init-sql", mask
        if LONG:
            mask.write_text("BEGIN; DELETE FROM app.t")
            self.assertIn("transaction is in progress", self.hexad(*words, code=FAILED))
        mask.write_text("UPDATE app.t SET filler = 'masked'; CREATE USER tester; -- the end")
        self.hexad(*words)
        self.assertEqual(ask(clone, "SELECT DISTINCT filler FROM app.t"), "masked")


class Mysql9(MysqlFamilyCase, SupervisedTest):
    engine, version = "mysql", "mysql-9"

    def check_engine(self, clone):
        super().check_engine(clone)
        self.assertNotEqual(*(ask(served, "SELECT @@server_uuid") for served in (self.served, clone)))
        self.assertRegex(ask(self.served, "SHOW BINARY LOGS"), r"^binlog\.100000")
        if LONG:
            ask(clone, "SET PERSIST max_connections = 55")
            self.hexad("mysql", "copy", "--", "--max-connections=66")
            self.assertEqual(ask(clone, "SELECT @@max_connections"), "66")


class Valkey9(VersionCase, SupervisedTest):
    engine, version, other = "redis", "valkey-9", "redis-8"

    def create(self):
        ask(self.served, "config", "set", "masterauth", "of-the-parent")
        ask(self.served, "config", "rewrite")

    def insert(self, number):
        return answers(self.served, "-e", "sadd", "t", str(number))

    def rows(self, served):
        return set(map(int, ask(served, "smembers", "t").split()))

    def check_engine(self, clone):
        self.assertEqual(ask(clone, "config", "get", "masterauth"), "masterauth")
        self.assertIn("holds data of " + self.version.replace("-", " ").title(),
                      self.hexad("redis", "db", "--bin", programs(self.other), code=FAILED))
        readers = self.json("redis", "db", "--replicas", "1")["reader_address"].rpartition(":")[2]
        self.assertIn("role:slave", ask(self.served, "-p", readers, "info", "replication"))

    def check_data(self, served):
        self.hexad("redis", served["volume"], "--stop")
        # Given the manifest, Valkey 9.1's checker does not recognize its own base file.
        for kind, file in ("rdb", "base.rdb"), ("aof", "incr.aof"):
            self.hexad("run", served["volume"], "--", self.tools / f"redis-check-{kind}",
                       f"redis/data/appendonlydir/appendonly.aof.1.{file}")


if LONG:
    class Postgres15(Postgres18):
        version = "postgresql-15"

    class Postgres16(Postgres18):
        version = "postgresql-16"

    class Postgres17(Postgres18):
        version = "postgresql-17"

    class Mariadb10(MysqlFamilyCase, SupervisedTest):
        engine, version = "mariadb", "mariadb-10.11"

    class Mariadb11(Mariadb10):
        version = "mariadb-11.8"

    class Mysql8(Mysql9):
        version = "mysql-8"

    class Redis8(Valkey9):
        version, other = "redis-8", "valkey-9"

    class Redis8Shards(LocalShardCases, SupervisedTest):
        serve_options = property(lambda _: ("--bin", programs("redis-8")))

    class Valkey9Shards(LocalShardCases, SupervisedTest):
        serve_options = property(lambda _: ("--bin", programs("valkey-9")))


if __name__ == "__main__":
    install_or_skip()
    main()
