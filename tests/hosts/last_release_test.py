#!/usr/bin/python3
"""last_release_test.py OLD_HEXAD HEXAD: a rolling upgrade from the last release, and its rollback, under load.

`cluster-scripts/test last-release` builds that release, and runs this.
"""
import json
import pathlib
import sys

import lab
from deployment import DeploymentTest, run_tests
from network_test import PlainDeployment


class LastRelease(DeploymentTest):
    def roll_out(self, programs, hosts):
        for host in hosts:
            host.install(programs)
            self.cluster.wait_until_healthy()
            self.load.check()

    def count_versions(self):
        return len({node["version"] for node in json.loads(self.cluster.hexad("upgrade", "--json"))["nodes"]})

    def switch_to(self, host):
        self.cluster.hexad("postgres", "--switch-to", host.name)
        self.cluster.wait_until_healthy()
        self.assertIs(self.cluster.primary(), host)
        self.load.check()

    def test_upgrade_and_rollback(self):
        cluster = self.cluster
        first, (second, third) = cluster.primary(), cluster.standbys()
        self.roll_out(NEW, [second])
        self.assertEqual(self.count_versions(), 2)
        self.switch_to(second)  # by the old release's command
        cluster.admin.install(NEW)
        self.switch_to(first)
        with self.load.backtrack() as target:
            cluster.hexad("backtrack", "postgres", "--to", target)
        self.roll_out(NEW, [third, first])
        self.assertEqual(self.count_versions(), 1)
        cluster.hexad("clone", "postgres", "by-the-new-release")

        self.roll_out(OLD, cluster.hosts.values())
        cluster.admin.install(OLD)
        cluster.hexad("volume", "drop", "by-the-new-release", "--force")
        self.switch_to(cluster.standbys()[0])

        self.roll_out(NEW, cluster.hosts.values())
        cluster.admin.install(NEW)
        cluster.hexad("upgrade", "--finish")
        self.switch_to(cluster.standbys()[0])


if __name__ == "__main__":
    if len(sys.argv) != 3:
        sys.exit(__doc__)
    if not lab.is_inside():
        lab.require_root()
        lab.enter()
    OLD, NEW = (pathlib.Path(hexad).resolve(strict=True).parent for hexad in sys.argv[1:])
    deployment = PlainDeployment(OLD)
    run_tests(deployment, deployment.create, [])
