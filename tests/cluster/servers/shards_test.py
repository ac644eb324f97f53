"""hexad redis --shards (docs/guides/shards.md). host_features_test runs the same case on hosts."""
import concurrent.futures
import contextlib
import itertools
import logging
import os
import pathlib
import signal
import subprocess
import threading

import redis

from harness import REFUSED, USAGE, attempt, main, wait_for
from harness.case import now
from harness.servers import SupervisedTest, port_of
from printed_clients import ask, command

logging.getLogger("redis.cluster").disabled = True  # it logs every redirection


def cluster_client(served):
    login = {}
    if "password_file" in served:
        file = pathlib.Path(served["password_file"])
        login = {"password": file.read_text().strip(), "ssl": True, "ssl_ca_certs": file.with_name("ca.crt")}
    return redis.RedisCluster(served["address"].rpartition(":")[0], int(port_of(served)), **login)


class ShardCases:
    serve_options = ()

    def serve(self, name, *words):
        served = self.json("redis", name, *words)
        self.assertNotIn("error", served)
        return served

    def tool(self, served, action, *words):
        return ["env", "REDISCLI_CLUSTER_YES=1", *command(served, "--cluster", action, served["address"], *words)]

    def is_consistent(self, served):
        return attempt(*self.tool(served, "check")).returncode == 0

    def assert_has(self, served, keys):
        def fix():
            attempt(*self.tool(served, "fix", "--cluster-replace"))
            return self.is_consistent(served)
        wait_for("agreement about the slots", fix, 1,
                 explain=lambda: "".join(ask(shard, "cluster", "nodes") + "\n\n" for shard in served["shards"]))
        with cluster_client(served) as client:
            self.assertEqual([key for key in keys if client.get(key) != b"kept"], [])

    def write(self, served, stop):
        with cluster_client(served) as client:
            for key in itertools.takewhile(lambda _: not stop.wait(0.01), self.keys):
                with contextlib.suppress(redis.RedisError, redis.exceptions.RedisClusterException):
                    client.set(key, "kept")
                    self.acknowledged.append(key)

    def await_writes(self):
        count = len(self.acknowledged) + 100
        self.wait_for("writes", lambda: len(self.acknowledged) >= count)

    def reshard_during(self, fault):
        served, stop = self.serve("carts"), threading.Event()
        source, target = (ask(shard, "cluster", "myid") for shard in served["shards"][:2])
        with concurrent.futures.ThreadPoolExecutor() as pool:
            writer = pool.submit(self.write, served, stop)
            try:
                self.await_writes()
                mover = self.start_child(self.tool(served, "reshard", "--cluster-from", source, "--cluster-to", target,
                                                   "--cluster-slots", "200"), stdout=subprocess.PIPE, text=True)
                next(line for line in mover.stdout if line.startswith("Moving slot") and "." in line.split(": ")[-1])
                fault(served)
                mover.communicate()
                served = self.serve("carts")
                self.await_writes()
            finally:
                stop.set()
            writer.result()
        self.assert_has(served, self.acknowledged)

    def kill_mount(self, shard):
        pid = int(ask(shard, "info", "server").partition("process_id:")[2].split()[0])
        for _ in "keeper", "mount":
            pid = int(pathlib.Path(f"/proc/{pid}/status").read_text().partition("PPid:")[2].split()[0])
        os.kill(pid, signal.SIGKILL)

    def check_clone(self):
        parent = self.serve("carts")
        ask(parent, "config", "rewrite")
        clone = self.json("clone", "carts", "copy", "--serve")
        self.assert_has(clone, self.acknowledged)
        ask(clone, "set", "own", "1")
        self.assertEqual(ask(parent, "exists", "own"), "0")
        self.assertNotIn(f":{port_of(parent)}@", ask(clone, "cluster", "nodes"))
        reset = self.json("clone", "carts", "copy", "--reset")
        self.assertEqual((port_of(reset), ask(reset, "exists", "own")), (port_of(clone), "0"))
        self.hexad("volume", "drop", "copy", code=REFUSED)
        self.hexad("volume", "drop", "copy", "--force")
        self.assertEqual([one for one in self.json("volume", "list")["volumes"] if "copy" in one["name"]], [])

    def check_a_killed_backtrack_completes(self, target, keys):
        first = self.start_child(self.command("backtrack", "carts", "--to", target), stdout=subprocess.PIPE, text=True)
        next(line for line in first.stdout if "carts-1 backtracked" in line)
        first.kill()
        self.assertIn("unfinished", self.hexad("redis", "carts", code=REFUSED))
        served = self.json("backtrack", "carts", "--to", "now")
        self.assertTrue(served["resumed"])
        self.assertEqual(sum(int(ask(shard, "dbsize")) for shard in served["shards"]), keys)
        self.assertTrue(self.is_consistent(served))

    def test_a_groups_life(self):
        # Most are in the slots that will move.
        self.keys = (key for key in map(str, itertools.count()) if redis.crc.key_slot(key.encode()) % 8000 < 500)
        self.acknowledged = []
        served = self.serve("carts", "--shards", "3", *self.serve_options)
        for key in "abc":
            ask(served, "set", key, "kept")
        before = now()
        for fault in self.faults():
            self.reshard_during(fault)
        for words in ("backtrack", "carts-2", "--to", "now"), ("volume", "drop", "carts-2"), ("clone", "carts-2", "x"):
            self.assertIn("is one shard", self.hexad(*words, code=REFUSED))
        self.hexad("redis", "carts", "--pause-after", "1m", code=USAGE)
        self.hexad("volume", "create", "carts", code=REFUSED)
        self.check_clone()
        self.check_a_killed_backtrack_completes(before, 3)
        self.check_site()

    def faults(self):
        return [lambda served, index=index: self.kill_mount(served["shards"][index]) for index in (0, 1)]


