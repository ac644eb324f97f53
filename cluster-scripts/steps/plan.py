"""Which steps cluster-scripts/test runs, in which order, and which of them fit in its time. Nothing here does I/O.

A step is KIND, or GROUP.KIND for the tests of one group. The next step is chosen whenever one has ended, because a
build takes seconds or half an hour depending on the compiler cache, and a plan made in advance cannot know which.
"""
import dataclasses
from collections.abc import Callable, Collection, Iterable, Mapping, Sequence

FIRST_TIER = ("format", "lint", "build", "first", "tidy-recent")
SECOND_TIER = ("build-all", "second", "tidy", "build-asan", "asan", "fuzz", "build-tsan", "tsan")
LONG_TIER = ("slow", "bugs", "clang", "apart", "traces", "hosts", "kubernetes", "debian", "last-release")
REQUIRED = (*FIRST_TIER, "tidy")  # no time limit leaves these out
NEED_HISTORY = ("lint", "tidy-recent", "tidy")
BACKGROUND = ("tidy-recent", "tidy", "build-asan", "build-tsan")  # in this order, beside the tests, which mostly wait

SANITIZED_KINDS = ("asan", "fuzz", "tsan")
LONG_KINDS = ("slow", "build-bugs", "bugs")
PLAIN_KINDS = ("build", "first", "second", *LONG_KINDS)
DEFAULT_GROUP = "tools"  # of the manual, the scripts and the build

MARGIN = 1.3  # for noise, and for the tests that were added since a step was measured


@dataclasses.dataclass(frozen=True)
class Cost:
    wall_seconds: float
    cpu_seconds: float

    def scaled(self, slowness: float) -> "Cost":
        """The cost where computing takes `slowness` times as long. Waiting takes the same time everywhere."""
        computing = min(self.wall_seconds, self.cpu_seconds)
        return Cost(self.wall_seconds + computing * (slowness - 1), self.cpu_seconds * slowness)


UNMEASURED = Cost(1200, 2400)  # all that a group may take


def rows(table: str) -> list[list[str]]:
    return [line.split() for line in table.splitlines() if line.strip() and not line.startswith("#")]


def kind_of(step: str) -> str:
    return step.rpartition(".")[2]


def builds_for(step: str) -> tuple[str, ...]:
    """The steps that compile what `step` runs. If they are not part of the run, it compiles that itself."""
    kind = kind_of(step)
    group = step.removesuffix(kind)
    if kind in ("asan", "fuzz", "clang"):
        return ("build-asan",)
    if kind == "tsan":
        return ("build-asan", "build-tsan")  # the second waits for the first in the background
    if kind == "bugs":
        return (group + "build-bugs",)
    if kind in ("first", "second", "slow"):
        return (group + "build",) if group or kind == "first" else ("build-all",)
    return ()


# ---- groups ---------------------------------------------------------------------------------------------------------

def groups_by_prefix(layers: str, test_groups: str) -> dict[str, str]:
    """From the texts of layers.txt and tests/groups.txt."""
    return ({directory + "/": group for directory, _, group, *_ in rows(layers)} |
            {"tests/" + prefix: group for group, *prefixes in rows(test_groups) for prefix in prefixes})


def group_of(path: str, groups: Mapping[str, str]) -> str:
    prefixes = [prefix for prefix in groups if (path + "/").startswith(prefix)]
    return groups[max(prefixes, key=len)] if prefixes else DEFAULT_GROUP


def steps_of(groups: Sequence[str], kinds: Sequence[str]) -> list[str]:
    return [f"{group}.{kind}" for group in groups for kind in kinds]


def all_steps(groups: Sequence[str], touched: Iterable[str], commit: int) -> list[str]:
    """Every step of `--all`, the most important first. The commit's hash picks the group to start at."""
    start = commit % len(groups)
    rotated, touched = [*groups[start:], *groups[:start]], set(touched)
    steps = [*REQUIRED, "build-asan", "build-tsan"]
    for part in ([g for g in rotated if g in touched], [g for g in rotated if g not in touched]):
        # One group's slow tests must not use up the time of the next group's short ones.
        steps += steps_of(part, SANITIZED_KINDS) + steps_of(part, ("build", "second"))
        if "build-all" not in steps:
            steps.append("build-all")  # the benchmarks, which no test runs
        steps += steps_of(part, LONG_KINDS)
    return steps


# ---- time -----------------------------------------------------------------------------------------------------------

def parse_costs(table: str) -> dict[str, Cost]:
    return {step: Cost(float(wall), float(cpu)) for step, wall, cpu in rows(table)}


def estimate(step: str, costs: Mapping[str, Cost], slowness: float) -> float:
    """In seconds. A fast machine gets no discount: it gains its time by finishing steps early."""
    return MARGIN * costs.get(step, UNMEASURED).scaled(max(1, slowness)).wall_seconds


def next_step(pending: Sequence[str], seconds_left: float, seconds_of: Callable[[str], float],
              background: Collection[str] = ()) -> str | None:
    """The first step that is required or fits. A build starts only if a step that needs it fits as well.

    A step whose build is still in the background lets the short ones go first. Long ones would use up its time.
    """
    def waits(step: str) -> bool:
        return any(build in background and build in pending for build in builds_for(step))

    needed = {build for step in pending for build in builds_for(step)}
    deferred = LONG_KINDS if any(map(waits, pending)) else ()
    for step in sorted(pending, key=lambda step: waits(step) or kind_of(step) in deferred):
        if step in REQUIRED:
            return step
        if step not in needed:
            chain = [*(build for build in builds_for(step) if build in pending), step]
            if sum(map(seconds_of, chain)) <= seconds_left:
                return chain[0]
    return None


def forecast(steps: Sequence[str], seconds_left: float,
             seconds_of: Callable[[str], float]) -> tuple[list[str], list[str]]:
    """The steps that run if each takes as long as estimated, and those that are left out."""
    chosen, pending = [], list(steps)
    while step := next_step(pending, seconds_left, seconds_of):
        chosen.append(step)
        pending.remove(step)
        seconds_left -= seconds_of(step)
    return chosen, pending


def updated_costs(table: str, passed: Mapping[str, Cost], slowness: float) -> str:
    """The table with the times of the test steps that passed, converted to the reference machine.

    A build's time says nothing unless the cache was empty. So builds keep their rows, and so does a step that may have
    compiled for itself.
    """
    costs = parse_costs(table)
    for step, cost in passed.items():
        if builds_for(step) and builds_for(step)[-1] in passed:
            costs[step] = cost.scaled(1 / slowness)
    comments = [line for line in table.splitlines() if line.startswith("#")]
    lines = [f"{step:24} {cost.wall_seconds:5.0f} {cost.cpu_seconds:5.0f}" for step, cost in costs.items()]
    return "\n".join([*comments, *lines, ""])
