"""The Python package of tests and benchmarks. CONTRIBUTING.md lists its modules."""
from harness.case import ClusterTest
from harness.commands import FAILED, REFUSED, USAGE, attempt, check, run
from harness.runner import LONG, main
from harness.waiting import PATIENCE_S, wait_for

__all__ = ["FAILED", "LONG", "PATIENCE_S", "REFUSED", "USAGE", "ClusterTest", "attempt", "check", "main", "run",
           "wait_for"]
