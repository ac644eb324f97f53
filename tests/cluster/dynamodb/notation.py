"""A short notation for DynamoDB's requests, and a base class for tests that use it."""
import base64
import decimal
import re

from clients import RawClient, key_schema, table
from harness import ClusterTest

INVALID = "ValidationException"
MALFORMED = "SerializationException"
NOT_FOUND = "ResourceNotFoundException"
CONDITION_FAILED = "ConditionalCheckFailedException"


def value(plain):
    """The AttributeValue for a Python value."""
    if plain is None:
        return {"NULL": True}
    if isinstance(plain, bool):
        return {"BOOL": plain}
    if isinstance(plain, (int, decimal.Decimal)):
        return {"N": f"{decimal.Decimal(plain):f}"}
    if isinstance(plain, bytes):
        return {"B": base64.b64encode(plain).decode()}
    if isinstance(plain, set):
        kinds, members = zip(*sorted(value(member).popitem() for member in plain))
        return {kinds[0] + "S": list(members)}
    if isinstance(plain, list):
        return {"L": values(*plain)}
    return {"M": item(**plain)} if isinstance(plain, dict) else {"S": plain}


def values(*plain):
    return [value(one) for one in plain]


def item(**attributes):
    return {name: value(plain) for name, plain in attributes.items()}


def with_sorted_sets(json):
    """The API does not define the order of a set's members."""
    if isinstance(json, dict):
        return {name: sorted(part) if name in ("SS", "NS", "BS") else with_sorted_sets(part)
                for name, part in json.items()}
    return [with_sorted_sets(part) for part in json] if isinstance(json, list) else json


def expressions(operands=None, **texts):
    """expressions(Filter="#name IN (:5, :a)") defines #name as name, :5 as 5 and :a as operands["a"], or else "a"."""
    text = " ".join(texts.values())
    placeholders = {
        "ExpressionAttributeNames": {f"#{word}": word for word in re.findall(r"#(\w+)", text)},
        "ExpressionAttributeValues": {f":{word}": value(int(word) if word.isdigit() else
                                                        (operands or {}).get(word, word))
                                      for word in re.findall(r":(\w+)", text)}}
    return ({f"{kind}Expression": one for kind, one in texts.items()}
            | {name: found for name, found in placeholders.items() if found})


def comparison(operator, *operands):
    """A legacy condition."""
    return {"ComparisonOperator": operator} | ({"AttributeValueList": values(*operands)} if operands else {})


def index(name, *keys, projection="ALL"):
    """The projection is a type, or a list of attributes to include."""
    return {"IndexName": name, "KeySchema": key_schema(*keys),
            "Projection": {"ProjectionType": projection} if isinstance(projection, str) else
            {"ProjectionType": "INCLUDE", "NonKeyAttributes": projection}}


def definitions(**types):
    return table("", **types)["AttributeDefinitions"]


def puts(items):
    return [{"PutRequest": {"Item": one}} for one in items]


def column(items, name):
    return [one[name] for one in items]


class TablesTest(ClusterTest):
    """Requests go to the table that was created last, unless they name another."""
    maxDiff = 2000
    poll_interval_s = 0.05
    table = None

    def setUp(self):
        self.start()
        self.url = self.json("dynamodb", "shop")["url"]
        self.client = self.connect(self.url)

    def connect(self, url):
        client = RawClient(url)
        self.addCleanup(client.close)
        return client

    def checks(self):
        """The check_* methods. They share one cluster, because starting it takes longer than they do."""
        return [getattr(self, name) for name in dir(self) if name.startswith("check_")]

    def send(self, operation, **request):
        has_table = not re.search("Batch|Transact|List|Resource|Stream|Shard|Records|Execute", operation)
        error, response = self.client.attempt(operation, **({"TableName": self.table} if has_table else {}) | request)
        return error, with_sorted_sets(response)

    def call(self, operation, **request):
        error, response = self.send(operation, **request)
        self.assertIsNone(error, error and response)
        return response

    def expect(self, expected_error, operation, **request):
        """None expects success. The check continues after a failure."""
        error, response = self.send(operation, **request)
        if error != expected_error:
            with self.subTest(operation):
                self.fail(f"expected {expected_error} for {request!s:.600}, not {response!s:.300}")
        return response

    def create(self, name, keys=None, **settings):
        self.table = name
        return self.call("CreateTable", **table(name, **keys or {"p": "S"}) | settings)["TableDescription"]

    def describe(self):
        return self.call("DescribeTable")["Table"]

    def put(self, **attributes):
        self.call("PutItem", Item=item(**attributes))

    def get(self, **key):
        return self.call("GetItem", Key=item(**key)).get("Item")

    def load(self, items):
        for start in range(0, len(items), 25):
            rest = {self.table: puts(items[start:start + 25])}
            while rest:
                rest = self.call("BatchWriteItem", RequestItems=rest)["UnprocessedItems"]

    def pages(self, operation, **request):
        pages = [self.call(operation, **request)]
        while start := pages[-1].get("LastEvaluatedKey"):
            self.assertLess(len(pages), 1000, "paging does not end")
            pages.append(self.call(operation, ExclusiveStartKey=start, **request))
        return pages

    def scan(self, **request):
        return [one for page in self.pages("Scan", **request) for one in page["Items"]]

    def query(self, condition, operands=None, **request):
        pages = self.pages("Query", **expressions(operands, KeyCondition=condition), **request)
        return [one for page in pages for one in page["Items"]]

    def action(self, kind, p, **request):
        """One element of TransactItems."""
        return {kind: {"TableName": self.table, "Item" if kind == "Put" else "Key": item(p=p)} | request}
