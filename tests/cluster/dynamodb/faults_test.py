"""hexad dynamodb with stock clients, through faults, clones and backtracks (docs/guides/dynamodb.md)."""
import concurrent.futures
import http.server
import itertools
import json
import threading
import urllib.parse

from clients import RawClient, sdk, table
from harness import FAILED, REFUSED, main, run
from harness.case import ClusterTest, now
from harness.metrics import scrape

STREAM = {"StreamSpecification": {"StreamEnabled": True, "StreamViewType": "NEW_IMAGE"}}


def key(number):
    return {"id": {"N": str(number)}}


class Consumer:
    def __init__(self, url):
        self.streams = sdk(url, "dynamodbstreams")
        arn = self.streams.list_streams()["Streams"][0]["StreamArn"]
        shard = self.streams.describe_stream(StreamArn=arn)["StreamDescription"]["Shards"][0]["ShardId"]
        self.iterator = self.streams.get_shard_iterator(StreamArn=arn, ShardId=shard,
                                                        ShardIteratorType="TRIM_HORIZON")["ShardIterator"]
        self.ids = []

    def catch_up(self):
        while True:
            page = self.streams.get_records(ShardIterator=self.iterator)
            self.iterator = page["NextShardIterator"]
            self.ids += [int(record["dynamodb"]["Keys"]["id"]["N"]) for record in page["Records"]]
            if not page["Records"]:
                return self.ids


class DyingWriter(http.server.BaseHTTPRequestHandler):
    """It answers the first request of a connection, and closes that after the second."""
    protocol_version = "HTTP/1.1"
    bodies = []

    def do_OPTIONS(self):
        self.wfile.write(b"HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\n{}")

    def do_POST(self):
        self.bodies.append(self.rfile.read(int(self.headers["Content-Length"])))
        self.close_connection = len(self.bodies) == 2
        if not self.close_connection:
            self.do_OPTIONS()


