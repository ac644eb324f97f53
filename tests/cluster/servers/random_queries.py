"""Random tables and queries with the values and layouts that a scan on the nodes could get wrong."""
LONG_TEXTS = ["repeat('ab', 100)", "repeat('abc', 2000)",  # a long header; compressed
              "(SELECT string_agg(md5(n::text), '') FROM generate_series(1, 150) n)"]  # in the TOAST table
INTEGERS = ["0", "1", "-1", "7", "32767", "-32768"]
FLOATS = ["'0'", "'-0'", "'0.1'", "'-1.5'", "'1e-45'", "'3e38'", "'NaN'", "'Infinity'", "'-Infinity'"]
TIMES = ["'2000-01-01'", "'1999-12-31 23:59:59.999999'", "'2024-02-29 12:00'", "'infinity'", "'-infinity'"]
TEXTS = ["''", "'a'", "'ab'", "'abc'", "'cab'", "'a%'", "'é'", "'aéb '", *LONG_TEXTS]
VALUES = {
    "int2": INTEGERS, "int4": [*INTEGERS, "2147483647", "-2147483648"],
    "int8": [*INTEGERS, "4294967297", "9223372036854775807", "-9223372036854775808"],
    "float4": FLOATS, "float8": [*FLOATS, "'1e300'", "'5e-324'", "'0.10000000149011612'"],
    "bool": ["true", "false"], "date": TIMES, "timestamp": TIMES, "timestamptz": TIMES, "time": ["'00:00'", "'24:00'"],
    "uuid": [f"'{digit * 32}'" for digit in "07f"], "text": TEXTS, "varchar": TEXTS,
    # The nodes only skip and return these.
    "numeric": ["0", "1.50", "1e40"], "interval": ["'1 day'", "'24 hours'"], "char(3)": ["'a'", "'ab '"],
    "name": ["'a'", "'b'"], "int4[]": ["'{}'", "'{1,NULL}'"], "macaddr": ["'00:00:00:00:00:01'"]}
COMPARABLE = [["int2", "int4", "int8"], ["float4", "float8"], ["date", "timestamp", "timestamptz"], ["text", "varchar"]]
PATTERNS = ["'a%'", "'%b'", "'%ab%'", "'%'", "'%%'", "'ab'", "'a_'", "'%é%'", r"'a\%'", "'a%c'", "''"]
AGGREGATES = {**{kind: ["count", "sum", "avg", "min", "max"] for kind in COMPARABLE[0]},
              **{kind: ["count", "min", "max"] for kind in [*COMPARABLE[2], "time", "text"]}}


class RandomTable:
    def __init__(self, random, name):
        self.random, self.name, self.columns, self.last_column = random, name, {}, 0

    def value(self, kind):
        return f"({self.random.choice([*VALUES[kind], 'NULL'])})::{kind}"

    def new_column(self):
        self.last_column += 1
        self.columns[f"c{self.last_column}"] = kind = self.random.choice(list(VALUES))
        return f"c{self.last_column} {kind}"

    def any_column(self):
        return self.random.choice(list(self.columns.items()))

    def insert(self, rows):
        """Runs of equal values, so that some pages have a match and some have none."""
        def column(kind):
            cases = " ".join(f"WHEN {index} THEN {self.value(kind)}" for index in range(5))
            return f"CASE n / {self.random.choice([1, 3, 40, 200])} % 5 {cases} END"
        values = ", ".join(map(column, self.columns.values()))
        return f"INSERT INTO {self.name} SELECT n, {values} FROM generate_series(1, {rows}) n"

    def create(self):
        """Its rows have several layouts: columns are added with and without a default, and dropped."""
        yield f"CREATE TABLE {self.name} (id int, {', '.join(self.new_column() for _ in range(9))})"
        for _ in range(3):
            yield self.insert(700)  # change() spares ids over 400, so each layout has pages that the nodes scan
            added = self.new_column()
            default = self.random.choice([value for value in VALUES[added.split(" ", 1)[1]] if "SELECT" not in value])
            yield f"ALTER TABLE {self.name} ADD {added}" + self.random.choice(["", f" DEFAULT {default}"])
            dropped, _ = self.any_column()
            del self.columns[dropped]
            yield f"ALTER TABLE {self.name} DROP {dropped}"
        yield self.insert(1200)

    def change(self):
        column, kind = self.any_column()
        update = f"UPDATE {self.name} SET {column} = {self.value(kind)} WHERE id = {self.random.randint(1, 400)}"
        delete = f"DELETE FROM {self.name} WHERE id = {self.random.randint(1, 3)}"
        return self.random.choice([update, update, f"BEGIN; {update}; ROLLBACK", f"{delete}; {self.insert(3)}",
                                   f"VACUUM {self.name}", "CHECKPOINT"])

    def comparison(self):
        choice = self.random.choice
        column, kind = self.any_column()
        other = choice(next((kinds for kinds in COMPARABLE if kind in kinds), [kind]))
        operator, operand = choice(["=", "<>", "<", "<=", ">", ">="]), self.value(other)
        elements = ", ".join(self.value(other) for _ in range(choice([1, 3])))
        forms = [f"{column} {operator} {operand}", f"{operand} {operator} {column}",
                 f"{column} {operator} (SELECT {operand})", f"{column} IS {choice(['', 'NOT'])} NULL",
                 f"{column} {choice(['', 'NOT'])} IN ({elements})", f"id {operator} {self.random.randint(0, 400)}"]
        if kind != "int4[]":
            array = choice([f"ARRAY[{elements}]", "'{}'", f"(SELECT NULL::{other}[])"])
            forms.append(f"{column} {operator} {choice(['ANY', 'ALL'])} ({array}::{other}[])")
        if kind == "bool":
            forms += [column, f"{column} IS {choice(['', 'NOT'])} {choice(['TRUE', 'FALSE', 'UNKNOWN'])}"] * 2
        if kind in ("text", "varchar"):
            forms += [f"{column} {choice(['', 'NOT'])} LIKE {choice(PATTERNS)}"] * 4
        return choice(forms)

    def condition(self, depth=2):
        form = self.random.choice(["{}", "{}", "NOT ({})", "({}) AND ({})", "({}) OR ({})"])
        return form.format(self.condition(depth - 1), self.condition(depth - 1)) if depth else self.comparison()

    def aggregate(self):
        column, kind = self.any_column()
        return self.random.choice(["count(*)", f"{self.random.choice(AGGREGATES.get(kind, ['count']))}({column})"])

    def query(self):
        """It returns one row of text."""
        rows = f"FROM {self.name} t WHERE ({self.condition(self.random.randint(0, 2))})"
        aggregates = ", ".join(self.aggregate() for _ in range(3))
        columns = self.random.choice(["t", "id", f"{self.any_column()[0]}, {self.any_column()[0]}"])
        select = self.random.choice([
            f"SELECT {aggregates} {rows}", f"SELECT {aggregates} {rows} HAVING count(*) > 100",
            f"SELECT {columns} {rows}", f"SELECT {columns} {rows} LIMIT {self.random.randint(1, 500)}",
            f"SELECT (SELECT ROW({aggregates}) {rows} AND id < n) FROM generate_series(0, 400, 200) n"])
        return f"SELECT count(*) || ' ' || coalesce(md5(string_agg(q::text, ';')), '') FROM ({select} OFFSET 0) q"
