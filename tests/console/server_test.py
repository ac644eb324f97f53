#!/usr/bin/python3
"""The server of `hexad console` on a real cluster, asked as its page asks it; and the outputs that it rests on.

  server_test.py BUILD/bin/hexad [Server.TEST...]
"""
import contextlib
import datetime
import json
import socket
import subprocess
import sys
import tempfile
import time
import unittest
from typing import Any

from harness import PATIENCE_S
from harness.cluster import Cluster
from harness.console import Console

HEXAD = sys.argv[1] if len(sys.argv) > 1 else "build/bin/hexad"
NUMBERS = "with recursive numbers(n) as (select 1 union all select n + 1 from numbers where n < {}) select {} from numbers"


def now_ms():
    return int(time.time() * 1000)


def millis(text: str) -> int:
    since_1970 = datetime.datetime.fromisoformat(text) - datetime.datetime.fromtimestamp(0, datetime.UTC)
    return since_1970 // datetime.timedelta(milliseconds=1)


def first(console, name, condition=lambda _data: True, since=0):
    """The first event of that name that meets the condition."""
    end, last = time.monotonic() + PATIENCE_S, None
    with contextlib.closing(console.events(since)) as events:
        for told, data in events:
            if told == name and condition(last := data):
                return data
            if time.monotonic() > end:
                break
    raise AssertionError(f"no such {name} event; the last: {last}")


