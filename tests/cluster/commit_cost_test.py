#!/usr/bin/python3
"""System calls, flushes and bytes per commit, counted by strace. Usage: commit_cost_test.py HEXAD.

Timers (gossip, heartbeats) add more calls per commit on a slower machine. They miss some commits, while a regression
affects all, so calls and bytes are judged by the 10th percentile. A late node's flush falls into the next commit,
so flushes are totalled for each batch of commits, and the batch with the fewest counts.
"""
import collections
import contextlib
import itertools
import json
import os
import pathlib
import re
import subprocess
import sys
import tempfile
import time
import unittest

import psycopg2

HEXAD = sys.argv.pop(1)
COMMITS = 150  # on the fast path
BATCH = 100
TIMEOUT_S = 120

FLUSHES = {"fsync", "fdatasync", "syncfs", "sync", "msync"}
FILE_WRITES = {"write", "writev", "pwrite64", "pwritev", "pwritev2"}
SENDS = {"sendmsg", "sendto"}
# Sleeping, waking and timers (read is on a timerfd): their number depends on scheduling.
WAITS = {"futex", "epoll_wait", "epoll_pwait", "epoll_ctl", "timerfd_settime", "read"}

# strace starts the cluster, because attaching may need privileges. Closing stdin removes the cluster.
RUN_CLUSTER = '"$@" up >/dev/null; echo $?; read -r _; exec "$@" down --wipe >/dev/null'
COMPLETED_CALL = re.compile(r"^(\d+) +(?:<\.\.\. )?(\w+).* = (-?\d+)", re.MULTILINE)

Call = collections.namedtuple("Call", "process thread name result")


def split_at(calls, is_boundary):
    """The calls from each boundary up to the next."""
    starts = [i for i, call in enumerate(calls) if is_boundary(call)]
    return [calls[start:end] for start, end in itertools.pairwise(starts)]


def is_query(call):
    return call.process == "compute" and call.name == "recvfrom" and call.result > 0  # gRPC uses recvmsg


def is_response(call):
    return call.process == "compute" and call.name == "sendto"


def is_flush(call):
    return call.name in FLUSHES


def fast_path_commits(calls):
    """Leaves out the commits in which Hexad reacted to a stall of the machine.

    After a write that took 100 ms, a node flushes on another thread for 5 s. After 5 ms without a commit, the writer
    sends its VDL in six extra messages.
    """
    network_threads = {call.thread for call in calls if call.name == "recvmsg"}
    return [commit for commit in split_at(calls, is_query)
            if all(call.thread in network_threads for call in commit if is_flush(call))
            and sum((call.process, call.name) == ("compute", "sendmsg") for call in commit) <= 6]


def cost_of(calls):
    return {"calls": sum(call.name not in WAITS for call in calls),
            "waits": sum(call.name in WAITS for call in calls),
            "flushes": sum(map(is_flush, calls)),
            "bytes_written": sum(max(0, call.result) for call in calls if call.name in FILE_WRITES),
            "bytes_sent": sum(max(0, call.result) for call in calls if call.name in SENDS)}


