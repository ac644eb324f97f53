"""A replaced writer serves no stale read. HEXAD_LONG=1 runs 100 takeovers in each case."""
import concurrent.futures
import contextlib
import itertools
import os
import pathlib
import select
import signal
import subprocess
import tempfile
import threading

import psycopg2
from psycopg2.extensions import POLL_OK, POLL_READ

from harness import LONG, PATIENCE_S, ClusterTest, main
from harness.postgres import postgres_bin

FAULTS = list(itertools.islice(itertools.cycle(("kill", "pause", "cut")), 100 if LONG else 3))
NODES = "n1,n2,n3,n4,n5,n6"
CREATE = "create table t(n integer); insert into t values (1)"
READ = "select n from t"
INCREMENT = "update t set n = n + 1 returning n"
FENCED = 75


class Client:
    """A connection that can send a query to a server that hangs."""

    def __init__(self, url, timeout=PATIENCE_S):
        self.connection = psycopg2.connect(url, async_=True)
        self.wait(timeout)
        self.cursor = self.connection.cursor()

    def close(self):
        self.connection.close()

    def wait(self, timeout):
        while (state := self.connection.poll()) != POLL_OK:
            sockets = ([self.connection], []) if state == POLL_READ else ([], [self.connection])
            if not any(select.select(*sockets, [], timeout)):
                raise TimeoutError("the server does not respond")

    def result(self, timeout=PATIENCE_S):
        self.wait(timeout)
        return int(self.cursor.fetchone()[0])

    def query(self, statement, timeout=PATIENCE_S):
        self.cursor.execute(statement)
        return self.result(timeout)


def try_query(url, statement):
    """Returns None if the server is not available."""
    with contextlib.suppress(psycopg2.Error, TimeoutError), contextlib.closing(Client(url, 2)) as client:
        return client.query(statement)
    return None


class TakeoverTest(ClusterTest):
    def setUp(self):
        self.start("--standbys", "1", "--faults")
        self.acknowledged = 0

    def create_table(self, url):
        self.wait_for("the server", lambda: try_query(url, "select 1"))
        with contextlib.closing(Client(url)) as client:
            self.acknowledged = client.query(f"{CREATE}; {READ}")
        self.assertEqual(self.acknowledged, 1)

    def keep_reading(self, client, done):
        while not done.wait(0.05) and not client.connection.closed:
            expected = self.acknowledged
            with contextlib.suppress(psycopg2.Error):
                self.assertGreaterEqual(client.query(READ), expected, "stale read in a busy session")

    def check_takeover(self, old, new, inject, undo):
        """Sessions at the URL `old` get an error or the new value once the server at `new` has committed."""
        done = threading.Event()
        with contextlib.closing(Client(old)) as idle, contextlib.closing(Client(old)) as busy, \
                concurrent.futures.ThreadPoolExecutor(1) as pool, contextlib.ExitStack() as cleanup:
            cleanup.callback(done.set)
            self.assertGreaterEqual(idle.query(READ), self.acknowledged)
            reader = pool.submit(self.keep_reading, busy, done)
            inject()
            committed = self.wait_for("a commit at the successor", lambda: try_query(new, INCREMENT))
            self.assertGreater(committed, self.acknowledged, "an acknowledged commit was lost")
            self.acknowledged = committed
            with contextlib.suppress(psycopg2.Error):
                try:
                    value = idle.query(READ, timeout=0.3)
                except TimeoutError:
                    value = None
                finally:
                    undo()
                self.assertGreaterEqual(value or idle.result(), committed, "stale read in an idle session")
        reader.result()

    def inject(self, fault, target, peers=NODES):
        self.hexad(fault, target, *([peers] if fault == "cut" else []), "--force")


