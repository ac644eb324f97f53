#!/usr/bin/env python3
"""MariaDB's settings, clones, backtracks and imports (docs/guides/mariadb-redis.md)."""
import re
import shlex

from engine_case import EngineCase
from harness import main
from harness.case import now

SMALL_LOG = "--innodb-log-file-size=4M"


class MariadbTest(EngineCase):
    engine = "mariadb"

    def client(self, volume):
        return ["mariadb", "--no-defaults", "--default-character-set=utf8mb4", "-h", "127.0.0.1", "-P",
                self.ports[volume], "-u", "root"]

    def query(self, volume, statements, *options, code=0):
        return self.execute(*self.client(volume), "-NB", *options, "-e", statements, code=code)

    def test_mariadb(self):
        self.serve("db", "--", SMALL_LOG, "--log-bin=bin.log")
        self.check_replication()
        self.query("db", f"create database d; create table d.t(a text) data directory '{self.outside}';"
                         "create table d.m(a int) engine=MyISAM; insert into d.t values ('Łódź 東京');"
                         "set sql_log_bin = 0; insert into d.m values (7)")
        self.hexad("kill", "db")
        self.assertIn(str(self.outside), self.refusal("db", "--", f"--innodb_undo_dir={self.outside}"))
        self.serve("db")
        self.assertEqual(self.query("db", "select *, @@sync_binlog from d.t, d.m"), "Łódź 東京\t7\t1")
        self.assertEqual(list(self.outside.iterdir()), [])
        self.check_import()
        self.check_outside_files()
        self.check_root_password()

    def check_import(self):
        source = self.scratch / "source"
        self.paste(self.documented_import({
            "mariadb -e": shlex.join(self.client("db")) + " -e",
            "systemctl stop mariadb": f"hexad mariadb db --stop; hexad run db -- cp -a mariadb/data {source}",
            "/var/lib/mysql": str(source),
            "hexad mariadb shop": f"hexad mariadb shop -- {SMALL_LOG}"}))
        self.assertIn("-u root -p\n", self.serve("shop"))
        self.assertEqual(self.query("shop", "select * from d.t", "-pSECRET"), "Łódź 東京")
        self.edit("old", "mkdir -p mariadb/data; echo 5.5.68-MariaDB >mariadb/data/mysql_upgrade_info")
        self.assertIn("MariaDB 5.5", self.refusal("old"))

    def check_outside_files(self):
        self.hexad("mariadb", "shop", "--stop")
        self.edit("shop", f"umask 022; cd mariadb/data; mv d/t.ibd {self.outside};"
                          f"printf {self.outside}/t.ibd >d/t.isl; chown --reference=d d/t.isl;"
                          f"sed -i 's,^[.],{self.outside},' bin.index;"
                          f"printf '[mysqld]\\ndatadir={self.outside}\\nmax_connections=33\\n' >my.cnf")
        for path in ("t.ibd", "bin.200001"):
            refusal = self.refusal("shop")
            self.assertIn(f"{self.outside}/{path}", refusal)
            self.paste(re.search("hexad run .*", refusal)[0])

    def check_root_password(self):
        self.assertIn("with sync-binlog=0", self.serve("shop", "--", "--skip-name-resolve", "--sync-binlog=0"))
        self.assertEqual(self.query("shop", "select @@sync_binlog", "-pSECRET"), "0")
        self.assertIn("Access denied", self.query("shop", "select 1", code=1))
        self.assertEqual(self.query("shop", "select *, @@max_connections from d.t", "-pSECRET"), "Łódź 東京\t33")
        self.query("shop", "alter user root@localhost identified by 'new'", "-pSECRET")
        self.hexad("restart", "shop")
        self.assertEqual(self.query("shop", "select current_user()", "-pnew"), "root@127.0.0.1")

    def check_replication(self):
        self.hexad("clone", "db", "replica")
        self.serve("replica", "--", "--server-id=2")
        self.query("replica", f"change master 'up' to master_host='127.0.0.1', master_port={self.ports['db']},"
                              "master_user='root', master_use_gtid=slave_pos; start all slaves")
        self.query("db", "create database r; create table r.t select 1 a")
        target = now()
        position = self.query("db", "insert into r.t values (2); select @@gtid_binlog_pos")
        self.assertEqual(self.query("replica", f"select master_gtid_wait('{position}')"), "0")
        self.hexad("clone", "replica", "dev")
        self.serve("dev")
        self.assertEqual(self.query("dev", "show all slaves status; select sum(a) from r.t"), "3")
        self.query("replica", "stop all slaves")
        for count, mode in enumerate(("slave_pos", "no"), 1):
            self.hexad("backtrack", "db", "--to", target)
            self.assertEqual(self.query("db", "insert into r.t values (10); insert into r.t values (20);"
                                              "select sum(a), @@gtid_binlog_pos from r.t"),
                             f"31\t0-1-{count * 10**12 + 2}")
            self.assertEqual(self.query("db", "show binary logs").split()[0], f"bin.{count}00001")
            self.check_replica_is_rejected(mode)

    def check_replica_is_rejected(self, mode):
        self.query("replica", f"change master 'up' to master_use_gtid={mode}; start all slaves")
        self.wait_for("error 1236", lambda: "error 1236" in self.query("replica", "show all slaves status"))
        self.assertEqual(self.query("replica", "stop all slaves; select sum(a) from r.t"), "3")


if __name__ == "__main__":
    main()
