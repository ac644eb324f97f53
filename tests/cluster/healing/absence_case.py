"""A base class for tests in which a zone stays away for longer than its peers keep log for it."""
import os
import shutil

from harness import ClusterTest

MIB = 1 << 20
FILE_BYTES = 2 * MIB
OVERWRITES = 20


class AbsenceCase(ClusterTest):
    def start_on_small_disk(self):
        """Nodes coalesce early there, and keep little log."""
        self.start()
        self.hexad("down")
        disk = self.directory / "data"
        saved = disk.rename(self.scratch / "saved")
        self.mount_tmpfs(disk, "700m")
        shutil.copytree(saved, disk, dirs_exist_ok=True)
        self.hexad("up")

    def overwrite(self, path):
        data = os.urandom(FILE_BYTES)
        with open(os.open(path, os.O_WRONLY | os.O_CREAT), "wb") as file:
            file.write(data)
            file.flush()
            os.fsync(file.fileno())
        return data

    def mount_new_volume(self, quorum="4/6"):
        self.start_on_small_disk()
        self.hexad("volume", "create", "v", "--page-size", 8192, "--retention", "1s", "--quorum", quorum)
        files = self.scratch / "files"
        files.mkdir()
        self.hexad("mount", "v", files)
        self.overwrite(files / "f")
        return files

    def overwrite_until_the_log_is_gone(self, path):
        for _ in range(OVERWRITES):
            newest = self.overwrite(path)
        self.wait_for("log and history to be deleted",
                      lambda: self.cluster.volume("v")["space"]["total_bytes"] < 5 * FILE_BYTES)
        return newest
