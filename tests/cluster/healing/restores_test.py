"""Data directories that are restored from a copy, or swapped."""
import shutil

import harness


class Restores(harness.ClusterTest):
    def setUp(self):
        self.start()
        self.sql("create table t(a int); insert into t values (1)")

    def back_up(self, *nodes):
        self.hexad("down")
        for node in nodes:
            shutil.copytree(self.data(node), self.scratch / node)
        self.hexad("up")

    def restore(self, *nodes):
        """Leaves the cluster stopped."""
        self.hexad("down")
        for node in nodes:
            shutil.rmtree(self.data(node))
            (self.scratch / node).rename(self.data(node))

    def quarantines(self):
        return sorted(log.stem for log in self.directory.glob("logs/n*.log")
                      if f"{log.stem} is quarantined" in log.read_text())

    def wait_for_quarantines(self, *nodes):
        self.wait_for(f"{nodes} to be quarantined", lambda: set(nodes) <= set(self.quarantines()))
        self.assertCountEqual(self.quarantines(), nodes)

    def rows(self, volume="main"):
        self.wait_for(f"{volume} to open", lambda: self.attempt("sql", volume, "-c", "select 1").returncode == 0)
        return self.column("select a from t order by a", volume)

    def test_a_commit_on_three_intact_disks_survives_although_they_start_last(self):
        self.hexad("kill", "az:c")
        self.hexad("kill", "n4", "--force")
        shutil.copytree(self.data("n4"), self.scratch / "n4")
        self.hexad("restart", "n4", "--force")
        self.sql("insert into t values (42)")
        self.restore("n4")
        for process in ("n4", "n5", "n6", "compute"):
            self.attempt("restart", process, "--force")
        self.assertEqual(self.quarantines(), [])
        self.hexad("up")
        self.assertEqual(self.rows(), [1, 42])
        self.wait_for_quarantines("n4")
        self.wait_until_healthy()

    def test_a_restored_zone_is_rebuilt(self):
        self.back_up("n5", "n6")
        self.sql("insert into t values (2)")
        self.restore("n5", "n6")
        self.hexad("up")
        self.wait_for_quarantines("n5", "n6")
        self.wait_until_healthy()
        self.hexad("kill", "az:a")
        self.sql("insert into t values (3)")
        self.assertEqual(self.rows(), [1, 2, 3])

    def test_a_clone_on_three_intact_disks_outlives_them(self):
        self.back_up("n4")
        self.hexad("kill", "az:c")
        self.hexad("clone", "main", "copy")
        self.sql("insert into t values (2)", "copy")
        self.restore("n4")
        self.attempt("up")
        for target in ("az:a", "n3"):
            self.wait_until_healthy()
            self.hexad("wipe", target)
        self.assertEqual(self.quarantines(), ["n4"])
        self.assertEqual(self.rows("copy"), [1, 2])

    def test_a_full_restore_goes_back_in_time(self):
        nodes = [f"n{n}" for n in range(1, 7)]
        self.back_up(*nodes)
        self.sql("insert into t values (2)")
        self.restore(*nodes)
        self.hexad("up")
        self.sql("insert into t values (3)")
        self.assertEqual(self.rows(), [1, 3])
        self.assertEqual(self.quarantines(), [])

    def test_without_a_quorum_only_an_unsafe_recovery_uses_old_copies(self):
        nodes = [f"n{n}" for n in range(1, 6)]
        self.back_up(*nodes)
        self.restore(*nodes)
        self.attempt("up")
        self.wait_for_quarantines(*nodes)
        self.lose_disks("n6")
        self.assertRegex(self.hexad("doctor", code=1), "n1 .*quarantined")
        self.assertIn("--unsafe", self.hexad("recover", "--yes", code=harness.REFUSED))
        self.hexad("recover", "--yes", "--unsafe")
        self.assertEqual(self.rows(), [1])
        self.wait_until_healthy()

    def swap(self, first, second):
        self.data(first).rename(self.scratch / "swapped")
        self.data(second).rename(self.data(first))
        (self.scratch / "swapped").rename(self.data(second))

    def test_swapped_directories_are_refused_and_left_intact(self):
        self.hexad("kill", "az:a")
        self.swap("n1", "n2")
        result = self.attempt("up")
        for node in ("n1", "n2"):
            self.assertRegex(result.stdout + result.stderr, f"move it back to {node} and run hexad up")
            self.assertNotEqual(self.node(node)["state"], "up")
        self.swap("n1", "n2")
        self.hexad("up")
        self.wait_until_healthy()
        self.assertEqual(self.quarantines(), [])


if __name__ == "__main__":
    harness.main()
