#!/usr/bin/python3
"""failover_time.py PACKAGE [ROUNDS]: times failovers, and wakes of a paused clone, on three systemd hosts."""
import json
import statistics
import sys
import time

import lab
from deployment import SystemdDeployment

DNS_OUTAGE_S = 55


def measure(cluster, inject):
    cluster.wait_until_healthy()
    primary = cluster.primary()
    began = time.monotonic()
    inject(primary)
    seconds = cluster.load.wait_for_commit(other_than=primary.name, since=began).acknowledged - began
    if not primary.process:
        primary.power_on()
    return seconds


def measure_wakes(cluster, rounds):
    """From the connection to a paused clone, which has no process, to its first result."""
    cluster.hexad("clone", "postgres", "pr")
    port = json.loads(cluster.hexad("postgres", "pr", "--pause-after", "1s", "--json"))["address"].split(":")[1]
    hosts = list(cluster.hosts.values())
    for number in range(rounds):
        lab.wait_for("its units to stop", lambda: not any(
            host.systemctl("list-units", "--no-legend", "hexad-clone@*") for host in hosts), 1)
        began = time.monotonic()
        with cluster.load.connect(hosts[number % 3].name, port=port,
                                  passfile=cluster.admin.path("prod/clones/pr/pgpass")) as connection:
            connection.cursor().execute("select 1")
            yield time.monotonic() - began


def report(name, times, target):
    times = sorted(times)
    print(f"{name}: median {statistics.median(times):.2f} s, {times[0]:.2f} to {times[-1]:.2f} s in "
          f"{len(times)} rounds (target: {target})", flush=True)


def measure_dns_outage(cluster):
    """gRPC backs off after failed lookups, so a long outage would delay the host's return."""
    cluster.wait_until_healthy()
    host = cluster.standbys()[0]
    host.power_off()
    host.network.set_record(host.name, None)
    time.sleep(DNS_OUTAGE_S)
    host.power_on()
    host.network.set_record(host.name, host.address)
    began = time.monotonic()
    cluster.hexad("status", "--wait")
    return time.monotonic() - began


def main(package, rounds="5"):
    SystemdDeployment.enter_lab(package)
    cluster = SystemdDeployment(package)
    cluster.load.pause_s = 0.02
    cluster.create()
    for name, target_s, inject in (("lost host", 6, lambda host: host.power_off()),
                                   ("switchover", 2, lambda host: host.systemctl("restart", "hexad-server@postgres"))):
        report(name, (measure(cluster, inject) for _ in range(int(rounds))), f"{target_s} s plus WAL replay")
    print(f"name missing for {DNS_OUTAGE_S} s: caught up {measure_dns_outage(cluster):.2f} s after it returned")
    print(cluster.load.check())
    cluster.load.stop()
    report("paused clone", measure_wakes(cluster, int(rounds)), "1 s")


if __name__ == "__main__":
    if len(sys.argv) not in (2, 3) or not all(word.isdigit() and int(word) for word in sys.argv[2:]):
        sys.exit(__doc__)
    main(*sys.argv[1:])
