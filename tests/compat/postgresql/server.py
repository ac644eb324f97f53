"""A PostgreSQL of the test's own: in a temporary folder, reached only through a socket in that
folder, and gone when the test is."""
import contextlib
import os
import pathlib
import pwd
import shutil
import signal
import subprocess
import tempfile
import time

from psycopg import pq

from harness.postgres import postgres_bin

PROGRAMS = postgres_bin()
SETTINGS = {"listen_addresses": "", "timezone": "UTC", "fsync": "off", "full_page_writes": "off",
            "autovacuum": "off", "max_wal_senders": "0", "wal_level": "minimal"}
OWNER = "ann"  # who connects, on both sides
START_SECONDS = 60


def unprivileged():
    """What stands before a command, as PostgreSQL refuses to run as root, and whose its files are."""
    if os.geteuid() != 0:
        return [], None
    known = {user.pw_name for user in pwd.getpwall()}
    user = "postgres" if "postgres" in known else "nobody"
    group = pwd.getpwnam(user).pw_gid
    return ["setpriv", f"--reuid={user}", f"--regid={group}", "--clear-groups"], user


def await_answer(server, address, log):
    until = time.monotonic() + START_SECONDS
    while pq.PGconn.ping(f"{address} dbname=postgres".encode()) != pq.Ping.OK:
        if server.poll() is not None or time.monotonic() > until:
            raise SystemExit(f"PostgreSQL does not start:\n{log.read_text()}")
        time.sleep(0.02)


@contextlib.contextmanager
def scratch_folder():
    """Gone with this process, however that ends: a shell waits at a pipe that only this process holds."""
    folder = tempfile.mkdtemp(prefix="hexad-postgresql-")
    remove = 'read -r _; for _ in 1 2 3 4 5 6 7 8 9; do rm -rf "$0" && exit; sleep 0.5; done'
    watcher = subprocess.Popen(["sh", "-c", remove, folder], stdin=subprocess.PIPE, stderr=subprocess.DEVNULL,
                               start_new_session=True)
    try:
        yield pathlib.Path(folder)
    finally:
        watcher.stdin.close()
        watcher.wait()


@contextlib.contextmanager
def postgresql():
    """Runs it, and gives what a connection string needs apart from the database's name."""
    before, user = unprivileged()
    with scratch_folder() as folder:
        if user is not None:
            shutil.chown(folder, user)
        data, log = folder / "data", folder / "log"
        subprocess.run([*before, PROGRAMS / "initdb", "-D", data, "-U", OWNER, "-A", "trust", "-E", "UTF8",
                        "--locale=C.UTF-8", "--no-sync"], check=True, cwd=folder, stdout=subprocess.DEVNULL)
        settings = [f"--{key}={value}" for key, value in SETTINGS.items()]
        # It ends with this process, however that ends.
        command = [*(before or ["setpriv"]), "--pdeathsig=QUIT", PROGRAMS / "postgres", "-D", data, "-k", folder]
        with open(log, "wb") as told:
            server = subprocess.Popen([*command, *settings], cwd=folder, stdout=told, stderr=told)
        try:
            address = f"host={folder} user={OWNER}"
            await_answer(server, address, log)
            yield address
        finally:
            server.send_signal(signal.SIGQUIT)
            server.wait()
