"""Runs a program to its end. The options are those of subprocess.run."""
import subprocess
from typing import Any

from harness.waiting import PATIENCE_S

FAILED, USAGE, REFUSED = 1, 2, 3  # hexad's exit codes


def attempt(*words: object, input: str = "", timeout: float = PATIENCE_S,
            **options: Any) -> subprocess.CompletedProcess[str]:
    """Accepts any exit code."""
    stdin = None if input else subprocess.DEVNULL
    return subprocess.run(list(map(str, words)), stdin=stdin, input=input or None, capture_output=True,
                          encoding="utf-8", timeout=timeout, **options)


def check(*words: object, code: int = 0, **options: Any) -> subprocess.CompletedProcess[str]:
    """Raises AssertionError for another exit code."""
    result = attempt(*words, **options)
    if result.returncode != code:
        raise AssertionError(f"{' '.join(result.args)} exited with {result.returncode}, not {code}:\n"
                             f"{result.stdout}{result.stderr}")
    return result


def run(*words: object, **options: Any) -> str:
    """Like check(). Returns stdout without the white space around it."""
    return check(*words, **options).stdout.strip()
