"""The runner of backups and mirrors as a supervised process: in a local cluster, and on three hosts."""
import json
import os
import re
import shutil
import signal
import subprocess

import harness
from harness.loopback import OWN_ADDRESSES, LoopbackTest
from harness.metrics import scrape


class JobTest(harness.ClusterTest):
    def status(self):
        return json.loads(self.hexad("status", "--json"))

    def job(self):
        jobs = self.status()["jobs"]
        return jobs[0] if jobs else {}

    def await_job(self, **fields):
        return self.wait_for(f"a job with {fields}", lambda: fields.items() <= (job := self.job()).items() and job)

    def start_backup(self, *options, code=0):
        self.archive, self.key = self.scratch / "archive", self.scratch / "backup.key"
        return self.hexad("backup", "start", "main", self.archive, "--key-file", self.key, *options, code=code)


class Local(JobTest):
    def commit(self):
        self.sql("insert into t values (1)")

    def test_crash_kill_restart_a_failing_store_and_a_copy(self):
        self.start()
        self.sql("create table t(a int)")
        self.start_backup()
        verified = self.wait_for("the first verification", lambda: self.job()["verified_us"])
        self.assertRegex(self.hexad("status"), r"Backup of main: [\d.]+ s behind, back to \S+, no gaps, verified")
        port = int(self.node("n1")["address"].rpartition(":")[2]) - 1
        self.assertIn('hexad_job_up{kind="backup",volume="main"} 1', scrape(f"127.0.0.1:{port}"))

        crashed = self.status()["runner_pid"]
        os.kill(crashed, signal.SIGKILL)
        self.wait_for("another runner", lambda: self.status()["runner_pid"] not in (None, crashed))
        self.hexad("kill", "runner")
        self.assertRegex(self.hexad("doctor", code=1), "the runner is down.*a gap begins in")
        self.commit()
        self.hexad("restart", "runner")
        self.await_job(state="running")

        self.hexad("pause", "runner")
        hidden = self.archive.rename(self.scratch / "hidden")
        self.archive.write_text("not a directory")
        self.hexad("resume", "runner")
        self.commit()
        self.await_job(state="failing")
        self.assertIn("the backup of main is failing", self.hexad("doctor", code=1))
        self.commit()
        self.hexad("pause", "runner")
        self.archive.unlink()
        hidden.rename(self.archive)
        self.hexad("resume", "runner")
        self.await_job(state="running")
        self.assertIn("it works again", self.hexad("logs", "runner"))

        # Only the runner's last act can store this commit.
        self.start_backup("--every", "10m")
        self.commit()
        self.assertRegex(self.hexad("down"), "(?s)compute stopped.*runner stopped.*n1 stopped")
        self.check_copy_leaves_the_archive_alone()
        self.hexad("up")
        self.hexad("restore", self.archive, "main", "--as", "restored", "--key-file", self.key)
        self.assertEqual(self.column("select count(*) from t", "restored"), [4])
        self.assertEqual(self.await_job(state="running", gaps=0)["verified_us"], verified)

        self.assertIn("the archive stays", self.hexad("volume", "drop", "main", "--force"))
        self.assertEqual(self.status()["jobs"], [])

    def test_an_emptied_series_and_a_lost_key_are_stored_again_and_an_emptied_archive_fails(self):
        self.start()
        self.sql("create table t(a int)")
        self.start_backup("--keep", "2s")  # and so it is listed that often
        self.wait_for("the first verification", lambda: self.job()["verified_us"])
        shutil.rmtree(self.archive / "main")
        self.commit()
        self.wait_for("the loss to be noticed", lambda: "lost" in self.hexad("logs", "runner"))
        self.wait_for("a new image", lambda: list(self.archive.glob("main/*/image/*")) and self.job()["healthy"])
        self.hexad("restore", self.archive, "main", "--as", "restored", "--key-file", self.key)
        self.assertEqual(self.column("select count(*) from t", "restored"), [1])

        for key in self.archive.glob("key-*"):
            key.unlink()
        self.wait_for("the key object", lambda: list(self.archive.glob("key-*")))
        self.archive.rename(self.scratch / "unmounted")
        self.archive.mkdir()
        self.await_job(state="failing")

    def test_a_drop_keeps_the_commits_that_were_not_stored_yet(self):
        self.start()
        self.sql("create table t(a int)")
        self.start_backup("--every", "10m")
        self.commit()
        self.hexad("volume", "drop", "main", "--force")
        self.hexad("restore", self.archive, "main", "--as", "restored", "--key-file", self.key)
        self.assertEqual(self.column("select count(*) from t", "restored"), [1])

    def check_copy_leaves_the_archive_alone(self):
        objects = sorted(self.archive.rglob("*"))
        original, self.directory = self.directory, shutil.copytree(self.directory, self.scratch / "copy")
        self.addCleanup(subprocess.run, self.command("down", "--wipe"), capture_output=True, check=True)
        self.hexad("up")
        self.commit()
        self.assertIn("is a copy", self.await_job(state="unable")["error"])
        self.hexad("down", "--wipe")
        self.assertEqual(sorted(self.archive.rglob("*")), objects)
        self.directory = original


class Hosts(JobTest, LoopbackTest):
    hosts = OWN_ADDRESSES[:3]

    def setUp(self):
        super().setUp()
        self.hexad("init", "--hosts", ",".join(self.hosts))
        self.join(*self.hosts)
        self.hexad("up")

    def run_printed_commands(self, printed, host):
        """The host's root directory stands for ssh."""
        command = re.search(rf"ssh root@{re.escape(host)} (install .*)", printed)[1]
        subprocess.run(["sh", "-c", command.replace("/etc/", f"{self.scratch / host}/etc/")], check=True)

    def test_a_host_with_the_files_takes_the_job_and_another_takes_over(self):
        h1, h2, _ = self.hosts
        printed = self.start_backup(code=1)
        self.assertRegex(self.hexad("doctor", code=1), "cannot read .*/etc/hexad/jobs/backup-main/key")
        self.run_printed_commands(printed, h2)
        self.await_job(state="running", runner=h2, gaps=0)
        self.run_printed_commands(printed, h1)
        self.units[h2, "hexad-runner"].kill()
        self.hexad("page", "main", "0", "--write", "during the takeover")
        lsn = self.status()["volumes"][0]["vdl"]
        self.await_job(state="running", runner=h1, lsn=lsn, gaps=0)
        self.run_printed_commands(self.hexad("backup", "rekey", "main", self.scratch / "new.key", code=1), h1)
        self.await_job(state="running", runner=h1)
        self.hexad("backup", "stop", "main")
        self.assertEqual(self.status()["jobs"], [])


if __name__ == "__main__":
    harness.main()
