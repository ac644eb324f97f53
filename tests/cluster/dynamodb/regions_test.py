"""hexad dynamodb replicate (docs/guides/global-tables.md). The simulator has the races."""
import decimal
import re
import shutil

from clients import sdk, table
from harness import FAILED, LONG, REFUSED, main
from harness.case import now
from hosted import HOSTS, HostedTest
from notation import TablesTest, definitions, index, item
from regions import REPLICATE, RegionSteps, client_of, put


class Local(RegionSteps, TablesTest):
    directory_name = "east"
    poll_interval_s = 0.2

    def test_two_regions(self):
        other = self.add_cluster("west")
        join = *REPLICATE, "--with", other.folder
        self.assertIn("no active table orders", self.hexad(*join, code=FAILED))
        self.assertEqual([volume["name"] for volume in other.status()["volumes"]], ["main"])
        east, west = sdk(self.url), client_of(other)
        self.create("orders", AttributeDefinitions=definitions(p="S", v="S"),
                    GlobalSecondaryIndexes=[index("by_v", "v")])
        put(east, a="old", b="old", c="old")
        tiny = {"L": [{"N": "1E-130"}] * 125_000}  # 17 MB without exponents
        self.call("UpdateItem", Key=item(p="b"), AttributeUpdates={"tiny": {"Value": tiny}})
        west.create_table(**table("orders", p="N"))
        self.assertIn("keys are p:N and p:S", self.hexad(*join, code=REFUSED))
        west.delete_table(TableName="orders")
        self.assertEqual(self.json(*join)["regions"], ["east", "west"])
        self.assertEqual(west.scan(TableName="orders", IndexName="by_v", Select="COUNT")["Count"], 3)
        last = west.get_item(TableName="orders", Key=item(p="b"), ProjectionExpression="tiny[124999]")["Item"]
        self.assertEqual(last, item(tiny=[decimal.Decimal("1E-130")]))
        put(east, b="old")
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
            second, third = map(self.add_cluster, ("west", "south"))
            prod.create_table(**table("orders", p="S"))
            put(prod, a="prod")
            advice = self.attempt(*REPLICATE, "--with", second.folder).stderr
            for host, target, source in re.findall(r"root@([\d.]+)\S* install .* /(etc\S+) < (\S+)", advice):
                (self.scratch / host / target).parent.mkdir(parents=True, exist_ok=True)
                shutil.copy(source, self.scratch / host / target)
            self.hexad(*REPLICATE, "--with", third.folder)
            west, south = client_of(second), client_of(third)  # replicate has created their volumes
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