class Faults(ClusterTest):
    def serve(self, *options):
        self.start(*options)
        self.url = self.json("dynamodb", "shop")["url"]
        self.db = sdk(self.url)
        self.db.create_table(**table("orders", id="N"), **STREAM)

    def ids(self, url):
        scan = run("/usr/bin/aws", "dynamodb", "scan", "--table-name", "orders", "--endpoint-url", url)
        return sorted(int(item["id"]["N"]) for item in json.loads(scan)["Items"])

    def error_at(self, path, operation="ListTables", **request):
        client = RawClient(self.url.replace("shop", path))
        self.addCleanup(client.close)
        error, response = client.attempt(operation, **request)
        return f"{error}: {response}"

    def test_an_sdk_sees_no_error_and_a_consumer_each_write_once(self):
        self.serve("--standbys", "1")
        consumer, acknowledged, numbers, stop = Consumer(self.url), [], itertools.count(), threading.Event()

        def write():
            while not stop.wait(0.02):
                number = next(numbers)
                self.db.transact_write_items(TransactItems=[{"Update": {
                    "TableName": "orders", "Key": key(number), "UpdateExpression": "ADD uses :one",
                    "ExpressionAttributeValues": {":one": {"N": "1"}}}}])
                acknowledged.append(number)

        def consume():
            while not stop.wait(0.05):
                consumer.catch_up()

        with concurrent.futures.ThreadPoolExecutor(4) as pool:
            clients = [pool.submit(work) for work in (write, write, write, consume)]
            try:
                for fault in ["kill", "compute"], ["up"], ["kill", "az:b"], ["up"], ["pause", "compute"], ["up"]:
                    self.hexad(*fault)
                    goal = len(acknowledged) + 30
                    self.wait_for("writes", lambda: len(acknowledged) > goal or any(one.done() for one in clients))
            finally:
                stop.set()
            for client in clients:
                client.result()
        self.assertEqual(sorted(consumer.catch_up()), sorted(acknowledged))
        self.hexad("down")
        self.hexad("up")
        self.assertEqual(self.ids(self.url), sorted(acknowledged))

    def test_a_replica_reads_by_itself_and_forwards_the_rest(self):
        self.serve("--replicas", "1")
        replica = sdk(self.json("dynamodb", "shop")["other_urls"][0])
        record = json.loads((self.directory / "cluster.json").read_text())
        replica.put_item(TableName="orders", Item=key(1))
        before = now()
        replica.put_item(TableName="orders", Item=key(2))
        self.assertEqual(replica.scan(TableName="orders", ConsistentRead=True)["Count"], 2)
        self.wait_for("the replica", lambda: replica.scan(TableName="orders")["Count"] == 2)
        self.assertIn("hexad_dynamodb_forwarded_total 3\n", scrape(record["replicas"][0]["metrics"]))
        self.assertIn('units_total{index="",kind="write",table="orders",volume="shop"} 2\n',
                      scrape(record["compute"]["metrics"]))
        self.hexad("backtrack", "shop", "--to", before)
        self.assertEqual(replica.scan(TableName="orders")["Count"], 1)
        self.hexad("kill", "compute")
        self.assertEqual(replica.get_item(TableName="orders", Key=key(1))["Item"], key(1))
        self.check_that_no_write_is_forwarded_twice(RawClient(replica.meta.endpoint_url))

    def check_that_no_write_is_forwarded_twice(self, replica):
        self.addCleanup(replica.close)
        self.hexad("kill", "endpoint")
        writer = http.server.ThreadingHTTPServer(("127.0.0.1", urllib.parse.urlsplit(self.url).port), DyingWriter)
        threading.Thread(target=self.enterContext(writer).serve_forever).start()
        self.addCleanup(writer.shutdown)
        errors = [replica.attempt("PutItem", TableName="orders", Item=key(number))[0] for number in range(2)]
        self.assertEqual((errors, len(DyingWriter.bodies)), ([None, "InternalServerError"], 2))

    def check_that_requests_bypass_the_endpoint(self):
        client = RawClient(self.url)
        self.addCleanup(client.close)
        tables = client.call("ListTables")
        self.hexad("pause", "endpoint")
        self.assertEqual(client.call("ListTables"), tables)
        self.hexad("kill", "endpoint")
        self.assertEqual(client.connection.sock.recv(1), b"")
        self.hexad("up")

    def check_time_travel(self):
        early, late = Consumer(self.url), Consumer(self.url)
        self.db.put_item(TableName="orders", Item=key(1))
        before, lsn = now(), self.cluster.volume("shop")["vdl"]
        early.catch_up()
        self.db.put_item(TableName="orders", Item=key(2))
        late.catch_up()
        self.hexad("clone", "shop", "copy")
        self.db.delete_table(TableName="orders")
        self.assertEqual(self.ids(f"{self.url}@{lsn + 1}"), [1])  # inside the next commit
        self.assertIn("past cannot", self.error_at(f"shop@{lsn}", "PutItem", TableName="orders", Item=key(9)))
        self.hexad("backtrack", "shop", "--to", before)
        self.db.put_item(TableName="orders", Item=key(3))
        self.assertEqual(early.catch_up(), [1, 3])
        self.assertRaisesRegex(late.streams.exceptions.TrimmedDataAccessException, "went back", late.catch_up)
        self.assertEqual(self.ids(self.url.replace("shop", "copy")), [1, 2])
        record = json.loads((self.directory / "cluster.json").read_text())
        record["compute"]["clones"].remove("copy")  # as in another administrator's directory
        (self.directory / "cluster.json").write_text(json.dumps(record))
        self.hexad("clone", "shop", "copy", "--reset")
        self.assertEqual(self.ids(self.url.replace("shop", "copy")), [1, 3])
        self.hexad("volume", "drop", "copy", "--force")
        self.assertIn("no volume copy", self.error_at("copy"))

    def check_backup(self):
        archive, secret = self.scratch / "archive", ("--key-file", self.scratch / "key")
        self.hexad("backup", "start", "shop", archive, *secret)
        self.hexad("backup", "stop", "shop")
        self.hexad("restore", archive, "shop", "--as", "back", *secret)
        self.assertEqual(self.ids(self.url.replace("shop", "back")), [1, 3])

    def check_that_kinds_of_volume_stay_apart(self):
        self.sql("create table t (n int)")
        self.hexad("run", "files", "--", "touch", "a")
        epochs = {one["name"]: one["epoch"] for one in self.status()["volumes"]}
        for other in "main", "files":
            self.hexad("dynamodb", other, code=REFUSED)
            self.assertIn("holds no DynamoDB", self.error_at(other, "CreateTable", **table("new", id="S")))
        self.hexad("sql", "shop", "-c", "create table t (n int)", code=FAILED)
        self.hexad("page", "shop", "1", "--write", "x", code=REFUSED)
        self.assertNotEqual(self.attempt("run", "shop", "--", "true").returncode, 0)
        self.assertEqual({one["name"]: one["epoch"] for one in self.status()["volumes"]}, epochs)

    def check_that_an_abandoned_write_is_dropped(self):
        self.hexad("kill", "compute")
        client = RawClient(self.url)
        client.connection.timeout = 1
        self.assertRaises(TimeoutError, client.attempt, "PutItem", TableName="orders", Item=key(8))
        client.close()
        self.hexad("up")
        self.assertEqual(self.ids(self.url), [1, 3])

    def test_a_volumes_life(self):
        self.serve()
        self.check_that_requests_bypass_the_endpoint()
        self.check_time_travel()
        self.check_backup()
        self.check_that_an_abandoned_write_is_dropped()
        self.check_that_kinds_of_volume_stay_apart()
        self.hexad("kill", "n1,n3,n5", "--force")
        self.assertRegex(self.error_at("shop", "PutItem", TableName="orders", Item=key(4)),
                         "^(ServiceUnavailable|InternalServerError)")
        self.hexad("up")
        self.db.put_item(TableName="orders", Item=key(4))
        self.assertEqual(self.ids(self.url), [1, 3, 4])


if __name__ == "__main__":
    main()
