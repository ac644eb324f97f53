"""PostgreSQL with a standby runs pgbench under random faults, and no command ever starts it again.

One fault of each kind by default, 30 minutes with HEXAD_LONG. HEXAD_SEED selects the faults.
"""
import concurrent.futures
import contextlib
import itertools
import os
import pathlib
import random
import signal
import subprocess
import threading
import time

from supervised import LONG, SupervisedTest, active_supervisor, first_child, main, server_process

SECONDS = 1800 if LONG else 0
PSQL = ["psql", "-XAtqw", "-v", "ON_ERROR_STOP=1"]
ZONES = {"compute": "az:a", "standby-1": "az:b"}


def is_keeper(pid):
    try:
        stat = pathlib.Path(f"/proc/{pid}/stat").read_text()
    except OSError:
        return False
    return "(hexad-keeper)" in stat and ") Z " not in stat


class Soak(SupervisedTest):
    def converse(self, next_query):
        """Keeps each session until it fails, so that a replaced server would still get queries."""
        while not self.done.wait(0.1):
            with contextlib.suppress(BrokenPipeError), subprocess.Popen(
                    [*PSQL, self.url], stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL,
                    text=True) as psql:
                while not self.done.wait(0.01):
                    query, on_result = next_query()
                    print(query, file=psql.stdin, flush=True)
                    if not (line := psql.stdout.readline()):
                        break
                    on_result(int(line))

    def next_write(self):
        return f"insert into ledger values ({next(self.numbers)}) returning n;", self.acknowledged.append

    def next_read(self):
        newest = self.acknowledged[-1]
        return "select max(n) from ledger;", lambda seen: self.reads.append((seen, newest))

    def run_pgbench(self):
        while not self.done.wait(0.1):  # it exits when it loses its connections
            subprocess.run(["pgbench", "-n", "-c", "4", "-T", "2", self.url], capture_output=True, check=False)

    def wait_for_progress(self):
        writes, reads = len(self.acknowledged), len(self.reads)
        self.wait_for("commits and reads", lambda: len(self.acknowledged) > writes + 5 and len(self.reads) > reads + 5)

    def outage(self, target, replaced=None):
        others = ",".join(zone for zone in ("az:a", "az:b", "az:c") if zone != target)
        choices = [(["kill", target], ["restart", target, "--force"]), (["pause", target], ["resume", target])]
        if target.startswith("az:"):
            choices.append((["cut", target, others], ["heal"]))
        fault, repair = self.random.choice(choices)
        print(*fault, flush=True)
        self.hexad(*fault, "--force")
        if replaced:
            self.wait_for_restart("postgres", replaced)
        self.wait_for_progress()
        self.hexad(*repair)
        self.wait_until_healthy()

    def fail_node(self, server):
        self.outage(f"n{self.random.randint(1, 6)}")

    def fail_zone(self, server):
        own = ZONES[active_supervisor(server)["candidate"]]
        zone = self.random.choice(["az:a", "az:b", "az:c"]) if LONG else own
        self.outage(zone, server if zone == own else None)

    def kill_mount(self, server):
        os.kill(server["pid"], signal.SIGKILL)
        self.wait_for_restart("postgres", server)

    def pause_mount(self, server):
        os.kill(server["pid"], signal.SIGSTOP)
        self.wait_for_restart("postgres", server)

    def kill_postmaster(self, server):
        os.kill(server_process(server), signal.SIGKILL)
        self.wait_for_restart("postgres", server)

    def fail_supervisor(self, server):
        pid = active_supervisor(server)["pid"]
        number = self.random.choice([signal.SIGKILL, signal.SIGTERM, signal.SIGSTOP]) if LONG else signal.SIGKILL
        os.kill(pid, number)
        if number == signal.SIGSTOP:
            self.kill_postmaster(server)
            os.kill(pid, signal.SIGCONT)
        else:
            self.wait_for_new_supervisors("postgres", server, [pid])

    def inject_faults(self):
        faults = [self.fail_node, self.fail_zone, self.kill_mount, self.pause_mount, self.kill_postmaster,
                  self.fail_supervisor]
        deadline = time.monotonic() + SECONDS
        while True:
            for fault in self.random.sample(faults, len(faults)):
                self.wait_for_progress()
                server = self.wait_until_up("postgres", lambda seen: len(seen["supervisors"]) == 2)
                self.keepers.add(first_child(server["pid"]))
                print(fault.__name__, flush=True)
                fault(server)
            if time.monotonic() >= deadline:
                return self.wait_for_progress()

    def query(self, text):
        return self.run_program(*PSQL, self.url, "-c", text)

    def test_no_commit_is_lost_and_no_read_is_stale(self):
        self.random = random.Random(int(os.environ.get("HEXAD_SEED", "1")))
        self.acknowledged, self.reads, self.keepers = [0], [], set()
        self.numbers, self.done = itertools.count(1), threading.Event()
        self.start("--standbys", "1", "--faults")
        self.url = f"postgresql://postgres@{self.json('postgres')['address']}/postgres?connect_timeout=10"
        self.hexad("volume", "retain", "postgres", "--retention-log", "128MiB")
        self.run_program("pgbench", "-iq", self.url)
        self.query("create table ledger (n int primary key); insert into ledger values (0)")
        pool = concurrent.futures.ThreadPoolExecutor(3)  # after a failure, the cluster's removal unblocks it
        self.addCleanup(self.done.set)
        clients = [pool.submit(self.run_pgbench), pool.submit(self.converse, self.next_write),
                   pool.submit(self.converse, self.next_read)]
        self.inject_faults()
        self.done.set()
        for client in clients:
            client.result()

        self.assertEqual([(seen, newest) for seen, newest in self.reads if seen < newest], [])
        self.assertEqual(set(self.acknowledged) - set(map(int, self.query("select n from ledger").split())), set())
        transactions, total = self.query("select count(*), sum(delta) from pgbench_history").split("|")
        self.assertGreater(int(transactions), 0)
        for table in ("accounts", "branches", "tellers"):
            self.assertEqual(self.query(f"select sum({table[0]}balance) from pgbench_{table}"), total)
        programs = self.query("select setting from pg_config where name = 'BINDIR'")
        self.run_program(f"{programs}/pg_amcheck", "--install-missing", "--heapallindexed", self.url)
        self.check_down_leaves_nothing()
        self.assertEqual(list(filter(is_keeper, self.keepers)), [])
        print(f"{transactions} pgbench transactions, {len(self.acknowledged)} checked commits, {len(self.reads)} reads")


if __name__ == "__main__":
    main()
