#!/usr/bin/env python3
"""What MariaDB keeps in a failover, and what its clones and masks leave behind."""
import mysql_family_cases
from harness import main


class MariadbSafetyTest(mysql_family_cases.MysqlFamilyTest):
    engine = "mariadb"

    def test_writes_without_an_fsync_survive_the_mount(self):
        self.serve("db", "--", "--innodb-log-file-size=4M")
        self.kill_mount_after("db", "create database d")
        self.query("db", "create table d.aria(n int) engine = Aria transactional = 0;"
                         "create table d.csv(n int not null); alter table d.csv engine = CSV")
        self.kill_mount_after("db", "insert into d.aria values (1)")
        self.assertEqual(self.query("db", "select n from d.aria"), "1")
        # The file's name has changed while the kernel knew it.
        self.kill_mount_after("db", "alter table d.csv force; insert into d.csv values (2)")
        self.assertEqual(self.query("db", "repair table d.csv; select n from d.csv").split()[-1], "2")
        self.kill_mount_after("db", "alter database d comment 'kept'")
        self.assertIn("kept", self.query("db", "show create database d"))

    def test_clones(self):
        self.serve("db", "--", "--innodb-log-file-size=4M", "--log-bin=bin")
        self.check_events_are_disabled("db", "dev", "app")
        self.query("db", "change master to master_host = '127.0.0.1', master_port = 1, master_password = 'sesame'")
        self.check_mask("db", "masked", "alter table t add system versioning; analyze table t persistent for all",
                        "select count(*) from mysql.column_stats")
        self.assertEqual(self.query("masked", "select mail from people.t for system_time all"), "masked")
        self.hexad("mariadb", "masked", "--stop")
        self.edit("masked", "cd mariadb/data; grep -q 127.0.0.1 master.info.detached;"
                            "! grep sesame *.detached && ! ls *relay-bin*")


if __name__ == "__main__":
    main()
