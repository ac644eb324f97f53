"""One suite of server cases for every site: a local cluster, the units of hosts, and their clone managers."""
import os
import re
import signal

from harness import FAILED, REFUSED, attempt, main
from harness.servers import SupervisedTest
from hosted import HostedTest


class ServerCases:
    """Redis, through the commands that Hexad prints. Without an endpoint, all hosts share its port."""
    volume = "redis"

    def serve(self, *words):
        self.served = self.json("redis", self.volume, *words)
        self.assertNotIn("error", self.served)

    def redis(self, *words, served=None):
        return attempt("sh", "-c", (served or self.served)["connect"] + ' "$@"', "sh", *words).stdout.strip()

    def reader(self, *words):
        return self.redis("-p", self.served["reader_address"].rpartition(":")[2], *words)

    def pid(self):
        found = re.search(r"process_id:(\d+)", self.redis("info", "server"))
        return found and int(found[1])

    def check_restarts(self):
        first = self.pid()
        self.serve()
        self.assertEqual(self.pid(), first)
        self.hexad("restart", self.volume)
        second = self.pid()
        self.assertNotIn(second, (first, None))
        os.kill(second, signal.SIGKILL)
        self.wait_for("a new server", lambda: self.pid() not in (second, None) and self.redis("get", "key") == "kept")
        self.wait_for("doctor's note", lambda: "exited unexpectedly" in self.attempt("doctor").stdout)

    def check_options(self):
        self.hexad("redis", self.volume, "--", "--maxclients", "77")
        self.assertIn("keeps running", self.hexad("redis", self.volume, "--", "--maxclients", "many", code=FAILED))
        self.assertIn("restoring the previous ones",
                      self.hexad("redis", self.volume, "--", "--appenddirname", "other", code=FAILED))
        self.assertEqual(self.redis("config", "get", "maxclients").split(), ["maxclients", "77"])
        self.assertIn("holds data of redis", self.hexad("postgres", self.volume, code=FAILED))

    def check_clone(self):
        clone = self.json("clone", self.volume, "copy")
        self.assertNotIn("error", clone)
        self.forked_at = clone["forked_at"]
        copy = self.json("redis", "copy")
        self.assertEqual(self.redis("getset", "key", "own", served=copy), "kept")
        self.assertIn("77", self.redis("config", "get", "maxclients", served=copy))
        self.hexad("volume", "drop", "copy", code=REFUSED)
        self.hexad("volume", "drop", "copy", "--force")
        self.assertEqual(self.redis("ping", served=copy), "")

    def check_replica_and_backtrack(self):
        self.serve("--replicas", "1")
        self.assertIn("READONLY", self.reader("set", "key", "no"))
        self.redis("set", "key", "undone")
        self.wait_for("the replica", lambda: self.reader("get", "key") == "undone")
        self.hexad("backtrack", self.volume, "--to", self.forked_at)
        self.assertEqual([self.reader("get", "key"), self.redis("get", "key")], ["kept"] * 2)
        self.assertIn("role:slave", self.reader("info", "replication"))

    def check_pause_and_stop(self):
        self.serve("--pause-after", "1s")
        self.assertEqual(self.redis("config", "set", "hz", "17"), "OK")
        self.wait_for("a pause", lambda: self.server(self.volume)["state"] == "paused")
        self.assertEqual(self.reader("get", "key"), "kept")
        self.assertEqual(self.redis("config", "get", "hz").split(), ["hz", "17"])
        self.hexad("redis", self.volume, "--stop")
        self.assertEqual(self.redis("ping"), "")
        self.assertTrue(self.server(self.volume)["stopped"])

    def test_a_servers_life(self):
        self.serve()
        self.assertEqual(self.redis("set", "key", "kept"), "OK")
        self.check_restarts()
        self.check_options()
        self.check_clone()
        self.check_replica_and_backtrack()
        self.check_pause_and_stop()


class Local(ServerCases, SupervisedTest):
    def setUp(self):
        self.start()


class Hosts(ServerCases, HostedTest):
    engine = "redis"

    def setUp(self):
        super().setUp()
        self.hexad("up")
        self.start_managers()


class Clones(Hosts):
    volume = "branch"

    def setUp(self):
        super().setUp()
        self.hexad("clone", "redis", self.volume)
        self.hexad("redis", "--stop")


if __name__ == "__main__":
    main(private_network=True)
