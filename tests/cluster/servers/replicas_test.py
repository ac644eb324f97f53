"""Read replicas of PostgreSQL and Redis (docs/guides/replicas.md).

With HEXAD_LONG: a 400 MB database, the commands, and the bad cases that need restarts or long waits.
"""
import contextlib
import json
import os
import re
import signal
import subprocess
import time

import psycopg2

from harness import LONG, attempt, main, run
from harness.metrics import scrape, sum_over_nodes
from harness.postgres import ask, connect, query
from harness.servers import SupervisedTest, active_supervisor, first_child, frozen, port_of

MB = 1_000_000
PASSWORD = "a 'long':pass\\word"


class ReplicaCase(SupervisedTest):
    directory_name = "my cluster"
    poll_interval_s = 0.4

    def serve(self, engine, *words):
        self.hexad(engine, "db", *words)
        volume = self.cluster.volume("db")
        self.metrics = volume["server"]["endpoint"]["metrics"]
        self.writer = int(port_of(volume["server"]))
        self.reader = int((volume["reader_address"] or ":0").rpartition(":")[2])

    def replicas(self):
        return self.cluster.volume("db")["replicas"]

    def pids(self):
        return [replica["pid"] for replica in self.replicas()]

    def wait_for_replica(self, what, condition):
        """`status` is expensive, so it runs only when the supervisor's report changes, and every two seconds."""
        asked = {}

        def check():
            report = ""
            with contextlib.suppress(FileNotFoundError):
                text = (self.directory / "servers/db/replica-1.report").read_text()
                report = re.findall('"(?:state|what)": .*', text)
            if report == asked.get("report") and time.monotonic() < asked["at"] + 2:
                return None
            asked.update(report=report, at=time.monotonic())
            return condition(replica := self.replicas()[0]) and replica
        return self.wait_for(what, check)

    def wait_for_replacement(self, old):
        return self.wait_for_replica("a new replica",
                                     lambda new: new["state"] == "streaming" and new["pid"] != old["pid"])

    def metric(self, name):
        page = scrape(self.metrics)
        return float(re.search(rf'^hexad_server_replica_{name}{{.*replica="db.1".*}} (\S+)', page, re.M)[1])

    def overlays(self):
        return sorted(path.name for path in (self.directory / "temporary").glob("db.*"))

    def supervisor_pid(self):
        return json.loads((self.directory / "pids/serve:db:replica-1.json").read_text())["pid"]

    def wait_for_result(self, statement, expected, **login):
        """On the reader address, which may close a session at any time."""
        def check():
            with contextlib.suppress(psycopg2.Error):
                return query(self.reader, f"select pg_is_in_recovery() and ({statement}) = {expected}", **login)
        self.wait_for(f"{statement} to be {expected} on a replica", check)

    def slots(self, port=None):
        return query(port or self.writer,
                     "select array(select left(slot_name, 15) from pg_replication_slots order by 1)")


