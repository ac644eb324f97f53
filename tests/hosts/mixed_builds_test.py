#!/usr/bin/env python3
"""Two builds of Hexad, from different Debian releases, share their data and one cluster.

HEXAD_OTHER names the other build's `hexad`. other_debian_test.py makes one and runs this."""
import os
import pathlib
import sys

from harness import FAILED, ClusterTest, main

OWN, OTHER = pathlib.Path(sys.argv[1]).absolute(), pathlib.Path(os.environ["HEXAD_OTHER"])
NODES = [f"n{n}" for n in range(1, 7)]
ROWS = 2000


class MixedBuilds(ClusterTest):
    def setUp(self):
        self.start()
        self.batches = 0

    def use(self, build):
        """Later subcommands, and the processes that they start, are of this build."""
        self.cluster.hexad = build

    def rocksdb_version(self, node):
        """Of the build that last opened the node's directory."""
        newest = max(self.data(node).glob("OPTIONS-*"), key=lambda path: int(path.name.partition("-")[2]))
        return newest.read_text().partition("rocksdb_version=")[2].split()[0]

    def write(self):
        self.sql("create table if not exists t(a int, b text)")
        self.sql(f"insert into t select a, repeat('x', 500) from generate_series(1, {ROWS}) as a")
        self.batches += 1
        self.hexad("bench", "write", "--seconds", "3", "--ack-log", self.scratch / "acks")

    def check_rows(self, volume="main"):
        self.assertEqual(self.column("select count(*) from t", volume), [self.batches * ROWS])

    def check(self):
        self.check_rows()
        self.assertGreater(self.json("verify", "bench", "--ack-log", self.scratch / "acks")["present"], 0)

    def test_each_opens_the_directories_of_the_other_after_a_stop_and_after_a_crash(self):
        self.write()
        for build, crash in ((OTHER, False), (OWN, False), (OTHER, True), (OWN, True)):
            before = self.rocksdb_version("n1")
            if crash:
                for process in (*NODES, "compute"):
                    self.hexad("kill", process, "--force")
            self.hexad("down")
            self.use(build)
            self.hexad("up")
            self.assertNotEqual(self.rocksdb_version("n1"), before)
            self.assertTrue(list(self.data("n1").glob("*.sst")), "the next build must meet tables too")
            self.wait_until_healthy()
            self.assertEqual([node["id"] for node in self.status()["nodes"] if node["abstains"]], [])
            self.check()
            self.write()

    def test_their_nodes_form_quorums_and_rebuild_each_other(self):
        self.write()
        self.use(OTHER)
        for node in NODES[::2]:  # three of each, so every write quorum has both
            self.hexad("kill", node)
            self.hexad("restart", node)
            self.hexad("status", "--wait")
        self.assertNotEqual(self.rocksdb_version("n1"), self.rocksdb_version("n2"))
        for build, node in ((OTHER, "n1"), (OWN, "n2")):
            self.use(build)
            self.hexad("kill", "compute")
            self.hexad("restart", "compute")
            self.hexad("wipe", node)
            self.wait_until_healthy()
            self.hexad("kill", "az:c")  # the quorum now needs the rebuilt node
            self.check_rows()
            self.write()
            self.hexad("up")
            self.hexad("status", "--wait")
            self.check()

    def test_each_reads_the_files_and_backups_of_the_other(self):
        for name, writer, reader in (("own", OWN, OTHER), ("other", OTHER, OWN)):
            archive, key = self.scratch / name, ("--key-file", self.scratch / f"{name}.key")
            self.switch_to(writer)
            self.write()
            self.hexad("run", f"files-{name}", "--", "sh", "-c", "mkdir d && seq 100000 > d/numbers")
            self.hexad("backup", "start", "main", archive, *key)
            self.hexad("backup", "stop", "main")
            self.switch_to(reader)
            self.hexad("run", f"files-{name}", "--", "sh", "-c", "seq 100000 | cmp - d/numbers")
            self.hexad("restore", archive, "main", "--as", name, *key)
            self.check_rows(name)

    def switch_to(self, build):
        self.hexad("down")
        self.use(build)
        self.hexad("up")

    def test_postgresql_data_of_the_other_release_is_refused_and_stays_intact(self):
        self.switch_to(OTHER)
        self.hexad("postgres")
        self.hexad("postgres", "--stop")
        major = self.hexad("run", "postgres", "--", "cat", "postgres/data/PG_VERSION").split()[0]
        self.switch_to(OWN)
        if pathlib.Path(f"/usr/lib/postgresql/{major}/bin/postgres").exists():
            self.hexad("postgres")  # this machine has kept that version
        else:
            self.assertRegex(self.hexad("postgres", code=FAILED), rf"(?s)postgresql-{major}.*docs/guides/engines.md")
        self.switch_to(OTHER)
        self.hexad("postgres")


if __name__ == "__main__":
    main()
