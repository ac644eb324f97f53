"""Versions of the database engines that this Debian lacks, for --bin. Each is installed once."""
import fcntl
import os
import pathlib
import platform
import shutil
import sys
import tempfile

from harness.commands import run

# Not in a home directory, which the servers' users cannot enter.
CACHE = pathlib.Path(f"/var/tmp/hexad-engines-{os.geteuid()}")
CONDA_PACKAGES = {
    **{f"postgresql-{major}": [f"postgresql={major}"] for major in range(15, 19)},
    "mysql-8": ["mysql-server=8.4", "mysql-client=8.4"],
    "mysql-9": ["mysql-server=9.6", "mysql-client=9.6"],
    "opentofu": ["opentofu", "terraform-provider-aws=6"],
    "redis-8": ["redis-server=8"],
    "valkey-9": ["valkey-server=9"],
}
DEBIAN_RELEASES = {"mariadb-10.11": "bookworm", "mariadb-11.8": "trixie"}


def unpack_mariadb(release: str, root: pathlib.Path) -> None:
    """Its programs get that release's loader and libraries."""
    own = platform.freedesktop_os_release()["VERSION_CODENAME"]
    server = run("apt-get", "indextargets", "--format", "$(REPO_URI)", f"Codename: {own}", "Origin: Debian").split()[0]
    run("mmdebstrap", "--variant=extract", "--include=mariadb-server-core,mariadb-client-core", release, root,
        f"deb {server} {release} main", timeout=900)
    libraries = [*root.glob("lib/*-linux-gnu"), *root.glob("usr/lib/*-linux-gnu")]
    loader = next(path for directory in libraries for path in directory.glob("ld-linux-*"))
    for program in "sbin/mariadbd", "bin/mariadb", "bin/mariadb-check", "bin/mariadb-upgrade", "bin/my_print_defaults":
        run("patchelf", "--force-rpath", "--set-rpath", ":".join(map(str, libraries)), root / "usr" / program)
        run("patchelf", "--set-interpreter", loader, root / "usr" / program)


def programs(name: str) -> pathlib.Path:
    if DEBIAN_RELEASES.get(name) == platform.freedesktop_os_release()["VERSION_CODENAME"]:
        return pathlib.Path("/usr/sbin")
    CACHE.mkdir(exist_ok=True)
    if CACHE.lstat().st_uid != os.geteuid():
        raise AssertionError(f"{CACHE} belongs to another user")
    prefix = CACHE / name
    with open(CACHE / "lock", "w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if not (prefix / "installed").exists():
            shutil.rmtree(prefix, ignore_errors=True)
            if name in DEBIAN_RELEASES:
                unpack_mariadb(DEBIAN_RELEASES[name], prefix)
            else:
                run("micromamba", "create", "--yes", "--quiet", "--always-copy", "--prefix", prefix,
                    "--channel", "conda-forge", *CONDA_PACKAGES[name], timeout=900)
            (prefix / "installed").touch()
    return prefix / ("usr/sbin" if name in DEBIAN_RELEASES else "bin")


def mariadb_plugins() -> pathlib.Path:
    """Those of the installed MariaDB. Their package would start a service."""
    version = run("dpkg-query", "--show", "--showformat", "${Version}", "mariadb-server-core")
    CACHE.mkdir(exist_ok=True)
    prefix = CACHE / f"mariadb-plugins-{version.partition(':')[2]}"
    if not prefix.exists():
        with tempfile.TemporaryDirectory(dir=CACHE) as download:
            run("apt-get", "download", f"mariadb-server={version}", cwd=download)
            run("dpkg-deb", "--extract", *pathlib.Path(download).glob("*.deb"), f"{download}/files")
            os.rename(f"{download}/files", prefix)
    return prefix / "usr/lib/mysql/plugin"


def install_or_skip(*names: str) -> None:
    """Call it before a test leaves the machine's network."""
    if not shutil.which("micromamba"):  # for cluster-scripts/skips
        print("engines.py: Skipped\ninstall micromamba, for conda-forge\n[  SKIPPED ] Engines.NeedMicromamba (0 ms)")
        sys.exit(0)
    for name in names:
        programs(name)
