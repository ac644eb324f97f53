#!/usr/bin/env python3
"""Each check in cluster-scripts must fail for a planted violation."""
import os
import pathlib
import subprocess
import sys
import tempfile
import unittest

SCRIPTS = pathlib.Path(__file__).resolve().parents[2] / "cluster-scripts"
UNTYPED = "def twice(number):\n    return 2 * number\n"


class Checks(unittest.TestCase):
    def setUp(self):
        self.directory = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))

    def run_here(self, *command, exit_code=0, **environment):
        done = subprocess.run(command, cwd=self.directory, env={**os.environ, **environment}, text=True,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT, timeout=240)
        self.assertEqual(done.returncode, exit_code, done.stdout)
        return done.stdout

    def write(self, name, text):
        (self.directory / name).parent.mkdir(exist_ok=True)
        (self.directory / name).write_text(text)

    def test_lint_checks_only_new_scripts(self):
        self.write("old.py", "import os\n")
        self.run_here("git", "init")
        self.run_here("git", "add", ".")
        self.run_here("git", "-c", "user.name=test", "-c", "user.email=test@localhost", "commit", "--no-gpg-sign",
                      "-m", "old")
        self.run_here("git", "mv", "old.py", "moved.py")
        self.write("tests/untyped.py", UNTYPED)
        planted = {"SC2086": ("a script", "#!/bin/bash\nrm $1\n"),
                   "F401": ("tests/unused.py", "import sys\n"),
                   "no-untyped-def": ("tool", "#!/usr/bin/env python3\n" + UNTYPED),
                   "no-undef": ("cli/page.js", "document.title = misspelt?.name;\n")}
        for name, text in planted.values():
            self.write(name, text)
        output = self.run_here(SCRIPTS / "lint", "HEAD", exit_code=1)
        for finding in planted:
            self.assertIn(finding, output)
        self.assertIn("1 new scripts passed lint, 4 failed", output)

    def test_install_lists_the_packages_on_another_distribution(self):
        self.write("os-release", 'PRETTY_NAME="Fedora Linux 41"\nID=fedora\nVERSION_ID=41\n')
        fedora = {"HEXAD_OS_RELEASE": str(self.directory / "os-release"), "HEXAD_SKIP_INSTALL": ""}
        output = self.run_here(SCRIPTS / "install", exit_code=1, **fedora)
        self.assertRegex(output, r"(?s)\nlibrocksdb-dev +# hot log.*this is Fedora Linux 41.*HEXAD_SKIP_INSTALL=1")
        self.assertNotIn("shellcheck", output)
        self.assertIn("shellcheck", self.run_here(SCRIPTS / "install", "--test", "--dry-run", **fedora))
        fedora["HEXAD_SKIP_INSTALL"] = "1"
        self.assertIn("nothing is installed", self.run_here(SCRIPTS / "install", **fedora))

    def test_cmake_refuses_a_rocksdb_that_hides_damage(self):
        check = SCRIPTS.parent / "cmake/HexadRocksDbVersion.cmake"
        for version in ("7.8.3", "8.5.2", "9.10.0"):
            self.run_here("cmake", f"-DRocksDB_VERSION={version}", "-P", check)
        for version in ("7.7.8", "8.0.0", "8.5.1"):
            self.assertIn(version, self.run_here("cmake", f"-DRocksDB_VERSION={version}", "-P", check, exit_code=1))

    def report(self, output, exit_code=0):
        """ctest's report on one test that prints `output`."""
        self.write("output", output)
        self.write("CTestTestfile.cmake", f'add_test(one sh -c "cat output && exit {exit_code}")\n'
                                          "set_tests_properties(one PROPERTIES SKIP_RETURN_CODE 77)\n")
        self.run_here("ctest", "--output-junit", "report.xml")
        return "report.xml"

    def test_a_skipped_case_is_listed_and_fails_only_in_ci(self):
        report = self.report("a.cc:1: Skipped\nno redis\n[  SKIPPED ] A.B (0 ms)\n[  SKIPPED ] A.B\n")
        self.assertEqual(self.run_here(SCRIPTS / "skips", report, CI=""),
                         "Skipped: 1, of which unexpected: 1\n  UNEXPECTED one A.B: no redis\n")
        self.run_here(SCRIPTS / "skips", report, CI="true", exit_code=1)

    def test_a_skipped_program_fails_in_ci(self):
        output = self.run_here(SCRIPTS / "skips", self.report("no FUSE\n", 77), CI="true", exit_code=1)
        self.assertIn("one (all): no FUSE", output)

    def test_an_expected_skip_is_listed_and_passes_in_ci(self):
        report = self.report("a.cc:1: Skipped\nlong\n[  SKIPPED ] MountTest.HoldsAMillionFiles (0 ms)\n")
        self.assertIn("HoldsAMillionFiles: long", self.run_here(SCRIPTS / "skips", report, CI="true"))

    def test_cpu_time_counts_a_detached_process(self):
        self.write("spin.py", "import os, time\nprint(os.getpid())\nwhile time.process_time() < 1: pass\n")
        detach = 'pid=$(setsid -f "$0" spin.py); tail --pid "$pid" -f /dev/null; exit 3'
        output = self.run_here(SCRIPTS / "cpu-time", "-", "spin", "sh", "-c", detach, sys.executable, exit_code=3)
        self.assertRegex(output, r"^spin FAILED \d+ [1-9]")


if __name__ == "__main__":
    unittest.main()
