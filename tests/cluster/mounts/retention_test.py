"""An idle volume returns the space of a removed file, mounted or not. A mount of the past keeps its view."""
import contextlib
import os

from harness import LONG, ClusterTest, main

MIB = 1 << 20
FILE_BYTES = (80 if LONG else 32) * MIB
SLACK_BYTES = 16 * MIB


def write(path, data):
    with open(path, "wb") as file:
        file.write(data)
        file.flush()
        os.fsync(file.fileno())


class RetentionTest(ClusterTest):
    def setUp(self):
        self.start()
        self.hexad("volume", "create", "v", "--page-size", "8192")
        self.files = self.mount("v", "files")
        self.empty = self.used()
        write(self.files / "big", os.urandom(FILE_BYTES))
        self.assertGreater(self.used(), self.empty + SLACK_BYTES)
        (self.files / "big").unlink()
        write(self.files / "note", b"old")

    def mount(self, volume, name):
        (self.scratch / name).mkdir()
        self.hexad("mount", volume, self.scratch / name)
        return self.scratch / name

    def used(self):
        """Bytes on the fullest node."""
        sizes = [0] * 6
        for node in range(6):
            for directory, _, names in os.walk(self.data(f"n{node + 1}")):
                for name in names:
                    with contextlib.suppress(FileNotFoundError):
                        sizes[node] += os.stat(os.path.join(directory, name)).st_blocks * 512
        return max(sizes)

    def expire(self):
        self.hexad("volume", "retain", "v", "--retention", "2s")
        self.wait_for("the space to return", lambda: self.used() <= self.empty + SLACK_BYTES)

    def test_with_an_idle_writer_and_a_reader(self):
        held = os.urandom(MIB)
        write(self.files / "held", held)
        past = self.mount("v@now", "past")
        write(self.files / "held", os.urandom(MIB))
        for node in range(1, 7):  # each forgets the hold
            self.hexad("restart", f"n{node}", "--force")
        self.expire()
        self.assertIn(f"held by mount {past} on ", self.hexad("status"))
        self.assertIn(f"mount {past} on ", self.hexad("volume", "list"))
        self.assertEqual((past / "held").read_bytes(), held)

    def test_without_a_writer(self):
        self.hexad("umount", "v")
        self.expire()
        self.hexad("down")
        self.hexad("up")
        self.hexad("clone", "v", "copy")
        for volume in ("copy", "v"):
            self.assertEqual((self.mount(volume, volume) / "note").read_bytes(), b"old")

    def test_undone_loads_expire_although_nothing_is_committed(self):
        vdls = {}
        for volume in ("mounted", "closed"):
            self.hexad("volume", "create", volume, "--page-size", "8192")
            files = self.mount(volume, volume)
            write(files / "note", b"kept")
            vdls[volume] = self.json("history", volume)["vdl"]
            write(files / "big", os.urandom(FILE_BYTES))
            self.hexad("umount", volume)
            self.hexad("backtrack", volume, "--to", vdls[volume])
            self.assertEqual(self.json("history", volume)["vdl"], vdls[volume])
            self.hexad("volume", "retain", volume, "--retention", "2s")
        files = self.mount("mounted", "again")
        self.expire()
        write(files / "later", b"new")
        self.assertEqual(sorted(os.listdir(files)), ["later", "note"])
        self.assertEqual(os.listdir(self.mount("closed", "reopened")), ["note"])


if __name__ == "__main__":
    main(private_mounts=True)
