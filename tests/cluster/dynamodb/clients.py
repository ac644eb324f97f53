"""Clients of hexad dynamodb. They reach only the given URL, and never look for real credentials."""
import http.client
import json
import os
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
