"""A zone stays away for longer than its peers keep log for it, and is then needed for the write quorum."""
from absence_case import AbsenceCase
from harness import main


class LongAbsenceTest(AbsenceCase):
    def outlive_the_log(self, quorum):
        files = self.mount_new_volume(quorum)
        self.hexad("kill", "az:c")
        cloned = self.overwrite(files / "f")
        self.hexad("clone", "v", "kept")
        newest = self.overwrite_until_the_log_is_gone(files / "f")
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
