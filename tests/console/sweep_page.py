#!/usr/bin/python3
"""A browser draws every part of a sweep's report, and asks for nothing else. cluster.write_sweep_test runs this.

  sweep_page.py REPORT.html
"""
import sys
import unittest

from harness import browser

ADDRESS = f"file://{sys.argv[1]}"
GRAPHS = ("latency", "headline", "other-faults", "acks", "fourths", "timeline", "offered-load", "recovery", "shipping")


class SweepPage(unittest.TestCase):
    def test_every_part_is_drawn(self):
        page = browser.Browser()
        self.addCleanup(page.close)
        page.open(ADDRESS, keep_tour=True)
        page.expect("#command", "hexad bench sweep")
        for graph in GRAPHS:
            self.assertRegex(page.text(f"#{graph}"), r"\d", graph)
        self.assertIn("no writes", page.text("#cells"))
        self.assertIn("zone", page.text("#ratios"))
        self.assertNotRegex(page.text("main"), "NaN|undefined|Infinity")
        self.assertEqual((page.read_errors(), page.requests()), ([], [ADDRESS]))


if __name__ == "__main__":
    unittest.main(argv=sys.argv[:1], verbosity=2)
