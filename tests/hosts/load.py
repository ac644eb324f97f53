"""Clients of PostgreSQL that detect lost commits and stale reads."""
import contextlib
import datetime
import itertools
import threading
import time
import typing

import psycopg2

import lab

PORT = 7432
# Without these, a client waits for minutes on a host that lost power.
TIMEOUTS = dict(connect_timeout=2, tcp_user_timeout=2000, keepalives_idle=1, keepalives_interval=1)


class Commit(typing.NamedTuple):
    id: int
    host: str
    sent: float  # time.monotonic()
    acknowledged: float


class Load:
    """A writer and a reader for each host, connected to that host alone. So they stay with a replaced primary for as
    long as it responds, and reach its successor at once. Each commit inserts a new id."""

    def __init__(self, admin_directory, pause_s=0.05):
        self.login = dict(port=PORT, user="postgres", sslmode="verify-full", sslrootcert=f"{admin_directory}/ca.crt",
                          passfile=f"{admin_directory}/pgpass", connect_timeout=60)
        self.pause_s = pause_s
        self.ids = itertools.count(1)
        self.commits = []  # the acknowledged ones
        self.undone = 0  # an id that a backtrack has removed
        self.backtracks = 0  # odd while one runs
        self.reads = 0
        self.errors = []
        self.threads = []
        self.stopping = threading.Event()

    def connect(self, host, **options):
        connection = psycopg2.connect(host=host, **self.login | options)
        connection.autocommit = True
        return contextlib.closing(connection)

    def query(self, host, statement, *values):
        with self.connect(host) as connection:
            cursor = connection.cursor()
            cursor.execute(statement, values)
            return cursor.description and cursor.fetchall()

    def start(self, hosts):
        self.query(",".join(hosts), "create table commits (id bigint primary key, padding text)")
        for host in hosts:
            self.add_host(host)
        self.wait_for_commit()

    def add_host(self, host):
        for step in (self.write, self.read):
            self.threads.append(threading.Thread(target=self.repeat, args=(step, host), daemon=True))
            self.threads[-1].start()

    def stop(self):
        self.stopping.set()
        for thread in self.threads:
            thread.join(lab.TIMEOUT_S)

    def repeat(self, step, host):
        try:
            while not self.stopping.wait(self.pause_s):
                with contextlib.suppress(psycopg2.OperationalError, psycopg2.InterfaceError), \
                        self.connect(host, **TIMEOUTS) as connection:
                    self.run_session(step, host, connection)
        except Exception as error:  # check() raises it in the test's thread
            self.errors.append(f"{step.__name__} on {host}: {error!r}")

    def run_session(self, step, host, connection):
        try:
            while not self.stopping.wait(self.pause_s):
                step(host, connection.cursor())
        except psycopg2.DatabaseError as error:
            # A fenced server may report an I/O error before it is killed. Corruption (class XX) is never expected.
            if (error.pgcode or "").startswith("XX"):
                raise

    def write(self, host, cursor):
        new, sent, backtracks = next(self.ids), time.monotonic(), self.backtracks
        cursor.execute("insert into commits values (%s, repeat('x', 200))", (new,))
        if backtracks == self.backtracks and backtracks % 2 == 0:
            self.commits.append(Commit(new, host, sent, time.monotonic()))

    def read(self, host, cursor):
        if not self.commits:
            return
        newest, undone = self.commits[-1], self.undone
        cursor.execute("select id from commits where id in (%s, %s)", (newest.id, undone))
        if (rows := cursor.fetchall()) != [(newest.id,)]:
            self.errors.append(f"stale read on {host}: {rows} after {newest}, with {undone} undone")
        self.reads += 1

    def wait_for_commit(self, other_than=None, since=None):
        """Returns the first commit sent after `since` (default: now) to a host `other_than` this one."""
        since = since or time.monotonic()

        def first():
            assert not self.errors, self.errors[:5]
            return next((one for one in self.commits if one.sent > since and one.host != other_than), None)
        return lab.wait_for(f"a commit{f' on a host other than {other_than}' if other_than else ''}", first, 0.1)

    def primary(self):
        return self.wait_for_commit().host

    @contextlib.contextmanager
    def backtrack(self):
        """Yields the time to go back to. Commits during the block may be undone, and one of them must be."""
        primary = self.primary()
        self.backtracks += 1
        target = datetime.datetime.now(datetime.timezone.utc).isoformat()
        doomed = next(self.ids)
        self.query(primary, "insert into commits values (%s)", doomed)
        yield target
        self.undone = doomed
        self.backtracks += 1

    def stored_ids(self):
        with contextlib.suppress(psycopg2.OperationalError):  # on an overloaded machine, the primary may change again
            return {row[0] for row in self.query(self.primary(), "select id from commits")}
        return None

    def check(self):
        """The server commits and reads again, every acknowledged commit is there, and no read was stale."""
        self.wait_for_commit()
        reads = self.reads
        lab.wait_for("a read", lambda: self.reads > reads)
        expected = {commit.id for commit in self.commits[:]}
        lost = expected - lab.wait_for("the table's ids", self.stored_ids)
        assert not lost, f"{len(lost)} acknowledged commits are lost, from id {min(lost)} on"
        assert not self.errors, self.errors[:5]
        return f"{len(expected)} commits are present and {self.reads} reads were current"
