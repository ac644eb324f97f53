#!/usr/bin/env python3
"""A local cluster admits only its owner and the allowed users (docs/guides/security.md).

In its private network every port is the cluster's. Only root can act as other users, so the cases for that need root.
"""
import contextlib
import ctypes
import os
import pathlib
import pwd
import shlex
import shutil
import socket
import stat
import struct
import sys
import tempfile

from harness import main
from harness.cluster import Cluster
from harness.commands import FAILED, USAGE, attempt, run
from harness.servers import SupervisedTest, port_of, server_process
from harness.waiting import PATIENCE_S

OWNER, GUEST, STRANGER = "daemon", "www-data", "nobody"  # every Debian has them
NOT_ADMITTED = f"does not admit user {STRANGER}"


def as_user(user):
    entry = pwd.getpwnam(user)
    return ["setpriv", f"--reuid={entry.pw_uid}", f"--regid={entry.pw_gid}", "--clear-groups", "env", "HOME=/none"]


def said_to(user, *command):
    result = attempt(*as_user(user), *command, cwd="/")
    return result.stdout + result.stderr


def psql(port, statement="select 'served'", host="127.0.0.1", database="postgres"):
    return "psql", "-XAtw", "-h", host, "-p", port, "-U", "postgres", "-d", database, "-c", statement


def connect(user, host, port):
    """A socket belongs to the file system user of the thread that creates it."""
    libc = ctypes.CDLL(None)
    libc.setfsuid(pwd.getpwnam(user).pw_uid)
    client = socket.socket(socket.AF_INET6 if ":" in host else socket.AF_INET)
    libc.setfsuid(0)
    client.settimeout(PATIENCE_S)
    client.connect((host, int(port)))
    return client


def listening_ports():
    rows = [line.split() for table in ("tcp", "tcp6")
            for line in pathlib.Path("/proc/net", table).read_text().splitlines()[1:]]
    return {int(row[1].rpartition(":")[2], 16) for row in rows if row[3] == "0A"}


class UsersCase(SupervisedTest):
    def serve(self, *words):
        return port_of(self.json(*words))

    def check_every_port_refuses(self, user, expected):
        """Except for metrics. `expected` makes sure that the search finds the ports."""
        refusals, refused = self.directory / "users/refusals", set()
        for port in sorted(listening_ports()):
            os.truncate(refusals, 0)
            reply = b""
            with contextlib.suppress(ConnectionError), connect(user, "127.0.0.1", port) as client:
                client.sendall(b"GET /metrics HTTP/1.0\r\n\r\n")
                reply = client.recv(100)
            if not reply.startswith(b"HTTP/1.1 200") and port in listening_ports():
                entries = [entry[1::2] for entry in struct.iter_unpack("qIHH", refusals.read_bytes())]
                self.assertIn((pwd.getpwnam(user).pw_uid, port), entries, reply)
                refused.add(port)
        self.assertLessEqual(set(map(int, expected)), refused)
        os.truncate(refusals, 0)


class Option(UsersCase):
    def test_the_list_is_checked_saved_and_replaced(self):
        self.start("--allow-users", f"{GUEST},4000001")
        self.assertIn(f"also admit {GUEST}, 4000001", self.cluster.said_by_up)
        for wrong in ("no-such-user", f"all,{GUEST}", ",", "4294967295"):
            self.hexad("up", "--allow-users", wrong, code=USAGE)
        self.hexad("down")
        self.assertEqual(self.json("up")["allowed_users"], [GUEST, "4000001"])
        self.assertEqual(self.json("up", "--allow-users", "all")["allowed_users"], ["all"])
        self.assertEqual(self.json("up", "--allow-users", "none")["allowed_users"], [])
        self.hexad("down", "--wipe")
        self.assertFalse(self.directory.exists())


