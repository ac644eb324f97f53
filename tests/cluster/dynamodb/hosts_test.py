"""Keys, TLS and forwarding, on three hosts (docs/guides/dynamodb.md)."""
import concurrent.futures
import datetime
import http.client
import json
import os
import pathlib
import signal
import ssl
import threading

import botocore.auth
import botocore.awsrequest
import botocore.credentials
import botocore.exceptions

from clients import table
from harness import attempt, check, main
from hosted import HOSTS, HostedTest

POSTRM = pathlib.Path(__file__).resolve().parents[3] / "cluster-scripts/deploy/debian/postrm"
KEY = {"id": {"S": "a"}}
SECRET = "0123456789abcdef"
TARGET = {"X-Amz-Target": "DynamoDB_20120810.ListTables"}


def error_of(call, **request):
    try:
        call(**request)
    except botocore.exceptions.ClientError as error:
        return error.response["Error"]["Code"]
    return None


class Hosts(HostedTest):
    def roles(self):
        """The writer's host, and a standby's."""
        roles = [compute["role"] for compute in self.json("status")["computes"]]
        return HOSTS[roles.index("writer")], HOSTS[roles.index("standby")]

    def exchange(self, method, path, body=None, headers=()):
        connection = http.client.HTTPSConnection(HOSTS[0], 8000, timeout=30,
                                                 context=ssl.create_default_context(cafile=self.served["ca_file"]))
        self.addCleanup(connection.close)
        connection.request(method, path, body, dict(headers))
        response = json.load(connection.getresponse())
        return response.get("__type", "").partition("#")[2] or response

    def signed(self, headers, minutes_ago=0):
        date = datetime.datetime.now(datetime.UTC) - datetime.timedelta(minutes=minutes_ago)
        request = botocore.awsrequest.AWSRequest("POST", f"https://{HOSTS[0]}:8000/shop", headers, data="{}")
        request.context["timestamp"] = request.headers["X-Amz-Date"] = date.strftime("%Y%m%dT%H%M%SZ")
        signer = botocore.auth.SigV4Auth(botocore.credentials.Credentials("admin", self.served["secret_access_key"]),
                                         "dynamodb", "eu-west-1")
        digest = signer.signature(signer.string_to_sign(request, signer.canonical_request(request)), request)
        names = signer.signed_headers(signer.headers_to_sign(request))
        return {**request.headers, "Authorization":
                f"AWS4-HMAC-SHA256 Credential={signer.scope(request)}, SignedHeaders={names}, Signature={digest}"}

    def check_signatures(self):
        good = self.signed({**TARGET, "X-Other": "a   b"}, 14)
        for expected, path, body, headers in (
                ({"TableNames": ["orders"]}, "/shop", "{}", good),
                ("InvalidSignatureException", "/shop", "{ }", good),
                ("InvalidSignatureException", "/other", "{}", good),
                ("InvalidSignatureException", "/shop", "{}", {**good, "X-Amz-Target": "DynamoDB_20120810.Scan"}),
                ("InvalidSignatureException", "/shop", "{}", self.signed(TARGET, 16)),
                ("InvalidSignatureException", "/shop", "{}", self.signed(TARGET, -16)),
                ("IncompleteSignatureException", "/shop", "{}", {**self.signed({}), **TARGET}),
                ("MissingAuthenticationTokenException", "/shop", "{}", {**TARGET, "X-Hexad-Forwarded": "1"}),
                ("AccessDeniedException", "/shop", "{}", {**good, "Origin": "https://page.test"})):
            self.assertEqual(self.exchange("POST", path, body, headers), expected)
        self.assertEqual(self.exchange("GET", "/"), {})
        self.assertEqual(self.exchange("GET", "/shop"), "AccessDeniedException")
        self.assertIn("needs TLS", attempt("curl", "-s", f"http://{HOSTS[0]}:8000").stdout)

    def install_keys(self, text):
        (self.directory / "dynamodb.keys").write_text(text)
        self.hexad("init")
        self.join(*HOSTS)

    def check_keys(self):
        first = (self.directory / "dynamodb.keys").read_text()
        certificate = ssl.get_server_certificate((HOSTS[0], 8000))
        self.hexad("clone", "shop", "pr-1")
        self.install_keys(f"\ufeff{first}ci {SECRET} read shop\r\nci {SECRET} write pr-*  # branches\r\n")
        shop, branch, other = (self.client(self.roles()[1], path, "ci", SECRET) for path in ("shop", "pr-1", "main"))
        self.wait_for("the new key", lambda: error_of(shop.list_tables) is None)
        self.wait_for("the new certificate", lambda: ssl.get_server_certificate((HOSTS[0], 8000)) != certificate)
        branch.put_item(TableName="orders", Item=KEY)
        self.assertEqual(error_of(shop.put_item, TableName="orders", Item=KEY), "AccessDeniedException")
        self.assertEqual(shop.execute_statement(Statement="SELECT * FROM orders")["Items"], [])
        self.assertEqual(error_of(shop.execute_statement, Statement="DELETE FROM orders WHERE id = 'a'"),
                         "AccessDeniedException")
        backup = branch.create_backup(TableName="orders", BackupName="first")["BackupDetails"]["BackupArn"]
        self.assertEqual(error_of(shop.describe_backup, BackupArn=backup), "BackupNotFoundException")
        branch.delete_backup(BackupArn=backup)
        self.assertEqual(error_of(other.list_tables), "AccessDeniedException")
        (self.scratch / self.roles()[1] / "etc/hexad/dynamodb/keys").write_text(f"ci {SECRET} reed shop")
        self.wait_for("the report", lambda: "keys:1: expected" in str(self.json("status")["dynamodb_problems"]))
        self.install_keys(first)
        self.wait_for("the revocation", lambda: error_of(shop.list_tables) == "UnrecognizedClientException")

    def check_failover(self, fault):
        writer, standby = self.roles()
        db, stop, done, key = self.client(standby), threading.Event(), [], {"id": {"S": fault.name}}

        def count():
            while not stop.is_set():
                done.append(db.transact_write_items(TransactItems=[{"Update": {
                    "TableName": "orders", "Key": key, "UpdateExpression": "ADD uses :one",
                    "ExpressionAttributeValues": {":one": {"N": "1"}}}}]))

        with concurrent.futures.ThreadPoolExecutor(1) as pool:
            client = pool.submit(count)
            try:
                self.wait_for("writes", lambda: done or client.done())
                os.kill(self.units[writer, "hexad-compute"].pid, fault)
                goal = len(done) + 10
                self.wait_for("more writes", lambda: len(done) > goal or client.done())
            finally:
                stop.set()
            client.result()
        self.assertEqual(db.get_item(TableName="orders", Key=key)["Item"]["uses"], {"N": str(len(done))})
        return writer

    def check_a_purge_leaves_no_key(self):
        root = self.scratch / "purged"
        self.hexad("join", self.directory / f"{HOSTS[0]}.tar", "--root", root)
        self.assertTrue((root / "etc/hexad/dynamodb/keys").exists())
        check("env", f"DPKG_ROOT={root}", POSTRM, "purge")
        self.assertEqual(list(root.glob("etc/hexad/*")), [])

    def test_three_hosts(self):
        self.client(self.roles()[1]).create_table(**table("orders", id="S"))
        shop = next(volume for volume in self.json("status")["volumes"] if volume["name"] == "shop")
        self.assertEqual(shop["dynamodb"]["tables"], 1)
        for host in HOSTS:
            self.assertEqual(self.client(host, f"shop@{shop['vdl']}").list_tables()["TableNames"], ["orders"])
        self.check_signatures()
        self.check_keys()
        self.check_a_purge_leaves_no_key()
        self.check_failover(signal.SIGKILL)
        self.wait_for("every host to serve", lambda: not self.json("status")["dynamodb_problems"])
        hung = self.check_failover(signal.SIGSTOP)
        self.assertIn(hung, str(self.json("status")["dynamodb_problems"]))


if __name__ == "__main__":
    main()
