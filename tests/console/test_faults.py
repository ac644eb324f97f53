"""Faults: their cost is there before the click, what stops writes asks first, and undo ends them."""
from harness import browser
import page_case
import simulated_cluster

WIPE = "#menu-items button:last-child span"


class Faults(page_case.PageCase):
    def state(self, target):
        return self.page.text(f'[data-target="{target}"] span')

    def test_kills_a_node_then_a_zone_and_undoes_it(self):
        self.open_shared()
        self.page.press("3")
        self.page.expect(browser.KILL, "writes continue: 5 of 6 nodes remain")
        self.assertEqual(self.page.value("#command"), "hexad kill n3")
        self.page.press("ArrowDown")
        self.assertEqual(self.page.value("#command"), "hexad pause n3")
        self.page.press("k")
        self.page.expect('[data-target="n3"] span', "down")
        self.page.expect("#said", "5 of 6")
        self.page.expect("#verdict", "One more node can fail")

        self.page.press("c")
        self.page.expect(browser.KILL, "writes stop, reads continue: 3 of 6 nodes remain")
        self.page.press("k")
        self.page.expect("#confirm-command", "hexad kill az:c --force")
        self.assertEqual(self.state("n5"), "up")
        self.page.press("y")
        self.page.expect('[data-target="n5"] span', "down")
        self.page.expect("#verdict", "Writes have stopped")
        self.page.expect("#mode", "read-only")

        self.page.press("u")
        self.page.expect("#verdict", "Any two nodes or a whole zone can fail")
        self.page.expect("#repair", "The last repair")
        self.page.expect_hidden("#undo")

    def test_wipes_a_node_after_asking_and_shows_how_it_fills(self):
        server = self.open_shared()
        self.page.press("6")
        self.page.expect(WIPE, "writes continue: 5 of 6 nodes remain")
        self.page.press("e")
        self.page.expect("#confirm", "its disk is erased")
        self.assertIsNone(server.cluster.node("n6").filling)
        self.page.press("y")
        self.page.expect('[data-target="n6"] span', "rebuilding")
        self.page.expect(".node.filling .log span", "%")
        self.page.expect("#repair", "n6 gets 1 of 1 PG")
        self.page.expect("#repair", "All copies are complete")

    def test_names_a_slow_node_and_never_forces_a_wipe(self):
        server = self.open_shared()
        with server.lock:
            server.commands.run(["slow", "n3"], dry_run=False)
            server.commands.run(["kill", "az:a"], dry_run=False)
        self.page.expect("#repair", "n3 has a slow disk")
        self.page.press("6")
        self.page.expect(WIPE, "Not from this page: writes stop")
        self.page.press("e", "Escape", "/", *"wipe n6", "Enter")
        self.page.expect("#confirm", "not from this page")
        self.page.press("y", "Escape")
        self.assertIsNone(server.cluster.node("n6").filling)

    def test_injects_and_heals_faults_with_the_mouse_alone(self):
        self.open_shared()
        zone_b = "#menu-items button:nth-child(8)"
        self.page.click('[data-fault="Kill"]')
        self.page.expect(zone_b, "zone b\nwrites continue: 4 of 6 nodes remain")
        self.page.click(zone_b)
        self.page.expect('[data-target="az:b"]', "0 of 2 up")
        self.page.click('[data-fault="Cut"]')
        self.page.expect(browser.KILL, "writes stop")
        self.assertNotIn("n3", self.page.text("#menu-items"))
        self.page.click(browser.KILL)
        self.page.expect("#confirm", "Cut n1?")
        self.page.click("#confirm-yes")
        self.page.expect('[data-target="n1"] span', "cut off")
        self.page.click("#heal")
        self.page.expect("#said", "healed n1; started n3, n4")
        self.page.expect("#verdict", "Any two nodes or a whole zone can fail")

    def test_a_held_key_is_one_press(self):
        server = self.open_shared()
        with server.lock:
            server.commands.run(["kill", "n1"], dry_run=False)
        for key, code in (("k", 75), ("Enter", 13)):
            self.page.press("c")
            self.page.expect(browser.KILL, "writes stop")
            self.page.hold(key, code)
            self.page.expect("#confirm", "Kill zone c?")
            self.page.press("Escape")
        self.assertEqual(server.cluster.node("n5").state, "up")

    def test_says_that_the_last_command_still_runs(self):
        server = self.open_shared()
        with server.lock:  # no command is answered
            self.page.press("/", *"pause n1", "Enter")
            self.page.press_at_once(*"pause n2", "Enter")
            self.assertIn("hexad pause n2 was not run", self.page.text("#said"))
        self.page.expect("#said", "n1 paused")

    def test_cannot_choose_a_fault_whose_cost_is_not_there(self):
        server = self.open_shared()
        with server.lock:  # no dry run is answered
            self.page.press("3", "k")
            self.assertIn("checking the effect", self.page.text("#menu"))
        self.page.expect("#menu", "5 of 6 nodes remain")
        self.assertEqual(server.cluster.node("n3").state, "up")

    def test_closes_the_menu_and_gives_the_focus_back(self):
        self.open_shared()
        self.page.press("5")
        self.page.expect("#menu", "n5")
        self.page.press("Escape")
        self.page.expect_hidden("#menu")
        self.assertEqual(self.page.run("document.activeElement.dataset.target"), "n5")

    def test_writer_ends_and_the_next_one_opens_an_epoch(self):
        self.open_shared()
        following = str(self.page.number("#epoch") + 1)
        self.page.press("w")
        self.page.expect(browser.KILL, f"until the next writer opens epoch {following}")
        self.page.press("k")
        self.page.expect("#confirm", "Kill writer?")
        self.page.press("y")
        self.page.expect("#writer", "down")
        self.page.expect("#verdict", "no writer runs")
        self.page.press("u")
        self.page.expect("#epoch", following)
        self.page.expect("#writer", "compute")

    def test_types_commands_and_brings_them_back(self):
        self.open_shared()
        self.page.press("/", *"hexad pause az:b", "Enter")
        self.page.expect('[data-target="n4"] span', "paused")
        self.page.press(*"kill n9", "Enter")
        self.page.expect("#said", "n9 is no node")
        self.page.press("ArrowUp", "ArrowUp")
        self.assertEqual(self.page.value("#command"), "hexad pause az:b")
        self.page.press("Escape", "h")
        self.page.expect('[data-target="n4"] span', "up")

    def test_shows_what_was_run_in_a_terminal(self):
        server = self.open_shared()
        with server.lock:
            server.commands.run(["slow", "n2", "--disk", "50ms"], dry_run=False)
        self.page.expect('[data-target="n2"] span', "+50 ms")
        self.page.expect("#said", "every fsync of n2 takes 50 ms longer")