class Postgres(ReplicaCase):
    def test_lifecycle(self):
        self.start()
        self.serve("postgres", "--pause-after", "1h", "--", "-c", "autovacuum=off", "-c", "work_mem=5MB")
        self.check_costs()
        self.check_changing_the_count()
        self.check_read_only()
        self.check_lag()
        self.check_crash_of_the_primary()
        self.check_backtrack()
        self.check_backtrack_by_other_means()
        if LONG:
            self.check_idle_primary()
            self.check_commands()
            self.check_clone_and_stops()
        self.hexad("volume", "drop", "db", "--force")
        self.assertEqual(self.overlays(), [])

    def received_bytes(self):
        return sum_over_nodes(self.directory, "hexad_node_received_bytes_total")

    def log_of_a_workload(self, table, replicas):
        before = self.received_bytes()
        self.serve("postgres", "--replicas", replicas)
        query(self.writer, f"create table {table}(n int, s text)",
              *(f"insert into {table} select g, md5((g + {i} * 1e4)::text) from generate_series(1, 1000) g"
                for i in range(50)),
              "checkpoint")
        if replicas:
            self.wait_for_result(f"select count(*) from {table}", 50_000)
            self.wait_for("a move of the base", lambda: self.metric("base_moves_total") > 0)
        return self.received_bytes() - before

    def check_costs(self):
        for size in (40, 400) if LONG else (40,):
            query(self.writer, f"create table big{size}(n int, s char(900))",
                  f"insert into big{size} select g, '' from generate_series(1, {size * 1000}) g")
            self.assertGreater(query(self.writer, "select pg_database_size('postgres')"), size * MB)
            self.serve("postgres", "--replicas", 1)
            self.assertEqual(query(self.reader, f"select count(*) from big{size} where pg_is_in_recovery()"),
                             size * 1000)
            reported = self.wait_for_replica("its size", lambda one: (one["local_bytes"] or 0) > MB)["local_bytes"]
            used = int(run("du", "-sB1", self.directory / "temporary/db.1").split()[0])
            print(f"a replica of {size} MB uses {used} bytes, and reports {reported}")
            self.assertLess(max(used, reported), 32 * MB)
            self.serve("postgres", "--replicas", 0)
            self.assertEqual((self.slots(), self.overlays()), ([], []))
        query(self.writer, "checkpoint")
        alone, replicated = self.log_of_a_workload("w1", 0), self.log_of_a_workload("w2", 1)
        print(f"the nodes received {alone:.0f} bytes without a replica, and {replicated:.0f} with one")
        self.assertLess(replicated, 1.05 * alone)

    def check_changing_the_count(self):
        primary, [first] = self.server("db")["pid"], self.pids()
        self.assertIn(f"readers  127.0.0.1:{self.reader}   2 replicas", self.hexad("postgres", "db", "--replicas", 2))
        with connect(self.reader) as one, connect(self.reader) as other:
            self.assertEqual({ask(session, "select inet_server_port()") for session in (one, other)},
                             {int(port_of(replica)) for replica in self.replicas()})
        self.assertEqual(self.slots(), ["hexad_replica_1", "hexad_replica_2"])
        self.hexad("doctor")
        self.serve("postgres", "--replicas", 1)
        self.assertEqual((self.server("db")["pid"], self.pids()), (primary, [first]))
        self.assertEqual((self.slots(), self.overlays()), (["hexad_replica_1"], ["db.1"]))

    def check_read_only(self):
        with connect(self.reader) as session:
            self.assertEqual(ask(session, "show work_mem"), "5MB")
            with self.assertRaisesRegex(psycopg2.Error, "could not create file .promote"):
                ask(session, "select pg_promote()")
            ask(session, "alter system set recovery_target = 'immediate'", "select pg_reload_conf()")
            with self.assertRaises(psycopg2.errors.ReadOnlySqlTransaction):
                ask(session, "insert into w1 values (0)")

    def check_lag(self):
        query(self.writer, "create table late(n int)")
        self.wait_for_result("select count(*) from late", 0)
        [old] = self.replicas()
        with connect(self.reader) as session:
            with frozen(ask(session, "select pid from pg_stat_activity where backend_type = 'startup'")):
                query(self.writer, "insert into late values (1)")
                self.wait_for_replica("its lag to grow", lambda replica: replica["lag_us"] > 2e6)
                self.assertEqual(ask(session, "select count(*) from late"), 0)
                self.assertGreater(self.metric("lag_seconds"), 2)
                with subprocess.Popen(self.command("postgres", "db", "--max-lag", "2s"), stdout=subprocess.DEVNULL,
                                      stderr=subprocess.DEVNULL) as waits:
                    lagging = self.wait_for_replica("it to leave", lambda replica: replica["state"] == "lagging")
                    waits.terminate()
                self.assertIn("has left the reader address", lagging["problem"]["what"])
                self.wait_for("the writer to take its clients", lambda: query(self.reader, "select count(*) from late"))
                with self.assertRaises(psycopg2.OperationalError):
                    ask(session, "select 1")
        self.wait_for_result("select count(*) from late", 1)
        self.serve("postgres", "--max-lag", "30s")
        self.assertEqual(self.pids(), [old["pid"]])

    def check_idle_primary(self):
        """A commit for the move would cause the next checkpoint. Only the background writer can force one."""
        def moves_without_a_commit():
            next_xid = "select pg_snapshot_xmax(pg_current_snapshot())"
            moves, xid = self.metric("base_moves_total"), query(self.writer, next_xid, "checkpoint", next_xid)
            self.wait_for("a move of the base", lambda: self.metric("base_moves_total") > moves)
            return query(self.writer, next_xid) == xid
        self.wait_for("a move without a commit", moves_without_a_commit)

    def check_crash_of_the_primary(self):
        pids = self.pids()
        query(self.writer, "create table t as select 'kept' s")
        self.wait_for_result("select count(*) from t", 1)
        with connect(self.reader) as session, frozen(ask(session, "select pid from pg_stat_wal_receiver")):
            query(self.writer, *["insert into t values ('kept')", "select pg_switch_wal()"] * 2)
            old = self.server("db")
            self.hexad("kill", "db")
            self.assertEqual(ask(session, "select count(*) from t"), 1)
            self.wait_for_restart("db", old)
            self.assertEqual(ask(session, "select count(*) from t"), 1)
        self.wait_for_result("select count(*) from t", 3)
        self.assertEqual(self.pids(), pids)

    def insert_row_to_undo(self):
        query(self.writer, "checkpoint")
        target = self.json("clone", "db", "mark")["forked_at"]
        self.hexad("volume", "drop", "mark")
        query(self.writer, "insert into t values ('undone')")
        self.wait_for_result("select count(*) from t where s = 'undone'", 1)
        return target

    def check_backtrack(self):
        target = self.insert_row_to_undo()
        with connect(self.reader) as session:
            self.assertIn("1 replica restarted", self.hexad("backtrack", "db", "--to", target))
            self.assertEqual(query(self.reader, "select count(*) from t where pg_is_in_recovery()"), 3)
            with self.assertRaises(psycopg2.OperationalError):
                ask(session, "select count(*) from t")

    def check_backtrack_by_other_means(self):
        """Without its settings, the command takes the volume for one that has no server."""
        target, [old], server = self.insert_row_to_undo(), self.replicas(), self.server("db")
        settings = self.directory / "servers/db/server.json"
        with frozen(active_supervisor(server)["pid"]):
            self.hexad("kill", "db")
            settings.rename(self.scratch / "server.json")
            self.hexad("backtrack", "db", "--to", target)
            (self.scratch / "server.json").rename(settings)
        self.wait_for_replacement(old)
        self.assertIn("because the volume was backtracked", self.hexad("logs", "db.1"))
        self.wait_for("the endpoint", lambda: self.server("db")["endpoint"]["clients"] is not None)
        self.wait_for_result("select count(*) from t", 3)

    def check_commands(self):
        primary, [old] = self.server("db")["pid"], self.replicas()
        restarts = self.metric("restarts_total")
        self.assertIn("db.1 killed", self.hexad("kill", "db.1"))
        self.assertEqual(query(self.reader, "select count(*) from t"), 3)
        old = self.wait_for_replacement(old)
        self.assertGreater(self.metric("restarts_total"), restarts)
        os.kill(self.supervisor_pid(), signal.SIGKILL)
        old = self.wait_for_replacement(old)
        self.hexad("restart", "db.1")
        self.assertNotIn(self.pids(), ([old["pid"]], [None]))
        self.assertEqual((self.server("db")["pid"], self.slots()), (primary, ["hexad_replica_1"]))
        self.hexad("kill", "db.2", code=2)

    def check_clone_and_stops(self):
        self.hexad("clone", "db", "copy")
        self.assertNotIn("slot", self.hexad("postgres", "copy"))
        self.assertEqual(self.slots(port_of(self.server("copy"))), [])
        self.hexad("postgres", "copy", "--stop")
        self.serve("postgres", "--pause-after", "1s")
        self.wait_for_replica("a pause", lambda replica: replica["state"] == "paused" and not self.overlays())
        with connect(self.writer):
            self.wait_for_result("select count(*) from t", 3)
            self.serve("postgres", "--pause-after", "never")
        self.check_down_leaves_nothing()
        self.assertEqual(self.overlays(), [])
        self.hexad("up")
        self.assertTrue(query(self.reader, "select pg_is_in_recovery()"))

    def check_bad_cases(self):
        self.start()
        self.temporary = self.directory / "temporary"
        self.mount_tmpfs(self.temporary, "96m")
        self.check_refusals()
        self.check_silent_primary_and_supervisor()
        self.check_blocked_replay()
        self.check_changed_settings()
        self.check_subtransactions()
        self.check_lost_slot_and_full_disk()
        self.check_lost_hold()
        self.check_passwords()

    if LONG:
        test_bad_cases = check_bad_cases

    def check_refusals(self):
        refusal = self.hexad("postgres", "db", "--replicas", 1, "--", "--wal-level=minimal", "--max-wal-senders=0",
                             code=1)
        self.assertIn("its wal_level is minimal", refusal)
        refusal = self.hexad("postgres", "db", "--reset", "all", "--", "--max-replication-slots=0", code=1)
        self.assertIn("-- -c max_replication_slots=10", refusal)
        self.assertIn("max_replication_slots is 0", self.hexad("doctor", code=1))
        self.serve("postgres", "--reset", "all", "--", "--archive-mode=always", "--archive-command=true",
                   "--synchronous-standby-names=absent", "--synchronous-commit=local")
        self.assertEqual(query(self.reader, "select array[current_setting('archive_mode'), "
                                            "current_setting('synchronous_standby_names')]"), ["off", ""])
        query(self.writer, "create table t(n int)")

    def check_silent_primary_and_supervisor(self):
        query(self.writer, "insert into t values (1)")
        self.serve("postgres", "--max-lag", "2s")
        [old] = self.replicas()
        server = self.server("db")
        with frozen(active_supervisor(server)["pid"]):
            self.hexad("kill", "db")
            self.wait_for_replica("it to miss its primary", lambda replica: replica["state"] == "lagging" and
                                  "the primary cannot be asked" in replica["problem"]["why"])
        self.wait_for_restart("db", server)
        self.serve("postgres", "--max-lag", "30s")
        self.assertEqual(self.pids(), [old["pid"]])

        def reads_from_primary():
            with contextlib.suppress(psycopg2.OperationalError):  # a replica that leaves loses its sessions
                return not query(self.reader, "select pg_is_in_recovery()")
        with frozen(self.supervisor_pid()):
            self.wait_for("a silent replica to leave", reads_from_primary)
            self.wait_for_replica("its status", lambda replica: replica["state"] == "down")
        self.wait_for_result("select count(*) from t", 1)

    def check_blocked_replay(self):
        with connect(self.reader) as bystander, connect(self.reader) as blocker:
            ask(blocker, "begin", "select count(*) from t")
            query(self.writer, "alter table t alter n set default 0")
            with self.assertRaisesRegex(psycopg2.Error, "conflict with recovery"):
                ask(blocker, "select pg_sleep(100)")
            self.assertTrue(ask(bystander, "select pg_is_in_recovery()"))

    def check_changed_settings(self):
        query(self.writer, "alter system set max_connections = 150")
        self.hexad("kill", "db")
        query(self.writer, "insert into t values (2)")
        self.wait_for_result("select count(*) || current_setting('max_connections') from t", "'2150'")
        old = self.wait_for_replica("it to stream", lambda replica: replica["state"] == "streaming")
        query(port_of(old), "select pg_wal_replay_pause()")
        self.wait_for_replacement(old)

    def check_subtransactions(self):
        [old] = self.replicas()
        with connect(self.writer) as session:
            ask(session, "begin", *["savepoint s; insert into t values (0)"] * 100)
            query(self.writer, "checkpoint", "alter system set work_mem = '7MB'", "select pg_reload_conf()")
            self.assertIn("over 64 subtransactions", self.hexad("postgres", "db", "--replicas", 2, code=1))
            kept = self.wait_for_replica("its explanation", lambda replica: replica["problem"])
            self.assertEqual((kept["pid"], kept["state"]), (old["pid"], "streaming"))
            self.assertIn("serves with its old settings", kept["problem"]["what"])
            ask(session, "rollback", "checkpoint")
        self.wait_for("both to open", lambda: all(not replica["problem"] for replica in self.replicas()))
        self.serve("postgres", "--replicas", 1)
        self.assertEqual((query(self.reader, "show work_mem"), self.slots()), ("7MB", ["hexad_replica_1"]))

    def check_lost_slot_and_full_disk(self):
        [old] = self.replicas()
        with frozen(query(self.reader, "select pid from pg_stat_wal_receiver")):
            query(self.writer, "select pg_terminate_backend(active_pid, 60000) from pg_replication_slots",
                  "select pg_drop_replication_slot(slot_name) from pg_replication_slots")
        self.wait_for_replacement(old)
        filler = self.temporary / "filler"
        with filler.open("wb", buffering=0) as file, contextlib.suppress(OSError):
            while True:
                file.write(bytes(MB))
        query(self.writer, "insert into t select generate_series(3, 10000)")
        self.wait_for_replica("it to fail", lambda replica: "No space left" in str(replica["problem"]))
        self.assertEqual(query(self.reader, "select count(*) from t"), 10_000)
        filler.unlink()
        self.wait_for_result("select count(*) from t", 10_000)

    def check_lost_hold(self):
        query(self.writer, "create table cold as select generate_series(1, 100000) n", "checkpoint")
        self.hexad("volume", "retain", "db", "--retention", "1s")
        self.hexad("restart", "db.1")
        [old] = self.replicas()
        self.hexad("pause", "db.1")
        for _ in range(45):  # a hold lasts for 30 s
            query(self.writer, "update cold set n = n + 1 where n % 1000 = 0",
                  "insert into cold values (0)", "checkpoint")
            time.sleep(1)
        self.hexad("resume", "db.1")
        self.wait_for_result("select sum(n) from cold", query(self.writer, "select sum(n) from cold"))
        self.wait_for_replacement(old)
        self.assertIn("no longer have its base", self.hexad("logs", "db.1"))

    def check_passwords(self):
        query(self.writer, f"alter role postgres password $${PASSWORD}$$",
              "copy (values ('host all all all scram-sha-256'), ('host replication all all scram-sha-256')) "
              "to program 'cat >pg_hba.conf'", "select pg_reload_conf()")
        down = self.wait_for_replica("it to give up", lambda replica: replica["state"] == "down")
        self.assertIn("the primary's access rules changed", self.hexad("logs", "db.1"))
        self.assertIn("rejects its login", down["problem"]["what"])
        command = down["problem"]["next"].partition("echo USER:PASSWORD | ")[2]
        subprocess.run(command, shell=True, input=f"postgres:{PASSWORD}\n", text=True, check=True)
        self.hexad("restart", "db.1")
        self.wait_for_result("select count(*) from t", 10_000, password=PASSWORD)
        with self.assertRaisesRegex(psycopg2.OperationalError, "no password supplied"):
            query(self.reader, "select 1")
        for pid in self.processes():
            with contextlib.suppress(OSError), open(f"/proc/{pid}/cmdline", encoding="utf-8") as arguments:
                self.assertNotIn("'long'", arguments.read())