class RootsCluster(UsersCase):
    def test_every_port_and_engine(self):
        self.start("--faults", "--replicas", "1")
        self.sql_port = self.cluster.volume()["sql"].rpartition(":")[2]
        self.postgres = self.serve("postgres", "--pool", "--replicas", "1")
        self.redis = self.serve("redis", "--replicas", "1")
        self.mariadb = self.serve("mariadb")
        self.hexad("redis", "shards", "--shards", "3")
        self.tables = self.json("dynamodb")["url"]
        self.start_child(self.command("run", "files", "--", "sleep", "1000"))
        self.wait_for("the mount", lambda: (self.cluster.volume("files") or {}).get("mounted_at"))
        self.check_every_port_refuses(STRANGER, [self.sql_port, self.postgres, self.redis, self.mariadb])
        self.check_refusals_are_explained()
        self.check_allowing_and_revoking()
        self.check_a_client_that_sends_and_closes()

    def clients(self):
        """Each prints `served` if it is admitted."""
        return [psql(self.sql_port, database="main"), psql(self.postgres),
                ("redis-cli", "-p", self.redis, "echo", "served"),
                ("mariadb", "--no-defaults", "-h127.0.0.1", f"-P{self.mariadb}", "-uroot", "-Ne", "select 'served'"),
                ("curl", "-sS", "--noproxy", "*", "--aws-sigv4", "aws:amz:us-east-1:dynamodb", "-u", "any:key",
                 "-H", "X-Amz-Target: DynamoDB_20120810.ListTables", "-H", "Content-Type: application/x-amz-json-1.0",
                 "-d", "{}", self.tables)]

    def served(self, user):
        outputs = [said_to(user, *client) for client in self.clients()]
        return ["served" in output.split() or "TableNames" in output for output in outputs]

    def check_refusals_are_explained(self):
        self.hexad("up", "--allow-users", GUEST)
        sql, *_, tables = self.clients()
        self.assertIn(NOT_ADMITTED, said_to(STRANGER, *sql))
        self.assertRegex(said_to(STRANGER, *tables), f"AccessDeniedException.*{NOT_ADMITTED}")
        self.assertIn(f"refused a connection of user {STRANGER} to port {self.sql_port}", self.hexad("logs", "compute"))
        for command in ("status", "doctor"):
            self.assertRegex(self.attempt(command).stdout,
                             rf"(?s)user {STRANGER} was refused.*hexad up --allow-users {GUEST},{STRANGER}")

    def check_allowing_and_revoking(self):
        self.assertEqual((self.served(GUEST), self.served(STRANGER)), ([True] * 5, [False] * 5))
        self.assertEqual(self.json("up", "--allow-users", "all")["refused_users"], [])
        self.assertEqual(self.served(STRANGER), [True] * 5)
        with connect(STRANGER, "127.0.0.1", port_of(self.node("n1"))) as node:
            self.assertEqual(node.recv(1), b"")
        self.assertIn("run that program as the owner", self.hexad("status"))
        self.hexad("up", "--allow-users", "none")
        self.assertEqual((self.served(GUEST), self.served("root")), ([False] * 5, [True] * 5))

    def check_a_client_that_sends_and_closes(self):
        hosts = ["127.0.0.1", "::1", "::ffff:127.0.0.1"]
        self.hexad("redis", "plain", "--", "--bind", "127.0.0.1", "::1")
        port = port_of(self.server("plain"))
        for host in hosts * 100:
            with connect(STRANGER, host, port) as client:
                client.sendall(b"INCR count\r\n")
        for count, host in enumerate(hosts, 1):
            self.assertEqual(run("redis-cli", "-h", host, "-p", port, "incr", "count"), str(count))


class OrdinaryOwner(UsersCase):
    """Its servers run in a user namespace, which calls all other users nobody."""

    def start_as_owner(self):
        self.outside = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.outside.chmod(0o755)
        self.programs = self.outside / "bin"
        self.programs.mkdir()
        for program in pathlib.Path(sys.argv[1]).parent.glob("hexad*"):
            shutil.copyfile(program, self.programs / program.name)
            (self.programs / program.name).chmod(0o755)
        # Without udev, only root may open the machine's device. This mount namespace gets Debian's default.
        devices = self.outside / "dev"
        devices.mkdir()
        run("mount", "-t", "tmpfs", "tmpfs", devices)
        os.mknod(devices / "fuse", stat.S_IFCHR, os.stat("/dev/fuse").st_rdev)
        (devices / "fuse").chmod(0o666)
        run("mount", "--bind", devices / "fuse", "/dev/fuse")
        self.addCleanup(run, "umount", "--lazy", "/dev/fuse", devices)
        wrapper = self.outside / "hexad"
        wrapper.write_text(f"""#!/bin/sh
            if [ "$1 $2" = 'up --dir' ]; then chown {OWNER} "${{3%/*}}"; fi
            cd / && exec {shlex.join([*as_user(OWNER), str(self.programs / 'hexad')])} "$@"\n""")
        wrapper.chmod(0o755)
        self.cluster = Cluster(wrapper)
        self.addCleanup(self.cluster.close)
        self.directory = pathlib.Path(self.cluster.folder)

    def test_postgres(self):
        self.start_as_owner()
        sockets = self.outside / "sockets"
        sockets.mkdir()
        shutil.chown(sockets, OWNER)
        sockets.chmod(0o755)
        self.hexad("postgres", "--", "-c", f"unix_socket_directories={sockets}", "-c", "listen_addresses=127.0.0.1,::1")
        port = port_of(self.server("postgres"))

        def served(user):
            return [said_to(user, *psql(port, host=host)) == "served\n" for host in ("127.0.0.1", "::1", sockets)]

        self.assertEqual([served(user) for user in (OWNER, "root", GUEST, STRANGER)],
                         [[True] * 3] * 2 + [[False] * 3] * 2)
        for allowed, other in ((GUEST, STRANGER), (STRANGER, GUEST)):
            self.hexad("up", "--allow-users", allowed)
            self.assertEqual((served(allowed), served(other)), ([True] * 3, [False] * 3))
        self.assertEqual(said_to(OWNER, *psql(port, "copy (select) to program 'cat; test -z $LD_PRELOAD'")), "COPY 1\n")
        self.assertEqual(os.stat(f"/proc/{server_process(self.server('postgres'))}").st_uid, pwd.getpwnam(OWNER).pw_uid)
        port = self.serve("postgres", "--replicas", "1", "--pool", "--reset", "all")
        self.check_every_port_refuses(GUEST, [port])
        self.assertEqual(said_to(STRANGER, *psql(port)), "served\n")
        self.check_a_library_that_cannot_be_loaded()

    def check_a_library_that_cannot_be_loaded(self):
        library = self.programs / "hexad-user-filter.so"
        library.unlink()
        self.assertIn("cannot open", self.hexad("redis", code=FAILED))
        library.write_text("damaged")
        library.chmod(0o644)
        self.assertIn("does not load hexad-user-filter.so", self.hexad("redis", code=FAILED))


if os.geteuid() != 0:
    del RootsCluster, OrdinaryOwner

if __name__ == "__main__":
    main(private_network=True)
