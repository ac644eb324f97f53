"""A base class for test cases that each have a cluster of their own."""
import datetime
import os
import pathlib
import shutil
import socket
import subprocess
import sys
import unittest
from collections.abc import Callable, Sequence
from typing import Any

from harness.cluster import Cluster
from harness.commands import attempt, run
from harness.waiting import wait_for


def now() -> str:
    """As --at and --to take it."""
    return datetime.datetime.now(datetime.timezone.utc).strftime("%Y-%m-%dT%H:%M:%S.%fZ")


class ClusterTest(unittest.TestCase):
    directory_name = "cluster"
    poll_interval_s = 0.5

    def start(self, *options: object) -> None:
        """Creates the cluster with `up OPTIONS`. It is removed when the case ends, or this process dies."""
        self.cluster = Cluster(sys.argv[1], *options, name=self.directory_name)
        self.addCleanup(self.cluster.close)
        self.directory = pathlib.Path(self.cluster.folder)
        self.scratch = self.directory.parent

    def command(self, *words: object) -> list[str]:
        return [str(word) for word in (self.cluster.hexad, "--dir", self.directory, *words)]

    def attempt(self, *words: object) -> subprocess.CompletedProcess[str]:
        """Runs a subcommand that may fail."""
        return attempt(*self.command(*words))

    def hexad(self, *words: object, code: int = 0) -> str:
        """Checks the exit code, and returns stdout followed by stderr."""
        result = self.attempt(*words)
        self.assertEqual(result.returncode, code, f"{words}: {result.stdout}{result.stderr}")
        return result.stdout + result.stderr

    def json(self, *words: object) -> Any:
        return self.cluster.json(*words)

    def sql(self, statements: str, volume: str = "main") -> None:
        self.hexad("sql", volume, "-c", statements)

    def column(self, query: str, volume: str = "main") -> list[int]:
        """Returns the integers in the query's first column."""
        return [int(next(iter(row.values()))) for row in self.json("sql", volume, "-c", query)["results"][0]]

    def status(self) -> Any:
        return self.json("status")

    def node(self, name: str) -> Any:
        return next(node for node in self.status()["nodes"] if node["id"] == name)

    def can_lose(self) -> Any:
        return self.status()["can_lose"]["write"]["nodes"]

    def data(self, node: str) -> pathlib.Path:
        return self.directory / "data" / node

    def lose_disks(self, *nodes: str) -> None:
        for node in nodes:
            self.hexad("kill", node, "--force")
            shutil.rmtree(self.data(node))

    def start_child(self, command: Sequence[Any], **options: Any) -> subprocess.Popen[Any]:
        """Like Popen. The process is killed when the case ends."""
        process = self.enterContext(subprocess.Popen(command, **options))
        self.addCleanup(process.kill)
        return process

    def mount_tmpfs(self, path: pathlib.Path, size: str) -> None:
        """Requires main(private_mounts=True)."""
        self.assertIn("HEXAD_PRIVATE_MOUNTS", os.environ)
        path.mkdir(exist_ok=True)
        run("mount", "-t", "tmpfs", "-o", f"size={size}", "tmpfs", path)
        self.addCleanup(run, "umount", "--lazy", path)

    def reserve_port(self) -> int:
        """The kernel assigns the port to nobody else, but a server with SO_REUSEADDR can bind it."""
        holder = self.enterContext(socket.socket())
        holder.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        holder.bind(("127.0.0.1", 0))
        return int(holder.getsockname()[1])

    def wait_for(self, what: str, condition: Callable[[], Any]) -> Any:
        return wait_for(what, condition, self.poll_interval_s, explain=lambda: self.attempt("status").stdout)

    def wait_until_healthy(self) -> None:
        self.wait_for("six healthy copies and votes", lambda: self.can_lose() == 2)
