"""Reads the CPU time of local processes, and their HTTP pages, past any proxy in the environment."""
import json
import pathlib
import re
import urllib.request

from harness.waiting import PATIENCE_S

DIRECT = urllib.request.build_opener(urllib.request.ProxyHandler({}))


def scrape(address: str, path: str = "metrics") -> str:
    with DIRECT.open(f"http://{address}/{path}", timeout=PATIENCE_S) as page:
        return str(page.read(), "utf-8")


def metric_values(address: str, metric: str) -> list[float]:
    """One for each set of labels."""
    return [float(value) for value in re.findall(rf"^{metric}\b\S* (\S+)", scrape(address), re.MULTILINE)]


def cpu_s(*pids: int) -> float:
    """What the processes' current threads have used so far."""
    threads = (thread for pid in pids for thread in pathlib.Path(f"/proc/{pid}/task").iterdir())
    return sum(int((thread / "schedstat").read_text().split()[0]) for thread in threads) / 1e9


def sum_over_nodes(cluster_directory: pathlib.Path, metric: str) -> float:
    nodes = json.loads((cluster_directory / "cluster.json").read_text())["nodes"]
    lines = (line for node in nodes for line in scrape(node["metrics"]).splitlines())
    values = [float(line.split()[-1]) for line in lines if line.startswith(metric)]
    assert len(values) == len(nodes), f"{len(values)} values of {metric} from {len(nodes)} nodes"
    return sum(values)
