#!/usr/bin/python3
"""`hexad bench ... --html FILE` on a real cluster: a browser shows each report, and asks for nothing else.

  reports_test.py BUILD/bin/hexad
"""
import os
import sys
import unittest

from harness import browser
from harness.cluster import Cluster

HEXAD = sys.argv[1] if len(sys.argv) > 1 else "build/bin/hexad"
SHORT = ("--seconds", "1", "--depth", "1")
# time-travel waits until the nodes are at rest: it is first, and only in the long form (HEXAD_LONG).
SLOW = (("time-travel", ("--log-mb", "1"), "#tables", "BACK TO FIRST COMMIT"),)
BENCHES = (*(SLOW if "HEXAD_LONG" in os.environ else ()),
           ("write", SHORT, "#chart", "MTRs a second"),
           ("scrub", (*SHORT, "--rounds", "1"), "#tables", "while the nodes scrub"),
           ("overwrites", (*SHORT, "--rounds", "1"), "#tables", "LOG WRITTEN"))


class Reports(unittest.TestCase):
    def test_each_bench_writes_a_page(self):
        cluster = Cluster(HEXAD)
        self.addCleanup(cluster.close)
        page = browser.Browser()
        self.addCleanup(page.close)
        for bench, options, part, text in BENCHES:
            with self.subTest(bench):
                file = f"{cluster.root.name}/{bench}.html"
                self.assertIn(f"report: {file}", cluster.run("bench", bench, *options, "--html", file))
                page.open(f"file://{file}", keep_tour=True)
                page.expect("#command", f"hexad bench {bench}")
                page.expect(part, text)
                self.assertEqual(bool(page.text("#chart")), part == "#chart")
                self.assertEqual((page.read_errors(), page.requests()), ([], [f"file://{file}"]))


if __name__ == "__main__":
    unittest.main(argv=sys.argv[:1], verbosity=2)
