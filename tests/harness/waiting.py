"""Every wait has a deadline."""
import time
from collections.abc import Callable
from typing import Any

PATIENCE_S = 120  # the machine may be busy


def wait_for(what: str, condition: Callable[[], Any], interval_s: float = 0.2, timeout_s: float = PATIENCE_S,
             explain: Callable[[], str] = str) -> Any:
    """Returns the first true result of `condition`."""
    deadline = time.monotonic() + timeout_s
    while not (result := condition()):
        if time.monotonic() > deadline:
            raise AssertionError(f"timed out waiting for {what}\n{explain()}")
        time.sleep(interval_s)
    return result
