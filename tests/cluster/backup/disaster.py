"""Backs up a database under load and faults, deletes its cluster, and restores two moments."""
import contextlib
import itertools
import re
import threading

from backup_case import BackupCase
from harness import LONG
from harness.case import now

COMMITS_PER_PHASE = 200 if LONG else 5
ROWS_PER_COMMIT = 50


class DisasterCase(BackupCase):
    """A subclass has: write(ids), read(volume) and check(volume)."""
    engine = None

    def setUp(self):
        super().setUp()
        self.ports = {}
        self.acknowledged = []
        self.next_id = itertools.count(0, ROWS_PER_COMMIT)

    def serve(self, volume, *options):
        output = self.hexad(self.engine, volume, *(["--", *options] if options else []))
        self.ports[volume] = re.search(rf"serves volume {volume} at \S+:(\d+)", output)[1]

    @contextlib.contextmanager
    def load(self):
        """Commits before, during and after the block."""
        done = threading.Event()

        def write_rows():
            while not done.wait(0.05):
                first = next(self.next_id)
                ids = range(first, first + ROWS_PER_COMMIT)
                if self.write(ids).returncode == 0:
                    self.acknowledged.extend(ids)

        def wait_for_commits():
            goal = len(self.acknowledged) + COMMITS_PER_PHASE * ROWS_PER_COMMIT
            self.wait_for("commits", lambda: len(self.acknowledged) >= goal)

        writer = threading.Thread(target=write_rows)
        writer.start()
        try:
            wait_for_commits()
            yield
            wait_for_commits()
        finally:
            done.set()
            writer.join()

    def current_rows(self):
        rows = self.read("db")
        self.assertLessEqual(set(self.acknowledged), set(rows))
        return rows

    def crash(self):
        self.hexad("kill", "db")

    def survive_disaster(self):
        with self.load():
            self.back_up("db")
        with self.load():
            self.crash()
        fork, rows_at_fork = now(), self.current_rows()
        with self.load():
            self.hexad("wipe", "n2")
        undone, undone_rows = now(), self.current_rows()
        self.hexad("backtrack", "db", "--to", fork)
        self.acknowledged = list(rows_at_fork)
        with self.load():
            self.kill_runner_and_restart_it()
        newest_rows = self.current_rows()
        self.assertFalse(set(undone_rows) <= set(newest_rows))
        self.hexad("backup", "snapshot", "db", "last")

        self.replace_cluster()
        self.assertEqual([len(series["ranges"]) for series in self.series()], [1])
        self.hexad("backup", "verify", self.url)
        for name, options, rows in ("db", [], newest_rows), ("earlier", ["--at", undone], undone_rows):
            self.assertIn("It has no backup yet", self.hexad("restore", self.url, "db", "--as", name, *options))
            self.serve(name)
            self.assertEqual(self.read(name), rows)
            self.check(name)


def values(ids):
    return "insert into t values " + ",".join(f"({one})" for one in ids)


def integers(text):
    return sorted(map(int, text.split()))
