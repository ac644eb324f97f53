#!/usr/bin/python3
"""chart_test.py HEXAD: renders the Helm chart without a Kubernetes cluster."""
import base64
import contextlib
import json
import os
import pathlib
import re
import sys
import tempfile
import tomllib
import unittest

import yaml

import conda_tools
from harness import attempt, wait_for
from harness.cluster import Cluster

CHART = pathlib.Path(__file__).resolve().parents[2] / "cluster-scripts/deploy/chart"
ZONES = [{"name": zone, "storageClass": f"zone-{zone}"} for zone in ("b", "123", "no")]  # YAML's number and boolean
SERVER = {"engine": "postgres", "volume": "shop", "port": 5432, "replicas": 2}
VALUES = {"image": "hexad.test/hexad:1", "zones": ZONES,
          "servers": [SERVER, {"engine": "redis", "volume": "true", "port": 6379, "replicas": 1}]}
HOSTILE = ['a"b', "a'b", "a b", "a\nkind: Secret", "a\n", "$(id)", "a;b", "a,b=c", "{{ .Values }}", "-a", "a" * 600]


class Chart(unittest.TestCase):
    def helm(self, *words, **values):
        return attempt(HELM, *words, CHART, "--kube-version=1.34.0", "--values=-", input=json.dumps(VALUES | values))

    def render(self, **values):
        result = self.helm("template", "db", **values)
        self.assertEqual(result.returncode, 0, result.stderr)
        return {(item["kind"], item["metadata"]["name"]): item for item in yaml.safe_load_all(result.stdout) if item}

    def assert_refused(self, cause, *words, **values):
        result = self.helm("template", *(words or ["db"]), **values)
        self.assertNotEqual(result.returncode, 0, values)
        self.assertIn(cause, result.stderr)

    def test_lint(self):
        result = self.helm("lint", "--strict", generateSecrets=False)
        self.assertEqual(result.returncode, 0, result.stdout)

    def test_the_cluster_file_and_certificates_fit_hexad(self):
        objects = self.render()
        command = objects["Deployment", "db-admin"]["spec"]["template"]["spec"]["containers"][0]["command"]
        with tempfile.TemporaryDirectory() as directory:
            result = attempt(HEXAD, "init", "--dir", f"{directory}/admin", *command[4:])
            self.assertEqual(result.returncode, 0, result.stderr)
            self.assertEqual(tomllib.loads(objects["ConfigMap", "db-cluster"]["data"]["topology.toml"]),
                             tomllib.loads(pathlib.Path(directory, "admin/topology.toml").read_text()))
            for role, name in {"node": "node.hexad", "compute": "compute.hexad", "writer": "mount.hexad",
                               "server": "db-shop-1.db-shop.default.svc.cluster.local"}.items():
                for file, text in objects["Secret", f"db-{role}-tls"]["data"].items():
                    pathlib.Path(directory, file).write_bytes(base64.b64decode(text))
                result = attempt("openssl", "verify", "-CAfile", f"{directory}/ca.crt", "-verify_hostname", name,
                                 f"{directory}/tls.crt")
                self.assertEqual(result.returncode, 0, result.stderr)

    def test_dynamodb(self):
        self.assertNotIn("dynamodb", json.dumps(self.render()["StatefulSet", "db-node"]))
        objects = self.render(dynamodb={"volumes": ["carts", "dynamodb"]})
        pod = objects["StatefulSet", "db-node"]["spec"]["template"]
        self.assertEqual(objects["Service", "db-dynamodb"]["spec"]["selector"], pod["metadata"]["labels"])
        self.assertIn("--volume carts,dynamodb --dynamodb :8000", pod["spec"]["containers"][1]["command"][2])
        with tempfile.TemporaryDirectory() as directory:
            for file, text in objects["Secret", "db-dynamodb-tls"]["data"].items():
                pathlib.Path(directory, file).write_bytes(base64.b64decode(text))
            for name in "db-dynamodb", "db-node-2.db-node.default.svc.cluster.local":
                result = attempt("openssl", "verify", "-CAfile", f"{directory}/ca.crt", "-verify_hostname", name,
                                 f"{directory}/tls.crt")
                self.assertEqual(result.returncode, 0, result.stderr)
        self.assert_refused("volume shop is listed twice", dynamodb={"volumes": ["shop"]})
        self.assert_refused("dynamodb", dynamodb={"volumes": ["a;b"]})

    def test_what_users_edit_is_in_no_manifest(self):
        """A rollback applies the manifest, and runs no hook of an install or upgrade."""
        hooks = {name: item["metadata"].get("annotations", {}).get("helm.sh/hook")
                 for (kind, name), item in self.render(dynamodb={"volumes": ["carts"]}).items() if kind == "Secret"}
        self.assertEqual({name: events for name, events in hooks.items() if events},
                         dict.fromkeys(["db-client", "db-dynamodb-keys"], "pre-install,pre-upgrade"))

    def test_readiness_alone_guards_services_and_rollouts(self):
        for values, port in ({}, 7400), ({"dynamodb": {"volumes": ["carts"]}}, 8000):
            specs = {name: item["spec"] for (kind, name), item in self.render(generateSecrets=False, **values).items()
                     if kind == "StatefulSet"}
            self.assertNotIn("minReadySeconds", str(specs))
            probes = {name: [one["readinessProbe"] for one in spec["template"]["spec"]["containers"]]
                      for name, spec in specs.items()}
            self.assertEqual(probes["db-node"][1]["tcpSocket"], {"port": port})
            self.assertGreater(probes["db-shop"][0]["successThreshold"], 1)

    def test_only_a_rollout_waits_for_an_absent_node(self):
        node, compute = self.render(generateSecrets=False)["StatefulSet", "db-node"]["spec"]["template"]["spec"][
            "containers"]
        cluster = self.enterContext(contextlib.closing(Cluster(HEXAD)))
        disk = self.enterContext(tempfile.TemporaryDirectory())

        def passes(script, revision=""):
            for in_pod, here in {"/data/": f"{disk}/", "/cluster/": f"{cluster.folder}/", " --tls /tls": ""}.items():
                script = script.replace(in_pod, here)
            path = f"{pathlib.Path(HEXAD).resolve().parent}:{os.environ['PATH']}"
            variables = {"PATH": path, "NUMBER": "1", "REVISION": revision}
            return attempt("sh", "-ec", script, env=os.environ | variables).returncode == 0
        startup, readiness = (node[probe]["exec"]["command"][2] for probe in ("startupProbe", "readinessProbe"))
        wait_for("the first start", lambda: passes(startup, "db-node-a"))
        cluster.run("kill", "n3")
        self.assertTrue(passes(startup, "db-node-a"))
        wait_for("the pod to be ready", lambda: passes(readiness))
        self.assertTrue(passes(re.search(r"timeout 60 .*?done'", compute["command"][2], re.S)[0]))
        for _ in range(2):  # a failure records nothing
            self.assertFalse(passes(startup.replace("20s", "0s"), "db-node-b"))
        cluster.run("restart", "n3")
        wait_for("the rollout to continue", lambda: passes(startup, "db-node-b"))

    def test_only_its_role_excuses_a_dynamodb_volume_that_is_not_served(self):
        pod = self.render(generateSecrets=False)["Deployment", "db-admin"]["spec"]["template"]["spec"]
        [function] = (line for line in pod["containers"][0]["command"][2].splitlines() if line.startswith("serves()"))
        east, west = (self.enterContext(contextlib.closing(Cluster(HEXAD, name=name))) for name in ("east", "west"))

        def serves(cluster, volume):
            path = f"{pathlib.Path(HEXAD).resolve().parent}:{os.environ['PATH']}"
            return attempt("sh", "-ec", f"{function}\nserves {volume}",
                           env=os.environ | {"HEXAD_DIR": str(cluster.folder), "PATH": path})
        self.assertEqual(serves(east, "shop").returncode, 0)
        west.run("mirror", "start", "shop", "--from", east.folder)
        self.assertEqual(serves(west, "shop").returncode, 0)
        west.run("mirror", "promote", "shop", "--force")
        self.assertEqual(serves(east, "shop").returncode, 0)
        refused = serves(east, "main")
        self.assertIn("cannot hold DynamoDB tables", refused.stderr)
        self.assertNotEqual(refused.returncode, 0)

    def test_free_text_stays_text(self):
        annotations = {f"note{number}": text for number, text in enumerate(HOSTILE)}
        objects = self.render(nodeAnnotations=annotations, generateSecrets=False)
        self.assertEqual(objects["StatefulSet", "db-node"]["spec"]["template"]["metadata"]["annotations"], annotations)
        self.assertNotIn("Secret", [kind for kind, _ in objects])

    def test_names_with_metacharacters_are_refused(self):
        for text in HOSTILE:
            with self.subTest(text[:20]):
                result = self.helm("template", "db", image=text, storage=text, clusterDomain=text,
                                   imagePullSecrets=[text], servers=[SERVER | {"engine": text, "volume": text}],
                                   zones=[{"name": text, "storageClass": text}, *ZONES[1:]])
                self.assertNotEqual(result.returncode, 0)
                for field in ("image", "storage", "clusterDomain", "imagePullSecrets.0", "engine", "volume", "name",
                              "storageClass"):
                    self.assertRegex(result.stderr, field + "'?:")

    def test_cache_sizes_reach_the_server(self):
        def command(**sizes):
            server = self.render(servers=[SERVER | sizes], generateSecrets=False)["StatefulSet", "db-shop"]
            return " ".join(server["spec"]["template"]["spec"]["containers"][0]["command"])
        self.assertNotIn("--cache", command())
        self.assertIn(" --cache 2GiB --cache-disk 0 --listen ", command(cache="2GiB", cacheDisk="0"))
        self.assert_refused("cacheDisk", servers=[SERVER | {"cacheDisk": "1GiB, --force"}])

    def test_placement_reaches_every_pod(self):
        def pods(**values):
            objects = self.render(generateSecrets=False, **values)
            return [item["spec"]["template"] for (kind, _), item in objects.items()
                    if kind in ("StatefulSet", "Deployment")]
        placement = {"nodeSelector": {"disk": HOSTILE[3]}, "tolerations": [{"operator": "Exists"}],
                     "affinity": {"nodeAffinity": {}}, "priorityClassName": "123"}
        plain, placed = pods(), pods(**placement, podLabels={"team": "no", "app.kubernetes.io/name": "other"})
        self.assertEqual(len(placed), 6)
        for before, after in zip(plain, placed):
            self.assertEqual(after["spec"], before["spec"] | placement)
            self.assertEqual(after["metadata"]["labels"], before["metadata"]["labels"] | {"team": "no"})
        self.assertEqual(pods(podLabels=None, **dict.fromkeys(placement)), plain)  # as with --reuse-values

    def test_only_the_runners_and_the_administrator_get_a_backups_key(self):
        objects = self.render(generateSecrets=False, jobs={"secrets": {"backup-shop": "123", "mirror-shop/east": "no"}})

        def holders(secret):
            return {name for (kind, name), item in objects.items() if kind in ("StatefulSet", "Deployment")
                    for volume in item["spec"]["template"]["spec"]["volumes"]
                    if volume.get("secret", {}).get("secretName") == secret}
        self.assertEqual(holders("123"), {"db-runner", "db-admin"})
        self.assertEqual(holders("no"), {"db-runner", "db-admin", "db-shop", "db-clones"})
        self.assertNotEqual(self.helm("template", "db", jobs={"secrets": {"backup-a/../x": "key"}}).returncode, 0)

    def test_a_recovery_stops_the_writers_and_restarts_no_node(self):
        before, after = (self.render(generateSecrets=False, jobs={"secrets": {"backup-shop": "key"}}, recovery=value)
                         for value in (False, True))
        for kept in (("StatefulSet", "db-node"), ("Deployment", "db-admin")):
            self.assertEqual(after.pop(kept), before[kept])
        self.assertEqual([item["spec"]["replicas"] for (kind, _), item in after.items() if kind == "StatefulSet"],
                         [0] * 4)

    def test_the_values_of_the_last_release_need_no_new_image(self):
        objects = self.render(generateSecrets=False, **dict.fromkeys(["activeService", "clones", "jobs", "recovery"]))
        self.assertEqual({name for kind, name in objects if kind == "StatefulSet"}, {"db-node", "db-shop", "db-true"})
        self.assertNotIn("--forward-port", str(objects))

    def test_conflicts_are_refused(self):
        self.assert_refused("zones", zones=ZONES[:2])
        self.assert_refused("zone b is listed twice", zones=[ZONES[0], *ZONES[:2]])
        self.assert_refused("volume shop is listed twice", servers=[SERVER, SERVER | {"port": 5433}])
        self.assert_refused("port 5432 is listed twice", servers=[SERVER, SERVER | {"volume": "other"}])
        self.assert_refused("reserved", servers=[SERVER | {"volume": "node"}])
        self.assert_refused("reserved", servers=[SERVER | {"port": 7410}])
        self.assert_refused("release name", "my.db")
        self.assert_refused("namespace", "db", "--namespace=a$(id)")
        self.assert_refused("db-ca is missing", "db", "--is-upgrade")


if __name__ == "__main__":
    HEXAD = sys.argv.pop(1)
    try:
        HELM = conda_tools.find({"helm": "kubernetes-helm"})["helm"]
    except conda_tools.Unavailable as error:
        print(f"chart_test.py: Skipped\n{error}\n[  SKIPPED ] Chart.NeedsHelm (0 ms)")  # for cluster-scripts/skips
        sys.exit(0)
    unittest.main()
