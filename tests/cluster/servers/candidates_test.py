"""Three candidates for one Redis, as on three hosts. They share a network namespace, and so the server's port."""
import os
import pathlib
import shutil
import signal

from harness import FAILED, PATIENCE_S, REFUSED, USAGE, main, run
from harness.servers import first_child
from hosted import HOSTS, HostedTest


class CandidatesTest(HostedTest):
    engine = "redis"

    def wait_for_active(self):
        """Waits for a server and two standbys."""
        def is_settled(server):
            return sorted(one["phase"] for one in server["supervisors"]) == ["serving", "standby", "standby"]
        server = self.wait_until_up("redis", is_settled)
        return server["address"].partition(":")[0]

    def redis(self, *words, port=7379):
        password = (self.directory / "password").read_text().strip()
        return run("env", f"REDISCLI_AUTH={password}", "redis-cli", "--tls", "--cacert", self.directory / "ca.crt",
                   "-p", port, *words)

    def check_failover(self):
        first = self.wait_for_active()
        self.redis("set", "key", "1")
        self.wait_for("the metrics", lambda: all(
            f'hexad_server_up{{volume="redis"}} {int(host == first)}' in self.metrics(host) for host in HOSTS))
        self.assertIn("hexad_compute_vdl", self.metrics(first, offset=100))
        self.assertIn("Ready to accept connections", self.log(first))

        self.candidates[first, "redis"].terminate()
        self.assertEqual(self.candidates[first, "redis"].wait(PATIENCE_S), 0)
        self.assertIn("ready to exit", self.log(first))
        self.wait_until_up("redis", lambda server: not server["address"].startswith(first))
        self.start_candidate(first)
        second = self.wait_for_active()
        self.assertEqual(self.redis("incr", "key"), "2")

        os.kill(first_child(self.candidates[second, "redis"].pid), signal.SIGKILL)  # the mount
        self.wait_for("the crash", lambda: "its mount was killed by signal 9" in self.attempt("doctor").stdout)
        third = self.wait_for_active()
        self.assertEqual(self.redis("incr", "key"), "3")

        self.candidates[third, "redis"].kill()
        self.wait_until_up("redis", lambda server: not server["address"].startswith(third))
        self.start_candidate(third)
        self.assertEqual(self.redis("get", "key"), "3")

    def check_settings(self):
        self.assertIn("contain a password", self.hexad("redis", "--", "--masterauth", "x", code=USAGE))
        self.hexad("redis", "--", "--maxclients", "77")
        self.assertIn("restoring the previous ones",
                      self.hexad("redis", "--", "--appenddirname", "other", code=FAILED))
        self.assertEqual(self.redis("config", "get", "maxclients").split(), ["maxclients", "77"])

    def check_volume_commands(self):
        self.start_candidate(HOSTS[0], "copy")  # before the volume exists
        before = self.redis("info", "server").partition("run_id:")[2].split()[0]
        self.hexad("volume", "retain", "redis", "--retention", "2h")
        self.hexad("volume", "drop", "redis", code=REFUSED)
        clone = self.json("clone", "redis", "copy")
        self.assertTrue(clone["flushed"])
        self.assertIn(before, self.redis("info", "server"), "a command restarted the server")

        self.redis("set", "key", "undone")
        self.hexad("backtrack", "redis", "--to", clone["forked_at"])
        self.assertEqual(self.redis("get", "key"), "3")

        self.assertEqual(self.json("redis", "copy")["address"], f"{HOSTS[0]}:7380")
        self.assertEqual(self.redis("config", "get", "maxclients", port=7380).split(), ["maxclients", "77"])
        self.hexad("volume", "drop", "copy", "--force")
        self.assertRaises(AssertionError, self.redis, "ping", port=7380)

    def check_restore(self):
        """The archive is of a local cluster's server, whose password option cannot be saved on hosts."""
        archive, key = self.scratch / "archive", self.scratch / "backup.key"
        shutil.unpack_archive(pathlib.Path(__file__).parents[1] / "backup/released/format-1.tar.xz", archive)
        key.write_text("0123456789abcdef" * 4)
        self.assertIn("requirepass is left out", self.hexad("restore", archive, "cache", "--key-file", key))
        self.start_candidate(HOSTS[0], "cache")
        port = self.json("redis", "cache")["address"].rpartition(":")[2]
        self.assertEqual(self.redis("mget", "image", "log", port=port).split(), ["1", "2"])
        self.assertEqual(self.redis("config", "get", "maxclients", port=port).split(), ["maxclients", "77"])

    def check_stop_with_a_paused_candidate(self):
        active = self.candidates[self.wait_for_active(), "redis"]
        active.send_signal(signal.SIGSTOP)
        try:
            self.assertIn("still runs", self.hexad("redis", "--stop", code=FAILED))
        finally:
            active.send_signal(signal.SIGCONT)
        self.wait_for("the paused candidate", lambda: len(self.server("redis")["supervisors"]) == len(HOSTS))

    def test_one_serves_and_the_others_take_over(self):
        self.assertRegex(self.hexad("up"), r"Redis serves on 127\.0\.0\.\d; .*\nConnect:  .*redis-cli")
        self.check_failover()
        self.check_settings()
        self.check_volume_commands()
        self.check_restore()
        if os.geteuid() == 0:  # otherwise a server's mount looks like a user's
            self.check_stop_with_a_paused_candidate()
        self.hexad("redis", "--stop")
        self.assertRaises(AssertionError, self.redis, "ping")
        self.assertIn('hexad_server_wanted{volume="redis"} 0', self.metrics(HOSTS[0]))


if __name__ == "__main__":
    main(private_network=True)
