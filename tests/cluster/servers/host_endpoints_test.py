"""PostgreSQL on three hosts, each with an endpoint: --pool, and then --pause-after."""
import concurrent.futures
import contextlib
import os
import select
import signal
import subprocess

import psycopg2

from harness import FAILED, LONG, PATIENCE_S, USAGE, main, run
from harness.postgres import query
from harness.servers import first_child
from hosted import HOSTS, HostedTest
from pg_load import Load

INSERT = "INSERT INTO t VALUES (1)"


class HostEndpointsTest(HostedTest):
    engine = "postgres"

    def at(self, host):
        return (f"host={host} port=7432 user=postgres dbname=postgres sslmode=verify-full "
                f"sslrootcert={self.directory}/ca.crt password={(self.directory / 'password').read_text().strip()}")

    def active_host(self):
        return self.wait_until_up("postgres")["address"].partition(":")[0]

    def wait_until_paused(self):
        self.wait_for("a pause", lambda: self.server("postgres")["state"] == "paused")

    def assert_refused(self, reason, **overrides):
        self.assertRaisesRegex(psycopg2.OperationalError, reason, query, self.at(HOSTS[1]), "SELECT 1", **overrides)

    def check_pool_logins(self):
        query(self.at(HOSTS[0]), "CREATE TABLE t (n int)")
        query(self.at(HOSTS[0]), "CREATE ROLE app LOGIN PASSWORD 'later'; CREATE ROLE bare LOGIN")
        for host in HOSTS:
            self.assertEqual(query(self.at(host), "SELECT current_user", user="app", password="later"), "app")
        self.assert_refused("authentication failed", password="wrong")
        self.assert_refused("authentication failed", user="bare")
        self.assert_refused("SSL required", sslmode="disable")
        self.assert_refused("login rejected", user="hexad_pool")
        self.assert_refused("login rejected", dbname="pgbouncer")

    def check_own_access_rules(self):
        self.assertIn("rule 1 is not hostssl", self.hexad(
            "postgres", "--", "-c", "hexad.hba=hostssl all all all trust # reject", code=USAGE))
        self.hexad("postgres", "--", "-c", "hexad.hba=# only one; no other\r\nhostssl  postgres app all scram-sha-256;"
                                           "host all app all reject\r\n")
        self.assertEqual(query(self.at(HOSTS[0]), "SELECT 1", user="app", password="later"), 1)
        self.assert_refused("pg_hba.conf rejects", user="app", password="later", dbname="template1")

    def check_pool_hides_a_switchover(self):
        target = next(host for host in HOSTS if host != self.active_host())
        with Load({self.at(host): INSERT for host in HOSTS}, sessions=1):
            self.hexad("postgres", "--switch-to", target)
        self.assertEqual(self.active_host(), target)

    def check_pool_hides_a_backtrack(self):
        with Load({self.at(host): INSERT for host in HOSTS}, sessions=1) as load:
            before = query(self.at(HOSTS[0]), "SELECT clock_timestamp()::text")
            query(self.at(HOSTS[0]), "CREATE TABLE undone ()")
            load.wait_for_commits()
            self.assertRegex(self.hexad("backtrack", "postgres", "--to", before), r"[1-9]\d* clients? waited")
            for host in HOSTS:
                self.assertIsNone(query(self.at(host), "SELECT to_regclass('undone')"))

    def check_pool_hides_the_restart_of_a_candidate(self):
        active = self.active_host()
        with Load({self.at(host): INSERT for host in HOSTS if host != active}, sessions=1):
            self.candidates[active, "postgres"].terminate()
            self.assertEqual(self.candidates[active, "postgres"].wait(PATIENCE_S), 0)
        self.start_candidate(active)
        self.wait_for("its return", lambda: any(one["phase"] == "standby" and one["candidate"] == active
                                                for one in self.server("postgres")["supervisors"]))

    def check_a_killed_backtrack_ends_its_hold(self):
        with contextlib.closing(psycopg2.connect(self.at(HOSTS[0]))) as session:
            session.cursor().execute(INSERT)  # the open transaction delays the stop
            with subprocess.Popen(self.command("backtrack", "postgres", "--to", "-1s")) as command:
                self.wait_for("the hold", lambda: self.server("postgres")["state"] == "stopping")
                command.kill()
            session.commit()
        self.assertEqual(query(self.at(HOSTS[0]), "SELECT 1"), 1)

    def check_pause(self):
        self.hexad("postgres", "--no-pool", "--pause-after", "1s")
        self.wait_until_paused()
        self.assertEqual([one["phase"] for one in self.server("postgres")["supervisors"]], ["idle"] * len(HOSTS))
        self.assertNotIn("postgres on volume postgres is", self.attempt("doctor").stdout)
        self.hexad("status", "--wait")
        self.wait_for("the metrics", lambda: all(
            'hexad_server_wanted{volume="postgres"} 0' in self.metrics(host) for host in HOSTS))
        self.hexad("volume", "retain", "postgres", "--retention", "2h")
        forked_at = self.json("clone", "postgres", "copy")["forked_at"]
        self.assertIn("is paused", self.hexad("postgres"))

        with concurrent.futures.ThreadPoolExecutor(len(HOSTS)) as clients:  # all hosts race for the volume
            list(clients.map(lambda host: query(self.at(host), "INSERT INTO t VALUES (2)"), HOSTS))
        self.assertEqual(query(self.at(HOSTS[2]), "SELECT count(*) FROM t WHERE n = 2"), len(HOSTS))
        self.assertIsNone(query(self.at(HOSTS[2]), "SELECT to_regrole('hexad_pool')"))
        self.wait_until_paused()
        self.hexad("backtrack", "postgres", "--to", forked_at)
        self.assertEqual(query(self.at(HOSTS[1]), "SELECT count(*) FROM t WHERE n = 2"), 0)

    def check_a_lost_host_ends_its_sessions(self):
        with contextlib.closing(psycopg2.connect(self.at(HOSTS[0]))):
            active = self.active_host()
            other = next(host for host in HOSTS if host != active)
            with contextlib.closing(psycopg2.connect(self.at(other))) as remote:
                self.candidates[active, "postgres"].send_signal(signal.SIGSTOP)  # its sockets stay open
                try:
                    self.assertTrue(select.select([remote], [], [], PATIENCE_S)[0], "the session hangs")
                finally:
                    self.candidates[active, "postgres"].send_signal(signal.SIGCONT)
        self.wait_until_paused()

    def check_failover_behind_the_endpoint(self):
        with contextlib.closing(psycopg2.connect(self.at(HOSTS[0]))) as session:
            active = self.active_host()
            other = next(host for host in HOSTS if host != active)
            with contextlib.closing(psycopg2.connect(self.at(other))) as remote:
                session.close()
                remote.cursor().execute("SELECT pg_sleep(2)")  # another host's client prevents the pause
                self.assertEqual(query(self.at(active), "SELECT host(inet_client_addr())"), "127.0.0.2")
                self.hexad("postgres", "--pause-after", "2s")
                remote.cursor().execute("SELECT 1")  # that restarted nothing
                os.kill(first_child(self.candidates[active, "postgres"].pid), signal.SIGKILL)  # the mount
                for host in (other, active):
                    self.assertEqual(query(self.at(host), "SELECT 1"), 1)
        with contextlib.closing(psycopg2.connect(self.at(HOSTS[0]))):
            active = self.active_host()
            self.candidates[active, "postgres"].kill()
            self.candidates[active, "postgres"].wait()
        self.assertEqual(query(self.at(next(host for host in HOSTS if host != active)), "SELECT 1"), 1)

    def check_other_engines(self):
        for host in HOSTS[1:]:
            self.start_candidate(host, "redis")
            self.start_candidate(host, "mariadb")
        password, authority = (self.directory / "password").read_text().strip(), self.directory / "ca.crt"
        self.hexad("redis", "--pause-after", "1s")
        self.assertIn("remote clients look local",
                      self.hexad("redis", "--", "--enable-debug-command", "local", code=FAILED))
        self.hexad("mariadb", "--pause-after", "1s")
        for host in HOSTS[1:]:
            self.assertEqual(run("env", f"REDISCLI_AUTH={password}", "redis-cli", "--tls", "--cacert",
                                 authority, "-h", host, "-p", "7379", "ping"), "PONG")
            self.assertEqual(run(
                "env", f"MYSQL_PWD={password}", "mariadb", "--no-defaults", f"--ssl-ca={authority}", "-uroot",
                f"-h{host}", "-P7306", "-Ne", "SELECT current_user(), @@max_connect_errors").split(),
                ["root@%", "4294967295"])

    def test_every_host_leads_to_the_server(self):
        self.hexad("up")
        self.assertIn("on 3 hosts", self.hexad("postgres", "--replicas", "4", code=USAGE))
        self.assertIn("any host takes clients", self.hexad("postgres", "--pool"))
        self.check_pool_logins()
        self.check_pool_hides_a_backtrack()
        self.check_pool_hides_a_switchover()
        if LONG:
            self.check_pool_hides_the_restart_of_a_candidate()
            self.check_a_killed_backtrack_ends_its_hold()
        self.check_pause()
        self.check_own_access_rules()
        if LONG:
            self.check_a_lost_host_ends_its_sessions()
            self.check_failover_behind_the_endpoint()
            self.check_other_engines()


if __name__ == "__main__":
    main(private_network=True)
