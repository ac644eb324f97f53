"""PostgreSQL's full page writes and superuser, and doctor's checks of its WAL and pool (docs/guides/postgres.md)."""
import json
import os
import subprocess

from harness import FAILED, main, run
from harness.postgres import postgres_bin
from harness.servers import SupervisedTest
from hosted import HostedTest
from printed_clients import ask

# It ends at once, and no WAL sender takes part.
SHORT_BACKUP = "SELECT pg_backup_start('short', true); SELECT 1 FROM pg_backup_stop(false)"


class WalCases:
    """For data whose only superuser is app."""

    def import_data(self):
        self.scratch.chmod(0o755)
        source = self.scratch / "source"
        source.mkdir()
        source.chmod(0o777)
        owner = ["runuser", "-u", "postgres", "--"] if os.geteuid() == 0 else []
        run(*owner, postgres_bin() / "initdb", "-N", "-k", "-U", "app", "-A", "trust", source / "data", cwd=source)
        self.hexad("run", "postgres", "--", "sh", "-c", 'mkdir postgres && cp -a "$0" postgres/data', source / "data")

    def serve(self, *words):
        self.served = json.loads(self.attempt("--json", "postgres", *words).stdout)

    def sql(self, *statements):
        for statement in statements:
            result = ask(self.served, statement)
        return result

    def full_pages(self):
        return self.sql("SHOW full_page_writes")

    def wait_for_doctor(self, text):
        self.wait_for(f"doctor to say: {text}", lambda: text in self.attempt("doctor").stdout)

    def check_short_backup(self):
        self.assertEqual(self.full_pages(), "off")
        self.sql(SHORT_BACKUP)
        self.wait_for("full page writes", lambda: self.full_pages() == "on")
        self.hexad("restart", "postgres")
        self.assertEqual(self.full_pages(), "on")

    def check_doctor(self):
        """REQUIRES: a pool, and an archiver that fails."""
        self.sql("SELECT pg_create_physical_replication_slot('gone', true)",
                 *["SELECT pg_logical_emit_message(true, '', ''), pg_switch_wal()"] * 6, "CHECKPOINT")
        self.wait_for_doctor("MiB of WAL for replication slot gone")
        self.wait_for_doctor("does not archive its WAL")
        self.sql("ALTER SYSTEM SET max_slot_wal_keep_size = 0", "SELECT pg_reload_conf()")
        self.wait_for("a lost slot", lambda: self.sql("SELECT pg_logical_emit_message(true, '', '')", "CHECKPOINT",
                                                      "SELECT wal_status FROM pg_replication_slots") == "lost")
        self.sql("ALTER ROLE hexad_pool NOLOGIN")
        self.wait_for_doctor("the server rejects its role hexad_pool")
        self.assertIn("has lost WAL or rows of replication slot gone", self.hexad("doctor", code=FAILED))
        self.hexad("restart", "postgres")
        self.sql("SELECT pg_drop_replication_slot('gone')", "ALTER SYSTEM SET archive_command = 'true'",
                 "SELECT pg_reload_conf()")
        self.wait_for("a healthy server", lambda: "PostgreSQL on volume" not in self.attempt("doctor").stdout)


class Local(WalCases, SupervisedTest):
    def check_replicas(self):
        """They log in as app, take no pending limit, and are not a user's standbys."""
        self.serve("--replicas", "1")
        reader = {**self.served, "connect": f"psql postgresql://app@{self.served['reader_address']}/postgres"}
        self.sql("ALTER SYSTEM SET max_connections = 50", "ALTER SYSTEM SET max_locks_per_transaction = 10",
                 "ALTER SYSTEM SET work_mem = '7MB'", "SELECT pg_reload_conf()")
        settings = "SELECT pg_is_in_recovery(), current_setting('work_mem'), current_setting('max_connections')"
        self.wait_for("a new replica", lambda: self.try_ask(reader, settings) == "t|7MB|100")
        self.hexad("restart", "postgres")
        self.wait_for("the lower limit", lambda: self.try_ask(reader, settings) == "t|7MB|50")
        self.assertEqual(self.full_pages(), "off")
        self.serve("--replicas", "0")

    @staticmethod
    def try_ask(served, statement):
        try:
            return ask(served, statement)
        except AssertionError:  # the replica was replaced meanwhile
            return None

    def check_standby(self):
        """A clone has none of its parent's readers, until one streams from it."""
        clone = self.json("clone", "postgres", "copy", "--serve")
        self.assertEqual(ask(clone, "SHOW full_page_writes"), "off")
        (self.scratch / "wal").mkdir()
        self.start_child([postgres_bin() / "pg_receivewal", "-D", self.scratch / "wal",
                          "-d", clone["url"]], stderr=subprocess.DEVNULL)
        self.wait_for("full page writes", lambda: ask(clone, "SHOW full_page_writes") == "on")
        self.hexad("postgres", "copy", "--", "-c", "full_page_writes=off")
        self.assertEqual(ask(clone, "SHOW full_page_writes"), "off")
        self.hexad("postgres", "copy", "--stop")

    def check_standby_slot(self):
        clone = self.json("clone", "postgres", "slots", "--serve")
        ask(clone, "SELECT pg_create_physical_replication_slot('later')")
        self.hexad("restart", "slots")
        self.assertEqual(ask(clone, "SHOW full_page_writes"), "on")
        self.hexad("postgres", "slots", "--stop")

    def check_cron_jobs_follow_the_port(self):
        ports = "SELECT string_agg((nodeport = current_setting('port')::int)::text, ' ' ORDER BY jobid) FROM cron.job"
        self.sql("CREATE EXTENSION pg_cron", *["SELECT cron.schedule('0 0 1 1 *', 'SELECT 1')"] * 2,
                 "UPDATE cron.job SET nodename = 'elsewhere', active = false WHERE jobid = 2")
        self.assertEqual(self.sql(ports), "true true")
        self.serve("--no-pool")
        self.assertEqual(self.sql(ports), "true false")

    def test_an_imported_servers_wal(self):
        self.start()
        self.import_data()
        self.serve()
        self.assertEqual(self.sql("SELECT current_user"), "app")
        self.assertEqual({self.served["url"], self.json("postgres", "--show")["url"]},
                         {f"postgresql://app@{self.served['address']}/postgres"})
        self.check_replicas()
        self.check_short_backup()
        self.check_standby()
        self.check_standby_slot()
        self.serve("--pool", "--", "--archive_mode=on", "--archive_command=false", "--shared_preload_libraries=pg_cron")
        self.check_doctor()
        self.check_cron_jobs_follow_the_port()
        self.assertNotIn('role "postgres" does not exist', self.hexad("logs", "postgres", "-n", "10000"))


class Hosts(WalCases, HostedTest):
    engine = "postgres"

    def test_a_server_with_a_password(self):
        self.hexad("up")
        self.hexad("postgres", "--stop")
        self.hexad("run", "postgres", "--", "rm", "-r", "postgres")
        self.import_data()
        self.serve()
        self.assertEqual(self.sql("SELECT current_user"), "postgres")
        self.check_short_backup()
        self.serve("--pool", "--", "--archive_mode=on", "--archive_command=false")
        self.check_doctor()


if __name__ == "__main__":
    main(private_network=True)
