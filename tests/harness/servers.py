"""Finds a server's processes and waits for its restart."""
import contextlib
import os
import pathlib
import subprocess

from harness.case import PATIENCE_S, ClusterTest, main  # noqa: F401

LONG = "HEXAD_LONG" in os.environ


def first_child(pid):
    return int(pathlib.Path(f"/proc/{pid}/task/{pid}/children").read_text().split()[0])


def server_process(server):
    return first_child(first_child(server["pid"]))  # the keeper is in between


def active_supervisor(server):
    return next(one for one in server["supervisors"] if one["active"])


def port_of(server):
    return server["address"].rpartition(":")[2]


class SupervisedTest(ClusterTest):
    def server(self, volume):
        return (self.cluster.volume(volume) or {}).get("server")

    def wait_until_up(self, volume, condition=lambda server: True):
        def check():
            server = self.server(volume)
            return server and server["state"] == "up" and condition(server) and server
        return self.wait_for(f"the server of {volume}", check)

    def wait_for_restart(self, volume, old):
        return self.wait_until_up(volume, lambda server: server["pid"] != old["pid"])

    def wait_for_new_supervisors(self, volume, old, killed):
        return self.wait_until_up(volume, lambda server: len(old["supervisors"]) == len(
            [one for one in server["supervisors"] if one["pid"] not in killed]))

    def run_program(self, *words):
        result = subprocess.run(words, capture_output=True, text=True, timeout=PATIENCE_S, check=False)
        self.assertEqual(result.returncode, 0, f"{words}: {result.stdout}{result.stderr}")
        return result.stdout.strip()

    def processes(self):
        """Those that write to the cluster's logs."""
        found = []
        for pid in filter(str.isdigit, os.listdir("/proc")):
            with contextlib.suppress(OSError):  # it has exited, or is another user's
                if os.readlink(f"/proc/{pid}/fd/2").startswith(f"{self.directory.resolve()}/"):
                    found.append(pid)
        return found

    def check_down_leaves_nothing(self):
        self.assertTrue(self.processes())
        self.hexad("down")
        self.wait_for("every process to exit", lambda: not self.processes())
