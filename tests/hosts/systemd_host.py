"""Hosts that boot Debian's systemd under systemd-nspawn, with sshd."""
import contextlib
import os
import pathlib
import shutil
import subprocess

import lab

CGROUPS = pathlib.Path("/sys/fs/cgroup")


def prepare(network):
    """Mounts the lab's cgroup subtree, and creates the ssh key that every host has and accepts."""
    lab.run("mount", "-t", "cgroup2", "cgroup2", CGROUPS)
    ssh = network.directory / "ssh"
    ssh.mkdir(mode=0o700)
    lab.run("ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", ssh / "id_ed25519")
    shutil.copy(ssh / "id_ed25519.pub", ssh / "authorized_keys")
    (ssh / "config").write_text("StrictHostKeyChecking accept-new\nLogLevel ERROR\n")


class SystemdHost(lab.Host):
    def __init__(self, network, name, image):
        super().__init__(network, name)
        self.cgroup = CGROUPS / name
        lab.overlay(image, self.directory, self.root)
        lab.write_resolver_files(self.root / "etc", name)
        shutil.copytree(network.directory / "ssh", self.root / "root/.ssh", dirs_exist_ok=True)
        self.power_on()

    def boot(self):
        self.cgroup.mkdir()
        with open(self.directory / "console", "a") as console:
            self.process = subprocess.Popen(
                ["sh", "-c", 'echo $$ >"$0/cgroup.procs" && exec "$@"', self.cgroup, "systemd-nspawn", "--quiet",
                 "--boot", "--register=no", "--keep-unit", "--link-journal=no", "--console=passive",
                 f"--machine={self.name}", f"--directory={self.root}", f"--network-namespace-path={self.namespace}",
                 "--resolv-conf=off", "--bind=/dev/fuse"], stdout=console, stderr=console)
        lab.wait_for(f"{self.name} to boot", self.has_booted)

    def has_booted(self):
        assert self.process.poll() is None, (self.directory / "console").read_text()
        return self.init_pid() and self.attempt("systemctl", "is-active", "multi-user.target").returncode == 0

    def init_pid(self):
        with contextlib.suppress(FileNotFoundError):
            return min(map(int, (self.cgroup / "payload/init.scope/cgroup.procs").read_text().split()), default=None)
        return None

    def kill(self):
        (self.cgroup / "cgroup.kill").write_text("1")
        lab.wait_for(f"the processes of {self.name} to exit",
                     lambda: "populated 0" in (self.cgroup / "cgroup.events").read_text())
        for directory, _, _ in os.walk(self.cgroup, topdown=False):
            os.rmdir(directory)

    def shut_down(self):
        self.attempt("systemctl", "poweroff")  # it may be killed before it returns
        self.process.wait(lab.TIMEOUT_S)
        self.power_off()

    def systemctl(self, *words):
        return self.run("systemctl", *words)

    def logs(self):
        return lab.attempt("journalctl", f"--root={self.root}", "--merge", "--no-pager", "--output=short-precise",
                           "--lines=150", "--unit=hexad-*").stdout
