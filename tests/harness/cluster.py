"""A real cluster in a temporary folder, and `hexad console` on it."""
import http.client
import json
import pathlib
import re
import subprocess
import tempfile

PATIENCE_S = 120  # the machine may be busy

# Takes the cluster down when this process ends, however it does.
GUARDIAN = 'read line; exec "$0" down --wipe --dir "$1" >/dev/null 2>&1'


class Cluster:
    def __init__(self, hexad, *options, name="cluster"):
        self.hexad = pathlib.Path(hexad).absolute()
        self.root = tempfile.TemporaryDirectory(prefix="hexad-console-")
        self.folder = f"{self.root.name}/{name}"
        self.guardian = subprocess.Popen(["sh", "-c", GUARDIAN, self.hexad, self.folder], stdin=subprocess.PIPE, start_new_session=True)
        self.said_by_up = self.run("up", *options)

    def close(self):
        self.guardian.stdin.close()
        self.guardian.wait()
        self.root.cleanup()

    def run(self, *words):
        ended = subprocess.run([self.hexad, *words, "--dir", self.folder], capture_output=True, text=True, timeout=PATIENCE_S, check=False)
        if ended.returncode != 0:
            raise AssertionError(f"hexad {' '.join(words)}: {ended.stdout}{ended.stderr}")
        return ended.stdout

    def status(self):
        return json.loads(self.run("status", "--json"))

    def states(self):
        return {node["id"]: node["state"] for node in self.status()["nodes"]}

    def volume(self, name="main"):
        return next((volume for volume in self.status()["volumes"] if volume["name"] == name), None)

    def rows(self, volume="main", where="true"):
        query = f"select count(*) as n from visits where {where}"
        return json.loads(self.run("sql", volume, "-c", query, "--json"))["results"][0][0]["n"]


class Console:
    def __init__(self, cluster, *options):
        words = [cluster.hexad, "console", *options, "--no-browser", "--dir", cluster.folder]
        self.process = subprocess.Popen(words, stdout=subprocess.PIPE, text=True)
        self.address, self.host, self.token = re.search(r"(http://(\S+)/#(\S+))", self.process.stdout.readline()).groups()

    def close(self):
        if self.process.returncode is None:
            self.process.terminate()
            try:
                self.process.communicate(timeout=PATIENCE_S)
            finally:
                self.process.kill()
        return self.process.returncode

    def open(self, path, body=None):
        """The answer to a request as the page makes it."""
        connection = http.client.HTTPConnection(self.host, timeout=PATIENCE_S)
        headers = {"Authorization": f"Bearer {self.token}", "Content-Type": "application/json", "Connection": "close"}
        connection.request("POST" if body else "GET", path, body and json.dumps(body), headers)
        return connection.getresponse()

    def ask(self, path, body=None):
        with self.open(path, body) as answer:
            return json.load(answer)

    def run(self, *argv):
        return self.ask("/run", {"argv": argv})

    def events(self, since=0):
        """(name, data) of each."""
        with self.open(f"/events?since={since}") as stream:
            for line in stream:
                field, _, value = line.decode().rstrip().partition(": ")
                if field == "event":
                    name = value
                elif field == "data":
                    yield name, json.loads(value)
