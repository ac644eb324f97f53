#!/usr/bin/env python3
"""PostgreSQL's settings, clones, backtracks and imports (docs/guides/postgres.md)."""
import os
import re
import shutil

from engine_case import EngineCase
from harness import main
from harness.case import now
from harness.postgres import postgres_bin

PASSWORD = "imported"


class PostgresTest(EngineCase):
    engine = "postgres"

    def psql(self, volume, *statements, code=0):
        command = ["psql", "-XAtqw", "-v", "ON_ERROR_STOP=1", self.conninfo(volume)]
        return self.execute(*command, *(f"--command={statement}" for statement in statements), code=code)

    def conninfo(self, volume):
        return f"host=127.0.0.1 port={self.ports[volume]} user=postgres dbname=postgres password={PASSWORD}"

    def show(self, volume, *names):
        return self.psql(volume, "select " + ", ".join(f"current_setting('{name}')" for name in names)).split("|")

    def wait_for_result(self, volume, query, expected):
        self.wait_for(f"{query} to return {expected} in {volume}", lambda: self.psql(volume, query) == expected)

    def server_directory(self, name):
        path = self.scratch / name
        path.mkdir(mode=0o700)
        if os.geteuid() == 0:
            shutil.chown(path, "postgres", "postgres")
        return path

    def shell(self, script, code=0):
        """Debian's tools see only clusters in the scratch directory."""
        return self.paste(f"export PG_CLUSTER_CONF_ROOT={self.scratch}/etc\n{script}", code=code)

    def test_postgres(self):
        self.concurrently(self.check_settings_and_archive, self.check_import_and_replication)

    def check_settings_and_archive(self):
        archive = self.server_directory("archive")
        self.shell("umask 077; PGDATESTYLE=German hexad postgres db -- -c work_mem=5MB -c archive_mode=on")
        self.serve("db")
        self.assertEqual(self.show("db", "datestyle", "full_page_writes"), ["ISO, MDY", "on"])
        self.psql("db", f"alter system set archive_command = 'cp -n %p {archive}/%f; cmp %p {archive}/%f'")
        self.check_settings()
        error = self.psql("db", f"create tablespace t location '{self.server_directory('refused')}'", code=1)
        self.assertIn("Operation not permitted", error)
        self.check_backtracks(archive)
        self.check_clone_settings()

    def check_settings(self):
        changes = ("full_page_writes = off", "max_wal_size = '4GB'", "work_mem = '6MB'", "fsync = off",
                   "lock_timeout = '1h'")
        self.psql("db", *(f"alter system set {change}" for change in changes))
        self.assertIn("max_wal_size", self.hexad("postgres", "db", "--", "-c", "max_wal_size=much", code=1))
        self.assertIn("with fsync=off", self.serve("db", "--", "--lock-timeout=2h", "--shared-preload-libraries="))
        self.assertEqual(self.show("db", "archive_mode", *(change.split()[0] for change in changes)),
                         ["on", "off", "4GB", "6MB", "off", "2h"])
        self.assertIn("already serves", self.serve("db", "--", "--lock-timeout=2h"))
        self.psql("db", "alter system reset fsync", "alter system set lock_timeout = '3h'")
        self.serve("db", "--", "--lock-timeout=2h")
        self.assertEqual(self.show("db", "fsync", "lock_timeout", "work_mem"), ["on", "2h", "6MB"])

    def archive_row(self, value):
        segment = self.psql("db", f"insert into t values ({value})", "select pg_walfile_name(pg_switch_wal())")
        self.wait_for_result("db", "select last_archived_wal, failed_count from pg_stat_archiver", f"{segment}|0")
        return int(segment[:8], 16)

    def check_backtracks(self, archive):
        self.psql("db", "select pg_create_physical_replication_slot('s')", "create table t as select 0 a")
        target = now()
        self.assertEqual(self.archive_row(1), 1)
        for timeline in (2, 3):
            self.hexad("backtrack", "db", "--to", target)
            self.assertEqual(self.archive_row(timeline), timeline)
            self.assertEqual(self.psql("db", "select sum(a) from t"), str(timeline))
            self.assertEqual(self.psql("db", "select count(*) from pg_replication_slots"), "0")
        self.assertEqual(sorted(file.name for file in archive.glob("*.*")), ["00000002.history", "00000003.history"])
        self.serve("db", "--reset", "lock_timeout")
        self.assertEqual(self.show("db", "lock_timeout"), ["0"])
        self.assertEqual(self.archive_row(4), 3)

    def check_clone_settings(self):
        self.psql("db", "alter system set synchronous_standby_names = 'replica'")
        self.hexad("clone", "db", "dev")
        self.serve("dev")
        self.assertEqual(self.show("dev", "archive_mode", "work_mem"), ["off", "6MB"])
        self.psql("dev", "drop table t", "alter system set archive_mode = on")
        self.psql("dev", "alter system set shared_preload_libraries = 'missing'")
        self.assertIn("-- -c NAME=VALUE", self.hexad("restart", "dev", code=1))
        self.serve("dev", "--", "--shared-preload-libraries=")
        self.assertEqual(self.show("dev", "archive_mode", "archive_command", "fsync"), ["on", "", "on"])

    def check_import_and_replication(self):
        self.import_debian_cluster()
        self.hexad("run", "sub", "--", "pg_basebackup", "-d", self.conninfo("postgres"), "-c", "fast", "-N", "-R",
                   "-D", "postgres/data")
        self.serve("sub")
        self.psql("postgres", "insert into t values (2)")
        self.wait_for_result("sub", "select sum(a) from t", "3")
        self.assertEqual(self.psql("sub", "select pg_promote()"), "t")
        self.check_subscriptions()

    def import_debian_cluster(self):
        version = postgres_bin().parent.name
        old, space = self.server_directory("old"), self.server_directory("space")
        etc = self.server_directory("etc")
        self.ports["old"] = self.reserve_port()
        (old / "password").write_text(PASSWORD)
        (old / "password").chmod(0o644)
        self.shell(f"pg_createcluster {version} imported -d {old}/data -s {old} -l {old}/log -p {self.ports['old']}"
                   f" --start-conf manual --locale C.UTF-8 -o wal_level=logical -o external_pid_file={old}/pid"
                   f" -- -N --wal-segsize=1 -U postgres --pwfile {old}/password")
        control = f"pg_ctlcluster {version} imported"
        self.addCleanup(self.shell, f"[ ! -e {old}/data/postmaster.pid ] || {control} stop")
        self.shell(f"{control} start")
        self.psql("old", "update pg_database set datistemplate = false",  # two thirds fewer files to copy
                  "drop database template0", "drop database template1")
        self.psql("old", f"create tablespace s location '{space}'", "create table t tablespace s as select 1 a")

        script = self.documented_import({r"pg_ctlcluster \d+ main": control,
                                         r"/var/lib/postgresql/\d+/main": f"{old}/data",
                                         r"/etc/postgresql/\d+/main": f"{etc}/{version}/imported"})
        self.assertNotIn("main", script.replace(str(self.scratch), ""), "it must not touch the machine's own cluster")
        refusal = self.shell(script, code=1)
        self.assertIn(f"{space}, which is outside volume postgres", refusal)
        self.shell(re.search(r"hexad run .*", refusal)[0])
        self.assertIn("keeps its accounts and passwords", self.serve("postgres"))
        for directory in (old, space, etc):
            shutil.rmtree(directory)
        self.assertEqual(self.psql("postgres", "select a from t"), "1")
        self.assertEqual(self.show("postgres", "full_page_writes", "listen_addresses"), ["on", "127.0.0.1"])
        methods = self.psql("postgres", "select distinct auth_method from pg_hba_file_rules where type = 'host'")
        self.assertEqual(methods, "scram-sha-256")
        self.psql("postgres", "alter table t set tablespace pg_default", "drop tablespace s")

    def check_subscriptions(self):
        self.psql("postgres", "create publication p for table t")
        self.psql("sub", f"create subscription s connection '{self.conninfo('postgres')}' publication p"
                         " with (copy_data = false)")
        target = now()
        self.hexad("clone", "sub", "copy")
        self.hexad("postgres", "sub", "--stop")
        self.serve("copy")
        self.psql("postgres", "insert into t values (4)")
        self.assertEqual(self.psql("copy", "select subenabled from pg_subscription", "drop subscription s"), "f")
        self.serve("sub")
        self.wait_for_result("sub", "select sum(a) from t", "7")
        self.hexad("backtrack", "sub", "--to", target)
        self.assertEqual(self.psql("sub", "select subenabled, subslotname from pg_subscription"), "f|s")


if __name__ == "__main__":
    main()
