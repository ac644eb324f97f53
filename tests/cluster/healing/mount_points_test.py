"""A node's directory may be a file system of its own, of limited size."""
import concurrent.futures
import os
import shutil

import harness

RESERVE = 32 << 20  # a node refuses log below this, and pages below a quarter of it


class MountPoints(harness.ClusterTest):
    def mount_new_disk(self, node, size="300m"):
        self.mount_tmpfs(self.data(node), size)
        (self.data(node) / "lost+found").mkdir()

    def leave_room(self, node, room):
        """Fills the node's disk with a file, and returns that."""
        ballast = self.data(node) / "lost+found" / "ballast"
        ballast.write_bytes(bytes(shutil.disk_usage(self.data(node)).free - RESERVE - room))
        return ballast

    def test_every_subcommand_leaves_the_mount_point_in_place(self):
        self.start()
        self.mount_new_disk("n7")
        self.hexad("node", "add", "n7", "--az", "c")
        self.hexad("node", "remove", "n7")
        self.assertEqual(os.listdir(self.data("n7")), ["lost+found"])

        self.hexad("down", "--wipe")
        self.mount_new_disk("n2")
        self.hexad("up")
        self.sql("create table t(a int); insert into t values (1)")
        self.hexad("wipe", "n2")

        self.hexad("kill", "n2")
        self.lose_disks("n4", "n6")
        self.assertNotIn("left out", self.hexad("recover", "--yes"))
        self.assertTrue((self.data("n2") / "HEXAD.old" / "CURRENT").exists())
        self.assertEqual(self.column("select a from t"), [1])
        self.hexad("down", "--wipe")
        self.assertEqual(os.listdir(self.data("n2")), ["lost+found"])

    def test_a_full_disk_is_reported_and_avoided_before_any_write_fails(self):
        self.start()
        self.mount_new_disk("n7", "30m")
        self.hexad("node", "add", "n7", "--az", "c")
        self.assertIn("n7 cannot write", self.hexad("doctor", code=1))
        for volume in "a", "b", "c", "d":
            self.hexad("volume", "create", volume)
        self.hexad("node", "remove", "n7")  # refused if it has a segment

    def test_the_vote_goes_to_the_spare_that_has_room(self):
        self.start()
        self.sql("create table t(b bytea); insert into t select randomblob(100000) from generate_series(1, 30)")
        self.mount_new_disk("n7", "100m")
        for spare in "n7", "n8":
            self.hexad("node", "add", spare, "--az", "c")
        self.leave_room("n7", 1 << 20)
        self.hexad("kill", "n6")
        self.hexad("replace", "n6")
        self.assertEqual(self.node("n8")["seat"], "n6")

    def test_replace_names_a_spare_that_is_too_small_or_fills_up(self):
        self.start("--fill-rate", "1")
        self.sql("create table t(b bytea); insert into t select randomblob(100000) from generate_series(1, 60)")
        self.mount_new_disk("n7", "100m")
        self.hexad("node", "add", "n7", "--az", "c")
        self.hexad("kill", "n6")
        ballast = self.leave_room("n7", 3 << 20)
        self.assertRegex(self.hexad("replace", "n6", code=harness.REFUSED), r"n7 has only \d+ kB free[^$]*node add")

        ballast.unlink()
        used = self.node("n7")["disk_bytes"]
        with concurrent.futures.ThreadPoolExecutor() as pool:
            replace = pool.submit(self.hexad, "replace", "n6", code=harness.REFUSED)
            self.wait_for("the rebuild to begin", lambda: self.node("n7")["disk_bytes"] > used + 500_000)
            self.leave_room("n7", RESERVE // 5 - RESERVE)
            self.assertRegex(replace.result(), r"not enough disk space[^$]*n7('s disk| has only)[^$]*node add")

        ballast.unlink()
        self.wait_until_healthy()


if __name__ == "__main__":
    harness.main(private_mounts=True)
