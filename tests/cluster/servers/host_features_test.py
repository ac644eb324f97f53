"""Branches, shards, other engines and major upgrades on hosts."""
import pathlib
import socket
import ssl

from branches_test import BranchCases
from harness import REFUSED, main, run
from harness.engines import install_or_skip, programs
from hosted import HOSTS, HostedTest
from printed_clients import answers, ask
from shards_test import ShardCases


class FeatureTest(HostedTest):
    def start_all(self):
        self.hexad("up")
        self.start_managers()

    def renew_bundles(self, *words):
        self.hexad("init", *words)
        for host in HOSTS:
            run(self.program, "join", self.directory / f"{host}.tar", "--root", self.scratch / host)


class Branches(BranchCases, FeatureTest):
    engine = "postgres"

    def setUp(self):
        super().setUp()
        self.start_all()
        for host in HOSTS:
            self.spawn(host, "hexad", "writer", "runner", "--name", host, "--state-dir", self.scratch / host / "runner")


class Shards(ShardCases, FeatureTest):
    engine = "redis"

    def setUp(self):
        super().setUp()
        self.start_all()

    def test_doctor_reports_a_demoted_shard(self):
        first, second = self.serve("pair", "--shards", "2")["shards"]
        ask(second, "cluster", "flushslots")
        self.assertEqual(ask(second, "cluster", "replicate", ask(first, "cluster", "myid")), "OK")
        self.wait_for("the report", lambda: "pair-2 is a Redis replica" in self.attempt("doctor").stdout)

    def check_site(self):
        """A certificate of the cluster's own CA does not open the bus."""
        served = self.serve("carts")
        own = next(line for line in ask(served, "cluster", "nodes").splitlines() if "myself" in line)
        port = int(own.partition("@")[2].split()[0].partition(",")[0])
        context = ssl.create_default_context(cafile=pathlib.Path(served["password_file"]).with_name("ca.crt"))
        context.load_cert_chain(*(self.etc(HOSTS[0]) / "writer" / name for name in ("tls.crt", "tls.key")))
        with context.wrap_socket(socket.create_connection((HOSTS[0], port), 10), server_hostname=HOSTS[0]) as bus:
            self.assertRaisesRegex(ssl.SSLError, "alert", bus.recv)


class Upgrade(FeatureTest):
    engine = "postgres"

    def test_upgrade_and_undo(self):
        # Debian's 15 can be a later minor release than conda-forge's 18, which then cannot restore its schemas.
        has_15 = "--bin", f"postgres={programs('postgresql-15')}"
        self.renew_bundles(*has_15)
        self.start_all()
        served = self.json("postgres")
        old = ask(served, "CREATE TABLE t AS SELECT 42; SHOW server_version")
        new = programs("postgresql-18")
        self.assertIn("init --bin", self.hexad("postgres", "--upgrade", "18", "--bin", new, code=REFUSED))
        self.renew_bundles(*has_15, "--bin", f"postgres={new}")
        undo = self.json("postgres", "--upgrade", "18")["undo_lsn"]
        self.assertRegex(ask(served, "SELECT *, version() FROM t"), r"^42\|PostgreSQL 18")
        self.hexad("backtrack", "postgres", "--to", undo)
        self.assertEqual(ask(served, "SHOW server_version"), old)


class Mysql(FeatureTest):
    engine = "mysql"

    def test_tls_password_and_renewal(self):
        self.renew_bundles("--bin", f"mysql={programs('mysql-9')}")
        self.start_all()
        served = {**self.json("mysql"), "bin": programs("mysql-9")}
        ask(served, "CREATE USER open; SET PERSIST require_secure_transport = OFF")
        self.hexad("restart", "mysql")
        self.assertFalse(answers(served, "SELECT 1", "--ssl-mode=DISABLED", "--get-server-public-key"))
        for user in "root", "open":
            self.assertFalse(answers(served, "SELECT 1", f"--user={user}", "--password="))
        issued = "SHOW STATUS LIKE 'Ssl_server_not_before'"
        before = ask(served, issued)
        self.renew_bundles()
        self.wait_for("the new certificate", lambda: ask(served, issued) != before)
        clone = {**self.json("clone", "mysql", "copy", "--serve"), "bin": served["bin"]}
        self.assertNotEqual(*(ask(one, "SELECT @@server_uuid") for one in (served, clone)))


if __name__ == "__main__":
    install_or_skip("postgresql-15", "postgresql-18", "mysql-9")
    main(private_network=True)
