"""Cases of api_test.py: settings that are reported back, phrases that clients read, and AWS's limits."""
import time

from clients import table
from notation import CONDITION_FAILED, INVALID, NOT_FOUND, definitions, expressions, index, item
from table_cases import THROUGHPUT, stream, tags

DAY_MS = 86_400_000
WARM = {"ReadUnitsPerSecond": 13_000, "WriteUnitsPerSecond": 5_000}
PHRASES = [
    ("UpdateItem", expressions(Update="SET visits.monday = :1"), "^The document path provided in the update"),
    ("UpdateItem", expressions(Update="SET n = absent + :1"), "^The provided expression refers to an attribute"),
    ("UpdateItem", expressions(Update="SET n = word + :1"), "^An operand in the update expression"),
    ("UpdateItem", expressions(Update="ADD word :1"), "^An operand in the update expression"),
    ("UpdateItem", expressions({"x": "x" * 409_595}, Update="SET n = :x"), "^Item size to update has exceeded"),
    ("GetItem", expressions(Projection="name"), "^Invalid ProjectionExpression: .*; reserved keyword: name$"),
    ("GetItem", {"Key": item(p=1)}, "^The provided key element does not match the schema")]


def limit(**units):
    return {"OnDemandThroughput": {f"Max{kind.title()}RequestUnits": count for kind, count in units.items()}}


def recovery(is_enabled, **period):
    return {"PointInTimeRecoverySpecification": {"PointInTimeRecoveryEnabled": is_enabled, **period}}


