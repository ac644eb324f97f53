"""Options are checked while the server runs, and reloaded if they need no restart (docs/guides/databases.md)."""
import re
from typing import Any

from harness import FAILED, USAGE, main, run
from harness.servers import SupervisedTest
from printed_clients import ask


class OptionCases(SupervisedTest):
    def check_refusal(self, engine: str, cause: str, *options: str) -> None:
        before = self.json(engine, "--show")["options"]
        refusal = self.hexad(engine, "--", *options, code=FAILED)
        self.assertIn("keeps running", refusal)
        self.assertIn(cause, refusal)
        self.assertEqual(self.json(engine, "--show")["options"], before)

    def check_postgres(self) -> Any:
        served = self.json("postgres")
        state = "SELECT pg_postmaster_start_time(), current_setting('work_mem')"
        started = ask(served, state).partition("|")[0]
        self.check_refusal("postgres", "work_mme", "-c", "work_mme=16MB")
        self.check_refusal("postgres", "wal_level", "-c", "wal_level=minimal")
        self.check_refusal("postgres", "missing", "-c", "shared_preload_libraries=missing")
        ask(served, "ALTER SYSTEM SET work_mem = '5MB'")
        for words, value in (("--", "-c", "work_mem=6MB"), "6MB"), (("--reset", "work_mem"), "4MB"):
            self.hexad("postgres", *words)
            self.assertEqual(ask(served, state), f"{started}|{value}")
        self.hexad("postgres", "--", "-c", "max_connections=33", "-c", "app.seed=sesame")
        served = self.json("postgres")  # it may have moved to another host
        self.assertEqual(run("psql", "-XAt", served["url"], "-c", "SHOW max_connections"), "33")

        shown = self.json("postgres", "--show")
        self.assertEqual(shown["options"], [{"name": "max_connections", "words": ["-c", "max_connections=33"]},
                                            {"name": "app.seed", "words": None}])
        self.assertEqual(shown["version"], ask(served, "SHOW server_version").split()[0])
        self.assertEqual(shown["url"], served["url"])
        self.assertNotIn("sesame", self.hexad("postgres", "--show"))
        return served

    def check_redis(self) -> None:
        served = self.json("redis")
        started = re.findall(r"run_id:\w+", ask(served, "info", "server"))
        self.check_refusal("redis", "maxclient", "--maxclient", "77")
        self.hexad("redis", "--", "--maxclients", "77", "--notify-keyspace-events", "")
        self.assertEqual(ask(served, "config", "get", "maxclients").split()[1], "77")
        self.assertEqual(re.findall(r"run_id:\w+", ask(served, "info", "server")), started)
        self.hexad("redis", "--", "--databases", "3")
        self.assertEqual([ask(served, "config", "get", name).split()[1] for name in ("databases", "maxclients")],
                         ["3", "77"])

    def check_mariadb(self) -> None:
        self.hexad("mariadb", "--", "--innodb-log-file-size=4M")
        served = self.json("mariadb")
        ask(served, "SET GLOBAL max_error_count = 7")  # until it restarts
        state = "SELECT @@max_error_count, @@max_connections, @@sql_mode, @@sort_buffer_size"
        self.check_refusal("mariadb", "max-conections", "--max-conections=33")
        self.check_refusal("mariadb", "sql_mode", "--sql-mode=lax")
        self.hexad("mariadb", "--", "--max-connections=33", "--sql-mode=ANSI_QUOTES", "--sort-buffer-size=1M")
        self.assertEqual(ask(served, state).split(), ["7", "33", "ANSI_QUOTES", "1048576"])
        self.hexad("mariadb", "--", "--back-log=20")
        self.assertEqual(ask(served, state).split(), ["64", "33", "ANSI_QUOTES", "1048576"])
        self.assertIn(self.json("mariadb", "--show")["version"], ask(served, "SELECT VERSION()"))


class Local(OptionCases):
    def test_each_engine(self) -> None:
        self.start()
        self.hexad("postgres", "--show", code=FAILED)
        self.check_postgres()
        self.check_redis()
        self.check_mariadb()
        self.hexad("redis", "--show", "--", "--hz", "20", code=USAGE)
        self.hexad("redis", "--stop")
        self.assertIn("--maxclients 77", self.hexad("redis", "--show"))
        self.assertTrue(self.server("redis")["stopped"])


if __name__ == "__main__":
    main()
