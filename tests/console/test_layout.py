"""Everything fits and no text overlaps, in both themes, at all sizes and for any cluster. Rules for the files."""
import itertools
import re
import unittest

import overlaps
import page_case
import simulated_cluster
import stand_in

SIZES = ((1440, 900), (1280, 720), (1024, 700), (900, 800), (420, 800))
NARROW = 1000  # below this width the page scrolls down
MOST_LINES = 400

# Elements that stick out of the window or of their part of the page, texts that are cut without a sign of it,
# and panels that are too narrow to read.
MISFITS = """[...document.querySelectorAll('body *')].filter(element => {
  if (!element.checkVisibility() || element.closest('#kept *, #acks, svg') || element.id === 'slider') return false;
  const box = element.getBoundingClientRect();
  if (!box.width) return false;
  const isOverlay = element.matches('#menu, #tour, #volumes, dialog');
  const part = isOverlay ? new DOMRect(0, 0, document.body.clientWidth, innerHeight)
    : (element.closest('section, #menu, dialog') ?? document.body).getBoundingClientRect();
  const scrolls = element.matches('main > *, #menu *');
  const sticksOut = box.left < part.left - 9 || box.right > part.right + 1
    || !scrolls && (box.top < part.top - 1 || box.bottom > part.bottom + 1);
  const style = getComputedStyle(element);
  const isCut = element.scrollWidth > element.clientWidth + 1
    && style.overflowX === 'hidden' && style.textOverflow !== 'ellipsis';
  return sticksOut || isCut || element.matches('section') && box.width < 240;
}).map(element => `${element.tagName} ${element.id || element.className} ${element.textContent.slice(0, 40)}`)"""
SCROLLS_SIDEWAYS = "document.documentElement.scrollWidth > document.documentElement.clientWidth"
SCROLLS_DOWN = "(element => element.scrollHeight > element.clientHeight)(document.querySelector(arguments[0]))"
PANELS = "[...document.querySelectorAll('section')].map(panel => panel.getBoundingClientRect().width)"


def make_many_clones(cluster, commands):
    stand_in.make_eventful(cluster, commands)
    for number in range(50):
        commands.run(["clone", "main", f"a-clone-with-quite-a-long-name-{number}"], dry_run=False)


