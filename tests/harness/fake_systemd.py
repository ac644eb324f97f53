"""Runs the commands of the real unit files below another root, and restarts those that exit."""
import os
import pathlib
import subprocess
import threading

from harness.unit_files import UnitFile

RESTART_S = 0.5


class Unit:
    """The name of `root` is the loopback address of its host."""

    def __init__(self, name: str, root: pathlib.Path, bin_dir: pathlib.Path) -> None:
        defaults = root / "etc/default/hexad"
        if not defaults.exists():
            defaults.parent.mkdir(exist_ok=True)
            defaults.write_text(f"LISTEN_HOST={root.name}\nMETRICS_HOST={root.name}\n")
        program, *words = UnitFile(name, root).command()
        # The process dies with the thread that started it, so also if the test is killed.
        self.command = ["setpriv", "--pdeathsig", "KILL", str(bin_dir / program),
                        *(f"{root}{word}" if word.startswith("/") else word for word in words)]
        self.log = root / f"{name}.log"
        self.starts = 0
        self.pid = 0
        self.stopping = threading.Event()
        os.makedirs(root / "var/lib/hexad", exist_ok=True)
        self.thread = threading.Thread(target=self.run, daemon=True)
        self.thread.start()

    def run(self) -> None:
        with self.log.open("a") as log:
            while not self.stopping.is_set():
                self.starts += 1
                with subprocess.Popen(self.command, stdin=subprocess.DEVNULL, stdout=log, stderr=log) as process:
                    self.pid = process.pid
                    while not self.stopping.wait(RESTART_S) and process.poll() is None:
                        pass
                    process.kill()

    def kill(self) -> None:
        self.stopping.set()
        self.thread.join()
