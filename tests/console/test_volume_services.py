"""The server, replicas and backup of a volume, servers on its clones, and the workload."""
import unittest.mock

import page_case
import simulated_cluster
import stand_in


class Services(page_case.PageCase):
    def test_shows_each_with_its_address_and_starts_a_server_on_a_clone(self):
        server = self.open(simulated_cluster.Options(engine="postgres"), change=stand_in.make_eventful)
        self.page.expect('[data-kind="server"]', "PostgreSQL\nup\n127.0.0.1:7081")
        self.page.expect('[data-kind="readers"]', "127.0.0.1:7082")
        self.page.expect('[data-kind="replica"]', "main.1\nstreaming\n127.0.0.1:32701\n4.0 ms behind")
        self.page.expect('[data-kind="replica"] .note.bad', "main.2 is down")
        self.page.expect('[data-kind="backup"]', "s3://backups/prod\n0.6 s behind")

        self.page.click("#kept .clone div button")
        self.page.expect("#kept", "127.0.0.1:7083")
        self.assertEqual(self.page.value("#command"), "hexad postgres dev")
        self.page.click("#kept .clone div button")
        self.page.expect("#confirm", "Stop PostgreSQL on volume dev?")
        self.page.press("y")
        self.page.expect("#kept", "Start PostgreSQL")
        self.assertEqual(server.cluster.served, {})

        self.page.press("Shift+ArrowLeft")
        self.page.expect("#difference", "than now")
        self.page.press("g")
        self.page.expect("#confirm", "PostgreSQL restarts")


class SqlEndpoint(page_case.PageCase):
    def test_says_how_to_start_a_missing_backup(self):
        self.open_shared()
        self.page.expect('[data-kind="backup"]', "hexad backup start main")

    def test_starts_a_workload_after_asking_and_stops_it(self):
        server = self.open_shared()
        self.page.click("#workload")
        self.page.expect("#confirm", "the table hexad_console_workload")
        self.assertIsNone(server.cluster.workload)
        self.page.press("y")
        self.page.expect("#workload-note", "10 minutes left")
        self.assertEqual(self.page.value("#command"), "workload start main")
        self.page.press("l")
        self.page.expect("#workload", "Start workload")
        self.assertIsNone(server.cluster.workload)

    def test_says_why_no_workload_can_start(self):
        server = self.open_shared()
        refused = {"workload": {"running": None, "refusal": "no database server runs"}}
        with unittest.mock.patch.object(server, "edit", lambda name, data: data | refused if name == "state" else data):
            self.page.expect("#workload:not(.main)", "Start workload")
            self.page.press("l")
            self.page.expect("#confirm", "No database server runs.")
            self.page.press("y", "Escape")
        self.page.expect("#workload.main", "Start workload")  # the next test shares this page
        self.assertIsNone(server.cluster.workload)