class OtherClusters(page_case.PageCase):
    def test_greys_out_what_only_a_test_cluster_can(self):
        server = self.open(simulated_cluster.Options(test_cluster=False))
        self.page.press("2")
        self.page.expect("#menu", "Only in a test cluster")
        self.page.expect("#menu", "5 of 6 nodes remain")
        self.page.press("l", "x", "Escape")
        self.page.click('[data-fault="Slow"]')
        self.page.expect("#menu-reason", "Only in a test cluster")
        self.assertEqual(server.cluster.faults, [])

    def test_cannot_act_where_it_only_looks(self):
        server = self.open(look=True)
        self.page.press("1")
        self.page.expect("#menu", "This console is read-only")
        self.page.press("k", "Escape", "ArrowLeft", "k", "g", "h")
        for element in ("#clone", "#go-back", "#command", "#workload", "#heal", "[data-fault]"):
            self.assertTrue(self.page.run("document.querySelector(arguments[0]).disabled", element), element)
        self.assertEqual((server.cluster.faults, len(server.cluster.epochs)), ([], 1))

    def test_opens_a_node_with_two_digits(self):
        self.open(simulated_cluster.Options(nodes=12))
        self.page.press("1", "2")
        self.page.expect("#menu-title", "n12")
        self.page.expect("#menu", "writes continue: 11 of 12 nodes remain")
