"""Whatever reads "now" has the last acknowledged commit of a writer that died, or refuses."""
import re

from backup_case import BackupCase
from harness import main
from harness.case import now

ALL_NODES = "az:a,az:b,az:c"


class LastCommitTest(BackupCase):
    def setUp(self):
        super().setUp()
        self.hexad("volume", "create", "shop")
        self.insert(1, "shop")

    def cut_power(self, *writers):
        """The nodes die first, so that they cannot store the VDL. The compute opens only `main` afterwards."""
        self.hexad("kill", ",".join((ALL_NODES, "compute", *writers)), "--force")
        self.hexad("up")

    def commit_and_cut_power(self):
        """Returns the commit's LSN."""
        self.insert(2, "shop")
        lsn = self.cluster.volume("shop")["vdl"]
        self.cut_power()
        return lsn

    def read_point(self, target="shop"):
        return self.json("page", target, 0)["read_point"]

    def epoch(self):
        return self.cluster.volume("shop")["epoch"]

    def test_each_reader_has_the_last_commit_with_four_nodes_and_fences_nobody(self):
        lsn = self.commit_and_cut_power()
        epoch = self.epoch()
        self.assertEqual(self.read_point(), lsn)
        self.hexad("kill", "az:c")
        self.assertEqual(self.read_point(), lsn)
        for name, options in ("now", ()), ("by_time", ("--at", now())), ("by_lsn", ("--at", lsn)):
            self.hexad("clone", "shop", name, *options)
            self.assertEqual(self.rows(name), [1, 2], name)
        self.back_up("shop")
        self.hexad("backup", "stop", "shop")
        self.assertEqual(self.restored_rows("restored", volume="shop"), [1, 2])
        self.assertEqual(self.epoch(), epoch)

    def test_three_nodes_refuse_and_name_an_older_state(self):
        lsn = self.commit_and_cut_power()
        self.hexad("kill", "az:c,n4", "--force")
        refusal = self.hexad("page", "shop", 0, code=1)
        older = int(re.search(r"--at (\d+)", refusal)[1])
        self.assertLess(older, lsn)
        self.assertEqual(self.read_point(f"shop@{older}"), older)
        self.hexad("history", "shop")
        self.hexad("up")
        self.assertEqual(self.read_point(), lsn)

    def test_a_backup_does_not_start_with_three_nodes_and_has_the_last_commit_with_four(self):
        self.insert(2, "shop")
        self.hexad("kill", f"{ALL_NODES},compute", "--force")
        self.hexad("restart", "n1,n2,n3")
        self.assertIn("may have acknowledged commits", self.hexad("backup", "start", "shop", self.url, code=1))
        self.hexad("restart", "n4")
        self.back_up("shop")
        self.hexad("backup", "stop", "shop")
        self.hexad("up")
        self.assertEqual(self.restored_rows("restored", volume="shop"), [1, 2])

    def test_a_running_backup_stores_the_last_commit_of_a_killed_writer(self):
        self.back_up("shop")
        self.hexad("pause", "runner")
        self.commit_and_cut_power()  # this also resumes the runner
        self.hexad("backup", "snapshot", "shop", "last")
        self.assertEqual(self.restored_rows("restored", "--at", "last", volume="shop"), [1, 2])

    def test_a_clone_finishes_an_interrupted_recovery(self):
        self.commit_and_cut_power()
        self.hexad("kill", "az:c,n4", "--force")
        self.assertEqual(self.rows("shop"), [1, 2])  # read-only: the recovery has sealed three nodes
        self.cut_power()
        self.hexad("clone", "shop", "copy")
        self.assertEqual(self.rows("copy"), [1, 2])

    def test_a_snapshot_mount_has_the_last_synced_file(self):
        self.hexad("volume", "create", "files", "--page-size", "8192")
        live, past = self.scratch / "live", self.scratch / "past"
        live.mkdir()
        past.mkdir()
        self.hexad("mount", "files", live)
        for name in "first", "last":
            (live / name).write_text(name)
            self.output_of("sync", live / name)
        self.cut_power("files")
        self.output_of("fusermount3", "-uz", live)
        self.hexad("mount", "files@now", past)
        self.assertEqual((past / "last").read_text(), "last")


if __name__ == "__main__":
    main(private_mounts=True)
