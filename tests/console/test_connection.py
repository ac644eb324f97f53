"""What the page says when news stop, when it may not look, and when little is known."""
import time

from harness import browser
import page_case
import simulated_cluster
import stand_in

HIDE = """(hidden => {
  Object.defineProperty(document, 'hidden', {configurable: true, get: () => hidden});
  document.dispatchEvent(new Event('visibilitychange'));
})(arguments[0])"""
COUNT_FRAMES = """(() => {
  window.frames_asked = 0;
  window.ask_for_frame ??= window.requestAnimationFrame;
  window.requestAnimationFrame = draw => { ++window.frames_asked; return window.ask_for_frame(draw); };
})()"""
KNOWN = ("id", "az", "state", "name", "t")


def forget(data):
    """What an event says when little is known."""
    if isinstance(data, dict):
        return {key: value if key in KNOWN else forget(value) for key, value in data.items()}
    return [forget(value) for value in data] if isinstance(data, list) else None


class Connection(page_case.PageCase):
    expected_errors = ("401", "net::ERR")  # the browser tells of each request that failed

    def test_says_at_once_that_news_stopped_and_goes_on_from_there(self):
        server = self.open()
        server.refuse = True
        self.page.press("3")
        self.page.expect("#menu", "the console does not answer")
        server.drop_streams()
        self.page.expect("#news", "No data since")
        self.assertTrue(self.page.run("document.querySelector('#clone').disabled"))
        last = server.last_id
        server.refuse = False
        self.page.expect_hidden("#news")
        self.assertEqual(server.resumed_from[0], 0)
        self.assertEqual(server.resumed_from[-1], last)
        vdl = self.page.text("#vdl")
        self.page.wait("it goes on", lambda: self.page.text("#vdl") != vdl)

    def test_notices_silence(self):
        server = self.open_shared()
        server.silent = True
        self.page.expect("#news", "No data since")
        server.silent = False
        self.page.expect_hidden("#news")

    def test_says_what_to_do_without_a_token(self):
        server = self.serve()
        self.page.open(server.address[:-5], keep_tour=True)
        self.page.expect("#news", "Run hexad console, and open the address that it prints")
        self.page.run(f"location.hash = '{server.token}'")
        self.page.expect("#volume", "main")
        self.assertNotIn(server.token, self.page.run("location.href"))
        self.page.driver.refresh()
        self.page.expect("#volume", "main")

    def test_draws_nothing_while_nobody_looks(self):
        server = self.open_shared()
        self.page.run(HIDE, True)
        self.page.driver.execute_async_script("requestAnimationFrame(arguments[0])")  # one may have been asked for
        self.page.run(COUNT_FRAMES)
        vdl = self.page.text("#vdl")
        then = server.cluster.now
        self.page.wait("a second passes", lambda: server.cluster.now > then + 1200)
        self.assertEqual((self.page.text("#vdl"), self.page.run("window.frames_asked")), (vdl, 0))
        self.page.run(HIDE, False)
        self.page.wait("it draws again", lambda: self.page.text("#vdl") != vdl)

    def test_lets_go_of_the_stream_while_nobody_looks(self):
        server = self.open_shared()
        before = len(server.resumed_from)
        self.page.run(HIDE, True)
        self.page.wait("the stream has ended", lambda: not server.streams)
        vdl = self.page.text("#vdl")
        self.page.run(HIDE, False)
        self.page.wait("it goes on", lambda: self.page.text("#vdl") != vdl)
        self.page.expect_hidden("#news")
        self.assertEqual(len(server.resumed_from), before + 1)

    def test_draws_four_times_a_second_at_most(self):
        server = self.open()
        self.page.expect("#verdict", "Any two nodes")
        began = time.monotonic()
        self.page.run(COUNT_FRAMES)
        while time.monotonic() < began + 1:
            with server.lock:
                server.tell("state", server.cluster.state())
            time.sleep(0.02)
        frames = self.page.wait("it draws", lambda: self.page.run("window.frames_asked"))
        self.assertLessEqual(frames, 4 * (time.monotonic() - began) + 1)


