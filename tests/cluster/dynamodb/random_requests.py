"""The requests of dynalite_test.py. There are few keys, names and values, so that they often match.

The generator avoids the cases in which dynalite contradicts AWS's documentation. api_test.py covers them.
"""
import random
from decimal import Decimal

from clients import table
from notation import comparison, definitions, expressions, index, item, value

# dynalite computes sums of more than 38 digits, and gives an empty string no size.
SCALARS = {"S": ["a", "ab", "abc", "b", "B", "10", "9"], "B": [b"\0", b"\0\1", b"a", b"ab", b"\x7f"],
           "N": [-10, Decimal("-0.25"), 0, Decimal("0.1"), 1, 2, 3, 10 ** 20]}
TYPES = ["S", "N", "B", "SS", "NS", "BS", "L", "M", "BOOL", "NULL"]
# The type that each path usually has.
ATTRIBUTES = {"s": "S", "n": "N", "b": "B", "ss": "SS", "ns": "NS", "bs": "BS", "l": "L", "m": "M", "t": "BOOL"}
PATHS = ATTRIBUTES | {"#n": "N", "m.n": "N", "#m.s": "S", "m.l": "L", "m.l[0]": "N", "l[0]": "N", "l[2]": "N", "g": "N"}
ORDERINGS = {"LT": "<", "LE": "<=", "GT": ">", "GE": ">="}


