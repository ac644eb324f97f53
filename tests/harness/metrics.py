"""Reads HTTP pages of local processes, past any proxy in the environment."""
import urllib.request

from harness.waiting import PATIENCE_S

DIRECT = urllib.request.build_opener(urllib.request.ProxyHandler({}))


def scrape(address: str, path: str = "metrics") -> str:
    with DIRECT.open(f"http://{address}/{path}", timeout=PATIENCE_S) as page:
        return str(page.read(), "utf-8")
