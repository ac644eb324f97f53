#!/usr/bin/env python3
"""The disaster of disaster.py for MariaDB, Redis and the built-in SQLite. PostgreSQL's is in s3_test.py."""
from disaster import DisasterCase, integers, values
from harness import main


class MariadbTest(DisasterCase):
    engine = "mariadb"

    def client(self, volume, program="mariadb"):
        return [program, "--no-defaults", "-h", "127.0.0.1", "-P", self.ports[volume], "-u", "root"]

    def query(self, volume, statements):
        return self.output_of(*self.client(volume), "-NBe", statements)

    def write(self, ids):
        return self.run_program(*self.client("db"), "d", "-e", values(ids))

    def read(self, volume):
        return integers(self.query(volume, "select v from d.t"))

    def check(self, volume):
        self.assertRegex(self.output_of(*self.client(volume, "mariadb-check"), "--extended", "d"), r"^d\.t +OK$")
        self.assertEqual(self.query(volume, "select @@innodb_log_file_size"), str(4 << 20))
        self.assertEqual(self.query(volume, "select @@general_log_file"), "general.log")  # as in a clone

    def test_mariadb(self):
        self.serve("db", "--innodb-log-file-size=4M")
        self.query("db", "create database d; create table d.t(v int primary key)")
        self.survive_disaster()


class RedisTest(DisasterCase):
    engine = "redis"

    def client(self, volume):
        return ["redis-cli", "-e", "-h", "127.0.0.1", "-p", self.ports[volume]]

    def write(self, ids):
        return self.run_program(*self.client("db"), "sadd", "t", *ids)

    def read(self, volume):
        return integers(self.output_of(*self.client(volume), "smembers", "t"))

    def check(self, volume):
        stranger = self.run_program("env", "-u", "REDISCLI_AUTH", *self.client(volume), "ping")
        self.assertIn("NOAUTH", stranger.stdout + stranger.stderr)
        self.hexad("redis", volume, "--stop")
        self.assertIn("All AOF files and manifest are valid", self.hexad(
            "run", volume, "--", "redis-check-aof", "redis/data/appendonlydir/appendonly.aof.manifest"))

    def test_redis_with_a_password(self):
        self.environment["REDISCLI_AUTH"] = "made-up-password"
        self.serve("db", "--requirepass", "made-up-password")
        self.survive_disaster()


class SqliteTest(DisasterCase):
    def serve(self, volume):
        """The compute opens it for its first client."""

    def crash(self):
        self.hexad("kill", "compute")
        self.hexad("up")

    def write(self, ids):
        return self.attempt("sql", "db", "-c", values(ids))

    def read(self, volume):
        return self.rows(volume)

    def check(self, volume):
        self.assertEqual(self.json("sql", volume, "-c", "pragma integrity_check")["results"],
                         [[{"integrity_check": "ok"}]])

    def test_sqlite(self):
        self.hexad("volume", "create", "db")
        self.sql("create table t(v int primary key)", "db")
        self.survive_disaster()


if __name__ == "__main__":
    main()
