#!/usr/bin/env python3
"""Every command that deletes data asks its guards (docs/guides/cluster.md, "Deleting data")."""
import concurrent.futures
import json
import shutil

from backup_case import BackupCase
from harness import REFUSED, main
from harness.bucket import Bucket, error


class GuardsTest(BackupCase):
    def volumes(self) -> set[str]:
        return {volume["name"] for volume in self.json("volume", "list")["volumes"]}

    def assert_refused(self, flag: str, *words: object) -> str:
        output = self.hexad(*words, code=REFUSED)
        self.assertIn(f"to override, add {flag}\n", output)
        return output

    def assert_stopped_and_intact(self) -> None:
        self.assertEqual(self.json("down", "--dry-run")["would_stop"], [])
        self.assertTrue(self.data("n1").is_dir())

    def test_a_drop_needs_the_last_commit_in_the_backup(self) -> None:
        self.insert(1)
        self.back_up()
        self.hexad("kill", "runner")
        self.insert(2)
        self.assertIn("--ignore-backup", self.hexad("volume", "drop", "main", "--dry-run"))
        self.assert_refused("--ignore-backup", "volume", "drop", "main", "--force", "--ignore-readers")
        self.assert_refused("--ignore-backup; in either case, add --force", "volume", "drop", "main")
        self.insert(3)  # the refusal has not fenced the writer
        self.hexad("up")
        self.hexad("volume", "drop", "main", "--force")
        self.assertEqual(self.restored_rows("restored"), [1, 2, 3])

    def test_a_forced_drop_loses_no_commit_of_a_busy_writer(self) -> None:
        self.hexad("run", "files", "--", "true")
        self.hexad("backup", "start", "files", self.url, "--every", "10m")
        acknowledged = self.scratch / "acknowledged"
        script = 'i=0; while i=$((i + 1)); echo $i >$i && sync $i; do echo $i >>"$0"; done'
        writer = self.spawn("run", "files", "--", "sh", "-c", script, acknowledged)
        self.wait_for("a commit", acknowledged.exists)
        self.hexad("volume", "drop", "files", "--force")
        writer.communicate()
        self.hexad("restore", self.url, "files")
        last = acknowledged.read_text().split()[-1]
        self.assertEqual(self.output_of(*self.command("run", "files", "--", "cat", last)).strip(), last)

    def test_an_unreachable_store_blocks_a_drop_and_a_wipe(self) -> None:
        bucket = Bucket()
        self.addCleanup(bucket.close)
        self.use_s3(bucket.endpoint)
        self.insert(1)
        self.back_up()
        self.hexad("clone", "main", "other")
        self.back_up("other")
        bucket.outage = error(503, "ServiceUnavailable")
        self.insert(2)
        with concurrent.futures.ThreadPoolExecutor() as pool:  # both wait for the store
            drop = pool.submit(self.assert_refused, "--ignore-backup", "volume", "drop", "main", "--force")
            self.assertIn("--ignore-backup", self.hexad("down", "--wipe", "--dry-run"))
            self.assertIn("may lack the last commits", drop.result())
        bucket.outage = error(403, "AccessDenied")
        refusal = self.assert_refused("--ignore-backup", "down", "--wipe", "--ignore-protection")
        self.assertIn("the backups of other may lack commits too", refusal)
        self.assert_stopped_and_intact()
        self.hexad("up")
        self.assertEqual(self.rows("main"), [1, 2])
        self.hexad("volume", "drop", "main", "--force", "--ignore-backup")
        self.assertEqual(self.volumes(), {"other"})

    def test_a_lost_object_blocks_a_snapshot_and_a_drop(self) -> None:
        self.insert(1)
        self.back_up()
        self.wait_for("the first listing", lambda: self.status()["jobs"][0]["verified_us"])
        self.objects("pages")[0].unlink()
        self.assertIn("an object is missing", self.hexad("backup", "snapshot", "main", "broken", code=1))
        self.assert_refused("--ignore-backup", "volume", "drop", "main", "--force")

    def test_a_wipe_of_a_stopped_cluster_lets_its_backup_catch_up(self) -> None:
        self.insert(1)
        self.back_up()
        self.hexad("kill", "runner")
        self.insert(2)
        self.hexad("down")
        self.replace_cluster()
        self.assertEqual(self.restored_rows("restored"), [1, 2])

    def test_a_wipe_honors_protection_in_any_state(self) -> None:
        self.insert(1)
        self.hexad("volume", "protect", "main")
        self.assert_refused("--ignore-protection", "wipe", "n1,n2,n3,n4", "--force")
        refused = self.attempt("down", "--wipe", "--ignore-backup", "--json")
        self.assertEqual((refused.returncode, json.loads(refused.stdout)["wiped"]), (REFUSED, False))
        self.assert_stopped_and_intact()
        self.assertIn("volume main is protected", self.assert_refused("--ignore-protection", "down", "--wipe"))
        self.hexad("up")
        self.assertEqual(self.rows("main"), [1])
        self.lose_disks("n2", "n3", "n4", "n5", "n6")
        self.assert_refused("--ignore-protection", "down", "--wipe")
        self.assert_stopped_and_intact()
        self.hexad("down", "--wipe", "--ignore-protection")
        self.assertFalse(self.directory.exists())

    def test_a_wipe_without_guards_needs_no_quorum(self) -> None:
        self.hexad("volume", "protect", "main")
        self.hexad("kill", "n1")  # so it keeps the old value
        self.hexad("volume", "unprotect", "main")
        self.lose_disks("n2", "n3", "n4")
        self.hexad("down", "--wipe")
        self.assertFalse(self.directory.exists())

    def test_a_wipe_of_unreadable_disks_needs_the_flags(self) -> None:
        self.hexad("down")
        for node in self.directory.glob("data/*"):
            (node / "CURRENT").write_text("damaged")
        self.assert_refused("--ignore-protection --ignore-backup --ignore-mirror", "down", "--wipe")
        shutil.rmtree(self.directory / "data")
        self.hexad("down", "--wipe")

    def test_a_reader_blocks_a_drop_and_a_reset(self) -> None:
        self.hexad("run", "files", "--", "touch", "file")
        for name in "closed", "killed":
            self.hexad("clone", "files", name)
            (self.scratch / f"{name}-mount").mkdir()
        closed, killed = (self.json("mount", f"{name}@now", self.scratch / f"{name}-mount")["name"]
                          for name in ("closed", "killed"))
        for words in ("volume", "drop", "closed", "--force"), ("clone", "files", "closed", "--reset"):
            self.assertIn(f"umount {closed}", self.assert_refused("--ignore-readers", *words))
        self.assertTrue((self.scratch / "closed-mount" / "file").exists())
        self.hexad("umount", closed)
        self.hexad("volume", "drop", "closed")  # its hold ended with it

        self.hexad("kill", killed)  # now only the nodes know it, like any other program
        self.hexad("umount", self.scratch / "killed-mount")
        self.assertIn("it is read by mount", self.assert_refused("--ignore-readers", "volume", "drop", "killed"))
        self.hexad("clone", "files", "killed", "--reset", "--ignore-readers")

    def test_a_snapshot_mount_keeps_a_branch(self) -> None:
        self.hexad("redis", "shop")
        self.hexad("clone", "shop", "read")
        (self.scratch / "mount").mkdir()
        mount = self.json("mount", "read@now", self.scratch / "mount")["name"]
        self.hexad("clone", "shop", "read", "--if-missing", "--expire", "1s")
        self.hexad("clone", "shop", "unread", "--expire", "6s")  # at least one pass later
        self.wait_for("an expiry", lambda: "unread" not in self.volumes())
        self.assertIn("read", self.volumes())
        self.hexad("umount", mount)
        self.wait_for("its expiry", lambda: "read" not in self.volumes())


if __name__ == "__main__":
    main()
