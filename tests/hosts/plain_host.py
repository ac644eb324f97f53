"""Hosts without systemd. They share the machine's databases, and run the ExecStart lines of the real unit files."""
import os
import pathlib
import shutil
import signal
import subprocess

import lab
from harness.servers import first_child
from harness.unit_files import UnitFile

PRIVATE_DIRECTORIES = ("etc", "var", "usr/local/sbin", "root", "tmp")
UNIT_DIRECTORIES = {"StateDirectory": "/var/lib", "CacheDirectory": "/var/cache", "RuntimeDirectory": "/run"}

# Process 1. Its arguments are the host's name and Hexad's programs. The root directory is its working directory.
INIT = f"""
hostname "$0"
mount --bind -o ro "$1" /usr/local/bin
for directory in {" ".join(PRIVATE_DIRECTORIES)}; do mount --no-canonicalize --bind "$directory" "/$directory"; done
mount -t tmpfs -o mode=755 tmpfs /run
mkdir -p /run/systemd/system
echo ready
while :; do sleep 1000; done
"""

SYSTEMCTL = """#!/bin/sh
# Records the units that `hexad join` enables.
case $1 in
  cat) ;;
  enable) shift 2 && printf '%s\\n' "$@" >/etc/enabled-units ;;
  *) echo "the test's systemctl cannot $1" >&2; exit 1 ;;
esac
"""

RESTART = 'while :; do "$@"; echo "the unit exited with $?"; sleep "$0"; done'


def link_or_copy(source, target):
    try:
        os.link(source, target)
    except OSError:  # another file system
        shutil.copy(source, target)


class PlainHost(lab.Host):
    def __init__(self, network, name, programs):
        super().__init__(network, name)
        self.programs = self.directory / "programs"
        self.units = {}
        self.programs.mkdir()
        self.install(programs)
        for directory in PRIVATE_DIRECTORIES:
            (self.root / directory).mkdir(parents=True)
        self.path("/tmp").chmod(0o1777)
        lab.overlay(lab.MACHINE_ETC, pathlib.Path("/run/hosts", name), self.path("/etc"))
        lab.run("rm", "-rf", "--one-file-system", self.path("/etc/hexad"), self.path("/etc/default/hexad"))
        lab.write_resolver_files(self.path("/etc"), name)
        self.path("/etc/enabled-units").touch()
        self.path("/usr/local/sbin/systemctl").write_text(SYSTEMCTL)
        self.path("/usr/local/sbin/systemctl").chmod(0o755)
        self.power_on()

    def install(self, programs):
        """As a package's upgrade, followed by `systemctl restart 'hexad-*'`."""
        for program in programs.glob("hexad*"):
            if not program.name.startswith(("hexad-sim", "hexad-bench")):
                (self.programs / program.name).unlink(missing_ok=True)
                link_or_copy(program, self.programs / program.name)
        stopped = [first_child(first_child(unit.pid)) for unit in self.units.values()]  # below nsenter and RESTART
        for pid in stopped:
            os.kill(pid, signal.SIGTERM)
        lab.wait_for("the units to stop", lambda: not any(os.path.exists(f"/proc/{pid}") for pid in stopped))

    def boot(self):
        self.process = subprocess.Popen(
            ["nsenter", f"--net={self.namespace}", "unshare", "--mount", "--uts", "--ipc", "--pid", "--kill-child",
             "--mount-proc", "sh", "-ec", INIT, self.name, self.programs],
            cwd=self.root, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
        with self.process.stdout as output:
            line = output.readline()
        assert line == "ready\n", f"{self.name} did not boot: {line}"
        self.start_enabled_units()

    def init_pid(self):
        return first_child(self.process.pid)

    def kill(self):
        os.kill(self.init_pid(), signal.SIGKILL)
        while self.units:
            self.units.popitem()[1].wait(lab.TIMEOUT_S)

    def start_enabled_units(self):
        for name in self.path("/etc/enabled-units").read_text().split():
            if name not in self.units:
                self.start_unit(name)

    def start_unit(self, name):
        unit = UnitFile(name, self.root)
        settings, variables = unit.settings, unit.variables
        user = settings.get("User", "root")
        for key, parent in UNIT_DIRECTORIES.items():
            if key in settings:
                self.run("install", "-d", "-o", user, "-g", user, "-m", settings.get(f"{key}Mode", "755"),
                         f"{parent}/{settings[key]}")
        command = ["env", "--chdir=/", *(f"{key}={value}" for key, value in variables.items()),
                   "setpriv", f"--reuid={user}", f"--regid={user}", "--init-groups", *unit.command()]
        with open(self.directory / f"{name}.log", "a") as log:
            self.units[name] = subprocess.Popen(self.command("sh", "-c", RESTART, settings["RestartSec"], *command),
                                                stdin=subprocess.DEVNULL, stdout=log, stderr=log)

    def logs(self, unit="*"):
        return "".join(f"-- {log.stem}\n" + "".join(log.read_text(errors="replace").splitlines(True)[-40:])
                       for log in sorted(self.directory.glob(f"{unit}.log")))
