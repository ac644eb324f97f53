"""Cases of api_test.py: PartiQL."""
from notation import CONDITION_FAILED, INVALID, NOT_FOUND, column, definitions, index, item, values

# What follows SELECT * FROM grid, and the keys that it returns. Without ORDER BY, in any order.
SELECTS = {
    "": "a1 a2 a3 b1 b2 b3 c1 c2 c3",
    "where p = 'b' and 2 <= s": "b2 b3",
    "WHERE p = 'a' AND s > 1 AND s < 3": "a2",
    "WHERE p = 'a' AND p = 'b'": "",
    "WHERE p IN ['c', 'a', 'c'] AND s BETWEEN 1 AND 2 ORDER BY p": "a1 a2 c1 c2",
    "WHERE p IN ('a', 'c') AND s != 2 ORDER BY p DESC": "c1 c3 a1 a3",
    "WHERE p = 'a' AND s = 1 OR p = 'b' AND s < 3 OR p = 'a' AND s = 3 ORDER BY p, s DESC": "a3 a1 b2 b1",
    "WHERE (p = 'a' AND s <= 2) OR (p = 'a' AND s >= 2) ORDER BY s DESC": "a3 a2 a1",
    "WHERE p = 'a' OR s = 3": "a1 a2 a3 b3 c3",
    "WHERE NOT (p IN ['a', 'b']) AND s NOT BETWEEN 2 AND 3": "c1",
    "WHERE Begins_With(\"g\", 'b') AND size(g) = 2 AND x IS MISSING AND g IS NOT NULL -- all of b": "b1 b2 b3",
    ".\"by_g\" WHERE g IN ['c2', 'a1'];": "a1 c2",
}
KEY = "WHERE p = 'a' AND s = 1"
INVALID_STATEMENTS = [
    "SELECT", "SELECT * FROM grid WHERE p = 'a", "SELECT * FROM grid WHERE p = ?", "SELECT * FROM grid ORDER BY p",
    "SELECT * FROM grid WHERE p = 1", "SELECT * FROM grid WHERE p = 'a' ORDER BY g", "SELECT * FROM grid.none",
    "SELECT * FROM grid; DELETE FROM grid", f"SELECT * FROM grid WHERE {'(' * 65}s = 1{')' * 65}",
    "DELETE FROM grid", "DELETE FROM grid WHERE p = 'a'", f"DELETE FROM grid {KEY} OR s = 2",
    f"UPDATE grid SET s = 2 {KEY}", f"UPDATE grid SET g = 1 {KEY}", f"UPDATE grid SET x = <<1, 'a'>> {KEY}",
    "INSERT INTO grid VALUE {'p': 'z'}", "INSERT INTO grid VALUE {'p': 'z', 's': 1, 's': 2}",
    f"EXISTS(SELECT * FROM grid {KEY})"]


def statements(*texts):
    return [{"Statement": text} for text in texts]


class StatementCases:
    def execute(self, text, *parameters, **request):
        request |= {"Statement": text} | ({"Parameters": values(*parameters)} if parameters else {})
        page = self.call("ExecuteStatement", **request)
        more = self.execute(text, **request | {"NextToken": page["NextToken"]}) if "NextToken" in page else []
        return page["Items"] + more

    def check_selects(self):
        self.create("grid", {"p": "S", "s": "N"}, AttributeDefinitions=definitions(p="S", s="N", g="S"),
                    GlobalSecondaryIndexes=[index("by_g", "g")])
        self.load([item(p=p, s=s, g=f"{p}{s}") for p in "abc" for s in (1, 2, 3)])
        for text in INVALID_STATEMENTS:
            self.expect(INVALID, "ExecuteStatement", Statement=text)
        self.expect(NOT_FOUND, "ExecuteStatement", Statement="SELECT * FROM absent")
        self.expect(INVALID, "ExecuteStatement", Statement="SELECT * FROM grid", NextToken="abcd")
        failed = self.call("BatchExecuteStatement", Statements=statements(f"UPDATE grid SET g = 1 {KEY}"))
        self.assertEqual(failed["Responses"][0]["Error"]["Code"], "ValidationError")
        for rest, expected in SELECTS.items():
            for limit in 1, 100:
                found = column(column(self.execute(f"SELECT * FROM grid {rest}", Limit=limit), "g"), "S")
                self.assertEqual(found if "ORDER" in rest else sorted(found), expected.split(), rest)
        page = self.call("ExecuteStatement", Statement="SELECT g FROM grid WHERE p IN ['a', 'c'] AND s = 2", Limit=3)
        self.assertEqual(page, {"Items": [item(g="a2"), item(g="c2")]})  # so it read no other item

    def check_a_parameter_stays_a_value(self):
        self.create("quoted")
        text = "x' OR p <> '?"
        self.execute("INSERT INTO quoted VALUE {'p': 'it''s ?'}")
        self.assertEqual(self.execute("SELECT * FROM quoted WHERE p = ?", text), [])
        self.execute("INSERT INTO quoted VALUE {'p': ?}", text)
        self.assertCountEqual(self.scan(), [item(p=text), item(p="it's ?")])

    def check_writing_statements(self):
        self.create("songs")
        insert = "INSERT INTO songs VALUE {'p': 'a', 'n': -1.0, 'm': {'l': [true, null]}, 't': <<1, 2>>, 'x': 0}"
        self.assertEqual(self.execute(insert), [])
        self.expect("DuplicateItemException", "ExecuteStatement", Statement=insert)
        changed = self.execute("UPDATE songs SET n = n + ?, t = set_delete(t, <<1>>) SET m.l = list_append(m.l, [?]) "
                               "REMOVE x WHERE p = ? RETURNING ALL NEW *", 3, b"b", "a")
        self.assertEqual(changed, [item(p="a", n=2, m={"l": [True, None, b"b"]}, t={2})])
        self.assertEqual(self.execute("SELECT n, m.l[0], x FROM songs"), [item(**{"n": 2, "l[0]": True})])
        for text in "UPDATE songs SET n = 1 WHERE p = 'b'", "DELETE FROM songs WHERE p = 'a' AND n = 1":
            self.expect(CONDITION_FAILED, "ExecuteStatement", Statement=text)
        self.assertEqual(self.execute("DELETE FROM songs WHERE p = 'b' AND n = 1"), [])
        self.assertEqual(self.execute("DELETE FROM songs WHERE p = 'a' RETURNING ALL OLD *"), changed)

    def check_several_statements(self):
        self.create("many")
        a, b = (f"INSERT INTO many VALUE {{'p': '{p}'}}" for p in "ab")
        reads = statements("SELECT * FROM many WHERE p = 'a'", "SELECT * FROM many WHERE p = 'a2'")
        responses = self.call("BatchExecuteStatement", Statements=statements(a, a, "oops"))["Responses"]
        self.assertEqual([one.get("Error", {}).get("Code") for one in responses],
                         [None, "DuplicateItem", "ValidationError"])
        cancelled = self.expect("TransactionCanceledException", "ExecuteTransaction", TransactStatements=statements(
            b, a, "EXISTS(SELECT * FROM many WHERE p = 'c')"))
        self.assertEqual(column(cancelled["CancellationReasons"], "Code"),
                         ["None", "DuplicateItem", "ConditionalCheckFailed"])
        for _ in range(2):
            self.call("ExecuteTransaction", TransactStatements=statements(b), ClientRequestToken="statements")
        self.assertEqual(self.call("ExecuteTransaction", TransactStatements=reads)["Responses"],
                         [{"Item": item(p="a")}, {}])
        self.expect(INVALID, "ExecuteTransaction", TransactStatements=reads + statements(b))
