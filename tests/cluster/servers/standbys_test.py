"""Redis on three hosts: a standby counts only if it could serve, and the server moves when it should."""
import shutil

from harness import FAILED, PATIENCE_S, REFUSED, USAGE, main, run
from hosted import HOSTS, HostedTest


class StandbysTest(HostedTest):
    engine = "redis"

    def hosts_in(self, phase):
        return [one["candidate"] for one in self.server("redis")["supervisors"] if one["phase"] == phase]

    def wait_for_standbys(self):
        self.wait_for("two standbys", lambda: len(self.hosts_in("standby")) == 2 and self.hosts_in("serving"))
        return self.hosts_in("standby")

    def redis(self, *words):
        password = (self.directory / "password").read_text().strip()
        return run("env", f"REDISCLI_AUTH={password}", "redis-cli", "--tls", "--cacert", self.directory / "ca.crt",
                   "-p", 7379, *words)

    def restart_candidate(self, host, prefix=()):
        self.candidates[host, "redis"].terminate()
        self.candidates[host, "redis"].wait(PATIENCE_S)
        self.start_candidate(host, prefix=prefix)

    def assert_unfit(self, host, why):
        self.wait_for("the check", lambda: self.hosts_in("unfit") == [host])
        self.assertRegex(self.hexad("doctor", code=FAILED), rf"(?s){host} is not fit.*{why}")
        self.hexad("status", "--wait", "--timeout", "1s", code=FAILED)
        self.assertIn('hexad_server_unfit{volume="redis"} 1', self.metrics(host))
        self.assertIn(why, self.hexad("redis", "--switch-to", host, code=REFUSED))

    def check_switchover(self):
        self.hexad("redis", "--switch-to", HOSTS[0], "--stop", code=USAGE)
        for count, host in enumerate(self.wait_for_standbys(), 1):
            self.assertEqual(self.json("redis", "--switch-to", host)["address"], f"{host}:7379")
            self.assertEqual(self.redis("incr", "key"), str(count))
            self.wait_for_standbys()

    def check_a_missed_bundle(self):
        missed = self.wait_for_standbys()[0]
        old = shutil.copytree(self.directory, self.scratch / "old")
        self.hexad("init")
        for host in sorted(HOSTS, key=lambda host: host == missed):
            if host == missed:
                self.assert_unfit(missed, "it has bundle 1")
            self.hexad("join", self.directory / f"{host}.tar", "--root", self.scratch / host)
        self.assertIn("this directory is an old copy", run(self.program, "doctor", "--dir", old, code=FAILED))

    def check_a_missing_file(self):
        settings = self.scratch / "settings"
        settings.mkdir()
        self.scratch.chmod(0o755)
        (settings / "more.conf").write_text("maxclients 77\n")
        self.hexad("redis", "--", "--include", settings / "more.conf")
        host = self.wait_for_standbys()[0]
        self.restart_candidate(host, ["unshare", "--mount", "sh", "-ec", 'mount -t tmpfs - "$0"; exec "$@"', settings])
        self.assert_unfit(host, "more.conf")
        self.restart_candidate(host)

    def check_a_firewall(self):
        host = self.wait_for_standbys()[0]
        rule = f"type filter hook input priority 0; ip daddr {host} tcp dport 7379 drop;"
        run("/usr/sbin/nft", f"table ip test {{ chain input {{ {rule} }}; }}")
        self.assertIn(f"cannot reach {host}:7379, a standby", self.hexad("doctor", code=FAILED))
        run("/usr/sbin/nft", "delete table ip test")
        self.assertNotIn("cannot reach", self.attempt("doctor").stdout)

    def check_a_disk_that_hangs(self):
        """Opening a FIFO without a reader blocks, as a frozen file system does."""
        [sick] = self.hosts_in("serving")
        fifo, heartbeat = self.scratch / "fifo", self.scratch / sick / "redis/heartbeat"
        run("mkfifo", fifo)
        (self.scratch / "link").symlink_to(fifo)
        (self.scratch / "link").rename(heartbeat)
        try:
            self.wait_until_up("redis", lambda server: not server["address"].startswith(sick))
            self.assertEqual(self.redis("get", "key"), "2")
            self.assertIn("hangs", self.hexad("doctor", code=FAILED))
        finally:
            heartbeat.unlink()
            run("cat", fifo)
        self.assertIn(sick, self.wait_for_standbys())

    def test_standbys(self):
        self.hexad("up")
        self.check_switchover()
        self.check_a_missed_bundle()
        self.check_a_missing_file()
        self.check_a_firewall()
        self.check_a_disk_that_hangs()


if __name__ == "__main__":
    main(private_network=True)
