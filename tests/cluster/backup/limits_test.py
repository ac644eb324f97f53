#!/usr/bin/env python3
"""What a backup uploads, and the memory of backup and restore: at 100 MB, or with HEXAD_LONG at 1 GB."""
import os
import pathlib
import re
import time

from backup_case import MB, BackupCase
from harness import LONG, main
from harness.case import now

SIZE_MB = 1000 if LONG else 100
LOG_MB = SIZE_MB // 5
MAX_RSS_MIB = 256


class LimitsTest(BackupCase):
    def run_on(self, volume, script):
        return self.output_of(*self.command("run", volume, "--", "sh", "-ec", script))

    def archive_bytes(self):
        return sum(path.stat().st_size for kind in ("log", "pages", "image") for path in self.objects(kind))

    def peak_mib_of(self, *words):
        process = self.spawn(*words)
        output = process.stdout.read()
        _, status, usage = os.wait4(process.pid, 0)
        self.assertEqual(status, 0, output)
        return usage.ru_maxrss // 1024

    def check_unchanged_volume_uploads_little(self):
        target = now()
        self.run_on("files", "touch undone")
        self.hexad("backup", "snapshot", "files", "touched")
        before = self.archive_bytes()
        self.hexad("backtrack", "files", "--to", target)
        self.wait_for_images(2)
        idle = self.archive_bytes()
        print(f"the image of an unchanged volume of {SIZE_MB} MB uploaded {idle - before} bytes")
        self.assertLess(idle - before, SIZE_MB * MB / 1000)
        time.sleep(3)  # thirty times --every
        self.assertEqual(self.archive_bytes(), idle)

    def test_uploads_and_memory(self):
        self.hexad("volume", "create", "files", "--page-size", 8192)
        self.run_on("files", f"head -c {SIZE_MB}MB /dev/urandom >data")
        self.back_up("files")
        self.assertGreater(self.archive_bytes(), SIZE_MB * MB)
        self.check_unchanged_volume_uploads_little()
        checksum = self.run_on("files", f"head -c {LOG_MB}MB /dev/urandom | dd of=data bs=1M conv=notrunc; cksum data")
        self.hexad("backup", "snapshot", "files", "all")
        status = pathlib.Path(f"/proc/{self.runner_pid()}/status").read_text()
        peaks = {"backup": int(re.search(r"VmHWM:\s+(\d+)", status)[1]) // 1024}
        self.replace_cluster()
        peaks["restore"] = self.peak_mib_of("restore", self.url, "files")
        peaks["verify"] = self.peak_mib_of("backup", "verify", self.url)
        print(f"peak RSS in MiB at {SIZE_MB} MB: {peaks}")
        self.assertEqual(self.run_on("files", "cksum data"), checksum)
        self.assertLessEqual(max(peaks.values()), MAX_RSS_MIB, peaks)


if __name__ == "__main__":
    main()
