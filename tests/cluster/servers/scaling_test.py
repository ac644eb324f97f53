"""Replicas that follow the load (docs/guides/replicas.md): PostgreSQL's locally, and Redis's on three hosts."""
import concurrent.futures
import contextlib
import os
import pathlib
import re
import socket
import ssl
import threading

from harness import USAGE, main
from harness.postgres import ask, connect, query
from harness.servers import SupervisedTest, port_of
from harness.waiting import PATIENCE_S
from hosted import HostedTest

os.environ["HEXAD_SCALING_SPEEDUP"] = "60"
RETIRE_AFTER_S = 5
QUERY_S = 0.5


class ScalingCases:
    """A site has `volume`, `connect()`, `identify(session)`, which names the server, and `work(session)`."""

    @contextlib.contextmanager
    def load(self, clients, is_heavy=True):
        """Each query has a new connection, and none may fail. Yields the list of the servers that have answered."""
        answered, stop = [], threading.Event()

        def client():
            while not stop.wait(0 if is_heavy else QUERY_S):
                with self.connect() as session:
                    if is_heavy:
                        self.work(session)
                    answered.append(self.identify(session))
        with concurrent.futures.ThreadPoolExecutor(clients) as pool:
            running = [pool.submit(client) for _ in range(clients)]
            try:
                yield answered
            finally:
                stop.set()
                for one in running:
                    one.result()

    def picture(self):
        return next(one for one in self.status()["volumes"] if one["name"] == self.volume)

    def wait_for_replicas(self, *states):
        def check():
            volume = self.picture()
            return tuple(one["state"] for one in volume["replicas"]) == states and volume["replica_scaling"]
        return self.wait_for(f"replicas that are {states}", check)

    def decisions(self, scaling):
        return [(one["replicas"], one["cause"]) for one in reversed(scaling["decisions"])]

    def check_steady_load(self):
        """Three queries at a time are too many for one replica, and too few to keep two busy."""
        with self.load(3) as answered:
            settled = self.wait_for_replicas("streaming", "streaming")
            self.assertEqual(self.decisions(settled), [(1, "first_reader"), (2, "busy")])
            enough = len(answered) + 3 * 2 * RETIRE_AFTER_S / QUERY_S
            self.wait_for("two periods of queries", lambda: len(answered) >= enough)
            self.assertEqual(self.picture()["replica_scaling"], settled)

    def open_a_session_on_each_replica(self, stack):
        sessions = {}

        def add():
            session = stack.enter_context(self.connect())
            sessions.setdefault(self.identify(session), session)
            return len(sessions) == 3
        self.wait_for("a session on each replica", add)
        return sessions

    def check_rise_and_fall(self):
        with self.load(1, is_heavy=False):
            with contextlib.ExitStack() as stack:
                with self.load(12):
                    self.wait_for_replicas("streaming", "streaming", "streaming")
                    sessions = self.open_a_session_on_each_replica(stack)
                scaling = self.wait_for_replicas("streaming", "retiring", "retiring")
                self.assertEqual(self.decisions(scaling)[1:], [(3, "busy"), (2, "underused"), (1, "underused")])
                self.wait_for("new sessions to reach one replica", lambda: len(
                    {self.identify(stack.enter_context(self.connect())) for _ in range(12)}) == 1)
                self.assertEqual([self.identify(session) for session in sessions.values()], list(sessions))
            self.wait_for_replicas("streaming")
        self.assertEqual(self.decisions(self.wait_for_replicas())[-1], (0, "unused"))
        self.assertIn("retired replica 1, because no reader", self.hexad("status"))

    def check_scaling(self):
        self.assertEqual(self.wait_for_replicas(), {"min": 0, "max": 3, "wanted": 0, "decisions": []})
        self.check_steady_load()
        self.check_rise_and_fall()


class LocalPostgres(ScalingCases, SupervisedTest):
    volume = "db"

    def connect(self):
        return connect(port_of({"address": self.served["reader_address"]}))

    def identify(self, session):
        return ask(session, "show cluster_name")

    def work(self, session):
        ask(session, f"select pg_sleep({QUERY_S})")

    def test_scaling(self):
        self.start()
        for wrong in ("3..1", "0..16", "..2", "1..", "-1..2", "1..2..3", "many"):
            self.assertIn("--replicas cannot be", self.hexad("postgres", "db", f"--replicas={wrong}", code=USAGE))
        self.served = self.json("postgres", "db", "--replicas", "0..3")
        self.check_scaling()
        self.wait_for("no slots", lambda: query(port_of(self.served), "select count(*) from pg_replication_slots") == 0)
        self.hexad("postgres", "db", "--replicas", "1")
        volume = self.picture()
        self.assertEqual(([one["state"] for one in volume["replicas"]], volume["replica_scaling"]),
                         (["streaming"], None))
        self.assertNotIn("elastic", (self.directory / "servers/db/server.json").read_text())


class HostedRedis(ScalingCases, HostedTest):
    engine = volume = "redis"

    @contextlib.contextmanager
    def connect(self):
        host, port = self.served["reader_address"].split(":")
        with self.tls.wrap_socket(socket.create_connection((host, port), PATIENCE_S), server_hostname=host) as stream:
            with stream.makefile("rwb") as session:
                password = pathlib.Path(self.served["password_file"]).read_text().strip()
                self.assertEqual(self.call(session, f"auth {password}"), b"+OK\r\n")
                yield session

    def call(self, session, command):
        session.write(command.encode() + b"\r\n")
        session.flush()
        line = session.readline()
        return session.read(int(line[1:]) + 2) if line.startswith(b"$") else line

    def identify(self, session):
        return re.search(rb"run_id:(\w+)", self.call(session, "info server"))[1]

    def work(self, session):
        self.assertEqual(self.call(session, f"xread block {QUERY_S * 1000:.0f} streams none $"), b"*-1\r\n")

    def test_scaling(self):
        self.hexad("up")
        self.tls = ssl.create_default_context(cafile=self.directory / "ca.crt")
        self.assertIn("at most one", self.hexad("redis", "--replicas", "0..4", code=USAGE))
        self.served = self.json("redis", "--replicas", "0..3")
        self.check_scaling()


if __name__ == "__main__":
    main(private_network=True)
