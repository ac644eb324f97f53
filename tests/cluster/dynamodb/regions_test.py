"""hexad dynamodb replicate (docs/guides/global-tables.md). The simulator has the races."""
import re
import shutil
import sys

from clients import sdk, table
from harness import LONG, REFUSED, main
from harness.case import now
from harness.cluster import Cluster
from hosted import HOSTS, HostedTest
from notation import TablesTest, definitions, index, item

REPLICATE = "dynamodb", "replicate", "orders", "--volume", "shop"


class RegionSteps:
    def add_cluster(self, name):
        cluster = Cluster(sys.argv[1], name=name)
        self.addCleanup(cluster.close)
        return cluster, sdk(cluster.json("dynamodb", "shop")["url"])

    def await_items(self, expected, *regions):
        for db in regions:
            self.wait_for(f"the items {expected}", lambda: expected == {
                one["p"]["S"]: one["v"]["S"] for one in db.scan(TableName="orders")["Items"]})


def put(db, **items):
    for p, v in items.items():
        db.put_item(TableName="orders", Item=item(p=p, v=v))


class Local(RegionSteps, TablesTest):
    directory_name = "east"
    poll_interval_s = 0.2

    def test_two_regions(self):
        east, (other, west) = sdk(self.url), self.add_cluster("west")
        join = *REPLICATE, "--with", other.folder
        self.create("orders", AttributeDefinitions=definitions(p="S", v="S"),
                    GlobalSecondaryIndexes=[index("by_v", "v")])
        put(east, a="old", b="old", c="old")
        west.create_table(**table("orders", p="N"))
        self.assertIn("keys are p:N and p:S", self.hexad(*join, code=REFUSED))
        west.delete_table(TableName="orders")
        self.assertEqual(self.json(*join)["regions"], ["east", "west"])
        self.assertEqual(west.scan(TableName="orders", IndexName="by_v")["Count"], 3)
        self.assertRegex(self.hexad("status"), "Replication of shop: .*from west")

        before = now()
        self.hexad("kill", "runner")
        other.run("kill", "runner")
        put(east, a="east")
        put(west, a="west", b="west", d="west")
        east.delete_item(TableName="orders", Key=item(p="b"))
        self.hexad("up")
        other.run("up")
        self.await_items({"a": "west", "c": "old", "d": "west"}, east, west)

        self.assertIn("ends the replication", self.hexad("backtrack", "shop", "--to", before))
        self.wait_for("west to notice", lambda: "table orders has left" in other.run("status"))
        self.assertIn("joins empty", self.hexad(*join, code=REFUSED))
        west.delete_table(TableName="orders")
        self.hexad(*join)
        put(east, c="last")
        self.hexad(*REPLICATE, "--stop")
        self.await_items({"a": "old", "b": "old", "c": "last"}, east, west)
        self.assertEqual(self.status()["jobs"] + other.status()["jobs"], [])


if LONG:
    class ThreeWithHosts(RegionSteps, HostedTest):
        def test_a_region_is_lost(self):
            prod = self.client(HOSTS[0])
            (second, west), (third, south) = map(self.add_cluster, ("west", "south"))
            prod.create_table(**table("orders", p="S"))
            put(prod, a="prod")
            advice = self.attempt(*REPLICATE, "--with", second.folder).stderr
            for host, target, source in re.findall(r"root@([\d.]+)\S* install .* /(etc\S+) < (\S+)", advice):
                (self.scratch / host / target).parent.mkdir(parents=True, exist_ok=True)
                shutil.copy(source, self.scratch / host / target)
            self.hexad(*REPLICATE, "--with", third.folder)
            second.run("kill", "runner")
            put(south, b="south")
            self.await_items({"a": "prod", "b": "south"}, prod)
            third.run("down")
            put(west, c="west")
            second.run("up")
            self.await_items({"a": "prod", "b": "south", "c": "west"}, prod, west)
            self.wait_for("the report", lambda: "from south" in str(self.status()["jobs"][0]["error"]))
            self.hexad(*REPLICATE, "--remove", "south")
            self.wait_for("health", lambda: all(one.status()["jobs"][0]["state"] == "running"
                                                for one in (self, second)))


if __name__ == "__main__":
    main()
