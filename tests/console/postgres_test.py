#!/usr/bin/python3
"""The console in a browser, while PostgreSQL runs pgbench and loses a zone.

  postgres_test.py BUILD/bin/hexad [PICTURE.png]

With PICTURE.png it fills the one-minute time axis, saves the README's picture, and stops there.
"""
import re
import subprocess
import sys
import time
import unittest

from harness import browser
from harness import PATIENCE_S
from harness.cluster import Cluster
from harness.console import Console
import test_layout

HEXAD = sys.argv[1] if len(sys.argv) > 1 else "build/bin/hexad"
PICTURE = sys.argv[2] if len(sys.argv) > 2 else None
MARKUP = "<b id=marked>bold</b>"
READ_MODEL = "import('/model.js').then(({model}) => arguments[1](model[arguments[0]]))"
# Whether the chart has a pixel in the colour of a wait event.
HAS_WAIT_COLOR = """import('/theme.js').then(({colors}) => {
  const canvas = document.getElementById('chart');
  const copy = new OffscreenCanvas(canvas.width, canvas.height).getContext('2d', {willReadFrequently: true});
  copy.drawImage(canvas, 0, 0);
  const pixels = new Uint32Array(copy.getImageData(0, 0, canvas.width, canvas.height).data.buffer);
  copy.fillStyle = colors['wait-1'];
  copy.fillRect(0, 0, 1, 1);
  arguments[0](pixels.includes(new Uint32Array(copy.getImageData(0, 0, 1, 1).data.buffer)[0]));
})"""


