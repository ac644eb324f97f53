"""No reset, backtrack or removed option admits more clients without saying so (docs/guides/branches.md)."""
from typing import Any

from harness import attempt, main
from harness.case import now
from harness.servers import SupervisedTest
from printed_clients import ask, command

PASSWORD_VARIABLES = {"postgres": "PGPASSWORD", "mariadb": "MYSQL_PWD", "mysql": "MYSQL_PWD", "redis": "REDISCLI_AUTH"}
OPENED = "admits its superuser without a password"


def admits(served: Any, password: str = "") -> bool:
    words = ["echo", "42"] if served["engine"] == "redis" else ["SELECT 42"]
    login = [f"{PASSWORD_VARIABLES[served['engine']]}={password}"] if password else []
    return attempt("setsid", "-w", "env", *login, *command(served, *words)).stdout.strip() == "42"


class LoginsTest(SupervisedTest):
    def setUp(self) -> None:
        self.start()

    def check_resets(self, engine: str, branch: Any) -> None:
        """The branch's password is "own"."""
        self.assertIn("keep its options, passwords", self.hexad("clone", engine, "pr", "--reset", "--dry-run"))
        self.hexad("clone", engine, "pr", "--reset")
        self.assertEqual([admits(branch), admits(branch, "own")], [False, True])
        self.hexad(engine, "pr", "--stop")
        self.hexad("clone", engine, "pr", "--reset")  # this data never starts
        start = self.json("clone", engine, "pr", "--reset", "--serve")["forked_at"]
        self.assertNotIn(OPENED, self.hexad("backtrack", "pr", "--to", start))
        self.assertEqual([admits(branch), admits(branch, "own")], [False, True])

    def check_backtrack_and_its_undo(self, served: Any, target: str) -> None:
        volume = served["volume"]
        self.assertIn("passwords", self.hexad("backtrack", volume, "--to", target, "--dry-run"))
        went = self.json("backtrack", volume, "--to", target)
        self.assertIn(OPENED, went["warnings"][0])
        undone = self.json("backtrack", volume, "--to", went["newest_invisible"])
        self.assertFalse(admits(served))
        self.assertNotIn(OPENED, str(undone["warnings"]))

    def test_postgres(self) -> None:
        parent = self.json("postgres")
        ask(parent, "ALTER ROLE postgres PASSWORD 'parent'")
        self.hexad("clone", "postgres", "pr")
        self.hexad("postgres", "pr", "--", "-c", "work_mem=5MB")
        branch = self.json("postgres", "pr")
        target = now()
        ask(branch, "ALTER ROLE postgres PASSWORD 'own'; COPY (SELECT 'host all all 127.0.0.1/32 scram-sha-256')"
                    " TO PROGRAM 'cat >pg_hba.conf'; SELECT pg_reload_conf()")
        self.assertIn("replication slots", str(self.json("backtrack", "pr", "--to", target, "--dry-run")["effects"]))
        self.check_backtrack_and_its_undo(branch, target)
        self.hexad("postgres", "--", "-c", "work_mem=6MB", "-c", "jit=off")
        self.check_resets("postgres", branch)
        self.assertFalse(admits(branch, "parent"))
        self.assertEqual([option["words"][1] for option in self.json("postgres", "pr", "--show")["options"]],
                         ["jit=off", "work_mem=5MB"])

    def test_mariadb(self) -> None:
        self.hexad("mariadb", "--", "--innodb-log-file-size=4M")
        parent = self.json("mariadb")
        branch = self.json("clone", "mariadb", "pr", "--serve")
        target = now()
        ask(branch, "ALTER USER root@localhost IDENTIFIED BY 'own'")
        self.check_backtrack_and_its_undo(branch, target)
        ask(parent, "CREATE USER guest@localhost")
        self.check_resets("mariadb", branch)
        self.assertIn("locked", attempt(*command(branch, "SELECT 1", "--user=guest")).stderr)

    def test_redis(self) -> None:
        self.json("redis")
        branch = self.json("clone", "redis", "pr", "--serve")
        target = now()
        attempt(*command(branch), input="config set requirepass own\nconfig rewrite\n")
        self.check_backtrack_and_its_undo(branch, target)
        self.hexad("redis", "--", "--requirepass", "parent")
        self.check_resets("redis", branch)

        self.hexad("redis", "pr", "--stop")
        self.hexad("clone", "redis", "pr", "--reset")
        self.hexad("redis", "pr", "--", "--requirepass", "newer")
        self.assertEqual([admits(branch, password) for password in ("parent", "own", "newer")], [False, False, True])
        warnings = self.hexad("redis", "pr", "--reset", "all")
        self.assertIn("without the option requirepass", warnings)
        self.assertIn(OPENED, warnings)
        self.check_a_drop_leaves_nothing()

    def check_a_drop_leaves_nothing(self) -> None:
        self.hexad("redis", "pr", "--replicas", "1")
        self.hexad("clone", "redis", "pr-2")
        self.hexad("run", "pr-2", "--", "true")
        self.hexad("run", "pr-2@now", "--", "true")
        self.assertIn("would stop redis", self.hexad("volume", "drop", "pr", "--dry-run"))
        self.hexad("volume", "drop", "pr", "--force")
        self.assertTrue((self.directory / "mounts/pr-2").exists())
        self.hexad("volume", "drop", "pr-2", "--force", "--ignore-readers")
        self.assertEqual([*self.directory.glob("*/pr*"), *self.directory.glob("*/*:pr*")], [])


if __name__ == "__main__":
    main()
