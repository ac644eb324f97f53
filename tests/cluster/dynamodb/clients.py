"""Clients of hexad dynamodb. They reach only the given URL, and never look for real credentials."""
import contextlib
import http.client
import json
import os
import re
import select
import socket
import urllib.parse

import boto3

ORIGINAL_ENVIRONMENT = dict(os.environ)  # for npm, which may need a proxy
for variable in [name for name in os.environ if name.startswith("AWS_") or name.lower().endswith("_proxy")]:
    del os.environ[variable]
os.environ.update(AWS_ACCESS_KEY_ID="dummy", AWS_SECRET_ACCESS_KEY="dummy", AWS_DEFAULT_REGION="us-east-1",
                  AWS_EC2_METADATA_DISABLED="true", AWS_CONFIG_FILE=os.devnull, AWS_SHARED_CREDENTIALS_FILE=os.devnull)


def sdk(url, service="dynamodb", **options):
    """With default settings."""
    return boto3.Session().client(service, endpoint_url=url, **options)


def key_schema(*names):
    return [{"AttributeName": name, "KeyType": kind} for name, kind in zip(names, ("HASH", "RANGE"))]


def table(name, **keys):
    """CreateTable's parameters: table("orders", customer="S", day="N")."""
    return {"TableName": name, "BillingMode": "PAY_PER_REQUEST", "KeySchema": key_schema(*keys),
            "AttributeDefinitions": [{"AttributeName": key, "AttributeType": kind} for key, kind in keys.items()]}


class RawClient:
    """One connection, without validation or retries."""

    def __init__(self, url):
        self.url = urllib.parse.urlsplit(url)
        self.connection = http.client.HTTPConnection(self.url.netloc, timeout=60)

    def close(self):
        self.connection.close()

    def attempt(self, operation, **request):
        """Returns the error's type, or None, and the response."""
        self.connection.request("POST", self.url.path or "/", json.dumps(request).encode(), {
            "X-Amz-Target": f"DynamoDB_20120810.{operation}", "Content-Type": "application/x-amz-json-1.0",
            "Authorization": "AWS4-HMAC-SHA256 Credential=dummy, SignedHeaders=host, Signature=0",
            "X-Amz-Date": "20260101T000000Z"})
        response = json.load(self.connection.getresponse())
        return response.get("__type", "").partition("#")[2] or None, response

    def call(self, operation, **request):
        error, response = self.attempt(operation, **request)
        assert error is None, response
        return response


def run_load(url, clients, operation, requests):
    """Each client always has a request under way. Threads of RawClients mostly wait for each other instead."""
    url = urllib.parse.urlsplit(url)
    head = f"POST {url.path} HTTP/1.1\r\nHost: {url.netloc}\r\nX-Amz-Target: DynamoDB_20120810.{operation}\r\n"
    unsent = [f"{head}Content-Length: {len(body)}\r\n\r\n{body}".encode() for body in map(json.dumps, requests)][::-1]
    with contextlib.ExitStack() as stack:
        idle = [stack.enter_context(socket.create_connection((url.hostname, url.port))) for _ in range(clients)]
        received = {}
        while unsent or received:
            while idle and unsent:
                idle[-1].sendall(unsent.pop())
                received[idle.pop()] = b""
            ready = select.select(received, [], [], 60)[0]
            assert ready, "no response for a minute"
            for client in ready:
                part = client.recv(1 << 16)
                response = received[client] = received[client] + part
                assert part and response.startswith(b"HTTP/1.1 200"), response
                header = re.search(rb"Content-Length: (\d+).*?\r\n\r\n", response, re.S)
                if header and len(response) == header.end() + int(header[1]):
                    del received[client]
                    idle.append(client)
