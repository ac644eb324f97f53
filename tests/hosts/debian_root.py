"""The disk image of the systemd hosts: a minimal Debian 12, made once by mmdebstrap from this machine's apt source."""
import fcntl
import os
import pathlib
import shutil
import subprocess

CACHE = pathlib.Path(os.environ.get("XDG_CACHE_HOME") or pathlib.Path.home() / ".cache") / "hexad/hosts"
BASE_PACKAGES = {"systemd-sysv", "dbus", "apt", "openssh-server", "postgresql", "postgresql-client", "sqlite3", "fuse3"}


def output(*words):
    return subprocess.run(words, stdout=subprocess.PIPE, text=True, check=True).stdout


def dependencies(package):
    """The names in a package file's Depends field; of alternatives, the first."""
    return {clause.split()[0] for clause in output("dpkg-deb", "--field", package, "Depends").split(",")}


def prepare(packages):
    """Returns a root directory that has `packages`. The hosts cannot download any: they have no route out."""
    wanted = BASE_PACKAGES | packages
    root, contents = CACHE / "root", CACHE / "packages"
    CACHE.mkdir(parents=True, exist_ok=True)
    with open(CACHE / "lock", "w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if root.exists() and contents.exists() and wanted <= set(contents.read_text().split()):
            return root
        print(f"installing Debian into {root} (once; about two minutes and 500 MB)", flush=True)
        contents.unlink(missing_ok=True)
        if root.exists():
            shutil.rmtree(root)
        mirror = output("apt-get", "indextargets", "--format", "$(REPO_URI)", "Codename: bookworm", "Origin: Debian")
        if not mirror:
            raise RuntimeError("apt knows no source for Debian 12 (bookworm); add one and run apt-get update")
        output("unshare", "--mount", "--pid", "--kill-child", "--mount-proc", "mmdebstrap", "--variant=essential",
               "--dpkgopt=force-unsafe-io", f"--include={','.join(sorted(wanted))}", "bookworm", root,
               mirror.split()[0])
        for name in ("machine-id", "resolv.conf"):
            (root / "etc" / name).unlink(missing_ok=True)
            (root / "etc" / name).touch()
        contents.write_text(output("dpkg-query", f"--root={root}", "--show", "--showformat=${Package} ${Provides}\n")
                            .replace(",", ""))
    return root