class PostgresConsoleTest(unittest.TestCase):
    def setUp(self):
        self.cluster = self.closing(Cluster(HEXAD))
        self.uri = re.search(r"postgresql://\S+", self.cluster.run("postgres")).group()
        self.client("pgbench", "--initialize", "--quiet", f"--scale={4 if PICTURE else 1}")
        self.console = self.closing(Console(self.cluster))
        self.page = self.closing(browser.Browser())
        self.page.show(1440, 900, motion="reduce")
        self.pgbench = self.background("pgbench", "--no-vacuum", "--client=8", "--time=900")

    def closing(self, thing):
        self.addCleanup(thing.close)
        return thing

    def client(self, *words):
        return subprocess.check_output([*words, self.uri], text=True, timeout=PATIENCE_S)

    def background(self, *words):
        process = self.enterContext(subprocess.Popen([*words, self.uri], stdout=subprocess.DEVNULL))
        self.addCleanup(process.kill)
        return process

    def samplers(self):
        query = "select count(*) from pg_stat_activity where application_name = 'hexad-console'"
        return int(self.client("psql", "-XAtc", query))

    def model(self, field):
        return self.page.driver.execute_async_script(READ_MODEL, field)

    def wait_for_load(self, picture_seconds):
        after = time.time() * 1000 + 1000
        if PICTURE:
            time.sleep(picture_seconds)
        self.page.wait("commits", lambda: any(s["t"] > after and s["commits"] for s in self.model("seconds")))
        self.page.wait("sessions", lambda: any(s["t"] > after and s["active"] for s in self.model("sessions")))

    def test_shows_pgbench_through_a_lost_zone(self):
        self.assertEqual(self.samplers(), 0, "no page is open")
        self.page.open(self.console.address)
        self.check_panels()
        self.lose_a_zone()
        if PICTURE:
            return
        self.check_that_statements_stay_text()
        self.clone_the_past()
        self.serve_the_clone()
        self.follow_a_restart()
        self.assertEqual(self.page.read_errors(), [])
        self.switch_volumes()

    def check_panels(self):
        self.page.expect("#volume", "postgres")
        self.page.press("+")
        self.page.expect('[data-minutes="1"][aria-pressed="true"]', "1 min")
        self.wait_for_load(picture_seconds=36)
        self.page.expect("#acks", "durable")
        self.page.expect("#zones", "%")
        self.page.expect("#verdict", "Any two nodes or a whole zone can fail")
        self.page.expect("#waits", "Lock:")
        self.page.expect("#statements", "UPDATE pgbench_branches SET bbalance = bbalance + ? WHERE bid = ?")
        self.page.wait("the epoch tree", lambda: self.model("epochs"))
        self.page.wait("the chart of sessions", lambda: self.page.driver.execute_async_script(HAS_WAIT_COLOR))
        self.page.wait("exactly one sampler", lambda: self.samplers() == 1)

    def lose_a_zone(self):
        self.page.press("b")
        self.page.expect(browser.KILL, "writes continue")
        self.page.press("k")
        self.page.expect('[data-target="n4"] span', "down")
        self.wait_for_load(picture_seconds=24)
        self.page.expect("#acks", "no answer")
        self.assertIn("az:b", [fault["target"] for fault in self.model("faults")])
        self.assertIsNone(self.pgbench.poll())
        if PICTURE:
            self.page.run("document.activeElement.blur()")
            self.assertTrue(self.page.driver.save_screenshot(PICTURE))
        self.assertEqual(self.page.run(test_layout.MISFITS), [])
        self.page.expect('[data-kind="server"]', self.cluster.volume("postgres")["server"]["address"])

    def check_that_statements_stay_text(self):
        for _ in range(4):
            self.background("psql", "-Xc", f"""select pg_sleep(600), 'a secret' as "{MARKUP}";""")
        self.page.expect("#statements", f'select pg_sleep(?), ? as "{MARKUP}"')
        self.assertIsNone(self.page.run("document.getElementById('marked')"))

    def clone_the_past(self):
        self.page.press(*["ArrowLeft"] * 3)
        self.page.expect("#activity-note", "average active sessions in the 10 s before")
        self.page.wait("an LSN", lambda: not self.page.run("document.getElementById('go-back').disabled"))
        self.page.press("k")
        self.page.expect("#kept", "dev cloned")
        self.assertEqual(self.cluster.volume("dev")["clone_of"], "postgres")

    def serve_the_clone(self):
        """Starts its server from the page, and a workload on that."""
        self.assertIn("is not a local clone", self.console.run("postgres", "postgres", "--stop")["error"]["what"])
        self.page.expect("#kept", "Start PostgreSQL")
        self.page.tab_to("Start PostgreSQL")
        self.page.press("Enter")
        self.page.expect("#said", "Connect: psql")
        address = self.cluster.volume("dev")["server"]["address"]
        self.page.expect("#kept", address)
        started = self.console.ask("/run?volume=dev", {"argv": ["workload", "start", "dev"]})
        self.assertEqual(started.get("rc"), 0, started)
        query = ["psql", "-XAtc", "select count(*) from hexad_console_workload", f"postgresql://postgres@{address}"]
        self.page.wait("its rows", lambda: int(subprocess.check_output(query, timeout=PATIENCE_S)) > 0)
        self.assertIn("workload stopped", self.console.ask("/run?volume=dev", {"argv": started["undo"]})["says"])
        self.page.press("u")
        self.page.expect("#confirm", "Stop PostgreSQL on volume dev?")
        self.page.press("y")
        self.page.expect("#kept", "Start PostgreSQL")

    def follow_a_restart(self):
        self.page.press("/", *"restart postgres", "Enter")
        self.page.expect("#confirm", "Would restart postgres")
        self.page.press("Escape", "Escape")
        self.cluster.run("kill", "postgres")
        self.pgbench.wait(PATIENCE_S)
        self.page.wait("the fault ends", lambda: any(
            fault["target"] == "postgres" and fault["until"] for fault in self.model("faults")))
        self.cluster.run("postgres")  # waits until it accepts clients
        self.background("pgbench", "--no-vacuum", "--client=2", "--time=900")
        self.wait_for_load(picture_seconds=0)

    def switch_volumes(self):
        self.page.press("v")
        self.page.expect("#volumes", "main")
        self.page.press("ArrowUp", "Enter")
        self.page.expect("#volume", "main")
        self.page.expect("#probe", "rows in all tables")
        self.page.expect_hidden("#activity")
        self.page.wait("sampling stops", lambda: self.samplers() == 0)


if __name__ == "__main__":
    unittest.main(argv=sys.argv[:1], verbosity=2)
