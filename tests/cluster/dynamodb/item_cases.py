"""Cases of api_test.py: values, expressions, batches and transactions."""
from decimal import Decimal

from notation import (CONDITION_FAILED, INVALID, MALFORMED, NOT_FOUND, column, comparison, expressions, item, puts,
                      value)

KEY = item(p="a")
SAMPLE = {"p": "a", "n": 10, "s": "hello", "b": b"\0\xff", "yes": True, "nil": None, "ss": {"x", "y"}, "ns": {1, 2},
          "bs": {b"", b"a"}, "l": [1, "x", {"k": 2}], "m": {"k": 1, "j": [7]}, "name": "é\0\"\\😀", "blank": "",
          "untrue": False}
OPERANDS = SAMPLE | {"xz": {"x", "z"}, "nine": [9], "zero_byte": b"\0", "high_byte": b"\x80", "k2": {"k": 2}}
REMOVED = object()

NUMBERS = {"-0": "0", "0e9": "0", "007.500": "7.5", ".5": "0.5", "5.": "5", "1E+3": "1000", "-12e-3": "-0.012",
           "9" * 38: "9" * 38, "1" + "0" * 60: "1" + "0" * 60, "1e-130": f"0.{'0' * 129}1",
           f"-9.{'9' * 37}e125": f"-{'9' * 38}{'0' * 88}"}
BAD_NUMBERS = ["", "-", ".", "e1", "1e", "1.2.3", "0x1", "NaN", "Infinity", "1,5", "9" * 39, "1e126", "1e-131",
               "1e" + "9" * 30]
SUMS = [("0.1", "+", "0.2", "0.3"), ("1", "-", "1", "0"), ("1", "-", "1.001", "-0.001"), ("-5", "-", "-7", "2"),
        ("9" * 38, "+", "1", "1e38"), ("1e38", "-", "1", "9" * 38), ("1e38", "+", "1", None),
        ("9e125", "+", "1e125", None), ("1.1e-130", "-", "1e-130", None)]
BAD_VALUES = {
    INVALID: [{}, {"S": "a", "N": "1"}, {"NULL": False}, {"SS": []}, {"NS": []}, {"BS": []}, {"SS": ["a", "a"]},
              {"NS": ["1", "1.0"]}, {"L": [{}]}, {"M": {"a": {"SS": []}}}, *({"N": text} for text in BAD_NUMBERS)],
    MALFORMED: ["a", {"S": []}, {"B": "!"}, {"L": {}}, {"M": []}, {"SS": "a"}]}

CONDITIONS = {
    None: [
        "n = :10", "n <> :hello", "absent <> :1", "n > :9", "n >= :10", "n <= :10", ":9 < n", "s > :Z", "m.k < n",
        "b < :high_byte", "n BETWEEN :10 AND :10", "n in (:x, :10)", "m = :m AND l = :l AND ss = :ss", "nil = :nil",
        "#name = :name", "l[2].k = :2", "#m.j[0] = :7", "attribute_exists(nil)", "attribute_not_exists(l[3])",
        "attribute_not_exists(s.k)", "attribute_type(ns, :NS)", "attribute_type(nil, :NULL)", "begins_with(s, :he)",
        "begins_with(b, :zero_byte)", "contains(s, :ell)", "contains(ss, :x)", "contains(ns, :2)", "contains(l, :x)",
        "contains(l, :k2)", "size(s) = :5", "size(b) = size(m)", "size(l) > size(ss)", "size(blank) = :0",
        "NOT absent < :1", "n = :10 OR n = :1 AND n = :2", "NOT n = :10 OR n = :10", "\tn\n=:10 ",
        "untrue IN (:untrue)", "attribute_type(untrue, :BOOL)"],
    CONDITION_FAILED: [
        "n = :hello", "n <> :10", "n < :10", "n < :x", "n >= :x", "absent = :nil", "yes = :1", "ss = :xz",
        "n BETWEEN :1 AND :9", "absent IN (:1)", "attribute_exists(m[0])", "attribute_not_exists(p)",
        "attribute_type(n, :S)", "begins_with(s, :He)", "contains(ss, :1)", "contains(m, :k)", "size(absent) = :0",
        "(n = :10 OR n = :1) AND n = :2", "NOT n = :1 AND n = :2", "absent = m.absent"],
    INVALID: [
        "", "n", "n = 10", "n == :1", "n = :1 AND", "(n = :1", "n = :1)", "name = :1", "m.Status = :1", "1a = :1",
        "l[-1] = :1", "l[:1] = :1", "n IN ()", "n BETWEEN :9 AND :1", "n BETWEEN :1 AND :x", "n + :1 = :11",
        "size(s)", "nothing(s)", "BEGINS_WITH(s, :h)", "begins_with(s)", "begins_with(s, :1)", "contains(s, s)",
        "attribute_exists(:x)", "attribute_type(s, :TEXT)", "if_not_exists(n, :1) = :1"]}
