"""--upgrade, its failures and its undo (docs/guides/engines.md)."""
import datetime
import os
import re
import signal
import subprocess

from full_disks_test import MIB, RESERVE, SmallDiskTest
from harness import FAILED, USAGE, main, run
from harness.engines import install_or_skip, programs
from harness.servers import SupervisedTest
from printed_clients import ask


class UpgradeCase:
    engine, old, new, target = "postgres", "postgresql-15", "postgresql-18", "18"

    def create(self):
        self.served = self.json(self.engine, "db", "--bin", programs(self.old))
        ask(self.served, "CREATE SCHEMA app; CREATE TABLE app.t AS SELECT 42 n")
        self.upgrade = self.engine, "db", "--upgrade", self.target, "--bin", programs(self.new)

    def assert_runs(self, version, served=None):
        self.assertRegex(ask(served or self.served, "SELECT concat(n, ' ', version()) FROM app.t"),
                         rf"^42 (PostgreSQL )?{version.partition('-')[2]}\.")

    def kill_mount_when(self, entry, with_command=False):
        """Returns the command's output."""
        command = self.start_child(self.command(*self.upgrade), stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                                   text=True)
        next(line for line in command.stdout if line.startswith("upgrading"))
        pid = self.wait_for("the mount", lambda: self.server("db")["pid"])
        self.wait_for(entry, lambda: os.path.exists(f"/proc/{pid}/root/run/hexad/volume/{self.engine}/{entry}"))
        self.hexad("clone", "db", f"flushed-{pid}")
        if with_command:
            command.kill()
        os.kill(pid, signal.SIGKILL)
        return command.communicate()[0]

    def check_upgrade_and_undo(self):
        self.began = datetime.datetime.now(datetime.timezone.utc)
        undo = self.json(*self.upgrade)["undo_lsn"]
        self.assert_runs(self.new)
        self.check_new_version()
        self.hexad("backtrack", "db", "--to", undo)
        self.assert_runs(self.old)

    def check_new_version(self):
        self.assertIn("newer than", self.hexad(self.engine, "db", "--upgrade", "5.7", code=FAILED))


class Postgres(UpgradeCase, SupervisedTest):
    poll_interval_s = 0.05

    def check_new_version(self):
        self.assertEqual(ask(self.served, "SHOW work_mem"), "9MB")
        self.assertIn("{x}", ask(self.served, "SELECT user_name FROM pg_hba_file_rules"))
        self.check_crashes_around_the_swap()

    def check_crashes_around_the_swap(self):
        """A clone has what a crash at its time would have left. The bisection ends at the last step."""
        bounds = {"15": self.began, "18": datetime.datetime.now(datetime.timezone.utc)}
        while bounds["18"] - bounds["15"] > datetime.timedelta(milliseconds=2):
            middle = bounds["15"] + (bounds["18"] - bounds["15"]) / 2
            clone = self.json("clone", "db", "crashed", "--if-missing", "--reset", "--serve",
                              "--at", middle.isoformat())
            value, version = ask(clone, "SELECT n, current_setting('server_version') FROM app.t").split("|")
            self.assertEqual(value, "42")
            bounds[version[:2]] = middle

    def test_failures_rehearsal_and_undo(self):
        self.start()
        self.create()
        ask(self.served, "ALTER SYSTEM SET work_mem = '9MB'")
        ask(self.served, "COPY (SELECT 'host all x all reject') TO PROGRAM 'cat >>pg_hba.conf'")
        self.hexad("postgres", "db", "--upgrade", "18.1", code=USAGE)
        self.assertIn("99 is not installed", self.hexad("postgres", "db", "--upgrade", "99", code=FAILED))
        ask(self.served, "CREATE EXTENSION adminpack")  # removed in 17
        self.assertIn("$libdir/adminpack", self.hexad(*self.upgrade, code=FAILED))
        ask(self.served, "DROP EXTENSION adminpack")
        self.assertIn("starting the old version", self.kill_mount_when("upgrade/new/PG_VERSION"))
        self.assert_runs(self.old)
        self.kill_mount_when("upgrade/new/pg_upgrade_output.d", with_command=True)
        self.wait_for("doctor's advice", lambda: "was interrupted" in self.attempt("doctor").stdout)
        self.hexad("up")
        self.assert_runs(self.old)
        self.hexad("clone", "db", "rehearsal")
        self.assert_runs(self.new, self.json("postgres", "rehearsal", *self.upgrade[2:]))
        self.check_upgrade_and_undo()


