"""PostgreSQL with a standby runs pgbench under random faults, and no command ever starts it again.

A node or zone returns only after PostgreSQL has committed without it, unless the write quorum is lost.
By default each kind of target fails once. HEXAD_LONG runs all faults for 30 minutes, HEXAD_SOAK_SECONDS for another
duration, and HEXAD_SEED selects them. A failed run keeps its logs and prints their directory.
"""
import collections
import concurrent.futures
import contextlib
import ctypes
import itertools
import os
import pathlib
import random
import re
import select
import shutil
import signal
import subprocess
import tempfile
import threading
import time

from harness import LONG, PATIENCE_S, attempt, main, run
from harness.servers import SupervisedTest, active_supervisor, server_process

SECONDS = int(os.environ.get("HEXAD_SOAK_SECONDS", 1800 if LONG else 0))
SEED = int(os.environ.get("HEXAD_SEED", "1"))
PSQL = ["psql", "-XAtqw", "-v", "ON_ERROR_STOP=1"]
PGBENCH = ["pgbench", "--no-vacuum", "--client=4", "--rate=30", f"--time={10 if SECONDS else 2}"]
ZONES = ["az:a", "az:b", "az:c"]
ZONE_OF = {"compute": "az:a", "standby-1": "az:b"}
# The writer abandons a blocked server while the reader stays, which is how a stale read would show.
WRITE_TIMEOUT_S = 3
PR_SET_CHILD_SUBREAPER = 36


def log(*words):
    print(time.strftime("%H:%M:%S", time.gmtime()), *words, flush=True)


def live_children():
    """Maps pids to command lines."""
    with subprocess.Popen(["ps", "-o", "pid=,state=,args=", "--ppid", str(os.getpid())], stdout=subprocess.PIPE,
                          text=True) as ps:
        rows = [line.strip().split(maxsplit=2) for line in ps.stdout]
    return {int(pid): command for pid, state, command in rows if state != "Z" and int(pid) != ps.pid}


class Clients:
    """pgbench, a writer of numbered rows, and a reader that asks for the last acknowledged one."""

    def __init__(self, url, errors):
        self.url, self.errors = url, errors
        self.acknowledged, self.reads, self.transactions = [0], 0, 0
        self.numbers, self.done = itertools.count(1), threading.Event()
        pool = concurrent.futures.ThreadPoolExecutor(3)  # after a failure, the cluster's removal unblocks it
        self.threads = [pool.submit(self.run_pgbench), pool.submit(self.run_sessions, self.write),
                        pool.submit(self.run_sessions, self.read)]

    def run_pgbench(self):
        while not self.done.wait(0.5):  # it exits when it loses its connections
            result = subprocess.run([*PGBENCH, self.url], stdout=subprocess.PIPE, stderr=self.errors, text=True,
                                    timeout=2 * PATIENCE_S, check=False)
            self.transactions += sum(map(int, re.findall(r"actually processed: (\d+)", result.stdout)))

    def run_sessions(self, step):
        while not self.done.wait(0.25):
            with contextlib.suppress(ConnectionError), subprocess.Popen(
                    [*PSQL, self.url], stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=self.errors,
                    text=True) as psql:
                while not self.done.wait(0.05):
                    step(psql)

    @staticmethod
    def ask(psql, query, timeout):
        print(query, file=psql.stdin, flush=True)
        if select.select([psql.stdout], [], [], timeout)[0] and (line := psql.stdout.readline()):
            return int(line)
        psql.kill()
        raise ConnectionError

    def write(self, psql):
        number = next(self.numbers)
        # The second statement runs only if the first has committed.
        self.acknowledged.append(
            self.ask(psql, f"insert into ledger values ({number}); select {number};", WRITE_TIMEOUT_S))

    def read(self, psql):
        number = self.acknowledged[-1]
        if self.ask(psql, f"select count(*) from ledger where n = {number};", PATIENCE_S) != 1:
            log("stale read")
            raise AssertionError(f"a read missed row {number}, which was acknowledged before it")
        self.reads += 1

    def progress(self):
        for thread in self.threads:
            if thread.done():
                thread.result()
        return len(self.acknowledged), self.reads

    def stop(self):
        self.done.set()
        for thread in self.threads:
            thread.result()


