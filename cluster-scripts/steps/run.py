"""Runs the steps that plan.py chooses. cluster-scripts/test starts it, and has the help text."""
import argparse
import contextlib
import functools
import math
import os
import pathlib
import re
import signal
import subprocess
import sys
import textwrap
import threading
import time
from collections.abc import Callable, Sequence

import plan

LOGS = pathlib.Path("build/test-logs")
TIMES = LOGS / "times"
COSTS = pathlib.Path("cluster-scripts/steps/costs.txt")
NEWEST_COMMITS = 10

PROBE = '#include <regex>\nbool Matches(const char* text) { return std::regex_match(text, std::regex("a")); }\n'
REFERENCE_PROBE_SECONDS = 2.0  # on the machine of costs.txt

# With autogroups, Linux shares the CPU equally between sessions, whatever their processes' priorities. So a background
# step gets a session of its own, and that gets the lowest priority.
WHEN_IDLE = ("sh", "-c", '[ -w /proc/self/autogroup ] && echo 19 >/proc/self/autogroup; exec chrt --idle 0 "$@"', "-")


def described_steps() -> dict[str, str]:
    return dict(re.findall(r"^#   ([a-z-]+)  +(.*)", pathlib.Path("cluster-scripts/test").read_text(), re.M))


def git(*arguments: str) -> list[str]:
    """The lines that it prints, or none if this tree has no history."""
    try:
        return subprocess.run(["git", *arguments], check=True, capture_output=True, text=True).stdout.split("\n")[:-1]
    except (OSError, subprocess.CalledProcessError):
        return []


def measure_slowness() -> float:
    """Compiles a fixed source twice at once. The build's own time would make a warm cache look like a fast machine."""
    began = time.monotonic()
    command = ["sh", "-c", 'echo "$0" | CCACHE_DISABLE=1 g++ -O2 -x c++ -S -o /dev/null -', PROBE]
    if any([compiler.wait() for compiler in [subprocess.Popen(command) for _ in range(2)]]):
        sys.exit("test: g++ failed, so this machine's speed is unknown.\n  next: cluster-scripts/install --test")
    return (time.monotonic() - began) / REFERENCE_PROBE_SECONDS


