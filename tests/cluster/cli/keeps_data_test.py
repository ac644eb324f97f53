"""Benchmarks and other ordinary commands leave a user's volumes and files alone, unless they get --force."""
import subprocess

import harness
from harness import FAILED, REFUSED, USAGE

WRITE = ("bench", "write", "--seconds", "1", "--rate", "50", "--pages", "8")
HOLDS_DATA = "holds data that a benchmark would destroy"


class KeepsDataTest(harness.ClusterTest):
    def setUp(self):
        self.start()

    def epoch(self, volume):
        return self.cluster.volume(volume)["epoch"]

    def make_database(self, volume):
        self.hexad("volume", "create", volume)
        self.sql("create table t(a int); insert into t values (4711)", volume)

    def test_a_database_is_neither_fenced_nor_overwritten_nor_dropped(self):
        commands = {"shop": (*WRITE, "--volume", "shop"), "bench": ("demo",),
                    "bench-overwrites": ("bench", "overwrites"), "bench-scrub": ("bench", "scrub"),
                    "bench-read": ("bench", "read"),
                    "bench-replica-lag": ("bench", "replica-lag"), "deep-clone-2": ("bench", "time-travel")}
        for volume in commands:
            self.make_database(volume)
        self.hexad("restart", "compute")  # no volume has a writer now
        pid = self.node("n1")["pid"]
        for volume, words in commands.items():
            epoch = self.epoch(volume)
            self.assertIn(f"volume {volume} {HOLDS_DATA}", self.hexad(*words, code=REFUSED))
            self.assertEqual(self.epoch(volume), epoch, volume)
            self.assertEqual(self.column("select a from t", volume), [4711])
        self.assertEqual(self.node("n1")["pid"], pid)
        self.assertIn("holds an SQL database", self.hexad("page", "shop", "1", "--write", "x", code=REFUSED))
        self.hexad("page", "shop", "9", "--write", "x", "--force")

        drop = "volume", "drop", "deep-clone-2", "--force"
        self.assertEqual(self.json(*drop, "--if-exists")["dropped"], "deep-clone-2")
        self.assertIsNone(self.json(*drop, "--if-exists")["dropped"])
        self.assertIsNone(self.json(*drop, "--if-exists", "--dry-run")["would_drop"])
        self.assertIn("nothing to drop", self.hexad(*drop, "--if-exists"))
        self.assertIn("there is no volume", self.hexad(*drop, code=1))
        self.make_database("time-travel-10-clone-6")
        self.assertIn(HOLDS_DATA, self.hexad("bench", "time-travel", "--log-mb", "1,10", code=REFUSED))
        self.hexad(*commands["shop"], "--force")

    def test_a_writer_that_only_the_nodes_know_of_is_not_fenced(self):
        self.hexad("volume", "create", "bench-overwrites")
        self.sql("select 1", "bench-overwrites")  # the compute opens it, and writes nothing
        for words in ((*WRITE, "--volume", "bench-overwrites"), ("bench", "overwrites")):
            self.assertIn("has a writer", self.hexad(*words, code=REFUSED))
        self.assertEqual(self.cluster.volume("bench-overwrites")["writer"], "compute")

    def test_a_running_benchmark_survives_a_change_of_retention_and_a_killed_one_is_succeeded(self):
        acks = self.scratch / "acks"
        bench = self.start_child(self.command("bench", "write", "--seconds", "600", "--rate", "50", "--pages", "8",
                                              "--ack-log", acks), stdout=subprocess.DEVNULL)
        self.wait_for("a commit", lambda: acks.exists() and acks.stat().st_size)
        epoch = self.epoch("bench")
        self.assertIn("another writer", self.hexad("volume", "retain", "bench", "--retention", "2h", code=FAILED))
        self.assertIn("another bench runs here", self.hexad("demo", code=FAILED))
        self.assertIsNone(bench.poll())
        self.assertEqual(self.epoch("bench"), epoch)
        bench.kill()
        bench.wait()
        self.hexad(*WRITE, "--record-bytes", "77")
        self.hexad(*WRITE, "--record-bytes", "4096")

    def test_only_the_pages_of_benchmarks_are_overwritten(self):
        lag = self.json("bench", "replica-lag", "--replicas", "1", "--rates", "10, 20\n30", "--seconds", "0.4")
        self.assertEqual([row["rate"] for row in lag["rates"]], [10, 20, 30])
        self.hexad(*WRITE, "--volume", "bench-replica-lag")
        self.hexad(*WRITE, "--record-bytes", "2000")  # as bench time-travel fills a new volume
        # The compute writes a clone. Once it is down, only the pages tell.
        edits = {"leftover": {0: "after", 300: "q" * 4000}, "marked": {1: "after"}, "far": {4000: "mine"}}
        for clone, pages in edits.items():
            self.hexad("clone", "bench", clone)
            for page, text in pages.items():
                self.hexad("page", clone, page, "--write", text)
        self.hexad("clone", "main", "sparse")
        self.hexad("page", "sparse", "100001", "--write", "mine")
        self.assertIn("has a writer, the compute", self.hexad(*WRITE, "--volume", "leftover", code=REFUSED))
        self.hexad("kill", "compute", "--force")
        self.hexad(*WRITE, "--volume", "leftover")
        for clone, page in (("marked", 1), ("far", 4000), ("sparse", 0)):
            self.assertIn(f"page {page} ", self.hexad(*WRITE, "--volume", clone, code=REFUSED))

    def test_a_retention_needs_a_unit(self):
        before = self.json("volume", "retain", "main")
        for words in (("retain", "main"), ("create", "new")):
            for option in ("--retention-log=8", "--retention-log=0", "--retention-log=1048575", "--retention=0"):
                self.assertIn("needs a unit", self.hexad("volume", *words, option, code=USAGE))
        self.assertEqual(self.json("volume", "retain", "main"), before)
        for text, size in (("1048576", 1 << 20), ("8KiB", 8192)):
            retained = self.json("volume", "retain", "main", "--retention-log", text)
            self.assertEqual(retained["retention_log_bytes"], size)

    def test_output_replaces_only_a_file_of_its_kind(self):
        file = self.scratch / "precious"
        for text in ("my notes\n", "0123456789abcdef" * 4):
            file.write_text(text)
            for words in ((*WRITE, "--html"), ("bench", "sweep", "--html"), ("history", "main", "--svg"),
                          (*WRITE, "--ack-log")):
                self.hexad(*words, file, code=USAGE)
                self.assertEqual(file.read_text(), text)
        for words in ((*WRITE, "--html", self.scratch / "report"), ("history", "main", "--svg", self.scratch / "tree")):
            self.hexad(*words)
            self.hexad(*words)

    def test_a_certificate_replaces_only_the_same_client_s(self):
        def cert(name, out, code=0):
            harness.check(self.cluster.hexad, "--dir", hosts, "cert", "reader", name, "--out", out, code=code)

        hosts = self.scratch / "hosts"
        harness.check(self.cluster.hexad, "--dir", hosts, "init", "--hosts", "127.0.0.1,127.0.0.2,127.0.0.3")
        cert("app", self.scratch / "app")
        cert("app", self.scratch / "app")
        for out in (self.scratch / "app", hosts / "admin"):
            key = (out / "tls.key").read_text()
            cert("other", out, code=REFUSED)
            self.assertEqual((out / "tls.key").read_text(), key)


if __name__ == "__main__":
    harness.main()
