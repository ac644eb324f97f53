"""An unhealthy copy is reported, adds no fault tolerance, and is rebuilt."""
import shutil

import harness


class Copies(harness.ClusterTest):
    def unhealthy(self):
        return {(copy["volume"], copy["node"], copy["state"]) for copy in self.status()["unhealthy_copies"]}

    def test_a_closed_volume_reaches_the_zone_that_missed_it(self):
        self.start()
        self.hexad("kill", "az:c")
        self.hexad("volume", "create", "v")
        self.sql("create table t (a int); insert into t values (42)", "v")
        self.hexad("kill", "compute")  # so that nothing rebuilds yet
        self.hexad("restart", "az:c")
        self.assertEqual(self.can_lose(), 0)
        self.assertLessEqual({("v", "n5", "missing"), ("v", "n6", "missing")}, self.unhealthy())
        self.hexad("up")
        self.wait_until_healthy()
        self.assertIsNone(self.cluster.volume("v")["writer"])
        self.lose_disks("n1", "n2")
        self.sql("insert into t values (43)", "v")
        self.assertEqual(self.column("select a from t order by a", "v"), [42, 43])

    def test_a_clone_of_a_dropped_parent_reaches_the_zone_that_missed_both(self):
        self.start()
        self.hexad("kill", "az:c")
        self.hexad("volume", "create", "parent")
        self.sql("create table t (a int); insert into t values (1)", "parent")
        self.hexad("clone", "parent", "child")
        self.hexad("restart", "compute")
        self.hexad("volume", "drop", "parent", "--force")
        self.hexad("up")
        self.sql("insert into t values (2)", "child")
        self.hexad("kill", "az:a")  # the guard waits for the rebuild
        self.sql("insert into t values (3)", "child")
        self.assertEqual(self.column("select a from t order by a", "child"), [1, 2, 3])

    def test_a_zone_is_not_wiped_while_another_is_cut_off(self):
        self.start("--faults")
        self.sql("create table t (a int)")
        self.hexad("cut", "az:c", "az:a,az:b,compute")
        self.sql("insert into t values (1)")
        self.assertIn("volume main", self.hexad("wipe", "az:a", "--no-wait", code=harness.REFUSED))
        cut_off = {("main", "n5", "cut off"), ("main", "n6", "cut off")}
        self.wait_for("the partition to be noticed", lambda: self.unhealthy() == cut_off)
        self.assertEqual(self.can_lose(), 0)
        self.hexad("kill", "n1", code=harness.REFUSED)
        self.assertIn("n5's copy of main is cut off", self.hexad("doctor", code=1))
        self.hexad("heal")
        self.hexad("doctor")
        self.hexad("wipe", "az:a")
        self.assertEqual(self.column("select a from t"), [1])

    def flushed_page_tables(self):
        self.hexad("restart", "n1")
        tables = [table for table in self.data("n1").glob("*.sst") if table.stat().st_size > 30_000]
        return [table for table in tables if b"namepages" in table.read_bytes()]  # the column family's name

    def test_a_corrupt_block_is_reported_and_a_wipe_removes_it(self):
        self.start()
        self.sql("create table t (b bytea)")
        for _ in range(12):
            self.sql("insert into t select randomblob(100000) from generate_series(1, 20)")
        table = self.wait_for("n1 to store pages", self.flushed_page_tables)[0]
        self.hexad("kill", "n1")
        with open(table, "r+b") as file:
            for offset in range(2_000, table.stat().st_size // 2, 10_000):
                file.seek(offset)
                file.write(b"XXXX")
        self.hexad("up")
        self.wait_for("doctor to offer a wipe", lambda: "wipe n1" in self.attempt("doctor").stdout)
        self.wait_for("five healthy copies", lambda: self.can_lose() == 1)
        self.assertIn("n1's copy of main is damaged", self.hexad("doctor", code=1))
        self.hexad("wipe", "n1")
        self.hexad("doctor")
        self.hexad("verify", "main")

    def test_a_running_node_without_its_directory_does_not_count(self):
        self.start()
        self.wait_until_healthy()
        shutil.rmtree(self.data("n3"))
        self.assertEqual(self.can_lose(), 1)
        self.assertIn("n3 is running, but its data directory was deleted", self.hexad("doctor", code=1))
        self.hexad("kill", "az:a", code=harness.REFUSED)
        self.hexad("wipe", "n3")
        self.hexad("doctor")


if __name__ == "__main__":
    harness.main()
