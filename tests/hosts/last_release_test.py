#!/usr/bin/python3
"""last_release_test.py OLD_PACKAGE PACKAGE: a rolling upgrade from a release at level 2, and its rollback, under load.

Build OLD_PACKAGE with cluster-scripts/package in a checkout of commit 5dadd08e.
"""
import sys

from deployment import DeploymentTest, SystemdDeployment, run_tests
from harness import FAILED, REFUSED


class LastRelease(DeploymentTest):
    def roll_out(self, package, hosts):
        for host in hosts:
            self.cluster.install(host, package)
            host.systemctl("restart", "hexad-*")
            self.cluster.wait_until_healthy()
            self.load.check()

    def test_upgrade_rollback_and_finish(self):
        cluster, (old, new) = self.cluster, sys.argv[1:]
        first, *others = cluster.hosts.values()
        cluster.install(cluster.admin, new)
        self.roll_out(new, others)
        self.assertIn("older release", cluster.hexad("postgres", "--switch-to", others[0].name, code=REFUSED))
        self.assertIn("level 3", cluster.hexad("postgres", "--replicas", "1", code=REFUSED))
        cluster.hexad("restart", "postgres")
        with self.load.backtrack() as target:
            cluster.hexad("backtrack", "postgres", "--to", target)
        self.roll_out(new, [first])
        self.roll_out(old, cluster.hosts.values())
        self.roll_out(new, cluster.hosts.values())

        cluster.hexad("upgrade", "--finish")
        cluster.hexad("clone", "postgres", "pr")
        self.assertIn("no host runs hexad-clones", cluster.hexad("postgres", "pr", code=FAILED))
        cluster.hexad("postgres", "pr", "--stop")
        cluster.follow_guide("Renew certificates")
        cluster.wait_until_healthy()
        self.assertIn("prod/clones/pr/pgpass", cluster.hexad("postgres", "pr"))


if __name__ == "__main__":
    if len(sys.argv) != 3:
        sys.exit(__doc__)
    SystemdDeployment.enter_lab(sys.argv[2])
    deployment = SystemdDeployment(sys.argv[1])
    run_tests(deployment, deployment.create, [])
