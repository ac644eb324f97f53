"""A cluster that exists only as numbers: what the console's page shows, without any process of Hexad's.

Everything follows from the seed and from the times that advance() is given. Times are Unix milliseconds.
"""
import dataclasses
import itertools
import math
import random

TICK_MS = 250
DRAWS_PER_TICK = 6
CLIENTS = 5
EPOCH_GAP = 10_000_000  # LSNs that a new epoch leaves out
RECORDS_PER_COMMIT = 3
WRITE_QUORUM = 4
READ_QUORUM = 3
FILLED_PER_TICK = 12  # percent


@dataclasses.dataclass
class Node:
    id: str
    az: str
    pid: int
    address: str
    state: str = "up"
    slow_ms: int = 0
    cut: bool = False
    has: int = 0  # records
    refill: dict | None = None  # while its peers give it what it missed
    filling: int | None = None  # percent, while a new disk copies the volume
    disk: int = 4_000_000
    last_ack_us: int | None = None

    @property
    def answers(self):
        return self.state == "up" and not self.cut and self.filling is None


@dataclasses.dataclass
class Options:
    seed: int = 1
    nodes: int = 6
    zones: str = "abc"
    volume: str = "main"
    volumes: tuple = ("main",)
    minutes: float = 3  # of history before the first page looks
    test_cluster: bool = True
    node_prefix: str = "n"
    engine: str | None = None  # the volume has this server, two replicas and a backup
    backup_url: str = "s3://backups/prod"


def median(values):
    return quantile(values, 0.5)


def quantile(values, part):
    return sorted(values)[min(len(values) - 1, int(len(values) * part))] if values else None


