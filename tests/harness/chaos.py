"""Runs `hexad chaos` in a scratch directory, and checks that it leaves nothing behind."""
import contextlib
import json
import os
import pathlib
import sys
import tempfile
import unittest
from typing import Any

from harness.commands import check
from harness.waiting import PATIENCE_S, wait_for


class ChaosTest(unittest.TestCase):
    def setUp(self) -> None:
        self.scratch = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="hexad-")))
        self.scratch.chmod(0o755)
        self.temporary = self.scratch / "tmp"
        self.temporary.mkdir()
        self.command = [str(pathlib.Path(sys.argv[1]).absolute()), "chaos"]
        self.options: dict[str, Any] = {"cwd": self.scratch, "env": {**os.environ, "TMPDIR": str(self.temporary)}}

    def leftovers(self) -> list[str]:
        """The files of a run, and the processes that inherited its environment or name its directory."""
        found = [str(path) for path in self.temporary.iterdir()]
        for process in pathlib.Path("/proc").glob("[0-9]*"):
            with contextlib.suppress(OSError):
                words = (process / "cmdline").read_bytes()
                if bytes(self.temporary) in words + (process / "environ").read_bytes():
                    found.append(repr(words))
        return found

    def wait_until_removed(self) -> None:
        wait_for("the run to be removed", lambda: not self.leftovers(), explain=lambda: str(self.leftovers()))

    def chaos(self, *words: object, code: int = 0, timeout: float = 3 * PATIENCE_S) -> Any:
        result = check(*self.command, "--json", *words, code=code, timeout=timeout, **self.options)
        self.assertEqual(self.leftovers(), [])
        return json.loads(result.stdout)

    def play(self, scenario: str, *words: object, code: int = 0) -> Any:
        (self.scratch / "scenario.txt").write_text(scenario)
        return self.chaos("--scenario", "scenario.txt", *words, code=code, timeout=10 * PATIENCE_S)
