"""Cases of api_test.py: Query, Scan, indexes and consumed capacity."""
from decimal import Decimal

from notation import INVALID, NOT_FOUND, column, comparison, definitions, expressions, index, item, puts, values

KEYS = {"p": "S", "r": "N"}
SORTED_KEYS = {
    "N": [Decimal(text) for text in "-1e125 -10 -1.01 -1 -1e-130 0 1e-130 0.1 1 1.001 2 10 1e125".split()],
    "S": ["\0", "10", "9", "Z", "a", "a\0", "a\0b", "a\1", "ab", "é", "\uffff", "😀"],
    "B": [b"\0", b"\0\0", b"\0\1", b"\0\xff", b"\1", b"\x7f", b"\x80", b"\xff", b"\xff\0", b"\xff\xff"]}
KEY_CONDITIONS = {"p = :a": range(6), "p = :z": [], "r = :2 AND #p = :a": [2], "p = :a AND r < :2": [0, 1],
                  "(p = :a) AND (r <= :2)": [0, 1, 2], "p = :a AND r > :3": [4, 5], "p = :a AND r >= :3": [3, 4, 5],
                  "p = :a AND r BETWEEN :1 AND :4": [1, 2, 3, 4]}
BAD_KEY_CONDITIONS = ["r = :1", "p > :a", "p = :1", "p = :a OR r = :1", "p = :a AND r <> :1", "p = :a AND odd = :1",
                      "p IN (:a)", "NOT p = :a", "begins_with(p, :a)", "p = :a AND r > :1 AND r < :3", "p.k = :a",
                      "p = :a AND r = :x", "p = :a AND begins_with(r, :1)", "p = r"]


