"""Other commands on volumes that are not primaries, and the cases in which a mirror must refuse or stop."""
import pathlib
import shutil

from harness import REFUSED, main, run
from regions import MirrorTest


class CommandsTest(MirrorTest):
    def check_refused_starts(self, east, west):
        west.hexad("mirror", "start", "shop2", code=2)
        self.assertIn("east has no volume", west.hexad("mirror", "start", "shop2", "--from", east.directory, code=1))
        self.assertIn("names this cluster", west.hexad("mirror", "start", "main", "--from", west.directory, code=2))
        refusal = west.hexad("mirror", "start", "main", "--from", east.directory, code=REFUSED)
        self.assertIn("volume main exists", refusal)
        west.sql("create table untouched(n integer)")
        self.assertIn("not the primary", east.hexad("mirror", "start", "shop", "--from", west.directory, code=REFUSED))
        east.hexad("mirror", "switch", "shop", code=REFUSED)
        east.hexad("mirror", "promote", "shop", "--force", code=REFUSED)

    def check_reads_and_refusals(self, west):
        for words in (("page", "shop", "0"), ("history", "shop"), ("volume", "show", "shop"), ("doctor",)):
            west.hexad(*words)
        read = run(*west.command("sqlite", "shop", "--at", "now"), input="select n + 41 from t;")
        self.assertIn("42", read)
        for words in (("backtrack", "shop", "--to", "now"), ("sql", "shop", "-c", "select 1"), ("redis", "shop"),
                      ("run", "shop", "--", "true"), ("bench", "write", "--volume", "shop", "--seconds", "1")):
            self.assertIn("clone shop NEW", west.hexad(*words, code=REFUSED))

    def check_supervisor_finds_higher_term(self, east, west):
        """West loses its way to east, and east's runner is paused, so only `hexad serve` can demote."""
        port = east.json("redis", "cache")["address"].rpartition(":")[2]
        cluster_file = pathlib.Path(shutil.copy(east.directory / "topology.toml", west.scratch / "far.toml"))
        west.hexad("mirror", "start", "cache", "--from", cluster_file)
        east.hexad("pause", "runner")
        cluster_file.unlink()
        west.hexad("restart", "runner")
        self.assertEqual(west.json("mirror", "promote", "cache", "--force", "--no-server")["undemoted"], ["far"])
        written = run("redis-cli", "-p", port, "set", "k", "v")
        self.assertEqual((written, east.role("cache")), ("OK", "primary"))
        east.hexad("kill", "cache")
        east.wait_for("a refusal", lambda: "no longer the primary" in east.hexad("logs", "cache"))
        self.assertEqual((east.role("cache"), east.cluster.volume("cache")["server"]["state"]), ("demoted", "down"))

    def test_a_mirror_follows_through_backtrack_repair_and_drop(self):
        east, west = self.sql_pair()
        self.check_refused_starts(east, west)
        self.check_reads_and_refusals(west)

        east.hexad("clone", "shop", "fixed")
        self.assertIn("start the mirror again", east.hexad("clone", "fixed", "shop", "--replace", code=REFUSED))

        before = east.cluster.volume("shop")["vdl"]
        east.sql("insert into t(n) values (2)", "shop")
        west.follow("shop", east)
        east.hexad("backtrack", "shop", "--to", before)
        east.sql("insert into t(n) values (3)", "shop")
        west.hexad("wipe", "n2")
        west.hexad("volume", "retain", "shop", "--retention", "2h")
        west.follow("shop", east)
        self.assertEqual(west.json("volume", "retain", "shop")["retention_window_ms"], 7_200_000)
        west.hexad("verify", "shop")

        east.hexad("volume", "drop", "shop", "--force")
        east.hexad("volume", "create", "shop")
        east.sql("create table t(n integer); insert into t values (9)", "shop")
        west.hexad("mirror", "start", "shop", "--from", east.directory, code=REFUSED)
        west.hexad("mirror", "switch", "shop", code=REFUSED)
        self.assertEqual(west.rows("shop"), [1, 3])

        west.hexad("volume", "drop", "shop")
        west.follow("shop", east)
        self.assertEqual(west.rows("shop"), [9])
        west.hexad("volume", "drop", "shop")  # while its replayer runs
        east.hexad("mirror", "stop", "shop", code=1)

    def test_writers_whose_volumes_are_demoted(self):
        east, west = self.region("east"), self.region("west", "--volume", "other")
        east.sql("create table t(n integer); insert into t values (1)")
        west.follow("main", east)
        west.hexad("mirror", "switch", "main")
        east.wait_for("the compute to close it", lambda: east.cluster.volume()["writer"] is None)
        east.hexad("restart", "compute")
        east.hexad("doctor")
        west.sql("insert into t values (2)")
        east.hexad("mirror", "switch", "main")
        self.assertEqual(east.column("select n from t order by n"), [1, 2])
        self.assertEqual(east.hexad("logs", "compute").count("not opened: volume main is a mirror"), 1)

        east.hexad("run", "files", "--", "sh", "-c", "echo first >note")
        west.follow("files", east)
        self.assertEqual(west.hexad("run", "files@now", "--", "cat", "note"), "first\n")
        holder = east.begin("run", "files", "--", "sh", "-c", "echo mounted; exec sleep 600")
        self.assertEqual(holder.stdout.readline(), "mounted\n")
        self.assertIn("east is still the primary", west.hexad("mirror", "switch", "files", code=REFUSED))
        self.assertEqual(west.json("mirror", "promote", "files", "--force")["undemoted"], [])
        self.assertIn("can no longer write its volume", holder.stdout.read())
        self.assertIn("mirror start files", east.hexad("run", "files", "--", "true", code=REFUSED))
        self.assertIn("no other cluster has", east.hexad("volume", "drop", "files", code=REFUSED))
        self.assertEqual(west.hexad("run", "files", "--", "cat", "note"), "first\n")
        self.check_supervisor_finds_higher_term(east, west)


if __name__ == "__main__":
    main()
