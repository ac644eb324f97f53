#!/usr/bin/env python3
"""Runs every program with concurrent clients. Usage: tour_test.py HEXAD [CASE...]

This is the process test of the sanitizer builds, so its workloads are small and it checks no timing.
"""
import concurrent.futures
import contextlib
import os
import pathlib
import sys
import unittest

from harness import wait_for
from harness.cluster import Cluster
from harness.console import Console

HEXAD = sys.argv.pop(1)
CLIENTS = 4
WRITES = 25


def in_parallel(client):
    with concurrent.futures.ThreadPoolExecutor(CLIENTS) as pool:
        return list(pool.map(client, range(CLIENTS)))


class Tour(unittest.TestCase):
    def setUp(self):
        self.cluster = Cluster(HEXAD, "--standbys", "1", "--faults")
        self.addCleanup(self.cluster.close)

    def hexad(self, *words):
        return self.cluster.json(*words)

    def select(self, query, volume="main"):
        return int(self.hexad("sql", volume, "-c", query)["results"][0][0]["n"])

    def insert_rows(self, table):
        self.hexad("sql", "-c", f"create table if not exists {table} (id serial primary key, client int)")
        transaction = "begin; insert into {0} (client) values ({1}); select count(*) from {0}; commit;"
        in_parallel(lambda client: self.hexad("sql", "-c", transaction.format(table, client) * WRITES))

    def computes(self, role):
        return [compute["id"] for compute in self.cluster.status()["computes"] if compute["role"] == role]

    def test_sql_sessions_clone_and_backtrack(self):
        self.insert_rows("dropped")
        before = self.select("select vdl as n from hexad_status")
        self.hexad("clone", "main", "copy")
        self.hexad("sql", "-c", "drop table dropped")
        self.assertEqual(self.select("select count(*) as n from dropped", "copy"), CLIENTS * WRITES)
        self.hexad("backtrack", "main", "--to", str(before))
        self.assertEqual(self.select("select count(*) as n from dropped"), CLIENTS * WRITES)

    def test_a_standby_takes_over(self):
        self.insert_rows("kept")
        [writer], standbys = self.computes("writer"), self.computes("standby")
        self.hexad("kill", writer)
        wait_for("the failover", lambda: self.computes("writer") == standbys)
        self.hexad("up")
        self.insert_rows("kept")
        self.assertEqual(self.select("select count(*) as n from kept"), 2 * CLIENTS * WRITES)

    @contextlib.contextmanager
    def mounted(self, volume):
        directory = pathlib.Path(self.cluster.root.name, volume)
        directory.mkdir(exist_ok=True)
        self.hexad("mount", volume, str(directory))
        try:
            self.assertTrue(directory.is_mount())
            yield directory
        finally:
            self.hexad("umount", volume)

    def test_a_mount_keeps_concurrent_writes(self):
        def write(client):
            blocks = [os.urandom(10_000) for _ in range(WRITES)]
            with open(directory / f"{client}.new", "wb", buffering=0) as file:
                for block in blocks:
                    file.write(block)
                    os.fsync(file)
                    self.assertIn(f"{client}.new", os.listdir(directory))
            (directory / str(client)).write_bytes(blocks[0])
            (directory / f"{client}.new").rename(directory / str(client))
            return b"".join(blocks)

        self.hexad("volume", "create", "files")
        with self.mounted("files") as directory:
            written = in_parallel(write)
        with self.mounted("files") as directory:
            self.assertTrue(in_parallel(lambda client: (directory / str(client)).read_bytes()) == written)

    def test_a_wiped_node_is_rebuilt(self):
        acks = f"{self.cluster.root.name}/acks"
        self.hexad("bench", "write", "--seconds", "2", "--depth", "4", "--pages", "64", "--ack-log", acks)
        self.hexad("wipe", "n6")
        found = self.hexad("verify", "bench", "--ack-log", acks)
        self.assertGreater(found["acked"], 0)
        self.assertEqual((found["present"], found["segments"]), (found["acked"], 6))

    def test_the_console_runs_a_command(self):
        with contextlib.closing(Console(self.cluster)) as console:
            next(console.events())
            console.run("clone", "main", "clicked")
            self.assertIn("clicked", self.cluster.run("volume", "list"))
            self.assertEqual(console.close(), 0)


if __name__ == "__main__":
    unittest.main(verbosity=2)
