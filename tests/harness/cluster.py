"""A real cluster in a temporary directory."""
import json
import pathlib
import subprocess
import tempfile
from typing import Any

from harness.commands import check

# Takes the cluster down when this process ends, however it does. Benchmarks also run older releases, without the flags.
GUARDIAN = """read line; exec >/dev/null 2>&1
"$0" down --wipe --ignore-protection --ignore-backup --ignore-mirror --dir "$1" || exec "$0" down --wipe --dir "$1"
"""


class Cluster:
    def __init__(self, hexad: str | pathlib.Path, *options: object, name: str = "cluster") -> None:
        self.hexad = pathlib.Path(hexad).absolute()
        self.root = tempfile.TemporaryDirectory(prefix="hexad-console-")
        self.folder = f"{self.root.name}/{name}"
        self.guardian = subprocess.Popen(["sh", "-c", GUARDIAN, self.hexad, self.folder], stdin=subprocess.PIPE,
                                         start_new_session=True)
        try:
            self.said_by_up = self.run("up", *options)
        except BaseException:
            self.close()  # otherwise the directory goes first, and the guardian finds no process to stop
            raise

    def __enter__(self) -> "Cluster":
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    def close(self) -> None:
        self.guardian.communicate()  # closes its input
        self.root.cleanup()

    def run(self, *words: object) -> str:
        return check(self.hexad, *words, "--dir", self.folder).stdout

    def json(self, *words: object) -> Any:
        return json.loads(self.run(*words, "--json"))

    def status(self) -> Any:
        return self.json("status")

    def states(self) -> dict[str, str]:
        return {node["id"]: node["state"] for node in self.status()["nodes"]}

    def volume(self, name: str = "main") -> Any:
        return next((volume for volume in self.status()["volumes"] if volume["name"] == name), None)

    def rows(self, volume: str = "main", where: str = "true") -> Any:
        query = f"select count(*) as n from visits where {where}"
        return self.json("sql", volume, "-c", query)["results"][0][0]["n"]
