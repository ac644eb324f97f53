"""`hexad console` on a cluster, asked as its page asks it."""
import http.client
import json
import re
import subprocess
from collections.abc import Iterator
from typing import Any

from harness.cluster import Cluster
from harness.waiting import PATIENCE_S


class Console:
    def __init__(self, cluster: Cluster, *options: str) -> None:
        words = [str(cluster.hexad), "console", *options, "--no-browser", "--dir", cluster.folder]
        self.process = subprocess.Popen(words, stdout=subprocess.PIPE, text=True)
        assert self.process.stdout
        self.address, self.host, self.token = re.findall(r"(http://(\S+)/#(\S+))", self.process.stdout.readline())[0]

    def close(self) -> int | None:
        if self.process.returncode is None:
            self.process.terminate()
            try:
                self.process.communicate(timeout=PATIENCE_S)
            finally:
                self.process.kill()
        return self.process.returncode

    def open(self, path: str, body: Any = None) -> http.client.HTTPResponse:
        """The answer to a request as the page makes it."""
        connection = http.client.HTTPConnection(self.host, timeout=PATIENCE_S)
        headers = {"Authorization": f"Bearer {self.token}", "Content-Type": "application/json", "Connection": "close"}
        connection.request("POST" if body else "GET", path, body and json.dumps(body), headers)
        return connection.getresponse()

    def ask(self, path: str, body: Any = None) -> Any:
        with self.open(path, body) as answer:
            return json.load(answer)

    def run(self, *argv: str) -> Any:
        return self.ask("/run", {"argv": argv})

    def events(self, since: int = 0) -> Iterator[tuple[str, Any]]:
        """(name, data) of each."""
        with self.open(f"/events?since={since}") as stream:
            for line in stream:
                field, _, value = line.decode().rstrip().partition(": ")
                if field == "event":
                    name = value
                elif field == "data":
                    yield name, json.loads(value)
