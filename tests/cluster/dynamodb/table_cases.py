"""Cases of api_test.py: tables, tags, TTL and streams."""
import time

from clients import key_schema, sdk, table
from notation import CONDITION_FAILED, INVALID, NOT_FOUND, column, definitions, expressions, index, item

THROUGHPUT = {"ReadCapacityUnits": 3, "WriteCapacityUnits": 4}
BAD_TABLES = [
    {"KeySchema": key_schema("p")}, {"KeySchema": key_schema("p", "p")}, {"KeySchema": key_schema("p", "r")[::-1]},
    {"KeySchema": key_schema("p") + key_schema("r")}, {"AttributeDefinitions": definitions(p="S")},
    {"BillingMode": "PROVISIONED"}, {"BillingMode": None}, {"ProvisionedThroughput": THROUGHPUT},
    {"StreamSpecification": {"StreamEnabled": True}}, {"TableName": "a b"},
    {"LocalSecondaryIndexes": [index("one", "r", "p")]}, {"LocalSecondaryIndexes": [index("one", "p")]},
    {"GlobalSecondaryIndexes": [index("one", "undefined")]}, {"GlobalSecondaryIndexes": [index("one", "r")] * 2},
    {"GlobalSecondaryIndexes": [index("one", "r", projection="INCLUDE")]},
    {"GlobalSecondaryIndexes": [index("one", "r")], "BillingMode": "PROVISIONED", "ProvisionedThroughput": THROUGHPUT}]
IMAGES = {"KEYS_ONLY": [], "NEW_IMAGE": ["NewImage"], "OLD_IMAGE": ["OldImage"],
          "NEW_AND_OLD_IMAGES": ["NewImage", "OldImage"]}


def stream(view):
    return {"StreamSpecification": {"StreamEnabled": True, "StreamViewType": view}}


def tags(**pairs):
    return [{"Key": key, "Value": text} for key, text in pairs.items()]


