"""What MariaDB and MySQL must both do in a failover, a clone and a mask (docs/guides/mariadb-redis.md)."""
import os
import pathlib
import signal

from engine_case import EngineCase
from harness.servers import SupervisedTest


class MysqlFamilyTest(EngineCase, SupervisedTest):
    tools = pathlib.Path("/usr/bin")

    def query(self, volume, statements, code=0):
        return self.execute(self.tools / self.engine, "--no-defaults", "--default-character-set=utf8mb4", "-h",
                            "127.0.0.1", "-P", self.ports[volume], "-u", "root", "-NBe", statements, code=code)

    def kill_mount_after(self, volume, statements):
        server = self.wait_until_up(volume)
        self.query(volume, statements)
        os.kill(server["pid"], signal.SIGKILL)
        self.wait_for_restart(volume, server)

    def check_events_are_disabled(self, parent, clone, definer):
        """Leaves the database `ticks` in both."""
        self.query(parent, f"""create database ticks; create table ticks.t(port int); create user '{definer}'@'%';
            grant all on ticks.* to '{definer}'@'%'; set global event_scheduler = ON;
            create definer = '{definer}'@'%' event ticks.`each``s` on schedule every 1 second
              do insert into ticks.t values (@@port)""")
        self.wait_for("the event", lambda: self.query(parent, "select * from ticks.t"))
        self.hexad("clone", parent, clone)
        self.assertIn("disabled scheduled events: ticks.each`s;", self.serve(clone, "--", "--event-scheduler=ON"))
        self.query(clone, "create event ticks.own on schedule every 1 second do insert into ticks.t values (0)")
        self.wait_for("its own event", lambda: self.query(clone, "select sum(port = 0) > 1 from ticks.t") == "1")
        runs = "select count(*) from ticks.t where port = @@port"
        self.assertEqual(self.query(clone, runs), "0")
        self.assertEqual(self.query(clone, "select definer from information_schema.events where status = 'DISABLED'"),
                         f"{definer}@%")
        self.query(clone, "alter event ticks.`each``s` enable")
        self.hexad("restart", clone)
        before = self.query(clone, runs)
        self.wait_for("the enabled event", lambda: self.query(clone, runs) != before)
        self.query(parent, "drop event ticks.`each``s`")

    def check_federated_tables_are_detached(self, parent, clone):
        """The parent has the engine."""
        self.query(parent, f"""create database far; use far; create table t(n int); insert into t values (1);
            create server home foreign data wrapper mysql
              options (host '127.0.0.1', port {self.ports[parent]}, database 'far', user 'root');
            create table by_name(n int) engine = federated connection = 'home/t';
            create table by_url(n int) engine = federated
              connection = 'mysql://root@127.0.0.1:{self.ports[parent]}/far/t'""")
        script = self.scratch / "remote.sql"
        script.write_text("update far.by_url set n = 2")
        self.assertIn("FEDERATED", self.hexad("clone", parent, "refused", "--serve", "--init-sql", script, code=1))
        self.hexad("clone", parent, clone)
        output = self.serve(clone)
        for name in "far.by_name", "far.by_url", "servers home", "-- --plugin-federated=ON":
            self.assertIn(name, output)
        self.assertIn("FEDERATED", self.query(clone, "update far.by_name set n = 3", code=1))
        self.assertEqual(self.query(parent, "select n from far.t"), "1")
        self.serve(clone, "--", "--plugin-federated=ON")
        self.assertEqual(self.query(clone, "select n from far.by_url"), "1")
        # A reset keeps the option, but brings back the parent's tables.
        self.assertIn("-- --plugin-federated=FORCE", self.hexad("clone", parent, clone, "--reset", "--serve"))
        self.serve(clone)
        self.assertIn("FEDERATED", self.query(clone, "update far.by_name set n = 3", code=1))

    def check_mask(self, parent, clone, setup, statistics):
        """`setup` collects the statistics of people.t, and the query `statistics` counts them. Needs a binary log."""
        self.query(parent, f"""create database people; use people; create table t(id int primary key, mail varchar(40));
            insert into t values (1, 'real@example.org'); {setup}""")
        self.query(parent, "xa start 'x''y'; update people.t set mail = 'real@example.com'; xa end 'x''y';"
                           "xa prepare 'x''y'")
        self.assertNotEqual(self.query(parent, statistics), "0")
        script = self.scratch / "mask.sql"
        script.write_text("update people.t set mail = 'masked'")
        output = self.hexad("clone", parent, clone, "--serve", "--init-sql", script)
        for notice in "rolled back prepared XA", "deleted column statistics", "deleted the binary logs":
            self.assertIn(notice, output)
        self.serve(clone)
        self.assertEqual(self.query(clone, f"select mail from people.t; xa recover; {statistics}"), "masked\n0")
        newest = self.query(parent, "show binary logs").splitlines()[-1].split()[0]
        self.assertLess(newest, self.query(clone, "show binary logs").split()[0])
        self.query(parent, "xa commit 'x''y'")
        self.hexad(self.engine, clone, "--stop")
        self.assertEqual(self.edit(clone, f"! grep -l real@ {self.engine}/data/bin*").strip(), "")
        self.serve(clone)
