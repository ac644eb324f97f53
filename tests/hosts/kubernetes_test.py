#!/usr/bin/python3
"""kubernetes_test.py PACKAGE.deb: the Helm chart on a real kubelet, under load, as in docs/guides/kubernetes.md."""
import base64
import json
import os
import pathlib
import shutil
import subprocess
import sys

import conda_tools
import debian_root
import kubernetes
import lab
import load

DEPLOY = pathlib.Path(__file__).resolve().parents[2] / "cluster-scripts/deploy"
SERVICE = f"db-postgres.{kubernetes.DOMAIN}"
VALUES = {"image": kubernetes.IMAGE, "imagePullPolicy": "Never", "storage": "1Gi",
          "zones": [{"name": zone, "storageClass": f"zone-{zone}"} for zone in "abc"],
          "servers": [{"engine": "postgres", "volume": "postgres", "port": load.PORT, "replicas": 2}]}


class Release:
    def __init__(self, cluster):
        self.cluster = cluster
        self.load = load.Load(cluster.directory, pause_s=0.2)

    def helm(self, action, *words):
        subprocess.run([self.cluster.programs["helm"], action, "db", DEPLOY / "chart", "--wait", "--timeout=10m",
                        "--values", self.cluster.write("values.json", VALUES), *words], check=True)

    def hexad(self, *words):
        return self.cluster.kubectl("exec", "deploy/db-admin", "--", "hexad", *words)

    def secret(self, name, key):
        return base64.b64decode(self.cluster.get("secrets")[name]["data"][key]).decode()

    def server_start(self):
        return self.load.query(SERVICE, "select pg_postmaster_start_time()")

    def node_pods(self):
        return {pod["metadata"]["uid"] for name, pod in self.cluster.get("pods").items() if name.startswith("db-node-")}

    def install(self):
        for zone in "abc":
            for number in "12":
                self.cluster.add_disk(zone + number, f"zone-{zone}")
        self.helm("install")
        self.cluster.write("ca.crt", self.secret("db-client", "ca.crt"))
        self.cluster.write("pgpass", f"*:*:*:postgres:{self.secret('db-client', 'password')}\n").chmod(0o600)
        self.load.start([f"db-postgres-{number}.{SERVICE}" for number in (1, 2)])
        connect = json.loads(self.hexad("postgres", "--json"))["connect"]
        output = self.cluster.kubectl("exec", "deploy/db-admin", "--", "sh", "-c", f"{connect} -Atc 'select 42'")
        assert output == "42\n", output
        self.hexad("status", "--wait")
        print(self.hexad("status"), self.hexad("doctor"))

    def delete_primary(self):
        primary = self.load.primary()
        self.cluster.kubectl("delete", "pod", primary.partition(".")[0])
        self.load.wait_for_commit(other_than=primary)

    def restart_nodes_and_renew(self):
        started, pods, certificate = self.server_start(), self.node_pods(), self.secret("db-server-tls", "tls.crt")
        self.helm("upgrade", "--set-string", "nodeAnnotations.restart=1")
        self.cluster.kubectl("rollout", "status", "statefulset/db-node")
        assert len(self.node_pods() - pods) == 6
        renewed = self.secret("db-server-tls", "tls.crt")
        assert renewed != certificate
        lab.wait_for("the new certificate", lambda: renewed.strip() in lab.attempt(
            "openssl", "s_client", "-starttls", "postgres", "-connect", f"{self.load.primary()}:{load.PORT}").stdout, 1)
        assert self.server_start() == started, "PostgreSQL restarted"

    def replace_disk(self):
        self.cluster.add_disk("a3", "zone-a")
        self.cluster.kubectl("delete", "statefulset", "db-node", "--cascade=orphan")
        self.cluster.kubectl("delete", "pod/db-node-1", "pvc/data-db-node-1")
        self.helm("upgrade", "--reuse-values")
        assert self.cluster.get("pvc")["data-db-node-1"]["spec"]["volumeName"] == "a3"
        self.hexad("status", "--wait")

    def backtrack_from_a_new_admin_pod(self):
        self.cluster.kubectl("delete", "pod", "--selector=app.kubernetes.io/component=admin")
        self.cluster.kubectl("wait", "pod", "--selector=app.kubernetes.io/component=admin", "--for=condition=Ready",
                             f"--timeout={lab.TIMEOUT_S}s")
        with self.load.backtrack() as target:
            self.hexad("backtrack", "postgres", "--to", target)


def main(package):
    if not lab.is_inside():
        lab.require_root()
        if not (shutil.which("containerd") and os.path.isdir(kubernetes.CNI_PROGRAMS)):
            sys.exit("run: apt-get install --no-install-recommends containerd runc containernetworking-plugins")
        lab.enter(cgroup=True, PROGRAMS=json.dumps(conda_tools.find(kubernetes.PROGRAMS)),
                  BASE=str(debian_root.prepare(debian_root.dependencies(package))))
    network = lab.Network()
    image = kubernetes.build_image(DEPLOY / "Containerfile", os.environ["BASE"], package, network.directory)
    cluster = kubernetes.Kubernetes(network, json.loads(os.environ["PROGRAMS"]))
    cluster.start_kubelet(image)
    release = Release(cluster)
    try:
        for step in (release.install, release.delete_primary, release.restart_nodes_and_renew, release.replace_disk,
                     release.backtrack_from_a_new_admin_pod):
            step()
            print(f"{step.__name__}: {release.load.check()}")
    except Exception:
        print(cluster.logs())
        raise


if __name__ == "__main__":
    main(os.path.abspath(sys.argv[1]))
