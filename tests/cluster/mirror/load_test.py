"""Switches back and forth while a client of each cluster keeps trying to commit. HEXAD_LONG=1: 50 switches."""
import contextlib
import itertools
import threading

import psycopg2
from harness import LONG, main
from harness.postgres import connect, query_column
from regions import MirrorTest

SWITCHES = 50 if LONG else 4


class Writer(threading.Thread):
    """Appends the next number. If both clusters took writes, both writers would get the same one."""

    def __init__(self, region, tokens):
        super().__init__(daemon=True)
        self.url = f"postgresql://hexad@{region.cluster.volume()['sql']}/shop"
        self.tokens = tokens
        self.acknowledged = []
        self.stop = threading.Event()
        self.start()

    def run(self):
        while not self.stop.wait(0.1):
            with contextlib.suppress(psycopg2.Error):  # no primary here, or it was demoted just now
                with connect(self.url) as connection:
                    self.append(connection.cursor())

    def append(self, cursor):
        while not self.stop.wait(0.01):
            token = next(self.tokens)
            cursor.execute(f"insert into t select max(n) + 1, {token} from t returning n")
            self.acknowledged.append((cursor.fetchone()[0], token))


class LoadTest(MirrorTest):
    def test_no_commit_is_lost_and_there_is_one_primary(self):
        primary, mirror = self.sql_pair()
        tokens = itertools.count()
        writers = {region.directory: Writer(region, tokens) for region in (primary, mirror)}
        for writer in writers.values():
            self.addCleanup(writer.stop.set)

        def wait_for_commits(region):
            commits = writers[region.directory].acknowledged
            goal = len(commits) + 10
            region.wait_for("commits at the primary", lambda: len(commits) >= goal)

        for _ in range(SWITCHES):
            wait_for_commits(primary)
            self.assertTrue(mirror.json("mirror", "switch", "shop")["switched"])
            primary, mirror = mirror, primary
            self.assertEqual((primary.role("shop"), mirror.role("shop")), ("primary", "mirror"))
        wait_for_commits(primary)
        for writer in writers.values():
            writer.stop.set()
            writer.join()

        acknowledged = sorted(commit for writer in writers.values() for commit in writer.acknowledged)
        url = writers[primary.directory].url
        stored = dict(zip(query_column(url, "select n from t order by n"),
                          query_column(url, "select token from t order by n")))
        self.assertEqual([(n, token) for n, token in acknowledged if stored.get(n) != token], [])
        self.assertEqual(mirror.follow("shop", primary)["copied_pages"], 0)
        self.assertEqual(mirror.rows("shop"), list(stored))
        print(f"{SWITCHES} switches: {len(acknowledged)} commits acknowledged, all present among {len(stored)} rows")


if __name__ == "__main__":
    main()