class Redis(ReplicaCase):
    def redis(self, port, *words, password=PASSWORD):
        login = {"REDISCLI_AUTH": password} if password else {}
        return attempt("redis-cli", "-p", port, *words, env={**os.environ, **login}).stdout.strip()

    def wait_for_key(self, key):
        script = f"return redis.call('get', '{key}') and redis.call('info', 'replication')"
        self.wait_for(f"{key} on a replica", lambda: "role:slave" in self.redis(self.reader, "eval_ro", script, "0"))

    def test_redis(self):
        self.start()
        self.serve("redis", "--replicas", 2, "--", "--requirepass", PASSWORD, "--rename-command", "DEBUG", "secret")
        self.redis(self.writer, "set", "kept", "1")
        self.wait_for_key("kept")
        self.assertIn("NOAUTH", self.redis(self.reader, "get", "kept", password=None))
        self.assertEqual([replica["local_bytes"] for replica in self.replicas()], [None, None])
        with self.assertRaises(IndexError):
            first_child(self.pids()[0])  # it has no mount
        for command in ("replicaof no one", "slaveof no one", "config set replica-read-only no"):
            self.assertIn("unknown command", self.redis(self.reader, *command.split()))
        self.assertIn("READONLY", self.redis(self.reader, "set", "lost", "1"))

        pids = self.pids()
        self.hexad("kill", "db")
        self.redis(self.writer, "set", "later", "1")
        self.wait_for_key("later")
        self.assertEqual(self.pids(), pids)

        target = self.json("clone", "db", "mark")["forked_at"]
        self.redis(self.writer, "set", "undone", "1")
        self.wait_for_key("undone")
        self.assertEqual(self.json("backtrack", "db", "--to", target)["replicas_restarted"], 2)
        for port in self.reader, *map(port_of, self.replicas()):
            self.assertEqual(sorted(self.redis(port, "keys", "*").split()), ["kept", "later"])

        [old, _] = self.replicas()
        self.redis(self.writer, "acl", "setuser", "app", "on", ">word", "~*", "+get", "(~it's:* +strlen)")
        port = port_of(self.wait_for_replacement(old))
        self.assertEqual(self.redis(port, "--user", "app", "get", "kept", password="word"), "1")
        self.assertIn("the primary's access rules changed", self.hexad("logs", "db.1"))
        self.hexad("redis", "db", "--stop")
        self.assertEqual((self.overlays(), self.replicas()), ([], []))


if __name__ == "__main__":
    main(private_mounts=True)
