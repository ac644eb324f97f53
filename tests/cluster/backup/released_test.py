#!/usr/bin/env python3
"""Every version must restore the archives in released/. Never change one: add another for a new format."""
import tarfile

from backup_case import HERE, BackupCase
from harness import main

MADE_UP_KEY = "0123456789abcdef" * 4


class ReleasedTest(BackupCase):
    def test_format_1(self):
        """Volume main: row 1, the first image, row 2, snapshot `two`, row 3, a backtrack to `two`, row 4.
        Volume cache: Redis with a password; one key is in the image, and one in the log."""
        with tarfile.open(HERE / "released" / "format-1.tar.xz") as archive:
            archive.extractall(self.url)
        self.key.write_text(MADE_UP_KEY)
        self.assertIn("is kept", self.hexad("backup", "expire", self.url, "--older-than", "1s", "--force"))
        self.assertIn("compared 1 image", self.hexad("backup", "verify", self.url))
        self.assertEqual(self.restored_rows("newest"), [1, 2, 4])
        self.assertEqual(self.restored_rows("two", "--at", "two"), [1, 2])
        self.assertEqual(self.restored_rows("undone", "--at", "2026-12-29T13:28:07.312474Z"), [1, 2, 3])
        self.assertEqual(self.json("restore", self.url, "cache")["engine"], "redis")
        port = self.json("redis", "cache")["address"].rpartition(":")[2]
        self.assertEqual(self.output_of("redis-cli", "-e", "-h", "127.0.0.1", "-p", port, "--no-auth-warning",
                                        "-a", "made-up-password", "mget", "image", "log").split(), ["1", "2"])


if __name__ == "__main__":
    main()
