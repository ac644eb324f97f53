"""Restarts, bad input and migration (docs/guides/databases.md). Redis stands for all engines: it starts fastest."""
import json
import os
import pathlib
import re
import shutil
import signal
import socket
import subprocess

from harness import LONG, PATIENCE_S, main, run
from harness.servers import SupervisedTest, first_child, port_of, server_process


class Supervisor(SupervisedTest):
    def redis(self, *words):
        return run("redis-cli", "-h", "127.0.0.1", "-p", self.port, *words)

    def serve(self, *words):
        self.hexad("redis", "db", *words)
        self.port = port_of(self.server("db"))

    def background(self, *words):
        return self.start_child(self.command(*words), stdout=subprocess.DEVNULL)

    def check_reported(self, text, next_command):
        for subcommand, code in (("doctor", 1), ("status", 0)):
            def report():
                result = self.attempt(subcommand)
                return text in result.stdout and result
            result = self.wait_for(f"{subcommand} to report: {text}", report)
            self.assertEqual(result.returncode, code)
            self.assertIn(next_command, result.stdout)

    def check_restarts(self, fault):
        old = self.wait_until_up("db")
        count = self.redis("incr", "count")
        fault(old)
        self.wait_for_restart("db", old)
        self.assertEqual(self.redis("get", "count"), count)

    def test_with_a_standby(self):
        self.start()
        self.serve()
        self.hexad("up", "--standbys", "1")
        self.wait_for("a note on the lease", lambda: "runs without a lease" in self.attempt("doctor").stdout)
        self.check_no_survivor()
        self.hexad("redis", "db", "--stop")
        self.assertIn("redis is stopped", self.hexad("status"))
        self.hexad("restart", "db")
        self.assertNotIn("runs without a lease", self.attempt("doctor").stdout)
        self.wait_for("the zone", lambda: re.search(r"redis at .*\s+zone \w", self.hexad("status")))
        self.check_adoption()
        self.check_independence()
        self.check_log_is_bounded()
        before = self.server("db")["pid"]
        self.hexad("volume", "retain", "db", "--retention", "3h")
        self.assertEqual(self.json("volume", "retain", "db")["retention_window_ms"], 3 * 3600 * 1000)
        self.assertEqual(self.server("db")["pid"], before)
        self.check_down_leaves_nothing()

    def check_no_survivor(self):
        """A slow snapshot stands for a PostgreSQL backend: it has the old data, and does not hold the port."""
        old = self.server("db")
        self.redis("incr", "count")
        self.redis("config", "set", "rdb-key-save-delay", "100000000")
        self.redis("bgsave")
        child = str(first_child(server_process(old)))
        self.assertIn(child, self.processes())
        os.kill(old["pid"], signal.SIGSTOP)
        for pid in (first_child(old["pid"]), old["pid"]):
            os.kill(pid, signal.SIGKILL)
        self.wait_for_restart("db", old)
        self.assertNotIn(child, self.processes())

    def check_adoption(self):
        old = self.server("db")
        killed = [one["pid"] for one in old["supervisors"]]
        self.assertEqual(len(killed), 2)
        for pid in killed:
            os.kill(pid, signal.SIGKILL)
        self.assertEqual(self.wait_for_new_supervisors("db", old, killed)["pid"], old["pid"])
        second = self.background("serve", "db")
        self.check_reported("second supervisor", f"kill {second.pid}")
        second.terminate()
        self.assertEqual(second.wait(PATIENCE_S), 0)
        self.assertEqual(self.server("db")["pid"], old["pid"])

    def check_independence(self):
        """A command that waits for one server holds up neither another server nor another command."""
        self.hexad("redis", "other", "--", "--user", "default", "on", "nopass", "~*", "+@read", "+@write", "+eval",
                   "--busy-reply-threshold", "600000")  # after that time, it would respond with NOPERM
        with socket.create_connection(("127.0.0.1", int(port_of(self.server("other"))))) as client:
            client.sendall(b'eval "while true do end" 0\r\n')  # it now ignores SIGTERM too
            self.check_reported("redis on volume other does not respond", "hexad kill other")
        restart = self.background("restart", "other")
        self.check_reported("has not exited after its stop signal", "hexad kill other")
        self.check_restarts(self.pause_during_start)
        self.assertIsNone(restart.poll())
        if not LONG:
            self.hexad("kill", "other")
        self.assertEqual(restart.wait(PATIENCE_S), 0)

    def pause_during_start(self, server):
        port_file = self.directory / "servers/db/metrics-port"
        saved = port_file.rename(port_file.with_suffix(".saved"))
        os.mkfifo(port_file)  # the supervisor blocks on it while it holds the start lock
        os.kill(server["pid"], signal.SIGKILL)
        lock = re.compile(rf"(\d+) \w+:\w+:{port_file.with_name('start.lock').stat().st_ino} ")
        holder = self.wait_for("the start lock", lambda: lock.search(pathlib.Path("/proc/locks").read_text()))
        saved.rename(port_file)
        os.kill(int(holder[1]), signal.SIGSTOP)

    def check_log_is_bounded(self):
        log = self.directory / "logs/db.log"
        self.redis("eval", "local line = string.rep('x', 1000) for i = 1, 40000 do redis.log(3, line) end", "0")
        self.wait_for("the rotation", log.with_suffix(".log.1").exists)
        self.wait_for("the truncation", lambda: log.stat().st_size < 32 << 20)

    def test_without_a_standby(self):
        self.start()
        self.assertIn("has no database server", self.hexad("serve", "db", code=1))
        error = self.hexad("redis", "db", "--", "--maxclients", "many", code=1)
        self.check_reported("maxclients is invalid", error.split("next: ")[1].splitlines()[0])
        self.serve("--", "--maxclients", "77", "--enable-debug-command", "local")
        self.hexad("redis", "db", "--", "--maxclients", "78", "--appenddirname", "other", code=1)
        self.assertEqual(self.redis("config", "get", "maxclients"), "maxclients\n77")
        self.check_restarts(lambda server: os.kill(server_process(server), signal.SIGKILL))
        self.assertRegex(self.attempt("doctor").stdout, "(?s)was rolled back.*it was killed by signal 9")
        self.check_restarts(self.hang)
        self.assertIn("hung and was killed", self.attempt("doctor").stdout)
        self.check_diagnosis()
        self.check_taken_port()
        self.check_refusals()
        self.check_migration()
        if LONG:
            self.check_sql_diagnosis()

    def check_sql_diagnosis(self):
        for engine, slots, client, query in (
                ("postgres", 7, "psql -X -h 127.0.0.1 -U postgres -p", "-cselect pg_sleep(600)"),
                ("mariadb", 10, "mariadb --no-defaults -h 127.0.0.1 -u root -P", "-eselect sleep(600)")):
            self.hexad(engine, "--", "--max-connections=10")
            self.wait_for("a clean check", lambda: f"on volume {engine}" not in self.attempt("doctor").stdout)
            command = [*client.split(), port_of(self.server(engine)), query]
            for count in (slots, 4):  # those of ordinary users, then the reserved ones
                for _ in range(count):
                    self.start_child(command, stderr=subprocess.DEVNULL)
                self.wait_for("a full server", lambda: f"{engine} has too many" in self.attempt("doctor").stdout)
        self.hexad("restart", "postgres")  # ends the sessions that fill it
        self.hexad("postgres", "--", "-c", "synchronous_standby_names=gone")
        self.wait_for("the missing standby", lambda: "postgres cannot commit" in self.attempt("doctor").stdout)
        self.hexad("postgres", "--", "-c", "synchronous_standby_names=")
        self.assertNotIn("cannot commit", self.attempt("doctor").stdout)

    def check_diagnosis(self):
        before = self.server("db")["pid"]
        with socket.create_connection(("127.0.0.1", int(self.port))) as client:
            for setting, text in (("min-replicas-to-write 1", "cannot commit"), ("maxmemory 1", "reached maxmemory"),
                                  ("maxclients 1", "too many clients"),
                                  ("min-replicas-to-write 0 maxmemory 0 maxclients 77", None)):
                client.sendall(f"config set {setting}\r\n".encode())
                self.assertEqual(client.recv(100), b"+OK\r\n")
                if text:
                    self.wait_for(text, lambda: text in self.attempt("doctor").stdout)
        self.wait_for("doctor to pass", lambda: self.attempt("doctor").returncode == 0)
        self.assertEqual(self.redis("keys", "*"), "count")
        self.assertEqual(self.server("db")["pid"], before)

    def hang(self, server):
        client = self.enterContext(socket.create_connection(("127.0.0.1", int(self.port))))
        client.sendall(b"debug sleep 1000\r\n")

    def check_taken_port(self):
        old = self.server("db")
        supervisor = old["supervisors"][0]["pid"]
        os.kill(supervisor, signal.SIGSTOP)
        self.check_reported("for compute is paused", "hexad up")
        self.assertEqual(self.server("db")["state"], "unsupervised")
        os.kill(server_process(old), signal.SIGKILL)
        self.check_reported("redis on volume db is down", "hexad up")
        with socket.create_server(("127.0.0.1", int(self.port))):
            os.kill(supervisor, signal.SIGCONT)
            self.check_reported(f"port {self.port} is in use", "hexad redis db --port")
            self.assertIn("volume db did not start", self.hexad("up", code=1))
        self.wait_for_restart("db", old)

    def check_refusals(self):
        for volume, script, text, next_command in (
                ("newer", "echo 99 >redis/version", "data of Redis 99", "install"),
                ("linked", f"ln -s {self.scratch} redis/data/link", "outside volume linked", "hexad run linked")):
            self.hexad("run", volume, "--", "sh", "-c", f"mkdir -p redis/data && {script}")
            self.assertIn(text, self.hexad("redis", volume, code=1))
            self.check_reported(text, next_command)
            self.hexad("volume", "drop", volume, "--force")

    def check_migration(self):
        for volume in ("old", "retired"):
            self.hexad("volume", "create", volume, "--page-size", "8192")
        self.hexad("down")
        self.hexad("redis", "db", "--stop")
        path = self.directory / "cluster.json"
        record = json.loads(path.read_text())
        record["servers"] = [{"volume": volume, "engine": "redis", "address": f"127.0.0.1:{int(self.port) + offset}",
                              "options": ["--requirepass", "migrated"], "retired": volume == "retired"}
                             for offset, volume in enumerate(("old", "retired"), 1)]
        path.write_text(json.dumps(record))
        self.hexad("up")
        self.assertEqual(json.loads(path.read_text())["servers"], [])
        self.wait_until_up("old")
        self.assertEqual([self.server(name)["state"] for name in ("retired", "db")], ["down", "down"])
        shutil.rmtree(self.directory / "servers/retired")  # only the register is left
        for server in record["servers"]:
            self.assertEqual(self.json("redis", server["volume"])["address"], server["address"])
            self.port = port_of(server)
            self.assertEqual(self.redis("auth", "migrated"), "OK")
        self.wait_for("a note", lambda: "old responds, but was not checked" in self.attempt("doctor").stdout)


if __name__ == "__main__":
    main()
