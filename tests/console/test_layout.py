"""Everything fits, in both themes and all sizes, whatever the cluster; and the files keep their rules."""
import re
import unittest

import page_case
import simulated_cluster
import stand_in

SIZES = ((1440, 900), (1280, 720), (1024, 700))
MOST_LINES = 400

# Elements that stick out of the window or of their part of the page, and texts that are cut without a sign of it.
MISFITS = """[...document.querySelectorAll('body *')].filter(element => {
  if (!element.checkVisibility() || element.closest('#kept, #acks, svg') || element.id === 'slider') return false;
  const box = element.getBoundingClientRect();
  const part = (element.closest('section') ?? document.body).getBoundingClientRect();
  const sticksOut = box.left < part.left - 9 || box.right > part.right + 1
    || box.top < part.top - 1 || box.bottom > part.bottom + 1;
  const style = getComputedStyle(element);
  const isCut = element.scrollWidth > element.clientWidth + 1
    && style.overflowX === 'hidden' && style.textOverflow !== 'ellipsis';
  return sticksOut || isCut;
}).map(element => `${element.tagName} ${element.id || element.className} ${element.textContent.slice(0, 40)}`)"""
SCROLLS = "document.documentElement.scrollWidth > innerWidth || document.documentElement.scrollHeight > innerHeight"


def make_many_clones(cluster, commands):
    stand_in.make_eventful(cluster, commands)
    for number in range(50):
        commands.run(["clone", "main", f"a-clone-with-quite-a-long-name-{number}"], dry_run=False)


class Layout(page_case.PageCase):
    def wait_until_all_fits(self):
        """The canvases follow the window with the next frame."""
        misfits = []

        def fits():
            misfits[:] = self.page.run(MISFITS)
            return not misfits

        try:
            self.page.wait("all fits", fits)
        except AssertionError:
            self.fail(f"these stick out or are cut: {misfits}")

    def check_all_sizes(self):
        for width, height in SIZES:
            for theme in ("light", "dark"):
                with self.subTest(width=width, height=height, theme=theme):
                    self.page.show(width, height, theme)
                    self.page.wait("it is laid out", lambda: self.page.run("innerWidth") == width)
                    self.wait_until_all_fits()
                    self.assertFalse(self.page.run(SCROLLS))
                    is_dark = self.page.run("getComputedStyle(document.body).backgroundColor") == "rgb(18, 20, 23)"
                    self.assertEqual(is_dark, theme == "dark")

    def test_fits_with_six_nodes_and_faults(self):
        server = self.open(change=stand_in.make_eventful)
        with server.lock:
            server.commands.run(["kill", "az:b"], dry_run=False)
            server.commands.run(["kill", "n1", "--force"], dry_run=False)
        self.page.expect("#mode", "read-only")
        self.check_all_sizes()

    def test_fits_with_active_sessions_and_averages_only_successful_samples(self):
        server = self.open()
        statement = 'select "<b id=marked>"' + ", a_column" * 40
        active = [["CPU", statement, 6], *([f"Lock:kind{number}", f"update t{number}", 1] for number in range(9))]
        with server.lock:
            for age, groups in ((2000, active), (1000, None), (0, [])):
                server.tell("sessions", {"t": server.cluster.now - age, "active": groups, "error": None})
        self.page.expect("#statements li b", "3.00")
        self.page.expect("#statements", statement)
        self.page.expect("#waits", "other")
        self.assertIsNone(self.page.run("document.getElementById('marked')"))
        self.check_all_sizes()

    def test_fits_while_the_cluster_is_down(self):
        def down(name, data):
            if name != "state":
                return data
            unknown = dict.fromkeys(("pid", "scl", "lag", "last_ack_us", "disk", "refill"))
            return {**data, "can_lose": None, "repaired": None, "fourth": {},
                    "volume": {**dict.fromkeys(data["volume"]), "name": "main", "writer": "down"},
                    "nodes": [{**node, **unknown, "state": "down"} for node in data["nodes"]]}

        self.open(edit=down)
        self.page.expect("#verdict", "Writes have stopped")
        self.check_all_sizes()

    def test_fits_with_twelve_nodes_fifty_clones_and_twenty_volumes(self):
        volumes = ("main", *(f"shop-{number}" for number in range(19)))
        self.open(simulated_cluster.Options(nodes=12, volumes=volumes), change=make_many_clones)
        self.page.expect("#kept", "a-clone-with-quite-a-long-name-49")
        self.page.expect("#kept", "shop-18")
        self.page.expect('[data-target="az:c"]', "4 of 4")
        self.check_all_sizes()

    def test_moves_nothing_for_who_asks_for_less_motion(self):
        self.page.show(motion="reduce")
        server = self.open()
        commits = len(server.cluster.seconds)
        self.page.wait("a commit comes", lambda: len(server.cluster.seconds) > commits)
        hidden = "[...document.querySelectorAll('.dot-of-ack')].filter(dot => dot.style.visibility === 'hidden').length"
        for _ in range(10):
            self.assertEqual(self.page.run(hidden), 0)


class Files(unittest.TestCase):
    files = sorted(path for path in stand_in.PAGE.iterdir() if path.suffix in stand_in.TYPES)

    def test_are_short(self):
        for path in self.files:
            self.assertLess(len(path.read_text().splitlines()), MOST_LINES, path.name)

    def test_have_nothing_that_the_policy_forbids(self):
        page = (stand_in.PAGE / "index.html").read_text()
        self.assertNotRegex(page, r"<style|\sstyle=|\son\w+=|<script(?![^>]*src=)|https?://")
        for path in self.files:
            self.assertNotRegex(path.read_text(), r"(inner|outer|Adjacent)HTML|document\.write|eval\(", path.name)

    def test_name_elements_that_are_there(self):
        ids = set(re.findall(r'\bid="([\w-]+)"', (stand_in.PAGE / "index.html").read_text()))
        for path in self.files:
            used = set(re.findall(r"byId\('([\w-]+)'\)", path.read_text()))
            self.assertLessEqual(used, ids, path.name)
