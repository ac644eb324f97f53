"""Finds a server's processes and waits for its restart."""
import contextlib
import os
import pathlib
import signal
from collections.abc import Callable, Iterator
from typing import Any

from harness.case import ClusterTest


@contextlib.contextmanager
def frozen(pid: int) -> Iterator[None]:
    os.kill(pid, signal.SIGSTOP)
    try:
        yield
    finally:
        with contextlib.suppress(ProcessLookupError):
            os.kill(pid, signal.SIGCONT)


def first_child(pid: int) -> int:
    return int(pathlib.Path(f"/proc/{pid}/task/{pid}/children").read_text().split()[0])


def server_process(server: Any) -> int:
    return first_child(first_child(server["pid"]))  # the keeper is in between


def active_supervisor(server: Any) -> Any:
    return next(one for one in server["supervisors"] if one["active"])


def port_of(server: Any) -> str:
    return str(server["address"]).rpartition(":")[2]


class SupervisedTest(ClusterTest):
    def server(self, volume: str) -> Any:
        return (self.cluster.volume(volume) or {}).get("server")

    def wait_until_up(self, volume: str, condition: Callable[[Any], Any] = lambda server: True) -> Any:
        def check() -> Any:
            server = self.server(volume)
            return server and server["state"] == "up" and condition(server) and server
        return self.wait_for(f"the server of {volume}", check)

    def wait_for_restart(self, volume: str, old: Any) -> Any:
        return self.wait_until_up(volume, lambda server: server["pid"] != old["pid"])

    def wait_for_new_supervisors(self, volume: str, old: Any, killed: list[int]) -> Any:
        return self.wait_until_up(volume, lambda server: len(old["supervisors"]) == len(
            [one for one in server["supervisors"] if one["pid"] not in killed]))

    def processes(self) -> list[str]:
        """Those that write to the cluster's logs."""
        found = []
        for pid in filter(str.isdigit, os.listdir("/proc")):
            with contextlib.suppress(OSError):  # it has exited, or is another user's
                if os.readlink(f"/proc/{pid}/fd/2").startswith(f"{self.directory.resolve()}/"):
                    found.append(pid)
        return found

    def check_down_leaves_nothing(self) -> None:
        self.assertTrue(self.processes())
        self.hexad("down")
        self.wait_for("every process to exit", lambda: not self.processes())
