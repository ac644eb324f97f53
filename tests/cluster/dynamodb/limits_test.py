"""Each limit, from both sides. Large and slow requests take bounded memory and time, and delay nobody."""
import contextlib
import json
import pathlib
import re
import time

from harness import main
from http_cases import HttpCases
from notation import INVALID, MALFORMED, TablesTest, column, definitions, expressions, index, item, puts, values

KEY = item(p="a")
MAX_ITEM_BYTES = 400 << 10
MAX_CHECK_S = 30  # the machine may be busy
MAX_GROWTH_MIB = 384  # during one check; buffers may take 256
MAX_PEAK_MIB = 768  # with the pages that earlier checks left in the cache


def peak_mib(process):
    return int(re.search(r"VmHWM:\s+(\d+)", (process / "status").read_text())[1]) >> 10


def sized(p, size):
    return item(p=p, v="x" * (size - len(p) - len("pv")))


def keys(count):
    return [item(p=str(p)) for p in range(count)]


def nested(levels):
    """The scalar at the bottom is the last level."""
    return "x" if levels == 1 else [nested(levels - 1)] if levels % 2 else {"k": nested(levels - 1)}


class LimitsTest(HttpCases, TablesTest):
    def test_limits(self):
        listeners = json.loads((self.directory / "cluster.json").read_text())["dynamodb"]
        self.address = next(one["address"] for one in listeners if one["process"] == "compute")
        self.client = self.connect(f"http://{self.address}/shop")
        pid = json.loads((self.directory / "pids/compute.json").read_text())["pid"]
        process = pathlib.Path(f"/proc/{pid}")
        for check in self.checks():
            with self.subTest(check.__name__), contextlib.ExitStack() as self.sockets:
                (process / "clear_refs").write_text("5")  # resets VmHWM
                started, before = time.monotonic(), peak_mib(process)
                self.create(check.__name__)
                check()
                seconds, peak = time.monotonic() - started, peak_mib(process)
                print(f"{check.__name__}: {seconds:.1f} s, from {before} to {peak} MiB")
                self.assertLess(seconds, MAX_CHECK_S)
                self.assertLess(peak, min(before + MAX_GROWTH_MIB, MAX_PEAK_MIB))

    def expect_limit(self, limit, operation, request_for):
        self.expect(INVALID, operation, **request_for(limit + 1))
        self.expect(None, operation, **request_for(limit))

    def check_item_size(self):
        self.expect_limit(MAX_ITEM_BYTES, "PutItem", lambda n: {"Item": sized("a", n)})
        self.assertTrue(self.get(p="a") == sized("a", MAX_ITEM_BYTES))
        self.expect_limit(MAX_ITEM_BYTES - 3, "PutItem", lambda n: {"Item": item(p="a", v=bytes(n))})
        self.expect_limit(MAX_ITEM_BYTES - 3, "UpdateItem",
                          lambda n: {"Key": KEY} | expressions({"v": "x" * n}, Update="SET v = :v"))
        self.expect_limit(65535, "PutItem", lambda n: {"Item": item(p="a", **{"x" * n: 1})})
        for error, name in (None, "é" * 32767), (INVALID, "é" * 32768):  # bytes count, not characters
            self.expect(error, "UpdateItem", Key=KEY, UpdateExpression="SET #n = p",
                        ExpressionAttributeNames={"#n": name})
            self.expect(error, "UpdateItem", Key=KEY, AttributeUpdates={name: {"Value": {"N": "1"}}})

    def check_a_filter_with_large_values_shortens_the_page(self):
        self.load(keys(20))
        pages = self.pages("Scan", **expressions({"v": "x" * (1 << 20)}, Filter=" OR ".join(["contains(:v, p)"] * 32)))
        self.assertEqual(column(pages, "ScannedCount"), [8, 8, 4])

    def check_a_batch_of_statements_stores_no_half_item(self):
        self.create("wide", {"p": "S", "r": "S"}, AttributeDefinitions=definitions(p="S", r="S", g="S"),
                    GlobalSecondaryIndexes=[index(f"global{n}", "g") for n in range(20)])
        # The size is checked before each index, and this adds a last one.
        self.call("UpdateTimeToLive", TimeToLiveSpecification={"Enabled": True, "AttributeName": "t"})
        insert = "INSERT INTO wide VALUE {'p': ?, 'r': 'r', 'g': 'g', 'v': ?}"
        # With their index entries, the first two take just under 16 MiB, and the third just over.
        self.expect(INVALID, "BatchExecuteStatement", Statements=[
            {"Statement": insert, "Parameters": values(p, v)}
            for p, v in (("a", "x" * 380_000), ("b", "x" * 395_000), ("c", [""] * 409_000))])
        self.assertEqual(self.describe()["ItemCount"], 0)

    def check_updates_that_multiply_an_item(self):
        self.put(p="a", v=[None] * 200_000)
        for text in (",".join(f"a{n}=v" for n in range(550)), "v=" + "list_append(v," * 250 + "v" + ")" * 250):
            self.expect(INVALID, "UpdateItem", Key=KEY, UpdateExpression=f"SET {text}")

    def check_item_depth(self):
        self.expect_limit(32, "PutItem", lambda n: {"Item": item(p="a", v=nested(n))})
        self.expect_limit(31, "UpdateItem",
                          lambda n: {"Key": KEY} | expressions({"v": nested(n)}, Update="SET v.k = :v"))
        self.expect_limit(32, "GetItem", lambda n: {"Key": KEY, "ProjectionExpression": ".".join("k" * n)})
        body = b'{"TableName":"any","Item":{"v":' + b'{"L":[' * 100_000 + b"]}" * 100_000 + b"}}"
        self.assertIn(self.exchange(self.request("PutItem", body)), [(400, INVALID), (400, MALFORMED)])

    def check_key_sizes(self):
        self.create("keys", {"p": "S", "r": "B"}, AttributeDefinitions=definitions(p="S", r="B", g="B", h="S"),
                    GlobalSecondaryIndexes=[index("by_g", "g", "h")])
        longest = {"p": "é" * 1024, "r": bytes(1024), "g": bytes(2048), "h": "\0" * 1024}  # zeros are stored escaped
        for name, key in longest.items():
            self.expect(INVALID, "PutItem", Item=item(**longest | {name: key + ("x" if name in "ph" else b"x")}))
        items = [item(**longest | {"r": bytes(1023) + bytes([last])}) for last in range(50)]
        self.load(items)
        self.assertTrue(self.scan(Limit=20) == items)
        self.assertEqual(len(self.scan(IndexName="by_g", Limit=20)), 50)

    def check_batch_lengths(self):
        first = self.table
        self.create("second")
        self.expect_limit(25, "BatchWriteItem",
                          lambda n: {"RequestItems": {first: puts(keys(n - 1)), "second": puts([KEY])}})
        self.expect_limit(100, "BatchGetItem",
                          lambda n: {"RequestItems": {first: {"Keys": keys(n - 1)}, "second": {"Keys": [KEY]}}})

    def check_transactions(self):
        for operation, kind in ("TransactWriteItems", "Put"), ("TransactGetItems", "Get"):
            self.expect_limit(100, operation,
                              lambda n: {"TransactItems": [self.action(kind, str(p)) for p in range(n)]})
        self.expect_limit(4 << 20, "TransactWriteItems", lambda n: {"TransactItems": [
            self.action("Put", "", Item=sized(str(p), (n + p) // 16)) for p in range(16)]})
        self.expect_limit(16, "TransactGetItems",
                          lambda n: {"TransactItems": [self.action("Get", str(p)) for p in range(n)]})

    def check_response_sizes(self):
        self.load([sized(str(p), 300 << 10) for p in range(55)])
        first = self.call("BatchGetItem", RequestItems={self.table: {"Keys": keys(55)}})
        rest = self.call("BatchGetItem", RequestItems=first["UnprocessedKeys"])
        self.assertEqual(len(first["Responses"][self.table]), 52)  # the example in AWS's reference
        self.assertCountEqual(column(first["Responses"][self.table] + rest["Responses"][self.table], "p"),
                              column(keys(55), "p"))
        counts = column(self.pages("Scan", **expressions(Filter="p = :none")), "ScannedCount")
        self.assertEqual(sum(counts), 55)
        self.assertLessEqual(set(counts[:-1]), {3, 4})

    def check_expressions(self):
        for limit, text_for in ((4096, lambda n: "a = b".ljust(n)), (255, lambda n: "a = " + ":".ljust(n, "v")),
                                (255, lambda n: "a = " + "#".ljust(n, "v")),
                                (100, lambda n: f"a IN ({', '.join([':1'] * n)})")):
            self.expect_limit(limit, "Scan", lambda n: expressions(Filter=text_for(n)))
        self.expect_limit(300, "UpdateItem", lambda n: {"Key": KEY} | expressions(
            Update="SET " + ",".join(f"a{i}=:1+:1" for i in range(n))))
        for error, size in (None, (256 << 10) - 10), (INVALID, (256 << 10) + 1):  # 2 MB in all
            operands = dict.fromkeys("abcdefgh", "x" * size)
            self.expect(error, "Scan", **expressions(operands, Filter=f"v IN (:{', :'.join(operands)})"))
        for text in "(" * 4096, "NOT " * 1000 + "a = b", "size(" * 800:
            self.expect(INVALID, "Scan", FilterExpression=text)

    def check_indexes(self):
        def indexed(name, kind, projections):
            return {"TableName": name, "KeySchema": index("", "p", "r")["KeySchema"], "BillingMode": "PAY_PER_REQUEST",
                    "AttributeDefinitions": definitions(p="S", r="S", g="S"), f"{kind}SecondaryIndexes": [
                        index(f"index{n}", "p", "g", projection=one) for n, one in enumerate(projections)]}

        self.expect_limit(5, "CreateTable", lambda n: indexed("local", "Local", ["ALL"] * n))
        self.expect_limit(20, "CreateTable", lambda n: indexed("global", "Global", ["ALL"] * n))
        self.expect_limit(100, "CreateTable", lambda n: indexed(
            "included", "Global", [[f"a{i}" for i in range(first, n, 10)] for first in range(10)]))
        self.table = "global"
        self.expect("LimitExceededException", "UpdateTable", AttributeDefinitions=definitions(g="S"),
                    GlobalSecondaryIndexUpdates=[{"Create": index("extra", "g")}])
        # With their index entries, these items exceed one MTR.
        large = [sized(str(p), 400_000) | item(r="r", g="g") for p in range(10)]
        failure = self.expect("TransactionCanceledException", "TransactWriteItems",
                              TransactItems=[self.action("Put", "", Item=one) for one in large])
        self.assertIn("ValidationError", column(failure["CancellationReasons"], "Code"))
        self.assertEqual(self.describe()["ItemCount"], 0)
        rest = self.call("BatchWriteItem", RequestItems={"global": puts(large)})["UnprocessedItems"]["global"]
        written = self.scan(IndexName="index19", ProjectionExpression="p")
        self.assertTrue(written)
        self.assertCountEqual(column(written + column(column(rest, "PutRequest"), "Item"), "p"), column(large, "p"))

    def check_tags(self):
        arn = self.create("tagged", Tags=[{"Key": "first", "Value": ""}])["TableArn"]
        self.expect_limit(50, "TagResource",
                          lambda n: {"ResourceArn": arn, "Tags": [{"Key": str(i), "Value": ""} for i in range(1, n)]})


if __name__ == "__main__":
    main()