LEGACY_CONDITIONS = {
    None: [{"n": {"Value": value(10)}}, {"absent": {"Exists": False}}, {"absent": comparison("NULL")},
           {"nil": comparison("NOT_NULL")}, {"n": comparison("BETWEEN", 9, 11), "s": comparison("IN", "x", "hello")},
           {"ss": comparison("CONTAINS", "x"), "s": comparison("NOT_CONTAINS", "x")}, {"m.k": comparison("NULL")},
           {"name": comparison("BEGINS_WITH", "é")}, *({"n": comparison(op, 10)} for op in ("EQ", "LE", "GE"))],
    CONDITION_FAILED: [{"n": {"Exists": False}}, {"n": comparison("EQ", 10), "s": comparison("NULL")},
                       *({"n": comparison(op, 10)} for op in ("NE", "LT", "GT"))],
    INVALID: [{"n": condition} for condition in (
        {}, {"Exists": True}, {"Exists": False, "Value": value(1)}, comparison("EQ"), comparison("NULL", 1),
        comparison("BETWEEN", 1), comparison("LT", {1}), comparison("BEGINS_WITH", 1),
        comparison("EQ", 1) | {"Value": value(1)})]}

UPDATES = {
    "SET n = n + :1, v = :1 - n": {"n": 11, "v": -9},
    "SET n = s, s = n": {"n": "hello", "s": 10},
    "SET n = if_not_exists(n, :1), v = if_not_exists(v, :1) + :2": {"v": 3},
    "SET m.j = list_append(:nine, m.j), m.v = :x": {"m": {"k": 1, "j": [9, 7], "v": "x"}},
    "SET v = list_append(if_not_exists(v, :nine), m.j)": {"v": [9, 7]},
    "SET l[20] = :5, l[10] = :4, l[2].k = :3": {"l": [1, "x", {"k": 3}, 4, 5]},
    "REMOVE l[0], l[2], l[9], m.j, absent, #name": {"l": ["x"], "m": {"k": 1}, "name": REMOVED},
    "REMOVE l[0] SET l[2] = :5": {"l": ["x", 5]},
    "ADD n :5, v :5, ss :xz, w :ns": {"n": 15, "v": 5, "ss": {"x", "y", "z"}, "w": {1, 2}},
    "DELETE ss :xz, ns :ns, absent :ns": {"ss": {"y"}, "ns": REMOVED},
    "delete bs :bs add n :1 remove s set v = s": {"bs": REMOVED, "n": 11, "s": REMOVED, "v": "hello"}}
BAD_UPDATES = ["", "SET", "SET p = :x", "REMOVE p", "SET n = :1 SET s = :1", "SET n = :1, n = :2", "SET v = absent",
               "SET m.k = :1 REMOVE m", "SET absent.k = :1", "SET s[0] = :1", "SET v = :1, n = s + :1", "ADD v :x",
               "SET n = n + :1 + :1", "SET l = list_append(l, s)", "SET n = size(s)", "ADD s :1", "ADD ss :ns",
               "ADD l :nine", "ADD n n", "DELETE ss :x", "DELETE ss :ns", "SET v = if_not_exists(:1, :2)"]
PROJECTIONS = {"n, #s": {"n": 10, "s": "hello"}, "l[2].k, l[0]": {"l": [1, {"k": 2}]}, "m.j[0]": {"m": {"j": [7]}},
               "absent, m.absent, l[9], s.k": {}}


def sample_with(changes):
    return item(**{name: plain for name, plain in (SAMPLE | changes).items() if plain is not REMOVED})


