"""hexad dynamodb export, and import --from (docs/guides/dynamodb.md)."""
import base64
import concurrent.futures
import contextlib
import gzip
import hashlib
import http.server
import json
import os
import random
import signal
import subprocess
import threading

from clients import RawClient
from harness import FAILED, REFUSED, USAGE, main, wait_for
from harness.case import now
from notation import NOT_FOUND, TablesTest, definitions, expressions, index, item

ACCOUNTS = 3000
THROTTLED = {"__type": "#ProvisionedThroughputExceededException", "message": "slow down"}


def total(items):
    return sum(int(one["balance"]["N"]) for one in items)


class UnreliableSource(http.server.BaseHTTPRequestHandler):
    """Passes requests on to `server.source`, with short pages. `server.fault` may answer instead."""

    def do_POST(self):
        request = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        operation = self.headers["X-Amz-Target"].partition(".")[2]
        self.server.calls += 1
        if self.server.calls % 7 == 0:
            return  # closes the connection
        status, body = self.server.fault(request) or (200, None)
        body = json.dumps(body or self.server.source.call(operation, Limit=100, **request)).encode()
        self.send_response(status)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, *_):
        pass


class Exports(TablesTest):
    def setUp(self):
        super().setUp()
        self.create("accounts", AttributeDefinitions=definitions(p="S", branch="N"),
                    GlobalSecondaryIndexes=[index("by_branch", "branch", projection="KEYS_ONLY")])
        self.load([item(p=str(number), branch=number % 7, balance=100, note=os.urandom(3000))
                   for number in range(ACCOUNTS)])

    def export(self, directory, *options, code=0):
        return self.hexad("dynamodb", "export", "accounts", self.scratch / directory, "--volume", "shop", *options,
                          code=code)

    def imported(self, name, *source):
        self.hexad("dynamodb", "import", name, *source, "--volume", "shop")
        return self.scan(TableName=name)

    def transfer(self, stop):
        client, numbers = self.connect(self.url), random.Random(97)
        while not stop.is_set():
            client.call("TransactWriteItems", TransactItems=[
                self.action("Update", str(p), **expressions(Update=f"SET balance = balance {sign} :5"))
                for p, sign in zip(numbers.sample(range(ACCOUNTS), 2), "+-")])

    def test_one_state_now_or_earlier(self):
        original, earlier = self.scan(), now()
        self.hexad("snapshot", "shop", "opening")
        stop = threading.Event()
        with concurrent.futures.ThreadPoolExecutor() as pool:
            transfers = pool.submit(self.transfer, stop)
            try:
                self.export("busy")
            finally:
                stop.set()
            transfers.result()
        copied = self.imported("busy", self.scratch / "busy")
        self.assertNotEqual(copied, original)
        self.assertEqual((len(copied), total(copied)), (ACCOUNTS, 100 * ACCOUNTS))
        self.assertEqual(len(self.scan(TableName="busy", IndexName="by_branch")), ACCOUNTS)

        self.call("DeleteTable")
        self.assertIn("no complete table", self.export("never", code=FAILED))
        self.export("snapshot", "--at", "opening")
        self.assertEqual(self.imported("sorted", self.scratch / "snapshot", "--key", "p:S"), original)
        self.export("earlier", "--at", earlier)
        self.assertIn("not empty", self.export("earlier", "--at", earlier, code=USAGE))
        lines = []
        for entry in map(json.loads, (self.scratch / "earlier/manifest-files.json").read_text().splitlines()):
            packed = (self.scratch / "earlier" / entry["dataFileS3Key"]).read_bytes()
            self.assertEqual(base64.b64decode(entry["md5Checksum"]), hashlib.md5(packed).digest())
            lines += gzip.decompress(packed).splitlines()
        self.assertEqual([json.loads(line)["Item"] for line in lines], original)
        self.create("accounts")
        self.export("empty")
        self.assertEqual(self.imported("empty", self.scratch / "empty"), [])

    def test_an_unfinished_export_cannot_be_imported(self):
        self.mount_tmpfs(self.scratch / "small", "1m")
        self.assertIn("No space left", self.export("small/out", code=FAILED))
        self.assertEqual(os.listdir(self.scratch / "small"), [])
        self.export("killed")
        for manifest in (self.scratch / "killed").glob("manifest-*"):
            manifest.unlink()
        for path in "killed", "killed/data":
            self.assertIn("lacks manifest", self.hexad("dynamodb", "import", "never", self.scratch / path,
                                                       "--key", "p:S", "--volume", "shop", code=USAGE))

    def test_a_copy_from_an_unreliable_server_resumes(self):
        server = self.enterContext(http.server.HTTPServer(("127.0.0.1", 0), UnreliableSource))
        server.source, server.calls = self.enterContext(contextlib.closing(RawClient(self.url))), 0
        threading.Thread(target=server.serve_forever).start()
        self.addCleanup(server.shutdown)
        source = "--from", f"http://127.0.0.1:{server.server_port}", "--from-table", "accounts"
        words = "dynamodb", "import", "copy", *source, "--volume", "shop"

        server.fault = lambda _: server.calls > 9 and (400, {"__type": "#AccessDeniedException", "message": "gone"})
        self.assertRegex(self.hexad(*words, code=FAILED), "(?s)gone.*repeat the command to resume")
        self.expect(NOT_FOUND, "DescribeTable", TableName="copy")
        server.fault, before = lambda _: (400, THROTTLED), server.calls
        waiting = self.start_child(self.command(*words), stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
        wait_for("retries", lambda: server.calls > before + 3)
        waiting.send_signal(signal.SIGINT)
        self.assertNotEqual(waiting.wait(), 0)
        first_page = {"TableName": "accounts", "ConsistentRead": True}
        server.fault = lambda request: (server.calls % 3 == 0 and (400, THROTTLED)
                                        or request == first_page and (400, {"__type": "#StartedAgain"}))
        self.assertRegex(self.hexad(*words), f"resuming the download .* after [1-9]00 items\nimported {ACCOUNTS:,}")
        self.assertEqual(self.scan(TableName="copy"), self.scan())
        self.assertEqual(len(self.scan(TableName="copy", IndexName="by_branch")), ACCOUNTS)
        self.assertEqual(list(self.directory.glob("import-*")), [])
        self.hexad(*words, code=REFUSED)

        self.call("DeleteTable", TableName="copy")
        before = server.calls
        server.fault = lambda _: server.calls > before + 5 and (400, {"__type": "#AccessDeniedException"})
        self.assertIn("resume", self.hexad(*words, code=FAILED))
        self.call("DeleteTable")
        self.create("accounts")
        server.fault = lambda _: None
        self.assertIn("imported 0 items", self.hexad(*words), "the download was of an earlier table")


if __name__ == "__main__":
    main(private_mounts=True)