class RandomRequests:
    def __init__(self, seed):
        self.random = random.Random(seed)
        self.table = f"seed{seed}"
        self.key_types = {"p": "SNB"[seed % 3], "r": "NBS"[(seed + seed // 3) % 3]}
        self.operands = {}

    def definition(self):
        return table(self.table, **self.key_types) | {
            "AttributeDefinitions": definitions(**self.key_types, g="N"),
            "LocalSecondaryIndexes": [index("local", "p", "g")],  # dynalite fetches no unprojected attribute by name
            "GlobalSecondaryIndexes": [index("global", "g", "r", projection=["s", "n"])]}

    def next(self):
        self.operands = {}
        operation, request = self.pick(self.put, self.put, self.update, self.update, self.update, self.delete, self.get,
                                       self.query, self.query, self.scan, self.scan, self.batch, self.legacy)()
        return operation, request if "RequestItems" in request else {"TableName": self.table} | request

    def pick(self, *choices):
        return self.random.choice(choices)

    def chance(self, probability):
        return self.random.random() < probability

    def some(self, choices):
        return self.random.sample(list(choices), self.pick(1, 2, 3))

    def usually(self, kind):
        return kind if self.chance(0.9) else self.pick(*TYPES)

    def plain(self, kind):
        if kind in SCALARS:
            return self.pick(*SCALARS[kind])
        if kind in ("SS", "NS", "BS"):
            return set(self.some(SCALARS[kind[0]]))
        if kind == "L":
            return [self.plain(self.usually("N")) for _ in range(self.pick(0, 1, 3, 4))]
        if kind == "M":
            return self.attributes("snl")
        return True if kind == "BOOL" else None  # for IN and attribute_type, dynalite treats false as missing

    def attributes(self, names):
        return {name: self.plain(self.usually(ATTRIBUTES[name])) for name in names if self.chance(0.8)}

    def partition(self):
        return self.pick(*SCALARS[self.key_types["p"]][:2])

    def key(self):
        return item(p=self.partition(), r=self.plain(self.key_types["r"]))

    def key_of_any_type(self):
        """Not for a batch, where a wrong type crashes dynalite."""
        return self.key() | item(r=self.plain(self.usually(self.key_types["r"])))

    def item(self):
        indexed = item(g=self.plain(self.usually("N"))) if self.chance(0.7) else {}
        return self.key() | item(**self.attributes(ATTRIBUTES)) | indexed

    def placeholder(self, plain):
        name = f"v{len(self.operands)}"
        self.operands[name] = plain
        return f":{name}"

    def operand(self, kind):
        return self.placeholder(self.plain(kind))

    def range(self, path, kind):
        if self.chance(0.25):
            low, high = map(self.placeholder, sorted(self.plain(kind) for _ in range(2)))
            return f"{path} BETWEEN {low} AND {high}"
        if kind != "N" and self.chance(0.25):
            return f"begins_with({path}, {self.operand(kind)})"
        return f"{path} {self.pick('=', *ORDERINGS.values())} {self.operand(kind)}"

    def condition(self, depth=2):
        if depth and self.chance(0.4):
            text = f"{self.condition(depth - 1)} {self.pick('AND', 'OR', 'or')} {self.condition(depth - 1)}"
            return self.pick(text, f"({text})", f"NOT ({text})")
        path = self.pick(*PATHS)
        kind = self.usually(PATHS[path])
        scalar = kind[0] if kind[0] in SCALARS else "N"
        comparable = scalar if kind in ("L", "M") else kind  # dynalite finds no two lists or maps equal
        return self.pick("", "", "NOT ") + self.pick(
            f"{path} {self.pick('=', '<>')} {self.operand(comparable)}", self.range(path, scalar),
            f"{path} IN ({self.operand(comparable)}, {self.operand(scalar)})",
            f"contains({path}, {self.operand(scalar)})",
            f"attribute_exists({path})", f"attribute_not_exists({path})", f"attribute_type({path}, :{kind})",
            self.range(f"size({path})", "N"),
            f"n {self.pick('<', '>')} m.n")  # dynalite finds two missing attributes equal

    def projection(self):
        return ", ".join(self.some(PATHS))

    def action(self, path):
        # dynalite checks an index key's type before the condition, and Hexad after it. AWS documents no order.
        kind = "N" if path == "g" else self.usually(PATHS[path])
        operand = self.operand(kind)
        current = self.pick(path, f"if_not_exists({path}, {self.operand(kind)})")
        choices = [("SET", f"{path} = {operand}"), ("SET", f"{path} = {current}"), ("REMOVE", path)]
        if kind == "N":
            choices += [("SET", f"{path} = {current} {sign} {operand}") for sign in "+-"]
            choices += [("ADD", f"{path} {operand}")]
        elif kind == "L":
            choices += [("SET", f"{path} = list_append({current}, {operand})"),
                        ("SET", f"{path} = list_append({operand}, {current})")]
        elif kind in ("SS", "NS", "BS") or self.chance(0.1):
            choices += [("ADD", f"{path} {operand}"), ("DELETE", f"{path} {operand}")] * 2
        return self.pick(*choices)

    def expressions(self, optional, **texts):
        texts |= {kind: make() for kind, make in optional.items() if self.chance(0.4)}
        if texts and self.chance(0.03):
            texts[self.pick(*texts)] += self.pick(" )", ",", " AND", " a")
        return expressions(self.operands, **texts)

    def write_options(self, **texts):
        return {"ReturnValues": self.pick("NONE", "ALL_OLD")} | self.expressions({"Condition": self.condition}, **texts)

    def put(self):
        return "PutItem", {"Item": self.item()} | self.write_options()

    def delete(self):
        return "DeleteItem", {"Key": self.key_of_any_type()} | self.write_options()

    def update(self):
        paths = self.some(PATHS)
        if "l[0]" in paths and "l[2]" in paths:
            paths.remove("l[2]")  # after a REMOVE, dynalite counts positions in the shortened list
        clauses = {}
        for clause, action in map(self.action, paths):
            clauses.setdefault(clause, []).append(action)
        text = " ".join(f"{clause} {', '.join(actions)}" for clause, actions in clauses.items())
        # dynalite's UPDATED_NEW omits an element that was set beyond a list's end.
        returning = self.pick("ALL_NEW", "ALL_OLD", "UPDATED_OLD", "ALL_NEW" if "[" in text else "UPDATED_NEW")
        return "UpdateItem", self.write_options(Update=text) | {"Key": self.key(), "ReturnValues": returning}

    def get(self):
        return "GetItem", {"Key": self.key(), "ConsistentRead": self.chance(0.5), "ReturnConsumedCapacity": "TOTAL",
                           **self.expressions({"Projection": self.projection})}

    def query(self):
        name = self.pick(None, None, "local", "global")
        partition = self.partition()
        text = f"g = {self.operand('N')}" if name == "global" else f"p = {self.placeholder(partition)}"
        request = {"Limit": self.pick(1, 2, 3, 50), "ScanIndexForward": self.chance(0.5)}
        if self.chance(0.6):
            text += " AND " + (self.range("g", "N") if name == "local" else self.range("r", self.key_types["r"]))
        if name:
            request["IndexName"] = name
        elif self.chance(0.4):
            request["ExclusiveStartKey"] = self.key() | item(p=partition)
        optional = {} if name == "global" else {"Filter": self.condition, "Projection": self.projection}
        return "Query", request | self.expressions(optional, KeyCondition=text)

    def scan(self):
        if self.chance(0.15):
            return "Scan", {"IndexName": self.pick("local", "global"), "Limit": 5}
        return "Scan", {"Limit": self.pick(7, 50, 50)} | self.expressions({"Projection": self.projection},
                                                                          Filter=self.condition())

    def batch(self):
        if self.chance(0.4):
            reads = {"Keys": [self.key() for _ in range(3)]} | self.expressions({"Projection": self.projection})
            return "BatchGetItem", {"RequestItems": {self.table: reads}}
        writes = [{"PutRequest": {"Item": self.item()}} if self.chance(0.8) else {"DeleteRequest": {"Key": self.key()}}
                  for _ in range(3)]
        return "BatchWriteItem", {"RequestItems": {self.table: writes}}

    def legacy_condition(self, name):
        """No NOT_CONTAINS: for a missing attribute it holds only in dynalite, and AWS does not document that case."""
        kind = ATTRIBUTES[name][0] if ATTRIBUTES[name][0] in SCALARS else "N"
        operator = self.pick("EQ", "NE", *ORDERINGS, "IN", "BETWEEN", "NULL", "NOT_NULL", "CONTAINS",
                             "NE" if kind == "N" else "BEGINS_WITH")  # dynalite accepts a number as a prefix
        count = {"NULL": 0, "NOT_NULL": 0, "IN": 3, "BETWEEN": 2}.get(operator, 1)
        return comparison(operator, *sorted(self.plain(kind) for _ in range(count)))

    def legacy(self):
        """No ConditionalOperator: with OR, dynalite rejects items that meet one of the conditions."""
        conditions = {name: self.legacy_condition(name) for name in self.some(ATTRIBUTES)[:self.pick(1, 2)]}
        if self.chance(0.5):
            return "Scan", {"ScanFilter": conditions, "AttributesToGet": self.some(ATTRIBUTES)}
        updates = {name: {"Action": self.pick("PUT", "ADD", "DELETE"), "Value": value(self.plain(ATTRIBUTES[name]))}
                   for name in self.some(["n", "ss", "ns", "bs", "l"])}
        updates["s"] = {"Value": value(self.plain("S"))}  # with DELETE alone, dynalite creates a missing item
        return "UpdateItem", {"Key": self.key(), "AttributeUpdates": updates, "ReturnValues": "ALL_NEW",
                              **self.pick({}, {"Expected": conditions})}
