"""Mounted volumes through the kernel: failures, mount points, attributes, flushes and split writes."""
import contextlib
import ctypes
import errno
import mmap
import os
import pathlib
import signal
import struct
import subprocess
import sys

from harness import LONG, PATIENCE_S, ClusterTest, main

MIB = 1 << 20


def error_of(function, *arguments):
    try:
        function(*arguments)
    except OSError as error:
        return error.errno
    return 0


@contextlib.contextmanager
def opened(path, flags=os.O_RDWR | os.O_CREAT):
    file = os.open(path, flags)
    try:
        yield file
    finally:
        error_of(os.close, file)  # fails on a failed mount


def sync(path):
    with opened(path, os.O_RDONLY) as file:
        os.fsync(file)


def listed_parent(path):
    """The inode number of "..", which os.scandir omits."""
    buffer = ctypes.create_string_buffer(4096)
    with opened(path, os.O_RDONLY) as file:
        while ctypes.CDLL(None).getdents64(file, buffer, len(buffer)) > 0:  # to the end, so that it is cached
            pass
    return struct.unpack_from("Q", buffer, struct.unpack_from("QqH", buffer)[2])[0]


class FilesTest(ClusterTest):
    def test_all(self):
        """One case after the other: a concurrent fork would close our descriptors, which writes back memory maps."""
        self.start()
        for case in sorted(name for name in dir(self) if name.startswith("check_")):
            with self.subTest(case):
                self.volume = case.removeprefix("check_").replace("_", "")
                self.hexad("volume", "create", self.volume, "--page-size", 8192)
                self.root = self.new_directory("mount")
                self.mount()
                getattr(self, case)()
            self.attempt("umount", self.volume)

    def new_directory(self, name):
        path = self.scratch / f"{self.volume} {name}"
        path.mkdir()
        return path

    def mount(self):
        self.pid = self.json("mount", self.volume, self.root)["pid"]

    def crash(self):
        self.hexad("kill", self.volume, "--force")
        self.mount()

    def spawn(self, *words, **options):
        return self.start_child(words, **options)

    def hold_dirty_map(self, name):
        (self.root / name).write_text("old")
        child = self.spawn(sys.executable, "-uc", "import mmap, os, signal, sys\n"
                           "m = mmap.mmap(os.open(sys.argv[1], os.O_RDWR), 3); m[:] = b'new'; print(); signal.pause()",
                           self.root / name, stdout=subprocess.PIPE)
        self.assertEqual(child.stdout.readline(), b"\n")
        return child

    def check_fenced(self):
        (self.root / "f").write_text("old")
        sync(self.root)
        with opened(self.root / "f") as file:
            self.assertEqual(os.pread(file, 3, 0), b"old")
            self.hexad("mount", self.volume, self.new_directory("successor"), "--force")
            self.wait_for("the report", lambda: f"{self.root} has failed" in self.attempt("doctor").stdout)
            self.assertEqual(error_of(os.pread, file, 3, 0), errno.EIO)
        self.assertEqual(error_of(os.listdir, self.root), errno.EIO)
        self.hexad("mount", "missing", self.root, code=1)
        self.assertEqual(error_of((self.root / "g").write_text, "lost"), errno.EIO)
        self.assertIn("FENCED", self.hexad("umount", self.root, code=1))
        self.assertEqual(os.listdir(self.root), [])

    def check_killed(self):
        (self.root / "f").touch()
        sync(self.root)
        self.assertEqual(os.listdir(self.root), os.listdir(self.root))
        self.crash()
        (self.root / "g").touch()
        os.stat(self.root / "f")
        self.hexad("kill", self.volume, "--force")
        self.wait_for("cached paths to expire", lambda: error_of(os.stat, self.root / "f") == errno.ENOTCONN)
        self.hexad("umount", self.root)
        self.assertEqual(os.listdir(self.root), [])

    def check_mount_point(self):
        device = self.root.stat().st_dev
        read_ahead = pathlib.Path(f"/sys/class/bdi/{os.major(device)}:{os.minor(device)}/read_ahead_kb")
        self.assertEqual(int(read_ahead.read_text()), 1024)
        self.hexad("volume", "create", "second", "--page-size", 8192)
        self.assertIn(f"{self.volume} is mounted there", self.hexad("mount", "second", self.root, code=1))
        self.hexad("umount", self.volume)
        subprocess.run(["mount", "-t", "tmpfs", "below", self.root], check=True)
        self.addCleanup(subprocess.run, ["umount", self.root], check=True)
        below = self.root.stat().st_dev
        self.mount()
        subprocess.run(["umount", self.root], check=True)
        self.wait_for("the mount to exit", lambda: not os.path.exists(f"/proc/{self.pid}/exe"))
        self.assertEqual(self.root.stat().st_dev, below)

    def check_attributes(self):
        os.chown(self.root, 1234, 1234)
        sync(self.root)
        self.crash()
        self.assertEqual(self.root.stat().st_uid, 1234)

        with opened(self.root / "f") as file:
            for seconds, stored in ((10**10, 9223372035), (-10**10, -9223372035)):
                os.utime(file, (0, seconds))
                self.assertEqual(os.fstat(file).st_mtime, stored)
            os.pwrite(file, b"old", 0)
            os.pwrite(file, b"new", 0)
            os.fsync(file)
            modified = os.fstat(file).st_mtime_ns
        self.crash()
        self.assertEqual((self.root / "f").stat().st_mtime_ns, modified)

        (self.root / "a/b").mkdir(parents=True)
        self.assertEqual(listed_parent(self.root / "a/b"), (self.root / "a").stat().st_ino)
        (self.root / "a/b").rename(self.root / "b")
        self.assertEqual(listed_parent(self.root / "b"), self.root.stat().st_ino)
        self.assertIn("/mounts/job\n", self.hexad("run", "job", "--", "printenv", "PWD"))

    def check_flush(self):
        child = self.hold_dirty_map("mapped")
        for name, options in (("one", ()), ("two", ("--at", "now"))):
            (self.root / "f").write_text(name)
            self.assertTrue(self.json("clone", self.volume, name, *options)["flushed"])
            self.assertEqual(self.attempt("run", name, "--", "cat", "mapped", "f").stdout, "new" + name)
        child.kill()
        (self.root / "f").write_text("three")
        self.assertEqual(self.attempt("run", f"{self.volume}@now", "--", "cat", "f").stdout, "three")

    def check_skipped_flush(self):
        sync(self.root)
        self.hexad("kill", self.volume, "--force")
        self.hexad("umount", self.root)
        output = self.hexad("clone", self.volume, "orphan")
        self.assertIn(f"no mount of {self.volume} responds", output)
        self.assertNotIn("warning", output)
        # Stands in for a mount that has not announced itself to the nodes.
        unlisted = self.spawn("hexad-mount", "-c", "read line", "--volume", self.volume, executable="sh",
                              stdin=subprocess.PIPE, cwd=self.directory)
        output = self.hexad("clone", self.volume, "unflushed", "--json")
        self.assertIn('"flushed": false', output)
        self.assertIn("warning: the clone may lack", output)
        self.assertIn("warning: the snapshot may lack", self.hexad("run", f"{self.volume}@now", "--", "true"))
        unlisted.send_signal(signal.SIGSTOP)
        os.waitid(os.P_PID, unlisted.pid, os.WSTOPPED)
        self.assertIn(f"resume {self.volume}", self.hexad("clone", self.volume, "refused", code=1))

    def check_private_flush(self):
        self.hexad("umount", self.volume)
        child = self.spawn(*self.command("run", self.volume, "--", "sh", "-c", "echo row >f; echo; cat"),
                           stdin=subprocess.PIPE, stdout=subprocess.PIPE)
        self.assertEqual(child.stdout.readline(), b"\n")
        self.hexad("clone", self.volume, "copy")
        child.communicate(timeout=PATIENCE_S)
        self.assertEqual(self.attempt("run", "copy", "--", "cat", "f").stdout, "row\n")

    def check_unmount_with_map(self):
        self.hold_dirty_map("f")
        self.hexad("umount", self.volume)
        self.mount()
        self.assertEqual((self.root / "f").read_text(), "new")

    def check_unaligned_reads(self):
        data = os.urandom(100_000)
        (self.root / "f").write_bytes(data)
        sync(self.root)
        self.crash()
        with opened(self.root / "f", os.O_RDWR | os.O_DIRECT) as file:
            for offset in (4096, 8191, 8192, 90_000, 99_999, 100_001):
                self.assertEqual(os.pread(file, 20_000, offset), data[offset:offset + 20_000], offset)

    def check_split_writes(self):
        memory = memoryview(mmap.mmap(-1, 2 * MIB))
        memory[:] = b"n" * len(memory)
        for flags, buffers, offset in ((0, [memory[:MIB]], 100), (os.O_DIRECT, [memory[512:512 + MIB]], 0),
                                       (os.O_DIRECT, [memory[:2048]] * 400, 0)):
            (self.root / "f").write_bytes(b"o" * 2 * MIB)
            (self.root / "filler").write_bytes(b"")
            sync(self.root)
            before = self.json("volume", "show", self.volume)["vdl"]
            (self.root / "filler").write_bytes(b"x" * (3800 << 10))  # the next request fills the write buffer
            with opened(self.root / "f", os.O_WRONLY | flags) as file:
                size = os.pwritev(file, buffers, offset)
            self.wait_for("a commit", lambda: self.json("volume", "show", self.volume)["vdl"] > before)
            self.crash()
            self.assertIn((self.root / "f").read_bytes().count(b"n"), (0, size))

    def check_pid_namespace(self):
        self.hexad("umount", self.volume)
        for _ in range(25 if LONG else 2):
            mount = self.spawn("unshare", "--pid", "--fork", "--kill-child",
                               pathlib.Path(self.cluster.hexad).with_name("hexad-mount"), "--force", "--volume",
                               self.volume, "--dir", self.root, "--topology", self.directory / "topology.toml")
            self.wait_for("the mount", lambda: os.path.ismount(self.root))
            (self.root / "f").write_bytes(b"")
            writer = self.spawn("dd", "if=/dev/zero", f"of={self.root}/f", "bs=8000", "count=20000",
                                stderr=subprocess.DEVNULL)
            while (self.root / "f").stat().st_size == 0:
                self.assertIsNone(writer.poll())
            for _ in range(5):
                sync(self.root)
            mount.kill()
            writer.wait(PATIENCE_S)
            self.wait_for("the mount to die", lambda: error_of(os.statvfs, self.root))
            self.hexad("mount", self.volume, self.root, "--force")
            self.assertEqual((self.root / "f").stat().st_size % 8000, 0)
            self.hexad("umount", self.volume)

    def check_splice(self):
        child = self.spawn("echo", "line", stdout=subprocess.PIPE)
        with opened(self.root / "f") as file:
            os.splice(child.stdout.fileno(), file, 5)
            subprocess.run(["sync", self.root], check=True, timeout=PATIENCE_S)
            self.crash()
        self.assertEqual((self.root / "f").read_text(), "line\n")

    def check_truncate(self):
        with opened(self.root / "f", os.O_WRONLY | os.O_CREAT | os.O_DIRECT) as file:
            for extent in range(253_000 if LONG else 3_000):
                os.pwrite(file, b"x", extent * 16384)
            os.ftruncate(file, 2)
        self.assertEqual((self.root / "f").read_bytes(), b"x\0")

    def check_without_quorum(self):
        sync(self.root)
        with contextlib.ExitStack() as faults:
            for node in ("n1", "n3", "n5"):
                self.hexad("pause", node, "--force")
                faults.callback(self.hexad, "resume", node)
            (self.root / "f").write_text("x")
            child = self.spawn("sync", self.root / "f")
            channel = pathlib.Path(f"/proc/{child.pid}/wchan")
            self.wait_for("fsync to block", lambda: any(word in channel.read_text() for word in ("fuse", "request")))
            child.kill()
            self.assertEqual(child.wait(PATIENCE_S), -signal.SIGKILL)
        sync(self.root)


if __name__ == "__main__":
    main(private_mounts=True)
