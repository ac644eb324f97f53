"""`hexad-mount --overlay` through the kernel, without PostgreSQL."""
import errno
import os
import random
import shutil
import signal
import socket
import stat
import struct
import subprocess
import time

from harness import LONG, PATIENCE_S, ClusterTest, check, main
from harness.metrics import sum_over_nodes

BLOCK = 8192
IN_CRASH_RECOVERY, IN_PRODUCTION = 4, 6
TABLE = "postgres/data/base/5/16384"


def outcome(function, *arguments):
    try:
        return function(*arguments)
    except OSError as error:
        return error.errno


def write(path, data, offset=0):
    file = os.open(path, os.O_WRONLY | os.O_CREAT, 0o644)
    try:
        os.pwrite(file, data, offset)
        os.fsync(file)
    finally:
        os.close(file)


def page(lsn):
    return struct.pack("II", 0, lsn).ljust(BLOCK, b"p")


def control_file(state, redo):
    data = struct.pack("QIII12xQQ168xI68x", 1, 1300, 0, state, redo, redo, BLOCK)
    crc = 0xffffffff
    for byte in data:
        crc ^= byte
        for _ in range(8):
            crc = crc >> 1 ^ (crc & 1) * 0x82f63b78
    return data + struct.pack("I", crc ^ 0xffffffff)


def contents(path):
    status = path.lstat()
    if stat.S_ISDIR(status.st_mode):
        return {child.name: contents(child) for child in path.iterdir()}
    if stat.S_ISLNK(status.st_mode):
        return os.readlink(path)
    return status.st_mode, status.st_nlink, status.st_size, hash(path.read_bytes())


def change_randomly(root, seed, steps):
    """Returns the result of each operation."""
    choose, results, files = random.Random(seed), [], []

    def path():
        return root / "/".join(choose.choices("abc", k=choose.choice([1, 2, 2, 3])))

    def offset():
        return choose.randrange(5) * BLOCK + choose.choice([0, choose.randrange(BLOCK)])

    def open_file():
        files.append(os.open(path(), os.O_RDWR | choose.choice([0, os.O_CREAT, os.O_CREAT, os.O_TRUNC]), 0o644))

    on_names = [open_file, open_file, lambda: os.mkdir(path()), lambda: os.rmdir(path()), lambda: os.unlink(path()),
                lambda: os.rename(path(), path()), lambda: os.link(path(), path(), follow_symlinks=False),
                lambda: os.symlink("missing/target", path()), lambda: sorted(os.listdir(path()))]
    on_files = [lambda file: os.pwrite(file, choose.randbytes(offset()), offset()),
                lambda file: hash(os.pread(file, offset(), offset())), lambda file: os.ftruncate(file, offset()),
                lambda file: os.posix_fallocate(file, offset(), offset() + 1),
                lambda file: os.lseek(file, 0, os.SEEK_END),
                lambda file: os.fchmod(file, choose.choice([0o600, 0o640]))]
    for _ in range(steps):
        results.append(outcome(choose.choice(on_names)))
        if files:
            results.append(outcome(choose.choice(on_files), choose.choice(files)))
        if len(files) > 4:
            os.close(files.pop(0))
    for file in files:
        os.close(file)
    return results


