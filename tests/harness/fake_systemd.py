"""Runs the commands of the real unit files below another root, and restarts those that exit."""
import os
import pathlib
import re
import shlex
import subprocess
import threading

UNITS = pathlib.Path(__file__).resolve().parents[2] / "cluster-scripts/deploy/systemd"
RESTART_S = 0.5


def command_of(unit: str, root: pathlib.Path, bin_dir: pathlib.Path) -> list[str]:
    template, at, instance = unit.partition("@")
    text = (UNITS / f"{template}{at}.service").read_text().replace("\\\n", " ").replace("%i", instance)
    defaults = " ".join(re.findall(r"^Environment=(.*)", text, re.M))
    variables = dict(word.split("=", 1) for word in defaults.split())
    for optional, name in re.findall(r"^EnvironmentFile=(-?)/(.*)", text, re.M):
        if not optional or (root / name).exists():
            variables.update(line.split("=", 1) for line in (root / name).read_text().splitlines())
    words = []
    for word in shlex.split(re.findall(r"^ExecStart=(.*)", text, re.M)[0]):
        if re.fullmatch(r"\$\w+", word):
            words += variables.get(word[1:], "").split()
        else:
            words.append(re.sub(r"\$\{(\w+)\}", lambda match: variables[match[1]], word))
    return [str(bin_dir / words[0]), *(f"{root}{word}" if word.startswith("/") else word for word in words[1:])]


class Unit:
    """The name of `root` is the loopback address of its host."""

    def __init__(self, name: str, root: pathlib.Path, bin_dir: pathlib.Path) -> None:
        defaults = root / "etc/default/hexad"
        if not defaults.exists():
            defaults.parent.mkdir(exist_ok=True)
            defaults.write_text(f"LISTEN_HOST={root.name}\nMETRICS_HOST={root.name}\n")
        # The process dies with the thread that started it, so also if the test is killed.
        self.command = ["setpriv", "--pdeathsig", "KILL", *command_of(name, root, bin_dir)]
        self.log = root / f"{name}.log"
        self.starts = 0
        self.stopping = threading.Event()
        os.makedirs(root / "var/lib/hexad", exist_ok=True)
        self.thread = threading.Thread(target=self.run, daemon=True)
        self.thread.start()

    def run(self) -> None:
        with self.log.open("a") as log:
            while not self.stopping.is_set():
                self.starts += 1
                with subprocess.Popen(self.command, stdin=subprocess.DEVNULL, stdout=log, stderr=log) as process:
                    while not self.stopping.wait(RESTART_S) and process.poll() is None:
                        pass
                    process.kill()

    def kill(self) -> None:
        self.stopping.set()
        self.thread.join()
