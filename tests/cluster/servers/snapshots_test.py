"""Snapshots, moves of a name, undrop, bisect and size limits (docs/guides/time-travel.md)."""
import os
import signal
import subprocess
import threading
import time
from unittest import mock

from harness import FAILED, REFUSED, USAGE, main, run
from harness.case import now
from harness.postgres import query
from harness.servers import SupervisedTest, port_of
from hosted import HostedTest
from printed_clients import ask

WAL_TIMELINE = "SELECT substr(pg_walfile_name(pg_current_wal_lsn()), 1, 8)::int"


class SnapshotCases:
    def expire_history(self, volume, moment):
        self.hexad("volume", "retain", volume, "--retention", "1s")
        self.wait_for("the moment to expire",
                      lambda: self.attempt("backtrack", volume, "--to", moment, "--dry-run").returncode == FAILED)

    def snapshots(self, volume, kind):
        return [one for one in self.json("snapshot", "list", volume)["snapshots"] if one["kind"] == kind]

    def check_return_and_undrop(self, volume):
        """REQUIRES: its server is PostgreSQL, and has the option work_mem=7MB."""
        served = self.json("postgres", volume)
        ask(served, "CREATE TABLE t AS SELECT 1 AS n")
        self.hexad("snapshot", volume, "first")
        moment = now()
        ask(served, "UPDATE t SET n = 2")
        self.expire_history(volume, moment)
        self.assertIn("the last snapshot before it is first",
                      self.hexad("clone", volume, "x", "--at", moment, code=FAILED))
        self.assertIn("start a new WAL timeline", self.hexad("backtrack", volume, "--to", "first", "--dry-run"))
        undo = self.json("backtrack", volume, "--to", "first")["undo"]
        self.assertEqual(ask(served, "SELECT n FROM t"), "1")
        self.hexad("backtrack", volume, "--to", undo)
        self.assertEqual(ask(served, "SELECT n FROM t"), "2")
        self.assertEqual(ask(served, WAL_TIMELINE), "3", "no WAL file name is used twice")
        self.assertEqual([one["clone_of"] for one in self.status()["volumes"] if one["name"] == volume], [None])

        self.assertTrue(self.json("volume", "drop", volume, "--force")["kept"])
        self.assertEqual([one["name"] for one in self.json("volume", "list")["dropped_volumes"]], [volume])
        self.assertEqual(port_of(self.json("volume", "undrop", volume)), port_of(served))
        self.assertEqual(ask(served, f"SELECT n, current_setting('work_mem'), ({WAL_TIMELINE}) FROM t"), "2|7MB|3")
        self.assertEqual([one["name"] for one in self.snapshots(volume, "named")], ["first"])
        self.assertEqual([event["what"] for event in self.json("history", volume)["events"]],
                         ["backtrack to first", f"backtrack to {undo}", "drop", "undrop"])
        self.assertEqual(self.json("volume", "list")["dropped_volumes"], [])

    def check_bisect(self, volume):
        served = self.json("postgres", volume)
        self.hexad("volume", "retain", volume, "--retention", "1h")
        ask(served, "CREATE TABLE log (n int)")
        for number in range(1, 13):
            ask(served, f"INSERT INTO log VALUES ({number})")
        found = self.json("bisect", volume, "--sql", "SELECT count(*) < 9 FROM log")
        self.assertIn("last_good", found, found)
        self.assertEqual([one["name"] for one in self.status()["volumes"] if "bisect" in one["name"]], [])
        for end, rows in ("last_good", "8"), ("first_bad", "9"):
            clone = self.json("clone", volume, end, "--at", found[end]["at"], "--serve")
            self.assertEqual(ask(clone, "SELECT count(*) FROM log"), rows)


