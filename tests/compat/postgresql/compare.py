#!/usr/bin/python3
"""Asks PostgreSQL and Hexad's SQL endpoint the same, and fails if Hexad silently answers otherwise.

  compare.py PORT [AREA...]     a database named as each area (FILE.sql beside this one) is there, empty

Two lists name the differences that are known, a line each: AREA, STATEMENT and why, apart by tabs.

  harmless.tsv      a difference that misleads nobody
  uncorrected.tsv   a wrong answer: no line may be added, and HEXAD_REWRITE=1 takes out what is corrected

A line whose difference does not occur fails the comparison as well, and so do fewer right answers than
there were: who refuses everything is never wrong.
"""
import collections
import os
import pathlib
import sys

from psycopg import pq

import client
import server
import statements
import verdicts

FOLDER = pathlib.Path(__file__).parent
FEWEST_RIGHT = 500
STRICT_AREAS = ("definitions", "literals", "sources")  # here a refusal or a different SQLSTATE is also a failure
HARMLESS, UNCORRECTED = FOLDER / "harmless.tsv", FOLDER / "uncorrected.tsv"


def known(path, areas):
    """What a list names: areas and statements."""
    lines = [line.split("\t") for line in path.read_text().splitlines() if line and not line.startswith("#")]
    return {(line[0], line[1]) for line in lines if line[0] in areas}


def create_databases(address, areas):
    connection = pq.PGconn.connect(f"{address} dbname=postgres".encode())
    for area in areas:
        result = connection.exec_(f'create database "{area}"'.encode())
        if result.status != pq.ExecStatus.COMMAND_OK:
            raise SystemExit(client.text(result.error_message))
    connection.finish()


def compare(area, theirs, ours):
    """Each statement of an area with its verdict and both answers."""
    for statement in statements.statements_of(area):
        answers = [side.ask(statement) for side in (theirs, ours)]
        if float(server.PROGRAMS.parent.name) >= statement.changed_in:
            print(f"{statement.place}: not compared: PostgreSQL {statement.changed_in:g} changed its answer")
            continue
        verdict = verdicts.verdict(statement, *answers)
        if statement.otherwise is not None and answers[1].kind == "error" != answers[0].kind:
            instead = ours.ask(statement, statement.otherwise)
            if instead.kind == "error":
                raise SystemExit(f"{statement.place}: what Hexad gets instead fails: {instead}")
        yield statement, verdict, *answers


def print_table(counts):
    widths = [max(len(verdict), 5) for verdict in verdicts.ALL]
    rows = [("", dict(zip(verdicts.ALL, verdicts.ALL))), *counts.items()]
    rows.append(("all", sum(counts.values(), collections.Counter())))
    for name, row in rows:
        print(f"{name:16}", *(f"{row.get(v) or '.':>{w}}" for v, w in zip(verdicts.ALL, widths)))


def compare_all(port, areas, listed):
    """Prints what is wrong and not listed. How many answers had which verdict, and which were wrong."""
    counts, wrong = {area: collections.Counter() for area in areas}, set()
    with server.postgresql() as address:
        create_databases(address, areas)
        for area in areas:
            theirs = client.Side(f"{address} dbname={area}")
            ours = client.Side(f"host=127.0.0.1 port={port} user={server.OWNER} dbname={area}")
            for statement, verdict, *answers in compare(area, theirs, ours):
                counts[area][verdict] += 1
                if verdict in verdicts.WRONG or (area in STRICT_AREAS and verdict not in verdicts.RIGHT):
                    wrong.add((area, statement.key))
                if (area, statement.key) in wrong - listed or os.environ.get("HEXAD_COMPARE") == "all":
                    print(f"{statement.place}: {verdict}: {statement.key}")
                    print("  PostgreSQL {}\n  Hexad      {}".format(*answers))
            theirs.close()
            ours.close()
    return counts, wrong


def take_out(path, gone):
    """A list without the lines whose difference does not occur."""
    lines = path.read_text().splitlines(keepends=True)
    path.write_text("".join(line for line in lines if tuple(line.rstrip("\n").split("\t")[:2]) not in gone))


def main():
    port, *areas = sys.argv[1:]
    areas = areas or statements.areas()
    lists = {path: known(path, areas) for path in (HARMLESS, UNCORRECTED)}
    listed = set().union(*lists.values())
    counts, wrong = compare_all(port, areas, listed)
    print_table(counts)
    if os.environ.get("HEXAD_REWRITE"):
        take_out(UNCORRECTED, lists.pop(UNCORRECTED) - wrong)
    failed = bool(wrong - listed)
    right = sum(of_area[verdict] for of_area in counts.values() for verdict in verdicts.RIGHT)
    if areas == statements.areas() and right < FEWEST_RIGHT:
        failed = True
        print(f"only {right} answers are PostgreSQL's; there were {FEWEST_RIGHT}")
    for path, keys in lists.items():
        for key in sorted(keys - wrong):
            failed = True
            print(f"{path.name}: this difference does not occur, take its line out: {': '.join(key)}")
    return int(failed)


if __name__ == "__main__":
    sys.exit(main())
