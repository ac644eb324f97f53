"""Random requests get the same results and error types as from npm's dynalite. HEXAD_LONG=1: more seeds.

Also runs the *_session.js. The packages are installed into the build directory, once for each lock file.
"""
import collections
import json
import os
import pathlib
import re
import shutil
import subprocess
import sys

from clients import ORIGINAL_ENVIRONMENT
from harness import LONG, main, run
from notation import TablesTest, with_sorted_sets
from random_requests import RandomRequests

HERE = pathlib.Path(__file__).parent
SEEDS = range(30 if LONG else 3)
REQUESTS_PER_SEED = 400
START_DYNALITE = """
const server = require('dynalite')({createTableMs: 0});
server.listen(0, '127.0.0.1', () => console.log(server.address().port));
process.stdin.on('end', () => process.exit()).resume();
"""


def install_packages():
    """Returns the environment for node."""
    directory = pathlib.Path(sys.argv[1]).absolute().parent.parent / "node_dynamodb"
    installed, lock = directory / "installed.json", (HERE / "package-lock.json").read_text()
    if not installed.exists() or installed.read_text() != lock:
        directory.mkdir(exist_ok=True)
        for name in "package.json", "package-lock.json":
            shutil.copy(HERE / name, directory)
        run("npm", "ci", "--prefix", directory, "--ignore-scripts", "--no-audit", "--no-fund", env=ORIGINAL_ENVIRONMENT)
        installed.write_text(lock)
    return os.environ | {"NODE_PATH": str(directory / "node_modules")}


def outcome(client, operation, request):
    """The error's type or the response, without any order that the API leaves open."""
    error, response = client.attempt(operation, **request)
    if error:
        return {"error": error}
    response = with_sorted_sets(response)
    if response.get("Attributes") == {}:
        del response["Attributes"]  # dynalite sends an empty map, and Hexad none
    is_ordered = operation == "Query" and "IndexName" not in request
    while not is_ordered and (start := response.pop("LastEvaluatedKey", None)):
        page = with_sorted_sets(client.call(operation, ExclusiveStartKey=start, **request))
        response = page | {name: part + page[name] for name, part in response.items()}
    for items in [] if is_ordered else [response.get("Items", []), *response.get("Responses", {}).values()]:
        items.sort(key=lambda one: json.dumps(one, sort_keys=True))
    return response


class DynaliteTest(TablesTest):
    maxDiff = None

    def test_against_dynalite_and_with_the_javascript_sdk(self):
        environment = install_packages()
        server = self.start_child(["node", "-e", START_DYNALITE], env=environment, stdin=subprocess.PIPE,
                                  stdout=subprocess.PIPE)
        for script in "sdk_session.js", "library_session.js":
            with self.subTest(script):
                run("node", HERE / script, self.url, env=environment)
        self.dynalite = self.connect(f"http://127.0.0.1:{int(server.stdout.readline())}")
        self.outcomes = collections.Counter()
        for seed in SEEDS:
            with self.subTest(seed=seed):
                self.compare(RandomRequests(seed))
        print(dict(self.outcomes))
        self.assertGreater(self.outcomes["success"], self.outcomes.total() / 2)

    def removes_from_nothing(self, request):
        if re.search(r"\b(SET|ADD) ", request.get("UpdateExpression", "SET ")):
            return False
        return "Item" not in self.dynalite.call("GetItem", TableName=request["TableName"], Key=request["Key"])

    def compare(self, requests):
        name = {"TableName": requests.table}
        for client in self.client, self.dynalite:
            client.call("CreateTable", **requests.definition())
            self.wait_for("the table", lambda: client.call("DescribeTable", **name)["Table"]["TableStatus"] == "ACTIVE")
        for operation, request in [*(requests.next() for _ in range(REQUESTS_PER_SEED)), ("Scan", name)]:
            if self.removes_from_nothing(request):
                continue  # dynalite creates the item, and AWS does not
            ours, theirs = (outcome(client, operation, request) for client in (self.client, self.dynalite))
            self.assertEqual(ours, theirs, f"Hexad (-) and dynalite (+) differ on {operation} {json.dumps(request)}")
            self.outcomes[ours.get("error", "success")] += 1


if __name__ == "__main__":
    main()