class SettingsCases:
    def assert_has(self, found, expected):
        self.assertEqual(found, found | expected)

    def check_capacities_change_only_where_named(self):
        self.create("capacities", AttributeDefinitions=definitions(p="S", n="N"), **limit(read=100, write=50),
                    GlobalSecondaryIndexes=[index("by_n", "n") | limit(read=7)])
        self.assertEqual(self.describe()["WarmThroughput"],
                         {"Status": "ACTIVE", "ReadUnitsPerSecond": 12_000, "WriteUnitsPerSecond": 4_000})
        self.call("UpdateTable", **limit(read=-1), WarmThroughput=WARM,
                  GlobalSecondaryIndexUpdates=[{"Update": {"IndexName": "by_n", **limit(write=8)}}])
        found = self.describe()
        self.assert_has(found, limit(read=-1, write=50) | {"WarmThroughput": WARM | {"Status": "ACTIVE"}})
        self.assert_has(found["GlobalSecondaryIndexes"][0], limit(read=7, write=8))
        for bad in limit(read=0), {"WarmThroughput": {"ReadUnitsPerSecond": 12_500}}, {"Unknown": 1}:
            self.expect(INVALID, "UpdateTable", **bad)

        self.call("UpdateTable", BillingMode="PROVISIONED", ProvisionedThroughput=THROUGHPUT,
                  GlobalSecondaryIndexUpdates=[{"Update": {"IndexName": "by_n", "ProvisionedThroughput": THROUGHPUT}}])
        self.expect(INVALID, "UpdateTable", **limit(read=1))
        self.call("UpdateTable",
                  GlobalSecondaryIndexUpdates=[{"Update": {"IndexName": "by_n", "WarmThroughput": WARM}}])
        self.assert_has(self.describe()["GlobalSecondaryIndexes"][0]["ProvisionedThroughput"], THROUGHPUT)
        before = time.time()
        self.call("UpdateTable", BillingMode="PAY_PER_REQUEST")
        self.assertNotIn("OnDemandThroughput", self.describe())
        self.assertGreater(self.describe()["BillingModeSummary"]["LastUpdateToPayPerRequestDateTime"], before - 0.002)
        self.call("DeleteTable")
        self.assertEqual(self.create("capacities")["WarmThroughput"]["ReadUnitsPerSecond"], 12_000)

    def check_promises_that_are_refused(self):
        self.create("promises")
        for member, value in (("MultiRegionConsistency", "STRONG"), ("GlobalTableSettingsReplicationMode", "ENABLED"),
                              ("ReplicaUpdates", [{}]), ("GlobalTableWitnessUpdates", [{}])):
            self.expect(INVALID, "UpdateTable", TableClass="STANDARD", **{member: value})
        for member in "ResourcePolicy", "GlobalTableSourceArn":
            self.expect(INVALID, "CreateTable", **table("never", p="S"), **{member: "x"})
        self.expect(INVALID, "UpdateContributorInsights", ContributorInsightsAction="ENABLE",
                    ContributorInsightsMode="THROTTLED_KEYS")

    def recovery_days(self):
        found = self.call("DescribeContinuousBackups")["ContinuousBackupsDescription"]["PointInTimeRecoveryDescription"]
        self.assertEqual(found["PointInTimeRecoveryStatus"] == "ENABLED", "RecoveryPeriodInDays" in found)
        return found.get("RecoveryPeriodInDays")

    def check_a_recovery_period_only_lengthens_the_history(self):
        for name, change, days, retained in (("week", recovery(True, RecoveryPeriodInDays=7), 7, 7),
                                             ("day", recovery(True, RecoveryPeriodInDays=1), 1, 7),
                                             ("off", recovery(False), None, 7), ("default", recovery(True), 35, 35)):
            self.create(name)
            self.assertIsNone(self.recovery_days())
            self.call("UpdateContinuousBackups", **change)
            self.assertEqual(self.recovery_days(), days)
            self.assertEqual(self.json("volume", "retain", "shop")["retention_window_ms"], retained * DAY_MS)
        self.hexad("volume", "retain", "shop", "--retention", "2d")
        self.assertEqual(self.recovery_days(), 2)
        self.call("UpdateContinuousBackups", **recovery(False))
        self.assertIsNone(self.recovery_days())

    def check_encryption_needs_the_operators_word_and_backups_keep_it(self):
        settings = {"SSESpecification": {"Enabled": True, "KMSMasterKeyId": "alias/shop"}} | limit(read=9, write=9)
        refusal = self.expect(INVALID, "CreateTable", **table("secret", p="S"), **settings)
        self.assertIn("--encrypted-disks", refusal["message"])
        self.hexad("dynamodb", "shop", "--encrypted-disks")
        encrypted = {"SSEDescription": {"Status": "ENABLED", "SSEType": "KMS", "KMSMasterKeyArn": "alias/shop"}}
        self.assert_has(self.create("secret", **settings, **stream("KEYS_ONLY")), encrypted)
        self.call("UpdateTimeToLive", TimeToLiveSpecification={"Enabled": True, "AttributeName": "t"})
        arn = self.call("CreateBackup", BackupName="nightly")["BackupDetails"]["BackupArn"]
        self.assertEqual(self.call("DescribeBackup", BackupArn=arn)["BackupDescription"]["SourceTableFeatureDetails"],
                         encrypted | {"StreamDescription": stream("KEYS_ONLY")["StreamSpecification"],
                                      "TimeToLiveDescription": {"TimeToLiveStatus": "ENABLED", "AttributeName": "t"}})
        restored = self.call("RestoreTableFromBackup", BackupArn=arn, TargetTableName="secret2",
                             OnDemandThroughputOverride={"MaxReadRequestUnits": 5})
        self.assert_has(restored["TableDescription"], encrypted | limit(read=5, write=9))
        self.hexad("dynamodb", "shop", "--no-encrypted-disks")
        self.call("UpdateTable", SSESpecification={"Enabled": False})
        self.assertNotIn("SSEDescription", self.describe())
        self.expect(INVALID, "UpdateTable", SSESpecification={"Enabled": True})

    def check_phrases_that_clients_read(self):
        self.create("phrases")
        self.put(p="a", word="x")
        for operation, request, pattern in PHRASES:
            self.assertRegex(self.expect(INVALID, operation, **{"Key": item(p="a")} | request)["message"], pattern)
        absent = expressions(Condition="attribute_not_exists(p)")
        self.assertEqual(self.expect(CONDITION_FAILED, "PutItem", Item=item(p="a"), **absent)["message"],
                         "The conditional request failed")
        cancelled = self.expect("TransactionCanceledException", "TransactWriteItems",
                                TransactItems=[self.action("Put", "b"), self.action("Put", "a", **absent)])
        self.assertRegex(cancelled["Message"], r"specific reasons \[None, ConditionalCheckFailed\]$")

    def check_invalid_transactions(self):
        self.create("invalid_actions")
        self.expect(INVALID, "TransactWriteItems", TransactItems=[self.action("Put", 1), self.action("Delete", "")])
        spare = {"ExpressionAttributeValues": {":spare": {"N": "1"}}}
        self.call("TransactWriteItems", TransactItems=[self.action("Put", "a", **spare)])
        self.expect(INVALID, "TransactWriteItems",
                    TransactItems=[self.action("Put", "a", ConditionExpression="attribute_exists(p)", **spare)])

    def check_limits_of_local_indexes_tags_and_stream_pages(self):
        found = self.create("bounded", {"p": "S", "r": "N"}, AttributeDefinitions=definitions(p="S", r="N", n="N"),
                            LocalSecondaryIndexes=[index("by_n", "p", "n")], **stream("NEW_IMAGE"))
        self.expect(INVALID, "PutItem", Item=item(p="a", r=0, n=1, body="x" * 205_000))
        for r in range(5):
            self.put(p="a", r=r, body="x" * 400_000)  # not in the index
        iterator, counts = self.iterator(found["LatestStreamArn"]), []
        for _ in range(4):
            page = self.call("GetRecords", **iterator)
            iterator = {"ShardIterator": page["NextShardIterator"]}
            counts.append(len(page["Records"]))
        self.assertEqual(counts, [2, 2, 1, 0])
        for bad in {"aws:owner": "a"}, {"a": "b;c"}, {f"k{number}": "x" * 256 for number in range(41)}:
            self.expect(INVALID, "TagResource", ResourceArn=found["TableArn"], Tags=tags(**bad))
        self.call("TagResource", ResourceArn=found["TableArn"], Tags=tags(**{"équipe/a b": "+-=._:@"}))

    def check_a_position_past_the_end_is_not_returned(self):
        self.create("appended")
        self.put(p="a", scores=[])
        self.assertEqual(self.call("UpdateItem", Key=item(p="a"), ReturnValues="UPDATED_NEW",
                                   **expressions(Update="SET scores[5] = :1")), {})
        self.assertEqual(self.get(p="a"), item(p="a", scores=[1]))

    def check_what_tools_ask_for(self):
        arn = self.create("asked")["TableArn"]
        self.assertEqual(self.call("DescribeLimits")["TableMaxWriteCapacityUnits"], 40_000)
        self.assertEqual(self.call("DescribeKinesisStreamingDestination", TableName="asked"),
                         {"TableName": "asked", "KinesisDataStreamDestinations": []})
        self.expect("PolicyNotFoundException", "GetResourcePolicy", ResourceArn=arn)
        self.expect(NOT_FOUND, "GetResourcePolicy", ResourceArn=arn + "x")
        self.load([item(p="text", zip="01234"), item(p="number", zip=1234)])
        for test, p in ("IS STRING", "text"), ("is not string", "number"), ("IS NUMBER", "number"):
            self.assertEqual(self.call("ExecuteStatement", Statement=f"SELECT p FROM asked WHERE zip {test}")["Items"],
                             [item(p=p)])
