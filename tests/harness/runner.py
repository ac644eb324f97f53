"""Runs the cases of a test file. Usage: PYTHONPATH=tests NAME_test.py HEXAD [Class.test_case...]"""
import concurrent.futures
import io
import os
import subprocess
import sys
import unittest

LONG = "HEXAD_LONG" in os.environ
CONCURRENT_CASES = 2  # they mostly wait


def cases_of(suite: unittest.TestSuite | unittest.TestCase) -> list[unittest.TestCase]:
    return [suite] if isinstance(suite, unittest.TestCase) else [case for part in suite for case in cases_of(part)]


def run_case(case: unittest.TestCase) -> bool:
    output = io.StringIO()
    result = unittest.TextTestRunner(output, verbosity=2).run(case)
    print(output.getvalue(), flush=True)
    return result.wasSuccessful() and not result.skipped  # ctest would not show a skip


def enter_private_network() -> None:
    """For servers that listen on all addresses, at fixed ports. Every process ends with the pid namespace."""
    if "HEXAD_PRIVATE_NETWORK" in os.environ:
        subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
        return
    os.environ["HEXAD_PRIVATE_NETWORK"] = "1"
    user = [] if os.geteuid() == 0 else ["--map-current-user", "--keep-caps"]
    os.execvp("unshare", ["unshare", *user, "--net", "--pid", "--mount-proc", "--kill-child",
                          "sh", "-c", '"$@"; exit', "init", sys.executable, *sys.argv])  # the shell reaps orphans


def main(private_mounts: bool = False, private_network: bool = False) -> None:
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
    workers = 1 if private_network else CONCURRENT_CASES  # the cases would share its fixed ports
    with concurrent.futures.ThreadPoolExecutor(workers) as pool:
        passed = list(pool.map(run_case, cases))
    sys.exit(0 if passed and all(passed) else 1)
