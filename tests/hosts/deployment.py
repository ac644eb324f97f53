"""A cluster on test hosts, as its administrator sees it."""
import json
import os
import pathlib
import re
import shutil
import socket
import ssl
import sys
import unittest

import debian_root
import lab
import systemd_host
from load import PORT, Load

GUIDE = pathlib.Path(__file__).resolve().parents[2] / "docs/guides/deploy.md"
NODE_PORT = 7401
COMPUTE_PORT = 7400


class Deployment:
    """The administrator's machine has the cluster's directory, `prod`. `hosts` are the current members, by name."""

    def __init__(self, make_host):
        self.make_host = make_host
        self.admin = make_host("admin")
        self.hosts = {name: make_host(name) for name in ("h1", "h2", "h3")}
        self.up_output = ""
        self.load = Load(self.admin.path("prod"))

    def hexad(self, *words, code=0):
        return self.admin.run("hexad", *words, "--dir", "prod", code=code)

    def status(self):
        return json.loads(self.admin.attempt("hexad", "status", "--dir", "prod", "--json").stdout)

    def server(self):
        volumes = self.status().get("volumes", [])
        return next((volume["server"] for volume in volumes if volume["name"] == "postgres"), None) or {}

    def can_lose(self):
        """How many more nodes may fail before writes stop."""
        return self.status().get("can_lose", {}).get("write", {}).get("nodes")

    def primary(self):
        return self.hosts[self.load.primary()]

    def standbys(self):
        primary = self.primary()
        return [host for host in self.hosts.values() if host is not primary]

    def wait_until_healthy(self):
        """Afterwards any host may fail."""
        self.load.wait_for_commit()
        self.hexad("status", "--wait", "--timeout", f"{lab.TIMEOUT_S - 10}s")
        lab.wait_for("six copies and votes", lambda: self.can_lose() == 2, 1)
        lab.wait_for("a primary and two standbys", lambda: ["serving", "standby", "standby"] == sorted(
            one["phase"] for one in self.server().get("supervisors", [])), 1)

    def psql(self, query):
        """Uses the command that `hexad up` printed."""
        command = re.search(r'Connect: +(psql ".*?")', self.up_output, re.S)[1]
        return lab.wait_for(f"a result from {command}",  # its connect_timeout is short for a busy machine
                            lambda: self.admin.attempt("sh", "-c", f'{command} -XAtc "$0"', query).stdout.strip())

    def server_started(self):
        return self.load.query(self.load.primary(), "select pg_postmaster_start_time()")

    def presented_certificate(self, host, port):
        context = ssl.create_default_context(cafile=self.admin.path("prod/ca.crt"))
        context.check_hostname = port == PORT
        with socket.create_connection((host.name, port), lab.TIMEOUT_S) as connection:
            if port == PORT:
                connection.sendall(bytes.fromhex("00000008 04d2162f"))  # PostgreSQL's SSLRequest
                assert connection.recv(1) == b"S"
            else:
                context.load_cert_chain(self.admin.path("prod/admin/tls.crt"), self.admin.path("prod/admin/tls.key"))
                context.set_alpn_protocols(["h2"])
            with context.wrap_socket(connection, server_hostname=host.name) as secured:
                return secured.getpeercert(binary_form=True)

    def report(self):
        logs = "".join(f"==== {name}\n{host.logs()}" for name, host in self.hosts.items())
        status = self.admin.attempt("hexad", "status", "--dir", "prod")
        return f"{logs}==== status\n{status.stdout}{status.stderr}"


class SystemdDeployment(Deployment):
    """Made by the first commands of docs/guides/deploy.md, verbatim."""

    def __init__(self, package):
        network, image = lab.Network(), pathlib.Path(os.environ["HEXAD_IMAGE"])
        systemd_host.prepare(network)
        super().__init__(lambda name: systemd_host.SystemdHost(network, name, image))
        self.package = package

    @staticmethod
    def enter_lab(package):
        if not lab.is_inside():
            lab.require_root()
            lab.enter(cgroup=True, HEXAD_IMAGE=str(debian_root.prepare(debian_root.dependencies(package))))

    def install(self, host, package):
        shutil.copy(package, host.path("hexad.deb"))
        host.run("apt-get", "install", "-y", "--allow-downgrades", "./hexad.deb")

    def follow_guide(self, heading, host=None):
        """Runs the first block of commands under this heading of docs/guides/deploy.md."""
        commands = GUIDE.read_text().split(f"\n## {heading}\n")[1].split("```")[1].partition("\n")[2]
        return (host or self.admin).run("bash", "-ec", commands)

    def create(self):
        self.install(self.admin, self.package)
        self.up_output = self.follow_guide("Create a cluster")
        self.load.start(self.hosts)


class DeploymentTest(unittest.TestCase):
    """The cases share a cluster under load. Each starts when it is healthy, and ends by checking the load."""
    cluster = None

    def setUp(self):
        self.load = self.cluster.load
        self.cluster.wait_until_healthy()

    def tearDown(self):
        print(self.load.check(), end=" ... ", file=sys.stderr)

    def check_renewal(self, renew):
        """Nodes, computes and PostgreSQL present new certificates after `renew`."""
        cluster = self.cluster
        listeners = [(host, port, role) for host in cluster.hosts.values()
                     for port, role in ((NODE_PORT, "node"), (NODE_PORT + 1, "node"), (COMPUTE_PORT, "compute"))]
        listeners.append((cluster.primary(), PORT, "server"))
        old = {cluster.presented_certificate(host, port) for host, port, _ in listeners}
        renew()
        for host, port, role in listeners:
            installed = ssl.PEM_cert_to_DER_cert(host.path(f"/etc/hexad/{role}/tls.crt").read_text())
            self.assertNotIn(installed, old)
            lab.wait_for(f"the new certificate on {host.name}:{port}",
                         lambda: cluster.presented_certificate(host, port) == installed)


def run_tests(cluster, create, names):
    """Stops at the first failure, which leaves the shared cluster in an unknown state, and prints its logs."""
    DeploymentTest.cluster, passed = cluster, False
    try:
        create()
        tests = unittest.main(argv=[sys.argv[0], *(f"-k{name}" for name in names)], verbosity=2, failfast=True,
                              exit=False).result
        passed = tests.wasSuccessful() and tests.testsRun > 0
    finally:
        cluster.load.stop()
        if not passed:
            print(cluster.report())
    sys.exit(0 if passed else 1)