def tenth_percentile(commits):
    costs = [cost_of(calls) for calls in commits]
    return {name: sorted(cost[name] for cost in costs)[len(costs) // 10] for name in costs[0]}


class CommitCost(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        root = pathlib.Path(cls.enterClassContext(tempfile.TemporaryDirectory(prefix="hexad-cost-")))
        cls.hexad = [HEXAD, "--dir", root / "cluster"]
        strace = cls.enterClassContext(subprocess.Popen(
            ["strace", "-f", "-qq", "-s0", "-e", "verbose=none", "-o", root / "trace",
             "sh", "-c", RUN_CLUSTER, "sh", *cls.hexad],
            stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True, start_new_session=True))
        if strace.stdout.readline() != "0\n":
            raise AssertionError("hexad up failed under strace; see the error above")
        cls.trace = cls.enterClassContext(open(root / "trace"))
        status = cls.run_json("status")
        cls.nodes = {node["id"]: node["pid"] for node in status["nodes"]}
        cls.pids = {**cls.nodes, "compute": json.loads((root / "cluster/pids/compute.json").read_text())["pid"]}
        cls.commit_sequentially(*status["volumes"][0]["sql"].split(":"))

    @classmethod
    def run_json(cls, *arguments):
        return json.loads(subprocess.check_output([*cls.hexad, *arguments, "--json"], timeout=TIMEOUT_S))

    @classmethod
    def take_calls(cls):
        """The calls that have completed since the last use, in order."""
        process_of = {thread: name for name, pid in cls.pids.items() for thread in os.listdir(f"/proc/{pid}/task")}
        return [Call(process_of.get(thread), thread, name, int(result))
                for thread, name, result in COMPLETED_CALL.findall(cls.trace.read())]

    @classmethod
    def commit_sequentially(cls, host, port):
        with contextlib.closing(psycopg2.connect(host=host, port=port, dbname="main", user="hexad",
                                                 sslmode="disable", gssencmode="disable")) as connection:
            connection.autocommit = True
            cursor = connection.cursor()
            cursor.execute("create table t (n integer); insert into t values (0)")
            cls.commits, cls.fast_commits, cls.flushes_per_commit = [], [], []
            deadline = time.monotonic() + TIMEOUT_S
            while len(cls.fast_commits) < COMMITS:
                if time.monotonic() > deadline:
                    raise AssertionError(f"{len(cls.fast_commits)} of {len(cls.commits)} commits took the fast path")
                cls.take_calls()
                for _ in range(BATCH):
                    cursor.execute("update t set n = n + 1")
                calls = cls.take_calls()
                batch = split_at(calls, is_query)
                cls.commits += batch
                cls.flushes_per_commit.append(sum(is_flush(call) for commit in batch for call in commit) / len(batch))
                cls.fast_commits += fast_path_commits(calls)

    def calls_of(self, process):
        return [call for commit in self.fast_commits for call in commit if call.process == process]

    def assert_within(self, what, cost, **ranges):
        """The lower bounds fail if the trace no longer shows the work."""
        print(f"{what}:", ", ".join(f"{name} {cost[name]:.4g}" for name in ranges), flush=True)
        for name, (least, most) in ranges.items():
            with self.subTest(name):
                self.assertTrue(least <= cost[name] <= most, f"{what}: {name} is {cost[name]}, not {least} to {most}")

    def test_four_nodes_flush_before_each_response(self):
        for number, calls in enumerate(self.commits):
            before_response = calls[:[is_response(call) for call in calls].index(True)]
            flushed = {call.process for call in before_response if is_flush(call) and call.result == 0}
            self.assertGreaterEqual(len(flushed & self.nodes.keys()), 4, f"commit {number}")

    def test_a_commit_costs_at_most_one_flush_per_node(self):
        self.assert_within("cluster", {"flushes": min(self.flushes_per_commit)}, flushes=(4, 6.5))

    def test_cost_on_a_node(self):
        # recvmsg, pwrite of one WAL block, fdatasync, pwrite of one sector, sendmsg.
        commits = [calls for node in self.nodes for calls in split_at(self.calls_of(node), is_flush)]
        self.assert_within("node", tenth_percentile(commits),
                           calls=(4, 7), waits=(0, 4), bytes_written=(100, 5000), bytes_sent=(1, 130))

    def test_cost_on_the_writer(self):
        # The query, six boxcars, six acks, and the response.
        self.assert_within("writer", tenth_percentile(split_at(self.calls_of("compute"), is_query)),
                           calls=(8, 15), waits=(0, 20), flushes=(0, 0), bytes_written=(0, 64), bytes_sent=(400, 1800))

    def test_concurrent_commits_share_flushes(self):
        self.run_json("volume", "create", "bench")
        self.take_calls()
        bench = self.run_json("bench", "write", "--depth", "4096", "--record-bytes", "100", "--pages", "16",
                              "--seconds", "1")
        total = cost_of([call for call in self.take_calls() if call.process in self.nodes])
        cost = {"node_flushes": total["flushes"] / len(self.nodes) / bench["acked"],
                "boxcars": 1 / bench["records_per_boxcar"],
                "log_bytes": bench["bytes_per_s"] / bench["mtrs_per_s"]}
        self.assert_within("4,096 in flight", cost, node_flushes=(1e-5, 0.02), boxcars=(0, 0.02), log_bytes=(100, 180))


if __name__ == "__main__":
    unittest.main()
