#!/usr/bin/python3
"""failover_time.py PACKAGE [ROUNDS]: measures the time from a fault to the next commit, on three systemd hosts."""
import statistics
import sys
import time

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
        times = sorted(measure(cluster, inject) for _ in range(int(rounds)))
        print(f"{name}: median {statistics.median(times):.2f} s, {times[0]:.2f} to {times[-1]:.2f} s in "
              f"{rounds} rounds (target: {target_s} s plus WAL replay)")
    print(f"name missing for {DNS_OUTAGE_S} s: caught up {measure_dns_outage(cluster):.2f} s after it returned")
    print(cluster.load.check())
    cluster.load.stop()


if __name__ == "__main__":
    if len(sys.argv) not in (2, 3) or not all(word.isdigit() and int(word) for word in sys.argv[2:]):
        sys.exit(__doc__)
    main(*sys.argv[1:])
