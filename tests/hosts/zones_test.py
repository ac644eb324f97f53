#!/usr/bin/python3
"""zones_test.py [OLD_CHART]: drains and upgrades of the Helm chart, on a real control plane with three workers.

No container runs. A thread stands in for the kubelets, and the checks of kubernetes_test.py cover the real probes.
With OLD_CHART, it installs that first, and upgrades with its values.
"""
import json
import os
import pathlib
import sys
import threading
import time

import conda_tools
import kubernetes
import lab

CHART = pathlib.Path(__file__).resolve().parents[2] / "cluster-scripts/deploy/chart"
ZONE = "topology.kubernetes.io/zone"
VALUES = {"image": "hexad.test/hexad:1", "storage": "1Gi", "jobs": {"secrets": {"backup-postgres": "key"}},
          "zones": [{"name": zone, "storageClass": f"zone-{zone}"} for zone in "abc"]}


class Zones:
    def __init__(self, cluster):
        self.cluster = cluster
        for zone in "abc":
            cluster.create({"apiVersion": "v1", "kind": "Node",
                            "metadata": {"name": f"worker-{zone}", "labels": {ZONE: zone}},
                            "status": {"allocatable": {"cpu": "8", "memory": "32Gi", "pods": "99"},
                                       "conditions": [{"type": "Ready", "status": "True"}]}})
            where = {"matchExpressions": [{"key": ZONE, "operator": "In", "values": [zone]}]}
            for number in "12":
                cluster.add_disk(zone + number, f"zone-{zone}",
                                 nodeAffinity={"required": {"nodeSelectorTerms": [where]}})
        threading.Thread(target=self.run_kubelets, daemon=True).start()

    def attempt(self, *words):
        return lab.attempt(self.cluster.programs["kubectl"], *words)

    def run_kubelets(self):
        """A call that fails is repeated in the next round. The upgrade's check ends when all nodes run."""
        while True:
            nodes = self.running_nodes()
            for name, pod in self.cluster.get("pods").items():
                phase = "Succeeded" if name.startswith("db-wait") and len(nodes) == 6 else "Running"
                if "deletionTimestamp" in pod["metadata"]:
                    self.attempt("delete", "pod", name, "--force", "--wait=false")
                elif "nodeName" in pod["spec"] and pod["status"]["phase"] not in (phase, "Succeeded"):
                    ready = {"type": "Ready", "status": "True", "lastTransitionTime": "2026-01-01T00:00:00Z"}
                    self.attempt("patch", "pod", name, "--subresource=status", "--patch",
                                 json.dumps({"status": {"phase": phase, "conditions": [ready]}}))
            time.sleep(1)

    def running_nodes(self):
        return {name[-1]: pod["metadata"]["uid"] for name, pod in self.cluster.get("pods").items()
                if name.startswith("db-node-") and pod["status"]["phase"] == "Running"}

    def helm(self, action, *words, code=0):
        return lab.run(self.cluster.programs["helm"], action, "db", CHART, *words, code=code)

    def install(self):
        for old_chart in sys.argv[1:]:
            old_values = self.cluster.write("old.json", {key: VALUES[key] for key in ("image", "storage", "zones")})
            lab.run(self.cluster.programs["helm"], "install", "db", old_chart, "--wait", "--values", old_values)
            client = self.cluster.get("secrets")["db-client"]["data"]
            self.helm("upgrade", "--reuse-values", "--wait")
            assert self.cluster.get("secrets")["db-client"]["data"] == client
        self.helm("upgrade", "--install", "--wait", "--values", self.cluster.write("values.json", VALUES))
        assert {pod["status"]["qosClass"] for pod in self.cluster.get("pods").values()} == {"Burstable"}

    def only_servers_need_privileges(self):
        warnings = self.cluster.kubectl("label", "--dry-run=server", "namespace", "default",
                                        "pod-security.kubernetes.io/enforce=restricted")
        # It names the first pod of each group that has the same violations.
        assert [line.split(":")[1] for line in warnings.splitlines() if " db-" in line] == [
            " db-clones-1 (and 5 other pods)"], warnings

    def a_drain_takes_one_zone_and_no_second(self):
        self.cluster.kubectl("drain", "worker-a", "--delete-emptydir-data")
        left = self.running_nodes()
        assert sorted(left) == list("2356"), left
        second = self.attempt("drain", "worker-b", "--delete-emptydir-data", "--timeout=15s")
        assert second.returncode != 0 and "disruption budget" in second.stderr, second
        assert self.running_nodes() == left

    def an_upgrade_waits_for_that_zone(self):
        left = self.running_nodes()
        self.helm("upgrade", "--reuse-values")  # a renewal does not
        upgrade = ["upgrade", "--reuse-values", "--set", "image=hexad.test/hexad:2"]
        assert "pre-upgrade hooks failed" in self.helm(*upgrade, "--timeout=15s", code=1)
        assert self.running_nodes() == left
        self.cluster.kubectl("uncordon", "worker-a", "worker-b")
        self.helm(*upgrade, "--wait")
        assert not set(left.values()) & set(self.running_nodes().values())

    def a_rollback_keeps_the_edited_password_and_keys(self):
        def edited():
            secrets = self.cluster.get("secrets")
            return [secrets["db-client"]["data"], secrets["db-dynamodb-keys"]["data"]]
        self.helm("upgrade", "--reuse-values", "--set", "dynamodb.volumes={shop}", "--wait")
        for name, data in {"db-client": {"password": "new"}, "db-dynamodb-keys": {"keys": "new key read *"}}.items():
            self.cluster.kubectl("patch", "secret", name, "--patch", json.dumps({"stringData": data}))
        expected = edited()
        self.cluster.kubectl("annotate", "secret", "db-client", "helm.sh/resource-policy-")  # as a replacement does
        self.helm("upgrade", "--reuse-values")
        assert edited() == expected
        lab.run(self.cluster.programs["helm"], "rollback", "db")
        assert edited() == expected


def main():
    if not lab.is_inside():
        lab.require_root()
        lab.enter(cgroup=True, PROGRAMS=json.dumps(conda_tools.find(kubernetes.PROGRAMS)))
    zones = Zones(kubernetes.Kubernetes(lab.Network(), json.loads(os.environ["PROGRAMS"])))
    for step in (zones.install, zones.only_servers_need_privileges, zones.a_drain_takes_one_zone_and_no_second,
                 zones.an_upgrade_waits_for_that_zone, zones.a_rollback_keeps_the_edited_password_and_keys):
        step()
        print(f"{step.__name__}: ok", flush=True)


if __name__ == "__main__":
    main()
