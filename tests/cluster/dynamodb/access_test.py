"""hexad dynamodb --listen, from a second network namespace, and --allow-host and --allow-origin."""
import http.client
import json
import socket
import subprocess
import sys
import urllib.parse

from harness import FAILED, REFUSED, USAGE, attempt, main, run
from notation import TablesTest

ADDRESS = "10.97.0.1:8000"
ORIGIN = "http://localhost:3000"
# Arguments: the Host header, and a key's id and secret. Prints the tables, or the error.
CLIENT = f"""
import sys, boto3, botocore.config
host, key_id, secret = sys.argv[1:]
db = boto3.Session(key_id, secret, region_name="us-east-1").client(
    "dynamodb", endpoint_url="http://{ADDRESS}/shop", config=botocore.config.Config(retries={{"max_attempts": 2}}))
db.meta.events.register("before-sign", lambda request, **_: request.headers.add_header("Host", host))
try:
    print(db.list_tables()["TableNames"])
except Exception as error:
    print(error)
"""


class Access(TablesTest):
    def start_container(self):
        container = self.start_child(["unshare", "--net", "sh", "-c", "echo; cat"], stdin=subprocess.PIPE,
                                     stdout=subprocess.PIPE)
        container.stdout.readline()
        self.inside = "nsenter", "--target", str(container.pid), "--net"
        run("sh", "-ec", f"ip link add outer type veth peer name inner netns {container.pid}; "
                         "ip address add 10.97.0.1/24 dev outer; ip link set outer up")
        run(*self.inside, "sh", "-ec", "ip address add 10.97.0.2/24 dev inner; ip link set inner up")

    def from_container(self, host="dynamodb:8000", key=("any", "any")):
        return attempt(*self.inside, sys.executable, "-c", CLIENT, host, *key).stdout

    def test_another_container(self):
        self.start_container()
        self.create("orders")
        listen = "dynamodb", "shop", "--listen", "0.0.0.0:8000"
        self.assertIn("--no-keys", self.hexad(*listen, code=USAGE))
        self.assertIn("Could not connect", self.from_container())
        self.hexad(*listen, "--no-keys")
        self.assertIn("--allow-host", self.from_container())
        self.hexad("dynamodb", "shop", "--allow-host", "DynamoDB")
        self.assertEqual(self.from_container(), "['orders']\n")
        self.assertIn("--allow-host", self.from_container("other:8000"))

        self.hexad("dynamodb", "shop", "--listen", "10.97.0.9:8000", "--no-keys", code=REFUSED)
        self.hexad("dynamodb", "shop", "--listen", ADDRESS, "--no-keys")
        self.hexad("dynamodb", "shop", "--allow-host", "none")
        self.assertEqual(self.from_container(ADDRESS), "['orders']\n")
        self.assertIn(f"listens at {ADDRESS}", self.hexad("status"))
        self.assertEqual([one["dynamodb"]["listen"] for one in self.status()["volumes"] if one["dynamodb"]], [ADDRESS])

        self.hexad("down")
        with socket.socket() as other_program:
            other_program.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)  # beside connections in TIME_WAIT
            other_program.bind(("10.97.0.1", 8000))
            other_program.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 0)
            self.assertIn(f"not served at {ADDRESS}", self.hexad("up"))
            self.assertIn(f"not served at {ADDRESS}", self.hexad("dynamodb", "shop", code=FAILED))
        self.wait_for("the listener", lambda: self.from_container(ADDRESS) == "['orders']\n")

        printed = self.json("dynamodb", "shop", "--keys")
        key = printed["access_key_id"], printed["secret_access_key"]
        self.hexad("down")
        self.hexad("up")
        self.assertIn("UnrecognizedClientException", self.from_container("localhost"))
        self.assertEqual(self.from_container("other:8000", key), "['orders']\n")
        self.assertEqual(self.connect(self.url).attempt("ListTables")[0], "IncompleteSignatureException")
        self.assertEqual(self.status()["dynamodb_problems"], [])
        run("ip", "address", "delete", "10.97.0.1/24", "dev", "outer")
        self.assertIn(ADDRESS, self.status()["dynamodb_problems"][0]["what"])
        self.assertNotIn("listens at", self.hexad("status"))
        run("ip", "address", "add", "10.97.0.1/24", "dev", "outer")
        self.hexad("dynamodb", "shop", "--listen", "none", "--no-keys")
        self.assertIn("Could not connect", self.from_container())
        self.assertEqual(self.connect(self.url).call("ListTables"), {"TableNames": ["orders"]})

    def from_page(self, method, origin):
        connection = http.client.HTTPConnection(urllib.parse.urlsplit(self.url).netloc, timeout=30)
        self.addCleanup(connection.close)
        connection.request(method, "/shop", "{}", {"Origin": origin, "X-Amz-Target": "DynamoDB_20120810.ListTables"})
        response = connection.getresponse()
        return response.status, response.headers["Access-Control-Allow-Origin"], "TableNames" in json.load(response)

    def test_web_pages(self):
        for bad in "*", "null", "localhost:3000", ORIGIN + "/", "http://a\r\nX: y":
            self.hexad("dynamodb", "shop", "--allow-origin", bad, code=USAGE)
        self.hexad("dynamodb", "shop", "--allow-host", "dynamodb:8000", code=USAGE)
        self.hexad("dynamodb", "shop", "--allow-origin", ORIGIN)
        self.assertEqual(self.from_page("OPTIONS", ORIGIN), (200, ORIGIN, False))
        self.assertEqual(self.from_page("POST", ORIGIN), (200, ORIGIN, True))
        for method in "OPTIONS", "POST":
            self.assertEqual(self.from_page(method, ORIGIN + "0"), (403, None, False))
        self.hexad("dynamodb", "shop", "--allow-origin", "none")
        self.assertEqual(self.from_page("POST", ORIGIN), (403, None, False))


if __name__ == "__main__":
    main(private_network=True)
