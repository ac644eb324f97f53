#!/usr/bin/env python3
"""The release number is the same wherever it appears, and the build finds its commit."""
import pathlib
import re
import shutil
import subprocess
import tempfile
import unittest

ROOT = pathlib.Path(__file__).resolve().parents[2]


def first_match(pattern, name):
    return re.search(pattern, (ROOT / name).read_text(), re.M)[1]


class Version(unittest.TestCase):
    def setUp(self):
        self.directory = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))

    def run_here(self, *command):
        return subprocess.run(command, cwd=self.directory, check=True, capture_output=True, text=True).stdout.strip()

    def commit_of(self, source):
        self.run_here("cmake", f"-DSOURCE={source}", "-DOUTPUT=commit.cc", "-P", source / "cmake/WriteCommit.cmake")
        return re.search(r'return "(.*)"', (self.directory / "commit.cc").read_text())[1]

    def test_the_changelog_and_the_chart_have_the_projects_number(self):
        number = first_match(r"^project\(hexad VERSION (\S+)", "CMakeLists.txt")
        self.assertEqual(first_match(r"^## (\S+): ", "CHANGELOG.md"), number)
        self.assertEqual(first_match(r"^version: (\S+)", "cluster-scripts/deploy/chart/Chart.yaml"), number)

    def test_the_commit_of_a_checkout_an_archive_and_a_copy(self):
        (self.directory / "cmake").mkdir()
        for name in ("cmake/WriteCommit.cmake", ".gitattributes"):
            shutil.copy(ROOT / name, self.directory / name)
        self.run_here("git", "init")
        self.run_here("git", "add", ".")
        self.run_here("git", "-c", "user.name=test", "-c", "user.email=test@localhost", "commit", "--no-gpg-sign",
                      "-m", "first")
        head = self.run_here("git", "rev-parse", "HEAD")
        self.assertEqual(self.commit_of(self.directory), head[:8])

        self.run_here("sh", "-c", "git archive --prefix=archive/ HEAD | tar -x")
        self.assertEqual(self.commit_of(self.directory / "archive"), head[:7])

        shutil.copytree(self.directory / "cmake", self.directory / "copy/cmake")
        self.assertEqual(self.commit_of(self.directory / "copy"), "unknown")

        (self.directory / ".gitattributes").write_text("")
        self.assertEqual(self.commit_of(self.directory), head[:8] + "-dirty")


if __name__ == "__main__":
    unittest.main()
