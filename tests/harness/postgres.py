"""Clients of PostgreSQL's protocol. A `server` is a connection string, or the port of a local PostgreSQL."""
import contextlib
import importlib
import pathlib
from typing import Any

from harness.waiting import PATIENCE_S

psycopg2 = importlib.import_module("psycopg2")  # it has no type stubs


def postgres_bin() -> pathlib.Path:
    """The programs of the newest installed PostgreSQL. The parent directory's name is its major version."""
    found = [path.parent for path in pathlib.Path("/usr/lib/postgresql").glob("*/bin/postgres")]
    if not found:
        raise AssertionError("PostgreSQL is not installed; next: cluster-scripts/install --test")
    return max(found, key=lambda path: float(path.parent.name))


def connect(server: str | int, **options: Any) -> contextlib.closing[Any]:
    """In autocommit mode. The options override the connection string."""
    if str(server).isdigit():
        server = f"host=127.0.0.1 port={server} user=postgres dbname=postgres"
    connection = psycopg2.connect(server, **{"connect_timeout": PATIENCE_S, **options})
    connection.autocommit = True
    return contextlib.closing(connection)


def ask_column(connection: Any, *statements: str) -> list[Any] | None:
    """Returns the first column of the last statement, or None if that is no query."""
    with connection.cursor() as cursor:
        for statement in statements:
            cursor.execute(statement)
        return [row[0] for row in cursor] if cursor.description else None


def ask(connection: Any, *statements: str) -> Any:
    """Returns the first value of the last statement, if it has one."""
    return (ask_column(connection, *statements) or [None])[0]


def query(server: str | int, *statements: str, **options: Any) -> Any:
    """ask() over a new connection."""
    with connect(server, **options) as connection:
        return ask(connection, *statements)


def query_column(server: str | int, *statements: str) -> list[Any] | None:
    with connect(server) as connection:
        return ask_column(connection, *statements)
