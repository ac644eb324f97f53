#!/usr/bin/env python3
"""cluster-scripts/test: its plan, and its runner with fake steps."""
import os
import pathlib
import re
import runpy
import shutil
import subprocess
import tempfile
import types
import unittest

ROOT = pathlib.Path(__file__).resolve().parents[2]
plan = types.SimpleNamespace(**runpy.run_path(str(ROOT / "cluster-scripts/steps/plan.py")))
PREFIXES = plan.groups_by_prefix((ROOT / "layers.txt").read_text(), (ROOT / "tests/groups.txt").read_text())
GROUPS = sorted(set(PREFIXES.values()))
COSTS = plan.parse_costs((ROOT / "cluster-scripts/steps/costs.txt").read_text())
LIMIT_S = 65 * 60


def order_of_groups(steps, kind):
    return [step.partition(".")[0] for step in steps if step.endswith("." + kind)]


class Order(unittest.TestCase):
    def test_a_path_has_the_group_of_its_longest_prefix(self):
        groups = plan.groups_by_prefix("# text\na 0 volume\na/b 1 sql a\na/main.cc 1 files a\n", "sql unit/sql\n")
        expected = {"a/x.cc": "volume", "a/b/c/x.h": "sql", "a/bc.h": "volume", "a/main.cc": "files",
                    "tests/unit/sql_test.cc": "sql", "README.md": "tools"}
        self.assertEqual({path: plan.group_of(path, groups) for path in expected}, expected)

    def test_the_touched_groups_follow_the_first_tier(self):
        steps = plan.all_steps(["a", "b", "c"], ["b"], 0)
        self.assertEqual(steps[:len(plan.REQUIRED)], list(plan.REQUIRED))
        of_groups = [step[0] for step in steps if "." in step]
        self.assertEqual(of_groups.count("b"), 8)
        self.assertEqual(of_groups[:8], ["b"] * 8)

    def test_the_hash_picks_the_group_to_start_at(self):
        orders = ["".join(order_of_groups(plan.all_steps("abcd", "b", commit), "slow")) for commit in range(5)]
        self.assertEqual(orders, ["bacd", "bcda", "bcda", "bdac", "bacd"])

    def test_short_steps_precede_slow_ones(self):
        steps = plan.all_steps("ab", "ab", 0)
        self.assertLess(steps.index("b.second"), steps.index("a.slow"))

    def test_without_a_limit_each_step_runs_once_after_its_builds(self):
        steps = plan.all_steps(GROUPS, ["sql"], 7)
        chosen, left_out = plan.forecast(steps, float("inf"), lambda step: 1e6)
        self.assertEqual((sorted(chosen), left_out), (sorted(set(steps)), []))
        for step in chosen:
            for build in plan.builds_for(step):
                self.assertLess(chosen.index(build), chosen.index(step))