class Soak(SupervisedTest):
    def choose(self, *choices):
        return self.random.choice(choices) if SECONDS else choices[0]

    def wait_for_progress(self):
        before = self.clients.progress()
        self.wait_for("commits and reads",
                      lambda: all(now > then + 2 for now, then in zip(self.clients.progress(), before)))

    @contextlib.contextmanager
    def outage(self, target):
        choices = [(["kill", target], ["restart", target, "--force"]), (["pause", target], ["resume", target])]
        if target in ZONES:
            choices.append((["cut", target, ",".join(zone for zone in ZONES if zone != target)], ["heal"]))
        fault, repair = self.choose(*choices)
        log(" ", *fault)
        self.hexad(*fault, "--force")
        yield
        log(" ", *repair)
        self.hexad(*repair)

    def survive_outage(self, target):
        with self.outage(target):
            self.wait_for_progress()
            if second := self.choose(None, None, self.fail_mount, self.kill_postmaster):
                second(self.wait_until_up("postgres"))
            time.sleep(self.choose(0, 2, 6))
            self.wait_for_progress()
        self.wait_until_healthy()

    def send(self, number, what, find_pid):
        try:
            pid = find_pid()
            os.kill(pid, number)
            log(" ", number.name, what, pid)
        except (ProcessLookupError, FileNotFoundError, IndexError):  # an overloaded machine can cost it its lease
            log(" ", what, "had already exited")

    def fail_node(self, server):
        self.survive_outage(f"n{self.random.randint(1, 6)}")

    def fail_zone(self, server):
        self.survive_outage(self.choose(ZONE_OF[active_supervisor(server)["candidate"]], *ZONES))

    def lose_quorum(self, server):
        with self.outage("az:c"), self.outage(f"n{self.random.randint(1, 4)}"):
            time.sleep(self.choose(1, 4, 8))
        self.wait_until_healthy()

    def fail_mount(self, server):
        self.send(self.choose(signal.SIGSTOP, signal.SIGKILL), "mount", lambda: server["pid"])
        self.wait_for_restart("postgres", server)

    def kill_postmaster(self, server):
        self.send(signal.SIGKILL, "postmaster", lambda: server_process(server))
        self.wait_for_restart("postgres", server)

    def pause_postgres(self, server):
        def postmaster():
            subprocess.run(["sh", "-c", 'kill -STOP $(cat /proc/$0/task/$0/children)', str(server_process(server))],
                           stderr=self.clients.errors, check=False)  # a backend may exit first
            return server_process(server)
        self.send(signal.SIGSTOP, "postmaster and its children", postmaster)
        self.wait_for("a checkpoint", lambda: attempt(*PSQL, self.url, "-c", "checkpoint").returncode == 0)

    def interrupt_recovery(self, server):
        self.send(signal.SIGKILL, "mount", lambda: server["pid"])
        successor = self.wait_for(
            "the next mount", lambda: (seen := self.server("postgres")) and seen.get("pid") and
            seen["pid"] != server["pid"] and seen)
        self.fail_mount(successor)

    def fail_supervisor(self, server):
        pid = active_supervisor(server)["pid"]
        number = self.choose(signal.SIGKILL, signal.SIGTERM, signal.SIGSTOP)
        self.send(number, "supervisor", lambda: pid)
        if number == signal.SIGSTOP:
            self.kill_postmaster(server)
            os.kill(pid, signal.SIGCONT)
        else:
            self.wait_for_new_supervisors("postgres", server, [pid])

    def inject_faults(self):
        faults = [self.fail_node, self.fail_zone, self.fail_mount, self.kill_postmaster, self.pause_postgres,
                  self.fail_supervisor]
        if SECONDS:
            faults += [self.lose_quorum, self.interrupt_recovery, self.fail_zone, self.fail_supervisor]
        deadline, counts = time.monotonic() + SECONDS, collections.Counter()
        while not counts or time.monotonic() < deadline:
            before = self.clients.transactions
            for fault in self.random.sample(faults, len(faults)):
                if counts.total() >= len(faults) and time.monotonic() >= deadline:
                    break
                time.sleep(self.choose(0, 2, 4, 8))
                self.wait_for_progress()
                server = self.wait_until_up("postgres", lambda seen: len(seen["supervisors"]) == 2)
                log(f"{fault.__name__}: mount {server['pid']}, row {self.clients.acknowledged[-1]}")
                counts[fault.__name__] += 1
                fault(server)
            self.wait_for("pgbench to commit", lambda: self.clients.transactions > before)
        self.wait_for_progress()
        log(counts.total(), "faults:", dict(counts))

    def query(self, text):
        return run(*PSQL, self.url, "-c", text)

    def check_data(self):
        stored = set(map(int, self.query("select n from ledger").split()))
        self.assertEqual(set(self.clients.acknowledged) - stored, set())
        transactions, total = self.query("select count(*), sum(delta) from pgbench_history").split("|")
        self.assertGreaterEqual(int(transactions), self.clients.transactions)
        for table in ("accounts", "branches", "tellers"):
            self.assertEqual(self.query(f"select sum({table[0]}balance) from pgbench_{table}"), total)
        programs = self.query("select setting from pg_config where name = 'BINDIR'")
        run(f"{programs}/pg_amcheck", "--install-missing", "--heapallindexed", self.url)
        log(f"{self.clients.transactions} pgbench transactions and {len(self.clients.acknowledged) - 1} rows "
            f"acknowledged, none lost; {self.clients.reads} reads, none stale; pg_amcheck passed")

    def keep_evidence(self):
        kept = pathlib.Path(tempfile.mkdtemp(prefix="hexad-soak-"))
        log(f"seed {SEED} failed at load average {os.getloadavg()[0]:.1f}; logs and status are in {kept}")
        shutil.copytree(self.directory / "logs", kept / "logs")
        print((kept / "logs/postgres.log").read_text(errors="replace")[-4000:], flush=True)
        (kept / "processes").write_text(run("ps", "-eHo", "pid,stat,wchan:24,rss,time,comm"))
        for subcommand in ("status", "doctor"):
            (kept / f"{subcommand}.json").write_text(self.attempt(subcommand, "--json").stdout)

    def soak(self):
        self.url = f"postgresql://postgres@{self.json('postgres')['address']}/postgres?connect_timeout=10"
        self.hexad("volume", "retain", "postgres", "--retention-log", "128MiB")
        run("pgbench", "-iq", self.url)
        self.query("create table ledger (n int primary key); insert into ledger values (0); checkpoint")
        self.clients = Clients(self.url, self.enterContext(open(self.directory / "logs/clients.txt", "ab")))
        self.addCleanup(self.clients.done.set)
        self.inject_faults()
        self.clients.stop()
        self.check_data()
        exits = re.findall(r"supervisor \S+ PostgreSQL on volume postgres (.*)",
                           (self.directory / "logs/postgres.log").read_text(errors="replace"))
        log("the server", dict(collections.Counter(exits)))
        self.assertGreater(len(live_children()), 1)
        self.hexad("down")
        self.wait_for("every process to exit", lambda: list(live_children()) == [self.cluster.guardian.pid])

    def test_no_commit_is_lost_and_no_read_is_stale(self):
        # Every orphan becomes a child of this process, so none can be overlooked.
        self.assertEqual(ctypes.CDLL(None).prctl(PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0), 0)
        self.random = random.Random(SEED)
        self.start("--standbys", "1", "--faults")
        try:
            self.soak()
        except Exception:
            self.keep_evidence()
            raise


if __name__ == "__main__":
    main()