class Local(SnapshotCases, SupervisedTest):
    def test_postgres(self):
        self.start()
        self.hexad("postgres", "shop", "--", "--work_mem=7MB")
        self.hexad("backup", "start", "shop", self.scratch / "archive", "--key-file", self.scratch / "key")
        self.check_return_and_undrop("shop")
        series = self.json("backup", "list", self.scratch / "archive", "--key-file", self.scratch / "key")["series"]
        self.assertEqual([one["restored_from"] for one in series], [None] + [one["id"] for one in series[:-1]], series)
        self.assertEqual(len(series), 3)
        self.assertNotIn("cleared the parent's settings", self.hexad("logs", "shop", "-n", "1000"))
        self.check_bisect("shop")

        self.hexad("volume", "protect", "shop")
        self.hexad("clone", "last_good", "shop", "--replace", code=REFUSED)
        self.hexad("backtrack", "shop", "--to", "first", code=REFUSED)
        self.hexad("volume", "unprotect", "shop")
        self.hexad("clone", "main", "shop", "--replace", code=REFUSED)
        port = port_of(self.server("shop"))
        self.hexad("clone", "last_good", "shop", "--replace")
        self.assertFalse(self.json("volume", "drop", "last_good", "--force")["kept"])
        self.assertEqual((query(port, "SELECT count(*) FROM log"), query(port, WAL_TIMELINE)), (8, 4))

    def test_an_undrop_keeps_the_readers_address(self):
        self.start()
        started = self.hexad("postgres", "shop", "--replicas", "1")
        (readers,) = (line for line in started.splitlines() if line.startswith("readers"))
        self.hexad("volume", "drop", "shop", "--force")
        self.assertIn(readers.split()[1], self.hexad("volume", "undrop", "shop"))

    def test_an_update_beyond_the_log_limit_leaves_the_state_before_it(self):
        with mock.patch.dict(os.environ, HEXAD_SNAPSHOT_PERIOD="3s"):
            self.start()
        port = port_of(self.json("postgres", "shop"))
        query(port, "CREATE TABLE t AS SELECT n, md5(n::text) AS text, 0 AS v FROM generate_series(1, 100000) n",
              "CHECKPOINT")
        self.hexad("volume", "retain", "shop", "--retention-log", "4MiB")
        loaded = time.time()
        self.wait_for("two periods", lambda: self.snapshots("shop", "automatic") and time.time() > loaded + 9)
        moment = now()
        for _ in range(3):
            query(port, "UPDATE t SET v = 1, text = md5(text)", "SELECT pg_sleep(1)")
        self.wait_for("a shorter window",
                      lambda: query(port, "CHECKPOINT") or self.cluster.volume("shop")["log_limited"])
        self.assertIn("The log limit of 4 MiB has shortened", self.hexad("status"))
        self.hexad("backtrack", "shop", "--to", moment, code=FAILED)
        newest = now()
        self.wait_for("later snapshots",
                      lambda: query(port, "CHECKPOINT") or self.snapshots("shop", "automatic")[-1]["time"] > newest)
        kept = [one for one in self.snapshots("shop", "automatic") if one["before_burst"]]
        found = self.json("bisect", "shop", "--sql", "SELECT count(*) = 100000 FROM t WHERE v = 0")["last_good"]["at"]
        self.assertIn(found, [one["name"] for one in self.snapshots("shop", "automatic")])
        self.assertTrue(kept)
        self.hexad("backtrack", "shop", "--to", found)
        self.assertEqual(query(port, "SELECT count(*) FROM t WHERE v = 0"), 100000)

    def test_the_built_in_sql_and_files(self):
        self.start()
        self.sql("CREATE TABLE t (n int); INSERT INTO t VALUES (1)")
        self.hexad("snapshot", "main", "one")
        self.hexad("snapshot", "main", "one", code=FAILED)
        self.hexad("snapshot", "main", "auto-1", code=USAGE)
        self.sql("UPDATE t SET n = 2")
        moment = now()
        self.sql("UPDATE t SET n = 3")
        self.assertEqual(self.column("SELECT n FROM t", "main@one"), [1])
        self.assertIn("forked_at", self.json("backtrack", "main", "--to", "one"), "in the window, it is a backtrack")
        self.sql("UPDATE t SET n = 4")
        self.expire_history("main", moment)
        self.hexad("backtrack", "main", "--to", "one")
        self.assertEqual(self.column("SELECT n FROM t"), [1])
        self.hexad("clone", "main", "copy", "--at", "one")
        self.assertEqual((self.column("SELECT n FROM t", "copy"), self.cluster.volume("copy")["clone_of"]),
                         ([1], "main@one"))
        self.assertEqual([one["name"] for one in self.status()["volumes"]], ["copy", "main"])
        self.hexad("volume", "retain", "copy", "--max-size", "1MiB")
        big = "CREATE TABLE big AS SELECT repeat('x', 1000) FROM generate_series(1, 2000)"
        self.assertIn("--max-size", self.hexad("sql", "copy", "-c", big, code=FAILED))
        self.hexad("volume", "retain", "copy", "--max-size", "none")
        self.sql(big, "copy")

        self.hexad("volume", "create", "files", "--max-size", "8MiB")
        self.assertIn("No space left",
                      self.hexad("run", "files", "--", "dd", "if=/dev/urandom", "of=a", "bs=1M", "count=20", code=1))
        self.hexad("run", "files", "--", "sh", "-c", "rm a && sleep 1 && head -c 4M /dev/urandom >b && echo old >note")
        self.hexad("snapshot", "files", "old")
        self.hexad("run", "files", "--", "sh", "-c", "echo new >note")
        self.assertIn("old", self.hexad("run", "files@old", "--", "cat", "note"))
        self.hexad("volume", "drop", "files")
        self.hexad("volume", "create", "files")
        self.assertIn("--as", self.hexad("volume", "undrop", "files", code=REFUSED))
        self.hexad("volume", "undrop", "files", "--as", "earlier")
        self.assertIn("new", self.hexad("run", "earlier", "--", "cat", "note"))
        self.assertEqual((len(self.snapshots("earlier", "named")), self.snapshots("files", "named")), (1, []))
        self.hexad("volume", "drop", "earlier")
        self.assertIn("--id", self.hexad("volume", "drop", "earlier", "--purge", code=REFUSED))
        [dropped] = self.json("volume", "list")["dropped_volumes"]
        self.hexad("volume", "drop", "earlier", "--purge", "--id", dropped["id"])
        self.hexad("volume", "undrop", "earlier", code=FAILED)
        self.assertEqual(self.status()["orphans"], [])

    def test_clones_and_earlier_volumes_of_a_name_come_back(self):
        self.start()
        self.sql("CREATE TABLE t (n int); INSERT INTO t VALUES (1)")
        for value in 2, 3, 4:
            self.hexad("clone", "main", "dev")
            self.sql(f"UPDATE t SET n = {value}", "dev")
            self.hexad("snapshot", "dev", f"has-{value}")
            self.assertTrue(self.json("volume", "drop", "dev", "--force")["kept"])
        oldest, middle, newest = self.json("volume", "list")["dropped_volumes"]
        self.assertEqual((oldest["named_snapshots"], oldest["expires"]), (["has-2"], None))
        self.assertIn(f"undrop dev --id {middle['id']}", self.hexad("volume", "list"))
        self.hexad("volume", "undrop", "dev", "--id", "7", code=FAILED)
        self.hexad("volume", "undrop", "dev", "--id", oldest["id"])
        self.hexad("volume", "undrop", "dev", "--id", newest["id"], code=REFUSED)
        self.hexad("volume", "drop", "dev", "--id", middle["id"], code=USAGE)
        self.hexad("volume", "drop", "dev", "--id", middle["id"], "--purge")
        self.assertEqual(self.json("volume", "list")["dropped_volumes"], [newest])
        self.assertEqual((self.column("SELECT n FROM t", "dev"), self.cluster.volume("dev")["clone_of"]), ([2], "main"))

    def test_named_snapshots_outlast_their_volume(self):
        self.start()
        for volume in "files", "empty":
            self.hexad("volume", "create", volume)
        self.hexad("run", "files", "--", "sh", "-c", "echo old >note")
        self.hexad("snapshot", "files", "old")
        # An empty volume is not kept. So only its snapshot remains, as if `recover` had given it up.
        self.hexad("clone", "empty", "files", "--replace")
        self.assertFalse(self.json("volume", "drop", "files", "--force")["kept"])
        self.assertRegex(self.hexad("volume", "list"), r"Gone, except for its named snapshots \(old\).*undrop files")
        self.assertIn("its snapshot old", self.hexad("volume", "undrop", "files"))
        self.assertIn("old", self.hexad("run", "files", "--", "cat", "note"))
        self.assertEqual([one["name"] for one in self.snapshots("files", "named")], ["old"])

    def test_a_replaced_volume_keeps_its_kind_its_clones_and_its_space(self):
        self.start()
        self.sql("CREATE TABLE t (n int); INSERT INTO t VALUES (1)")
        self.hexad("volume", "create", "files")
        self.hexad("run", "files", "--", "touch", "note")
        self.assertIn("files holds files", self.hexad("clone", "files", "main", "--replace", code=REFUSED))
        self.hexad("clone", "main", "fixed")
        for _ in range(2):
            self.hexad("clone", "fixed", "main", "--replace")
        self.assertEqual(self.cluster.volume("fixed")["clone_of"], "main")
        self.assertIn("main (earlier)", self.hexad("volume", "list"))
        history = self.json("history", "main")
        self.assertEqual([one["name"] for one in history["clones"]], ["fixed"])
        self.assertEqual([one["epoch"] for one in history["epochs"]], list(range(len(history["epochs"]))))

    def test_bisect_survives_its_check_and_cleans_up_after_kill_9(self):
        self.start()
        self.sql("CREATE TABLE t (n int)")
        for number in range(1, 7):
            self.sql(f"INSERT INTO t VALUES ({number})")
        marker = f"hexad-bisect-test-{os.getpid()}"
        check = f"""(exec -a {marker} sleep 600) & n=$(psql "$DATABASE_URL" -XAtc 'SELECT count(*) FROM t') || exit 1
                    [ $n != 3 ] || wait; [ $n -lt 4 ]"""
        found = self.attempt("--json", "bisect", "main", "--timeout", "2s", "--", "bash", "-c", check)
        self.assertIn('"skipped":1', found.stdout.replace(" ", ""), found.stderr)
        self.assertEqual(subprocess.run(["pgrep", "-f", f"^{marker}"], check=False).returncode, 1)
        self.assertIn("nothing to find", self.hexad("bisect", "main", "--", "true", code=FAILED))
        self.assertIn("none of the states", self.hexad("bisect", "main", "--sql", "SELECT 0", code=FAILED))
        started = self.scratch / "started"
        bisect = self.start_child(self.command("bisect", "main", "--", "sh", "-c", f"touch {started}; sleep 5"))
        self.wait_for("the check", started.exists)
        bisect.send_signal(signal.SIGKILL)
        self.wait_for("the clone to go", lambda: len(self.status()["volumes"]) == 1)

    def test_shards_and_killed_commands(self):
        self.start()
        port = port_of(self.json("redis", "carts", "--shards", "3"))
        keys = [f"key{number}" for number in range(9)]

        def redis(*words):
            return run("redis-cli", "-c", "-p", port, *words).strip()
        for value in "old", "new":
            for key in keys:
                redis("SET", key, value)
            self.hexad("snapshot", "carts", value)
        moment = now()
        for key in keys:
            redis("SET", key, "latest")
        self.expire_history("carts", moment)
        for words in (("backtrack", "carts", "--to", "old"), ("volume", "drop", "carts", "--force"),
                      ("volume", "undrop", "carts")):
            delay_s, code = 0.05, None
            while code != 0:
                command = self.start_child(self.command(*words), stdout=subprocess.DEVNULL)
                timer = threading.Timer(delay_s, command.kill)
                timer.start()
                code = command.wait()
                timer.cancel()
                self.assertLessEqual(code, 0, words)
                delay_s *= 1.7
        self.assertEqual({redis("GET", key) for key in keys}, {"old"})
        port = port_of(self.json("clone", "carts", "copy", "--at", "new", "--serve"))
        self.assertEqual({redis("GET", key) for key in keys}, {"new"})


class Hosts(SnapshotCases, HostedTest):
    engine = "postgres"

    def test_postgres(self):
        self.hexad("up")
        self.hexad("postgres", "--", "--work_mem=7MB")
        self.check_return_and_undrop("postgres")
        self.assertIn("hexad-clones", self.hexad("bisect", "postgres", "--sql", "SELECT 1", code=FAILED))
        self.start_managers()
        self.check_bisect("postgres")


if __name__ == "__main__":
    main(private_network=True)
