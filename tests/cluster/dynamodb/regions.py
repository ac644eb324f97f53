"""Steps for the tests of global tables."""
import sys

from clients import sdk
from harness.cluster import Cluster
from notation import item

REPLICATE = "dynamodb", "replicate", "orders", "--volume", "shop"


class RegionSteps:
    def add_cluster(self, name):
        cluster = Cluster(sys.argv[1], name=name)
        self.addCleanup(cluster.close)
        return cluster

    def await_items(self, expected, *regions):
        for db in regions:
            self.wait_for(f"the items {expected}", lambda: expected == {
                one["p"]["S"]: one["v"]["S"] for one in db.scan(TableName="orders")["Items"]})


def client_of(cluster):
    return sdk(cluster.json("dynamodb", "shop")["url"])


def put(db, **items):
    for p, v in items.items():
        db.put_item(TableName="orders", Item=item(p=p, v=v))