class Time(unittest.TestCase):
    def test_only_computing_takes_longer_on_a_slow_machine(self):
        costs = {"waits": plan.Cost(100, 10), "computes": plan.Cost(100, 200)}
        self.assertAlmostEqual(plan.estimate("waits", costs, 3), 120 * plan.MARGIN)
        self.assertAlmostEqual(plan.estimate("computes", costs, 3), 300 * plan.MARGIN)
        self.assertAlmostEqual(plan.estimate("computes", costs, 0.5), 100 * plan.MARGIN)

    def test_an_unmeasured_step_counts_as_a_whole_group(self):
        self.assertGreater(plan.estimate("new", {}, 1), 20 * 60)

    def test_a_shorter_step_takes_the_place_of_one_that_does_not_fit(self):
        seconds = {"a.slow": 11, "b.slow": 10}
        self.assertEqual(plan.forecast(list(seconds), 10, seconds.get), (["b.slow"], ["a.slow"]))

    def test_a_build_does_not_start_unless_its_tests_fit_too(self):
        seconds = {"build-asan": 8, "a.asan": 3}
        self.assertIsNone(plan.next_step(list(seconds), 10, seconds.get))
        self.assertEqual(plan.next_step(list(seconds), 11, seconds.get), "build-asan")
        self.assertEqual(plan.next_step(["a.asan"], 3, seconds.get), "a.asan")

    def test_other_steps_run_while_a_build_is_in_the_background(self):
        def first_of(*pending):
            return plan.next_step(pending, 10, lambda step: 1, background=["build-asan"])
        self.assertEqual(first_of("build-asan", "a.asan", "a.slow", "b.second"), "b.second")
        self.assertEqual(first_of("build-asan", "a.asan", "a.slow"), "build-asan")
        self.assertEqual(first_of("build-asan", "a.asan"), "build-asan")
        self.assertEqual(first_of("a.asan", "a.slow"), "a.asan")

    def test_a_slower_machine_leaves_steps_out_but_never_the_required_ones(self):
        steps = plan.all_steps(GROUPS, ["volume"], 0)
        for slowness in (1, 2, 4, 50):
            def seconds_of(step):
                return plan.estimate(step, COSTS, slowness)
            chosen, left_out = plan.forecast(steps, LIMIT_S, seconds_of)
            self.assertEqual(sorted(chosen + left_out), sorted(steps))
            self.assertEqual(chosen[:len(plan.REQUIRED)], list(plan.REQUIRED))
            if len(chosen) > len(plan.REQUIRED):
                self.assertLessEqual(sum(map(seconds_of, chosen)), LIMIT_S)
        self.assertEqual(chosen, list(plan.REQUIRED))

    def test_measured_tests_update_the_table_and_builds_do_not(self):
        table = "# text\na.build 100 200\na.slow 500 500\nb.slow 7 7\n"
        passed = {"a.build": plan.Cost(1, 1), "a.slow": plan.Cost(100, 40), "b.slow": plan.Cost(900, 900)}
        self.assertEqual(plan.parse_costs(plan.updated_costs(table, passed, 2)),
                         {"a.build": plan.Cost(100, 200), "a.slow": plan.Cost(80, 20), "b.slow": plan.Cost(7, 7)})

    def test_the_table_has_a_row_for_each_step_of_ci(self):
        self.assertEqual(set(COSTS), {*plan.all_steps(GROUPS, [], 0), *plan.steps_of(GROUPS, ["first"])})


# The step in $HANGS never ends, and the one in $FAILS fails. A test step reports one test, as ctest would.
FAKE_STEP = """#!/bin/bash
if [[ $1 == has-history ]]; then exec git rev-parse --quiet --verify HEAD &>/dev/null; fi
echo "$*" >>ran
if [[ $1 == "$HANGS" ]]; then echo $$ >pid; exec sleep 600; fi
if [[ $1 == first && -n $HANGS ]]; then until [[ -s pid ]]; do sleep 0.05; done; fi
if [[ $1 =~ (first|second|slow)$ ]]; then
  echo '<testsuite><testcase name="one" status="run"/></testsuite>' >"build/test-logs/$1.xml"
  echo "100% tests passed, 0 tests failed out of 1"
fi
[[ $1 != "$FAILS" ]]
"""