class ItemCases:
    def update_sample(self, returning="ALL_NEW", **request):
        self.put(**SAMPLE)
        return self.call("UpdateItem", Key=KEY, ReturnValues=returning, **request).get("Attributes")

    def check_values(self):
        self.create("values")
        self.put(**SAMPLE)
        for error, cases in BAD_VALUES.items():
            for bad in cases:
                self.expect(error, "PutItem", Item=KEY | {"v": bad})
        for key in {}, item(p=1), item(p=""), item(q="a"):
            self.expect(INVALID, "PutItem", Item=key)
            self.expect(INVALID, "GetItem", Key=key)
        self.expect(INVALID, "DeleteItem", Key=item(p="a", n=10))
        self.assertEqual([self.get(p="a"), self.get(p="b")], [item(**SAMPLE), None])

    def check_numbers(self):
        self.create("numbers")
        self.call("PutItem", Item=KEY | {text: {"N": text} for text in NUMBERS})
        self.assertEqual(self.get(p="a"), KEY | {text: {"N": stored} for text, stored in NUMBERS.items()})
        for left, sign, right, result in SUMS:
            update = expressions({"a": Decimal(left), "b": Decimal(right)}, Update=f"SET n = :a {sign} :b")
            response = self.expect(None if result else INVALID, "UpdateItem", Key=KEY, ReturnValues="UPDATED_NEW",
                                   **update)
            self.assertEqual(response.get("Attributes"), result and item(n=Decimal(result)))

    def check_conditions(self):
        self.create("conditions")
        self.put(**SAMPLE)
        for error, texts in CONDITIONS.items():
            for text in texts:
                self.expect(error, "PutItem", Item=item(**SAMPLE), **expressions(OPERANDS, Condition=text))
        condition = expressions(Condition="#n = :1")
        for name, unused in ("ExpressionAttributeNames", {"#u": "u"}), ("ExpressionAttributeValues", {":u": value(1)}):
            for placeholders in None, {}, condition[name] | unused:
                self.expect(INVALID, "DeleteItem", Key=KEY, **condition | {name: placeholders})
            self.expect(INVALID, "DeleteItem", Key=KEY, **{name: unused})
        self.assertNotIn("Item", self.expect(CONDITION_FAILED, "DeleteItem", Key=KEY, **condition))
        failure = self.expect(CONDITION_FAILED, "UpdateItem", Key=KEY, **condition,
                              ReturnValuesOnConditionCheckFailure="ALL_OLD")
        self.assertEqual(failure["Item"], item(**SAMPLE))

    def check_updates(self):
        self.create("updates")
        self.put(**SAMPLE)
        for text in BAD_UPDATES:
            self.expect(INVALID, "UpdateItem", Key=KEY, **expressions(OPERANDS, Update=text))
        self.assertEqual(self.get(p="a"), item(**SAMPLE))
        for text, changes in UPDATES.items():
            with self.subTest(text):
                self.assertEqual(self.update_sample(**expressions(OPERANDS, Update=text)), sample_with(changes))
                self.assertEqual(self.get(p="a"), sample_with(changes))
        self.call("UpdateItem", Key=item(p="new"), **expressions(Update="ADD n :1"))
        self.assertEqual(self.get(p="new"), item(p="new", n=1))

    def check_return_values(self):
        self.create("returns")
        for kind, expected in {"NONE": None, "ALL_OLD": item(**SAMPLE), "UPDATED_OLD": item(n=10, s="hello"),
                               "UPDATED_NEW": item(n=1, v=1)}.items():
            self.assertEqual(self.update_sample(kind, **expressions(Update="SET n = :1, v = :1 REMOVE s")), expected)
        self.assertIsNone(self.update_sample("UPDATED_NEW", **expressions(Update="SET l[9] = :1")))  # it appends
        put, delete = ("PutItem", {"Item": item(p="b", n=1)}), ("DeleteItem", {"Key": item(p="b")})
        old = {"Attributes": item(p="b", n=1)}
        for (operation, request), expected in (put, {}), (put, old), (delete, old), (delete, {}):
            self.expect(INVALID, operation, ReturnValues="ALL_NEW", **request)
            self.assertEqual(self.call(operation, ReturnValues="ALL_OLD", **request), expected)

    def check_projections(self):
        self.create("projections")
        self.put(**SAMPLE, **{"m.k": 5})
        for text, expected in PROJECTIONS.items():
            self.assertEqual(self.call("GetItem", Key=KEY, **expressions(Projection=text)), {"Item": item(**expected)})
        for text in "", "n,", "n, n", "m, m.k", "m.k, m[0]", "name", "size(s)":
            self.expect(INVALID, "GetItem", Key=KEY, ProjectionExpression=text)
        for request in ({"ProjectionExpression": "#a", "ExpressionAttributeNames": {"#a": "m.k"}},
                        {"AttributesToGet": ["m.k", "absent"]}):
            self.assertEqual(self.call("GetItem", Key=KEY, **request)["Item"], {"m.k": value(5)})

    def check_legacy_parameters(self):
        self.create("legacy")
        self.put(**SAMPLE)
        for error, cases in LEGACY_CONDITIONS.items():
            for expected in cases:
                self.expect(error, "PutItem", Item=item(**SAMPLE), Expected=expected)
        either = {"n": comparison("EQ", 10), "s": comparison("NULL")}
        updates = {"v": {"Value": value(1)}, "n": {"Action": "ADD", "Value": value(-1)}, "s": {"Action": "DELETE"},
                   "ss": {"Action": "DELETE", "Value": value({"x"})}}
        self.assertEqual(self.update_sample(AttributeUpdates=updates, Expected=either, ConditionalOperator="OR"),
                         sample_with({"v": 1, "n": 9, "s": REMOVED, "ss": {"y"}}))
        self.call("UpdateItem", Key=item(p="missing"), AttributeUpdates={"s": updates["s"]})
        for text in "REMOVE s, m.k, l[1]", "DELETE ss :xz":
            self.call("UpdateItem", Key=item(p="missing"), **expressions(OPERANDS, Update=text))
        self.assertIsNone(self.get(p="missing"))
        for bad in {"Action": "PUT"}, {"Action": "ADD", "Value": value("x")}, {"Action": "DELETE", "Value": value(1)}:
            self.expect(INVALID, "UpdateItem", Key=KEY, AttributeUpdates={"n": bad})
        self.expect(INVALID, "UpdateItem", Key=KEY, Expected=either, UpdateExpression="REMOVE n")
        self.expect(INVALID, "GetItem", Key=KEY, AttributesToGet=["n"], ProjectionExpression="n")

    def check_batches(self):
        self.create("first")
        self.create("second")
        self.put(p="a")
        delete = {"DeleteRequest": {"Key": KEY}}
        writes = {"first": puts([item(p="a", n=1)]), "second": [delete, *puts([item(p="b")])]}
        self.assertEqual(self.call("BatchWriteItem", RequestItems=writes), {"UnprocessedItems": {}})
        for bad in delete, {}, *puts([item(p=1)]):
            self.expect(INVALID, "BatchWriteItem", RequestItems={"second": [*puts([KEY]), bad]})
        self.expect(NOT_FOUND, "BatchWriteItem", RequestItems={"first": [delete], "missing": [delete]})
        reads = {"first": {"Keys": [KEY], "ProjectionExpression": "n"}, "second": {"Keys": [KEY, item(p="b")]}}
        self.assertEqual(self.call("BatchGetItem", RequestItems=reads),
                         {"Responses": {"first": [item(n=1)], "second": [item(p="b")]}, "UnprocessedKeys": {}})
        self.expect(INVALID, "BatchGetItem", RequestItems={"first": {"Keys": [KEY, KEY]}})
        self.expect(NOT_FOUND, "BatchGetItem", RequestItems={"missing": {"Keys": [KEY]}})

    def check_transactions(self):
        self.create("ledger")
        self.create("accounts")
        before = [item(p=p, n=1) for p in "abc"]
        self.load(before)
        writes = [self.action("Put", "a", TableName="ledger"), self.action("Delete", "b"),
                  self.action("Update", "a", **expressions(Update="ADD n :1"))]
        false = self.action("ConditionCheck", "c", **expressions(Condition="n = :2"),
                            ReturnValuesOnConditionCheckFailure="ALL_OLD")
        impossible = self.action("Update", "c", UpdateExpression="SET n = absent")
        for last, code, old in (false, "ConditionalCheckFailed", before[2]), (impossible, "ValidationError", None):
            failure = self.expect("TransactionCanceledException", "TransactWriteItems", TransactItems=[*writes, last])
            self.assertEqual(column(failure["CancellationReasons"], "Code"), ["None"] * 3 + [code])
            self.assertEqual(failure["CancellationReasons"][3].get("Item"), old)
        for error, last in ((INVALID, self.action("Put", "b")), (INVALID, {}), (INVALID, false | impossible),
                            (NOT_FOUND, self.action("Put", "a", TableName="missing"))):
            self.expect(error, "TransactWriteItems", TransactItems=[*writes, last])
        self.assertCountEqual(self.scan() + self.scan(TableName="ledger"), before)
        true = self.action("ConditionCheck", "c", **expressions(Condition="n = :1"))
        self.call("TransactWriteItems", TransactItems=[*writes, true])
        reads = [self.action("Get", "c"), self.action("Get", "b"), self.action("Get", "a", ProjectionExpression="n"),
                 self.action("Get", "a", TableName="ledger")]
        self.assertEqual(self.call("TransactGetItems", TransactItems=reads)["Responses"],
                         [{"Item": before[2]}, {}, {"Item": item(n=2)}, {"Item": KEY}])

    def check_tokens(self):
        self.create("tokens")
        add = self.action("Update", "a", **expressions(Update="ADD n :1", Condition="n < :2"))
        self.expect("TransactionCanceledException", "TransactWriteItems", TransactItems=[add], ClientRequestToken="x")
        self.put(p="a", n=0)
        reordered = {"Update": dict(reversed(add["Update"].items()))}  # Go's SDK writes a map in random order
        for token, action, count in ("x", add, 1), ("x", add, 1), ("y", add, 2), ("x", reordered, 2):
            self.expect(None, "TransactWriteItems", TransactItems=[action], ClientRequestToken=token)
            self.assertEqual(self.get(p="a"), item(p="a", n=count))
        self.expect("IdempotentParameterMismatchException", "TransactWriteItems", ClientRequestToken="x",
                    TransactItems=[self.action("Delete", "a")])
