"""Settings belong to a volume, not to its name (docs/internals/forks.md, "Volume ids"), at every site."""
import contextlib
import fcntl
import functools
import os
import shutil
import subprocess
import threading
from collections.abc import Callable, Iterator
from typing import Any

from harness import FAILED, REFUSED, main, run
from harness.servers import SupervisedTest
from hosted import HostedTest
from printed_clients import answers, ask


def is_closed(served: Any) -> bool:
    return not answers(served, "ping")


class NameCases(SupervisedTest):
    poll_interval_s = 0.1

    def volumes(self) -> set[str]:
        return {volume["name"] for volume in self.json("volume", "list")["volumes"]}

    def serve(self, *words: object) -> Any:
        served = self.json(*words)
        self.assertNotIn("error", served)
        return served

    @contextlib.contextmanager
    def held_drop(self, name: str, freed: str = "") -> Iterator[Callable[[bool], None]]:
        """A drop whose output is a full pipe, so it blocks between freeing its first name and cleaning up.
        Yields a function that kills it, or lets it finish."""
        reader, writer = os.pipe()
        os.write(writer, b"\n" * fcntl.fcntl(writer, fcntl.F_SETPIPE_SZ, 1))
        drop = self.start_child(self.command("volume", "drop", name, "--force"), stdout=writer)
        os.close(writer)
        with open(reader, encoding="utf-8") as output:
            def end(kills: bool) -> None:
                if kills:
                    drop.kill()
                said = output.read().strip()
                self.assertEqual(drop.wait() == 0, not kills, said)

            self.wait_for("the name to be free", lambda: (freed or name) not in self.volumes())
            yield end

    def kill_drop(self, name: str, freed: str = "") -> None:
        with self.held_drop(name, freed) as end:
            end(True)


class RedisCases(NameCases):
    def limit(self, served: Any) -> str:
        return ask(served, "config", "get", "maxclients").split()[1]

    def serve_with_limit(self) -> Any:
        self.hexad("clone", "redis", "copy")
        self.hexad("redis", "copy", "--", "--maxclients", "77")
        return self.serve("redis", "copy")

    def check_a_killed_drop(self) -> None:
        old = self.serve_with_limit()
        self.kill_drop("copy")
        self.assertIn("there is no volume", self.hexad("volume", "drop", "copy", code=FAILED))
        self.assertFalse(answers(old, "ping"))
        self.serve_with_limit()
        self.kill_drop("copy")
        new = self.serve("clone", "redis", "copy", "--if-missing", "--reset", "--serve")
        self.assertNotEqual(self.limit(new), "77")
        self.hexad("volume", "drop", "copy", "--force")

    def check_a_drop_that_is_killed_at_any_point(self) -> None:
        for delay_s in 0.02, 0.05, 0.1, 0.2, 0.4, 0.6:
            old = self.serve_with_limit()
            drop = self.start_child(self.command("volume", "drop", "copy", "--force"), stdout=subprocess.DEVNULL)
            killer = threading.Timer(delay_s, drop.kill)
            killer.start()
            drop.wait()
            killer.cancel()
            self.assertIn(self.attempt("volume", "drop", "copy", "--force").returncode, (0, FAILED))
            self.assertNotIn("copy", self.volumes())
            self.wait_for("its port to close", functools.partial(is_closed, old))
            self.assertFalse((self.directory / "servers/copy").exists())

    def check_a_repeated_drop_of_a_group(self) -> None:
        self.serve("redis", "carts", "--shards", "3")
        self.kill_drop("carts", "carts-3")
        self.hexad("volume", "create", "carts-3")
        self.assertIn("partly dropped", self.hexad("backtrack", "carts", "--to", "now", code=REFUSED))
        self.hexad("volume", "drop", "carts", "--force")
        self.assertEqual({name for name in self.volumes() if name.startswith("carts")}, {"carts-3"})

    def check_a_parent_of_the_same_name(self) -> None:
        self.hexad("clone", "redis", "staging")
        self.hexad("clone", "staging", "pr")
        self.hexad("clone", "redis", "staging", "--reset")
        self.assertFalse(self.json("clone", "staging", "pr", "--if-missing")["created"])
        self.hexad("volume", "drop", "staging")
        self.hexad("clone", "redis", "staging")
        self.assertIn("--reset", self.hexad("clone", "staging", "pr", "--if-missing", code=REFUSED))
        self.hexad("clone", "staging", "pr", "--reset")
        self.hexad("clone", "staging", "pr", "--if-missing")

    def check_redis(self) -> None:
        self.serve("redis")
        self.check_a_killed_drop()
        self.check_a_drop_that_is_killed_at_any_point()
        self.check_a_repeated_drop_of_a_group()
        self.check_a_parent_of_the_same_name()