class Layout(page_case.PageCase):
    def wait_until_all_fits(self):
        """The canvases follow the window with the next frame."""
        misfits = []
        self.page.run(overlaps.RECORD_LABELS)

        def fits():
            misfits[:] = self.page.run(MISFITS) + self.page.run(overlaps.OVERLAPS)
            return not misfits

        try:
            self.page.wait("all fits", fits)
        except AssertionError:
            self.fail(f"these stick out, are cut or overlap: {misfits}")

    def check_all_sizes(self):
        """A theme changes only colours, so the sizes alternate between the two."""
        for (width, height), theme in zip(SIZES, itertools.cycle(("light", "dark"))):
            with self.subTest(width=width, height=height, theme=theme):
                self.page.show(width, height, theme)
                self.page.wait("it is laid out", lambda: self.page.run("innerWidth") == width)
                self.wait_until_all_fits()
                self.assertFalse(self.page.run(SCROLLS_SIDEWAYS))
                self.assertFalse(width >= NARROW and self.page.run(SCROLLS_DOWN, "html"))
                is_dark = self.page.run("getComputedStyle(document.body).backgroundColor") == "rgb(18, 20, 23)"
                self.assertEqual(is_dark, theme == "dark")

    def test_fits_with_six_nodes_and_faults(self):
        server = self.open(change=stand_in.make_eventful)
        with server.lock:
            server.commands.run(["kill", "az:b"], dry_run=False)
            server.commands.run(["kill", "n1", "--force"], dry_run=False)
        self.page.expect("#mode", "read-only")
        self.check_all_sizes()
        self.assertEqual(set(self.page.run(PANELS)), {self.page.run("document.body.clientWidth")}, "stacked on a phone")
        self.page.show(1280, 720)
        self.page.wait("one screen on a laptop", lambda: not self.page.run(SCROLLS_DOWN, "main"))

    def test_fits_with_hidden_branches_and_a_repair(self):
        def backtrack_often(cluster, commands):
            for seconds in (25, 45, 12):
                cluster.advance(cluster.now + seconds * 1000)
                commands.run(["backtrack", "main", "--to", str(cluster.second_at(cluster.now - 4000)["lsn"])], False)
            commands.run(["slow", "n2"], dry_run=False)
            cluster.snapshots = [{"name": "long-name-" * 6, "kind": "named", "t": cluster.now - 9000}]
            cluster.retained_t = cluster.now - 60_000

        repair = {"repair": {"text": "n6 gets 1 of 1 PG, 40 %.", "percent": 40}}
        self.open(change=backtrack_often, edit=lambda name, data: data | repair if name == "state" else data)
        self.page.expect("#repair", "40 %")
        self.check_all_sizes()
        labels = self.page.run("document.getElementById('chart').labels")
        self.assertGreater(sum("seconds, kept" in label["text"] for label in labels), 1)

    def test_fits_with_replicas_a_backup_and_long_names(self):
        name = "a-volume-whose-name-is-as-long-as-any-that-hexad-would-accept"
        options = simulated_cluster.Options(engine="postgres", volume=name, volumes=(name,),
                                            backup_url="s3://" + "backups" * 20)
        server = self.open(options, change=stand_in.make_eventful)
        with server.lock:
            server.commands.run(["workload", "start", name], dry_run=False)
        self.page.expect("#workload-note", "commits")
        self.page.press("Shift+ArrowLeft")
        self.check_all_sizes()

    def test_menus_and_dialogs_fit_small_windows(self):
        self.open_shared()
        last_item = "#menu-items button:last-child"
        for width in (900, 420):
            self.page.show(width, 800)
            self.page.click('[data-fault="Cut"]')
            self.page.expect(last_item, "writes continue")
            self.wait_until_all_fits()
            self.page.press("Escape")
        for keys, overlay, text in ((["3"], last_item, "writes continue"), (["v"], "#volumes", "127.0.0.1"),
                                    (["?"], "#help", "Keys"), (["l"], "#confirm", "workload"),
                                    (["/", *"cut n1 n2,n3,n4,n5,n6,compute --force", "Enter"], "#confirm", "Cut n1?"),
                                    (["t", "Enter"], "#tour", "2 of 6")):
            with self.subTest(overlay=overlay):
                self.page.press(*keys)
                self.page.expect(overlay, text)
                self.wait_until_all_fits()
            self.page.press("Escape", "Escape")
        self.check_that_an_overlap_is_found()

    def check_that_an_overlap_is_found(self):
        move = "document.getElementById('verdict').style.translate = arguments[0]"
        self.page.run(move, "0 -20px")
        found = self.page.run(overlaps.OVERLAPS)
        self.page.run(move, "")
        self.assertIn("Fault tolerance | Any two nodes", "\n".join(found))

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
            tolerance = {"text": "Writes and reads have stopped: start the nodes.", "bad": True, "losses": []}
            return {**data, "tolerance": tolerance, "repaired": None, "fourth": {},
                    "volume": {**dict.fromkeys(data["volume"]), "name": "main", "writer": "down"},
                    "nodes": [{**node, **unknown, "state": "down"} for node in data["nodes"]]}

        self.open(edit=down)
        self.page.expect("#verdict", "Writes and reads have stopped")
        self.check_all_sizes()

    def test_fits_with_twelve_nodes_fifty_clones_and_twenty_volumes(self):
        volumes = ("main", *(f"shop-{number}" for number in range(19)))
        self.open(simulated_cluster.Options(nodes=12, volumes=volumes), change=make_many_clones)
        self.page.expect("#kept", "a-clone-with-quite-a-long-name-49")
        self.page.expect("#kept", "shop-18")
        self.page.expect('[data-target="az:c"]', "4 of 4 up")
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
