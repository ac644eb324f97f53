"""What the tests of the page share: one browser, and a stand-in for the server."""
import unittest
import urllib.parse

from harness import browser
import stand_in

_browsers = []


def the_browser():
    if not _browsers:
        _browsers.append(browser.Browser())
    return _browsers[0]


def close_browser():
    while _browsers:
        _browsers.pop().close()


class PageCase(unittest.TestCase):
    expected_errors = ()  # parts of messages that the console may show
    shared = None  # the stand-in of those tests of a class that need nothing special

    def setUp(self):
        self.page = the_browser()
        self.page.show()
        self.servers = []

    def serve(self, *arguments, **options):
        """Starts a stand-in; it ends with the test."""
        self.servers.append(stand_in.StandIn(*arguments, **options).start())
        return self.servers[-1]

    def open(self, *arguments, keep_tour=False, **options):
        server = self.serve(*arguments, **options)
        self.page.open(server.address, keep_tour)
        return server

    def open_shared(self):
        """The page as the test before left it, on a cluster that is whole again: loading it takes a second."""
        server = type(self).shared
        has_toured = server is not None
        if server is None:
            server = type(self).shared = stand_in.StandIn().start()
        if self.page.run("location.origin") != server.address.split("/#")[0]:
            self.page.open(server.address, keep_tour=has_toured)
        with server.lock:
            for command in ("heal", "up"):
                server.commands.run([command], dry_run=False)
        self.page.press("Escape", "Escape")
        self.page.expect("#verdict", "Any two nodes or a whole zone can fail")
        return server

    def tearDown(self):
        errors = self.page.read_errors()
        hosts = {urllib.parse.urlsplit(url).netloc for url in self.page.requests()}
        own = {f"127.0.0.1:{server.server_port}" for server in [*self.servers, type(self).shared] if server}
        if self.servers:
            self.page.driver.get("about:blank")
        for server in self.servers:
            server.stop()
        self.assertLessEqual(hosts, own, "the page asked another host")
        self.assertTrue(hosts, "the page asked nobody")
        unexpected = [error for error in errors if not any(part in error for part in self.expected_errors)]
        self.assertEqual(unexpected, [], "the browser's console")

    @classmethod
    def tearDownClass(cls):
        if cls.shared:
            the_browser().driver.get("about:blank")
            cls.shared.stop()
            cls.shared = None
