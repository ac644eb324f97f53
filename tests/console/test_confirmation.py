"""Whatever destroys data or stops writes asks in one dialog, which only a separate action confirms."""
from typing import Any

import page_case
import simulated_cluster
import stand_in
from harness import browser

CENTER = """(element => {
  element.scrollIntoView({block: 'nearest'});
  const {x, y, width, height} = element.getBoundingClientRect();
  return {x: x + width / 2, y: y + height / 2};
})(document.querySelector(arguments[0]))"""


class Confirmation(page_case.PageCase):
    def setUp(self) -> None:
        super().setUp()
        self.server = self.open(simulated_cluster.Options(engine="postgres"), change=stand_in.make_eventful)
        with self.server.lock:
            self.server.commands.run(["postgres", "dev"], dry_run=False)
            self.server.commands.run(["kill", "n1"], dry_run=False)
        self.page.expect("#kept", "Stop")
        self.page.expect('[data-target="n1"] span', "down")
        self.ran: list[str] = []
        self.server.edit = self.record

    def record(self, name: str, data: Any) -> Any:
        if name == "ran":
            self.ran.append(" ".join(data["argv"]))
        return data

    def click(self, selector: str, count: int) -> None:
        """The first click of a series, or the second of a double click."""
        event = {**self.page.run(CENTER, selector), "button": "left", "clickCount": count}
        for kind in ("mousePressed", "mouseReleased"):
            self.page.driver.execute_cdp_cmd("Input.dispatchMouseEvent", {**event, "type": kind})

    def check_that_it_asks(self, title: str) -> None:
        """Neither a double click nor a held Enter answers, and Enter cancels."""
        self.page.expect("#confirm-title", title)
        self.click("#confirm-yes", count=2)
        self.page.driver.execute_cdp_cmd("Input.dispatchKeyEvent",
                                         {"type": "keyDown", "key": "Enter", "text": "\r", "autoRepeat": True})
        self.assertEqual(self.page.text("#confirm-title"), title)
        self.assertEqual(self.page.run("document.activeElement.id"), "confirm-no")
        self.page.press("Enter")
        self.page.expect_hidden("#confirm")

    def check_that_only_this_ran(self, *commands: str) -> None:
        self.page.press("Escape", "/", *"heal", "Enter")  # any other command would run before it
        self.page.wait("heal has run", lambda: "heal" in self.ran)
        self.assertEqual(self.ran, [*commands, "heal"])

    def test_buttons_and_menus(self) -> None:
        for button, title in (("#kept .clone > button", "Drop clone dev?"),
                              ("#kept .clone div button", "Stop PostgreSQL on volume dev?"),
                              ("#kept .branch button", "Backtrack volume main?")):
            self.click(button, count=1)
            self.check_that_it_asks(title)
        for key, item, title in (("6", "#menu-items button:last-child", "Wipe n6?"),
                                 ("c", browser.KILL, "Kill zone c?"), ("w", browser.KILL, "Kill writer?")):
            self.page.press(key)
            self.page.expect(item, "writes")
            self.click(item, count=1)
            self.check_that_it_asks(title)
        self.check_that_only_this_ran()

    def test_typed_commands_and_undo(self) -> None:
        self.page.press("/")
        for command, title in (("pause compute", "Pause writer?"), ("kill az:c", "Kill zone c?"),
                               ("wipe n6", "Wipe n6?"), ("volume drop dev --force", "Drop clone dev?")):
            self.page.press(*command, "Enter")
            self.check_that_it_asks(title)
        self.page.press(*"clone main lab", "Enter")
        self.page.expect("#kept", "lab cloned")
        self.page.press("Escape", "u")
        self.check_that_it_asks("Drop clone lab?")
        self.check_that_only_this_ran("clone main lab")

    def test_force_shows_its_dry_run_also_after_a_menu_did(self) -> None:
        self.page.press("2")
        self.page.expect(browser.KILL, "writes continue")
        self.page.press("Escape", "/", *"kill n2 --force", "Enter")
        self.page.expect("#confirm", "Writes continue: 4 of 6 nodes remain")
        self.assertEqual(self.ran, [])
        self.click("#confirm-yes", count=1)
        self.page.expect("#said", "n2 killed")
        self.check_that_only_this_ran("kill n2 --force")