class Server(unittest.TestCase):
    def setUp(self):
        self.cluster = Cluster(HEXAD)
        self.addCleanup(self.cluster.close)
        self.cluster.run("sql", "-c", "create table visits(who text); insert into visits values ('one')")

    def console(self, *options):
        console = Console(self.cluster, *options)
        self.addCleanup(console.close)
        return console

    def probe(self, console, condition):
        """What the probe finds now, once it meets the condition: on a busy machine any query may run out of time."""
        end = time.monotonic() + PATIENCE_S
        while not condition(moment := console.ask(f"/at?t={now_ms()}")):
            self.assertLess(time.monotonic(), end, moment)
            time.sleep(0.2)
        return moment

    def test_up_suggests_the_console(self):
        self.assertRegex(self.cluster.said_by_up, "Watch it in a browser: .*hexad.* console")

    def test_history_has_times_and_clones(self):
        made = json.loads(self.cluster.run("clone", "main", "told", "--json"))
        history = json.loads(self.cluster.run("history", "main", "--json"))
        self.assertIn({"name": "told", "forked_at": made["forked_at"], "forked_at_time": made["time"]}, history["clones"])
        epoch = history["epochs"][-1]
        self.assertRegex(epoch["began_time"], r"^\d{4}-\d\d-\d\dT")
        self.assertIsNone(epoch["ended_time"])

    def test_the_page_and_history_list_the_same_branches_and_each_restores_its_state(self):
        self.cluster.run("volume", "create", "forked")
        self.cluster.run("sql", "forked", "-c", "create table visits(who text)")
        commits: dict[str, Any] = {}

        def commit(who: str) -> None:
            self.cluster.run("sql", "forked", "-c", f"insert into visits values ('{who}')")
            lsn = self.cluster.json("history", "forked")["vdl"]
            commits[who] = self.cluster.json("backtrack", "forked", "--to", lsn, "--dry-run")["would_fork_at"]

        for who, then_back_to in (("base", None), ("a", "base"), ("b", None), ("c", "a"), ("d", "base")):
            commit(who)
            if then_back_to:
                self.cluster.run("backtrack", "forked", "--to", commits[then_back_to]["lsn"])
        self.cluster.run("clone", "forked", "of-b", "--at", commits["b"]["lsn"])
        history = self.cluster.json("history", "forked")
        expected = [(commits[last]["lsn"], commits[oldest]["time"], commits[last]["time"])
                    for oldest, last in ("ad", "bc")]
        self.assertEqual([(row["last_lsn"], row["first_time"], row["last_time"]) for row in history["branches"]],
                         expected)
        self.assertEqual(history["clones"][0]["forked_at_time"], commits["b"]["time"])
        self.assertRegex(self.cluster.run("history", "forked"), rf"(?s){expected[0][2]}.*--to {expected[0][0]}\b")

        console = self.console("forked")
        told = first(console, "history", lambda data: data["complete"])
        self.assertEqual([(row["last_lsn"], row["t0"], row["t1"]) for row in told["branches"]],
                         [(lsn, millis(oldest), millis(last)) for lsn, oldest, last in expected])
        self.assertEqual(told["epochs"][-1]["from"]["t"], millis(commits["b"]["time"]))
        for row, names in zip(told["branches"], (["base", "a", "d"], ["base", "b", "c"])):
            self.assertEqual(console.run("backtrack", "forked", "--to", str(row["last_lsn"]))["rc"], 0)
            found = self.cluster.json("sql", "forked", "-c", "select who from visits")["results"][0]
            self.assertEqual([visit["who"] for visit in found], names)

    def test_a_clone_of_a_snapshot_hangs_from_the_snapshots_volume(self):
        self.cluster.run("volume", "create", "marked")
        self.cluster.run("sql", "marked", "-c", "create table visits(who text)")
        self.cluster.run("snapshot", "marked", "first")
        self.cluster.run("clone", "marked", "of-first", "--at", "first")
        told = first(self.console("marked"), "history", lambda data: data["complete"])
        self.assertEqual([(row["volume"], row["from"]["volume"]) for row in told["epochs"] if row["how"] == "clone"],
                         [("of-first", "marked")])

    def test_an_expired_branch_leaves_the_page(self):
        self.cluster.run("volume", "create", "brief")
        self.cluster.run("sql", "brief", "-c", "create table visits(who text)")
        empty = self.cluster.json("history", "brief")["vdl"]
        self.cluster.run("sql", "brief", "-c", "insert into visits values ('hidden')")
        self.cluster.run("backtrack", "brief", "--to", empty)
        self.cluster.run("sql", "brief", "-c", "insert into visits values ('later')")
        console = self.console("brief")
        first(console, "history", lambda data: data["branches"])
        self.cluster.run("volume", "retain", "brief", "--retention", "1s")
        first(console, "history", lambda data: data["complete"] and not data["branches"])

    def test_a_dry_run_tells_of_a_lost_quorum_also_if_the_writer_ends(self):
        self.assertEqual(self.console().run("kill", "compute,n1,n2,n3", "--dry-run")["cost"]["breaks"], "writes")

    def test_two_consoles_have_their_own_ports_and_tokens_and_see_each_other(self):
        one, other = self.console(), self.console()
        self.assertNotEqual(one.host, other.host)
        self.assertEqual(one.run("pause", "n2")["rc"], 0)
        first(other, "state", lambda state: state["nodes"][1]["state"] == "paused")
        self.assertEqual(other.run("resume", "n2")["rc"], 0)
        first(one, "state", lambda state: state["nodes"][1]["state"] == "up")
        other.token = one.token
        self.assertIn("error", other.run("kill", "n2"))

    def test_the_advice_to_ask_first_can_be_typed(self):
        console = self.console()
        advice = console.run("restart", "n6", "--force")["error"]["next"]
        self.assertIn("writes continue", console.run(*advice.split("hexad ")[1].split())["says"])
        self.assertEqual(console.run("restart", "n6", "--force")["rc"], 0)

    def test_undo_drops_only_its_own_unchanged_clone(self):
        console = self.console()
        self.assertEqual(console.run(*console.run("clone", "main", "dev")["undo"]).get("rc"), 0)
        undo = console.run("clone", "main", "dev")["undo"]
        self.cluster.run("sql", "dev", "-c", "insert into visits values ('work')")
        self.assertIn("has changed", console.run(*undo)["error"]["why"])
        self.cluster.run("volume", "drop", "dev", "--force")
        self.cluster.run("volume", "create", "dev")
        self.assertIn("another volume", console.run(*undo, "--force")["error"]["why"])
        self.assertIsNotNone(self.cluster.volume("dev"))

    def test_a_backup_has_a_row(self):
        self.cluster.run("volume", "create", "saved")
        console = self.console("saved")
        self.assertEqual(first(console, "state")["services"][-1]["state"], "none")
        folder = self.enterContext(tempfile.TemporaryDirectory())
        self.cluster.run("backup", "start", "saved", f"{folder}/archive", "--key-file", f"{folder}/key")
        self.addCleanup(self.cluster.run, "backup", "stop", "saved")
        row = first(console, "state", lambda state: state["services"][-1]["state"] == "running")["services"][-1]
        self.assertEqual((row["kind"], row["bad"]), ("backup", False))
        self.assertIn(f"{folder}/archive", row["address"])

    def test_a_workload_runs_only_on_a_database(self):
        self.cluster.run("volume", "create", "pages")
        self.assertIn("no database server", self.console("pages").run("workload", "start", "pages")["says"])
        self.assertIn("error", self.console("main", "--look").run("workload", "start", "main"))

    def test_a_probe_that_takes_minutes_is_ended(self):
        console = self.console("--probe", NUMBERS.format(10**11, "count(*)"))
        self.probe(console, lambda moment: "time" in moment["error"])
        self.assertIsNone(first(console, "state")["volume"]["rows"])

    def test_a_probe_gives_100_rows_at_most(self):
        found = self.probe(self.console("--probe", NUMBERS.format(500, "n")), lambda moment: moment["found"])["found"]
        self.assertEqual((len(found["rows"]), found["more"]), (100, True))

    def test_a_probe_names_all_its_columns(self):
        found = self.probe(self.console("--probe", "select 1 as a, 2 as b"), lambda moment: moment["found"])["found"]
        self.assertEqual(found["columns"], ["a", "b"])

    def test_rejects_an_unknown_volume(self):
        console = self.console()
        for volume, status in (("missing", 404), ("No%20name", 400)):
            with console.open(f"/events?volume={volume}") as response:
                self.assertEqual(response.status, status)

    def test_a_probe_cannot_write(self):
        self.probe(self.console("--probe", "delete from visits"), lambda moment: "read-only" in moment["error"])
        self.assertGreater(self.cluster.rows(), 0)

    def test_a_failed_probe_is_not_hidden_behind_an_older_count(self):
        console = self.console()
        counted = first(console, "second", lambda second: second["rows"])
        self.cluster.run("pause", "compute", "--force")
        self.addCleanup(self.cluster.run, "resume", "compute")
        moment = console.ask(f"/at?t={counted['t']}")
        self.assertIsNone(moment["rows"])
        self.assertTrue(moment["error"])

    def test_a_page_that_slept_is_told_what_it_missed(self):
        console = self.console()
        slept = first(console, "second")["t"]
        self.cluster.run("sql", "-c", "insert into visits values ('meanwhile')")
        self.cluster.run("restart", "n5")
        woke = now_ms()
        first(console, "second", lambda second: second["t"] > woke)
        hello = first(console, "hello", since=slept)
        self.assertGreater(min(second["t"] for second in hello["seconds"]), slept)
        self.assertIn("n5", [fault["target"] for fault in hello["faults"]])
        overnight = first(console, "hello", since=slept - 10 * 3_600_000)["seconds"]
        self.assertEqual(overnight, sorted(overnight, key=lambda second: second["t"]))
        self.assertLessEqual({slept, *(second["t"] for second in hello["seconds"])}, {second["t"] for second in overnight})

    def test_follows_the_cluster_to_other_ports(self):
        console = self.console()
        taken = [first(console, "hello")["nodes"][0]["address"], self.cluster.volume()["sql"]]
        self.cluster.run("down")
        for address in taken:
            host, port = address.split(":")
            self.enterContext(socket.create_server((host, int(port))))
        self.cluster.run("up")
        self.cluster.run("sql", "-c", "insert into visits values ('moved')")
        rows = self.cluster.rows()
        state = first(console, "state", lambda now: now["nodes"][0]["state"] == "up" and now["volume"]["rows"] == rows)
        self.assertNotIn(state["nodes"][0]["address"], taken)

    def test_does_not_know_the_commits_of_a_bench(self):
        self.cluster.run("volume", "create", "bench")
        console = self.console("bench")
        self.assertEqual(first(console, "state")["volume"]["writer"], "none")
        words = [self.cluster.hexad, "bench", "write", "--depth", "1", "--seconds", "600", "--dir", self.cluster.folder]
        bench = self.enterContext(subprocess.Popen(words, stdout=subprocess.DEVNULL))
        self.addCleanup(bench.kill)
        first(console, "state", lambda state: state["volume"]["writer"] == "up" and state["volume"]["vdl"] > 10)
        self.assertIsNone(first(console, "second")["commits"])
        self.cluster.run("pause", "bench", "--force")
        first(console, "state", lambda state: state["volume"]["writer"] == "paused")


