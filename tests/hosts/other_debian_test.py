#!/usr/bin/env python3
"""other_debian_test.py HEXAD: the last commit in a fresh root of the Debian release that this machine does not run.

It runs the README's two commands there, builds and installs the package, and then mixes it with HEXAD."""
import fcntl
import os
import pathlib
import shlex
import shutil
import subprocess
import sys

import debian_root

HERE = pathlib.Path(__file__).resolve().parent
OTHER_RELEASE = {"bookworm": "trixie", "trixie": "bookworm"}
COMMANDS = ("cluster-scripts/quickstart", 'build/bin/hexad --version | grep -F "($(git rev-parse --short=8 HEAD))"',
            "cluster-scripts/test", "cluster-scripts/package", "apt-get install -y ./build/package/*.deb")


def make_root(root, release):
    sources = [debian_root.source(release), debian_root.source(release, "-security")]
    debian_root.bootstrap(root, release, {"apt", "ca-certificates", "mount"}, sources)
    shutil.copy("/etc/hosts", root / "etc/hosts")
    # npm must trust what this machine trusts, such as a proxy.
    shutil.copytree("/usr/local/share/ca-certificates", root / "usr/local/share/ca-certificates", dirs_exist_ok=True)
    subprocess.run(["git", "clone", "--quiet", HERE.parents[1], root / "hexad"], check=True)
    run_inside(root, "update-ca-certificates")


def run_inside(root, command):
    """Processes that `command` leaves running, such as quickstart's cluster, end with the pid namespace."""
    print(f"== {command}", flush=True)
    environment = {name: value for name, value in os.environ.items() if not name.startswith(("HEXAD_", "CCACHE_"))}
    subprocess.run(["unshare", "--pid", "--kill-child", "--mount-proc", HERE / "enter_root", root,
                    "sh", "-c", f"cd /hexad && {command}; exit"], env=environment, stdin=subprocess.DEVNULL, check=True)


def mix(hexad, root):
    other = root / "hexad-outside"
    other.write_text(f'#!/bin/sh\nexec {shlex.join([str(HERE / "enter_root"), str(root)])} hexad "$@"\n')
    other.chmod(0o755)
    subprocess.run([HERE / "mixed_builds_test.py", hexad], check=True,
                   env={**os.environ, "HEXAD_OTHER": str(other), "PYTHONPATH": str(HERE.parent), "TMPDIR": "/tmp"})


def main(hexad):
    root = debian_root.CACHE / "other-release"
    debian_root.CACHE.mkdir(parents=True, exist_ok=True)
    with open(debian_root.CACHE / "other-release.lock", "w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX | fcntl.LOCK_NB)  # fails if another run uses the root
        if root.exists():
            shutil.rmtree(root)
        print(f"After a failure, the root and its logs stay in {root} until the next run.", flush=True)
        make_root(root, OTHER_RELEASE[debian_root.own_release()])
        for command in COMMANDS:
            run_inside(root, command)
        mix(hexad, root)
        shutil.rmtree(root)


if __name__ == "__main__":
    if len(sys.argv) != 2:
        sys.exit(__doc__)
    main(sys.argv[1])
