"""hexad chaos as a command: its report, its refusals, and that it cleans up however it ends."""
import json
import pathlib
import signal
import subprocess

import harness
from harness import FAILED, PATIENCE_S, USAGE
from harness.chaos import ChaosTest
from harness.cluster import Cluster


class Command(ChaosTest):
    def test_reports_the_outage_of_a_lost_quorum(self):
        report = self.play("2s cut az:b\n3s pause az:a,n3\n", "--html", "report.html")
        self.assertTrue(report["passed"])
        self.assertIn("commits/s", report["episodes"][0]["effect"])
        self.assertIn("writes stop", report["episodes"][1]["effect"])
        self.assertGreater(max(outage["to_ms"] - outage["from_ms"] for outage in report["outages"]), 2000)
        self.assertRegex((self.scratch / "report.html").read_text(), r'(?s)"outage \d.*"pause az:a,n3"')

    def test_bad_input_starts_nothing(self):
        self.assertIn('scenario.txt:1: "n9"', self.play("1s kill n9\n", code=USAGE)["error"]["what"])
        self.assertIn("scenario.txt", self.play("1s wait\n" * 1_000_000, code=USAGE)["error"]["what"])
        self.chaos("--run", "true", code=USAGE)
        self.chaos("--save", "scenario.txt", code=USAGE)

    def test_the_users_command_decides_and_its_forks_end(self):
        command = "setsid sleep 1000 >/dev/null 2>&1 & psql \"$DATABASE_URL\" -Xc 'select 1' && exit 7"
        report = self.chaos("--workload", "sql", "--seed", "3", "--run", command, code=FAILED)
        self.assertEqual(report["violations"], [{"kind": "command_failed", "what": "the command exited with 7"}])
        self.assertIn("workload sql", (self.scratch / "chaos-sql-3.txt").read_text())

    def test_a_signal_leaves_nothing(self):
        for number, marker in ((signal.SIGINT, "*/cluster/pids/n1.json"), (signal.SIGKILL, "*/cluster/chaos.acks")):
            with subprocess.Popen(self.command, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL,
                                  **self.options) as chaos:
                self.addCleanup(chaos.kill)
                harness.wait_for(marker, lambda marker=marker: list(self.temporary.glob(marker)))
                chaos.send_signal(number)
                self.assertEqual(chaos.wait(PATIENCE_S), FAILED if number == signal.SIGINT else -number)
            self.wait_until_removed()

    def test_ctrl_c_without_a_quorum_removes_its_server_and_spares_another_cluster(self):
        other = Cluster(self.command[0])
        self.addCleanup(other.close)
        pids = [node["pid"] for node in other.status()["nodes"]]
        self.options["env"]["HEXAD_DIR"] = other.folder
        (self.scratch / "scenario.txt").write_text("workload redis\n10min pause az:a,n3\n")
        chaos = self.enterContext(subprocess.Popen([*self.command, "--scenario", "scenario.txt"], **self.options))
        self.addCleanup(chaos.kill)
        harness.wait_for("the pause", lambda: self.is_paused("n3"))
        chaos.send_signal(signal.SIGINT)
        self.assertEqual(chaos.wait(PATIENCE_S), FAILED)
        self.wait_until_removed()
        self.assertEqual(set(other.states().values()), {"up"})
        self.assertEqual([node["pid"] for node in other.status()["nodes"]], pids)

    def is_paused(self, node):
        return any("State:\tT" in pathlib.Path(f"/proc/{json.loads(file.read_text())['pid']}/status").read_text()
                   for file in self.temporary.glob(f"*/cluster/pids/{node}.json"))


if __name__ == "__main__":
    harness.main()
