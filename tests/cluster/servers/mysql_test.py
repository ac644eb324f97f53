#!/usr/bin/env python3
"""MySQL's clones, backtracks and imports, and MariaDB's remote tables. Both need programs that are not installed."""
import re

import mysql_family_cases
from harness import main
from harness.case import now
from harness.engines import install_or_skip, mariadb_plugins, programs


class MariadbPluginsTest(mysql_family_cases.MysqlFamilyTest):
    engine = "mariadb"

    def test_remote_tables(self):
        self.serve("db", "--", "--innodb-log-file-size=4M", f"--plugin-dir={mariadb_plugins()}")
        self.query("db", "install soname 'ha_federatedx'")
        self.serve("db", "--", "--plugin-federated=FORCE", "--federated-pushdown=OFF")
        self.check_federated_tables_are_detached("db", "dev")


class MysqlTest(mysql_family_cases.MysqlFamilyTest):
    engine = "mysql"

    def create(self, volume, *options):
        self.tools = programs("mysql-8")
        return self.serve(volume, "--bin", self.tools, "--", *options)

    def test_clones(self):
        self.create("db", "--federated", "--admin-address=127.0.0.1", f"--admin-port={self.reserve_port()}")
        self.assertEqual(self.query("db", "select @@character_set_server"), "utf8mb4")
        self.query("db", f"set persist max_connections = 55, general_log_file = '{self.outside}/log'")
        self.query("db", """create database frozen; create table frozen.t select 1 n;
            create event frozen.e on schedule every 1 day starts now() + interval 1 day do do 1;
            analyze table frozen.t update histogram on n; alter schema frozen read only = 1""")
        self.check_mask("db", "masked", "analyze table t update histogram on mail with 9 buckets auto update",
                        "select count(*) from information_schema.column_statistics")
        self.assertIn("READ ONLY = 1", self.query("masked", "show create database frozen"))
        self.assertEqual(self.query("masked", "select @@admin_address, status from information_schema.events"),
                         "NULL\tDISABLED")
        self.assertEqual(self.query("masked", "select @@max_connections, @@general_log_file"), "55\tgeneral.log")
        self.hexad("mysql", "masked", "--stop")
        self.query("db", "alter schema frozen read only = 0; drop database frozen")
        self.check_federated_tables_are_detached("db", "far")
        self.hexad("mysql", "far", "--stop")
        self.check_events_are_disabled("db", "dev", "a@b")

    def test_files_outside_the_volume(self):
        self.create("db")
        for name in "innodb-directories", "innodb-doublewrite-dir":
            self.assertIn(f"{name} is {self.outside}", self.refusal("db", "--", f"--{name}={self.outside}"))
        self.hexad("mysql", "db", "--stop")
        (self.outside / "init.sql").write_text(f"create database d;\ncreate table d.t data directory '{self.outside}'"
                                               " select 7 n;\nshutdown;\n")
        self.edit("db", f"""cp -a mysql/data {self.scratch}/source; cd {self.scratch}/source; chmod a+r ../outside/*
            {self.tools}/mysqld --no-defaults --user=$(stat -c %U .) --datadir=$PWD --skip-networking --mysqlx=OFF \\
              --socket=socket --innodb-directories={self.outside} --init-file={self.outside}/init.sql""")
        table = self.outside / "d/t.ibd"
        before = table.read_bytes()
        self.edit("shop", f"mkdir mysql; cp -a {self.scratch}/source mysql/data;"
                          "echo 'backup_type = full-backuped' >mysql/data/xtrabackup_checkpoints")
        self.assertIn("xtrabackup --prepare", self.refusal("shop", "--bin", self.tools))
        self.edit("shop", "rm mysql/data/xtrabackup_checkpoints")
        refusal = self.refusal("shop", "--bin", self.tools)
        self.assertIn(f"lists {table}", refusal)
        self.paste(re.search("hexad run .*", refusal)[0])
        self.create("shop")
        self.kill_mount_after("shop", "update d.t set n = n + 1")
        self.assertEqual(self.query("shop", "select n from d.t"), "8")
        self.assertEqual(table.read_bytes(), before)
        self.check_data_of_an_older_release("db")

    def check_data_of_an_older_release(self, volume):
        self.edit(volume, "rm mysql/utf8mb4 mysql/tablespaces-checked")
        self.serve(volume)
        self.assertEqual(self.query(volume, "select @@character_set_server"), "utf8mb3")

    def test_a_backtracked_replica_applies_nothing_twice(self):
        for number, volume in enumerate(("source", "copy"), 1):
            self.create(volume, f"--server-id={number}", "--gtid-mode=ON", "--enforce-gtid-consistency=ON")
        self.query("source", "create database d; create table d.t(n int)")
        total = 0
        attach = (f"change replication source to source_host = '127.0.0.1', source_port = {self.ports['source']},"
                  "source_user = 'root', source_auto_position = 1")
        for by_gtid in 1, 0:
            self.query("copy", f"{attach}; change replication source to source_auto_position = {by_gtid}")
            total = self.replicate(total + 1)
            output = self.hexad("backtrack", "copy", "--to", now())
            attach = re.search("CHANGE REPLICATION SOURCE[^;]*", output)[0]
            self.assertIn("SOURCE_AUTO_POSITION = 1" if by_gtid else "SOURCE_LOG_POS", attach)
        self.assertRegex(attach, "SOURCE_LOG_POS = " + self.query("source", "show binary log status").split()[1])
        self.query("copy", attach)
        self.replicate(total + 1)

    def replicate(self, total):
        """Adds the row that makes this total."""
        gtids = self.query("source", "insert into d.t values (1); select @@gtid_executed")
        self.query("copy", f"start replica; do wait_for_executed_gtid_set('{gtids}')")
        self.assertEqual(self.query("copy", "select sum(n) from d.t"), str(total))
        return total


if __name__ == "__main__":
    install_or_skip("mysql-8")
    main()
