#!/usr/bin/env python3
"""Backups to a bucket that ages, loses and freezes objects, with credentials that expire (docs/guides/backup.md)."""
import re
import time

from backup_case import BackupCase
from harness import main
from harness.bucket import Bucket, Reply, error
from harness.postgres import query, query_column

KEEP_S = 8


class LifecycleTest(BackupCase):
    def setUp(self):
        super().setUp()
        self.bucket = Bucket()
        self.addCleanup(self.bucket.close)
        self.use_s3(self.bucket.endpoint)

    def use_web_identity(self):
        del self.environment["AWS_ACCESS_KEY_ID"], self.environment["AWS_SECRET_ACCESS_KEY"]
        (self.scratch / "token").write_text("made-up")
        self.environment.update(AWS_WEB_IDENTITY_TOKEN_FILE="token", AWS_ROLE_ARN="arn:aws:iam::1:role/backup")

    def serve_postgres(self):
        return f"postgresql://postgres@{self.json('postgres', 'pg')['address']}/postgres"

    def store_row(self, value):
        self.insert(value)
        self.hexad("backup", "snapshot", "main", "stored")
        self.hexad("backup", "forget", "main", "stored")

    def summary(self):
        return next(line for line in self.hexad("status").splitlines() if line.startswith("Backup of"))

    def test_postgres_survives_three_expiries_of_its_objects_and_credentials(self):
        self.use_web_identity()
        self.bucket.may_delete = False
        self.bucket.session_s = 2 * KEEP_S
        server = self.serve_postgres()
        query(server, "create table t as select 0 v")
        start = "backup", "start", "pg", self.url, "--keep", f"{KEEP_S}s"
        self.assertIn("--no-delete", self.hexad(*start, code=1))
        self.bucket.lifecycle_s = 3 * KEEP_S
        self.assertIn("uses the role arn:aws:iam::1:role/backup", self.hexad(*start, "--no-delete"))
        self.hexad("backup", "snapshot", "pg", "first")
        self.bucket.requests.clear()
        rows = [0]
        for is_busy in True, False, True:
            end = time.monotonic() + self.bucket.lifecycle_s
            while time.monotonic() < end:
                if is_busy:
                    rows.append(len(rows))
                    query(server, f"insert into t values ({rows[-1]})")
                time.sleep(0.5)
            self.hexad("doctor")
        self.assertGreater(self.bucket.aged, 0)
        self.assertNotIn("DELETE", dict(self.bucket.requests))
        self.hexad("backup", "verify", "pg")
        self.hexad("backup", "stop", "pg")
        self.bucket.lifecycle_s = float("inf")

        self.replace_cluster()
        self.hexad("restore", self.url, "pg")
        self.assertEqual(query_column(self.serve_postgres(), "select v from t order by v"), rows)
        self.hexad("restore", self.url, "pg", "--at", "first", "--as", "first")

    def test_each_lost_object_is_reported_and_healed(self):
        self.insert(0)
        self.back_up("main", "--keep", "20s", "--verify", "sample")
        losses = {"/log/": "lost the log after", "/pages/": "is missing", "/key-": "there is no archive"}
        for value, (kind, report) in enumerate(losses.items(), 1):
            with self.subTest(kind):
                self.store_row(value)
                self.bucket.lose(self.bucket.names(kind)[-1])
                self.wait_for("the report", lambda report=report: report in self.hexad("logs", "runner"))
                time.sleep(1)  # the runner's report follows its log
                self.wait_for_doctor(0)
                self.assertEqual(self.restored_rows(f"copy{value}"), list(range(value + 1)))
        self.bucket.cold = re.compile("/pages/")
        self.assertIn("archival storage class", self.wait_for_doctor(1))

    def test_a_maintenance_page_stores_nothing_and_stop_says_so(self):
        self.insert(1)
        self.back_up()
        self.bucket.outage = Reply(body=b"<html>back soon</html>", etag="static")
        self.insert(2)
        self.bucket.requests.clear()
        self.wait_for("a write and its retry", lambda: [method for method, _ in self.bucket.requests].count("PUT") > 1)
        self.bucket.outage = None
        self.store_row(3)
        self.assertEqual(self.restored_rows("copy"), [1, 2, 3])
        self.bucket.outage = error(503, "SlowDown")
        self.insert(4)
        self.assertIn("may lack the last commits", self.hexad("backup", "stop", "main", code=1))

    def test_stop_fails_if_a_chunk_is_lost(self):
        self.insert(1)
        self.back_up("main", "--verify", "off")
        self.wait_for("the first listing", lambda: "no gaps" in self.summary())
        self.bucket.lose(self.bucket.names("/pages/")[0])
        self.assertIn("no complete image", self.hexad("backup", "stop", "main", code=1))

    def test_listings_that_are_out_of_date_lose_nothing(self):
        self.insert(0)
        self.back_up("main", "--keep", f"{KEEP_S}s")
        self.bucket.unlisted_s = 3
        self.insert(1)
        self.wait_for("the report", lambda: "listings are out of date" in self.hexad("logs", "runner"))
        self.bucket.unlisted_s = 0
        self.wait_for_doctor(0)
        self.assertEqual(self.restored_rows("copy"), [0, 1])

    def test_no_lifecycle_rule_is_called_safe_without_refreshes(self):
        self.back_up("main", "--keep", "40s")
        self.wait_for("a refresh", lambda: self.series()[0]["is_refreshed"])
        self.back_up("main", "--no-refresh")
        began = time.monotonic()
        self.wait_for("the next listing", lambda: not self.series()[0]["is_refreshed"])
        self.assertLess(time.monotonic() - began, 60, "the last refresh has merely grown old")

    def test_a_session_does_not_replace_a_lasting_key(self):
        self.back_up()
        self.environment.update(AWS_ACCESS_KEY_ID="operator", AWS_SESSION_TOKEN="made-up")
        self.assertIn("keeps the access key ...exad", self.hexad("backup", "start", "main", self.url, "--keep", "9d"))
        del self.environment["AWS_SESSION_TOKEN"]
        self.assertIn("...ator instead of the access key ...exad", self.hexad("backup", "start", "main", self.url))

    def test_a_restart_and_a_plan_do_not_list_a_week_of_objects(self):
        self.insert(0)
        directory = f"{self.scratch.name}/main/{self.back_up('main', '--verify', 'off')}/"
        self.wait_for("the first listing", lambda: "no gaps, verification is off" in self.summary())
        self.bucket.phantoms = [f"{directory}log/{0:016x}+{second:06}" for second in range(604_800)]
        self.hexad("kill", "runner")
        self.insert(1)
        self.bucket.requests.clear()
        self.hexad("restart", "runner")

        def requests_until_the_commit():
            stored = [method == "PUT" and "/log/" in name for method, name in self.bucket.requests]
            return any(stored) and stored.index(True) + 1
        restart = self.wait_for("the commit", requests_until_the_commit)
        self.bucket.requests.clear()
        self.hexad("restore", self.url, "main", "--dry-run")
        plan = len(self.bucket.requests)
        print(f"requests until the first commit after a restart: {restart}; for a restore's plan: {plan}")
        # The hour after the saved catalog takes three more pages (archive_maintenance_test).
        self.assertLessEqual(restart + 3, 20)
        self.assertLessEqual(plan + 3, 50)


if __name__ == "__main__":
    main()
