"""Runs each test case on a cluster of its own. Usage of a test file: NAME_test.py HEXAD [Class.test_case...]"""
import concurrent.futures
import io
import json
import os
import pathlib
import shutil
import socket
import subprocess
import sys
import time
import unittest

from harness.cluster import PATIENCE_S, Cluster

REFUSED = 3  # the exit code of a guard
CONCURRENT_CASES = 2  # they mostly wait


class ClusterTest(unittest.TestCase):
    directory_name = "cluster"
    poll_interval_s = 0.5

    def start(self, *options):
        """Creates the cluster with `up OPTIONS`. It is removed when the case ends, or this process dies."""
        self.cluster = Cluster(sys.argv[1], *options, name=self.directory_name)
        self.addCleanup(self.cluster.close)
        self.directory = pathlib.Path(self.cluster.folder)
        self.scratch = self.directory.parent

    def command(self, *words):
        return [str(word) for word in (self.cluster.hexad, "--dir", self.directory, *words)]

    def attempt(self, *words):
        """Runs a subcommand that may fail."""
        return subprocess.run(self.command(*words), stdin=subprocess.DEVNULL, capture_output=True, text=True,
                              timeout=PATIENCE_S, check=False)

    def hexad(self, *words, code=0):
        """Checks the exit code, and returns stdout followed by stderr."""
        result = self.attempt(*words)
        self.assertEqual(result.returncode, code, f"{words}: {result.stdout}{result.stderr}")
        return result.stdout + result.stderr

    def json(self, *words):
        return json.loads(self.cluster.run(*map(str, words), "--json"))

    def sql(self, statements, volume="main"):
        self.hexad("sql", volume, "-c", statements)

    def column(self, query, volume="main"):
        """Returns the integers in the query's first column."""
        return [int(next(iter(row.values()))) for row in self.json("sql", volume, "-c", query)["results"][0]]

    def status(self):
        return self.json("status")

    def node(self, name):
        return next(node for node in self.status()["nodes"] if node["id"] == name)

    def can_lose(self):
        return self.status()["can_lose"]["write"]["nodes"]

    def data(self, node):
        return self.directory / "data" / node

    def lose_disks(self, *nodes):
        for node in nodes:
            self.hexad("kill", node, "--force")
            shutil.rmtree(self.data(node))

    def mount_tmpfs(self, node, size):
        """Makes the node's directory a mount point. Requires main(private_mounts=True)."""
        self.assertIn("HEXAD_PRIVATE_MOUNTS", os.environ)
        self.data(node).mkdir(exist_ok=True)
        subprocess.run(["mount", "-t", "tmpfs", "-o", f"size={size}", "tmpfs", self.data(node)], check=True)
        self.addCleanup(subprocess.run, ["umount", "--lazy", self.data(node)], check=True)

    def reserve_port(self):
        """The kernel assigns the port to nobody else, but a server with SO_REUSEADDR can bind it."""
        holder = self.enterContext(socket.socket())
        holder.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        holder.bind(("127.0.0.1", 0))
        return holder.getsockname()[1]

    def wait_for(self, what, condition):
        """Returns the first true result of `condition`."""
        deadline = time.monotonic() + PATIENCE_S
        while not (result := condition()):
            if time.monotonic() > deadline:
                self.fail(f"timed out waiting for {what}\n{self.attempt('status').stdout}")
            time.sleep(self.poll_interval_s)
        return result

    def wait_until_healthy(self):
        self.wait_for("six healthy copies and votes", lambda: self.can_lose() == 2)


def cases_of(suite):
    return [suite] if isinstance(suite, unittest.TestCase) else [case for part in suite for case in cases_of(part)]


def run_case(case):
    output = io.StringIO()
    result = unittest.TextTestRunner(output, verbosity=2).run(case)
    print(output.getvalue(), flush=True)
    return result.wasSuccessful() and not result.skipped  # ctest would not show a skip


def enter_private_network():
    """For servers that listen on all addresses, at fixed ports. Every process ends with the pid namespace."""
    if "HEXAD_PRIVATE_NETWORK" in os.environ:
        subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
        return
    os.environ["HEXAD_PRIVATE_NETWORK"] = "1"
    user = [] if os.geteuid() == 0 else ["--map-current-user", "--keep-caps"]
    os.execvp("unshare", ["unshare", *user, "--net", "--pid", "--mount-proc", "--kill-child",
                          "sh", "-c", '"$@"; exit', "init", sys.executable, *sys.argv])  # the shell reaps orphans


def main(private_mounts=False, private_network=False):
    if len(sys.argv) < 2:
        sys.exit(__doc__)
    if private_network:
        enter_private_network()
    if private_mounts and "HEXAD_PRIVATE_MOUNTS" not in os.environ:
        os.environ["HEXAD_PRIVATE_MOUNTS"] = "1"
        as_root = [] if os.geteuid() == 0 else ["--map-root-user"]
        os.execvp("unshare", ["unshare", "--mount", *as_root, sys.executable, *sys.argv])
    loader, module, names = unittest.defaultTestLoader, sys.modules["__main__"], sys.argv[2:]
    cases = cases_of(loader.loadTestsFromNames(names, module) if names else loader.loadTestsFromModule(module))
    with concurrent.futures.ThreadPoolExecutor(CONCURRENT_CASES) as pool:
        passed = list(pool.map(run_case, cases))
    sys.exit(0 if passed and all(passed) else 1)
