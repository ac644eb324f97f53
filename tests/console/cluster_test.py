#!/usr/bin/python3
"""`hexad console` on a real cluster, in a browser, by keyboard alone. `hexad status` agrees after each step.

  cluster_test.py BUILD/bin/hexad
"""
import subprocess
import sys
import threading
import time
import unittest

from harness import browser
from harness.cluster import Cluster
from harness.console import Console

HEXAD = sys.argv[1] if len(sys.argv) > 1 else "build/bin/hexad"
BACK_S = 30


class Visitors:
    """Inserts a row ten times a second. What fails is not tried again."""

    def __init__(self, cluster):
        host, port = cluster.volume()["sql"].split(":")
        self.command = ["psql", "-q", f"host={host} port={port} user=hexad dbname=main sslmode=disable"]
        self.ended = threading.Event()
        self.thread = threading.Thread(target=self.insert)
        self.thread.start()

    def insert(self):
        while not self.ended.is_set():  # psql ends with its connection
            quiet = {"stdout": subprocess.DEVNULL, "stderr": subprocess.DEVNULL}
            with subprocess.Popen(self.command, stdin=subprocess.PIPE, bufsize=0, **quiet) as psql:
                while psql.poll() is None and not self.ended.wait(0.1):
                    try:
                        psql.stdin.write(b"insert into visits(who) values ('a visitor');\n")
                    except BrokenPipeError:
                        break
                psql.kill()

    def close(self):
        self.ended.set()
        self.thread.join()


class ConsoleTest(unittest.TestCase):
    def setUp(self):
        self.cluster = self.closing(Cluster(HEXAD, "--faults"))
        self.cluster.run("sql", "-c", "create table visits(who text)")
        self.began = time.monotonic()
        self.closing(Visitors(self.cluster))
        self.console = self.closing(Console(self.cluster))
        self.page = self.closing(browser.Browser())
        self.page.show()
        self.page.open(self.console.address)
        self.page.wait("the rows are counted", lambda: self.page.text("#rows").replace(",", "").isdigit())

    def closing(self, thing):
        self.addCleanup(thing.close)
        return thing

    def wait(self, what, condition):
        return self.page.wait(what, condition)

    def test_breaks_a_cluster_and_travels_in_time(self):
        self.kill_a_node()
        self.kill_a_zone_which_asks_first()
        self.undo()
        self.clone_the_past()
        self.go_back_and_return()
        self.run_a_workload()
        self.assertEqual(self.page.read_errors(), [])
        self.assertEqual(self.console.close(), 0, "Ctrl-C with a page open")

    def kill_a_node(self):
        self.page.press("3")
        self.page.expect(browser.KILL, "writes continue: 5 of 6 remain")
        self.assertEqual(self.cluster.states()["n3"], "up", "asking what it costs does nothing")
        self.page.press("k")
        self.page.expect('[data-target="n3"] span', "down")
        self.assertEqual([node for node, state in self.cluster.states().items() if state != "up"], ["n3"])

    def kill_a_zone_which_asks_first(self):
        self.page.press("c")
        self.page.expect(browser.KILL, "writes stop")
        self.page.press("k")
        self.page.expect("#confirm", "Kill zone c?")
        self.assertEqual(self.cluster.states()["n5"], "up")
        self.page.press("y")
        self.page.expect('[data-target="n6"] span', "down")
        self.page.expect("#verdict", "Writes have stopped")
        self.assertFalse(self.cluster.volume()["write_quorum"]["ok"])

    def undo(self):
        self.page.press("u")
        self.page.expect("#verdict", "Any two nodes or a whole zone can fail")
        self.wait("all nodes are up", lambda: set(self.cluster.states().values()) == {"up"})
        self.wait("writes continue", lambda: self.cluster.volume()["write_quorum"]["ok"])

    def clone_the_past(self):
        self.wait(f"there is a past of {BACK_S} s", lambda: time.monotonic() - self.began > BACK_S + 5)
        self.page.press(*["Shift+ArrowLeft"] * (BACK_S // 10))
        self.page.expect("#difference", "fewer than now")
        self.page.press("k")
        self.page.expect("#kept", "dev cloned")
        self.assertEqual(self.cluster.volume("dev")["clone_of"], "main")
        cloned = self.cluster.rows("dev")
        self.assertLess(cloned, self.cluster.rows())
        # Until the server has counted, the page shows what was counted in that second.
        self.wait("the page counts the clone's rows", lambda: self.page.text("#rows") == f"{cloned:,}")

    def go_back_and_return(self):
        epoch = self.cluster.volume()["epoch"]
        before = self.cluster.rows()
        self.cluster.run("sql", "-c", "insert into visits values ('the last')")
        self.page.press("g")
        self.page.expect("#confirm", "s of commits (")
        self.page.press("y")
        self.page.expect("#epoch", str(epoch + 1))
        self.assertEqual(self.cluster.volume()["epoch"], epoch + 1)
        self.assertEqual(self.cluster.rows(where="who = 'the last'"), 0)
        self.page.expect("#kept", "Return")
        self.page.tab_to("Return")
        self.page.press("Enter")
        self.page.expect("#confirm", "It returns to the branch")
        self.page.press("y")
        self.page.expect("#epoch", str(epoch + 2))
        self.assertEqual(self.cluster.volume()["epoch"], epoch + 2)
        self.assertGreater(self.cluster.rows(), before)
        self.assertEqual(self.cluster.rows(where="who = 'the last'"), 1)

    def run_a_workload(self):
        self.page.expect('[data-kind="server"]', self.cluster.volume()["sql"])
        self.page.press("l", "y")
        self.page.expect("#said", "4 clients insert rows")
        self.cluster.run("kill", "compute", "--force")
        self.page.expect("#workload-note", "reconnecting")
        self.page.press("h")
        self.page.expect("#workload-note", "commits")


if __name__ == "__main__":
    unittest.main(argv=sys.argv[:1], verbosity=2)