class SimulatedCluster:
    def __init__(self, options, now):
        self.options = options
        self.random = random.Random(options.seed)
        self.now = int(now - options.minutes * 60_000)
        per_zone = math.ceil(options.nodes / len(options.zones))
        self.nodes = [Node(id=f"{options.node_prefix}{i + 1}", az=options.zones[i // per_zone], pid=4100 + i,
                           address=f"127.0.0.1:{7101 + i}") for i in range(options.nodes)]
        self.groups = self.protection_groups()
        self.writer = "up"
        self.lsn = self.records = 0
        self.rows = 0.0
        self.fourth = {node.id: 0 for node in self.nodes}
        self.repaired = None
        self.seconds, self.commits, self.faults = [], [], []
        self.epochs = [self.new_epoch(options.volume, 1, "create", None)]
        self.branches = []  # the most recently left first
        self.snapshots = []  # oldest first
        self.retained_t = None  # of the oldest commit that can be reached
        self.of_second = []  # the commits that were drawn since the last full second
        self.committed = 0.0
        self.workload = None  # when it started
        self.served = {}  # the addresses of clones' servers
        self.on_event = lambda name, data: None

    def protection_groups(self):
        """The volume's records lie on six nodes each time, two in a zone."""
        by_zone = [[n for n in self.nodes if n.az == zone] for zone in self.options.zones]
        return [[n for zone in by_zone for n in zone[i:i + 2]] for i in range(0, len(by_zone[0]), 2)]

    # The volume's history.

    def new_epoch(self, volume, epoch, how, start):
        return {"volume": volume, "epoch": epoch, "how": how, "t0": self.now, "t1": None, "last_lsn": self.lsn,
                "from": start}

    @property
    def epoch(self):
        return next(e for e in reversed(self.epochs) if e["volume"] == self.options.volume)

    def begin_epoch(self, how, start):
        last = self.epoch
        last.update(t1=self.now, last_lsn=self.lsn)
        self.epochs.append(self.new_epoch(last["volume"], last["epoch"] + 1, how, start))
        self.lsn += EPOCH_GAP
        self.tell_history()

    def tell_history(self):
        self.on_event("history", self.history())
        self.on_event("volumes", self.volumes())

    def volumes(self):
        engine = self.options.engine
        own = [{"name": name, "writer": engine or "compute", "address": "127.0.0.1:7081", "clone_engine": None}
               for name in self.options.volumes]
        clones = [epoch["volume"] for epoch in self.epochs if epoch["how"] == "clone"]
        return own + [{"name": name, "writer": engine if name in self.served else "", "clone_engine": engine,
                       "address": self.served.get(name), "droppable": True} for name in clones]

    def history(self):
        return {"volume": self.options.volume, "epochs": self.epochs, "branches": self.branches,
                "snapshots": self.snapshots}

    def second_at(self, time):
        return next((s for s in reversed(self.seconds) if s["t"] <= time), self.seconds[0] if self.seconds else None)

    def second_of(self, lsn):
        return next((s for s in reversed(self.seconds) if s["lsn"] <= lsn), None)

    # Faults.

    def begin_fault(self, what, target):
        self.faults.append({"id": len(self.faults), "t": self.now, "until": None, "what": what, "target": target})
        self.on_event("fault", self.faults[-1])

    def end_faults(self, ends):
        for fault in self.faults:
            if fault["until"] is None and ends(fault):
                fault["until"] = self.now
                self.on_event("fault", fault)

    def can_lose(self, without=()):
        def answers(need, nodes=0, zones=0):
            left = [[n for n in group if n.answers and not n.refill and n not in without] for group in self.groups]
            return all(sum(n.az not in gone for n in group) - nodes >= need
                       for group in left for gone in itertools.combinations(self.options.zones, zones))

        rows = [{"nodes": n, "azs": z, "writes": answers(WRITE_QUORUM, n, z), "reads": answers(READ_QUORUM, n, z)}
                for n, z in ((0, 0), (1, 0), (2, 0), (0, 1), (1, 1))]
        return {"now": rows[0], "if": rows[1:]}

    def tolerance(self):
        lose = self.can_lose()
        verdicts = ((self.writer != "up", "Writes have stopped: no writer runs.", True),
                    (not lose["now"]["writes"], "Writes have stopped: too few nodes for a write quorum.", True),
                    (lose["if"][1]["writes"], "Any two nodes or a whole zone can fail, and writes continue.", False),
                    (lose["if"][0]["writes"], "One more node can fail, and writes continue.", False),
                    (True, "If one more node fails, writes stop.", True))
        text, bad = next((text, bad) for holds, text, bad in verdicts if holds)
        names = ("any node", "any two nodes", "a zone", "a zone and a node")
        return {"text": text, "bad": bad,
                "losses": [{"name": name, **{key: "continue" if row[key] else "stop" for key in ("writes", "reads")}}
                           for name, row in zip(names, lose["if"])]}

    # Time.

    def advance(self, now):
        while self.now + TICK_MS <= now:
            self.now += TICK_MS
            self.tick()

    def tick(self):
        drawn = [c for c in (self.draw_commit() for _ in range(DRAWS_PER_TICK)) if c] if self.writer == "up" else []
        done = sum(CLIENTS / ((c["durable_us"] + 12_000) / 1e6) for c in drawn) / DRAWS_PER_TICK * TICK_MS / 1000
        for commit in drawn:
            self.fourth[commit["acks"][3][0]] += done / len(drawn)
            for name, us in commit["acks"]:
                self.node(name).last_ack_us = us
        self.of_second += drawn
        self.committed += done
        self.rows += done
        self.lsn += round(done * RECORDS_PER_COMMIT)
        self.records += round(done * RECORDS_PER_COMMIT)
        for node in self.nodes:
            self.fill(node, done)
        if self.now // 1000 != (self.now - TICK_MS) // 1000:
            self.end_second(drawn[-1] if drawn else None)
        self.on_event("state", self.state())

    def draw_commit(self):
        base = self.random.lognormvariate(9.1, 0.35)
        group = self.random.choice(self.groups)
        acks = [[n.id, round(base * self.random.lognormvariate(0, 0.25) + n.slow_ms * 1000)]
                for n in group if n.answers]
        acks.sort(key=lambda ack: ack[1])
        if len(acks) < WRITE_QUORUM:
            return None
        return {"t": self.now, "lsn": self.lsn, "epoch": self.epoch["epoch"], "durable_us": acks[3][1], "acks": acks}

    def fill(self, node, done):
        if node.filling is not None and node.state == "up":
            node.filling = node.filling + FILLED_PER_TICK if node.filling + FILLED_PER_TICK < 100 else None
        if not node.answers:
            return
        node.disk += round(done * 330)
        if not node.refill:
            node.has = self.records
            return
        node.has += round(done * RECORDS_PER_COMMIT) + max(100, node.refill["records"] // 6)
        node.has = min(self.records, node.has)
        if node.has >= self.records:
            seconds = (self.now - node.refill["t"]) / 1000
            self.repaired = {"node": node.id, "records": node.refill["records"], "s": seconds, "t": self.now}
            node.refill = None

    def end_second(self, newest):
        durable = [c["durable_us"] for c in self.of_second]
        ranks = [median([c["acks"][i][1] for c in self.of_second if len(c["acks"]) > i]) for i in range(6)]
        second = {"t": self.now, "commits": round(self.committed), "rank_us": ranks, "p50_us": median(durable),
                  "p99_us": quantile(durable, 0.99), "epoch": self.epoch["epoch"], "lsn": self.lsn,
                  "rows": round(self.rows)}
        self.seconds.append(second)
        self.of_second, self.committed = [], 0.0
        self.on_event("second", second)
        if newest:
            self.commits = [*self.commits[-69:], newest]
            self.on_event("commit", newest)

    # What the stream says.

    def node(self, name):
        return next((n for n in self.nodes if n.id == name), None)

    def hello(self):
        return {"v": 1, "hexad": "0.1.0", "dir": ".hexad", "test_cluster": self.options.test_cluster, "look": False,
                "volume": self.options.volume, "volumes": list(self.options.volumes),
                "probe": "select count(*) from orders",
                "nodes": [{"id": n.id, "az": n.az, "pid": n.pid, "address": n.address} for n in self.nodes],
                "seconds": self.seconds[-3600:], "faults": self.faults}

    def state(self):
        lose = self.can_lose()
        is_up = self.writer == "up"
        mode = "read-write" if is_up and lose["now"]["writes"] else "read-only"
        return {"t": self.now, "fourth": {name: round(n) for name, n in self.fourth.items()},
                "tolerance": self.tolerance(),
                "repair": self.repair(), "repaired": self.repaired, "nodes": [self.node_state(n) for n in self.nodes],
                "services": self.services(), "workload": {"running": self.progress(), "refusal": None},
                "volume": {"name": self.options.volume, "epoch": self.epoch["epoch"], "vdl": self.lsn, "mode": mode,
                           "writer": self.writer, "writer_name": "compute" if is_up else None,
                           "engine": self.options.engine, "retained_t": self.retained_t,
                           "rows": round(self.rows) if is_up else None}}

    def services(self):
        def row(kind, name, state, address, detail, bad=False):
            return {"kind": kind, "name": name, "state": state, "address": address, "detail": detail, "bad": bad}

        engine, volume = self.options.engine, self.options.volume
        if not engine:
            return [row("server", "sql", "up", "127.0.0.1:7093", ""), row("backup", None, "none", None, "")]
        return [row("server", engine, "up", "127.0.0.1:7081", "5 clients"),
                row("readers", None, None, "127.0.0.1:7082", "1 of 2 replicas serves reads, at most 4.0 ms behind."),
                row("replica", f"{volume}.1", "streaming", "127.0.0.1:32701", "4.0 ms behind"),
                row("replica", f"{volume}.2", "down", None, f"replica {volume}.2 is down: it was killed", bad=True),
                row("backup", None, "running", self.options.backup_url,
                    "0.6 s behind, back to 2027-01-01T09:00:00Z, no gaps, verified 3 h ago")]

    def progress(self):
        if self.workload is None:
            return None
        ran_ms = self.now - self.workload
        return {"commits": ran_ms // 6, "errors": 0, "error": None, "left_s": 600 - ran_ms // 1000}

    def repair(self):
        node = next((n for n in self.nodes if n.filling is not None), None)
        return node and {"text": f"{node.id} gets 1 of 1 PG, {node.filling} %.", "percent": node.filling}

    def node_state(self, node):
        slow = {"what": "disk", "text": f"{node.id} has a slow disk: a synced write takes {node.slow_ms} ms"}
        lag = self.records - node.has
        refill = {"records": node.refill["records"], "left": lag} if node.refill else None
        return {"id": node.id, "az": node.az, "state": node.state, "slow_ms": node.slow_ms, "cut": node.cut,
                "address": node.address, "pid": None if node.state == "down" else node.pid,
                "scl": self.lsn - lag, "lag": lag, "refill": refill, "disk": node.disk,
                "filling": node.filling, "slow": slow if node.slow_ms else None,
                "health": "healthy" if node.answers else "absent",
                "last_ack_us": node.last_ack_us if node.answers else None}
