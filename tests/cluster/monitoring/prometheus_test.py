"""The alert rules and the dashboard, in a real Prometheus that has the configuration of docs/guides/monitoring.md.

Three loopback addresses of a private network namespace stand for the hosts.
"""
import json
import pathlib
import re
import shutil
import urllib.error
import urllib.parse

from harness import ClusterTest, main, run
from harness.loopback import LoopbackTest
from harness.metrics import scrape

HERE = pathlib.Path(__file__).resolve().parent

SOURCE = HERE.parents[2]
FILES = SOURCE / "cluster-scripts/deploy/monitoring"
HOSTS = {"h1": "127.0.0.1", "h2": "127.0.0.2", "h3": "127.0.0.3"}
PROMETHEUS = "127.0.0.1:9090"
DEPEND_ON_THE_MACHINE = {"HexadDiskLow", "HexadDiskFull"}


class Rules(ClusterTest):
    def test_unit_tests_pass_and_every_alert_is_tested_and_documented(self):
        run("promtool", "test", "rules", HERE / "alerts_test.yml")
        alerts = set(re.findall(r"alert: (\w+)", (FILES / "alerts.yml").read_text()))
        for page in (SOURCE / "docs/guides/monitoring.md", HERE / "alerts_test.yml"):
            self.assertEqual(set(re.findall(r"\bHexad[A-Z]\w+", page.read_text())), alerts, page)


class Scraped(LoopbackTest):
    def setUp(self):
        super().setUp()
        self.hexad("init", "--hosts", ",".join(HOSTS.values()), "--serve", "redis")
        self.join(*HOSTS.values())
        self.hexad("up")
        self.hexad("status", "--wait", "--timeout", "100s")
        self.jobs = self.scratch / HOSTS["h1"] / "etc/hexad/jobs"
        self.start_backup()
        self.start_mirror()
        self.start_prometheus(self.start_replica())
        self.wait_for("Prometheus", self.is_ready)

    def start_backup(self):
        key = self.scratch / "key"
        key.write_text("5a" * 32)
        (self.jobs / "backup-main").mkdir(parents=True)
        shutil.copy(key, self.jobs / "backup-main/key")
        self.hexad("backup", "start", "main", self.scratch / "archive", "--key-file", key)

    def start_mirror(self):
        west = self.scratch / "west"
        self.addCleanup(run, self.program, "--dir", west, "down", "--wipe")
        run(self.program, "--dir", west, "up", "--volume", "far")
        (self.jobs / "mirror-far/west").mkdir(parents=True)
        shutil.copy(west / "topology.toml", self.jobs / "mirror-far/west")
        self.hexad("mirror", "start", "far", "--from", west)

    def start_replica(self):
        """Only a local cluster has replicas. Returns its endpoint's metrics address."""
        west = (self.program, "--dir", self.scratch / "west")
        run(*west, "redis", "cache", "--replicas", "1")
        volumes = json.loads(run(*west, "status", "--json"))["volumes"]
        return next(volume["server"]["endpoint"]["metrics"] for volume in volumes if volume["name"] == "cache")

    def start_prometheus(self, endpoint):
        config = re.search(r"```yaml\n(.*?)```", (SOURCE / "docs/guides/monitoring.md").read_text(), re.S)[1]
        config = re.sub(r"\bh\d\b", lambda name: HOSTS[name[0]], config)
        config = config.replace("/usr/share/hexad/monitoring", str(FILES)).replace("15s", "2s")
        scraped = {"labels": {"cluster": "prod"}, "targets": [endpoint]}
        config += f"  - {json.dumps({'job_name': 'endpoint', 'scrape_interval': '2s', 'static_configs': [scraped]})}\n"
        (self.scratch / "prometheus.yml").write_text(config + "global: {evaluation_interval: 1s}\n")
        self.start_child(
            ["prometheus", f"--config.file={self.scratch}/prometheus.yml", "--log.level=error",
             f"--storage.tsdb.path={self.scratch}/tsdb", f"--web.listen-address={PROMETHEUS}"])

    def api(self, path, **parameters):
        return json.loads(scrape(PROMETHEUS, f"api/v1/{path}?{urllib.parse.urlencode(parameters)}"))["data"]

    def query(self, expression):
        return self.api("query", query=expression)["result"]

    def is_ready(self):
        try:
            return self.query("up")
        except urllib.error.URLError:
            return False

    def expect_alerts(self, *names):
        """Pending alerts count: the unit tests check the delays."""
        def active():
            return {alert["labels"]["alertname"] for alert in self.api("alerts")["alerts"]} - DEPEND_ON_THE_MACHINE
        try:
            self.wait_for(f"the alerts {names}", lambda: active() == {f"Hexad{name}" for name in names})
        except AssertionError as error:
            self.fail(f"{error}\nactive: {active()}")

    def kill(self, text, hosts=HOSTS.values()):
        for (host, name), unit in self.units.items():
            if host in hosts and text in name:
                unit.kill()

    def check_queries_return_data(self):
        dashboard = json.loads((FILES / "dashboard.json").read_text())
        queries = [target["expr"] for panel in dashboard["panels"] for target in panel["targets"]]
        self.assertGreater(len(queries), 10)
        rules = self.api("rules")["groups"][0]["rules"]
        queries += sorted({name for rule in rules for name in re.findall(r"\bhexad_\w+", rule["query"])})
        for query in queries:
            query = query.replace("$cluster", "prod").replace("$__rate_interval", "1m")
            self.wait_for(f"data for {query}", lambda: self.query(query))
        variable = re.fullmatch(r"label_values\((.*), (\w+)\)", dashboard["templating"]["list"][1]["query"])
        self.assertEqual(self.api(f"label/{variable[2]}/values", **{"match[]": variable[1]}), ["prod"])

    def test_queries_return_data_and_failures_raise_their_alerts(self):
        self.check_queries_return_data()
        self.expect_alerts()
        self.hexad("backup", "stop", "main")  # jobs may or may not fail during the outages below
        self.hexad("volume", "drop", "far")
        self.kill("hexad-node", [HOSTS["h3"]])
        self.expect_alerts("ProcessDown", "CopiesMissing")
        self.kill("hexad-compute")
        self.expect_alerts("ProcessDown", "CopiesMissing", "NoRepairer")
        self.kill("hexad-server")
        self.expect_alerts("ProcessDown", "CopiesMissing", "NoRepairer", "ServerDown")
        self.wait_for("status --wait to agree", lambda: "redis on volume redis is down" in self.attempt(
            "status", "--wait", "--timeout", "0s").stderr)
        self.kill("hexad-node@n4")
        self.expect_alerts("ProcessDown", "CopiesMissing", "NoRepairer", "ServerDown", "NoWriteQuorum")
        for rule in self.api("rules")["groups"][0]["rules"]:
            self.assertEqual(rule["health"], "ok", rule)


if __name__ == "__main__":
    main(private_network=True)