class SqlEndpoint(TakeoverTest):
    def computes(self, field):
        return {compute["id"]: compute[field] for compute in self.status()["computes"]}

    def test_takeovers(self):
        urls = {name: f"postgresql://{address}/main" for name, address in self.computes("sql").items()}
        old, new = urls
        self.create_table(urls[old])
        for fault in FAULTS:
            undo = {"kill": ("restart", old), "pause": ("resume", old), "cut": ("heal",)}[fault]
            self.check_takeover(urls[old], urls[new], lambda: self.inject(fault, old, f"{NODES},{new}"),
                                lambda: self.hexad(*undo))
            self.wait_for(f"{old} to step down", lambda: self.computes("role")[old] == "standby")
            old, new = new, old

    def test_live_writer(self):
        with self.subTest("a cut between computes causes no takeover"):
            self.sql(CREATE)
            epoch = self.cluster.volume()["epoch"]
            self.hexad("cut", "compute", "standby-1")
            self.wait_for("a refused takeover", lambda: "another writer holds" in self.hexad("logs", "standby-1"))
            self.assertEqual(self.column(INCREMENT), [2])
            self.assertEqual(self.cluster.volume()["epoch"], epoch)
        with self.subTest("a dropped volume's tables are gone at once"):
            self.hexad("volume", "create", "x")
            self.sql(CREATE, "x")
            with contextlib.closing(Client(f"postgresql://{self.computes('sql')['compute']}/x")) as client:
                self.assertEqual(client.query(READ), 1)
                self.hexad("volume", "drop", "x", "--force")
                self.assertRaises((psycopg2.Error, TimeoutError), client.query, READ, timeout=0.1)
            self.hexad("volume", "create", "x")
            self.sql(CREATE, "x")
        with self.subTest("three nodes are enough to read"):
            for target in ("az:c", "n3"):
                self.hexad("kill", target, "--force")
            self.assertEqual(self.column(READ), [2])


class Postgres(TakeoverTest):
    def test_takeovers(self):
        url = f"postgresql://postgres@{self.json('postgres')['address']}/postgres"
        self.create_table(url)
        for fault in FAULTS:
            self.check_takeover(url, url, lambda: self.inject(fault, "postgres"), lambda: self.hexad("heal"))
            self.wait_for("the server's status", lambda: self.cluster.volume("postgres")["server"]["state"] == "up")


class StandbyMounts(TakeoverTest):
    """As on two hosts: the servers share neither a port nor a supervisor, so only the lease separates them."""

    SCRIPT = '''[ -d data ] || "$0/initdb" --no-sync -A trust -U postgres data >/dev/null || exit
                rm -f data/postmaster.pid
                exec "$0/postgres" -D data -h "" -k "$1" -c recovery_init_sync_method=syncfs'''

    def start_mount(self, links):
        """Uses the network links of the compute `links`. Returns the process and the server's URL."""
        host = tempfile.TemporaryDirectory(prefix="hexad-host-")
        self.addCleanup(host.cleanup)
        os.chmod(host.name, 0o1777)
        os.mkdir(f"{host.name}/mount")
        log = pathlib.Path(host.name, "log")
        with log.open("w") as output:
            mount = self.start_child(
                [self.cluster.hexad.with_name("hexad-mount"), "--topology", self.directory / f"faults/{links}.toml",
                 "--volume", "db", "--dir", f"{host.name}/mount", "--private", "--standby", "--lease",
                 "--stop-signal", str(signal.SIGINT.value), *(["--as", "nobody"] if os.geteuid() == 0 else []),
                 "--", "sh", "-c", self.SCRIPT, postgres_bin(), host.name],
                stdin=subprocess.DEVNULL, stdout=output, stderr=output)
        self.wait_for("the mount's first message", log.read_text)
        self.assertIsNone(mount.poll(), log.read_text())
        return mount, f"host={host.name} user=postgres"

    def test_takeovers(self):
        self.hexad("volume", "create", "db", "--page-size", "8192")
        links, other_links = "compute", "standby-1"
        mount, url = self.start_mount(links)
        self.create_table(url)
        killed = -signal.SIGKILL
        for fault in (*FAULTS, "stop"):
            standby, standby_url = self.start_mount(other_links)
            inject, exit_codes = {
                "kill": (mount.kill, [killed]),
                "pause": (lambda: mount.send_signal(signal.SIGSTOP), [FENCED, killed]),
                "cut": (lambda: self.inject("cut", links), [FENCED, killed]),
                "stop": (mount.terminate, [0]),  # with SIGTERM, PostgreSQL would wait for the idle session
            }[fault]
            self.check_takeover(url, standby_url, inject, lambda: mount.send_signal(signal.SIGCONT))
            self.assertIn(mount.wait(PATIENCE_S), exit_codes, fault)
            self.hexad("heal")
            mount, url, links, other_links = standby, standby_url, other_links, links
        for process in (self.start_mount(other_links)[0], mount):
            process.terminate()
            self.assertEqual(process.wait(PATIENCE_S), 0)


if __name__ == "__main__":
    main()
