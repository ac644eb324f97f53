"""A region of a global table that expires items alone, loses commits, is dropped, or stops being the primary."""
import json
import shutil
import time

from clients import sdk, table
from harness import FAILED, main
from hosted import HOSTS, HostedTest
from notation import TablesTest, item
from regions import REPLICATE, RegionSteps, client_of, put


class Local(RegionSteps, TablesTest):
    directory_name = "east"
    poll_interval_s = 0.2

    def setUp(self):
        super().setUp()
        self.create("orders")
        self.call("UpdateTimeToLive", TimeToLiveSpecification={"Enabled": True, "AttributeName": "due"})
        self.other = self.add_cluster("west")
        self.hexad(*REPLICATE, "--with", self.other.folder)
        self.east, self.west = sdk(self.url), client_of(self.other)

    def test_an_expiry_does_not_undo_a_renewal(self):
        soon = int(time.time()) + 20
        for p in "renewed", "left":
            self.put(p=p, v="old", due=soon)
        self.await_items({"renewed": "old", "left": "old"}, self.west)
        self.call("UpdateTimeToLive", TimeToLiveSpecification={"Enabled": False, "AttributeName": "due"})
        self.hexad("kill", "runner")
        self.other.run("kill", "runner")
        self.put(p="renewed", v="new", due=soon + 3600)
        self.await_items({}, self.west)
        self.hexad("up")
        self.other.run("up")
        self.await_items({"renewed": "new"}, self.east, self.west)

    def test_an_item_whose_key_is_its_expiry_time(self):
        self.create("events", {"due": "N"})
        self.put(due=int(time.time()) - 60)
        self.hexad("dynamodb", "replicate", "events", "--volume", "shop", "--with", self.other.folder)
        self.assertEqual(self.west.scan(TableName="events")["Count"], 1)
        self.call("UpdateTimeToLive", TimeToLiveSpecification={"Enabled": True, "AttributeName": "due"})
        self.wait_for("the expiry in west", lambda: self.west.scan(TableName="events")["Count"] == 0)

    def test_an_empty_table_gets_the_ttl_when_it_joins(self):
        south = self.add_cluster("south")
        south.run("dynamodb", "shop")
        client_of(south).create_table(**table("orders", p="S"))
        self.assertIn("between east, south and west", self.hexad(*REPLICATE, "--with", south.folder))
        ttl = client_of(south).describe_time_to_live(TableName="orders")["TimeToLiveDescription"]
        self.assertEqual(ttl, {"TimeToLiveStatus": "ENABLED", "AttributeName": "due"})

    def test_an_unsafe_recovery_ends_the_replication(self):
        put(self.east, a="kept")
        self.await_items({"a": "kept"}, self.west)
        self.hexad("down")
        for node in "n3", "n4", "n5", "n6":
            shutil.rmtree(self.data(node))
        for node in "n1", "n2":
            self.hexad("restart", node, "--force")
        plan = self.hexad("recover", "--yes", "--unsafe")
        self.assertIn("It restarts from that commit", plan)
        self.assertEqual(plan.count("global tables will no longer be replicated"), 1)
        self.hexad("up")
        self.await_items({"a": "kept"}, client_of(self.cluster))
        self.wait_for("west to notice", lambda: "table orders has left" in self.other.run("status"))

    def test_the_peer_of_a_dropped_volume_says_what_to_do(self):
        self.hexad("volume", "drop", "shop", "--force")
        self.wait_for("west to notice", lambda: "--remove east" in json.dumps(self.other.status()["jobs"]))
        self.other.run(*REPLICATE, "--remove", "east")
        self.assertEqual(self.other.status()["jobs"], [])


class Hosts(RegionSteps, HostedTest):
    def test_after_a_mirror_switch(self):
        prod = self.client(HOSTS[0])
        prod.create_table(**table("orders", p="S"))
        prod.put_item(TableName="orders", Item=item(p="a", v="prod"))
        peer, mirror = map(self.add_cluster, ("west", "spare"))
        self.hexad(*REPLICATE, "--with", peer.folder, code=FAILED)  # the job is registered, and awaits its files
        mirror.run("mirror", "start", "shop", "--from", self.directory)
        mirror.run("mirror", "switch", "shop")
        self.await_items({"a": "prod"}, client_of(mirror))
        self.assertIn("does not serve shop", self.hexad("up"))
        for outcome in "has stopped", "does not run here":
            self.assertRegex(self.hexad(*REPLICATE, "--stop"), f"{outcome}.*--remove prod")
        self.assertNotIn("replication", [job["kind"] for job in self.status()["jobs"]])


if __name__ == "__main__":
    main()
