"""The clone managers of three hosts: what a bundle permits, and what paused clones cost."""
import concurrent.futures
import json
import pathlib
import shutil
import subprocess

from harness import FAILED, PATIENCE_S, REFUSED, USAGE, attempt, main
from harness.metrics import scrape
from hosted import HOSTS, HostedTest

CLONES = 50


class HostClonesTest(HostedTest):
    engine = "redis"

    def setUp(self):
        super().setUp()
        self.hexad("up")
        self.start_managers()
        self.parent = self.json("redis")
        self.redis(self.parent, "set", "key", "parent")

    def redis(self, server, *words):
        return attempt("sh", "-c", server["connect"] + ' "$@"', "sh", *words).stdout.strip()

    def branch(self, name):
        self.hexad("clone", "redis", name)
        server = self.json("redis", name, "--pause-after", "1s")
        self.assertNotIn("error", server)
        return server

    def clone_candidates(self):
        pids = (self.candidates[host, None].pid for host in HOSTS)
        return [child for pid in pids for child in pathlib.Path(f"/proc/{pid}/task/{pid}/children").read_text().split()]

    def wait_for_no_candidate(self):
        self.wait_for("the candidates to exit", lambda: not self.clone_candidates())

    def restart_manager(self, host):
        self.candidates[host, None].kill()
        self.candidates[host, None].wait()
        self.start_manager(host)

    def test_paused_clones_need_no_process(self):
        with concurrent.futures.ThreadPoolExecutor(3) as jobs:
            clones = list(jobs.map(self.branch, (f"pr-{number}" for number in range(CLONES))))
        self.assertEqual(len({clone["address"].rpartition(":")[2] for clone in clones}), CLONES)
        self.wait_for_no_candidate()
        self.restart_manager(HOSTS[0])
        self.wait_for("its reports", lambda: [("paused", 3)] * CLONES == [
            (one["server"]["state"], len(one["server"]["supervisors"]))
            for one in self.status()["volumes"] if one["name"].startswith("pr-")])
        self.assertEqual(self.clone_candidates(), [])
        self.assertEqual(attempt("pgrep", "-f", f"{self.scratch}/.*/clones.d/").stdout, "")
        self.assertIn('hexad_server_wanted{volume="pr-7"} 0', scrape(f"{HOSTS[1]}:9431"))
        for clone in clones[:2]:  # no client is refused while the candidates start
            with concurrent.futures.ThreadPoolExecutor(12) as clients:
                counts = clients.map(lambda host: self.redis(clone, "-h", host, "incr", "n"), HOSTS * 4)
                self.assertEqual(sorted(map(int, counts)), list(range(1, 13)))
        self.wait_for_no_candidate()

    def check_passwords(self):
        def password(server):
            return pathlib.Path(server["password_file"]).read_text().strip()
        first = self.branch("pr")
        old = password(first)
        self.assertIn("WRONGPASS", self.redis(self.parent, "auth", old))
        self.assertIn("WRONGPASS", self.redis(first, "auth", password(self.parent)))
        self.hexad("volume", "drop", "pr", "--force")
        self.assertFalse(pathlib.Path(first["password_file"]).exists())
        self.wait_for("its files to go", lambda: not list(self.scratch.glob("*/clones.d/volumes/pr")))
        second = self.branch("pr")
        self.assertIn("WRONGPASS", self.redis(second, "auth", old))
        self.assertEqual(self.redis(second, "get", "key"), "parent")

    def check_managers_killed_during_a_start(self):
        self.hexad("clone", "redis", "busy")
        self.wait_for_no_candidate()
        command = self.start_child(self.command("redis", "busy", "--json"), stdout=subprocess.PIPE)
        self.wait_for("a candidate", self.clone_candidates)
        for host in HOSTS:
            self.restart_manager(host)
        server = json.loads(command.communicate(timeout=PATIENCE_S)[0])
        self.wait_for("its server", lambda: self.redis(server, "get", "key") == "parent")

    def check_restore(self):
        archive, key = self.scratch / "archive", self.scratch / "backup.key"
        shutil.unpack_archive(pathlib.Path(__file__).parents[1] / "backup/released/format-1.tar.xz", archive)
        key.write_text("0123456789abcdef" * 4)
        self.hexad("restore", archive, "cache", "--key-file", key)
        self.assertEqual(self.redis(self.json("redis", "cache"), "mget", "image", "log").split(), ["1", "2"])
        self.hexad("redis", "cache", "--stop")

    def check_what_the_bundle_does_not_permit(self):
        self.hexad("clone", "redis", "other")
        self.assertIn("outside the clones' range", self.hexad("redis", "other", "--port", "22", code=REFUSED))
        self.assertIn("do not serve postgres", self.hexad("postgres", "other", code=REFUSED))
        self.hexad("redis", "other", "--", "--dir", "/etc", code=USAGE)
        self.assertIn("init --serve redis:empty", self.hexad("redis", "empty", code=FAILED))
        self.hexad("init", "--clone-ports", "8100-8101")  # no host gets this bundle
        self.assertIn("no port is left", self.hexad("redis", "other", "--pause-after", "1s", code=REFUSED))
        self.assertIn("its bundle does not permit", self.hexad("redis", "other", code=FAILED))
        self.hexad("init", "--no-serve", "redis")
        for host in HOSTS:
            self.hexad("join", self.directory / f"{host}.tar", "--root", self.scratch / host)
        self.wait_for_no_candidate()
        self.wait_for("doctor", lambda: "cannot serve volume busy" in self.attempt("doctor").stdout)

    def test_bad_cases(self):
        self.check_passwords()
        self.check_managers_killed_during_a_start()
        self.check_restore()
        self.check_what_the_bundle_does_not_permit()


if __name__ == "__main__":
    main(private_network=True)
