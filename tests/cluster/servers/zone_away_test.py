"""pgbench runs on small disks with a backup, while a zone is away for two thirds of the time and clones come and go.

No write may fail, and disk use, memory and open files must level off. HEXAD_LONG runs it for an hour, and
HEXAD_SOAK_SECONDS for another duration. Retention and the time between clones are a sixtieth of that, at least 5 s.
"""
import contextlib
import os
import pathlib
import shutil
import statistics
import subprocess
import time

from harness import LONG, main, run
from harness.servers import SupervisedTest

SECONDS = int(os.environ.get("HEXAD_SOAK_SECONDS", 3600 if LONG else 240))
PERIOD_S = max(SECONDS // 60, 5)
SCALE = 10
WAL_MIB = 64
DATABASE_MIB = 15 * SCALE + 2 * WAL_MIB
NODES = [f"n{n}" for n in range(1, 7)]
# The second half of the last quarter may exceed the first half by this much.
GROWTH = 1.25
SLACK = {"disk_mib": 32, "memory_mib": 32, "files": 16}


class ZoneAway(SupervisedTest):
    def start_on_small_disks(self):
        self.start()
        self.hexad("down")
        for node in NODES:
            saved = self.data(node).rename(self.scratch / node)
            self.mount_tmpfs(self.data(node), f"{5 * DATABASE_MIB}m")
            shutil.copytree(saved, self.data(node), dirs_exist_ok=True)
        self.hexad("up")

    def sample(self):
        sample = {(node, "disk_mib"): shutil.disk_usage(self.data(node)).used >> 20 for node in NODES}
        for pid in self.processes():
            process = pathlib.Path(f"/proc/{pid}")
            with contextlib.suppress(FileNotFoundError, ProcessLookupError):  # an autovacuum worker, for example
                name = f"{(process / 'comm').read_text().strip()} {pid}"
                resident_pages = int((process / "statm").read_text().split()[1])
                sample[name, "memory_mib"] = resident_pages * os.sysconf("SC_PAGESIZE") >> 20
                sample[name, "files"] = len(os.listdir(process / "fd"))
        return sample

    def run_for(self, share, pgbench):
        """Returns a sample per period."""
        samples, end = [], time.monotonic() + SECONDS * share
        while time.monotonic() < end:
            next_period = time.monotonic() + PERIOD_S
            self.hexad("clone", "postgres", "branch")
            time.sleep(max(next_period - time.monotonic(), 0))
            self.hexad("volume", "drop", "branch")
            self.assertIsNone(pgbench.poll(), "a transaction failed")
            samples.append(self.sample())
            print(time.strftime("%H:%M:%S"), *(samples[-1][node, "disk_mib"] for node in NODES), "MiB", flush=True)
        return samples

    def check_flat(self, samples):
        first, second = samples[:len(samples) // 2], samples[len(samples) // 2:]
        lasting = sorted(set.intersection(*map(set, samples)))
        self.assertEqual(sum(name.startswith("hexad-storage") and unit == "files" for name, unit in lasting), 6)
        for key in lasting:
            before, after = (statistics.median(sample[key] for sample in half) for half in (first, second))
            print(*key, before, after)
            self.assertLessEqual(after, before * GROWTH + SLACK[key[1]], key)

    def test_no_write_fails_and_nothing_keeps_growing(self):
        self.start_on_small_disks()
        self.hexad("postgres", "--", "-c", f"max_wal_size={WAL_MIB}MB", "-c", "min_wal_size=32MB")
        url = f"postgresql://postgres@{self.server('postgres')['address']}/postgres"
        self.hexad("volume", "retain", "postgres", "--retention", f"{PERIOD_S}s")
        run("pgbench", "-iq", "--scale", SCALE, url)
        self.hexad("backup", "start", "postgres", self.scratch / "archive", "--key-file", self.scratch / "key")
        pgbench = self.start_child(["pgbench", "--client=4", "--rate=200", f"--time={10 * SECONDS}", url],
                                   stdout=subprocess.DEVNULL)

        before = self.run_for(1 / 24, pgbench)
        self.hexad("kill", "az:c")
        away = self.run_for(2 / 3, pgbench)
        self.hexad("restart", "az:c")
        self.run_for(1 / 24, pgbench)
        self.hexad("status", "--wait", "--timeout", "100s")
        after = self.run_for(1 / 4, pgbench)
        pgbench.terminate()

        for node in NODES[:4]:
            healthy = statistics.median(sample[node, "disk_mib"] for sample in before + after)
            degraded = statistics.median(sample[node, "disk_mib"] for sample in away[len(away) // 2:])
            print(f"{node}: {healthy} MiB when healthy, {degraded} MiB with a zone away")
            self.assertLessEqual(degraded, 2 * healthy)
        self.check_flat(after)
        self.hexad("postgres", "--stop")
        self.hexad("verify", "postgres")
        self.hexad("backup", "stop", "postgres")  # fails unless the last commit can be restored


if __name__ == "__main__":
    main(private_mounts=True)
