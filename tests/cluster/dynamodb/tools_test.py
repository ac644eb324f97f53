"""Backups, imports, hot keys and throttling (docs/guides/dynamodb.md)."""
import gzip
import json
import shutil
import signal
import subprocess
import time

from clients import run_load, sdk, table
from harness import FAILED, REFUSED, USAGE, main, wait_for
from harness.case import now
from harness.metrics import scrape
from notation import INVALID, NOT_FOUND, TablesTest, column, definitions, index, item, puts

THROTTLED = "ProvisionedThroughputExceededException"


def lines(numbers):
    return "".join(json.dumps({"Item": item(p=f"é{number}", n=number)}, ensure_ascii=False) + "\n"
                   for number in numbers)


class Tools(TablesTest):
    def restored(self, operation, name, **request):
        self.table = name
        self.call(operation, TargetTableName=name, **request)
        self.wait_for("the restore", lambda: self.describe()["TableStatus"] == "ACTIVE")
        return self.scan()

    def clones(self):
        return [volume for volume in self.status()["volumes"] if volume["clone_of"]]

    def check_backups(self):
        db, before = sdk(self.url), now()
        self.create("source", AttributeDefinitions=definitions(p="S", n="N"),
                    GlobalSecondaryIndexes=[index("by_n", "n")])
        self.load([item(p=str(number), n=number, text="x" * 500) for number in range(2500)])
        items, moment = self.scan(), time.time()
        arn = db.create_backup(TableName="source", BackupName="daily")["BackupDetails"]["BackupArn"]
        [clone] = self.clones()
        self.assertLess(clone["own_bytes"], 8192)
        self.assertEqual(self.connect(self.url.replace("shop", clone["name"])).attempt(
            "DeleteTable", TableName="source")[0], INVALID)
        window = self.call("DescribeContinuousBackups")["ContinuousBackupsDescription"]
        self.assertGreater(window["PointInTimeRecoveryDescription"]["LatestRestorableDateTime"], moment)
        self.put(p="later")
        self.call("DeleteTable")

        point = {"SourceTableName": "source", "RestoreDateTime": moment, "GlobalSecondaryIndexOverride": []}
        self.assertEqual(self.restored("RestoreTableToPointInTime", "earlier", **point), items)
        self.assertNotIn("GlobalSecondaryIndexes", self.describe())
        self.expect("TableAlreadyExistsException", "RestoreTableToPointInTime", TargetTableName="earlier", **point)
        for wrong in moment - 3600, moment + 3600:
            self.expect("InvalidRestoreTimeException", "RestoreTableToPointInTime", TargetTableName="never",
                        **point | {"RestoreDateTime": wrong})
        self.wait_for("the temporary clone to go", lambda: len(self.clones()) == 1)

        self.hexad("backtrack", "shop", "--to", before)
        hidden = self.expect("InvalidRestoreTimeException", "RestoreTableToPointInTime", TargetTableName="never",
                             **point)
        self.assertIn("hexad clone shop NEW --at", str(hidden))
        self.assertEqual(column(db.list_backups(BackupType="ALL")["BackupSummaries"], "BackupArn"), [arn])
        self.assertEqual(self.restored("RestoreTableFromBackup", "again", BackupArn=arn), items)
        self.assertEqual(len(self.scan(IndexName="by_n")), len(items))
        self.assertEqual(db.delete_backup(BackupArn=arn)["BackupDescription"]["SourceTableDetails"]["ItemCount"], 2500)
        self.expect("BackupNotFoundException", "DescribeBackup", BackupArn=arn)
        self.assertEqual(self.clones(), [])

    def export(self, name, files, counts=None):
        """Returns the words of its import."""
        self.table, root = name, self.scratch / name / "AWSDynamoDB/0123"
        (root / "data").mkdir(parents=True)
        for file, contents in files.items():
            (root / "data" / file).write_bytes(contents)
        if counts:
            (root / "manifest-files.json").write_text("".join(
                json.dumps({"itemCount": count, "dataFileS3Key": f"some/prefix/data/{file}"}) + "\n"
                for file, count in counts.items()))
        return "dynamodb", "import", name, self.scratch / name, "--key", "p:S", "--volume", "shop"

    def check_an_import_resumes(self):
        words = self.export("large", {"a.json.gz": gzip.compress(lines(range(30_000)).encode()),
                                      "b.json": lines([-1, -2]).replace("\n", "\r\n").rstrip().encode("utf-8-sig"),
                                      "c.json.gz": gzip.compress(b"")},
                            {"a.json.gz": 30_000, "b.json.gz": 2, "c.json.gz": 0})
        first = self.start_child(self.command(*words), stdout=subprocess.DEVNULL)
        wait_for("some items", lambda: self.send("DescribeTable")[1].get("Table", {}).get("ItemCount"), 0.001)
        first.send_signal(signal.SIGKILL)
        self.expect(NOT_FOUND, "Scan")
        definition = self.scratch / "indexed.json"
        definition.write_text(json.dumps(table("large", p="S") | {"GlobalSecondaryIndexes": [index("by_p", "p")]}))
        refusal = self.hexad(*words[:4], "--definition", definition, *words[6:], code=REFUSED)
        self.assertIn("another definition", refusal)
        self.assertRegex(self.hexad(*words), "resuming after .*\nimported 30,002 items from 3 files")
        self.assertEqual(sorted(int(one["n"]["N"]) for one in self.scan()), list(range(-2, 30_000)))
        self.hexad(*words, code=REFUSED)

    def check_bad_exports(self):
        good = lines(range(600))
        self.assertIn("lacks manifest", self.attempt(*self.export("partial", {"a.json": good.encode()})).stderr)
        words = list(self.export("short", {"a.json": good.encode()}, {"a.json": 601}))
        words[3] = next(words[3].rglob("data"))
        self.assertIn("the manifest says 601", self.hexad(*words, code=FAILED))
        for number, (contents, expected) in enumerate((
                (gzip.compress(good.encode())[:-4], "601\n.*truncated"),
                (good.encode(), "601\n.*ends after 600 items"),
                ((good + '{"Item": {"p').encode(), "601\n.*JSON"),
                ((good + lines([7])).encode(), "601\n.*same key"),
                ((good + '\n{"Item": {"p": {"N": "1"}}}').encode(), "602\n.*type S"),
                (b'{"Item": {"p": {"S": "a"}, "n": {"N": "x"}}}', "1\n.*number"),
                (good.encode("utf-16"), "1\n.*UTF-16"),
                (gzip.compress(b"x" * (50 << 20)), "1\n.*8 MiB"))):
            words = self.export(f"bad{number}", {"a.json.gz": contents}, {"a.json.gz": 601})
            self.assertRegex(self.hexad(*words, code=FAILED), f"data/a.json.gz:{expected}")
            self.expect(NOT_FOUND, "DescribeTable")

    def check_a_manifest_that_lost_a_line(self):
        words = self.export("cut", {"a.json": lines([1, 2]).encode(), "b.json": lines([3]).encode()}, {"a.json": 2})
        summary = next(words[3].rglob("manifest-files.json")).with_name("manifest-summary.json")
        for contents, expected in (('{"itemCount": 3}', "files.json.*\n.*lists 2 items.* says 3"),
                                   ('{"itemCount": ', "summary.json.*\n.*JSON")):
            summary.write_text(contents)
            self.assertRegex(self.hexad(*words, code=USAGE), expected)
            self.expect(NOT_FOUND, "DescribeTable")
        summary.write_text(json.dumps({"itemCount": 2}, indent=2))
        shutil.copytree(summary.parent, words[3] / ".snapshot")  # hidden, so it is no second export
        self.assertIn("imported 2 items", self.hexad(*words))

    def check_top(self):
        self.create("skewed")
        keys = [f"hot\x1b{number % 10}" if number < 990 else str(number) for number in range(2 * 990)]
        run_load(self.url, 4, "GetItem", ({"TableName": "skewed", "Key": item(p=key)} for key in keys))
        top = "dynamodb", "top", "skewed", "--volume", "shop"
        self.assertCountEqual(column(self.json(*top)["hot_keys"], "key"), keys[:10])
        self.assertRegex(self.hexad(*top), r"read +skewed +hot\\x1b")
        self.call("UpdateContributorInsights", ContributorInsightsAction="DISABLE")
        self.assertIn("disabled", self.attempt(*top).stderr)

    def check_throttle(self):
        self.create("slow", BillingMode="PROVISIONED",
                    ProvisionedThroughput={"ReadCapacityUnits": 1, "WriteCapacityUnits": 1})
        batch = {"slow": puts(item(p=p, text="x" * 300_000) for p in "abc")}
        self.hexad("dynamodb", "shop", "--throttle")
        self.assertEqual(len(self.call("BatchWriteItem", RequestItems=batch)["UnprocessedItems"]["slow"]), 2)
        self.expect(THROTTLED, "DeleteItem", Key=item(p="a"))
        self.assertEqual(len(self.scan(ConsistentRead=True)), 1)
        self.expect(THROTTLED, "Scan")
        self.expect(THROTTLED, "BatchWriteItem", RequestItems=batch)
        record = json.loads((self.directory / "cluster.json").read_text())
        self.assertIn("hexad_dynamodb_throttled_total 4\n", scrape(record["compute"]["metrics"]))
        self.hexad("dynamodb", "shop", "--no-throttle")
        self.assertEqual(self.call("BatchWriteItem", RequestItems=batch)["UnprocessedItems"], {})

    def test_all(self):
        for check in self.checks():
            with self.subTest(check.__name__):
                check()


if __name__ == "__main__":
    main()
