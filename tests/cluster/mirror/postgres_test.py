"""PostgreSQL across interrupted and complete switches, a promotion and a fail back."""
import signal
import socket

from harness import PATIENCE_S, REFUSED, main
from harness.case import now
from harness.postgres import query, query_column
from harness.servers import frozen
from regions import MirrorTest

ROWS = "select n from t order by n"
SLOTS = "select slot_name from pg_replication_slots"
WAL_TIMELINE = "select left(pg_walfile_name(pg_current_wal_lsn()), 8)::int"


def server_of(region, volume="pg"):
    return region.cluster.volume(volume)["server"]


def url_of(server):
    return f"postgresql://postgres@{server['address']}/postgres"


class PostgresTest(MirrorTest):
    def read_until(self, process, text):
        self.assertTrue(any(text in line for line in process.stdout), f"it exited without saying '{text}'")

    def interrupt(self, process):
        process.send_signal(signal.SIGINT)
        self.assertEqual(process.wait(PATIENCE_S), 1)
        return process.stdout.read()

    def interrupt_before_demotion(self, east, west):
        before = server_of(east)
        with frozen(before["supervisors"][0]["pid"]):  # so the switch keeps waiting
            switch = west.begin("mirror", "switch", "pg")
            self.read_until(switch, "stopping the server of east")
            self.assertIn("east is still the primary", self.interrupt(switch))
        east.wait_for("a restart", lambda: (new := server_of(east))["state"] == "up" and new["pid"] != before["pid"])
        query(url_of(before), "insert into t values (2)")

    def interrupt_after_demotion(self, east, west):
        with frozen(server_of(east)["supervisors"][0]["pid"]):
            switch = west.begin("mirror", "switch", "pg", "--timeout", "10m")
            self.read_until(switch, "stopping the server of east")
            west.hexad("pause", "runner")
        east.wait_for("the demotion", lambda: east.role("pg") == "demoted")
        self.assertIn("there may be no primary", self.interrupt(switch))
        self.assertEqual(west.role("pg"), "mirror")
        self.assertIn("run the switch again", east.hexad("postgres", "pg", code=REFUSED))
        west.hexad("resume", "runner")

    def switch(self, east, west):
        switched = west.json("mirror", "switch", "pg")
        url = url_of(switched["server"])
        self.assertEqual(query_column(url, ROWS), [1, 2])
        self.assertEqual(query_column(url, "show work_mem") + query_column(url, "show app.key"), ["5MB", "hidden"])
        # Neither a clone nor a backtrack.
        self.assertEqual(query_column(url, SLOTS) + query_column(url, WAL_TIMELINE), ["kept", 1])
        east.wait_for("a stopped server", lambda: server_of(east)["stopped"])
        again = west.json("mirror", "switch", "pg")
        self.assertEqual((again["switched"], again["server"]), (False, switched["server"]))
        return url

    def promote(self, east, west, west_url):
        """West's last row never reaches east."""
        query(west_url, "insert into t values (3)")
        east.follow("pg", west)
        east.hexad("down")
        query(west_url, "insert into t values (4)")
        west.hexad("down")
        east.hexad("up")
        self.assertRegex(east.hexad("mirror", "promote", "pg", code=REFUSED),
                         "commits after .* may be lost, and west may still take writes")
        with socket.create_server(("127.0.0.1", int(server_of(east)["address"].rpartition(":")[2]))):
            promoted = east.json("mirror", "promote", "pg", "--force")
        self.assertEqual(promoted["undemoted"], ["west"])
        url = url_of(promoted["server"])
        self.assertEqual(query_column(url, ROWS), [1, 2, 3])
        self.assertEqual(query_column(url, SLOTS) + query_column(url, WAL_TIMELINE), [2])  # as after a backtrack
        query(url, "insert into t values (5)")

    def fail_back(self, east, west):
        west.attempt("up")  # on a slow machine its server may start, and be fenced a moment later
        west.wait_for("the demotion", lambda: "pg is demoted" in west.attempt("doctor").stdout)
        west.wait_for("a stopped server", lambda: (server := server_of(west))["stopped"] and server["state"] == "down")
        self.assertIn("no longer the primary", west.hexad("postgres", "pg", code=REFUSED))
        started = west.json("mirror", "start", "pg")
        self.assertEqual(started["clone"], "pg-lost-1")
        self.assertLess(0, started["copied_pages"])
        self.assertLess(started["copied_pages"], self.first_copy * 0.75)  # mostly the new timeline's WAL segment
        self.assertEqual(query_column(url_of(west.json("postgres", "pg-lost-1")), ROWS), [1, 2, 3, 4])
        self.assertEqual(query_column(url_of(west.json("mirror", "switch", "pg")["server"]), ROWS), [1, 2, 3, 5])

    def test_life_cycle(self):
        east, west = self.region("east"), self.region("west")
        east.hexad("postgres", "pg", "--", "-c", "work_mem=5MB", "-c", "app.key=hidden", "-c", "wal_level=logical")
        url = url_of(server_of(east))
        query(url, "create table t(n integer); insert into t values (1)")
        query(url, "select pg_create_logical_replication_slot('kept', 'pgoutput')")
        self.first_copy = west.follow("pg", east)["copied_pages"]
        self.assertIn("is a mirror", west.hexad("postgres", "pg", code=REFUSED))
        west.hexad("clone", "pg", "reports")
        self.assertEqual(query_column(url_of(west.json("postgres", "reports")), ROWS), [1])
        west.hexad("postgres", "reports", "--stop")

        self.interrupt_before_demotion(east, west)
        self.interrupt_after_demotion(east, west)
        self.promote(east, west, self.switch(east, west))
        self.fail_back(east, west)

    def test_a_switch_passes_on_a_backtrack_that_the_server_has_not_seen(self):
        east, west = self.region("east"), self.region("west")
        url = url_of(east.json("postgres", "pg"))
        query(url, "select pg_create_physical_replication_slot('undone')", "create table t as select 1 n")
        target = now()
        query(url, "insert into t values (2)")
        west.follow("pg", east)
        east.hexad("postgres", "pg", "--stop")
        east.hexad("backtrack", "pg", "--to", target)
        east.hexad("run", "pg", "--", "touch", "other-writes")
        url = url_of(west.json("mirror", "switch", "pg")["server"])
        self.assertEqual([query_column(url, ROWS), query_column(url, SLOTS)], [[1], []])
        url = url_of(east.json("mirror", "switch", "pg")["server"])
        query(url, "select pg_create_physical_replication_slot('kept')")
        url = url_of(west.json("mirror", "switch", "pg")["server"])  # each has seen its backtracks by now
        self.assertEqual(query_column(url, SLOTS), ["kept"])


if __name__ == "__main__":
    main()