class Unknown(page_case.PageCase):
    def test_shows_a_dash_for_what_is_not_known(self):
        self.open(edit=lambda name, data: forget(data) if name == "state" else data)
        self.page.expect("#epoch", "–")
        self.page.expect('[data-target="n1"]', "n1")
        self.page.expect("#verdict", "–")
        for word in ("NaN", "null", "undefined", "Infinity", "Invalid"):
            self.assertNotIn(word, self.page.text("body"))
        self.page.press("2")
        self.page.expect("#menu-title", "n2")

    def test_names_a_writer_that_is_not_the_compute(self):
        def mounted(name, data):
            writer = {"writer_name": "files", "unreported": True}
            return {**data, "volume": {**data["volume"], **writer}} if name == "state" else data

        self.open(edit=mounted)
        self.page.expect("#receipt-zones", "Not known: files writes")
        self.page.press("w")
        self.page.expect("#menu-command", "hexad kill files")

    def test_names_the_hosts_of_a_server(self):
        def served(name, data):
            server = {"engine": "redis", "hosts": "h1 serving, h2 standby"}
            return {**data, "volume": {**data["volume"], **server}} if name == "state" else data

        self.open(edit=served)
        self.page.expect("#writer", "redis: h1 serving, h2 standby")

    def test_shows_a_paused_server(self):
        def paused(name, data):
            if name != "state":
                return data
            server = {"engine": "postgres", "writer": "idle", "writer_name": None, "mode": None}
            tolerance = data["tolerance"] | {"text": "The server is paused. A connection wakes it."}
            return {**data, "tolerance": tolerance, "volume": {**data["volume"], **server}}

        self.open(edit=paused)
        self.page.expect("#writer", "postgres, paused")
        self.page.expect("#verdict", "A connection wakes it")
        self.assertEqual(self.page.run("document.querySelectorAll('#writer.bad, #verdict.bad').length"), 0)

    def test_offers_nothing_for_a_volume_that_is_gone(self):
        def dropped(name, data):
            return {**data, "volume": {**data["volume"], "gone": True}} if name == "state" else data

        server = self.open(change=stand_in.make_eventful)
        self.page.press("ArrowLeft")
        self.page.expect("#kept", "Return")
        server.edit = dropped
        self.page.expect_hidden("#kept")
        for button in ("#clone", "#go-back"):
            self.page.expect(f"{button}:disabled", "here")

    def test_shows_where_pages_are_read_from(self):
        reads = "Pages read per second: 9 from memory, 0 from the cache file, 40 from the nodes (0.50 ms)."
        self.open(edit=lambda name, data: {**data, "reads": reads} if name == "state" else data)
        self.page.expect("#reads", reads)

    def test_works_without_a_history(self):
        self.open(simulated_cluster.Options(minutes=0),
                  edit=lambda name, data: {**data, "epochs": []} if name == "history" else data)
        self.page.press("ArrowLeft", "Shift+ArrowLeft", "-", "-", "+", "n")
        self.page.wait("commits come", lambda: self.page.text("#acks"))
        self.page.expect("#epoch", "1")

    def test_keeps_up_with_thousands_of_epochs(self):
        def restart_often(cluster, _commands):
            for _ in range(5000):
                cluster.now += 10
                last = {"volume": "main", "epoch": cluster.epoch["epoch"], "t": cluster.now, "lsn": cluster.lsn}
                cluster.begin_epoch("restart", last)

        self.open(change=restart_often)
        self.page.expect("#epoch", "5,001")
        vdl = self.page.text("#vdl")
        self.page.wait("it draws", lambda: self.page.text("#vdl") != vdl)
        self.page.press("g", "ArrowLeft")
        self.page.expect("#past-title", "At ")


class Names(page_case.PageCase):
    MARKUP = '<b id="marked">x</b>'

    def test_keeps_markup_in_names_and_messages_as_text(self):
        def name_oddly(cluster, commands):
            commands.run(["clone", "main", f"clone{self.MARKUP}"], dry_run=False)
            cluster.begin_fault(self.MARKUP, self.MARKUP)

        options = simulated_cluster.Options(node_prefix=self.MARKUP, volume=f"main{self.MARKUP}",
                                            volumes=("main", f"shop{self.MARKUP}"), engine="postgres",
                                            backup_url=f"s3://{self.MARKUP}")
        self.open(options, change=name_oddly)
        self.page.expect("#volume", f"main{self.MARKUP}")
        self.page.expect("#kept", f"clone{self.MARKUP}")
        self.page.expect("#kept", f"shop{self.MARKUP}")
        self.page.expect("#acks", self.MARKUP)
        self.page.expect('[data-kind="backup"]', f"s3://{self.MARKUP}")
        self.page.expect('[data-kind="replica"]', f"main{self.MARKUP}.1")
        self.page.press("l")
        self.page.expect("#confirm-title", f"main{self.MARKUP}")
        self.page.press("Escape")
        self.page.press("1")
        self.page.expect("#menu-title", self.MARKUP)
        self.page.expect(browser.KILL, "5 of 6 nodes remain")
        self.page.press("k")
        self.page.expect("#said", f"{self.MARKUP}1 killed")
        self.assertIsNone(self.page.run("document.getElementById('marked')"))
