"""A clone whose parent was dropped frees the inherited files that it deletes."""
import os

import harness

MIB = 1 << 20


class InheritedPages(harness.ClusterTest):
    def test_a_removed_file_is_freed_and_the_other_survives_a_replacement(self):
        self.start()
        files = self.scratch / "files"
        files.mkdir()
        self.hexad("volume", "create", "old", "--page-size", 8192, "--retention", "1s")
        self.hexad("mount", "old", files)
        kept = os.urandom(MIB)
        (files / "kept").write_bytes(kept)
        (files / "removed").write_bytes(os.urandom(24 * MIB))
        self.hexad("umount", "old")
        self.hexad("clone", "old", "new")
        self.hexad("volume", "drop", "old", "--purge")
        self.hexad("mount", "new", files)
        (files / "removed").unlink()

        def used():
            return sum(file.stat().st_size for file in self.data("n1").glob("values/*.val"))

        self.wait_for("the file to be freed", lambda: used() < 8 * MIB)
        self.hexad("umount", "new")
        self.hexad("wipe", "n2")
        self.wait_until_healthy()
        self.hexad("verify", "new")
        self.hexad("mount", "new", files)
        self.assertTrue((files / "kept").read_bytes() == kept)


if __name__ == "__main__":
    harness.main(private_mounts=True)
