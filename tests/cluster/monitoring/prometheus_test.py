"""The alert rules and the dashboard, in a real Prometheus that has the configuration of docs/monitoring.md.

Three loopback addresses of a private network namespace stand for the hosts.
"""
import json
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile
import urllib.error
import urllib.parse
import urllib.request

from harness.fake_systemd import Unit
from harness.servers import PATIENCE_S, SupervisedTest, main

HERE = pathlib.Path(__file__).resolve().parent

SOURCE = HERE.parents[2]
FILES = SOURCE / "cluster-scripts/deploy/monitoring"
HOSTS = {"h1": "127.0.0.1", "h2": "127.0.0.2", "h3": "127.0.0.3"}
PROMETHEUS = "127.0.0.1:9090"
DEPEND_ON_THE_MACHINE = {"HexadDiskLow", "HexadDiskFull"}


class Rules(SupervisedTest):
    def test_unit_tests_pass_and_every_alert_is_tested_and_documented(self):
        self.run_program("promtool", "test", "rules", HERE / "alerts_test.yml")
        alerts = set(re.findall(r"alert: (\w+)", (FILES / "alerts.yml").read_text()))
        for page in (SOURCE / "docs/monitoring.md", HERE / "alerts_test.yml"):
            self.assertEqual(set(re.findall(r"\bHexad[A-Z]\w+", page.read_text())), alerts, page)


class Scraped(SupervisedTest):
    def setUp(self):
        self.program = pathlib.Path(sys.argv[1]).absolute()
        self.scratch = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="hexad-")))
        self.directory = self.scratch / "prod"
        self.units = {}
        self.hexad("init", "--hosts", ",".join(HOSTS.values()), "--serve", "redis")
        for name, host in HOSTS.items():
            self.start_host(name, host)
        self.hexad("up")
        self.hexad("status", "--wait", "--timeout", "100s")
        self.start_backup()
        self.start_mirror()
        self.start_prometheus(self.start_replica())
        self.wait_for("Prometheus", self.is_ready)

    def command(self, *words):
        return [str(word) for word in (self.program, "--dir", self.directory, *words)]

    def start_host(self, name, host):
        root = self.scratch / name
        joined = json.loads(self.hexad("join", self.directory / f"{host}.tar", "--root", root, "--json"))
        (root / "etc/default").mkdir(exist_ok=True)
        (root / "etc/default/hexad").write_text(f"LISTEN_HOST={host}\nMETRICS_HOST={host}\n")
        for unit in joined["units"]:
            self.units[f"{name} {unit}"] = Unit(unit, root, self.program.parent)
            self.addCleanup(self.units[f"{name} {unit}"].kill)

    def start_backup(self):
        key = self.scratch / "key"
        key.write_text("5a" * 32)
        (self.scratch / "h1/etc/hexad/jobs/backup-main").mkdir(parents=True)
        shutil.copy(key, self.scratch / "h1/etc/hexad/jobs/backup-main/key")
        self.hexad("backup", "start", "main", self.scratch / "archive", "--key-file", key)

    def start_mirror(self):
        west = self.scratch / "west"
        self.addCleanup(self.run_program, self.program, "--dir", west, "down", "--wipe")
        self.run_program(self.program, "--dir", west, "up", "--volume", "far")
        (self.scratch / "h1/etc/hexad/jobs/mirror-far/west").mkdir(parents=True)
        shutil.copy(west / "topology.toml", self.scratch / "h1/etc/hexad/jobs/mirror-far/west")
        self.hexad("mirror", "start", "far", "--from", west)

    def start_replica(self):
        """Only a local cluster has replicas. Returns its endpoint's metrics address."""
        west = (self.program, "--dir", self.scratch / "west")
        self.run_program(*west, "redis", "cache", "--replicas", "1")
        volumes = json.loads(self.run_program(*west, "status", "--json"))["volumes"]
        return next(volume["server"]["endpoint"]["metrics"] for volume in volumes if volume["name"] == "cache")

    def start_prometheus(self, endpoint):
        config = re.search(r"```yaml\n(.*?)```", (SOURCE / "docs/monitoring.md").read_text(), re.S)[1]
        config = re.sub(r"\bh\d\b", lambda name: HOSTS[name[0]], config)
        config = config.replace("/usr/share/hexad/monitoring", str(FILES)).replace("15s", "2s")
        scraped = {"labels": {"cluster": "prod"}, "targets": [endpoint]}
        config += f"  - {json.dumps({'job_name': 'endpoint', 'scrape_interval': '2s', 'static_configs': [scraped]})}\n"
        (self.scratch / "prometheus.yml").write_text(config + "global: {evaluation_interval: 1s}\n")
        self.addCleanup(self.enterContext(subprocess.Popen(
            ["prometheus", f"--config.file={self.scratch}/prometheus.yml", "--log.level=error",
             f"--storage.tsdb.path={self.scratch}/tsdb", f"--web.listen-address={PROMETHEUS}"])).kill)

    def api(self, path, **parameters):
        opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        url = f"http://{PROMETHEUS}/api/v1/{path}?{urllib.parse.urlencode(parameters)}"
        with opener.open(url, timeout=PATIENCE_S) as response:
            return json.load(response)["data"]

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

    def kill(self, pattern):
        for name, unit in self.units.items():
            if re.search(pattern, name):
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
        self.kill("h3 hexad-node")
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
