#!/usr/bin/env python3
"""cluster-scripts/seeds, with a shell script in the simulator's place."""
import pathlib
import re
import shutil
import signal
import subprocess
import tempfile
import time
import unittest

SEEDS = pathlib.Path(__file__).resolve().parents[2] / "cluster-scripts/seeds"
SIMULATOR = """#!/bin/sh
[ "$1" = --list-workloads ] && exec printf '%s\\n' {flags}
echo "$1 $3" >>runs
case $1 in
  --fails) echo "FAILED (I1 durability) seed $3 lost a commit"; echo "replay: ..."; exit 10 ;;
  --crashes) kill -KILL $$ ;;
  --hangs) sleep 600 & echo $! >child.new; mv child.new child; wait ;;
esac
"""
NO_TIME = "0.000001"  # minutes


class Seeds(unittest.TestCase):
    def setUp(self):
        self.directory = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))

    def write_script(self, name, text):
        path = self.directory / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(text)
        path.chmod(0o755)

    def start(self, *arguments, script=SEEDS):
        process = self.enterContext(subprocess.Popen(
            [script, *arguments], cwd=self.directory, text=True, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
            preexec_fn=lambda: signal.signal(signal.SIGINT, signal.SIG_DFL)))  # a background job ignores it
        self.addCleanup(process.terminate)
        return process

    def search(self, flags, *arguments):
        self.write_script("sim", SIMULATOR.format(flags=flags))
        return self.start("--simulator", "sim", *arguments)

    def finish(self, process, exit_code):
        output = process.communicate(timeout=120)[0]
        self.assertEqual(process.returncode, exit_code, output)
        self.assertNotIn("Traceback", output)
        return output

    def runs(self):
        return [line.split() for line in (self.directory / "runs").read_text().splitlines()]

    def wait_until(self, condition):
        deadline = time.monotonic() + 60
        while not condition():
            self.assertLess(time.monotonic(), deadline)
            time.sleep(0.01)

    def assert_child_ends(self):
        stat = pathlib.Path("/proc", (self.directory / "child").read_text().strip(), "stat")

        def ended():
            try:
                return ") Z " in stat.read_text()
            except (FileNotFoundError, ProcessLookupError):
                return True
        self.wait_until(ended)

    def test_counts_the_distinct_seeds_of_every_listed_workload(self):
        for minutes in "0.02", "0.1", "0.5":  # until the time has sufficed to repeat a workload
            (self.directory / "runs").write_text("")
            output = self.finish(self.search("--old --new", minutes), 0)
            if len(runs := self.runs()) > 2:
                break
        self.assertGreater(len(runs), 2)
        self.assertEqual(len({seed for _, seed in runs}), len(runs))
        for flag in ("--old", "--new"):
            self.assertRegex(output, rf"(?m)^{flag} +{sum(ran == flag for ran, _ in runs)} +0$")

    def test_a_failure_is_printed_with_a_command_that_repeats_it(self):
        output = self.finish(self.search("--fails --passes --crashes", NO_TIME, "--jobs", "1"), 1)
        verdict = f"(I1 durability) seed {self.runs()[0][1]} lost a commit"
        self.assertIn(f"FAILED --fails, exit code 10: {verdict}", output)
        self.assertIn("FAILED --crashes, signal 9", output)
        self.assertRegex(output, r"--fails +1 +1\n--passes +1 +0\n--crashes +1 +1\ntotal +3 +2\n")
        again = subprocess.run(re.search("repeat: (.*)", output)[1], shell=True, cwd=self.directory, text=True,
                               stdout=subprocess.PIPE)
        self.assertIn(verdict, again.stdout)

    def test_a_hang_is_a_failure_and_leaves_no_process(self):
        output = self.finish(self.search("--hangs", NO_TIME, "--timeout", "3"), 1)
        self.assertIn("FAILED --hangs, no result within 3 s\n  repeat: ./sim --hangs --seed ", output)
        self.assert_child_ends()

    def test_an_interrupt_reports_and_leaves_no_process(self):
        process = self.search("--passes --hangs", "60", "--jobs", "1")
        self.wait_until((self.directory / "child").exists)
        process.send_signal(signal.SIGINT)
        self.assertRegex(self.finish(process, 130), r"--passes +1 +0\n--hangs +0 +0\n.*\nInterrupted")
        self.assert_child_ends()

    def test_builds_the_simulator_first(self):
        self.write_script("build/bin/hexad-sim", SIMULATOR.format(flags="--passes"))
        self.write_script("cluster-scripts/build", '#!/bin/sh\necho "built $*"\n')
        copy = shutil.copy(SEEDS, self.directory / "cluster-scripts")
        self.assertIn("built hexad-sim", self.finish(self.start(NO_TIME, script=copy), 0))
        self.write_script("cluster-scripts/build", "#!/bin/sh\nexit 1\n")
        self.assertIn("did not build", self.finish(self.start(NO_TIME, script=copy), 2))

    def test_refuses_bad_input(self):
        for minutes in ("0", "-1", "nan", "inf", "1h"):
            self.assertIn("is not a positive number", self.finish(self.search("--passes", minutes), 2))
        self.assertIn("between 1 and 256", self.finish(self.search("--passes", "1", "--jobs", "0"), 2))
        self.assertIn("listed no workloads", self.finish(self.search("", "1"), 2))
        self.assertIn("cannot run the simulator", self.finish(self.start("1", "--simulator", "./missing"), 2))


if __name__ == "__main__":
    unittest.main()
