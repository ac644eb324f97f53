"""Faults that end by themselves, disk faults, and a benchmark that outlasts an outage."""
import json
import os
import signal
import subprocess

import harness
from harness import FAILED, LONG, REFUSED, USAGE, ClusterTest


class Faults(ClusterTest):
    def cuts(self):
        return {(link["from"], link["to"]) for link in self.status()["faults"]["links"] if link["cut"]}

    def expire_last_fault(self):
        """Does now what its timer would do."""
        journal = (self.directory / "faults.jsonl").read_text().splitlines()
        self.hexad("heal", "--expire", json.loads(journal[-1])["id"])

    def test_each_fault_ends_by_itself_or_with_heal(self):
        self.start()
        self.sql("create table t (n int); insert into t values (1)")
        self.assertIn("hexad up --faults", self.hexad("cut", "az:b", code=USAGE))
        self.hexad("up", "--faults")
        self.assertEqual(self.column("select n from t"), [1])

        self.hexad("cut", "n3")
        self.hexad("slow", "n1", "--jitter", "0.5ms", "--bandwidth", "10MB/s")
        alone = self.cuts()
        self.hexad("cut", "az:b", "--for", "1h")
        status = self.status()
        self.assertEqual(status["can_lose"]["write"]["nodes"], 0)
        self.assertIn("n4", [link["to"] for link in status["faults"]["links"] if link["from"] == "compute"])
        self.expire_last_fault()
        self.assertEqual(self.cuts(), alone)
        self.hexad("heal", "n3")
        self.assertEqual(self.cuts(), set())
        self.hexad("cut", "n1", "--for", "1s", "--force")
        self.hexad("cut", "n3", "--for", "1.5s", "--force")
        self.wait_for("both cuts to end", lambda: not self.cuts())
        self.hexad("slow", "n2", "--disk", "4ms", "--for", "1h")
        self.hexad("slow", "n2", "--disk", "1ms", "--for", "0.5s")
        self.wait_for("the first delay", lambda: self.status()["faults"]["disks"][0]["fsync_delay_us"] == 4000)
        self.assertRegex(self.hexad("status"), r"slow n2 ends in (59|60) min")
        self.assertIn("n1 <-> n2: jitter 500 us, 10000 kB/s", self.hexad("heal"))

        self.wait_until_healthy()
        self.hexad("disk", "full", "az:a,n3", code=REFUSED)
        for action, state in ("kill", "down"), ("pause", "paused"):
            self.hexad(action, "n1", "--for", "1h", "--force")
            self.assertEqual(self.cluster.states()["n1"], state)
            self.expire_last_fault()
        self.wait_until_healthy()
        for fault in (["kill", "n1"], ["pause", "n2"], ["disk", "full", "n3"], ["disk", "fail", "n4"]):
            self.hexad(*fault, "--for", "2s", "--force")
        self.wait_for("a commit", lambda: self.attempt("sql", "insert into t values (2)").returncode == 0)
        self.wait_for("the disks to heal", lambda: not self.status()["faults"]["disks"])
        self.wait_until_healthy()

    def test_up_reports_only_the_retention_that_it_knows(self):
        self.start("--faults")
        self.hexad("volume", "retain", "main", "--retention-log", "64MiB")
        self.assertIn("at most 64 MiB per node, 384 MiB in total.\n", self.hexad("up"))
        if LONG:  # up waits a minute for the volume
            self.hexad("disk", "full", "az:a,az:b", "--force")
            self.hexad("kill", "compute")
            self.assertNotIn("log retained", self.hexad("up", code=FAILED))

    def test_a_fault_ends_after_its_commands_process_group_is_killed(self):
        self.start()
        pid = self.node("n1")["pid"]
        shell = self.start_child(["sh", "-c", '"$@"; sleep 600', "sh", *self.command("kill", "n1", "--for", "3s")],
                                 start_new_session=True)
        self.wait_for("the fault", lambda: self.node("n1")["pid"] != pid)
        os.killpg(shell.pid, signal.SIGKILL)
        self.wait_for("its end", lambda: self.cluster.states()["n1"] == "up")

    def test_the_end_of_a_fault_neither_revives_nor_ends_another(self):
        self.start("--faults")
        self.hexad("cut", "az:b")
        self.hexad("heal", "n3")
        of_n4 = self.cuts()
        self.hexad("cut", "n3", "--for", "0.5s", "--force")
        self.wait_for("the timed cut to end", lambda: self.cuts() == of_n4)
        self.hexad("heal")

        self.hexad("slow", "az:b", "--net", "1ms")
        self.hexad("heal", "n3")
        delays = self.status()["faults"]["links"]
        self.hexad("slow", "n3", "--net", "2ms", "--for", "0.5s")
        self.wait_for("the timed delay to end", lambda: self.status()["faults"]["links"] == delays)
        self.hexad("heal")

        self.hexad("disk", "fail", "n1", "--force")
        self.hexad("kill", "n2", "--force")
        self.hexad("disk", "fail", "n2", "--force")
        self.hexad("heal", "n2")
        self.assertEqual(self.cluster.states()["n2"], "down")
        self.wait_for("a commit", lambda: self.attempt("sql", "create table if not exists t (n int)").returncode == 0)
        self.wait_for("the failed fsync", lambda: self.cluster.states()["n1"] == "down")
        self.hexad("down")
        self.hexad("up")
        self.wait_until_healthy()
        self.assertIn("a@b.c", self.hexad("sql", "select\n'a@b.c' as mail"))

    def test_flipped_bits_are_repaired_and_a_benchmark_reports_its_outage(self):
        self.start("--faults")
        self.assertIn("no data to corrupt", self.hexad("disk", "corrupt", "n3", code=harness.FAILED))
        self.hexad("bench", "write", "--seconds", "0.5", "--record-bytes", "4kB", "--pages", "256")
        self.assertTrue(self.json("disk", "corrupt", "n3", "--bits", "64")["detected"])

        page, acks = self.scratch / "run.html", self.scratch / "acks"
        bench = self.start_child(
            self.command("bench", "write", "--seconds", "6s", "--warmup", "200ms", "--depth", "4", "--pages", "256",
                         "--keep-going", "--progress", "--html", page, "--ack-log", acks, "--json"),
            stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True)
        self.assertRegex(bench.stderr.readline(), r"1 s +[\d,]+ MTRs/s")
        self.hexad("kill", "az:a,n3", "--for", "2s", "--force")
        report = json.loads(bench.communicate()[0])
        self.assertEqual(bench.returncode, 0)
        self.assertGreater(max(outage["to_ms"] - outage["from_ms"] for outage in report["outages"]), 1500)
        self.assertEqual([report["options"][key] for key in ("depth", "warmup", "keep_going")], [4, 0.2, True])
        self.assertIn(report["version"], self.hexad("--version"))
        self.assertIn("kill az:a,n3 --for 2s", page.read_text())
        self.wait_until_healthy()
        self.hexad("bench", "write", "--seconds", "0.1", "--pages", "256", "--ack-log", acks)
        self.hexad("verify", "bench", "--ack-log", acks)


if __name__ == "__main__":
    harness.main()