class TableCases:
    def iterator(self, arn, kind="TRIM_HORIZON", **request):
        [shard] = self.call("DescribeStream", StreamArn=arn)["StreamDescription"]["Shards"]
        return self.call("GetShardIterator", StreamArn=arn, ShardId=shard["ShardId"], ShardIteratorType=kind, **request)

    def records(self, iterator):
        return self.call("GetRecords", **iterator)["Records"]

    def check_table_creation(self):
        request = table("created", p="S", r="B")
        for bad in BAD_TABLES:
            self.expect(INVALID, "CreateTable", **request | bad)
        arn = self.create("created", **request)["TableArn"]
        self.expect("ResourceInUseException", "CreateTable", **request)
        self.call("PutItem", TableName=arn, Item=item(p="a", r=b"bc"))
        found = self.describe()
        self.assertEqual(found, found | {"TableStatus": "ACTIVE", "ItemCount": 1, "TableSizeBytes": 5,
                                         "KeySchema": request["KeySchema"]})
        self.assertAlmostEqual(found["CreationDateTime"], time.time(), delta=120)
        self.assertEqual(self.call("DeleteTable")["TableDescription"]["TableStatus"], "DELETING")
        for operation in "DescribeTable", "DeleteTable", "Scan", "DescribeTimeToLive":
            self.expect(NOT_FOUND, operation)
        self.assertNotEqual(self.create("created")["TableId"], found["TableId"])
        self.assertEqual(self.scan(), [])
        self.expect("UnknownOperationException", "RenameTable")

    def check_table_changes(self):
        self.create("changed", DeletionProtectionEnabled=True)
        self.expect(INVALID, "DeleteTable")
        for bad in {}, {"ProvisionedThroughput": THROUGHPUT}, {"BillingMode": "PROVISIONED"}:
            self.expect(INVALID, "UpdateTable", **bad)
        infrequent, on_demand = {"TableClass": "STANDARD_INFREQUENT_ACCESS"}, {"BillingMode": "PAY_PER_REQUEST"}
        for change, part, expected in (
                ({"BillingMode": "PROVISIONED", "ProvisionedThroughput": THROUGHPUT}, "ProvisionedThroughput",
                 THROUGHPUT),
                (infrequent, "TableClassSummary", infrequent), (on_demand, "BillingModeSummary", on_demand),
                ({"DeletionProtectionEnabled": False}, "ProvisionedThroughput", dict.fromkeys(THROUGHPUT, 0))):
            self.call("UpdateTable", **change)
            self.assertLessEqual(expected.items(), self.describe()[part].items())
        self.call("DeleteTable")

    def check_table_list(self):
        for name in "zz_", "zz-", "zz.":
            self.create(name)
        self.assertEqual(self.call("ListTables", ExclusiveStartTableName="zyy", Limit=2),
                         {"TableNames": ["zz-", "zz."], "LastEvaluatedTableName": "zz."})
        self.assertEqual(self.call("ListTables", ExclusiveStartTableName="zz."), {"TableNames": ["zz_"]})

    def check_tags(self):
        arn = self.create("tagged", Tags=tags(a="1", b="2", c=""))["TableArn"]
        self.call("TagResource", ResourceArn=arn, Tags=tags(b="3", d="4"))
        self.call("UntagResource", ResourceArn=arn, TagKeys=["a", "absent"])
        self.assertCountEqual(self.call("ListTagsOfResource", ResourceArn=arn)["Tags"], tags(b="3", c="", d="4"))
        self.expect(NOT_FOUND, "TagResource", ResourceArn=arn + "x", Tags=tags(a="1"))
        self.expect(INVALID, "ListTagsOfResource", ResourceArn="tagged")

    def check_time_to_live(self):
        arn = self.create("expiring", **stream("KEYS_ONLY"))["LatestStreamArn"]
        now = int(time.time())
        kept = [item(p="later", t=now + 3600), item(p="text", t=str(now - 9)), item(p="milliseconds", t=now * 1000),
                item(p="six years ago", t=now - 6 * 365 * 86400), item(p="negative", t=-now), item(p="none")]
        self.load([*kept, item(p="before", t=now - 9)])
        for error in None, INVALID:
            self.expect(error, "UpdateTimeToLive", TimeToLiveSpecification={"Enabled": True, "AttributeName": "t"})
        self.put(p="after", t=now)
        self.wait_for("expiry", lambda: not self.get(p="before") and not self.get(p="after"))
        self.assertCountEqual(self.scan(), kept)
        removals = [record for record in self.records(self.iterator(arn)) if record["eventName"] == "REMOVE"]
        self.assertEqual(column(removals, "userIdentity"),
                         [{"Type": "Service", "PrincipalId": "dynamodb.amazonaws.com"}] * 2)
        enabled = {"TimeToLiveDescription": {"TimeToLiveStatus": "ENABLED", "AttributeName": "t"}}
        self.wait_for("the status", lambda: self.call("DescribeTimeToLive") == enabled)
        self.call("UpdateTimeToLive", TimeToLiveSpecification={"Enabled": False, "AttributeName": "t"})
        self.assertEqual(self.call("DescribeTimeToLive"), {"TimeToLiveDescription": {"TimeToLiveStatus": "DISABLED"}})

    def check_stream_records(self):
        key, first, second = item(p="a"), item(p="a", n=1), item(p="a", n=2)
        images = {"Keys": [key] * 3, "OldImage": [None, first, second], "NewImage": [first, second, None]}
        for view, included in IMAGES.items():
            arn = self.create(view, **stream(view))["LatestStreamArn"]
            for n in 1, 1, 2:
                self.put(p="a", n=n)
            self.expect(CONDITION_FAILED, "PutItem", Item=key, **expressions(Condition="n = :1"))
            self.call("TransactWriteItems", TransactItems=[self.action("Delete", p) for p in "ab"])
            records = self.records(self.iterator(arn))
            self.assertEqual(column(records, "eventName"), ["INSERT", "MODIFY", "REMOVE"])
            self.assertEqual(len(set(column(records, "eventID"))), 3)
            self.assertNotIn("userIdentity", records[2])
            for name, expected in images.items():
                self.assertEqual([record["dynamodb"].get(name) for record in records],
                                 expected if name in ["Keys", *included] else [None] * 3, view)

    def check_stream_iterators(self):
        arn = self.create("iterated", **stream("KEYS_ONLY"))["LatestStreamArn"]
        self.put(p="a")
        latest = self.iterator(arn, "LATEST")
        self.assertEqual(self.records(latest), [])
        self.load([item(p=p) for p in "bc"])
        records = self.records(self.iterator(arn))
        first, second, third = column(column(records, "dynamodb"), "SequenceNumber")
        self.assertTrue(int(first) < int(second) < int(third))
        page = self.call("GetRecords", Limit=1, **self.iterator(arn))
        for iterator in (latest, {"ShardIterator": page["NextShardIterator"]},
                         self.iterator(arn, "AT_SEQUENCE_NUMBER", SequenceNumber=second),
                         self.iterator(arn, "AFTER_SEQUENCE_NUMBER", SequenceNumber=first)):
            self.assertEqual(self.records(iterator), records[1:])
        self.expect(INVALID, "GetRecords", ShardIterator="nonsense")
        self.expect(NOT_FOUND, "GetShardIterator", StreamArn=arn, ShardId="x" * 30, ShardIteratorType="LATEST")
        self.expect(NOT_FOUND, "DescribeStream", StreamArn=arn.replace("iterated", "missing"))

    def check_closed_streams_stay_readable(self):
        old = self.create("closed", **stream("KEYS_ONLY"))["LatestStreamArn"]
        self.put(p="old")
        self.expect(INVALID, "UpdateTable", **stream("NEW_IMAGE"))
        self.call("UpdateTable", StreamSpecification={"StreamEnabled": False})
        self.put(p="unrecorded")
        new = self.call("UpdateTable", **stream("NEW_IMAGE"))["TableDescription"]["LatestStreamArn"]
        self.put(p="new")
        streams = sdk(self.url, "dynamodbstreams")
        self.addCleanup(streams.close)
        self.assertCountEqual(column(streams.list_streams(TableName="closed")["Streams"], "StreamArn"), [old, new])
        self.call("DeleteTable")
        for arn, p in (old, "old"), (new, "new"):
            found = streams.describe_stream(StreamArn=arn)["StreamDescription"]
            self.assertEqual(found["StreamStatus"], "DISABLED")
            self.assertIn("EndingSequenceNumber", found["Shards"][0]["SequenceNumberRange"])
            page = streams.get_records(**self.iterator(arn))
            self.assertEqual(column(column(page["Records"], "dynamodb"), "Keys"), [item(p=p)])
            if rest := page.get("NextShardIterator"):
                self.assertEqual(self.call("GetRecords", ShardIterator=rest), {"Records": []})