class MaskCases(NameCases):
    def fill_parent(self) -> tuple[str, Any]:
        ask(self.serve("postgres"), "CREATE TABLE users AS SELECT 'real' email")
        mask = self.scratch / "mask.sql"
        mask.write_text("UPDATE users SET email = 'masked'")
        return "--init-sql", mask

    def email(self, served: Any) -> str:
        return ask(served, "SELECT email FROM users")


class Local(RedisCases, MaskCases):
    def setUp(self) -> None:
        self.start()

    def back_up(self, archive: str) -> None:
        self.hexad("backup", "start", "shop", self.scratch / archive, "--key-file", self.scratch / "key")

    def test_redis(self) -> None:
        self.check_redis()

    def test_a_late_drop_leaves_the_next_volume_its_server_and_backup(self) -> None:
        self.hexad("redis", "shop", "--", "--maxclients", "77")
        self.back_up("old")
        with self.held_drop("shop") as end:
            new = self.serve("redis", "shop")
            self.back_up("new")
            end(False)
        self.assertNotEqual(self.limit(new), "77")
        self.hexad("backup", "stop", "shop")
        self.back_up("new")
        self.kill_drop("shop")
        self.assertIn("its backup stopped", self.hexad("volume", "drop", "shop", code=FAILED))

    def test_a_volume_whose_name_was_not_cleaned_adopts_no_server(self) -> None:
        """As if a program had created it through the library."""
        self.hexad("redis", "shop", "--", "--maxclients", "77")
        shutil.copy(self.directory / "servers/shop/server.json", self.scratch)
        self.hexad("volume", "drop", "shop", "--force")
        self.hexad("volume", "create", "shop", "--page-size", "8192")
        (self.directory / "servers/shop").mkdir()
        shutil.copy(self.scratch / "server.json", self.directory / "servers/shop")
        self.assertNotEqual(self.limit(self.serve("redis", "shop")), "77")

    def test_masks(self) -> None:
        mask = self.fill_parent()
        self.hexad("clone", "postgres", "pr", *mask)
        with self.held_drop("pr") as end:
            clone = self.start_child(self.command("clone", "postgres", "pr", *mask), stdout=subprocess.PIPE, text=True)
            assert clone.stdout is not None
            self.assertIn("waiting for another command", clone.stdout.readline())
            end(False)
            self.assertEqual(clone.wait(), 0)
        self.assertEqual(self.email(self.serve("postgres", "pr")), "masked")
        self.hexad("postgres", "pr", "--", "-c", "work_mem=5MB")
        # These fail after they have stored the SQL; the reset also after it has dropped the data.
        self.hexad("postgres", "--stop")  # its supervisor would replace a paused mount
        (self.scratch / "files").mkdir()
        self.hexad("mount", "postgres", self.scratch / "files")
        self.hexad("pause", "postgres")
        self.hexad("clone", "postgres", "pr", "--reset", code=FAILED)
        self.hexad("clone", "postgres", "failed", *mask, code=FAILED)
        self.hexad("resume", "postgres")
        self.assertFalse({"pr", "failed"} & self.volumes())
        self.assertEqual(self.email(self.serve("clone", "postgres", "pr", "--if-missing", "--serve")), "masked")
        self.assertEqual(ask(self.serve("postgres", "pr"), "SHOW work_mem"), "5MB")
        self.assertEqual(self.email(self.serve("clone", "postgres", "failed", "--if-missing", "--serve")), "real")


class RedisOnHosts(RedisCases, HostedTest):
    engine = "redis"

    def test_redis(self) -> None:
        self.hexad("up")
        self.start_managers()
        self.check_redis()


class MasksOnHosts(MaskCases, HostedTest):
    engine = "postgres"

    def test_a_late_drop_leaves_the_branch_of_another_machine(self) -> None:
        self.hexad("up")
        self.start_managers()
        mask = self.fill_parent()
        self.hexad("clone", "postgres", "pr", *mask)
        other = shutil.copytree(self.directory, self.scratch / "other")
        with self.held_drop("pr") as end:
            run(self.program, "--dir", other, "clone", "postgres", "pr", *mask, "--serve")
            end(False)
        self.assertEqual(self.email(self.serve("postgres", "pr")), "masked")


if __name__ == "__main__":
    main(private_network=True)
