"""A zone whose log is gone returns twice, or with old disks, and another fails before it has caught up."""
import shutil

from absence_case import AbsenceCase
from harness import main


class ReturnsTest(AbsenceCase):
    def expect_six_copies_of(self, path, contents):
        self.hexad("status", "--wait", "--timeout", "100s")
        self.hexad("umount", "v")
        self.hexad("verify", "v")
        self.hexad("mount", "v", path.parent)
        self.assertTrue(path.read_bytes() == contents)

    def test_twice_and_then_another_zone_fails(self):
        path = self.mount_new_volume() / "f"
        for _ in range(2):
            self.hexad("kill", "az:c", "--force")
            self.overwrite_until_the_log_is_gone(path)
            self.assertEqual(self.can_lose(), 0)
            self.hexad("restart", "az:c")
        self.hexad("kill", "az:b", "--force")
        newest = self.overwrite(path)  # it waits for the rebuild
        self.assertLessEqual(self.can_lose(), 0)
        self.hexad("up")
        self.expect_six_copies_of(path, newest)

    def test_with_old_disks(self):
        path = self.mount_new_volume() / "f"
        self.hexad("kill", "az:c")
        for node in "n5", "n6":
            shutil.copytree(self.data(node), self.scratch / node)
        self.hexad("restart", "az:c")
        self.overwrite(path)
        self.wait_until_healthy()
        self.lose_disks("n5", "n6")
        newest = self.overwrite_until_the_log_is_gone(path)
        for node in "n5", "n6":
            shutil.copytree(self.scratch / node, self.data(node))
        self.hexad("up")
        self.expect_six_copies_of(path, newest)


if __name__ == "__main__":
    main(private_mounts=True)
