"""What requests cost in log and page reads, with 16 clients and items of 200 bytes."""
import collections
import json
import math
import random
import string
import time

from clients import key_schema, run_load, table
from harness import main
from harness.case import ClusterTest
from harness.metrics import scrape

CLIENTS = 16
STREAM = {"StreamSpecification": {"StreamEnabled": True, "StreamViewType": "NEW_AND_OLD_IMAGES"}}
INDEX = {"AttributeDefinitions": table("", p="S", s="S", g="S")["AttributeDefinitions"],
         "GlobalSecondaryIndexes": [{"IndexName": "by_g", "KeySchema": key_schema("g"),
                                     "Projection": {"ProjectionType": "ALL"}}]}


def key(number):
    return {"p": {"S": f"{number // 50:010}"}, "s": {"S": f"{number % 50:010}"}}


class Counters(ClusterTest):
    def serve(self, *options):
        self.start(*options)
        self.url = self.json("dynamodb")["url"]
        self.random = random.Random(1)

    def items(self, count):
        for number in self.random.sample(range(count), count):
            text = "".join(self.random.choices(string.ascii_letters, k=176))
            yield {**key(number), "g": {"S": text[:10]}, "v": {"S": text[10:]}}

    def counters(self):
        totals = collections.Counter()
        address = json.loads((self.directory / "cluster.json").read_text())["compute"]["metrics"]
        for line in scrape(address).splitlines():
            if line.startswith("hexad_") and 'volume="main"' not in line:
                name = line.split()[0].partition("{")[0].split("_", 2)[2].removesuffix("_total")
                totals["node_pages" if name == "page_reads" and "nodes" in line else name] += float(line.split()[-1])
        return totals

    def cost(self, operation, *requests):
        """Per request."""
        before = self.counters()
        run_load(self.url, CLIENTS, operation, requests)
        return {name: (value - before[name]) / len(requests) for name, value in self.counters().items()}

    def check(self, what, value, low, high):
        print(f"{what}: {value:.3f}")
        with self.subTest(what):
            self.assertTrue(low <= value <= high, f"{value} is not within {low} to {high}")

    def test_log_per_copy(self):
        self.serve()
        for name, options in ("plain", {}), ("stream", STREAM), ("index", INDEX):
            self.cost("CreateTable", {**table(name, p="S", s="S"), **options})
        for name, limit in ("plain", 800), ("plain", 300), ("stream", 1200), ("index", 1600):
            cost = self.cost("PutItem", *({"TableName": name, "Item": item} for item in self.items(3000)))
            self.check(f"log bytes, {name}", cost["log_sent_bytes"] / 6, 150, limit)
        cost = self.cost("DeleteItem", *({"TableName": "plain", "Key": key(number)}
                                         for number in self.random.sample(range(8, 3000), 1000)))
        self.check("log bytes, deletion", cost["log_sent_bytes"] / 6, 20, 450)
        self.assertEqual(self.cost("GetItem", {"TableName": "plain", "Key": key(7)})["node_pages"], 0)

        self.cost("CreateTable", {**table("idle", p="S", s="S"), **STREAM})
        self.cost("UpdateTimeToLive", {"TableName": "idle",
                                       "TimeToLiveSpecification": {"Enabled": True, "AttributeName": "due"}})
        self.cost("PutItem", {"TableName": "idle", "Item": {**key(0), "due": {"N": str(time.time() + 3600)}}})
        before = self.counters()
        self.wait_for("the jobs to look", lambda: self.counters()["page_reads"] > before["page_reads"] + 100)
        self.assertEqual(self.counters()["mtrs"], before["mtrs"])

    def test_pages_with_a_quarter_of_the_data_cached(self):
        self.serve("--cache", "16MiB", "--cache-disk", "0")
        self.cost("CreateTable", table("large", p="S", s="S"))
        items = list(self.items(180_000))
        ordered = [{"PutRequest": {"Item": item}} for item in sorted(items, key=lambda item: item["p"]["S"])]
        self.cost("BatchWriteItem", *({"RequestItems": {"large": ordered[at:at + 25]}}
                                      for at in range(0, len(ordered), 25)))
        cost = self.cost("PutItem", *({"TableName": "large", "Item": {**item, "g": {"S": "changed"}}}
                                      for item in items[:2000]))
        self.check("pages read per write", cost["node_pages"], 0.6, 1.5)
        self.check("waits per write", cost["page_waits"], 0, 0.05)
        cost = self.cost("Query", *({"TableName": "large", "KeyConditionExpression": "p = :p",
                                     "ExpressionAttributeValues": {":p": item["p"]}} for item in items[:200]))
        self.check("pages per Query", cost["page_reads"] + cost["node_pages"], 3, 8)
        self.hexad("restart", "compute")
        cost = self.cost("Scan", *({"TableName": "large", "Segment": n, "TotalSegments": 8} for n in range(8)))
        # A busy machine causes hedges, which are calls too.
        asked = cost["node_pages"] + cost["hedged_reads"]
        self.check("pages asked per call of a Scan", asked / cost["read_calls"], 32, math.inf)
        self.check("pages read per call of a Scan", cost["node_pages"] / cost["read_calls"], 1, 64)


if __name__ == "__main__":
    main()
