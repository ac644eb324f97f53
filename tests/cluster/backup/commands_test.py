#!/usr/bin/env python3
"""Every backup subcommand once, with the built-in database and a directory (docs/guides/backup.md)."""
from backup_case import BackupCase
from harness import REFUSED, USAGE, main
from harness.case import now


class CommandsTest(BackupCase):
    def test_back_up_delete_the_cluster_and_restore(self):
        self.insert(1)
        self.assertIn("--key-file", self.run_without_key("backup", "start", "main", self.url))
        self.assertIn("there is no volume", self.hexad("backup", "start", "absent", self.url, code=1))
        self.assertIn("from 100ms to 10m", self.hexad("backup", "start", "main", self.url, "--every", "0s", code=USAGE))
        self.assertIn("deleted with the cluster",
                      self.hexad("backup", "start", "main", self.directory / "a", code=USAGE))
        self.assertFalse(self.key.exists())

        started = self.hexad("backup", "start", "main", self.url, "--keep", "30d")
        self.assertIn("backup.key created. Keep a copy", started)
        self.assertIn("2,592,000 objects a month", started)
        (series,) = self.series()
        self.assertEqual(series["images"], 1)
        changed = self.json("backup", "start", "main", self.url, "--every", "100ms")
        self.assertEqual((changed["series"], changed["every_ms"], changed["keep_ms"]),
                         (series["id"], 100, 30 * 86_400_000))
        self.assertIn("backup stop main", self.hexad("backup", "start", "main", self.scratch / "other", code=REFUSED))

        self.insert(2)
        self.hexad("backup", "snapshot", "main", "two")
        self.hexad("backup", "snapshot", "main", "two", code=REFUSED)
        self.hexad("backup", "snapshot", "main", "123", code=USAGE)
        self.check_rekey()
        self.insert(3)
        three = now()
        self.insert(4)
        self.assertIn("a lifecycle rule destroys it", self.hexad("backup", "stop", "main"))
        self.assertIn("no running backup", self.hexad("backup", "snapshot", "main", "late", code=1))

        self.hexad("down", "--wipe")
        self.assertIn("snapshot two at", self.hexad("backup", "list", self.url))
        self.assertIn("intact", self.hexad("backup", "verify", self.url))
        planned = self.json("restore", self.url, "main", "--at", "two", "--dry-run")
        self.assertEqual(planned["series"], series["id"])
        self.assertGreater(planned["image_bytes"], 0)
        self.hexad("up")
        self.assertIn("--as NAME", self.hexad("restore", self.url, "main", code=REFUSED))
        self.assertEqual(self.restored_rows("newest"), [1, 2, 3, 4])
        self.assertEqual(self.restored_rows("three", "--at", three), [1, 2, 3])
        self.assertEqual(self.restored_rows("two", "--at", "two"), [1, 2])
        self.check_deletion(series["id"])

    def run_without_key(self, *words):
        result = self.run_program("env", "-u", "HEXAD_BACKUP_KEY_FILE", *self.command(*words))
        self.assertEqual(result.returncode, USAGE, result.stderr)
        return result.stderr

    def check_rekey(self):
        self.assertEqual(self.json("backup", "rekey", "main", "new.key")["backups"], ["main"])
        self.assertIn("--key-file", self.hexad("backup", "list", self.url, code=1))
        self.key.unlink()
        self.environment["HEXAD_BACKUP_KEY_FILE"] = "new.key"
        self.hexad("restart", "runner")
        self.hexad("backup", "snapshot", "main", "rekeyed")

    def check_deletion(self, series):
        self.hexad("backup", "forget", self.url, "two")
        self.assertEqual([one["name"] for one in self.series()[0]["snapshots"]], ["rekeyed"])
        self.hexad("restore", self.url, "main", "--as", "gone", "--at", "two", code=1)
        self.assertIn("--keep is required", self.hexad("backup", "expire", self.url, code=USAGE))
        self.assertIn("would delete 1 image",
                      self.hexad("backup", "expire", self.url, "--delete-series", series, "--dry-run"))
        refusal = self.hexad("backup", "expire", self.url, "--delete-series", series, code=REFUSED)
        self.assertEqual(self.series()[0]["images"], 1)
        self.follow_advice(refusal)
        self.assertEqual(self.series(), [])


if __name__ == "__main__":
    main()
