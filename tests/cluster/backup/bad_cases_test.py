#!/usr/bin/env python3
"""Damaged archives, targets that cannot be restored, full disks, and volumes that go away."""
import contextlib
import shutil
import time

from backup_case import MB, BackupCase
from harness import REFUSED, main
from harness.case import now


@contextlib.contextmanager
def replaced(path, change):
    """`change` maps the object's bytes to others, or to None."""
    original = path.read_bytes()
    path.unlink()
    if (changed := change(original)) is not None:
        path.write_bytes(changed)
    yield
    path.write_bytes(original)


def flip_last_bit(data):
    return data[:-1] + bytes([data[-1] ^ 1])


def next_format(data):
    return data[:4] + bytes([2, 0xff ^ 2]) + data[6:]


class BadCasesTest(BackupCase):
    def store_row(self, value):
        """Returns the newest log object, which has the row."""
        self.insert(value)
        self.hexad("backup", "snapshot", "main", f"row-{value}")
        return self.objects("log")[-1]

    def make_image(self, count):
        """A backtrack to the present changes no row, and is followed by an image."""
        target = now()
        self.insert(0)
        self.hexad("backtrack", "main", "--to", target)
        self.wait_for_images(count)

    def failed_restore(self, name, *options, code=1):
        return self.hexad("restore", self.url, "main", "--as", name, *options, code=code)

    def test_damage(self):
        self.insert(1)
        self.back_up()
        second, third = self.store_row(2), self.store_row(3)
        self.store_row(4)
        self.hexad("backup", "stop", "main")

        self.assertIn("a process of this cluster", self.failed_restore("n1", code=REFUSED))
        self.assertIn("at 2001-02-03T03:05:00", self.failed_restore("old", "--at", "2001-02-03 04:05+01:00"))
        (self.scratch / "wrong.key").write_text("0" * 64)
        self.assertIn("wrong.key", self.failed_restore("keyless", "--key-file", "wrong.key"))
        changes = {"flipped": flip_last_bit, "newer": next_format, "renamed": lambda _: second.read_bytes()}
        for name, change in changes.items():
            with self.subTest(name), replaced(third, change):
                self.assertIn(third.name, self.hexad("backup", "verify", self.url, code=1))
                error = self.failed_restore(name)
                self.assertIn(third.name, error)
                self.assertEqual("newer release" in error, name == "newer")
                self.assert_cannot_open(name)
                self.follow_advice(error)
                self.assertEqual(self.rows(name), [1, 2])
        with replaced(third, lambda _: None):
            self.assertIn("is missing", self.hexad("backup", "verify", self.url, "--quick", code=1))
            self.assertIn("gap: later log", self.hexad("backup", "list", self.url))
            self.assertIn("warning: the archive has later log",
                          self.hexad("restore", self.url, "main", "--as", "short"))
            self.assertEqual(self.rows("short"), [1, 2])
        chunk = self.objects("pages")[0]
        with replaced(chunk, lambda _: None):
            self.assertIn(chunk.name, self.hexad("backup", "verify", self.url, "--quick", code=1))
            error = self.failed_restore("imageless")
            self.assertIn(chunk.name, error)
            self.assertIn("nothing can be restored", self.hexad("backup", "list", self.url))
            self.assertIn("nothing of this series can be restored", error)
            self.assert_cannot_open("imageless")
            self.hexad("volume", "drop", "imageless", "--force")

    def test_an_older_image_and_expiry(self):
        self.insert(1)
        series = self.back_up()
        self.store_row(2)
        for count in 2, 3, 4:
            self.insert(count + 1)
            self.make_image(count)
        time.sleep(1.1)  # the shortest --keep
        self.store_row(6)
        self.store_row(7)
        self.assertIn("compared 3 images", self.hexad("backup", "verify", "main"))
        index = self.objects("image")[-1]
        with replaced(index, flip_last_bit):
            self.assertIn(index.name, self.hexad("restore", self.url, "main", "--as", "older"))
        self.assertEqual(self.rows("older"), list(range(1, 8)))

        self.assertEqual(self.json("backup", "expire", "main")["series"][0]["log_objects"], 0)
        planned = self.json("backup", "expire", "main", "--keep", "1s", "--dry-run")["series"]
        self.assertGreater(planned[0]["log_objects"], 0)
        self.assertEqual(self.json("backup", "expire", "main", "--keep", "1s")["series"], planned)
        self.hexad("backup", "verify", "main")
        self.assertEqual(self.restored_rows("kept", "--at", "row-2"), [1, 2])
        self.assertEqual(self.restored_rows("newest"), list(range(1, 8)))
        self.assertIn("is running",
                      self.hexad("backup", "expire", "main", "--delete-series", series, "--force", code=REFUSED))
        self.hexad("down")
        self.assertIn("cannot check", self.hexad("backup", "expire", self.url, "--delete-series", series, "--force",
                                                 code=REFUSED))

    def test_targets_and_series(self):
        too_early = now()
        self.insert(1)
        self.back_up()
        self.store_row(2)
        self.hexad("backup", "stop", "main")
        self.insert(3)
        in_gap = now()
        self.insert(4)
        later = self.back_up()
        self.store_row(2)  # the same snapshot name
        first, second = (series["ranges"][0] for series in sorted(self.series(), key=lambda one: one["id"] == later))

        self.assertIn("begins at " + first["from"], self.failed_restore("early", "--at", too_early))
        self.assertIn("ends at " + second["to"], self.failed_restore("late", "--at", "2200-01-01 00:00"))
        self.assertIn("ends at " + second["to"], self.failed_restore("late", "--at", second["last_lsn"] + 1))
        error = self.failed_restore("gap", "--at", in_gap)
        self.assertRegex(error, f"gap between {first['to']} .* and {second['from']}")
        self.assertEqual([volume["name"] for volume in self.status()["volumes"]], ["main"])
        self.follow_advice(error)
        self.assertEqual(self.rows("gap"), [1, 2])
        self.assertEqual(self.restored_rows("newest"), [1, 2, 2, 3, 4])
        self.assertIn(later, self.failed_restore("which", "--at", "row-2", code=REFUSED))
        self.assertIn(later, self.hexad("backup", "forget", self.url, "row-2", code=REFUSED))
        self.assertEqual(self.restored_rows("which", "--at", "row-2", "--series", later), [1, 2, 2, 3, 4])
        self.follow_advice(self.hexad("backup", "expire", self.url, "--keep", "1d", code=REFUSED))
        self.assertIn("exists already", self.failed_restore("gap", code=REFUSED))
        self.assertEqual(self.rows("gap"), [1, 2])

    def test_two_processes_store_overlapping_objects(self):
        self.insert(1)
        self.back_up()
        before = set(self.objects("log"))
        for value in 2, 3:
            self.store_row(value)
        self.hexad("pause", "runner")
        three = now()
        self.insert(4)
        # Its successor does not see these objects, as if both processes had started together.
        hidden = {path: path.rename(self.scratch / path.name) for path in set(self.objects("log")) - before}
        self.kill_runner_and_restart_it()
        self.store_row(5)
        self.assertFalse(set(hidden) <= set(self.objects("log")))
        for path, saved in hidden.items():
            saved.rename(path)
        self.hexad("backup", "verify", "main")
        self.assertEqual(len(self.series()[0]["ranges"]), 1)
        self.assertEqual(self.restored_rows("three", "--at", three), [1, 2, 3])
        self.assertEqual(self.restored_rows("newest"), [1, 2, 3, 4, 5])

    def test_a_dropped_volume_keeps_its_archive(self):
        self.hexad("volume", "create", "shop")
        self.insert(1, "shop")
        old = self.back_up("shop")
        self.hexad("volume", "drop", "shop", "--force")
        self.hexad("volume", "create", "shop")
        self.wait_for("the new volume", lambda: self.attempt("sql", "shop", "-c", "select 1").returncode == 0)
        self.insert(2, "shop")
        self.hexad("backup", "snapshot", "shop", "other", code=1)
        self.assertIn(f"another history of shop, in series {old}", self.hexad("backup", "start", "shop", self.url))
        (new,) = {one["id"] for one in self.series()} - {old}
        self.assertIn("--series", self.hexad("restore", self.url, "shop", "--as", "new", code=REFUSED))
        self.assertEqual(self.restored_rows("old", "--series", old, volume="shop"), [1])
        self.assertEqual(self.restored_rows("new", "--series", new, volume="shop"), [2])

    def resize(self, path, size):
        self.output_of("mount", "-o", f"remount,size={size}", path)

    def wait_for_space(self, state):
        self.wait_for(f"space to be {state}",
                      lambda: {node["space"]["state"] for node in self.status()["nodes"]} == {state})

    def test_full_store_and_full_nodes(self):
        self.mount_tmpfs(self.url, "1m")
        self.insert(1)
        self.back_up()
        self.sql("create table big(b blob)")
        for _ in range(8):
            self.sql(f"insert into big values (randomblob({MB}))")
        self.wait_for("doctor to name the cause", lambda: "No space left" in self.wait_for_doctor(1))
        self.insert(2)
        self.resize(self.url, "100m")
        self.wait_for_doctor(0)
        self.hexad("backup", "snapshot", "main", "all")
        self.assertEqual(len(self.series()[0]["ranges"]), 1)

        self.replace_cluster()
        self.hexad("down")
        disk = self.directory / "data"
        saved = disk.rename(self.scratch / "saved")
        self.mount_tmpfs(disk, "200m")
        shutil.copytree(saved, disk, dirs_exist_ok=True)
        self.hexad("up")
        (disk / "ballast").write_bytes(bytes(shutil.disk_usage(disk).free - 56 * MB))
        self.wait_for_space("full")
        self.assertIn("The same command resumes", self.failed_restore("copy"))
        self.assert_cannot_open("copy")
        self.assertIn("volume copy is not completely restored", self.attempt("doctor").stdout)
        self.resize(disk, "1g")
        self.wait_for_space("ok")
        self.assertEqual(self.restored_rows("copy"), [1, 2])
        self.assertEqual(self.column("select sum(length(b)) from big", "copy"), [8 * MB])


if __name__ == "__main__":
    main(private_mounts=True)
