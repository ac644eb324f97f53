"""The local endpoint and --pause-after (docs/guides/replicas.md). With HEXAD_LONG: 100 paused clones."""
import concurrent.futures
import json
import os
import pathlib
import re
import shutil
import signal
import socket
import threading
import time

from harness import LONG, PATIENCE_S, main, run
from harness.metrics import scrape
from harness.postgres import query
from harness.servers import SupervisedTest, active_supervisor, port_of, server_process


def redis(port, line):
    with socket.create_connection(("127.0.0.1", port), timeout=PATIENCE_S) as client:
        client.sendall(line.encode() + b"\r\n")
        return client.recv(1000).decode().split()[-1].lstrip("+:")


class Endpoint(SupervisedTest):
    def serve(self, *words):
        return int(port_of(self.json(*words)))

    def wait_until_paused(self, *volumes):
        self.wait_for("the markers, which cost less to read", lambda: all(
            (self.directory / "servers" / name / "paused").exists() for name in volumes))
        self.wait_for("a pause", lambda: all(
            one["server"]["state"] == "paused" for one in self.status()["volumes"] if one["name"] in volumes))

    def endpoint_pid(self):
        return json.loads((self.directory / "pids/serve:endpoint.json").read_text())["pid"]

    def metric(self, name, volume):
        page = scrape(self.server(volume)["endpoint"]["metrics"])
        return int(re.search(rf'hexad_endpoint_{name}{{volume="{volume}"}} (\d+)', page)[1])

    def at_once(self, function, arguments):
        with concurrent.futures.ThreadPoolExecutor(len(arguments)) as pool:
            return list(pool.map(function, arguments))

    def test_no_new_connection_fails(self):
        self.start()
        port = self.serve("postgres", "db")
        query(port, "create table t as select 1 as n")
        self.assertIn(f"db at 127.0.0.1:{port} pauses when idle", self.hexad("postgres", "db", "--pause-after", "1h"))
        self.assertNotEqual(query(port, "select inet_server_port()"), port)
        before = self.server("db")["pid"]
        self.assertEqual(self.json("postgres", "db", "--pause-after", "2h")["pause_after_ms"], 7_200_000)
        self.assertEqual(self.server("db")["pid"], before)

        for kill in (lambda old: os.kill(old["pid"], signal.SIGKILL),
                     lambda old: os.kill(server_process(old), signal.SIGKILL),
                     lambda old: self.hexad("kill", "db")) * (20 if LONG else 1):
            kill(self.wait_until_up("db"))
            self.assertEqual(self.at_once(lambda _: query(port, "select n from t"), range(4)), [1] * 4)

        for _ in range(10 if LONG else 1):
            self.check_backtrack(port)

        os.kill(self.endpoint_pid(), signal.SIGKILL)
        self.wait_for("the supervisor to restart the endpoint", lambda: self.server("db")["endpoint"]["metrics"])
        self.assertEqual(query(port, "select n from t"), 1)
        os.kill(active_supervisor(self.server("db"))["pid"], signal.SIGKILL)
        self.assertEqual(query(port, "select n from t"), 1)

        self.check_wake_skips_checks(port)
        self.hexad("postgres", "db", "--pause-after", "never")
        self.assertEqual(query(port, "select inet_server_port()"), port)
        self.assertIsNone(self.server("db")["endpoint"])
        self.check_down_leaves_nothing()

    def check_wake_skips_checks(self, port):
        """But not after another writer. A wake that skips them pins the data directory instead."""
        self.hexad("postgres", "db", "--pause-after", "1s")
        self.wait_until_paused("db")
        self.assertIn("data_directory=", query(port, "select pg_read_file('postmaster.opts')"))
        self.wait_until_paused("db")
        self.hexad("run", "db", "--", "ln", "-s", self.scratch, "postgres/data/outside")
        with socket.create_connection(("127.0.0.1", port)):
            self.wait_for("the reason", lambda: "which is outside volume db" in self.hexad("status"))
        self.hexad("run", "db", "--", "rm", "postgres/data/outside")

    def check_backtrack(self, port):
        lsn = self.cluster.volume("db")["vdl"]
        query(port, "update t set n = 2")
        held = self.metric("held_total", "db")
        done = threading.Event()

        def connect_until_done():
            while not done.is_set():
                with socket.create_connection(("127.0.0.1", port), timeout=PATIENCE_S) as client:
                    client.sendall(b"\0\0\0\x17\0\3\0\0user\0postgres\0\0")
                    self.assertEqual(client.recv(1), b"R")
                time.sleep(0.02)

        with concurrent.futures.ThreadPoolExecutor(1) as pool:
            connects = pool.submit(connect_until_done)
            try:
                self.hexad("backtrack", "db", "--to", lsn)
            finally:
                done.set()
            connects.result()
        self.assertEqual(query(port, "select n from t"), 1)
        self.assertGreater(self.metric("held_total", "db"), held)

    def test_pausing(self):
        self.start()
        self.check_refusals()
        cluster_only = set(self.processes())
        port = self.serve("redis", "db", "--pause-after", "1s")
        self.assertEqual(redis(port, "set a 1"), "OK")
        self.wait_until_paused("db")
        only_the_endpoint = cluster_only | {str(self.endpoint_pid())}
        self.wait_for("one more process", lambda: set(self.processes()) == only_the_endpoint)
        wakes = self.metric("wakes_total", "db")
        self.assertIn("is paused", self.hexad("status"))
        self.hexad("doctor")
        self.assertNotIn("no mount", self.hexad("clone", "db", "copy"))
        self.hexad("volume", "retain", "db", "--retention", "3h")
        self.assertIn("data", self.hexad("run", "db", "--", "ls", "redis"))
        self.assertEqual((self.metric("paused", "db"), self.metric("wakes_total", "db")), (1, wakes))

        self.check_client_during_the_stop(port)
        self.check_failed_wake(port)
        lsn = self.cluster.volume("db")["vdl"]
        redis(port, "set a 2")
        self.wait_until_paused("db")
        self.hexad("backtrack", "db", "--to", lsn)
        self.assertEqual(redis(port, "get a"), "1")

        other = self.serve("redis", "copy", "--pause-after", "1s")
        self.wait_until_paused("db", "copy")
        self.hexad("kill", "endpoint")
        self.assertIn("the endpoint is down", self.hexad("doctor", code=1))
        self.hexad("restart", "endpoint")
        self.assertIn("volume db is paused", self.hexad("logs", "endpoint"))
        self.hexad("up")
        self.check_down_leaves_nothing()
        self.hexad("up")
        self.assertEqual([self.server(name)["state"] for name in ("db", "copy")], ["paused"] * 2)
        self.assertEqual(self.at_once(lambda one: redis(one, "get a"), [port, other] * 3), ["1"] * 6)

        self.wait_until_paused("db", "copy")
        self.hexad("redis", "db", "--stop")
        self.hexad("volume", "drop", "copy", "--force")
        for closed in (port, other):
            self.assertRaises(ConnectionRefusedError, redis, closed, "ping")
        self.wait_for("the endpoint to exit", lambda: str(self.endpoint_pid()) not in self.processes())
        self.assertEqual(self.json("redis", "db")["pause_after_ms"], 1000)
        self.check_busy_server(port)

    def check_busy_server(self, port):
        self.hexad("redis", "db", "--pause-after", "1h", "--", "--busy-reply-threshold", "10")
        with socket.create_connection(("127.0.0.1", port)) as script:
            script.sendall(b'eval "while true do end" 0\r\n')
            self.wait_for("a failed probe", lambda: self.server("db")["state"] == "unresponsive")
            self.assertEqual(redis(port, "script kill"), "OK")

    def check_refusals(self):
        for words, reason in ((("mariadb", "--replicas", "1"), "binary log"), (("redis", "--pool"), "PostgreSQL only"),
                              (("redis", "--pause-after", "soon"), "not a duration"),
                              (("redis", "--pause-after", "0s"), "between 1s and"),
                              (("redis", "--max-lag", "5s"), "needs replicas"),
                              (("redis", "--replicas", "16"), "--replicas"),
                              (("redis", "--stop", "--pause-after", "1m"), "--stop")):
            self.assertIn(reason, self.hexad(*words, code=2))
        self.assertEqual([volume["name"] for volume in self.status()["volumes"]], ["main"])

    def check_client_during_the_stop(self, port):
        with socket.create_connection(("127.0.0.1", port), timeout=PATIENCE_S):
            supervisor = active_supervisor(self.wait_until_up("db"))["pid"]
        deadline = time.monotonic() + PATIENCE_S
        while not (self.directory / "servers/db/paused").exists() and time.monotonic() < deadline:
            time.sleep(0.001)
        self.assertEqual(redis(port, "get a"), "1")
        self.assertNotIn(supervisor, [one["pid"] for one in self.server("db")["supervisors"]])

    def check_failed_wake(self, port):
        self.wait_until_paused("db")
        (self.scratch / "mnt").mkdir()
        self.hexad("mount", "db", self.scratch / "mnt")
        with concurrent.futures.ThreadPoolExecutor(1) as pool:
            value = pool.submit(redis, port, "get a")
            self.wait_for("the reason", lambda: "the volume is mounted at" in self.hexad("status"))
            self.hexad("umount", "db")
            self.assertEqual(value.result(), "1")

    def test_many_paused_clones(self):
        """More than the cluster's own block has ports for."""
        engine, count = ("postgres", 100) if LONG else ("redis", 9)
        self.start()
        cluster_only = set(self.processes())
        self.hexad(engine, "db")
        self.hexad(engine, "db", "--stop")
        names = [f"pr-{number}" for number in range(count)]

        def branch(name):
            self.hexad("clone", "db", name)
            return self.serve(engine, name, "--pause-after", "1s")

        with concurrent.futures.ThreadPoolExecutor(3) as pool:
            ports = list(pool.map(branch, names))
        self.assertEqual(len(set(ports)), count)
        self.wait_until_paused(*names)
        endpoint = self.endpoint_pid()
        self.wait_for("one more process", lambda: set(self.processes()) == cluster_only | {str(endpoint)})
        memory_kb = int(re.search(r"VmRSS:\s*(\d+)", pathlib.Path(f"/proc/{endpoint}/status").read_text())[1])
        self.assertLess(memory_kb, 100_000)
        began = time.monotonic()
        self.hexad("status")
        print(f"{count} paused clones: {memory_kb} kB; status takes {time.monotonic() - began:.2f} s", flush=True)
        self.hexad("doctor")
        if LONG:
            self.check_copy_moves(names, ports)
        else:
            self.assertEqual(redis(max(ports), "ping"), "PONG")

    def check_copy_moves(self, names, ports):
        self.hexad("down")
        copy = self.scratch / "copy"
        shutil.copytree(self.directory, copy, symlinks=True)
        self.addCleanup(run, self.cluster.hexad, "down", "--wipe", "--dir", copy)
        self.hexad("up")
        moved = json.loads(run(self.cluster.hexad, "up", "--dir", copy, "--json"))
        theirs = [int(port_of(one["server"])) for one in moved["volumes"] if one["name"] in names]
        self.assertEqual(len({*ports, *theirs}), 2 * len(names))
        self.assertEqual(int(port_of(self.server(names[ports.index(max(ports))]))), max(ports))
        self.assertEqual(self.at_once(lambda port: query(port, "select 1"), ports[-4:] + [max(theirs)]), [1] * 5)


if __name__ == "__main__":
    main()
