#!/usr/bin/env python3
"""Several histories of one name in an archive, idle periods, and what only an explicit option deletes."""
import time

from backup_case import BackupCase
from harness import REFUSED, main
from harness.case import now


class HistoriesTest(BackupCase):
    def provision(self):
        self.replace_cluster()
        self.hexad("volume", "create", "shop")

    def test_only_a_restored_volume_continues_a_history(self):
        self.hexad("volume", "create", "shop")
        self.insert(1, "shop")
        first = self.back_up("shop")
        self.replace_cluster()
        self.assertIn(f"restoring series {first} of shop (cluster ", self.hexad("restore", self.url, "shop"))
        self.insert(2, "shop")
        self.assertNotIn("warning", self.hexad("backup", "start", "shop", self.url))
        second = self.series()[-1]
        self.assertEqual(second["restored_from"], first)
        self.assertNotEqual(second["cluster"], self.series()[0]["cluster"])
        self.assertEqual(self.restored_rows("copy", volume="shop"), [1, 2])

        self.provision()
        self.assertIn("another history of shop", self.hexad("backup", "start", "shop", self.url))
        self.assertIn(second["id"], self.hexad("restore", self.url, "shop", "--as", "copy", code=REFUSED))
        self.insert(3, "shop")
        in_third = now()
        self.insert(4, "shop")
        self.hexad("backup", "snapshot", "shop", "stored")
        self.assertIn(first, self.hexad("restore", self.url, "shop", "--as", "copy", "--at", in_third, code=REFUSED))
        self.assertEqual(self.restored_rows("copy", "--series", second["id"], volume="shop"), [1, 2])

    def test_a_history_without_its_image_is_not_passed_over(self):
        self.insert(1)
        production = self.back_up()
        self.replace_cluster()
        for index in self.objects("image"):
            index.unlink()
        self.back_up()
        self.assertIn(f"{production} (no complete image)",
                      self.hexad("restore", self.url, "main", "--as", "copy", code=REFUSED))

    def test_a_lost_end_of_the_log_is_noticed_without_the_cluster(self):
        self.insert(1)
        self.back_up("main", "--keep", "8s")
        self.insert(2)
        self.hexad("backup", "snapshot", "main", "stored")
        self.hexad("backup", "forget", "main", "stored")
        idle = now()
        self.wait_for("a later time", lambda: (self.series()[0]["idle_until"] or "") > idle)
        self.hexad("backup", "stop", "main")
        for lost in self.objects("log")[-1], *self.url.glob("*/*/catalog"):
            lost.unlink()
        self.assertIn("lost the log after", self.hexad("restore", self.url, "main", "--dry-run"))
        self.assertIn("lost the log after", self.hexad("backup", "verify", self.url, code=1))

    def test_a_backup_continues_a_series_without_the_objects_that_older_releases_lack(self):
        self.insert(1)
        series = self.back_up()
        self.hexad("down")
        for hint in *self.url.glob("*/*/info"), *self.url.glob("*/*/catalog"):
            hint.unlink()
        self.hexad("up")
        self.insert(2)
        self.hexad("backup", "snapshot", "main", "stored")
        self.assertEqual([(one["id"], len(one["ranges"])) for one in self.series()], [(series, 1)])
        self.assertEqual(self.restored_rows("copy"), [1, 2])

    def test_an_idle_period_restores_also_without_the_cluster(self):
        self.insert(1)
        self.back_up("main", "--keep", "8s")
        idle = now()
        self.wait_for("a later time", lambda: (self.series()[0]["idle_until"] or "") > idle)
        self.replace_cluster()
        self.assertEqual(self.restored_rows("copy", "--at", idle), [1])

    def test_a_repeated_start_creates_no_archive_on_an_empty_mount_point(self):
        self.back_up()
        self.url.rename(self.scratch / "disk")
        self.url.mkdir()
        self.assertIn("mount its disk", self.hexad("backup", "start", "main", self.url, code=1))
        self.assertEqual(list(self.url.iterdir()), [])

    def test_a_key_from_a_pipe_and_an_archive_inside_another(self):
        self.hexad("volume", "create", "shop")
        self.back_up()
        self.output_of("sh", "-c", 'cat "$0" | "$@" --key-file /dev/stdin', self.key,
                       *self.command("backup", "start", "shop", self.url / "eu"))
        self.hexad("restart", "runner")
        self.hexad("backup", "snapshot", "shop", "piped")
        self.assertEqual([one["volume"] for one in self.json("backup", "verify", self.url)["series"]], ["main"])

    def test_older_than_deletes_stopped_series_and_old_snapshots(self):
        self.insert(1)
        stopped = self.back_up()
        self.hexad("backup", "stop", "main")
        running = self.back_up("main", "--keep", "4s")
        self.hexad("backup", "snapshot", "main", "old")
        time.sleep(9)
        self.hexad("backup", "snapshot", "main", "current")  # of the same commit
        expire = "backup", "expire", self.url, "--older-than", "8s"
        refusal = self.hexad(*expire, code=REFUSED)
        planned = self.json(*expire, "--dry-run")
        self.assertEqual([one["id"] for one in planned["series"]], [stopped])
        self.assertEqual(len(self.series()), 2)
        self.follow_advice(refusal)
        (left,) = self.series()
        self.assertEqual((left["id"], [one["name"] for one in left["snapshots"]]), (running, ["current"]))

    def test_small_log_objects_are_merged(self):
        self.insert(0)
        self.back_up("main", "--keep", "40s")
        for value in range(1, 41):
            stored = self.objects("log")
            self.insert(value)
            self.wait_for("an object with the row", lambda stored=stored: self.objects("log") != stored)
        self.assertGreaterEqual(self.json("backup", "expire", "main")["series"][0]["log_objects"], 8)
        self.hexad("backup", "stop", "main")
        self.hexad("backup", "verify", self.url)
        self.assertEqual(self.restored_rows("copy"), list(range(41)))


if __name__ == "__main__":
    main()