class PostgresFollowers(UpgradeCase, SupervisedTest):
    def backtrack(self):
        self.hexad("backtrack", "db", "--to", "now")
        return self.archive_segment()

    def archive_segment(self):
        """Returns its timeline."""
        segment = ask(self.served, "INSERT INTO app.u VALUES (1); SELECT pg_walfile_name(pg_switch_wal())")
        self.wait_for(f"{segment} in the archive", (self.archive / segment).exists)
        self.assertEqual(ask(self.served, "SELECT failed_count FROM pg_stat_archiver"), "0")
        return int(segment[:8], 16)

    def create_archived(self):
        self.start()
        self.create()
        self.scratch.chmod(0o755)
        self.archive = self.scratch / "archive"
        self.archive.mkdir()
        self.archive.chmod(0o777)
        self.hexad("postgres", "db", "--", "--wal_level=logical", "--archive_mode=on",
                   f"--archive_command=cp -n %p {self.archive}/%f; cmp %p {self.archive}/%f")
        ask(self.served, "CREATE TABLE app.u (n int)")

    def test_an_archive_a_subscription_and_the_users_files(self):
        self.create_archived()
        self.assertEqual(self.backtrack(), 2)
        files = "log/old backup_monday pg_hba.conf.saved"
        ask(self.served, f"COPY (SELECT) TO PROGRAM 'cat; mkdir log; touch {files}'")
        ask(self.served, "CREATE SUBSCRIPTION feed CONNECTION '' PUBLICATION p WITH (connect=false, slot_name=NONE)")
        self.assertIn("subscriptions skip all rows: feed", self.hexad(*self.upgrade, code=FAILED))
        ask(self.served, "DROP SUBSCRIPTION feed")
        output = self.hexad(*self.upgrade)
        self.assertIn("the WAL archive continues with a new database system", output)
        ask(self.served, f"COPY (SELECT) TO PROGRAM 'cat; ls {files}'")
        self.assertEqual([self.archive_segment(), self.backtrack()], [2, 3])
        run(programs(self.new) / "pg_basebackup", "-d", self.served["url"], "-c", "fast", "-N",
            "-D", self.scratch / "backup")
        self.hexad("backtrack", "db", "--to", re.search(r"backtrack db --to (\d+)", output)[1])
        self.assert_runs(self.old)
        self.assertEqual(self.archive_segment(), 4)

    def test_a_short_timeline_and_unarchived_wal(self):
        self.start()
        self.create()
        ask(self.served, "SELECT pg_switch_wal()")
        self.hexad("backtrack", "db", "--to", "now")
        self.hexad("postgres", "db", "--", "--archive_mode=on")
        self.assertIn("dropped WAL files that were not archived yet", self.hexad(*self.upgrade))
        self.assertEqual(ask(self.served, "SELECT timeline_id FROM pg_control_checkpoint()"), "2")

    def test_slots_of_version_17(self):
        self.old = "postgresql-17"
        self.create_archived()
        self.assertEqual(self.backtrack(), 2)
        ask(self.served, "SELECT pg_create_physical_replication_slot('standby', true)")
        ask(self.served, "SELECT pg_create_logical_replication_slot('changes', 'test_decoding')")
        self.assertRegex(self.hexad(*self.upgrade), r"(?m)pg_upgrade does not keep: standby$")
        self.assertEqual(self.archive_segment(), 2)
        self.assertIn("app.u: INSERT", ask(self.served, "SELECT pg_logical_slot_get_changes('changes', NULL, NULL)"))
        ask(self.served, "ALTER SYSTEM SET max_slot_wal_keep_size = 0")
        ask(self.served, "SELECT pg_reload_conf()")

        def is_reported():
            self.archive_segment()
            ask(self.served, "CHECKPOINT")
            return "has lost WAL or rows of replication slot changes" in self.attempt("doctor").stdout
        self.wait_for("doctor to report the slot", is_reported)


class FullDisks(UpgradeCase, SmallDiskTest):
    def test_the_old_version_keeps_its_data(self):
        self.start_on_tmpfs(1200)
        self.create()
        self.leave_free(RESERVE + 20 * MIB)
        self.assertIn("No space left", self.hexad(*self.upgrade, code=FAILED))
        self.hexad("postgres", "db", "--use-reserve")
        self.assert_runs(self.old)


class Mariadb(UpgradeCase, SupervisedTest):
    engine, old, new, target = "mariadb", "mariadb-10.11", "mariadb-11.8", "11.8"
    poll_interval_s = 0.05

    def test_failures_and_undo(self):
        self.start()
        self.create()
        self.assertIn("backtracked", self.kill_mount_when("upgrade"))
        self.assert_runs(self.old)
        self.kill_mount_when("upgrade", with_command=True)
        undo = re.search(r"backtrack db --to (\d+)", self.hexad(self.engine, "db", code=FAILED))[1]
        self.hexad("backtrack", "db", "--to", undo)
        self.assert_runs(self.old)
        self.check_upgrade_and_undo()


class Mysql(Mariadb):
    engine, old, new, target = "mysql", "mysql-8", "mysql-9", "9.6"


if __name__ == "__main__":
    install_or_skip()
    main(private_mounts=True)
