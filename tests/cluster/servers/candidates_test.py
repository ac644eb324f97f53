"""Three candidates for one Redis, as on three hosts. They share a network namespace, and so the server's port."""
import json
import os
import pathlib
import shutil
import signal
import subprocess
import sys
import tempfile
import urllib.request

from supervised import PATIENCE_S, SupervisedTest, first_child, main

HOSTS = ["127.0.0.1", "127.0.0.2", "127.0.0.3"]
FAILED, USAGE, REFUSED = 1, 2, 3
RESTARTING = ["sh", "-c", 'until "$@"; do sleep 0.5; done', "restart"]  # a compute exits until the cluster is formed


class CandidatesTest(SupervisedTest):
    poll_interval_s = 1  # each status costs a dozen TLS handshakes

    def setUp(self):
        self.program = pathlib.Path(sys.argv[1]).absolute()
        self.scratch = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="hexad-")))
        self.directory = self.scratch / "prod"
        self.candidates = {}
        self.hexad("init", "--hosts", ",".join(HOSTS), "--serve", "redis")
        for host in HOSTS:
            self.run_program(self.program, "join", self.directory / f"{host}.tar", "--root", self.scratch / host)
            for unit in (self.etc(host) / "env").glob("n*"):
                port = dict(line.split("=", 1) for line in unit.read_text().splitlines() if "=" in line)["PORT"]
                self.spawn(host, "hexad-storage-node", "node", "--id", unit.name, "--data", self.scratch / unit.name,
                           "--listen", f"{host}:{port}")
            self.start_candidate(host)
        self.spawn(HOSTS[0], "hexad-compute", "compute", "--id", "compute1", "--standby",
                   "--listen", f"{HOSTS[0]}:7400",
                   "--computes", self.etc(HOSTS[0]) / "computes", prefix=RESTARTING)

    def etc(self, host):
        return self.scratch / host / "etc/hexad"

    def command(self, *words):
        return [str(word) for word in (self.program, "--dir", self.directory, *words)]

    def json(self, *words):
        return json.loads(self.attempt(*words, "--json").stdout)

    def spawn(self, host, program, role, *words, prefix=()):
        with open(self.scratch / f"{host}-{role}.log", "ab") as log:
            process = subprocess.Popen([*prefix, self.program.with_name(program), *words,
                                        "--tls", self.etc(host) / role,
                                        "--topology", self.etc(host) / "topology.toml"], stdout=log, stderr=log)
        self.addCleanup(process.wait)
        self.addCleanup(process.kill if role != "writer" else process.terminate)
        return process

    def start_candidate(self, host, volume="redis"):
        metrics = ["--metrics", f"{host}:{9410 + HOSTS.index(host)}"] if volume == "redis" else []
        self.candidates[host, volume] = self.spawn(
            host, "hexad", "writer", "serve", volume, "--secrets", self.etc(host) / "server", "--advertise", host,
            "--state-dir", self.scratch / host / volume, *metrics)

    def server(self, volume):
        return next((one["server"] for one in self.status()["volumes"] if one["name"] == volume), None)

    def wait_for_active(self):
        """Waits for a server and two standbys."""
        def is_settled(server):
            return sorted(one["phase"] for one in server["supervisors"]) == ["serving", "standby", "standby"]
        server = self.wait_until_up("redis", is_settled)
        return server["address"].partition(":")[0]

    def redis(self, *words, port=7379):
        password = (self.directory / "password").read_text().strip()
        return self.run_program("env", f"REDISCLI_AUTH={password}", "redis-cli", "--tls",
                                "--cacert", self.directory / "ca.crt",
                                "-p", str(port), *words)

    def metrics(self, host, offset=0):
        opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        with opener.open(f"http://{host}:{9410 + HOSTS.index(host) + offset}/metrics", timeout=PATIENCE_S) as page:
            return page.read().decode()

    def log(self, host):
        return (self.scratch / f"{host}-writer.log").read_text()

    def check_failover(self):
        first = self.wait_for_active()
        self.redis("set", "key", "1")
        self.wait_for("the metrics", lambda: all(
            f'hexad_server_up{{volume="redis"}} {int(host == first)}' in self.metrics(host) for host in HOSTS))
        self.assertIn("hexad_compute_vdl", self.metrics(first, offset=100))
        self.assertIn("Ready to accept connections", self.log(first))

        self.candidates[first, "redis"].terminate()
        self.assertEqual(self.candidates[first, "redis"].wait(PATIENCE_S), 0)
        self.assertIn("ready to exit", self.log(first))
        self.wait_until_up("redis", lambda server: not server["address"].startswith(first))
        self.start_candidate(first)
        second = self.wait_for_active()
        self.assertEqual(self.redis("incr", "key"), "2")

        os.kill(first_child(self.candidates[second, "redis"].pid), signal.SIGKILL)  # the mount
        self.wait_for("the crash", lambda: "its mount was killed by signal 9" in self.attempt("doctor").stdout)
        third = self.wait_for_active()
        self.assertEqual(self.redis("incr", "key"), "3")

        self.candidates[third, "redis"].kill()
        self.wait_until_up("redis", lambda server: not server["address"].startswith(third))
        self.start_candidate(third)
        self.assertEqual(self.redis("get", "key"), "3")

    def check_settings(self):
        self.assertIn("contain a password", self.hexad("redis", "--", "--masterauth", "x", code=USAGE))
        self.hexad("redis", "--", "--maxclients", "77")
        self.assertIn("restoring the previous ones", self.hexad("redis", "--", "--maxclients", "many", code=FAILED))
        self.assertEqual(self.redis("config", "get", "maxclients").split(), ["maxclients", "77"])

    def check_volume_commands(self):
        self.start_candidate(HOSTS[0], "copy")  # before the volume exists
        before = self.redis("info", "server").partition("run_id:")[2].split()[0]
        self.hexad("volume", "retain", "redis", "--retention", "2h")
        self.hexad("volume", "drop", "redis", code=REFUSED)
        clone = self.json("clone", "redis", "copy")
        self.assertTrue(clone["flushed"])
        self.assertIn(before, self.redis("info", "server"), "a command restarted the server")

        self.redis("set", "key", "undone")
        self.hexad("backtrack", "redis", "--to", clone["forked_at"])
        self.assertEqual(self.redis("get", "key"), "3")

        self.assertEqual(self.json("redis", "copy")["address"], f"{HOSTS[0]}:7380")
        self.assertEqual(self.redis("config", "get", "maxclients", port=7380).split(), ["maxclients", "77"])
        self.hexad("volume", "drop", "copy", "--force")
        self.assertRaises(AssertionError, self.redis, "ping", port=7380)

    def check_restore(self):
        """The archive is of a local cluster's server, whose password option cannot be saved on hosts."""
        archive, key = self.scratch / "archive", self.scratch / "backup.key"
        shutil.unpack_archive(pathlib.Path(__file__).parents[1] / "backup/released/format-1.tar.xz", archive)
        key.write_text("0123456789abcdef" * 4)
        self.assertIn("requirepass is left out", self.hexad("restore", archive, "cache", "--key-file", key))
        self.start_candidate(HOSTS[0], "cache")
        port = self.json("redis", "cache")["address"].rpartition(":")[2]
        self.assertEqual(self.redis("mget", "image", "log", port=port).split(), ["1", "2"])
        self.assertEqual(self.redis("config", "get", "maxclients", port=port).split(), ["maxclients", "77"])

    def check_stop_with_a_paused_candidate(self):
        active = self.candidates[self.wait_for_active(), "redis"]
        active.send_signal(signal.SIGSTOP)
        try:
            self.assertIn("still runs", self.hexad("redis", "--stop", code=FAILED))
        finally:
            active.send_signal(signal.SIGCONT)
        self.wait_for("the paused candidate", lambda: len(self.server("redis")["supervisors"]) == len(HOSTS))

    def test_one_serves_and_the_others_take_over(self):
        self.assertRegex(self.hexad("up"), r"Redis serves on 127\.0\.0\.\d; .*\nConnect:  .*redis-cli")
        self.check_failover()
        self.check_settings()
        self.check_volume_commands()
        self.check_restore()
        if os.geteuid() == 0:  # otherwise a server's mount looks like a user's
            self.check_stop_with_a_paused_candidate()
        self.hexad("redis", "--stop")
        self.assertRaises(AssertionError, self.redis, "ping")
        self.assertIn('hexad_server_wanted{volume="redis"} 0', self.metrics(HOSTS[0]))


if __name__ == "__main__":
    main(private_network=True)
