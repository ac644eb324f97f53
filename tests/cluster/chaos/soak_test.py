"""Every workload of hexad chaos passes under faults.

By default each kind of fault occurs once. HEXAD_LONG adds 30 minutes of random faults for PostgreSQL and 5 for each
other workload; HEXAD_SOAK_SECONDS sets another duration, and HEXAD_SEED selects the faults.
"""
import os
import unittest

import harness
from harness import FAILED, LONG, PATIENCE_S
from harness.chaos import ChaosTest
from harness.engines import programs

SECONDS = int(os.environ.get("HEXAD_SOAK_SECONDS", 1800 if LONG else 0))
SEED = os.environ.get("HEXAD_SEED", "1")
HAS_LOOP_DISKS = harness.attempt("sh", "-c", "mkfs.ext4 -V && losetup -f && unshare --mount true").returncode == 0
POWER_CUTS = ["--power-cuts"] if HAS_LOOP_DISKS else []
FAILOVERS = """
2s kill az:a
5s pause writer
2s kill az:c,n1; kill writer
"""


class Soak(ChaosTest):
    def soak(self, workload, scenario, seconds=SECONDS // 6, options=()):
        reports = [self.play(f"workload {workload}\n{scenario}", *options)]
        if seconds:
            reports.append(self.chaos("--workload", workload, "--seed", SEED, "--seconds", seconds, *POWER_CUTS,
                                      *options, timeout=seconds + 10 * PATIENCE_S))
        for report in reports:
            self.assertGreater(report["commits"], 100)
            self.assertTrue(report["outages"])

    def test_pages(self):
        self.soak("pages", """
            2s disk fail az:a; pause writer
            3s disk full az:b,n1
            2s swap-disk az:c; kill writer
            2s wipe n2
            2s slow n1,n3 --net 5ms --jitter 5ms --bandwidth 1MB/s
            3s cut writer n1,n2,n3 --one-way
            """)

    @unittest.skipUnless(HAS_LOOP_DISKS, "needs root")
    def test_power_cuts(self):
        for workload in "pages", "postgres":  # a server has its own mount namespace
            self.soak(workload, "5s wait\n2s power-cut az:a,az:b,az:c", seconds=0)

    def test_random_faults_are_saved_and_replayed(self):
        first = self.chaos("--seed", SEED, "--seconds", "15s")
        again = self.chaos("--scenario", first["scenario"])
        self.assertEqual(*([episode["faults"] for episode in report["episodes"]] for report in (first, again)))

    def test_postgres(self):
        self.soak("postgres", FAILOVERS + """
            2s kill n3
            5s cut az:b
            1s kill writer --twice
            1s kill server
            3s pause server
            1s kill supervisor
            3s pause supervisor; kill server
            """, SECONDS)

    def test_sql(self):
        self.soak("sql", FAILOVERS)

    def test_mariadb(self):
        self.soak("mariadb", FAILOVERS)

    def test_redis(self):
        self.soak("redis", FAILOVERS)

    def test_dynamodb(self):
        self.soak("dynamodb", FAILOVERS)

    def test_a_dynamodb_replica_shows_stale_reads(self):
        report = self.play("workload dynamodb\n1min wait\n", "--read-replica", code=FAILED)
        self.assertEqual([one["kind"] for one in report["violations"]], ["stale_read"])

    def test_shards(self):
        self.soak("shards", FAILOVERS)

    def test_mysql(self):
        self.soak("mysql", FAILOVERS, options=("--bin", programs("mysql-9")))

    def test_a_command_that_hangs_is_killed(self):
        report = self.play("workload sql\n1s wait\n", "--run", "sleep 1000", code=FAILED)
        self.assertIn("was killed", report["violations"][0]["what"])


if __name__ == "__main__":
    harness.main()
