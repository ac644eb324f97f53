#!/usr/bin/python3
"""network_test.py HEXAD [WORD...]: three hosts in network namespaces, without systemd.

With WORDs, it runs only the cases whose names contain one.
"""
import pathlib
import shutil
import socket
import sys
import time

import psycopg2

import lab
from deployment import NODE_PORT, Deployment, DeploymentTest, run_tests
from load import PORT
from plain_host import PlainHost

LISTENER_WATCH_S = 35  # a node exits if its check of its own listener fails for 30 s


class PlainDeployment(Deployment):
    def __init__(self, programs):
        self.network = lab.Network()
        super().__init__(lambda name: PlainHost(self.network, name, programs))
        self.load.pause_s = 0.2

    def init_and_join(self, *options):
        self.hexad("init", *options)
        for name, host in self.hosts.items():
            shutil.copy(self.admin.path(f"prod/{name}.tar"), host.path(f"{name}.tar"))
            host.run("hexad", "join", f"{name}.tar")
            host.start_enabled_units()

    def create(self):
        self.init_and_join("--hosts", "h1,h2,h3", "--serve", "postgres")
        self.started = time.monotonic()
        self.up_output = self.hexad("up")
        self.load.start(self.hosts)


class Network(DeploymentTest):
    def test_clients_need_tls_and_the_password(self):
        self.assertEqual(self.cluster.psql("select ssl from pg_stat_ssl where pid = pg_backend_pid()"), "t")
        self.assertIn("sslmode=verify-full", self.cluster.up_output)
        for change, message in (({"sslmode": "disable"}, "no encryption"), ({"passfile": "/none"}, "no password"),
                                ({"password": "wrong"}, "password authentication failed")):
            with self.assertRaisesRegex(psycopg2.OperationalError, message):
                psycopg2.connect(host=self.load.primary(), **self.load.login | change)

    def test_nodes_need_a_certificate_of_this_cluster(self):
        admin = self.cluster.admin
        admin.run("hexad", "init", "--dir", "other", "--hosts", "h1,h2,h3")
        status = ("hexad", "status", "--wait", "--topology", "prod/topology.toml")
        admin.run(*status, "--tls", "prod/admin")
        for options, cause in (((), "requires TLS"), (("--tls", "other/admin"), "another cluster")):
            # Each run must fail. On a busy machine, the diagnosis may time out.
            lab.wait_for(f"'{cause}'", lambda: cause in admin.run(*status, *options, "--timeout", "0s", code=1))

    def test_hosts_that_resolve_their_own_name_to_loopback_expose_all_but_metrics(self):
        for host in self.cluster.hosts.values():
            self.assertEqual(host.run("getent", "ahostsv4", host.name).split()[0], "127.0.1.1")
            socket.create_connection((host.name, NODE_PORT), lab.TIMEOUT_S).close()
            addresses = {line.split()[3].rpartition(":")[::2] for line in host.run("ss", "-Hltn").splitlines()}
            public = {int(port) for address, port in addresses if address != "127.0.0.1"}
            self.assertLessEqual(public, {7400, 7401, 7402, 7410, PORT})
            self.assertIn(("127.0.0.1", "9401"), addresses)

    def test_power_cut_of_the_primary_that_returns_at_a_new_address(self):
        cluster, moved = self.cluster, self.cluster.primary()
        moved.power_off()
        cluster.network.set_record(moved.name, None)
        self.load.check()
        self.assertEqual(cluster.psql("select pg_is_in_recovery()"), "f")
        self.assertIn(f"the name {moved.name} does not resolve", cluster.hexad("doctor", code=1))
        moved.change_address()
        moved.power_on()
        cluster.wait_until_healthy()

        # The others were not restarted, and now need the moved host for a quorum.
        primary = cluster.primary()
        with primary.partitioned():
            self.load.wait_for_commit(other_than=primary.name)
            self.load.check()

    def test_renewal(self):
        self.check_renewal(self.cluster.init_and_join)

    def test_tls_nodes_pass_their_own_listener_check(self):
        time.sleep(max(0, self.cluster.started + LISTENER_WATCH_S - time.monotonic()))
        for host in self.cluster.hosts.values():
            logs = list(host.directory.glob("hexad-node@*.log"))
            self.assertEqual(len(logs), 2)
            for log in logs:
                self.assertNotIn("the unit exited", log.read_text())


if __name__ == "__main__":
    if len(sys.argv) < 2:
        sys.exit(__doc__)
    if not lab.is_inside():
        lab.require_root()
        lab.enter()
    deployment = PlainDeployment(pathlib.Path(sys.argv[1]).resolve(strict=True).parent)
    run_tests(deployment, deployment.create, sys.argv[2:])