class RangeCases:
    def check_key_order(self):
        for kind, keys in SORTED_KEYS.items():
            self.create(f"order{kind}", {"p": "S", "r": kind})
            self.load([item(p="a", r=key) for key in reversed(keys)])
            self.assertEqual(column(self.query("p = :a", Limit=5), "r"), values(*keys))
            for prefix in keys if kind != "N" else []:
                self.assertEqual(column(self.query("p = :a AND begins_with(r, :x)", {"x": prefix}), "r"),
                                 values(*(key for key in keys if key.startswith(prefix))))

    def check_query(self):
        self.create("query", KEYS)
        self.load([item(p=p, r=r, odd=r % 2) for p in "abc" for r in range(6)])
        for text, expected in KEY_CONDITIONS.items():
            for step in 1, -1:
                found = self.query(text, Limit=2, ScanIndexForward=step == 1)
                self.assertEqual(column(found, "r"), values(*expected[::step]), text)
        for text in BAD_KEY_CONDITIONS:
            self.expect(INVALID, "Query", **expressions(KeyCondition=text))
        odd = expressions(KeyCondition="p = :a", Filter="odd = :1")
        legacy = {"KeyConditions": {"p": comparison("EQ", "a")}, "QueryFilter": {"odd": comparison("EQ", 1)}}
        for request in odd, legacy:
            self.assertEqual(self.pages("Query", Limit=3, Select="COUNT", **request), [
                {"Count": 1, "ScannedCount": 3, "LastEvaluatedKey": item(p="a", r=2)},
                {"Count": 2, "ScannedCount": 3, "LastEvaluatedKey": item(p="a", r=5)}, {"Count": 0, "ScannedCount": 0}])
        page = self.call("Query", ExclusiveStartKey=item(p="a", r=Decimal("2.5")), ProjectionExpression="r", **odd)
        self.assertEqual(page["Items"], [item(r=3), item(r=5)])
        for bad in ({"FilterExpression": "r = :1"}, {"ExclusiveStartKey": item(p="a")}, {"IndexName": "missing"},
                    {"ExclusiveStartKey": item(p="b", r=1)}, {"Select": "ALL_PROJECTED_ATTRIBUTES"}, legacy,
                    {"Select": "SPECIFIC_ATTRIBUTES"}, {"Select": "COUNT", "ProjectionExpression": "r"}):
            self.expect(INVALID, "Query", **odd | bad)
        self.expect(INVALID, "Query")

    def check_scan(self):
        self.create("scan", KEYS)
        items = [item(p=str(p), r=r) for p in range(50) for r in range(2)]
        self.load(items)
        for total in 1, 3, 7:
            segments = [self.scan(Segment=number, TotalSegments=total, Limit=9) for number in range(total)]
            self.assertCountEqual(sum(segments, []), items)
            self.assertTrue(all(segments))
        for request in expressions(Filter="r = :1"), {"ScanFilter": {"r": comparison("GT", 0)}}:
            self.assertCountEqual(self.scan(Limit=33, **request), items[1::2])
        for bad in ({"Segment": 0}, {"TotalSegments": 2}, {"Segment": 2, "TotalSegments": 2},
                    {"Segment": 0, "TotalSegments": 7, "ExclusiveStartKey": segments[6][0]}):
            self.expect(INVALID, "Scan", **bad)

    def check_local_index(self):
        self.create("local", KEYS, AttributeDefinitions=definitions(**KEYS, g="N"),
                    LocalSecondaryIndexes=[index("by_g", "p", "g", projection="KEYS_ONLY")])
        items = [item(p="a", r=-g, g=g, v=g) for g in range(3)]
        self.load([*items, item(p="a", r=9)])
        for request, names in ({}, "prg"), ({"Select": "ALL_ATTRIBUTES"}, "prgv"), ({"ProjectionExpression": "v"}, "v"):
            self.assertEqual(self.query("p = :a", IndexName="by_g", ConsistentRead=True, Limit=2, **request),
                             [{name: one[name] for name in names} for one in items])
        metrics = self.call("PutItem", Item=items[0], ReturnItemCollectionMetrics="SIZE")["ItemCollectionMetrics"]
        self.assertEqual((metrics["ItemCollectionKey"], len(metrics["SizeEstimateRangeGB"])), (item(p="a"), 2))

    def check_global_index(self):
        self.create("global", AttributeDefinitions=definitions(p="S", g="S"),
                    GlobalSecondaryIndexes=[index("by_g", "g", projection=["v"])])
        self.load([item(p=p, g="x", v=1, w=1) for p in "abcde"])
        for p, update in ("a", "SET g = :y"), ("b", "REMOVE g"), ("c", "SET v = :2"):
            self.call("UpdateItem", Key=item(p=p), **expressions(Update=update))
        self.call("DeleteItem", Key=item(p="d"))
        for bad in 1, "", None:
            self.expect(INVALID, "PutItem", Item=item(p="e", g=bad))
            self.expect(INVALID, "UpdateItem", Key=item(p="e"), **expressions({"g": bad}, Update="SET g = :g"))
        expected = [item(p="a", g="y", v=1), item(p="c", g="x", v=2), item(p="e", g="x", v=1)]
        self.assertCountEqual(self.scan(IndexName="by_g", Limit=1), expected)
        self.assertCountEqual(self.query("g = :x", IndexName="by_g", Limit=1), expected[1:])
        self.assertEqual(set(self.call("Scan", IndexName="by_g", Limit=1)["LastEvaluatedKey"]), {"p", "g"})
        for bad in {"ConsistentRead": True}, {"Select": "ALL_ATTRIBUTES"}, {"ExclusiveStartKey": item(g="x")}:
            self.expect(INVALID, "Scan", IndexName="by_g", **bad)

    def check_multi_attribute_index(self):
        schema = [{"AttributeName": name, "KeyType": "HASH" if name in "ab" else "RANGE"} for name in "abcd"]
        self.create("wide", AttributeDefinitions=definitions(p="S", a="S", b="S", c="N", d="S"),
                    GlobalSecondaryIndexes=[index("wide") | {"KeySchema": schema}])
        items = [item(p=f"{c}{d}", a="x", b="yz", c=c, d=d) for c in (2, 10) for d in ("k", "kk", "m")]
        self.load([*items, item(p="other", a="xy", b="z", c=2, d="k"), item(p="sparse", a="x", b="yz", c=2)])
        for text, expected in {"": items, "AND c = :2": items[:3], "AND c <= :2": items[:3], "AND c > :2": items[3:],
                               "AND c = :2 AND d > :k": items[1:3],
                               "AND begins_with(d, :k) AND c = :10": items[3:5]}.items():
            self.assertEqual(self.query(f"a = :x AND b = :yz {text}", IndexName="wide", Limit=2), expected, text)
        for text in "", "AND b > :y", "AND b = :yz AND d = :k", "AND b = :yz AND c > :1 AND d = :k":
            self.expect(INVALID, "Query", IndexName="wide", **expressions(KeyCondition=f"a = :x {text}"))

    def check_backfill(self):
        self.create("backfill", {"p": "N"})
        self.load([item(p=p, g=p) for p in range(600)] + [item(p=-1), item(p=-2, g="wrong type")])
        add = {"GlobalSecondaryIndexUpdates": [{"Create": index("by_g", "g")}]}
        self.expect(INVALID, "UpdateTable", **add)
        changed = self.call("UpdateTable", AttributeDefinitions=definitions(g="N"), **add)["TableDescription"]
        self.assertEqual(column(changed["GlobalSecondaryIndexes"], "IndexStatus"), ["CREATING"])
        self.load([item(p=p) for p in range(50)] + [item(p=600, g=600)])
        self.wait_for("the index", lambda: self.describe()["GlobalSecondaryIndexes"][0]["IndexStatus"] == "ACTIVE")
        self.assertCountEqual(self.scan(IndexName="by_g"), [item(p=p, g=p) for p in range(50, 601)])
        self.call("DeleteItem", Key=item(p=-2))
        self.assertEqual(self.describe()["GlobalSecondaryIndexes"][0]["ItemCount"], 551)
        self.expect(INVALID, "UpdateTable", AttributeDefinitions=definitions(g="N"), **add)
        for error in None, NOT_FOUND:
            self.expect(error, "UpdateTable", GlobalSecondaryIndexUpdates=[{"Delete": {"IndexName": "by_g"}}])
        self.expect(INVALID, "Scan", IndexName="by_g")
        self.assertEqual(self.describe()["AttributeDefinitions"], definitions(p="N"))
        self.put(p=1, g="any type")

    def check_capacity(self):
        self.create("capacity")
        a, b = item(p="a"), item(p="b")

        def sized(size):
            return {"Item": item(p="a", v="x" * (size - len("pav")))}

        for units, operation, request in [
                (0.5, "GetItem", {"Key": a}), (1, "DeleteItem", {"Key": a}), (1, "PutItem", sized(1024)),
                (2, "PutItem", sized(1025)), (4, "PutItem", sized(4096)), (0.5, "GetItem", {"Key": a}),
                (5, "PutItem", sized(4097)), (1, "GetItem", {"Key": a, "ProjectionExpression": "p"}),
                (2, "GetItem", {"Key": a, "ConsistentRead": True}),
                (2, "BatchWriteItem", {"RequestItems": {"capacity": puts([b, item(p="c")])}}),
                (1.5, "BatchGetItem", {"RequestItems": {"capacity": {"Keys": [a, b]}}}),
                (1, "Scan", expressions(Filter="p = :z")), (1, "Query", expressions(KeyCondition="p = :a")),
                (4, "TransactGetItems", {"TransactItems": [self.action("Get", "a")]}),
                (2, "TransactWriteItems", {"TransactItems": [self.action("Put", "b")]}),
                (5, "UpdateItem", {"Key": a, "UpdateExpression": "REMOVE v"})]:
            used = self.call(operation, ReturnConsumedCapacity="TOTAL", **request)["ConsumedCapacity"]
            [used] = used if operation.startswith(("Batch", "Transact")) else [used]
            self.assertEqual((used["TableName"], used["CapacityUnits"]), ("capacity", units), operation)

    def check_capacity_of_indexes(self):
        self.create("index_capacity", AttributeDefinitions=definitions(p="S", g="S"),
                    GlobalSecondaryIndexes=[index("by_g", "g", projection=["v"])])
        for update, units in {"SET g = :x": 1, "SET g = :y": 2, "SET v = :1": 1, "ADD w :1": 0, "REMOVE g": 1}.items():
            used = self.call("UpdateItem", Key=item(p="a"), ReturnConsumedCapacity="INDEXES",
                             **expressions(Update=update))["ConsumedCapacity"]
            self.assertEqual((used["CapacityUnits"], used["Table"]["CapacityUnits"]), (1 + units, 1), update)
            self.assertEqual(used.get("GlobalSecondaryIndexes", 0), units and {"by_g": {"CapacityUnits": units}})
