"""Minimal Debian roots, made by mmdebstrap from this machine's apt sources."""
import fcntl
import os
import pathlib
import platform
import shutil
import subprocess

CACHE = pathlib.Path(os.environ.get("XDG_CACHE_HOME") or pathlib.Path.home() / ".cache") / "hexad/hosts"
BASE_PACKAGES = {"systemd-sysv", "dbus", "apt", "openssh-server", "postgresql", "postgresql-client", "sqlite3", "fuse3",
                 "needrestart"}


def output(*words):
    return subprocess.run(words, stdout=subprocess.PIPE, text=True, check=True).stdout


def dependencies(package):
    """The names in a package file's Depends field; of alternatives, the first."""
    return {clause.split()[0] for clause in output("dpkg-deb", "--field", package, "Depends").split(",")}


def own_release():
    """This machine's code name, such as "trixie"."""
    return platform.freedesktop_os_release()["VERSION_CODENAME"]


def source(release, suffix=""):
    """A line of sources.list for `release`, on the server from which this machine gets its own."""
    suite = own_release() + suffix
    servers = output("apt-get", "indextargets", "--format", "$(REPO_URI)", f"Codename: {suite}", "Origin: Debian")
    if not servers:
        raise RuntimeError(f"apt knows no source for Debian's {suite}; add one and run apt-get update")
    return f"deb {servers.split()[0]} {release}{suffix} main"


def bootstrap(root, release, packages, sources):
    output("unshare", "--mount", "--pid", "--kill-child", "--mount-proc", "mmdebstrap", "--variant=essential",
           "--dpkgopt=force-unsafe-io", f"--include={','.join(sorted(packages))}", release, root, *sources)


def prepare(packages):
    """Returns the hosts' disk image, which is made once. It has this machine's release, as Hexad's package needs,
    and `packages`. The hosts cannot download any: they have no route out."""
    wanted, release = BASE_PACKAGES | packages, own_release()
    root, contents = CACHE / release, CACHE / f"{release}.packages"
    CACHE.mkdir(parents=True, exist_ok=True)
    with open(CACHE / "lock", "w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if root.exists() and contents.exists() and wanted <= set(contents.read_text().split()):
            return root
        print(f"installing Debian into {root} (once; about two minutes and 500 MB)", flush=True)
        contents.unlink(missing_ok=True)
        if root.exists():
            shutil.rmtree(root)
        bootstrap(root, release, wanted, [source(release)])
        for name in ("machine-id", "resolv.conf"):
            (root / "etc" / name).unlink(missing_ok=True)
            (root / "etc" / name).touch()
        contents.write_text(output("dpkg-query", f"--root={root}", "--show", "--showformat=${Package} ${Provides}\n")
                            .replace(",", ""))
    return root
