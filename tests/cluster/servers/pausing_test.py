"""A pause changes no data, skips no job and cuts off no client (docs/guides/replicas.md)."""
import contextlib
import socket
from typing import Any

from harness import main
from harness.postgres import connect, query
from harness.servers import SupervisedTest, port_of
from printed_clients import ask


class PausingTest(SupervisedTest):
    def serve(self, engine: str, *words: object) -> Any:
        self.hexad(engine, "--pause-after", "1s", *words)
        return self.json(engine)

    def await_pause(self, volume: str) -> None:
        self.wait_for("a pause", lambda: self.server(volume)["state"] == "paused")

    def await_objection(self, reason: str) -> None:
        self.wait_for(reason, lambda: reason in self.attempt("doctor").stdout)

    def check_mysql_family(self, served: Any) -> None:
        """Each step adds the next reason before it removes the last, so the server never pauses."""
        ask(served, "CREATE DATABASE d; CREATE TABLE d.`a``b` (n int) ENGINE=MEMORY; INSERT INTO d.`a``b` VALUES (1)")
        self.await_objection("MEMORY table `d`.`a``b`")
        self.assertEqual(ask(served, "SELECT n FROM d.`a``b`"), "1")
        ask(served, "CREATE EVENT d.e ON SCHEDULE EVERY 1 DAY DO DO 1; DELETE FROM d.`a``b`")
        self.await_objection("the event d.e")
        ask(served, "SET GLOBAL max_connections = 77; ALTER EVENT d.e DISABLE")
        self.await_objection("SET GLOBAL max_connections")
        self.hexad("restart", served["volume"])
        self.await_pause(served["volume"])

    def check_that_a_branch_expires_despite_its_objection(self) -> None:
        rows = "CREATE DATABASE m; CREATE TABLE m.t ENGINE=MEMORY SELECT 1 n"
        branches = {name: self.json("clone", "mariadb", name, "--serve", "--pause-after", "1h")
                    for name in ("kept", "due")}
        self.hexad("volume", "protect", "kept")
        for name, served in branches.items():
            ask(served, rows)
            self.hexad("mariadb", name, "--pause-after", "1s")
            self.hexad("clone", "mariadb", name, "--if-missing", "--expire", "3s")
        self.wait_for("an expiry", lambda: "due" not in {one["name"] for one in self.json("volume", "list")["volumes"]})
        self.assertEqual(ask(branches["kept"], "SELECT n FROM m.t"), "1")

    def check_with_a_password(self, served: Any) -> None:
        ask(served, "ALTER USER root@localhost IDENTIFIED BY 'secret'")
        self.check_mysql_family({**served, "connect": "MYSQL_PWD=secret " + served["connect"]})


class Local(PausingTest):
    def test_each_engine(self) -> None:
        self.start()
        self.check_with_a_password(self.serve("mariadb", "--", "--event-scheduler=ON"))
        self.check_redis()
        self.check_postgres_addresses()

    def check_redis(self) -> None:
        served = self.serve("redis")
        ask(served, "config", "set", "requirepass", "secret")
        self.await_pause("redis")
        self.assertIn("NOAUTH", ask(served, "get", "k"))
        served["connect"] = "REDISCLI_AUTH=secret " + served["connect"]
        with socket.create_connection(("127.0.0.1", int(port_of(served)))):  # no pause between the two
            ask(served, "config", "set", "appendonly", "no")
            ask(served, "set", "k", "kept")
        self.await_objection("no append-only file")
        ask(served, "save")
        self.await_pause("redis")
        self.assertEqual(ask(served, "get", "k"), "kept")

    def check_postgres_addresses(self) -> None:
        self.scratch.chmod(0o755)
        sockets = self.scratch / "sockets"
        sockets.mkdir()
        sockets.chmod(0o777)
        port = port_of(self.serve("postgres", "--", "-k", sockets))
        self.await_objection("its Unix socket")
        self.assertEqual(query(port, "CREATE UNLOGGED TABLE t AS SELECT 1 n", "TABLE t", host=str(sockets)), 1)

        clone = port_of(self.json("clone", "postgres", "dev", "--serve", "--pause-after", "1s"))
        with contextlib.ExitStack() as sessions:
            with connect(clone):  # wakes it
                sessions.enter_context(connect(clone, host=str(sockets)))
            self.await_objection("a client at its Unix socket")
        self.await_pause("dev")

        self.serve("postgres", "--reset", "unix_socket_directories", "--", "-h", "127.0.0.1,127.0.0.2")
        self.await_pause("postgres")
        self.hexad("restart", "endpoint")
        self.assertEqual(query(port, "TABLE t", host="127.0.0.2"), 1)

        output = self.hexad("postgres", "--", "-h", "0.0.0.0")
        self.assertIn(f"other machines must use port {query(port, 'SELECT inet_server_port()')}", output)
        self.await_objection("for other machines")

    def test_expiry(self) -> None:
        self.start()
        self.hexad("mariadb")
        self.check_that_a_branch_expires_despite_its_objection()

    def test_pg_cron(self) -> None:
        self.start()
        port = port_of(self.serve("postgres", "--", "-c", "shared_preload_libraries=pg_cron",
                                  "-c", "cron.database_name=template1"))
        self.await_pause("postgres")
        query(port, "CREATE EXTENSION pg_cron", "SELECT cron.schedule('0 0 1 1 *', 'SELECT 1')", dbname="template1")
        self.await_objection("pg_cron's job 1")
        with connect(port, dbname="template1") as session:
            session.cursor().execute("UPDATE cron.job SET active = false")
            login = self.directory / "secrets/postgres/replica-login"
            login.parent.mkdir(parents=True, exist_ok=True)
            login.write_text("nobody:wrong\n")
        self.await_objection("cannot check what a pause would lose")
        login.unlink()
        self.await_pause("postgres")


if __name__ == "__main__":
    main(private_network=True)
