"""`hexad up --replicas`: read-only SQL from volume replicas. All cases share one cluster."""
import contextlib
import re
import signal

import psycopg2

from harness import PATIENCE_S, ClusterTest, main
from harness.metrics import scrape
from harness.postgres import ask_column

NODES = "n1,n2,n3,n4,n5,n6"


class Session:
    def __init__(self, address, database="main", **options):
        host, port = zip(*(one.split(":") for one in address.split(",")))
        self.connection = psycopg2.connect(host=",".join(host), port=",".join(port), dbname=database, user="hexad",
                                           connect_timeout=PATIENCE_S, **options)
        self.connection.autocommit = True

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.connection.close()

    def run(self, statement):
        return ask_column(self.connection, statement)


def name_of(session):
    try:
        return session.run("delete from t where false") or "writer"
    except psycopg2.errors.ReadOnlySqlTransaction as error:
        return re.search(r"replica-\d+", str(error))[0]


class SqlReplicas(ClusterTest):
    poll_interval_s = 0.05

    def volume(self):
        return self.cluster.volume()

    def replica(self, number):
        return self.volume()["replicas"][number - 1]

    def session(self, address, database="main", **options):
        session = Session(address, database, **options)
        self.addCleanup(session.connection.close)
        return session

    def on_replica(self, number, database="main"):
        return self.session(self.addresses[number - 1], database)

    def on_writer(self):
        return self.session(self.volume()["sql"])

    def wait_for_rows(self, session, query, rows):
        def has_rows():
            try:
                return session.run(query) == rows
            except psycopg2.ProgrammingError:  # the table or column has not arrived yet
                return False
            except psycopg2.errors.SerializationFailure:
                return False
        self.wait_for(f"{query} to return {rows}", has_rows)

    def assert_fails(self, session, statement, sqlstate, text):
        with self.assertRaises(psycopg2.Error, msg=statement) as caught:
            session.run(statement)
        self.assertEqual(caught.exception.pgcode, sqlstate, f"{statement}: {caught.exception}")
        self.assertIn(text, str(caught.exception))

    def wait_until_streaming(self):
        self.wait_for("all replicas to stream",
                      lambda: all(one["state"] == "streaming" for one in self.volume()["replicas"]))

    def wait_for_readers(self, *names):
        """Until the reader address leads to exactly these processes."""
        address = self.volume()["reader_address"]

        def reached():
            with contextlib.ExitStack() as stack:
                return {name_of(stack.enter_context(Session(address))) for _ in range(4)}

        def has_them():
            with contextlib.suppress(psycopg2.OperationalError):  # a withdrawal closes sessions
                return reached() == set(names)
        self.wait_for(f"the reader address to lead to {names}", has_them)

    def add_row_to_undo(self, *sessions):
        """Leaves the rows 1 and 2 in table u, in each session's cache. Returns the LSN before row 2."""
        self.sql("create table if not exists u(n int); delete from u; insert into u values (1)")
        before = self.volume()["vdl"]
        self.sql("insert into u values (2)")
        for session in sessions:
            self.wait_for_rows(session, "select n from u order by n", [1, 2])
        return before

    def assert_row_is_undone(self, session):
        """The replica may refuse at first, but its first rows must be the right ones."""
        def rows():
            with contextlib.suppress(psycopg2.errors.SerializationFailure):
                return session.run("select n from u")
        self.assertEqual(self.wait_for("rows", rows), [1])

    def test_replicas(self):
        self.start("--replicas", "2", "--standbys", "1", "--faults")
        self.addresses = [one["address"] for one in self.volume()["replicas"]]
        for name, check in vars(SqlReplicas).items():
            if name.startswith("check_"):
                print(name, flush=True)
                self.wait_until_streaming()
                check(self)

    def check_reads_and_schema_changes(self):
        self.assertEqual([(one["name"], one["az"]) for one in self.volume()["replicas"]],
                         [("replica-1", "b"), ("replica-2", "c")])
        self.sql("create table t(id int primary key, v text); insert into t values (1, 'a')")
        session = self.on_replica(1)
        self.wait_for_rows(session, "select v from t", ["a"])
        self.sql("alter table t add column w int default 7")
        self.wait_for_rows(session, "select w from t", [7])
        answer = self.json("sql", "--replica", "-c", "select pg_is_in_recovery() as r")
        self.assertEqual(answer["results"], [[{"r": "t"}]])

    def check_the_reader_address(self):
        self.wait_for_readers("replica-1", "replica-2")
        self.hexad("kill", "replica-1")
        self.wait_for_readers("replica-2")
        self.hexad("pause", "replica-2")
        self.wait_for_readers("writer")
        self.hexad("kill", "endpoint")
        self.hexad("resume", "replica-2")
        self.wait_for("doctor to report it",
                      lambda: "the replicas cannot be reached" in self.attempt("doctor").stdout)
        self.hexad("up")
        self.wait_for_readers("replica-1", "replica-2")

    def check_writes_are_refused(self):
        session, writer = self.on_replica(1), self.volume()["sql"]
        for statement in ("insert into t(id, v) values (2, 'b')", "delete from t", "create table x(a int)",
                          "create temp table x(a int)", "copy t from stdin", "pragma user_version = 5",
                          "select hexad_backtrack('1')", "select hexad_clone('c')"):
            self.assert_fails(session, statement, "25006", f"connect to the writer at {writer}")
        self.assertEqual(session.run("show transaction_read_only") + session.run("show in_hot_standby"), ["on", "on"])
        session.run("begin read write")
        self.assert_fails(session, "update t set v = 'z'", "25006", "replica-1 is a read replica")
        for wanted, addresses, is_replica in (("read-write", [self.addresses[0], writer], False),
                                              ("standby", [writer, self.addresses[0]], True),
                                              ("read-only", [writer, self.addresses[0]], True)):
            with Session(",".join(addresses), target_session_attrs=wanted) as chosen:
                self.assertEqual(chosen.run("select pg_is_in_recovery()"), [is_replica], wanted)

    def check_a_transaction_keeps_its_snapshot_through_commits_and_a_failover(self):
        self.sql("create table big(id int primary key, n int, pad text);"
                 "insert into big select i, 1, repeat('x', 500) from generate_series(1, 500) i")
        old, new = self.on_replica(1), self.on_replica(1)
        self.wait_for_rows(new, "select sum(n) from big", [500])
        old.run("begin")
        self.assertEqual(old.run("select v from t"), ["a"])  # it has not read big yet
        self.sql("update big set n = 2")
        self.wait_for_rows(new, "select sum(n) from big", [1000])
        self.assertEqual(old.run("select sum(n) from big where id <= 100"), [100])
        self.hexad("kill", "compute")
        self.wait_for("the standby to take over",
                      lambda: self.attempt("sql", "-c", "update big set n = 3").returncode == 0)
        self.wait_for_rows(new, "select sum(n) from big", [1500])
        self.assertEqual(old.run("select sum(n) from big"), [500])
        old.run("commit")
        self.assertEqual(old.run("select sum(n) from big"), [1500])
        self.hexad("up")

    def check_backtrack(self):
        session, in_transaction = self.on_replica(1), self.on_replica(2)
        writer = self.on_writer()
        for backtrack in (lambda lsn: self.hexad("backtrack", "main", "--to", lsn),
                          lambda lsn: writer.run(f"select hexad_backtrack('{lsn}')")):
            before = self.add_row_to_undo(session, in_transaction)
            in_transaction.run("begin; select n from u")
            backtrack(before)
            self.assert_row_is_undone(session)
            self.assert_fails(in_transaction, "select n from u", "40001", "RETRY")
            in_transaction.run("rollback")
            self.assert_row_is_undone(in_transaction)

    def check_a_schema_that_was_undone_is_forgotten(self):
        session, before = self.on_replica(1), self.volume()["vdl"]
        self.sql("create table first(a int); insert into first values (1)")
        self.wait_for_rows(session, "select a from first", [1])
        self.hexad("backtrack", "main", "--to", before)
        self.sql("create table second(b int); insert into second values (2)")  # the same schema version and page
        self.wait_for_rows(self.on_replica(1), "select b from second", [2])
        self.assert_fails(session, "select a from first", "42P01", "first")

    def check_backtrack_while_a_replica_is_paused(self):
        session = self.on_replica(1)
        before = self.add_row_to_undo(session)
        self.hexad("pause", "replica-1")
        self.assertEqual(self.replica(1)["problem"]["next"].split()[:3], ["hexad", "resume", "replica-1"])
        self.hexad("backtrack", "main", "--to", before)
        self.hexad("resume", "replica-1")
        self.assert_row_is_undone(session)

    def check_backtrack_while_a_replica_is_cut_off(self):
        session, writer = self.on_replica(1), self.on_writer()
        before = self.add_row_to_undo(session)
        self.hexad("cut", "replica-1", NODES)
        self.assertEqual(session.run("select n from u order by n"), [1, 2])
        writer.run(f"select hexad_backtrack('{before}')")
        self.assert_fails(session, "select n from u", "40001", "has seen the last backtrack")
        self.assertEqual(self.replica(1)["state"], "lagging")
        self.wait_for_readers("replica-2")
        self.assertIn("replica-1 serves no reads", self.attempt("doctor").stdout)
        self.wait_for("the reason in its log", lambda: "not serving volume main" in self.hexad("logs", "replica-1"))
        self.hexad("heal")
        self.assert_row_is_undone(session)

    def check_backtrack_without_a_writer(self):
        session = self.on_replica(1)
        before = self.add_row_to_undo(session)
        standby, = {"compute", "standby-1"} - {self.volume()["writer"]}
        self.hexad("kill", standby)
        self.hexad("kill", self.volume()["writer"])
        self.hexad("backtrack", "main", "--to", before)
        self.assert_row_is_undone(session)
        self.hexad("up")

    def check_an_lsn_inside_a_commit_shows_none_of_it(self):
        self.sql("create table debits(n int); create table credits(n int)")
        before = self.volume()["vdl"]
        self.sql("begin; insert into debits values (1); insert into credits values (1); commit")
        after, query = self.volume()["vdl"], "select n from debits union all select n from credits"
        self.assertGreater(after, before + 1)
        self.wait_for_rows(self.on_replica(1), query, [1, 1])
        for address in self.volume()["sql"], self.addresses[0]:
            for lsn in range(before, after + 1):
                with Session(address, f"main@{lsn}") as session:
                    self.assertEqual(session.run(query), [1, 1] if lsn == after else [])

    def check_point_in_time_read_without_a_write_quorum(self):
        before, address = self.add_row_to_undo(), self.volume()["sql"]
        self.hexad("kill", "n1,n3,n5", "--force")
        self.wait_for("the writer to notice", lambda: "read-only" in self.attempt(
            "sql", "select mode from hexad_status").stdout)
        with Session(address, f"main@{before}") as session:
            self.assertEqual(session.run("select n from u"), [1])
        self.hexad("up")

    def check_clones_and_the_past(self):
        before = self.add_row_to_undo(self.on_replica(1))
        self.assertEqual(self.on_replica(1, f"main@{before}").run("select n from u"), [1])
        self.hexad("clone", "main", "branch")
        self.sql("insert into u values (3)", "branch")
        session = self.on_replica(2, "branch")
        self.wait_for_rows(session, "select n from u order by n", [1, 2, 3])
        self.wait_for_readers("replica-1", "replica-2")
        idle = self.session(self.volume()["reader_address"])
        for _ in range(10):
            self.hexad("backtrack", "branch", "--to", self.cluster.volume("branch")["vdl"])
        self.hexad("volume", "drop", "branch", "--force")
        self.assertEqual(idle.run("select count(*) from u"), [2])  # other volumes' changes close no session
        self.assert_fails(session, "select n from u", "3D000", "branch was dropped")
        with self.assertRaisesRegex(psycopg2.OperationalError, "does not exist"):
            self.on_replica(2, "branch")

    def check_a_replica_run_by_hand_refuses_when_it_lags(self):
        sql, metrics = (f"127.0.0.1:{self.reserve_port()}" for _ in range(2))
        passwords = self.scratch / "passwords"
        passwords.touch(0o600)
        passwords.write_text("hexad:secret\n")
        # It uses the links of replica-2.
        process = self.start_child(
            ["setpriv", "--pdeathsig", "KILL", self.cluster.hexad.with_name("hexad-compute"), "--replica",
             "--topology", "faults/replica-2.toml", "--volume", "main", "--sql", sql, "--metrics", metrics,
             "--max-lag", "2s", "--password-file", passwords], cwd=self.directory)

        def metric(name):
            try:
                found = re.search(f'hexad_replica_{name}{{volume="main"}} (.*)', scrape(metrics))
            except OSError:
                return None
            return found and float(found[1])

        self.wait_for("it to serve", lambda: metric("serving") == 1)
        with self.assertRaisesRegex(psycopg2.OperationalError, "password authentication failed"):
            Session(sql, password="wrong")
        session = self.session(sql, password="secret")
        self.hexad("cut", "replica-2", "n1,n2,n3,n4")  # the two nodes that it still reaches are no quorum
        self.wait_for("it to stop serving", lambda: metric("serving") == 0)
        self.assertGreater(metric("lag_seconds"), 2)
        self.assert_fails(session, "select 1", "40001", "lags by more than 2 s")
        with self.assertRaisesRegex(psycopg2.OperationalError, "lags by more than 2 s"):
            Session(sql, password="secret")
        self.hexad("heal")
        self.sql("insert into t(id, v) values (2, 'b')")
        self.wait_for_rows(session, "select v from t where id = 2", ["b"])
        self.assertIsNotNone(metric("jumps_total"))
        process.send_signal(signal.SIGTERM)
        self.assertEqual(process.wait(PATIENCE_S), 0)

    def check_lifecycle(self):
        self.assertIn("0 to 15 replicas", self.hexad("up", "--replicas", "16", code=2))
        self.assertIn("replica-1", self.hexad("kill", "az:b", "--dry-run"))
        self.hexad("kill", "replica-2")
        self.assertEqual(self.replica(2)["state"], "down")
        self.hexad("restart", "replica-2")
        self.assertEqual(self.on_replica(2).run("select count(*) from t"), [2])
        self.hexad("down")
        self.assertRaises(psycopg2.OperationalError, self.on_replica, 1)
        self.hexad("up")
        self.assertEqual(self.on_replica(1).run("select count(*) from t"), [2])
        readers = self.volume()["reader_address"]
        self.hexad("up", "--replicas", "0")
        self.assertRaises(psycopg2.OperationalError, Session, readers)
        self.assertEqual(self.volume()["replicas"], [])
        self.assertRaises(psycopg2.OperationalError, self.on_replica, 1)
        self.assertIn("up --replicas 1", self.hexad("sql", "--replica", "-c", "select 1", code=1))


if __name__ == "__main__":
    main()
