"""A zone stays away for longer than its peers keep log for it, and is then needed for the write quorum."""
import os
import shutil

from harness import ClusterTest, main

MIB = 1 << 20
FILE_BYTES = 2 * MIB
OVERWRITES = 20


class LongAbsenceTest(ClusterTest):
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

    def outlive_the_log(self, quorum):
        self.start_on_small_disk()
        self.hexad("volume", "create", "v", "--page-size", 8192, "--retention", "1s", "--quorum", quorum)
        files = self.scratch / "files"
        files.mkdir()
        self.hexad("mount", "v", files)
        self.overwrite(files / "f")
        self.hexad("kill", "az:c")
        cloned = self.overwrite(files / "f")
        self.hexad("clone", "v", "kept")
        for _ in range(OVERWRITES):
            newest = self.overwrite(files / "f")
        self.wait_for("log and history to be deleted",
                      lambda: self.cluster.volume("v")["space"]["total_bytes"] < 5 * FILE_BYTES)
        self.hexad("umount", "v")

        self.hexad("kill", "compute")  # so there is no repairer
        self.hexad("kill", "az:a", "--force")
        self.hexad("restart", "az:c")
        self.wait_for("a recovery", lambda: self.attempt("mount", "v", files).returncode == 0)
        self.assertEqual((files / "f").read_bytes(), newest)
        self.overwrite(files / "g")
        logs = "".join((self.directory / "logs" / f"{node}.log").read_text() for node in ("n5", "n6"))
        self.assertIn("rebuilding this copy", logs)
        self.hexad("umount", "v")

        self.hexad("up")
        self.hexad("status", "--wait", "--timeout", "100s")
        self.hexad("verify", "v")
        self.hexad("kill", "az:b")
        self.hexad("mount", "kept", files)
        self.assertEqual((files / "f").read_bytes(), cloned)

    def test_with_six_copies(self):
        self.outlive_the_log("4/6")

    def test_with_three_copies(self):
        self.outlive_the_log("2/3")


if __name__ == "__main__":
    main(private_mounts=True)
