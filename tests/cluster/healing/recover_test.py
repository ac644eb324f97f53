"""`hexad recover` brings back each volume that can come back, and reports the rest."""
import re
import shutil

import harness
from harness.metrics import scrape


class Recover(harness.ClusterTest):
    def start_with_row(self):
        self.start()
        self.sql("create table t(a int); insert into t values (1)")

    def break_nodes(self, *nodes):
        """The nodes lose their disks, and cannot start on what is left."""
        self.lose_disks(*nodes)
        for node in nodes:
            self.data(node).symlink_to(self.scratch / "unplugged" / node)

    def expire(self, name):
        """Waits until a GC floor of n1 has reached the volume's last commit."""
        vdl = next(volume["vdl"] for volume in self.status()["volumes"] if volume["name"] == name)
        address = self.node("n1")["metrics"]

        def floors():
            return map(float, re.findall(r"^hexad_node_gc_floor.* (\S+)$", scrape(address), re.MULTILINE))

        self.wait_for("the history to be collected", lambda: vdl in floors())

    def test_a_writer_that_knows_more_than_the_survivors_makes_it_unsafe(self):
        self.start_with_row()
        self.hexad("kill", "az:c")
        self.hexad("kill", "n4", "--force")
        shutil.copytree(self.data("n4"), self.scratch / "n4")
        self.hexad("restart", "n4", "--force")
        self.sql("insert into t values (2)")
        self.lose_disks("n1", "n2", "n3", "n4")
        shutil.move(self.scratch / "n4", self.data("n4"))
        for node in "n4", "n5", "n6":
            self.hexad("restart", node, "--force")
        self.assertIn("is LOST", self.hexad("recover", "--yes", code=harness.REFUSED))
        self.hexad("recover", "--yes", "--unsafe")
        self.assertEqual(self.column("select a from t"), [1])

    def test_an_expired_volume_with_idle_pgs_survives_on_one_restarted_disk(self):
        self.start()
        self.hexad("volume", "create", "v", "--pages-per-pg", "16", "--retention", "1s")
        self.sql("create table t(a int); create table b(x bytea); insert into b values (randomblob(100000))", "v")
        for value in range(3):  # only in the first PG, and the last one after the other PG's sweeps
            self.sql(f"insert into t values ({value})", "v")
            self.expire("v")
        self.hexad("down")
        for node in "n2", "n3", "n4", "n5", "n6":
            shutil.rmtree(self.data(node))
        self.hexad("restart", "n1", "--force")
        self.hexad("recover", "--yes", "--unsafe")
        self.assertEqual(self.column("select a from t order by a", "v"), [0, 1, 2])

    def test_spares_take_the_places_and_votes_of_nodes_that_cannot_start(self):
        self.start_with_row()
        self.break_nodes("n2", "n4", "n6")
        text = self.hexad("recover", "--yes", code=1)
        self.assertIn("n2 (AZ a), n4 (AZ b), n6 (AZ c) cannot start", text)
        self.assertIn("node add", text)
        self.hexad("node", "add", "n7", "--az", "a")
        self.assertIn("n7 takes the vote of n2", self.hexad("recover", "--yes"))
        self.sql("insert into t values (2)")
        self.hexad("node", "remove", "n2")
        for node in "n4", "n6":
            self.data(node).unlink()
        self.hexad("up")
        self.wait_until_healthy()
        self.assertEqual(self.column("select a from t order by a"), [1, 2])

    def test_a_corrupt_table_costs_only_some_pages_of_its_volume(self):
        self.start_with_row()
        self.hexad("volume", "create", "scratch")
        self.sql("create table t(b bytea)", "scratch")
        for _ in range(12):
            self.sql("insert into t select randomblob(100000) from generate_series(1, 20)", "scratch")

        def page_table():
            self.hexad("restart", "n1")  # flushes its memtables
            tables = [table for table in self.data("n1").glob("*.sst") if table.stat().st_size > 30_000]
            return next((table for table in tables if b"namepages" in table.read_bytes()), None)

        table = self.wait_for("a table of pages", page_table)
        self.hexad("down")
        with table.open("r+b") as file:
            file.seek(table.stat().st_size // 2)
            file.write(b"XXXX")
        for node in "n2", "n3", "n4", "n5", "n6":
            shutil.rmtree(self.data(node))
        self.hexad("restart", "n1", "--force")
        self.assertIn("of volume scratch; the list is in", self.hexad("recover", "--yes", "--unsafe"))
        self.assertEqual(self.column("select a from t"), [1])
        self.hexad("volume", "drop", "scratch")

    def test_only_an_unsafe_recovery_uses_quarantined_disks(self):
        self.start_with_row()
        self.hexad("down")
        shutil.copytree(self.data("n1"), self.scratch / "n1")
        self.hexad("up")
        self.sql("insert into t values (2)")
        self.hexad("down")
        for node in "n1", "n4", "n5", "n6":
            shutil.rmtree(self.data(node))
        shutil.move(self.scratch / "n1", self.data("n1"))
        for node in "n2", "n3", "n1":
            self.hexad("restart", node, "--force")
        self.assertIn("Survive: n1 (quarantined)", self.hexad("recover", "--yes", code=harness.REFUSED))
        self.hexad("recover", "--yes", "--unsafe")
        self.assertEqual(self.column("select a from t order by a"), [1, 2])
        self.wait_until_healthy()


if __name__ == "__main__":
    harness.main()
