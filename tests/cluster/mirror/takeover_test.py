"""Drills, and what a takeover needs besides the volume: the old endpoint closes, and the backup goes on."""
import socket

from harness import REFUSED, main
from harness.postgres import query, query_column
from regions import MirrorTest


def url_of(server):
    return f"postgresql://postgres@{server['address']}/postgres"


def refuses_connections(address):
    host, _, port = address.rpartition(":")
    with socket.socket() as client:
        return client.connect_ex((host, int(port))) != 0


class TakeoverTest(MirrorTest):
    def test_a_drill_on_a_clone_then_a_promotion(self):
        east, west = self.region("east"), self.region("west")
        old = east.json("postgres", "pg", "--pause-after", "2s")
        query(url_of(old), "create table t as select 1 n")
        west.follow("pg", east)
        archive = west.scratch / "archive", "--key-file", west.scratch / "key"
        west.hexad("backup", "start", "pg", *archive)

        west.hexad("clone", "pg", "drill")
        query(url_of(west.json("postgres", "drill")), "delete from t")
        west.hexad("volume", "drop", "drill", "--force")
        query(url_of(old), "insert into t values (2)")
        west.follow("pg", east)

        east.wait_for("a pause", lambda: east.cluster.volume("pg")["server"]["state"] == "paused")
        promoted = west.json("mirror", "promote", "pg", "--force")
        self.assertTrue(promoted["has_backup"])
        east.wait_for("a stopped server", lambda: east.cluster.volume("pg")["server"]["stopped"])
        east.wait_for("a closed port", lambda: refuses_connections(old["address"]))
        query(url_of(promoted["server"]), "insert into t values (3)")
        west.hexad("backup", "snapshot", "pg", "after")
        west.hexad("restore", archive[0], "pg", *archive[1:], "--as", "copy")
        self.assertEqual(query_column(url_of(west.json("postgres", "copy")), "select n from t order by n"), [1, 2, 3])

    def test_a_promoted_copy_does_not_demote_production_without_force(self):
        east, west = self.sql_pair()
        west.hexad("mirror", "stop", "shop")
        self.assertIn("shop has no backup in west", west.hexad("mirror", "promote", "shop", "--force"))
        self.assertIn("volume drop shop", west.hexad("mirror", "start", "shop", "--from", east.directory, code=REFUSED))
        follow = "mirror", "start", "shop", "--from", west.directory
        self.assertIn("--force", east.hexad(*follow, code=REFUSED))
        east.sql("insert into t(n) values (2)", "shop")
        self.assertEqual(east.json(*follow, "--force")["clone"], "shop-lost-1")


if __name__ == "__main__":
    main()
