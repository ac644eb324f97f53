"""Two clusters on hosts, with TLS, from their administrators' directories. Loopback addresses are the hosts."""
import pathlib
import shlex
import sys
import tempfile

from harness import ClusterTest, main, run
from harness.loopback import LoopbackTest

# Stands in for the ssh commands that `mirror start` prints.
SSH = 'ssh() { host=${1#root@}; shift; [ "$1" = systemctl ] || "${@:1:$#-1}" "$HOSTS/$host${!#}"; }'


class Deployment(LoopbackTest):
    poll_interval_s = 1  # each status costs a dozen TLS handshakes

    def deploy(self, directory, hosts):
        """Only the first host has a compute, a runner and a candidate."""
        self.program = pathlib.Path(sys.argv[1]).absolute()
        self.scratch, self.directory, self.host, self.units = directory.parent, directory, hosts[0], {}
        self.hexad("init", "--hosts", ",".join(hosts))
        for host in hosts:
            root = directory.parent / host
            self.hexad("join", directory / f"{host}.tar", "--root", root)
            units = [f"hexad-node@{node.name}" for node in (root / "etc/hexad/env").glob("n*")]
            for name in units + ["hexad-compute", "hexad-runner", "hexad-server@cache"] * (host == self.host):
                self.start_unit(host, name)
        self.hexad("up")

    def redis(self, port, *words):
        password = (self.directory / "password").read_text().strip()
        return run("redis-cli", "--tls", "--cacert", self.directory / "ca.crt", "-h", self.host, "-p", port, *words,
                   env={"REDISCLI_AUTH": password})


class HostsTest(ClusterTest):
    def test_start_switch_and_promote(self):
        scratch = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="hexad-")))
        east, west = Deployment(), Deployment()
        for number, (name, region) in enumerate({"east": east, "west": west}.items()):
            self.addCleanup(region.doCleanups)
            region.deploy(scratch / name, [f"127.0.{number}.{host}" for host in (1, 2, 3)])
        east.hexad("redis", "cache", "--port", "7379")
        east.redis("7379", "set", "greeting", "hello")

        advice = west.hexad("mirror", "start", "cache", "--from", east.directory, code=1)
        steps = [line for line in advice.splitlines() if line.startswith(("    ssh ", "    hexad "))]
        script = [f"HOSTS={shlex.quote(str(scratch))}", f'hexad() {{ {shlex.quote(str(east.program))} "$@"; }}', SSH]
        run("bash", "-ec", "\n".join(script + steps))
        self.assertIn("cache follows east", west.hexad("mirror", "start", "cache"))

        self.assertIn("Redis serves after", west.hexad("mirror", "switch", "cache", "--port", "7380"))
        self.assertEqual(west.redis("7380", "getset", "greeting", "again"), "hello")
        east.hexad("mirror", "start", "cache")
        self.assertIn("west takes no writes", east.hexad("mirror", "promote", "cache", "--force"))
        self.assertEqual(east.redis("7379", "get", "greeting"), "again")
        west.wait_for("the demotion", lambda: "is demoted" in west.attempt("doctor").stdout)
        self.assertIn("cache-lost-1", west.hexad("mirror", "start", "cache"))


if __name__ == "__main__":
    main(private_network=True)
