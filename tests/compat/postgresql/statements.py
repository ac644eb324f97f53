"""What applications say, read from NAME.sql: an area with a database of its own on each side.

A statement ends with a semicolon at the end of a line, so that several may stand on one. A comment
before it may say more about it:

  -- values: a | NULL       parameters, as text, by the extended protocol
  -- lines: 1\\tx\\n          what a COPY from the client gets; \\r is a carriage return
  -- session: two           not on the first connection
  -- else: SQL              asked of Hexad if it refuses the statement, for those that follow
  -- plan                   only whether there are rows is compared
  -- changed: 16            PostgreSQL answers otherwise from that version, and Hexad follows 15
"""
import dataclasses
import math
import pathlib
import re

FOLDER = pathlib.Path(__file__).parent
OPTION = re.compile(r"-- (values|lines|session|else|plan|changed)(?:: (.*))?")


@dataclasses.dataclass
class Statement:
    place: str  # file and line
    sql: str
    key: str  # how a list of differences names it, within its area
    values: list | None = None
    lines: str = ""
    session: str = "one"
    otherwise: str | None = None
    plan: bool = False
    changed_in: float = math.inf  # a major version of PostgreSQL


def areas():
    return sorted(path.stem for path in FOLDER.glob("*.sql"))


def values_of(words):
    return [None if value == "NULL" else value for value in words.split(" | ")]


def made(place, sql, options, seen):
    seen[sql] = seen.get(sql, 0) + 1
    key = sql if seen[sql] == 1 else f"{sql} #{seen[sql]}"
    lines = options.get("lines", "")
    for escaped, character in (("\\t", "\t"), ("\\n", "\n"), ("\\r", "\r")):
        lines = lines.replace(escaped, character)
    return Statement(place, sql, key, values_of(options["values"]) if "values" in options else None, lines,
                     options.get("session", "one"), options.get("else"), "plan" in options,
                     float(options.get("changed", math.inf)))


def statements_of(area):
    found, options, sql, seen = [], {}, [], {}
    for number, line in enumerate((FOLDER / f"{area}.sql").read_text().splitlines(), 1):
        option = OPTION.fullmatch(line)
        if not sql and option:
            options[option[1]] = option[2]
        elif sql or (line and not line.startswith("--")):
            sql.append(line.strip())
            if line.endswith(";"):
                found.append(made(f"{area}.sql:{number}", " ".join(sql)[:-1], options, seen))
                options, sql = {}, []
    if sql or options:
        raise SystemExit(f"{area}.sql: what stands last is not whole: {sql or options}")
    return found