class Runner(unittest.TestCase):
    def setUp(self):
        self.tree = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        shutil.copytree(ROOT / "cluster-scripts", self.tree / "cluster-scripts")
        shutil.copytree(ROOT / ".ci", self.tree / ".ci")
        (self.tree / "tests").mkdir()
        costs = dict.fromkeys(plan.all_steps(["sql", "tools"], [], 0), "1 1") | {"sql.slow": "600 600"}
        files = {"cluster-scripts/test-step": FAKE_STEP, "cluster-scripts/install": "#!/bin/sh\n",
                 "cluster-scripts/steps/costs.txt": "".join(f"{step} {cost}\n" for step, cost in costs.items()),
                 "layers.txt": "", "tests/groups.txt": "sql sql\ntools tool\n", "tests/expected_skips.txt": ""}
        for name, text in files.items():
            (self.tree / name).write_text(text)

    def commit(self, path):
        (self.tree / path).touch()
        for command in (["init"], ["add", path], ["commit", "--no-gpg-sign", "-m", path]):
            subprocess.run(["git", "-c", "user.name=test", "-c", "user.email=test@localhost", *command],
                           cwd=self.tree, check=True, capture_output=True)

    def run_script(self, command, exit_code=0, **environment):
        # The background steps would starve beside the other tests.
        (self.tree / "chrt").write_text('#!/bin/sh\nshift 2\nexec "$@"\n')
        (self.tree / "chrt").chmod(0o755)
        environment = {**os.environ, "PATH": f"{self.tree}:{os.environ['PATH']}", "HANGS": "", "FAILS": "",
                       "GIT_CEILING_DIRECTORIES": str(self.tree.parent), **environment}
        done = subprocess.run(command.split(), cwd=self.tree, env=environment, text=True, stdout=subprocess.PIPE,
                              stderr=subprocess.STDOUT, timeout=240)
        self.assertEqual(done.returncode, exit_code, done.stdout)
        return done.stdout

    def ran(self):
        return (self.tree / "ran").read_text().splitlines()

    def test_a_group_runs_only_its_own_steps(self):
        self.run_script("cluster-scripts/test sql --slowness 1")
        self.assertEqual(self.ran(), plan.steps_of(["sql"], ["build", "first", "second", "slow", "build-bugs", "bugs"]))
        measured = plan.parse_costs((self.tree / "build/test-logs/costs.txt").read_text())
        self.assertLess(measured["sql.slow"].wall_seconds, 600)

    def test_a_slow_machine_says_what_it_left_out(self):
        self.commit("tests/tool")
        output = self.run_script("cluster-scripts/test --all --minutes 65 --slowness 6")
        self.assertIn("The newest commits touch these groups: tools\n", output)
        self.assertIn("Left out, since they might end after minute 65: sql.slow\n", output)
        self.assertEqual(set(self.ran()), set(plan.all_steps(["sql", "tools"], [], 0)) - {"sql.slow"})
        for kind in "second", "bugs":
            self.assertLess(self.ran().index(f"tools.{kind}"), self.ran().index(f"sql.{kind}"))
        self.assertTrue(output.endswith("100% tests passed, 0 tests failed out of 1\n"), output)

    def test_a_failed_step_fails_the_run_after_the_others_have_run(self):
        for step in ("build", "tidy-recent"):
            output = self.run_script("cluster-scripts/test", exit_code=1, FAILS=step)
            self.assertIn(f"test: failed: {step};", output)
            self.assertIn("== first\n100% tests passed", output)

    def test_a_background_build_does_not_prolong_the_run(self):
        self.commit("tests/tool")
        output = self.run_script("cluster-scripts/test --all --minutes 0.001 --slowness 1", HANGS="build-asan")
        self.assertRegex(output, r"Left out, since .*: build-asan build-tsan tools.asan")
        self.assertEqual(set(self.ran()), {*plan.REQUIRED, "build-asan"})
        subprocess.run(["tail", "-s", "0.05", "--pid", (self.tree / "pid").read_text().strip(), "-f", "/dev/null"],
                       check=True, timeout=120)

    def test_ci_runs_without_history_and_measures_the_machine(self):
        output = self.run_script(".ci/run")
        self.assertIn("which files are new: lint tidy-recent tidy\n", output)
        self.assertRegex(output, r"Computing takes \d+\.\d\d times as long")
        self.assertIn("first", self.ran())

    def test_bad_arguments_run_nothing(self):
        for arguments in ("sqll", "sql.lint", "--everything", "--minutes 0", "--slowness nan", "--long --minutes 5"):
            self.run_script("cluster-scripts/test " + arguments, exit_code=2)
        self.assertFalse((self.tree / "ran").exists())

    def test_the_help_names_each_group_and_no_step_has_its_name(self):
        text = self.run_script("cluster-scripts/test --help")
        self.assertEqual(sorted(re.search(r"^Groups.*\n +(.*)", text, re.M)[1].split(", ")), GROUPS)
        self.assertFalse(set(re.findall(r"^  ([a-z-]+)  ", text, re.M)) & set(GROUPS))


if __name__ == "__main__":
    unittest.main()
