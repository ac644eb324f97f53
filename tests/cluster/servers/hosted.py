"""A cluster on three hosts, which are loopback addresses of one network namespace. Needs main(private_network=True)."""
import subprocess

from harness import run
from harness.loopback import LoopbackTest
from harness.metrics import scrape

HOSTS = ["127.0.0.1", "127.0.0.2", "127.0.0.3"]
# A compute exits until the cluster is formed. It dies with the shell, so that the next case finds its port free.
RESTARTING = ["sh", "-c", 'until setpriv --pdeathsig KILL "$@"; do sleep 0.5; done', "restart"]


class HostedTest(LoopbackTest):
    engine = None  # also the volume that every host has a candidate for
    poll_interval_s = 1  # each status costs a dozen TLS handshakes

    def setUp(self):
        super().setUp()
        self.addCleanup(self.print_logs)
        self.candidates = {}
        self.hexad("init", "--hosts", ",".join(HOSTS), "--serve", self.engine)
        for host in HOSTS:
            run(self.program, "join", self.directory / f"{host}.tar", "--root", self.scratch / host)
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

    def spawn(self, host, program, role, *words, prefix=()):
        with open(self.scratch / f"{host}-{role}.log", "ab") as log:
            process = subprocess.Popen([*prefix, self.program.with_name(program), *words,
                                        "--tls", self.etc(host) / role,
                                        "--topology", self.etc(host) / "topology.toml"], stdout=log, stderr=log)
        self.addCleanup(process.wait)
        self.addCleanup(process.kill if role != "writer" else process.terminate)
        return process

    def start_candidate(self, host, volume=None, prefix=()):
        volume = volume or self.engine
        metrics = ["--metrics", f"{host}:{9410 + HOSTS.index(host)}"] if volume == self.engine else []
        self.candidates[host, volume] = self.spawn(
            host, "hexad", "writer", "serve", volume, "--secrets", self.etc(host) / "server", "--advertise", host,
            "--state-dir", self.scratch / host / volume, *metrics, prefix=prefix)

    def start_manager(self, host):
        self.candidates[host, None] = self.spawn(
            host, "hexad", "writer", "serve", "--secrets", self.etc(host) / "server", "--advertise", host,
            "--state-dir", self.scratch / host / "clones.d", "--metrics", f"{host}:9431")

    def start_managers(self):
        for host in HOSTS:
            self.start_manager(host)
        self.wait_for("the managers", lambda: all(f"clone manager on {host} is ready" in self.log(host)
                                                  for host in HOSTS))

    def server(self, volume):
        return next((one["server"] for one in self.status()["volumes"] if one["name"] == volume), None)

    def metrics(self, host, offset=0):
        return scrape(f"{host}:{9410 + HOSTS.index(host) + offset}")

    def log(self, host):
        return (self.scratch / f"{host}-writer.log").read_text()

    def print_logs(self):
        """ctest shows them if the test fails."""
        for path in sorted(self.scratch.glob("*-writer.log")):
            print(f"== {path.name}", *path.read_text(errors="replace").splitlines()[-200:], sep="\n", flush=True)
