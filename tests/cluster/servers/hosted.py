"""A cluster on three hosts, which are loopback addresses of one network namespace. Needs main(private_network=True)."""
import json
import pathlib
import subprocess
import sys
import tempfile
import urllib.request

from harness.servers import PATIENCE_S, SupervisedTest

HOSTS = ["127.0.0.1", "127.0.0.2", "127.0.0.3"]
RESTARTING = ["sh", "-c", 'until "$@"; do sleep 0.5; done', "restart"]  # a compute exits until the cluster is formed


class HostedTest(SupervisedTest):
    engine = None  # also the volume that every host has a candidate for
    poll_interval_s = 1  # each status costs a dozen TLS handshakes

    def setUp(self):
        self.program = pathlib.Path(sys.argv[1]).absolute()
        self.scratch = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="hexad-")))
        self.directory = self.scratch / "prod"
        self.candidates = {}
        self.hexad("init", "--hosts", ",".join(HOSTS), "--serve", self.engine)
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

    def start_candidate(self, host, volume=None):
        volume = volume or self.engine
        metrics = ["--metrics", f"{host}:{9410 + HOSTS.index(host)}"] if volume == self.engine else []
        self.candidates[host, volume] = self.spawn(
            host, "hexad", "writer", "serve", volume, "--secrets", self.etc(host) / "server", "--advertise", host,
            "--state-dir", self.scratch / host / volume, *metrics)

    def server(self, volume):
        return next((one["server"] for one in self.status()["volumes"] if one["name"] == volume), None)

    def metrics(self, host, offset=0):
        opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        with opener.open(f"http://{host}:{9410 + HOSTS.index(host) + offset}/metrics", timeout=PATIENCE_S) as page:
            return page.read().decode()

    def log(self, host):
        return (self.scratch / f"{host}-writer.log").read_text()