class Runner:
    """Runs steps in the foreground, and those of plan.BACKGROUND beside the tests."""

    def __init__(self, steps: Sequence[str], long: bool) -> None:
        self.steps = steps
        self.options = ["--long"] if long else []
        self.passed: dict[str, bool] = {}  # of each step that has ended; guarded by `changed`, as are the next two
        self.idle_process: subprocess.Popen[bytes] | None = None
        self.stopped = False
        self.changed = threading.Condition()
        self.background: list[str] = []

    def pending(self) -> list[str]:
        with self.changed:
            return [step for step in self.steps if step not in self.passed]

    def run(self, seconds_left: Callable[[], float], seconds_of: Callable[[str], float]) -> None:
        try:
            while step := plan.next_step(self.pending(), seconds_left(), seconds_of, self.background):
                if plan.kind_of(step) in ("first", "second") and not self.background:
                    self.background = [other for other in plan.BACKGROUND if other in self.pending()]
                    threading.Thread(target=self.run_background, args=(self.background,), daemon=True).start()
                if step in self.background:
                    with self.changed:
                        self.changed.wait_for(lambda: step in self.passed)
                else:
                    self.run_step(step, idle=False)
        finally:
            self.stop_background()

    def run_background(self, steps: Sequence[str]) -> None:
        try:
            for step in steps:
                self.run_step(step, idle=True)
        finally:  # after an exception, nobody may wait for the rest
            for step in steps:
                self.record(step, False)

    def stop_background(self) -> None:
        """A build that no step had time to use must not prolong the run. It counts as left out."""
        with self.changed:
            self.stopped = True
            if self.idle_process and self.idle_process.poll() is None:
                with contextlib.suppress(ProcessLookupError):
                    os.killpg(self.idle_process.pid, signal.SIGTERM)
                self.idle_process.wait()

    def record(self, step: str, passed: bool) -> None:
        with self.changed:
            if not self.stopped and step not in self.passed:
                self.passed[step] = passed
                if not passed:
                    print(f"== {step}: FAILED", flush=True)
            self.changed.notify_all()

    def run_step(self, step: str, idle: bool) -> None:
        command = ["cluster-scripts/cpu-time", str(TIMES), step, "cluster-scripts/test-step", step, *self.options]
        with self.changed:
            if self.stopped:
                return
            print(f"== {step}: {described_steps()[plan.kind_of(step)]} ...", flush=True)
            process = subprocess.Popen([*WHEN_IDLE, *command] if idle else command, start_new_session=idle,
                                       stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
            if idle:
                self.idle_process = process
        assert process.stdout
        with open(LOGS / f"{step}.out", "wb", buffering=0) as log:
            for line in process.stdout:
                log.write(line)
                with self.changed:
                    if not self.stopped:
                        sys.stdout.buffer.write(line)
                        sys.stdout.buffer.flush()
        self.record(step, process.wait() == 0)


def print_steps(title: str, steps: Sequence[str]) -> None:
    if steps:
        print(textwrap.fill(f"{title}: {' '.join(steps)}", 120, subsequent_indent="  ", break_on_hyphens=False),
              flush=True)


def print_times(seconds: float) -> dict[str, plan.Cost]:
    """Returns the costs of the steps that passed."""
    times = [(step, result, plan.Cost(float(wall), float(cpu)))
             for step, result, wall, cpu in plan.rows(TIMES.read_text())]
    print(f"\n{'step':24} {'result':7} {'wall min':>8} {'CPU min':>8}")
    for step, result, cost in [*times, ("total", "", plan.Cost(seconds, sum(row[2].cpu_seconds for row in times)))]:
        print(f"{step:24} {result:7} {cost.wall_seconds / 60:8.1f} {cost.cpu_seconds / 60:8.1f}")
    print()
    return {step: cost for step, result, cost in times if result == "ok"}


def print_results(passed: dict[str, bool]) -> bool:
    """Prints the skipped tests and each summary of ctest, failures last. Returns whether all is well."""
    failed = [step for step in passed if not passed[step]]
    tested = sorted((step for step in passed if (LOGS / f"{step}.xml").exists()), key=lambda step: step in failed)
    sys.stdout.flush()
    if subprocess.run(["cluster-scripts/skips", *(LOGS / f"{step}.xml" for step in tested)]).returncode != 0:
        failed.append("(unexpected skips)")
    for step in tested:
        if summary := re.search(r"^\d+% tests passed(?s:.*)", (LOGS / f"{step}.out").read_text(errors="replace"), re.M):
            print(f"\n== {step}", *filter(None, summary[0].splitlines()), sep="\n", flush=True)
    if failed:
        print(f"test: failed: {' '.join(failed)}; each step's output is in {LOGS}", file=sys.stderr)
    return not failed


def positive(text: str) -> float:
    if not 0 < float(text) < math.inf:
        raise ValueError(text)
    return float(text)


def parse_options() -> argparse.Namespace:
    parser = argparse.ArgumentParser("test", "see cluster-scripts/test --help", add_help=False, allow_abbrev=False)
    for flag in ("--all", "--second", "--long", "--list", "--dry-run"):
        parser.add_argument(flag, action="store_true")
    parser.add_argument("--minutes", type=positive, default=math.inf)
    parser.add_argument("--slowness", type=positive)
    parser.add_argument("--elapsed-seconds", type=float, default=0)
    parser.add_argument("names", nargs="*")
    options = parser.parse_intermixed_args()
    if options.long and options.minutes < math.inf:
        parser.error("--minutes cannot limit --long, whose steps have no measured times")
    return options


def select_steps(options: argparse.Namespace, prefixes: dict[str, str], groups: list[str]) -> list[str]:
    steps = list(plan.SECOND_TIER) if options.second else []
    if options.all and not set(options.names) & set(groups):
        changed = git("log", f"-{NEWEST_COMMITS}", "--format=", "--name-only")
        touched = sorted({plan.group_of(path, prefixes) for path in changed if path})
        print_steps("The newest commits touch these groups", touched)
        steps = plan.all_steps(groups, touched, int("".join(git("rev-parse", "HEAD")) or "0", 16))
    known = [*described_steps(), *plan.steps_of(groups, plan.PLAIN_KINDS + plan.SANITIZED_KINDS)]
    for name in options.names:
        if name in groups:
            steps += plan.steps_of([name], plan.PLAIN_KINDS + (plan.SANITIZED_KINDS if options.all else ()))
        elif name in known:
            steps.append(name)
        else:
            print(f"test: there is no group or step '{name}'; see cluster-scripts/test --help", file=sys.stderr)
            sys.exit(2)
    default = plan.FIRST_TIER + (plan.SECOND_TIER + plan.LONG_TIER if options.long else ())
    return list(dict.fromkeys(steps or default))


def main() -> int:
    options = parse_options()
    began: float = time.monotonic() - options.elapsed_seconds
    limit_seconds: float = 60 * options.minutes
    prefixes = plan.groups_by_prefix(*(pathlib.Path(name).read_text() for name in ("layers.txt", "tests/groups.txt")))
    groups = sorted(set(prefixes.values()))
    if options.list:
        print(*described_steps(), *groups, sep="\n")
        return 0
    steps = select_steps(options, prefixes, groups)
    if not options.dry_run and subprocess.run(["cluster-scripts/install", "--test"]).returncode != 0:
        return 1
    if options.minutes < math.inf and subprocess.run(["cluster-scripts/test-step", "has-history"]).returncode != 0:
        print_steps("Left out, since only git's full history tells which files are new", plan.NEED_HISTORY)
        steps = [step for step in steps if step not in plan.NEED_HISTORY]
    has_groups = any("." in step for step in steps)
    slowness = options.slowness or (measure_slowness() if has_groups or options.minutes < math.inf else None)
    if slowness:
        print(f"Computing takes {slowness:.2f} times as long here as on the machine of {COSTS}.", flush=True)
    costs = plan.parse_costs(COSTS.read_text())
    seconds_of = functools.partial(plan.estimate, costs=costs, slowness=slowness or 1)
    no_time = f"Left out, since they might end after minute {options.minutes:g}"
    if options.dry_run:
        chosen, left_out = plan.forecast(steps, limit_seconds, seconds_of)
        for step in chosen:
            print(f"{step:24} {seconds_of(step) / 60:4.1f} min" if step in costs else step)
        print_steps(no_time, left_out)
        return 0

    LOGS.mkdir(parents=True, exist_ok=True)
    for stale in [*LOGS.glob("*.xml"), *LOGS.glob(COSTS.name)]:
        stale.unlink()
    TIMES.write_text("")
    runner = Runner(steps, options.long)
    runner.run(lambda: began + limit_seconds - time.monotonic(), seconds_of)
    measured = print_times(time.monotonic() - began)
    if slowness and not options.long:
        (LOGS / COSTS.name).write_text(plan.updated_costs(COSTS.read_text(), measured, slowness))
    print_steps(no_time, runner.pending())
    return 0 if print_results(runner.passed) else 1


if __name__ == "__main__":
    for number in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP):  # so that the background step is stopped
        signal.signal(number, lambda received, _: sys.exit(128 + received))
    sys.exit(main())
