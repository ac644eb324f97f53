"""A time means what was visible then, for every command (docs/guides/time-travel.md)."""
import harness
from harness import FAILED
from harness.case import now
from harness.postgres import query
from harness.servers import port_of


class PointInTimeTest(harness.ClusterTest):
    def setUp(self) -> None:
        self.start()

    def rows(self, volume: str = "main") -> list[int]:
        return self.column("select n from t order by n", volume)

    def make_history(self, volume: str) -> list[tuple[str, list[int]]]:
        """Backtracks, undoes and backtracks again. Returns a time after each step, and its rows."""
        moments = []

        def note() -> str:
            moments.append((now(), self.rows(volume)))
            return moments[-1][0]

        def insert(n: int) -> str:
            self.sql(f"insert into t values ({n})", volume)
            return note()

        first = insert(1)
        insert(2)
        insert(3)
        undo = self.json("backtrack", volume, "--to", first)["newest_invisible"]
        note()
        fourth = insert(4)
        self.hexad("backtrack", volume, "--to", undo)
        note()
        self.hexad("backtrack", volume, "--to", fourth)
        note()
        self.assertEqual([rows for _, rows in moments], [[1], [1, 2], [1, 2, 3], [1], [1, 4], [1, 2, 3], [1, 4]])
        return moments

    def check_clones(self, volume: str, moments: list[tuple[str, list[int]]]) -> None:
        for index, (time, rows) in enumerate(moments):
            name = f"{volume}-at-{index}"
            planned = self.json("clone", volume, name, "--at", time, "--dry-run")["forked_at"]
            self.assertEqual(self.json("clone", volume, name, "--at", time)["forked_at"], planned)
            self.assertEqual(self.rows(name), rows, time)
            self.assertEqual(self.column(f"select hexad_lsn_at('{time}')", volume), [planned])

    def test_after_backtracks_and_undos(self) -> None:
        self.sql("create table t(n int)")
        self.hexad("clone", "main", "dev")
        self.check_clones("dev", self.make_history("dev"))
        moments = self.make_history("main")
        self.hexad("restart", "compute")
        self.check_clones("main", moments)

        hidden, visible = moments[1][0], moments[3][0]
        for words in ("sql", "main", "-c", "select 1"), ("page", "main", "0"), ("run", "main"):
            command = ("--", "true") if words[0] == "run" else ()
            self.assertIn("clone it to read it", self.hexad(*words, "--at", hidden, *command, code=FAILED))
        self.assertEqual(self.json("sql", "main", "--at", visible, "-c", "select n from t")["results"], [[{"n": 1}]])
        self.sql(f"select hexad_clone('by-sql', '{hidden}')")
        self.assertEqual(self.rows("by-sql"), [1, 2])
        self.assertIn("would return to", self.hexad("backtrack", "main", "--to", hidden, "--dry-run"))
        self.sql(f"select hexad_backtrack('{hidden}')")
        self.assertEqual(self.rows(), [1, 2])

        self.hexad("kill", "compute", "--force")  # so the command itself opens the volume
        self.hexad("backtrack", "main", "--to", moments[4][0])
        after = now()
        self.hexad("up")
        self.assertEqual(self.rows(), [1, 4])
        self.hexad("clone", "main", "last", "--at", after)
        self.assertEqual(self.rows("last"), [1, 4])

    def test_a_backup_that_sees_a_backtrack_late_knows_its_time(self) -> None:
        archive = (self.scratch / "archive", "--key-file", self.scratch / "key")
        self.sql("create table t(n int)")
        self.hexad("backup", "start", "main", *archive)
        self.sql("insert into t values (1)")
        first = now()
        self.sql("insert into t values (2)")
        self.hexad("pause", "runner")
        self.hexad("backtrack", "main", "--to", first)
        after = now()
        self.hexad("resume", "runner")
        self.wait_for("the image after the backtrack", lambda: sum(
            "image at LSN" in line for line in self.hexad("logs", "runner").splitlines()) >= 2)
        self.sql("insert into t values (3)")
        self.hexad("backup", "stop", "main")
        self.hexad("restore", archive[0], "main", "--as", "back", "--at", after, *archive[1:])
        self.assertEqual(self.rows("back"), [1])

    def test_a_read_point_is_a_commit_without_a_write_quorum(self) -> None:
        self.sql("create table a(n int); create table b(n int); insert into a values (100); insert into b values (0)")
        [first] = self.column("select hexad_lsn_at('now')")
        self.sql("begin; update a set n = 0; update b set n = 100; commit")
        [last] = self.column("select hexad_lsn_at('now')")
        self.assertGreater(last, first + 1)
        address = self.cluster.volume()["sql"]
        self.hexad("kill", "az:a,n3", "--force")
        self.attempt("restart", "compute")

        def read(lsn: int) -> str:
            return harness.attempt("psql", "-XAt", f"postgresql://{address}/main@{lsn}", "-c",
                                   "select a.n, b.n from a, b").stdout.strip()
        self.wait_for("the read-only volume", lambda: read(last) == "0|100")
        self.assertEqual({read(lsn) for lsn in range(first, last)}, {"100|0"})

    def test_stopping_a_server_does_not_expire_the_target(self) -> None:
        server = port_of(self.json("postgres"))
        query(server, "create table t(n int)", "alter system set bgwriter_lru_maxpages = 0",
              "select pg_reload_conf()", "checkpoint")
        before = now()
        # These pages stay in shared buffers, so only the shutdown checkpoint writes them.
        query(server, "create unlogged table big(filler text)",
              "insert into big select (select string_agg(md5(g || h::text), '') from generate_series(1, 30) h) "
              "from generate_series(1, 60000) g")
        self.hexad("volume", "retain", "postgres", "--retention-log", "24MiB")
        self.hexad("backtrack", "postgres", "--to", before)
        self.assertEqual(query(server, "select count(*) from pg_class where relname in ('t', 'big')"), 1)


if __name__ == "__main__":
    harness.main()
