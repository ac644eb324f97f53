"""Looking at the past, clones, going back, and returning."""
import datetime
import unittest.mock

import overlaps
import page_case
import stand_in


class Travel(page_case.PageCase):
    def look_back(self, seconds):
        self.page.press(*["Shift+ArrowLeft"] * (seconds // 10))
        self.page.expect("#past-title", "At ")
        self.page.expect("#difference", "fewer than now")

    def test_clones_goes_back_and_returns(self):
        server = self.open_shared()
        self.look_back(30)
        moment = self.page.chosen_moment()
        self.assertLessEqual(moment, stand_in.now_ms() - 30_000)
        second = server.cluster.second_at(moment)
        then = second["rows"]
        self.page.wait("it shows the rows of then", lambda: self.page.number("#rows") == then)
        epoch = self.page.number("#epoch")
        self.page.press("k")
        self.page.expect("#kept", "dev cloned")
        self.page.expect("#said", "0 B copied")

        self.page.press("g")
        self.page.expect("#confirm", f"(LSN\xa0{second['lsn']:,})")
        self.page.press("y")
        self.page.expect("#said", "backtracked to LSN")
        self.page.expect("#past-title", "Now")
        self.page.expect("#epoch", str(epoch + 1))
        self.assertEqual(server.cluster.epoch["from"]["lsn"], second["lsn"])
        self.page.expect("#kept", "As of ")

        self.page.tab_to("Return")
        self.page.press("Enter")
        self.page.expect("#confirm", "It returns to the branch")
        self.page.click("#confirm-yes")
        self.page.expect("#epoch", str(epoch + 2))
        self.page.wait("all rows are back", lambda: self.page.number("#rows") > then + 5000)

    def test_undo_returns_after_going_back(self):
        self.open_shared()
        before, epoch = self.page.number("#rows"), self.page.number("#epoch")
        self.look_back(20)
        self.page.press("g")
        self.page.expect("#confirm", " s of commits.")
        self.page.press("y")
        self.page.expect("#epoch", str(epoch + 1))
        self.page.press("u")
        self.page.expect("#confirm", "Undo the backtrack of volume main?")
        self.page.expect("#confirm", "It returns to the branch as of")
        self.page.expect("#confirm-yes", "Undo")
        self.page.press("y")
        self.page.expect("#epoch", str(epoch + 2))
        self.page.wait("all rows are back", lambda: self.page.number("#rows") >= before)

    def test_no_backtrack_runs_without_confirmation(self):
        server = self.open_shared()
        epochs = len(server.cluster.epochs)
        self.look_back(10)
        for keys in (["Escape"], ["Enter"], ["g", "Escape"]):
            self.page.press("g")
            self.page.expect("#confirm", "Backtrack volume main?")
            self.page.press(*keys)
            self.page.expect_hidden("#confirm")
        self.page.press("/", *f"backtrack main --to {server.cluster.lsn}", "Enter")
        self.page.expect("#confirm-command", "hexad backtrack main --to")
        self.page.click("#confirm-no")
        self.page.press("Escape", "h")  # a backtrack would run before this command
        self.page.expect("#said", "everything runs already")
        self.assertEqual(len(server.cluster.epochs), epochs)

    def test_asks_before_it_drops_a_clone(self):
        server = self.open(change=stand_in.make_eventful)
        self.page.tab_to("Drop")
        self.page.press("Enter")
        self.page.expect("#confirm", "Drop clone dev?")
        self.assertIn("dev", [epoch["volume"] for epoch in server.cluster.epochs])
        self.page.press("y")
        self.page.expect("#said", "volume dev is dropped")
        self.page.wait("dev is gone", lambda: "dev cloned" not in self.page.text("#kept"))

    def test_offers_no_drop_of_a_clone_that_another_console_made(self):
        server = self.open()
        self.page.press("/", *"clone main dev", "Enter", "Escape")
        self.page.expect("#kept", "Drop")
        self.page.expect("#undo", "Undo")
        with server.lock:
            server.tell("volumes", [volume | {"droppable": False} for volume in server.cluster.volumes()])
        self.page.expect_hidden("#undo")
        self.page.expect("#kept", "dev cloned")
        self.assertNotIn("Drop", self.page.text("#kept"))

    def test_does_not_ask_about_a_backtrack_that_would_be_refused(self):
        self.open_shared()
        self.page.press("/", *"backtrack main --to 0", "Enter")
        self.page.expect("#said", "its history begins at")
        self.assertEqual(self.page.text("#confirm"), "")

    def test_dates_each_row_by_its_data(self):
        def at(hour, minute, second):
            return int(datetime.datetime.now().replace(hour=hour, minute=minute, second=second).timestamp() * 1000)

        def branch(last_lsn, first, last):
            return {"epoch": 1, "last_lsn": last_lsn, "t0": first, "t1": last, "from": {"t": first, "lsn": 1}}

        long_ago = int(datetime.datetime(2020, 3, 4, 5, 6, 7).timestamp() * 1000)
        told = {"branches": [branch(3000, at(0, 1, 0), at(0, 1, 33)), branch(2000, long_ago, long_ago),
                             branch(1000, None, None)],
                "epochs": [epoch(1, "create", 0, None),
                           epoch(1, "clone", at(0, 0, 40), None, (1, at(0, 0, 20)), "dev")]}
        self.open(change=lambda _cluster, commands: commands.run(["clone", "main", "dev"], dry_run=False),
                  edit=lambda name, data: data | told if name == "history" else data)
        self.page.expect("#kept", "Drop")
        self.assertEqual(self.page.text("#kept").replace("\xa0", " ").splitlines(), [
            "As of 00:01:33, left last", "Return", "33 seconds hidden, LSN 3,000",
            "dev cloned as of 00:00:20", "Drop",
            "As of Mar 4, 2020, 05:06:07", "Return", "under a second hidden, LSN 2,000",
            "As of LSN 1,000", "Return"])
        self.page.click("#kept .branch button")
        self.page.expect("#confirm", "It returns to the branch as of 00:01:33")
        self.assertEqual(self.page.text("#confirm-command"), "hexad backtrack main --to 3000")

    def test_slider_says_where_it_is(self):
        self.open_shared()
        self.page.press("ArrowLeft", "ArrowLeft", "ArrowLeft")
        said = "document.querySelector('#slider').getAttribute('aria-valuetext')"
        self.page.wait("some time ago", lambda: " ago" in self.page.run(said))
        self.page.wait("three seconds ago", lambda: int(self.page.value("#slider")) <= -3)
        self.page.press("n")
        self.page.wait("now", lambda: self.page.run(said) == "now")
        self.page.press("-")
        self.page.wait("15 minutes", lambda: self.page.run("document.querySelector('#slider').min") == "-900")
        self.page.press("+")

    def test_shows_the_query_the_server_answered(self):
        server = self.open_shared()
        found = {"columns": ["region", "sold"], "rows": [["north", "12"], ["<b>south</b>", None]], "more": False}
        answer = {"t": 0, "epoch": 1, "lsn": 77, "rows": 4321, "found": found}
        with unittest.mock.patch.object(server.cluster, "second_at", return_value=answer):
            self.page.press("Shift+ArrowLeft")
            self.page.expect("#rows", "4,321")
        self.page.expect("#past-lsn", "LSN 77")
        self.page.expect("#found", "<b>south</b>")
        self.page.press("n")
        self.page.expect_hidden("#found")

    def test_shows_that_the_query_failed_and_asks_again(self):
        server = self.open_shared()
        with unittest.mock.patch.object(server.cluster, "second_at", return_value=None):
            self.page.press("Shift+ArrowLeft")
            self.page.expect("#advice", "the volume was not there then")
        self.page.expect("#difference", "than now")

    def test_follows_the_mouse(self):
        self.open_shared()
        lanes = self.page.driver.find_element("id", "lanes")
        self.page.mouse().move_to_element(lanes).click_and_hold().move_by_offset(-200, 0).release().perform()
        self.page.expect("#past-title", "At ")
        self.page.press("n")
        self.page.expect("#past-title", "Now")
        self.page.mouse().click(self.page.driver.find_element("css selector", '[data-target="n5"]')).perform()
        self.page.expect("#menu-title", "n5")
        self.page.mouse().click(lanes).perform()
        self.page.expect_hidden("#menu")


MARKUP = "<b>old</b>"
MARKS = """import('/chart.js').then(({axis}) => {
  const {context, x} = axis, [times, done] = arguments;
  const y = context.canvas.labels.find(label => label.text === 'epochs').top;
  done(times.map(t => context.getImageData(x(t), y + 7, 1, 1).data.join() === '27,29,33,255'));
})"""


def add_snapshots(cluster, commands):
    stand_in.make_eventful(cluster, commands)
    cluster.snapshots = [{"name": MARKUP, "kind": "named", "t": cluster.now - 6 * 86_400_000},
                         {"name": "auto-1", "kind": "automatic", "t": cluster.now - 30_000}]


class Snapshots(page_case.PageCase):
    expected_errors = ("willReadFrequently",)  # MARKS reads pixels

    def labels(self):
        return [label["text"] for label in self.page.run("document.getElementById('chart').labels ?? []")]

    def test_marks_snapshots_and_the_real_window(self):
        server = self.open()
        self.page.run(overlaps.RECORD_LABELS)
        self.page.wait("the chart is drawn", lambda: "epochs" in self.labels())
        self.assertNotIn("not retained", self.labels())
        self.page.expect_hidden("#snapshots")
        with server.lock:
            times = [server.cluster.now - age for age in (86_400_000, 20_000)]
            server.cluster.snapshots = [{"name": f"s{t}", "kind": "named", "t": t} for t in times]
            server.cluster.retained_t = server.cluster.now - 60_000
            server.cluster.tell_history()
        self.page.wait("the window's start", lambda: "not retained" in self.labels())
        self.page.wait("one mark", lambda: self.page.driver.execute_async_script(MARKS, times) == [False, True])

    def test_clones_a_snapshot_returns_to_it_and_undoes_that(self):
        server = self.open(change=add_snapshots)
        self.page.expect("#snapshot", f"{MARKUP} (named, 6 days ago)")
        self.page.expect("#to-snapshot:disabled", "Backtrack")
        self.page.run("document.getElementById('slider').focus()")
        self.page.press("Tab", "a", "ArrowDown", "Tab", "Enter")  # in the list, A is not the key of zone a
        self.page.expect("#said", "test cloned from main")
        self.assertEqual(self.page.value("#command"), f"hexad clone main test --at {MARKUP}")

        self.page.press("Tab", "Enter")
        self.page.expect("#confirm", f"It returns to snapshot {MARKUP}, as of")
        self.assertEqual(self.page.text("#confirm-command"), f"hexad backtrack main --to {MARKUP}")
        self.page.press("y")
        self.page.expect("#snapshot", "(undo, ")
        self.page.wait("the new timeline", lambda: self.page.number("#epoch") == 1)
        self.assertEqual(self.page.value("#snapshot"), MARKUP)

        self.page.press(*["Shift+ArrowLeft"] * 6)  # the LSNs of that time mean other data now
        self.page.expect("#advice", "Choose a snapshot")
        self.page.expect("#go-back:disabled", "Backtrack here")
        self.page.press("u")
        self.page.expect("#confirm", "It returns to snapshot undo-")
        self.page.press("y")
        self.page.expect("#snapshot", "4 snapshots")

        with server.lock:
            del server.cluster.snapshots[0]
            server.cluster.tell_history()
        self.page.expect("#to-snapshot:disabled", "Backtrack")


READ_TREE = """const [epochs, branches, done] = arguments;
import('/epoch_tree.js').then(({readTree}) => {
  const {line, clones} = readTree({epochs, branches}, 'main');
  done({
    line: line.map(epoch => epoch.epoch),
    clones: clones.map(({volume, fork}) => [volume, [fork.epoch, fork.branch?.epoch ?? null]]),
  });
})"""


def epoch(number, how, t0, t1, parent=None, volume="main"):
    """Its LSNs are its times. `parent`: (epoch, time) that it forks from."""
    start = parent and {"volume": "main", "epoch": parent[0], "t": parent[1], "lsn": parent[1]}
    return {"volume": volume, "epoch": number, "how": how, "t0": t0, "t1": t1, "last_lsn": t1 or 999, "from": start}


class Tree(page_case.PageCase):
    def read(self, *epochs, hidden=()):
        """`hidden`: the last epoch of each branch."""
        return self.page.driver.execute_async_script(READ_TREE, epochs, [{"epoch": number} for number in hidden])

    def test_tells_what_is_visible_from_what_was_left(self):
        self.open_shared()
        first, second = epoch(1, "create", 0, 100), epoch(2, "backtrack", 100, 200, (1, 60))
        restarted = epoch(2, "restart", 100, 200, (1, 100))
        farther = epoch(3, "backtrack", 200, None, (1, 30))
        self.assertEqual(self.read(), {"line": [], "clones": []})
        self.assertEqual(self.read(first, restarted), {"line": [1, 2], "clones": []})
        self.assertEqual(self.read(first, second, farther, hidden=(2, 1)), {"line": [1, 3], "clones": []})
        # Returned to the end of epoch 1, which has a clone of epoch 2 beside it.
        back = epoch(4, "backtrack", 300, None, (1, 100))
        clone = epoch(1, "clone", 310, None, (2, 150), volume="dev")
        self.assertEqual(self.read(first, second, {**farther, "t1": 300, "last_lsn": 300}, back, clone, hidden=(3, 2)),
                         {"line": [1, 4], "clones": [["dev", [2, 2]]]})
        # A clone's epoch 1 is not the epoch 1 of this volume.
        child = epoch(1, "clone", 110, None, (1, 60), volume="dev")
        nested = {**child, "volume": "lab", "from": {"volume": "dev", "epoch": 1, "t": 120, "lsn": 70}}
        self.assertEqual(self.read(first, second, child, nested, hidden=(1,))["clones"],
                         [["dev", [1, None]], ["lab", [1, None]]])


class Tour(page_case.PageCase):
    def test_has_six_steps_on_the_first_visit_only(self):
        server = self.open(keep_tour=True)
        for step in range(1, 7):
            self.page.expect("#tour", f"{step} of 6")
            self.page.press("Enter")
        self.page.expect_hidden("#tour")
        self.page.open("about:blank", keep_tour=True)
        self.page.open(server.address, keep_tour=True)
        self.page.expect("#volume", "main")
        self.page.expect_hidden("#tour")
        self.page.press("t")
        self.page.expect("#tour", "1 of 6")
        self.page.press("Escape")
        self.page.expect_hidden("#tour")

    def test_every_step_works_and_offers_nothing_twice(self):
        server = self.open(keep_tour=True)
        first_act = "#tour-acts button"
        self.page.expect("#tour", "1 of 6")
        for part, effect in (("#confirm", "Start a workload"), ("#said", "n6 killed"), ("#said", "az:c killed")):
            self.page.click("#tour-next")
            self.page.click(first_act)
            self.page.expect(part, effect)
            if part == "#confirm":
                self.page.press("y")
            self.page.wait("it is not offered again", lambda: self.page.text(f"{first_act}:first-child:disabled"))
        self.page.expect("#said", "writes continue")
        self.page.click(f"{first_act}:last-child")
        self.page.expect("#said", "started n5, n6")
        self.assertIsNotNone(server.cluster.workload)
        self.page.click("#tour-next")
        self.page.expect("#tour", "5 of 6")
        self.assertNotIn("query", self.page.text("#tour"), "a volume of files shows none")

    def test_lists_the_keys(self):
        self.open_shared()
        self.page.press("?")
        self.page.expect("#help", "undo the last command")
        self.page.press("Escape")
        self.page.expect_hidden("#help")