class LocalShardCases(ShardCases):
    def setUp(self):
        self.start()

    def faults(self):
        return [*super().faults(), lambda _: (self.hexad("kill", "az:b"), self.await_writes(), self.hexad("up"))]

    def check_site(self):
        archive, key = self.scratch / "archive", ("--key-file", self.scratch / "key")
        self.hexad("backup", "start", "carts", archive, *key)
        self.hexad("backup", "snapshot", "carts", "full")
        ask(self.serve("carts"), "del", "a")
        self.hexad("backup", "stop", "carts")
        self.assertIn("--shards", self.attempt("restore", archive, "carts", "--as", "back", *key).stderr)
        self.assertIn("also has carts-3", self.hexad("restore", archive, "carts", "--shards", "2", "--as", "back",
                                                     "--dry-run", *key))
        self.hexad("restore", archive, "carts", "--shards", "3", "--as", "back", "--at", "full", *key)
        self.assert_has(self.serve("back", *self.serve_options), "abc")
        self.check_a_restore_has_one_time(archive, key)

    def check_a_restore_has_one_time(self, archive, key):
        restore = ("restore", archive, "carts", "--shards", "3", *key, "--as")
        newest = self.json(*restore, "plan", "--dry-run", "--each-newest")["shards"]
        common = self.json(*restore, "plan", "--dry-run")
        self.assertEqual(common["shards"], newest, "a stopped backup covers the time at which a shard was idle")
        self.assertLessEqual(max(shard["time"] for shard in newest), common["at"])
        self.hexad("volume", "create", "again-1")  # so the restore ends before its last shard
        self.hexad(*restore, "again", "--at", "full", code=REFUSED)
        self.hexad("volume", "drop", "again-1", "--force")
        self.assertIn("--at full", self.hexad(*restore, "again", "--at", common["at"], code=REFUSED))
        self.assertEqual(self.json(*restore, "again")["at"], "full")


class Local(LocalShardCases, SupervisedTest):
    def test_an_emptied_shard_stays_a_master(self):
        self.assertIn("majority", self.hexad("redis", "pair", "--shards", "2"))
        full, empty = self.serve("pair")["shards"]
        owner = ask(full, "cluster", "myid")
        with redis.Redis(port=port_of(full)) as first, redis.Redis(port=port_of(empty)) as second:
            for shard in first, second:
                moves = shard.pipeline(transaction=False)
                for slot in range(8192, 16384):
                    moves.execute_command("CLUSTER SETSLOT", slot, "NODE", owner)
                moves.execute()
                if shard is first:
                    ask(full, "cluster", "bumpepoch")
        self.assertIn("role:master", ask(empty, "info", "replication"))
        self.assertEqual(ask(empty, "cluster", "replicate", owner), "OK")
        self.assertIn("pair-2 is a Redis replica", self.hexad("doctor", code=1))
        address, bus_port = next(line.split()[1] for line in ask(empty, "cluster", "nodes").splitlines()
                                 if line.startswith(owner)).partition(",")[0].split("@")
        ask(empty, "cluster", "reset", "soft")
        ask(empty, "cluster", "meet", *address.split(":"), bus_port)
        self.assertNotIn("Redis replica", self.hexad("redis", "pair"))


if __name__ == "__main__":
    main()
