"""Chromium without a window, driven by keys. It reaches nothing but 127.0.0.1."""
from selenium import webdriver
from selenium.webdriver.chrome.service import Service
from selenium.webdriver.common.keys import Keys

from harness.waiting import wait_for

PATIENCE_S = 60  # the machine may be busy
KILL = "#menu-items button:first-child"  # of a menu: a key chooses it from the moment that it says what it costs
ARGUMENTS = ("--headless=new", "--no-sandbox", "--disable-gpu", "--disable-dev-shm-usage", "--no-first-run",
             "--disable-background-networking", "--disable-component-update", "--disable-sync",
             "--host-resolver-rules=MAP * ~NOTFOUND , EXCLUDE 127.0.0.1")
VISIBLE_TEXT = """(element => element?.checkVisibility() ? element.innerText : '')(
  document.querySelector(arguments[0]))"""
IS_BUSY = "Boolean(document.querySelector('#command-line.running, body.stale'))"


def key_of(name):
    special = {"ArrowLeft": Keys.ARROW_LEFT, "ArrowRight": Keys.ARROW_RIGHT, "ArrowDown": Keys.ARROW_DOWN,
               "ArrowUp": Keys.ARROW_UP, "Escape": Keys.ESCAPE, "Enter": Keys.ENTER, "Tab": Keys.TAB}
    return special.get(name, name)


class Browser:
    def __init__(self):
        options = webdriver.ChromeOptions()
        options.binary_location = "/usr/bin/chromium"
        options.set_capability("goog:loggingPrefs", {"browser": "ALL"})
        for argument in ARGUMENTS:
            options.add_argument(argument)
        self.driver = webdriver.Chrome(service=Service("/usr/bin/chromedriver"), options=options)

    def close(self):
        self.driver.quit()

    def show(self, width=1280, height=720, theme="light", motion="no-preference"):
        size = {"width": width, "height": height, "deviceScaleFactor": 1, "mobile": False}
        media = [{"name": "prefers-color-scheme", "value": theme}, {"name": "prefers-reduced-motion", "value": motion}]
        self.driver.execute_cdp_cmd("Emulation.setDeviceMetricsOverride", size)
        self.driver.execute_cdp_cmd("Emulation.setEmulatedMedia", {"features": media})

    def open(self, address, keep_tour=False):
        self.driver.get("about:blank")  # else only the fragment changes
        self.read_errors()
        self.driver.get(address)
        if not keep_tour:
            self.expect("#tour", "1 of 6")
            self.press("Escape")

    def press(self, *names):
        """Waits until the page takes commands. Each name is a key, or Shift+KEY."""
        self.wait("the page takes commands", lambda: not self.run(IS_BUSY))
        self.press_at_once(*names)

    def hold(self, key, code):
        """The key goes down, and repeats."""
        text = {"Enter": "\r"}.get(key, key)
        event = {"key": key, "text": text, "windowsVirtualKeyCode": code}
        for repeats in (False, True, True):
            self.driver.execute_cdp_cmd("Input.dispatchKeyEvent", {**event, "type": "keyDown", "autoRepeat": repeats})
        self.driver.execute_cdp_cmd("Input.dispatchKeyEvent", {**event, "type": "keyUp"})

    def press_at_once(self, *names):
        actions = webdriver.ActionChains(self.driver, duration=0)
        for name in names:
            shifted = name.startswith("Shift+")
            if shifted:
                actions.key_down(Keys.SHIFT)
            actions.send_keys(key_of(name.removeprefix("Shift+")))
            if shifted:
                actions.key_up(Keys.SHIFT)
        actions.perform()

    def click(self, selector):
        self.wait("the page takes commands", lambda: not self.run(IS_BUSY))
        self.run("document.querySelector(arguments[0]).scrollIntoView({block: 'nearest'})", selector)
        self.driver.find_element("css selector", selector).click()

    def mouse(self):
        return webdriver.ActionChains(self.driver, duration=50)

    def run(self, script, *arguments):
        return self.driver.execute_script(f"return {script}", *arguments)

    def chosen_moment(self):
        """Unix ms; None for now."""
        return self.driver.execute_async_script("import('/view.js').then(({view}) => arguments[0](view.at))")

    def text(self, selector):
        """What can be seen of an element; nothing if it is hidden or not there."""
        return self.run(VISIBLE_TEXT, selector)

    def value(self, selector):
        return self.run("document.querySelector(arguments[0]).value", selector)

    def number(self, selector):
        return int(self.text(selector).replace(",", ""))

    def wait(self, what, condition):
        """Until the condition returns something true."""
        return wait_for(what, condition, interval_s=0.05, timeout_s=PATIENCE_S)

    def expect(self, selector, text):
        seen = []

        def has_text():
            seen[:] = [self.text(selector)]
            return text in seen[0]

        try:
            self.wait(selector, has_text)
        except AssertionError:
            raise AssertionError(f"{selector} says {seen[0]!r}, not {text!r}") from None

    def expect_hidden(self, selector):
        self.wait(f"{selector} is hidden", lambda: not self.text(selector))

    def tab_to(self, text):
        """Tab, until the element with that text has the focus."""
        for _ in range(100):
            self.press("Tab")
            if self.run("document.activeElement.textContent").strip() == text:
                return
        raise AssertionError(f"Tab does not reach {text!r}")

    def read_errors(self):
        """What the page wrote to the browser's console since the last call."""
        return [entry["message"] for entry in self.driver.get_log("browser") if entry["level"] in ("SEVERE", "WARNING")]

    def requests(self):
        """The addresses that the page asked for."""
        return self.run("performance.getEntries().map(entry => entry.name).filter(name => name.includes('://'))")