class OverlayTest(ClusterTest):
    poll_interval_s = 0.05

    def test_all(self):
        self.start()
        for case in sorted(name for name in dir(self) if name.startswith("check_")):
            with self.subTest(case):
                self.volume = case.removeprefix("check_").replace("_", "")
                self.hexad("volume", "create", self.volume, "--page-size", 8192)
                self.primary, self.replica = self.new_directory("primary"), self.new_directory("replica")
                self.local = self.new_directory("long" * 30) / "local"  # more than a socket's path may have
                self.hexad("mount", self.volume, self.primary)
                self.mount = None
                getattr(self, case)()
            if self.mount:
                self.mount.kill()
                self.mount.wait()
            subprocess.run(["umount", "--lazy", "--quiet", self.replica], check=False)  # if the case has failed
            self.attempt("umount", self.volume)

    def new_directory(self, name):
        path = self.scratch / f"{self.volume} {name}"
        path.mkdir()
        return path

    def mount_command(self):
        return [self.cluster.hexad.parent / "hexad-mount", "--topology", self.directory / "topology.toml",
                "--volume", self.volume, "--dir", self.replica]

    def overlay_command(self, *words):
        return [*self.mount_command(), "--overlay", self.local, "--reader-name", "replica v.1", *words]

    def vdl(self):
        return self.cluster.volume(self.volume)["vdl"]

    def publish(self):
        """Returns once the nodes know that everything written is durable."""
        self.hexad("umount", self.volume)
        self.hexad("mount", self.volume, self.primary)

    def start_overlay(self, *words):
        self.publish()
        self.mount = subprocess.Popen(self.overlay_command(*words))
        self.wait_for("the overlay", lambda: os.path.ismount(self.replica))

    def stop_overlay(self):
        self.mount.terminate()
        self.assertEqual(self.mount.wait(PATIENCE_S), 0)
        self.assertFalse(os.path.ismount(self.replica) or self.local.exists())

    def ask(self, request):
        """Returns the fields of the response, or its error."""
        directory = os.open(self.local, os.O_PATH)
        with socket.socket(socket.AF_UNIX) as control:
            control.settimeout(PATIENCE_S)
            control.connect(f"/proc/self/fd/{directory}/control")
            os.close(directory)
            control.sendall(f"{request}\n".encode())
            result, _, rest = control.makefile().readline().partition(" ")
        if result != "ok":
            return rest
        return {name: int(value) for name, value in (field.split("=") for field in rest.split())}

    def checkpoint(self, state, redo):
        """Returns the LSN of a candidate that has this checkpoint."""
        write(self.primary / "postgres/data/global/pg_control", control_file(state, redo))
        found = self.wait_for("the checkpoint", lambda: (held := self.ask("hold"))["redo"] == redo and held)
        return found["candidate_lsn"]

    def make_cluster_files(self):
        for directory in ("global", "base/5"):
            (self.primary / "postgres/data" / directory).mkdir(parents=True)
        write(self.primary / "postgres/data/global/pg_control", control_file(IN_PRODUCTION, 1))
        write(self.primary / TABLE, page(1) * 100)

    def check_like_a_directory(self):
        plain = self.new_directory("plain")
        seeds = range(200 if LONG else 10)
        for root in (plain, self.primary):
            for seed in seeds:
                (root / str(seed)).mkdir()
                change_randomly(root / str(seed), seed, 100)
        self.start_overlay()
        self.hexad("umount", self.volume)
        vdl = self.vdl()
        for seed in seeds:
            ours, theirs = self.replica / str(seed), plain / str(seed)
            self.assertEqual(change_randomly(ours, -seed - 1, 200), change_randomly(theirs, -seed - 1, 200), seed)
            self.assertEqual(contents(ours), contents(theirs), seed)
            shutil.rmtree(ours)
        self.wait_for("the local blocks to go", lambda: self.ask("status")["local_bytes"] == 0)
        self.wait_for("the hold", lambda: "held by replica v.1 on " in self.hexad("status"))
        self.assertEqual(self.vdl(), vdl)
        self.stop_overlay()

    def check_guards(self):
        write(self.primary / "file", b"x" * 100 * BLOCK)
        self.mount_tmpfs(self.local.parent, "256k")
        self.start_overlay()
        file, standby, promote = self.replica / "file", self.replica / "standby.signal", self.replica / "promote"
        standby.touch()
        for refused in ((promote.touch,), (os.rename, file, promote), (os.link, file, promote), (standby.unlink,),
                        (os.rename, standby, file), (os.rename, file, standby),
                        (os.symlink, self.scratch, self.replica / "link")):
            self.assertEqual(outcome(*refused), errno.EPERM, refused)
        self.assertEqual(outcome(write, file, b"y" * 64 * BLOCK), errno.ENOSPC)
        self.assertTrue(file.read_bytes() == b"x" * 100 * BLOCK)
        file.unlink()
        self.wait_for("free space", lambda: outcome(write, file, b"z" * BLOCK) is None)
        self.assertIn("global/pg_control", self.ask("hold"))
        self.assertIn("expected status", self.ask("move 1"))
        self.assertIn("4096 bytes", self.ask("x" * 5000))
        self.stop_overlay()

    def check_moves(self):
        self.make_cluster_files()
        self.start_overlay()
        for root in (self.primary, self.replica):
            write(root / TABLE, page(20) * 50)
        self.assertIn("not in production", self.ask(f"move {self.checkpoint(IN_CRASH_RECOVERY, 10)} 99"))
        self.hexad("restart", "n1", "--force")
        self.publish()  # a new epoch
        candidate = self.checkpoint(IN_PRODUCTION, 30)
        self.assertIn("not the candidate", self.ask(f"move {candidate + 1} 99"))
        self.assertIn("precedes its checkpoint", self.ask(f"move {candidate} 29"))
        moved = self.ask(f"move {candidate} 99")
        self.assertEqual((moved["base_lsn"], moved["moves"], moved["local_bytes"]), (candidate, 1, BLOCK))
        self.assertLess(sum(file.stat().st_blocks for file in self.local.iterdir()) * 512, 10 * BLOCK)
        write(self.primary / TABLE, page(40) * 100)
        kept = self.checkpoint(IN_PRODUCTION, 50)
        self.assertTrue((self.replica / TABLE).read_bytes() == page(20) * 50 + page(1) * 50)
        self.assertEqual(self.ask("check")["backtracked"], 0)

        write(self.primary / TABLE, page(60))
        self.hexad("umount", self.volume)
        self.hexad("backtrack", self.volume, "--to", kept)
        self.assertIn("was backtracked", self.ask(f"move {kept} 99"))
        self.assertEqual(self.ask("check")["backtracked"], 1)
        self.stop_overlay()

    def check_caching(self):
        self.make_cluster_files()
        table = bytearray(os.urandom(2000 * BLOCK))
        write(self.primary / TABLE, table)
        self.start_overlay("--cache", "4MiB")

        def pages_fetched_by_a_scan():
            before = sum_over_nodes(self.directory, "hexad_node_sent_page_bytes_total")
            self.assertTrue((self.replica / TABLE).read_bytes() == table)
            return (sum_over_nodes(self.directory, "hexad_node_sent_page_bytes_total") - before) / BLOCK

        self.wait_for("a scan that needs no node", lambda: pages_fetched_by_a_scan() == 0)
        for redo in (10, 20, 30):
            changed, offset = os.urandom(20 * BLOCK), redo * 50 * BLOCK
            write(self.primary / TABLE, changed, offset)
            candidate = self.checkpoint(IN_PRODUCTION, redo)
            self.assertLess(pages_fetched_by_a_scan(), 200)
            self.assertEqual(self.ask(f"move {candidate} 99")["base_lsn"], candidate)
            table[offset:offset + len(changed)] = changed
            self.assertLess(pages_fetched_by_a_scan(), 200)
        self.stop_overlay()

    def check_without_root(self):
        def run_as_user(words, script):
            return check("unshare", "--map-user=1000", "--map-group=1000", *words, "--private", "--", "sh", "-c",
                         script).stdout

        self.hexad("umount", self.volume)
        run_as_user(self.mount_command(), "printf base >file")
        self.hexad("mount", self.volume, self.primary)
        self.assertEqual(run_as_user(self.overlay_command(), "printf ' new' >>file; id -u; cat file"), "1000\nbase new")

    if LONG:  # a hold lapses after 30 s
        def check_a_lost_hold(self):
            self.make_cluster_files()
            self.start_overlay()
            self.mount.send_signal(signal.SIGSTOP)
            self.hexad("volume", "retain", self.volume, "--retention", "1s")
            for lsn in range(2, 60):
                write(self.primary / TABLE, page(lsn) * 100)
                time.sleep(1)
            self.mount.send_signal(signal.SIGCONT)
            self.assertEqual(outcome((self.replica / TABLE).read_bytes), errno.EIO)
            self.assertEqual(self.ask("status")["hold_lost"], 1)
            self.stop_overlay()

    def check_command(self):
        write(self.primary / "file", b"base")
        self.start_overlay()
        write(self.replica / "file", b"lost")
        self.mount.kill()
        self.mount.wait()
        script = 'trap "cat file; exit 7" QUIT; printf " new" >>file && echo ready; while sleep 0.1; do :; done'
        words = self.overlay_command("--private", "--stop-signal", str(int(signal.SIGQUIT)), "--", "sh", "-c", script)
        self.mount = subprocess.Popen(words, stdout=subprocess.PIPE)
        self.assertEqual(self.mount.stdout.readline(), b"ready\n")
        self.mount.terminate()
        self.assertEqual(self.mount.communicate(timeout=PATIENCE_S)[0], b"base new")
        self.assertEqual(self.mount.returncode, 7)
        self.assertFalse(self.local.exists())


if __name__ == "__main__":
    main(private_mounts=True)
