"""The Python package of tests and benchmarks."""
from harness.case import REFUSED, ClusterTest, main
from harness.cluster import PATIENCE_S

__all__ = ["PATIENCE_S", "REFUSED", "ClusterTest", "main"]
