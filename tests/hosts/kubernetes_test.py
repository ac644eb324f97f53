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
from harness import REFUSED, check

DEPLOY = pathlib.Path(__file__).resolve().parents[2] / "cluster-scripts/deploy"
SERVICE = f"db-postgres.{kubernetes.DOMAIN}"
VALUES = {"image": kubernetes.IMAGE, "imagePullPolicy": "Never", "storage": "1Gi",
          "zones": [{"name": zone, "storageClass": f"zone-{zone}"} for zone in "abc"],
          "servers": [{"engine": "postgres", "volume": "postgres", "port": load.PORT, "replicas": 2}],
          "dynamodb": {"volumes": ["shop"]},
          "clones": {"replicas": 2}, "jobs": {"secrets": {"backup-postgres": "key"}, "archiveClaim": "archive"}}
KEY = ["--key-file", "/cluster/jobs/backup-postgres/key"]


class Release:
    def __init__(self, cluster):
        self.cluster = cluster
        self.load = load.Load(cluster.directory, pause_s=0.2)
        self.items = 0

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

    def add_disks(self, numbers):
        for zone in "abc":
            for number in numbers:
                self.cluster.add_disk(zone + number, f"zone-{zone}")

    def ask(self, connect, query):
        """The command's connect_timeout is short for a busy machine."""
        return lab.wait_for(query, lambda: lab.attempt(
            self.cluster.programs["kubectl"], "exec", "deploy/db-admin", "--", "sh", "-c", f'{connect} -XAtc "$0"',
            query).stdout.strip(), 1)

    def dynamodb(self, address, operation, **request):
        """At one endpoint of the Service, whose name the certificate must have."""
        key = ":".join(self.secret("db-dynamodb-keys", "keys").split()[:2])
        return json.loads(check(
            "curl", "-sS", "--fail", "--noproxy", "*", "--max-time", "30", "--retry", "6", "--retry-connrefused",
            "--cacert", self.cluster.directory / "ca.crt", "--resolve", f"db-dynamodb:8000:{address}",
            "--aws-sigv4", "aws:amz:us-east-1:dynamodb", "--user", key,
            "-H", f"X-Amz-Target: DynamoDB_20120810.{operation}", "-H", "Content-Type: application/x-amz-json-1.0",
            "-d", json.dumps({"TableName": "orders", **request}), "https://db-dynamodb:8000/shop",
            timeout=lab.TIMEOUT_S).stdout)

    def check_dynamodb(self):
        def ready_addresses():
            slices = self.cluster.get("endpointslices")
            [found] = (one for name, one in slices.items() if name.startswith("db-dynamodb-"))
            return [one["addresses"][0] for one in found["endpoints"] if one["conditions"]["ready"]]
        addresses = lab.wait_for("an endpoint of DynamoDB", ready_addresses, 1)
        if self.items == 0:
            self.dynamodb(addresses[0], "CreateTable", BillingMode="PAY_PER_REQUEST",
                          KeySchema=[{"AttributeName": "id", "KeyType": "HASH"}],
                          AttributeDefinitions=[{"AttributeName": "id", "AttributeType": "N"}])
        for address in addresses:
            self.items += 1
            self.dynamodb(address, "PutItem", Item={"id": {"N": str(self.items)}})
        assert self.dynamodb(addresses[0], "Scan")["Count"] == self.items
        return f"DynamoDB has all {self.items} items"

    def install(self):
        self.add_disks("12")
        shared = {"accessModes": ["ReadWriteMany"]}
        self.cluster.add_disk("archive", "shared", **shared)
        self.cluster.create({"apiVersion": "v1", "kind": "PersistentVolumeClaim", "metadata": {"name": "archive"},
                             "spec": {"storageClassName": "shared", "resources": {"requests": {"storage": "1Gi"}}}
                             | shared})
        self.cluster.kubectl("create", "secret", "generic", "key", f"--from-literal=key={os.urandom(32).hex()}")
        self.helm("install")
        self.cluster.write("ca.crt", self.secret("db-client", "ca.crt"))
        self.cluster.write("pgpass", f"*:*:*:postgres:{self.secret('db-client', 'password')}\n").chmod(0o600)
        self.load.start([f"db-postgres-{number}.{SERVICE}" for number in (1, 2)])
        assert self.ask(json.loads(self.hexad("postgres", "--json"))["connect"], "select 42") == "42"
        self.hexad("backup", "start", "postgres", "/archive/db", *KEY)
        self.hexad("status", "--wait")
        print(self.hexad("status"), self.hexad("doctor"))

    def delete_primary(self):
        primary = self.load.primary()
        self.cluster.kubectl("delete", "pod", primary.partition(".")[0])
        self.load.wait_for_commit(other_than=primary)

    def connect_to_the_active_service(self):
        """Without kube-proxy, the test connects to each of the Service's endpoints itself."""
        self.cluster.kubectl("rollout", "status", "statefulset/db-postgres")
        [found] = (one for name, one in self.cluster.get("endpointslices").items() if "-active-" in name)
        assert [one["conditions"]["ready"] for one in found["endpoints"]] == [True] * 2, found
        for one in found["endpoints"]:
            with self.load.connect("db-postgres-active", hostaddr=one["addresses"][0],
                                   port=found["ports"][0]["port"]) as connection:
                connection.cursor().execute("delete from commits where id = 0")

    def serve_a_clone_with_a_replica(self):
        self.hexad("clone", "postgres", "pr-17")
        clone = json.loads(self.hexad("postgres", "pr-17", "--pause-after", "5m", "--replicas", "1", "--json"))
        assert self.ask(clone["connect_readers"], "select pg_is_in_recovery(), count(*) > 0 from commits") == "t|t"
        self.hexad("volume", "drop", "pr-17", "--force")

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

    def restart_a_node_while_another_is_away(self):
        def status():
            statuses = self.cluster.get("pods")["db-node-2"]["status"]["containerStatuses"]
            return next(one for one in statuses if one["name"] == "node")
        restarts = status()["restartCount"]
        lab.attempt(self.cluster.programs["kubectl"], "exec", "db-node-2", "-c", "node", "--", "sh", "-c", "kill 1")
        lab.wait_for("the restart", lambda: status()["restartCount"] > restarts, 1)
        lab.wait_for("the restarted node to be ready", lambda: status()["ready"], 1)
        self.check_dynamodb()

    def replace_disk(self):
        self.cluster.add_disk("a3", "zone-a")
        self.cluster.kubectl("delete", "statefulset", "db-node", "--cascade=orphan")
        self.cluster.kubectl("delete", "pod/db-node-1", "pvc/data-db-node-1")
        self.cluster.kubectl("wait", "pod/db-node-4", "--for=condition=Ready=false", "--timeout=2m")  # the same zone
        self.restart_a_node_while_another_is_away()
        self.helm("upgrade", "--reuse-values")
        assert self.cluster.get("pvc")["data-db-node-1"]["spec"]["volumeName"] == "a3"
        self.hexad("status", "--wait")

    def backtrack_from_a_new_admin_pod(self):
        self.cluster.kubectl("delete", "pod", "--selector=app.kubernetes.io/component=admin")
        self.cluster.kubectl("wait", "pod", "--selector=app.kubernetes.io/component=admin", "--for=condition=Ready",
                             f"--timeout={lab.TIMEOUT_S}s")
        with self.load.backtrack() as target:
            self.hexad("backtrack", "postgres", "--to", target)

    def recover_three_disks(self):
        self.add_disks("4")
        self.cluster.kubectl("delete", "statefulset", "db-node", "--cascade=orphan")
        self.cluster.kubectl("delete", *(f"{kind}db-node-{n}" for n in "123" for kind in ("pod/", "pvc/data-")))
        lab.run(self.cluster.programs["helm"], "upgrade", "db", DEPLOY / "chart", "--reuse-values",
                "--set", "recovery=true")

        def recover():
            result = lab.attempt(self.cluster.programs["kubectl"], "exec", "deploy/db-admin", "--", "hexad", "recover",
                                 "--yes")
            assert result.returncode in (0, REFUSED), result
            return result.returncode == 0 and result.stdout
        assert "--set recovery=false" in lab.wait_for("the writers to stop", recover, 5)
        self.helm("upgrade", "--reuse-values", "--set", "recovery=false")

    def restore_into_a_new_release(self):
        self.load.stop()
        self.hexad("backup", "stop", "postgres")
        lab.run(self.cluster.programs["helm"], "uninstall", "db")
        self.cluster.kubectl("delete", "pods,pvc,secrets", "--selector=app.kubernetes.io/instance=db")
        self.add_disks("56")
        self.helm("install")
        self.hexad("volume", "drop", "postgres", "--force")
        self.hexad("restore", "/archive/db", "postgres", *KEY)
        server = json.loads(self.hexad("postgres", "--json"))
        assert server["address"].endswith(f"{SERVICE}:{load.PORT}"), server
        stored = set(map(int, self.ask(server["connect"], "select id from commits").split()))
        assert stored >= {commit.id for commit in self.load.commits}
        print(f"restore_into_a_new_release: all {len(self.load.commits)} commits are present")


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
        for step in (release.install, release.delete_primary, release.connect_to_the_active_service,
                     release.serve_a_clone_with_a_replica, release.restart_nodes_and_renew, release.replace_disk,
                     release.backtrack_from_a_new_admin_pod, release.recover_three_disks):
            step()
            print(f"{step.__name__}: {release.load.check()}; {release.check_dynamodb()}", flush=True)
        release.restore_into_a_new_release()
    except Exception:
        print(cluster.logs())
        raise


if __name__ == "__main__":
    main(os.path.abspath(sys.argv[1]))
