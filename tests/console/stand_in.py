#!/usr/bin/python3
"""Stands in for `hexad console` in tests of its page: the same files, stream and answers, over a simulated cluster.

  stand_in.py [--port 7300] [--nodes 12] [--engine postgres] [--look]     prints the address; Ctrl-C ends it
"""
import argparse
import http.server
import json
import pathlib
import queue
import secrets
import threading
import time
import urllib.parse

import simulated_cluster
import simulated_commands

PAGE = pathlib.Path(__file__).resolve().parents[2] / "cli/console/page"
TYPES = {".html": "text/html; charset=utf-8", ".css": "text/css", ".js": "text/javascript", ".svg": "image/svg+xml"}
POLICY = ("default-src 'none'; script-src 'self'; style-src 'self'; connect-src 'self'; img-src 'self'; "
          "frame-ancestors 'none'")


def now_ms():
    return int(time.time() * 1000)


class StandIn(http.server.ThreadingHTTPServer):
    """`look`: pages may not act. `change(cluster, commands)` gives the cluster a history before it runs.
    `edit(name, data)` returns what an event says instead."""
    daemon_threads = True

    def __init__(self, options=None, port=0, look=False, change=None, edit=None):
        super().__init__(("127.0.0.1", port), Request)
        options = options or simulated_cluster.Options()
        self.token = secrets.token_hex(16)
        self.look = look
        self.edit = edit or (lambda _name, data: data)
        self.resumed_from = []  # the `since` of each stream
        self.last_id = 0  # of the last event that a page was sent
        self.lock = threading.RLock()
        self.streams = []
        self.silent = False  # streams stay open and say nothing
        self.refuse = False  # nobody is answered
        self.cluster = simulated_cluster.SimulatedCluster(options, now_ms())
        self.commands = simulated_commands.Commands(self.cluster)
        self.cluster.advance(now_ms() - options.minutes * 30_000)
        if change:
            change(self.cluster, self.commands)
        self.cluster.advance(now_ms())
        self.cluster.on_event = self.tell
        self.ended = threading.Event()

    @property
    def address(self):
        return f"http://127.0.0.1:{self.server_port}/#{self.token}"

    def start(self):
        threading.Thread(target=self.serve_forever, args=(0.02,), daemon=True).start()
        threading.Thread(target=self.run_cluster, daemon=True).start()
        return self

    def stop(self):
        self.ended.set()
        self.shutdown()
        self.drop_streams()
        self.server_close()

    def run_cluster(self):
        while not self.ended.wait(simulated_cluster.TICK_MS / 1000):
            with self.lock:
                self.cluster.advance(now_ms())

    def tell(self, name, data):
        if self.silent:
            return
        event = f"event: {name}\nid: {self.cluster.now}\ndata: {json.dumps(self.edit(name, data))}\n\n".encode()
        for stream in self.streams:
            stream.put(event)
            self.last_id = self.cluster.now

    def drop_streams(self):
        with self.lock:
            for stream in self.streams:
                stream.put(None)
            self.streams = []

    def open_stream(self, since):
        """What a page is told first, then what happens."""
        with self.lock:
            self.resumed_from.append(since)
            stream = queue.Queue()
            others, self.streams = self.streams, [stream]
            hello = {**self.cluster.hello(), "look": self.look}
            hello["seconds"] = [second for second in hello["seconds"] if second["t"] > since]
            self.tell("hello", hello)
            self.tell("history", self.cluster.history())
            self.tell("volumes", self.cluster.volumes())
            self.tell("state", self.cluster.state())
            for commit in self.cluster.commits:
                if commit["t"] > since:
                    self.tell("commit", commit)
            self.streams = [*others, stream]
            return stream


class Request(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True  # else each file takes 40 ms

    def log_message(self, *_):
        pass

    def answer(self, status, body, kind="application/json"):
        self.send_response(status)
        self.send_header("Content-Type", kind)
        self.send_header("Content-Length", str(len(body)))
        self.send_header("Content-Security-Policy", POLICY)
        self.send_header("Cache-Control", "no-store")
        self.end_headers()
        self.wfile.write(body)

    def answer_json(self, data):
        self.answer(200, json.dumps(data).encode())

    def refuse(self, status, what, why, advice):
        self.answer(status, json.dumps({"error": {"what": what, "why": why, "next": advice}}).encode())

    def may_ask(self):
        if self.server.refuse:
            self.close_connection = True  # without an answer
            return False
        if self.headers.get("Authorization") == f"Bearer {self.server.token}":
            return True
        self.refuse(401, "this page may not look", "its token is not the console's", "run hexad console again")
        return False

    def do_GET(self):
        url = urllib.parse.urlsplit(self.path)
        query = dict(urllib.parse.parse_qsl(url.query))
        if url.path == "/events":
            return self.may_ask() and self.send_events(int(query.get("since", 0)))
        if url.path == "/at":
            return self.may_ask() and self.look_at(int(query["t"]))
        file = PAGE / (url.path[1:] or "index.html")
        if file.parent != PAGE or file.suffix not in TYPES or not file.is_file():
            return self.refuse(404, f"{url.path} is not there", "", "")
        return self.answer(200, file.read_bytes(), TYPES[file.suffix])

    def look_at(self, time_ms):
        with self.server.lock:
            second = self.server.cluster.second_at(time_ms)
        known = second or {"t": time_ms}
        error = None if second else "the volume was not there then"
        self.answer_json({**{key: known.get(key) for key in ("t", "epoch", "lsn", "rows", "found")}, "error": error})

    def do_POST(self):
        if not self.may_ask():
            return
        body = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        if self.server.look:
            return self.refuse(403, "nothing was done", "this console only looks", "run hexad console without --look")
        with self.server.lock:
            answer = self.server.commands.run(body["argv"], body["dry_run"])
        return self.answer_json(answer)

    def send_events(self, since):
        self.send_response(200)
        self.send_header("Content-Type", "text/event-stream")
        self.send_header("Connection", "close")
        self.end_headers()
        self.close_connection = True
        stream = self.server.open_stream(since)
        try:
            while (event := stream.get()) is not None:
                self.wfile.write(event)
        except ConnectionError:
            pass  # the page was closed
        finally:
            with self.server.lock:
                self.server.streams = [other for other in self.server.streams if other is not stream]


def main():
    arguments = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    arguments.add_argument("--port", type=int, default=7300)
    arguments.add_argument("--nodes", type=int, default=6)
    arguments.add_argument("--engine")
    arguments.add_argument("--look", action="store_true")
    chosen = arguments.parse_args()
    options = simulated_cluster.Options(nodes=chosen.nodes, engine=chosen.engine)
    server = StandIn(options, chosen.port, chosen.look, change=make_eventful)
    print(server.address, flush=True)
    server.start()
    try:
        threading.Event().wait()
    except KeyboardInterrupt:
        server.stop()


def make_eventful(cluster, commands):
    """A past to look at: faults, a clone, a backtrack."""
    def wait(seconds):
        cluster.advance(cluster.now + seconds * 1000)

    for argv, seconds in ((["kill", "n4"], 12), (["up"], 8), (["slow", "n2", "--disk", "40ms"], 10), (["heal"], 6),
                          (["clone", "main", "dev"], 3), (["kill", "az:c"], 12), (["up"], 10), (["kill", "compute"], 2),
                          (["up"], 9)):
        commands.run(argv, dry_run=False)
        wait(seconds)
    commands.run(["backtrack", "main", "--to", str(cluster.second_at(cluster.now - 5000)["lsn"])], dry_run=False)


if __name__ == "__main__":
    main()
