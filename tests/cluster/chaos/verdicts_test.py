"""hexad chaos fails when a database really breaks a promise, and says which."""
import harness
from harness import FAILED
from harness.chaos import ChaosTest


class Verdicts(ChaosTest):
    def violations(self, scenario, *words):
        report = self.play(scenario, *words, code=FAILED)
        self.assertFalse(report["passed"])
        self.assertTrue((self.scratch / report["logs"] / "n1.log").exists())
        return [violation["kind"] for violation in report["violations"]]

    def test_asynchronous_commits_are_lost(self):
        self.assertEqual(self.violations("workload postgres\n1s wait\n0s kill writer\n", "--", "-c",
                                         "synchronous_commit=off", "-c", "wal_writer_delay=10s"), ["lost_commit"])

    def test_a_replica_serves_stale_reads(self):
        self.assertEqual(self.violations("workload sql\n1min wait\n", "--read-replica"), ["stale_read"])

    def test_tables_without_transactions_break_the_sum(self):
        self.assertEqual(self.violations("workload mariadb\n1min wait\n", "--", "--default-storage-engine=MyISAM"),
                         ["broken_sum"])


if __name__ == "__main__":
    harness.main()