class Standby(unittest.TestCase):
    def test_what_is_predicted_for_a_server_happens(self):
        cluster = self.enterContext(contextlib.closing(Cluster(HEXAD, "--faults", "--standbys", "1")))
        cluster.run("redis")
        console = self.enterContext(contextlib.closing(Console(cluster, "redis")))

        def headline(text):
            return first(console, "state", lambda state: text in state["tolerance"]["text"])

        def cost(*argv):
            return console.run(*argv, "--dry-run")["cost"]["text"]

        own = headline("causes a failover")["volume"]["zone"]
        other = {"a": "b", "b": "a"}[own]
        self.assertIn(f"a failover to zone {other}", cost("kill", f"az:{own}"))
        self.assertIn(f"a failover to zone {other}", cost("cut", f"az:{own}", f"az:{other},az:c"))
        cluster.run("cut", f"az:{own}", "--force")
        first(console, "state", lambda state: state["volume"]["zone"] == other)
        cluster.run("slow", "n6", "--disk", "5ms")
        self.assertRegex(console.run("heal")["says"], r"^healed n6: fsync \+5 ms, \d+ links$")
        headline(f"losing zone {other} causes a failover to zone {own}")

        cluster.run("kill", f"az:{own}")
        server, standby = headline("If one more node fails, the database stops")["services"][:2]
        self.assertEqual((server["state"], server["bad"], standby["state"]), ("up", False, "down"), server)
        self.assertIn("the database stops", cost("kill", "n5"))
        cluster.run("kill", "n5", "--force")
        headline("The database has stopped")
        first(console, "state", lambda state: state["services"][0]["state"] != "up")


if __name__ == "__main__":
    unittest.main(argv=[sys.argv[0], *sys.argv[2:]], verbosity=2)
