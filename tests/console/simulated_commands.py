"""What `hexad VERB ...` does to a simulated cluster, and says about it: the answers of POST /run."""

FAULTS = {"kill": ("down", "killed"), "pause": ("paused", "paused")}
WRONG_USAGE = 2


class Refused(Exception):
    pass


def option(argv, name):
    return argv[argv.index(name) + 1] if name in argv[:-1] else None


def grouped(value):
    return f"{value:,}"


def cost(text, bad=False, breaks=False):
    return {"text": text, "bad": bad, "breaks": breaks}


class Commands:
    def __init__(self, cluster):
        self.cluster = cluster
        self.verbs = {"kill": self.stop, "pause": self.stop, "slow": self.slow, "cut": self.cut, "heal": self.heal,
                      "up": self.up, "resume": self.resume, "clone": self.clone, "backtrack": self.backtrack,
                      "volume": self.drop, "wipe": self.wipe, "workload": self.workload, "postgres": self.serve}

    def run(self, argv, dry_run):
        answer = {"rc": 0, "argv": argv, "says": "", "cost": None, "undo": None}
        dry_run = dry_run or "--dry-run" in argv
        words = [word for word in argv if word not in ("--force", "--dry-run")]
        try:
            verb = self.verbs.get(argv[0] if argv else "")
            if verb is None:
                raise Refused(f"the console does not run {' '.join(argv[:1])}. It runs {', '.join(self.verbs)}")
            answer.update(verb(words, dry_run, "--force" in argv))
        except (Refused, IndexError, ValueError) as error:
            answer.update(rc=WRONG_USAGE, says=str(error))
        if not dry_run:
            self.cluster.on_event("ran", {key: answer[key] for key in ("rc", "argv", "says", "undo")})
        return answer

    def targets(self, text):
        nodes = [n for part in text.split(",") for n in self.cluster.nodes if part in (n.id, f"az:{n.az}")]
        if not nodes:
            raise Refused(f"{text} is no node, zone or process: n1, az:a, compute")
        return nodes

    def cost_of_losing(self, nodes):
        left = sum(n.answers for n in self.cluster.nodes if n not in nodes)
        now = self.cluster.can_lose(without=nodes)["now"]
        remain = f"{left} of {len(self.cluster.nodes)} nodes remain"
        if now["writes"]:
            return cost(f"writes continue: {remain}{', none to spare' if left == 4 else ''}")
        return cost(f"writes stop, reads {'continue' if now['reads'] else 'stop too'}: {remain}", bad=True, breaks=True)

    def refuse_what_breaks(self, loss, dry_run, force):
        if loss["breaks"] and not dry_run and not force:
            raise Refused(f"nothing was done: {loss['text']}. Add --force if you mean it")

    def stop(self, argv, dry_run, force):
        verb, target = argv[:2]
        if target == "compute":
            next_epoch = self.cluster.epoch["epoch"] + 1
            if not dry_run:
                self.cluster.writer = "down"
                self.cluster.begin_fault("killed", "writer")
            return {"says": "the writer is down; nothing acknowledged is lost", "undo": ["up"],
                    "cost": cost(f"writes stop until the next writer opens epoch {next_epoch}", bad=True)}
        nodes = self.targets(target)
        loss = self.cost_of_losing(nodes)
        self.refuse_what_breaks(loss, dry_run, force)
        state, word = FAULTS[verb]
        if not dry_run:
            for node in nodes:
                node.state, node.refill = state, None
            self.cluster.begin_fault(word, target)
        return {"says": f"{target} {word}; {loss['text']}", "cost": loss,
                "undo": ["up"] if verb == "kill" else ["resume", target]}

    def wipe(self, argv, dry_run, _force):
        nodes = self.targets(argv[1])
        loss = self.cost_of_losing(nodes)
        self.refuse_what_breaks(loss, dry_run, force=False)
        if not dry_run:
            for node in nodes:
                node.state, node.filling = "up", 0
        return {"says": f"{argv[1]} wiped; {loss['text']}", "cost": loss}

    def slow(self, argv, dry_run, _force):
        target, delay = argv[1], int((option(argv, "--disk") or "50ms").removesuffix("ms"))
        nodes = self.targets(target)
        fast = sum(n.answers and not n.slow_ms for n in self.cluster.nodes if n not in nodes)
        loss = (cost(f"commits do not wait for it: {fast} nodes stay fast") if fast >= 4
                else cost(f"every commit waits {delay} ms: only {fast} nodes stay fast", bad=True))
        if not dry_run:
            for node in nodes:
                node.slow_ms = delay
            self.cluster.begin_fault(f"+{delay} ms", target)
        return {"says": f"every fsync of {target} takes {delay} ms longer; {loss['text']}", "cost": loss,
                "undo": ["heal"]}

    def cut(self, argv, dry_run, force):
        target, _others = argv[1:3]
        nodes = self.targets(target)
        loss = self.cost_of_losing(nodes)
        self.refuse_what_breaks(loss, dry_run, force)
        if not dry_run:
            for node in nodes:
                node.cut, node.refill = True, None
            self.cluster.begin_fault("cut off", target)
        return {"says": f"{target} is cut off; {loss['text']}", "cost": loss, "undo": ["heal"]}

    def bring_back(self, nodes):
        for node in nodes:
            missing = self.cluster.records - node.has
            node.refill = {"records": missing, "t": self.cluster.now} if missing else None

    def heal(self, _argv, dry_run, _force):
        nodes = [n for n in self.cluster.nodes if n.cut or n.slow_ms]
        if not dry_run:
            self.bring_back([n for n in nodes if n.cut])
            for node in nodes:
                node.cut, node.slow_ms = False, 0
            self.cluster.end_faults(lambda fault: fault["what"].endswith("ms") or fault["what"] == "cut off")
        names = ", ".join(n.id for n in nodes)
        return {"says": f"healed {names}" if nodes else "nothing to heal: no link is cut or slow"}

    def up(self, _argv, dry_run, _force):
        cluster, nodes = self.cluster, [n for n in self.cluster.nodes if n.state != "up"]
        names = [n.id for n in nodes] + (["compute"] if cluster.writer == "down" else [])
        if not dry_run:
            for node in nodes:
                node.state = "up"
            self.bring_back(nodes)
            cluster.end_faults(lambda fault: fault["what"] in ("killed", "paused"))
            if cluster.writer == "down":
                cluster.writer = "up"
                cluster.begin_epoch("restart", self.place(cluster.epoch["epoch"], cluster.now, cluster.lsn))
        return {"says": f"started {', '.join(names)}" if names else "everything runs already"}

    def resume(self, argv, dry_run, _force):
        nodes = [n for n in self.targets(argv[1]) if n.state == "paused"]
        if not dry_run:
            for node in nodes:
                node.state = "up"
            self.bring_back(nodes)
            self.cluster.end_faults(lambda fault: fault["what"] == "paused" and fault["target"] == argv[1])
        return {"says": f"{argv[1]} runs again"}

    def place(self, epoch, time, lsn):
        return {"volume": self.cluster.options.volume, "epoch": epoch, "t": time, "lsn": lsn}

    def clone(self, argv, dry_run, _force):
        cluster, name = self.cluster, argv[2]
        if any(e["volume"] == name for e in cluster.epochs):
            raise Refused(f"volume {argv[1]} is not cloned: there is a volume {name} already")
        if self.snapshot(option(argv, "--at")):
            return {"says": f"{name} cloned from {argv[1]}", "undo": ["volume", "drop", name]}
        lsn = int(option(argv, "--at") or cluster.lsn)
        then = cluster.second_of(lsn)
        if not dry_run:
            cluster.epochs.append(cluster.new_epoch(name, 1, "clone", self.place(then["epoch"], then["t"], lsn)))
            cluster.tell_history()
        return {"says": f"volume {name} is {argv[1]} at LSN {grouped(lsn)}, made in 9 ms, 0 B copied",
                "undo": ["volume", "drop", name]}

    def workload(self, argv, _dry_run, _force):
        self.cluster.workload = self.cluster.now if argv[1] == "start" else None
        return {"says": "4 clients insert rows" if argv[1] == "start" else "workload stopped"}

    def serve(self, argv, _dry_run, _force):
        if "--stop" in argv:
            del self.cluster.served[argv[1]]
        else:
            self.cluster.served[argv[1]] = "127.0.0.1:7083"
        self.cluster.tell_history()
        return {"says": f"the server of {argv[1]} is {'stopped' if '--stop' in argv else 'up'}"}

    def drop(self, argv, dry_run, _force):
        if argv[1] != "drop":
            raise Refused(f"volume {argv[1]} is not allowed here")
        if not dry_run:
            self.cluster.epochs = [e for e in self.cluster.epochs if e["volume"] != argv[2]]
            self.cluster.tell_history()
        return {"says": "" if dry_run else f"volume {argv[2]} is dropped"}

    def snapshot(self, name):
        return next((snapshot for snapshot in self.cluster.snapshots if snapshot["name"] == name), None)

    def move_to(self, snapshot, dry_run):
        """As for a snapshot outside the retention window: the volume gets a new timeline."""
        cluster, undo = self.cluster, f"undo-{self.cluster.now}"
        if not dry_run:
            cluster.snapshots.append({"name": undo, "kind": "undo", "t": cluster.now})
            cluster.lsn, cluster.rows, cluster.branches = 100, 0.0, []
            start = {"volume": "", "epoch": 1, "t": snapshot["t"], "lsn": cluster.lsn}
            cluster.epochs = [cluster.new_epoch(cluster.options.volume, 1, "clone", start)]
            cluster.tell_history()
        return {"says": f"returning to snapshot {snapshot['name']}", "cost": cost("it hides all commits", bad=True),
                "undo": ["backtrack", cluster.options.volume, "--to", undo]}

    def backtrack(self, argv, dry_run, _force):
        if snapshot := self.snapshot(option(argv, "--to")):
            return self.move_to(snapshot, dry_run)
        cluster, lsn = self.cluster, int(option(argv, "--to"))
        then = cluster.second_of(lsn)
        if then is None:
            first = grouped(cluster.seconds[0]["lsn"])
            raise Refused(f"volume {argv[1]} did not go back: its history begins at LSN {first}")
        end = cluster.lsn
        if not dry_run:
            cluster.rows = float(then["rows"])
            left = {"epoch": cluster.epoch["epoch"], "last_lsn": end, "t0": then["t"], "t1": cluster.now,
                    "from": {"t": then["t"], "lsn": lsn}}
            cluster.branches = [left, *(branch for branch in cluster.branches if branch["last_lsn"] != lsn)]
            cluster.begin_epoch("backtrack", self.place(then["epoch"], then["t"], lsn))
        return {"says": f"volume {argv[1]} backtracked to LSN {grouped(lsn)} in 7 ms; what was left is kept",
                "cost": cost(f"it hides {(cluster.now - then['t']) // 1000} s of commits", bad=True),
                "undo": ["backtrack", argv[1], "--to", str(end)]}
