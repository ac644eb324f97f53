"""`hexad recover --unsafe` stores zeros in a page that no copy can read, and names its file."""
import os
import shutil

import harness

PAGE = 8192
LOST_AT = 100 * PAGE
NODES = [f"n{i}" for i in range(1, 7)]


class LostPages(harness.ClusterTest):
    def start_with_file(self):
        """Leaves the cluster stopped, and the file in the page store of every node."""
        self.start()
        self.hexad("volume", "create", "v", "--page-size", PAGE, "--retention", "1s")
        self.files = self.scratch / "files"
        self.files.mkdir()
        self.hexad("mount", "v", self.files)
        self.contents = os.urandom(256 * PAGE)
        (self.files / "dir").mkdir()
        (self.files / "dir/f").write_bytes(self.contents)
        self.hexad("umount", "v")
        self.wait_for("the log to be coalesced", lambda: self.cluster.volume("v")["space"].get("log_bytes") == 0)
        self.hexad("down")

    def corrupt(self, node):
        pattern = self.contents[LOST_AT + 100:LOST_AT + 132]
        files = [file for file in self.data(node).glob("values/*.val") if pattern in file.read_bytes()]
        self.assertTrue(files)
        for file in files:
            file.write_bytes(file.read_bytes().replace(pattern, bytes(len(pattern))))

    def expect_one_page_of_zeros(self):
        self.assertRegex((self.directory / "recovery/zeroed-pages.txt").read_text(),
                         rf"^\S+ v page \d+, at byte {LOST_AT} of /dir/f\n$")
        self.hexad("mount", "v", self.files)
        expected = self.contents[:LOST_AT] + bytes(PAGE) + self.contents[LOST_AT + PAGE:]
        self.assertTrue((self.files / "dir/f").read_bytes() == expected)
        self.wait_until_healthy()
        self.hexad("verify", "v")

    def test_on_the_last_disk(self):
        self.start_with_file()
        self.corrupt("n1")
        for node in NODES[1:]:
            shutil.rmtree(self.data(node))
        self.hexad("restart", "n1", "--force")
        self.assertIn(f"at byte {LOST_AT} of /dir/f", self.hexad("recover", "--yes", "--unsafe"))
        self.expect_one_page_of_zeros()

    def test_in_the_log_of_the_last_disk(self):
        """The parent is cut before the damaged record. Only the clone that starts before it survives."""
        self.start()
        self.contents = os.urandom(120 * PAGE)
        (self.scratch / "f").write_bytes(self.contents)
        self.hexad("run", "v", "--", "touch", "before")
        self.hexad("clone", "v", "early")
        self.hexad("run", "v", "--", "cp", self.scratch / "f", "f")
        self.hexad("clone", "v", "late")
        self.hexad("down")
        self.corrupt("n1")
        for node in NODES[1:]:
            shutil.rmtree(self.data(node))
        self.hexad("restart", "n1", "--force")
        fates = {volume["name"]: volume["fate"] for volume in self.json("recover", "--dry-run")["volumes"]}
        self.assertEqual(fates, {"early": "may_lack", "late": "gone", "main": "may_lack", "v": "cut"})
        self.hexad("recover", "--yes", "--unsafe")
        for volume in "v", "early":
            self.assertEqual(self.hexad("run", volume, "--", "sh", "-c", "ls before; ! test -s f").strip(), "before")
            self.hexad("verify", volume)
        self.assertIsNone(self.cluster.volume("late"))

    def test_on_all_six_disks(self):
        self.start_with_file()
        for node in NODES:
            self.corrupt(node)
        self.hexad("up")
        self.hexad("mount", "v", self.files)
        self.assertRaises(OSError, (self.files / "dir/f").read_bytes)
        self.assertIn("--unsafe", self.hexad("recover", "--yes", code=harness.REFUSED))
        [lost] = self.json("recover", "--dry-run")["lost_pages"]
        self.assertEqual((lost["file"], lost["offset"]), ("/dir/f", LOST_AT))
        self.hexad("recover", "--yes", "--unsafe")
        self.expect_one_page_of_zeros()


if __name__ == "__main__":
    harness.main(private_mounts=True)
