#!/usr/bin/env python3
"""Redis's settings, clones, backtracks and imports (docs/guides/mariadb-redis.md), and what other users can read."""
import os
import secrets
import signal
import subprocess

from engine_case import EngineCase
from harness import main
from harness.case import now


class RedisTest(EngineCase):
    engine = "redis"

    def redis(self, volume, command, password=None):
        login = ["--no-auth-warning", "-a", password] if password else []
        return self.execute("redis-cli", "-h", "127.0.0.1", "-p", self.ports[volume], *login, *command.split())

    def config(self, volume, name):
        return self.redis(volume, f"config get {name}").partition("\n")[2]

    def test_redis(self):
        self.concurrently(self.check_settings, self.check_import_and_replication)
        self.check_privacy()
        self.check_acl_save_survives_the_mount()

    def check_acl_save_survives_the_mount(self):
        self.serve("acl")
        self.hexad("redis", "acl", "--stop")
        self.edit("acl", "cd redis/data; touch users.acl; chown --reference=. users.acl")
        self.serve("acl", "--", "--aclfile", "users.acl")
        mount = self.cluster.volume("acl")["server"]["pid"]
        self.redis("acl", "acl setuser alice")
        self.assertEqual(self.redis("acl", "acl save"), "OK")
        os.kill(mount, signal.SIGKILL)
        self.wait_for("a new mount", lambda: self.cluster.volume("acl")["server"]["pid"] != mount)
        self.serve("acl")
        self.assertIn("alice", self.redis("acl", "acl users"))

    def check_settings(self):
        self.check_included_file()
        self.check_snapshots_only()
        self.check_environment()
        self.check_passwords()

    def check_included_file(self):
        included = self.outside / "redis.conf"
        included.write_text(f"maxmemory 100mb\nhz 20\n DIR {self.outside}\nappendonly no\ndaemonize yes\n")
        included.chmod(0o644)
        self.assertIn("appendonly no is ignored", self.serve("db", "--", "--include", included))
        for command in ("set k v", "config set hz 30", "config set appendfsync no", "config rewrite"):
            self.assertEqual(self.redis("db", command), "OK")
        self.assertIn("omit --hz", self.refusal("db", "--", "--hz", "fast"))
        self.assertIn("would ignore", self.refusal("db", "--", "--appenddirname", "other"))
        self.serve("db")
        self.assertEqual([self.config("db", name) for name in ("maxmemory", "hz", "appendfsync")],
                         [str(100 << 20), "30", "no"])
        self.assertEqual(list(self.outside.iterdir()), [included])
        self.serve("db", "--reset", "include")
        self.assertEqual(self.config("db", "maxmemory"), "0")

    def check_snapshots_only(self):
        self.assertIn("the data is in the append-only file", self.serve("db", "--", "--appendonly", "no"))
        for command in ("config set appendonly no", "set later 1", "save", "config rewrite"):
            self.assertEqual(self.redis("db", command), "OK")
        self.assertIn("with appendonly no", self.serve("db", "--", "--appendfsync", "everysec"))
        self.assertEqual([self.config("db", name) for name in ("appendonly", "appendfsync")], ["no", "everysec"])
        self.assertNotIn("can lose", self.serve("db", "--reset", "all"))
        self.assertEqual(self.redis("db", "mget k later"), "v\n1")

    def check_environment(self):
        (self.outside / "redis-server").symlink_to("/bin/false")
        self.paste(f"umask 077; PATH={self.outside}:$PATH; hexad redis db --stop; hexad redis db")
        self.assertEqual(self.redis("db", "get k"), "v")

    def check_passwords(self):
        self.serve("db", "--", "--requirepass", "first")
        self.serve("db", "--", "--maxclients", "50")
        self.assertIn("NOAUTH", self.redis("db", "get k"))
        self.assertEqual(self.redis("db", "config rewrite", "first"), "OK")
        awkward = "it's \"$a\" \\n #"
        self.serve("db", "--", "--requirepass", awkward)
        self.assertIn("NOAUTH", self.redis("db", "get k", "first"))
        self.assertEqual(self.redis("db", "get k", awkward), "v")
        self.assertNotIn("sesame", self.refusal("db", "--", "--masterauth", "sesame", "extra"))
        self.serve("db", "--reset", "requirepass")
        self.assertEqual(self.redis("db", "get k"), "v")

    def check_privacy(self):
        secret = secrets.token_hex(16)
        private = [self.directory / part for part in ("data", "logs", "cluster.json")]
        for path in private:
            path.chmod(0o755)  # as in an older cluster
        self.hexad("up")
        self.assertEqual([path for path in private if path.stat().st_mode & 0o077], [])
        self.serve("db", "--", "--requirepass", secret)
        self.assertEqual(self.redis("db", f"set k {secret}", secret), "OK")
        self.assertFalse(secret.encode() in subprocess.check_output(["ps", "-eww", "-o", "args"]))
        self.assertNotIn(secret, self.hexad("logs", "db") + self.hexad("status", "--json"))
        self.assertEqual(self.execute("find", self.directory, "-ignore_readdir_race", "-type", "d", "!", "-perm",
                                      "-o=x", "-prune", "-o", "-type", "f", "-perm", "-o=r",
                                      "-exec", "grep", "-ls", secret, "{}", ";"), "")

    def check_import_and_replication(self):
        option = ("--", "--repl-diskless-sync-delay", "0")
        self.serve("source", *option)
        self.assertIn("already serves", self.serve("source", *option))
        for command in ("config set repl-diskless-sync-delay 9", "config rewrite"):
            self.assertEqual(self.redis("source", command), "OK")
        self.serve("source", *option)
        self.assertEqual(self.config("source", "repl-diskless-sync-delay"), "0")
        self.redis("source", "mset k 1 other 2")
        self.check_import()
        self.serve("replica", "--", "--replicaof", "127.0.0.1", self.ports["source"])
        self.check_backtrack()
        self.check_clone_and_promotion()

    def check_import(self):
        self.paste(self.documented_import({"-p 6379": f"-p {self.ports['source']}"}))
        self.serve("cache")
        self.redis("cache", "del other")
        self.hexad("restart", "cache")
        self.assertEqual(self.redis("cache", "keys *"), "k")
        self.serve("empty")
        self.hexad("redis", "empty", "--stop")
        self.edit("empty", f"head -c 60 {self.scratch}/dump.rdb >redis/data/dump.rdb")
        self.assertIn("damaged", self.refusal("empty"))
        self.edit("empty", f"cp {self.scratch}/dump.rdb redis/data")
        self.serve("empty")
        self.assertEqual(self.redis("empty", "dbsize"), "2")

    def wait_for_replica(self, value):
        self.wait_for(f"k = {value} on the replica", lambda: self.redis("replica", "get k") == value)
        idle = {"aof_rewrite_in_progress:0", "aof_rewrite_scheduled:0"}
        self.wait_for("the replica's AOF", lambda: idle <= set(self.redis("replica", "info persistence").split()))

    def check_backtrack(self):
        target = now()
        self.redis("source", "set k 2")
        self.wait_for_replica("2")
        self.hexad("backtrack", "source", "--to", target)
        self.wait_for_replica("1")

    def check_clone_and_promotion(self):
        self.hexad("clone", "replica", "dev")
        self.assertIn("does not use its parent's replicaof", self.serve("dev"))
        self.assertEqual(self.redis("dev", "incr k"), "2")
        self.hexad("kill", "replica")
        self.serve("replica")
        self.assertIn("role:slave", self.redis("replica", "info replication"))
        self.wait_for("its log", lambda: self.hexad("logs", "replica").count("Connecting to MASTER") > 0)
        self.wait_for("its resync", lambda: "master_link_status:up" in self.redis("replica", "info replication"))
        self.wait_for_replica("1")
        target = now()
        for command in ("replicaof no one", "set k 42"):
            self.assertEqual(self.redis("replica", command), "OK")
        self.hexad("kill", "replica")
        self.serve("replica")
        self.assertEqual(self.redis("replica", "incr k"), "43")
        self.hexad("backtrack", "replica", "--to", target)
        self.assertEqual(self.redis("replica", "incr k"), "2")


if __name__ == "__main__":
    main()
