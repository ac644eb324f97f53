"""Tests and benchmarks find tests/harness without editing Python's path, and its checks can fail."""
import os
import pathlib
import re
import sys
import unittest

from harness import attempt, check, run, wait_for

ROOT = pathlib.Path(__file__).resolve().parents[2]
PATH_EDIT = re.compile(r"\bsys\.path\b|\bfrom sys import .*\bpath\b|\bsite\.addsitedir\b")


def scripts(directory):
    for path in sorted((ROOT / directory).rglob("*")):
        if path.suffix == ".py" or (path.is_file() and not path.suffix and re.match(b"#!.*python", path.read_bytes())):
            yield path


class Harness(unittest.TestCase):
    def test_no_script_edits_the_path(self):
        found = [str(path) for path in (*scripts("tests"), *scripts("bench")) if PATH_EDIT.search(path.read_text())]
        self.assertEqual(found, [], "move the shared code to tests/harness (CONTRIBUTING.md)")

    def test_a_benchmark_finds_the_package_from_any_directory(self):
        environment = {name: value for name, value in os.environ.items() if name != "PYTHONPATH"}
        self.assertIn("usage:", run(sys.executable, ROOT / "bench/tls", "--help", cwd="/", env=environment))

    def test_an_unexpected_exit_code_fails(self):
        self.assertEqual(attempt("cat", input="read").stdout, "read")
        with self.assertRaisesRegex(AssertionError, "exited with 3, not 0:\nreason"):
            run("sh", "-c", "echo reason >&2; exit 3")
        self.assertRaises(AssertionError, check, "true", code=1)

    def test_a_wait_fails_at_its_deadline(self):
        with self.assertRaisesRegex(AssertionError, "waiting for nothing\nstate"):
            wait_for("nothing", lambda: False, interval_s=0, timeout_s=0, explain=lambda: "state")


if __name__ == "__main__":
    unittest.main()
