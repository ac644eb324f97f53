"""Read replicas of PostgreSQL on three hosts."""
import concurrent.futures
import pathlib
import time

import psycopg2

from harness import main
from harness.postgres import ask_column, connect, query
from harness.servers import frozen
from hosted import HOSTS, HostedTest


def standby_mount_of(supervisor):
    """Unless it is paused too, it may take the volume, and nobody reports its server."""
    children = [int(pid) for task in pathlib.Path(f"/proc/{supervisor}/task").iterdir()
                for pid in (task / "children").read_text().split()]
    [mount] = [pid for pid in children if b"\0--standby\0" in pathlib.Path(f"/proc/{pid}/cmdline").read_bytes()]
    return mount


class HostReplicasTest(HostedTest):
    engine = "postgres"

    def at(self, host, port=7532):
        return (f"host={host} port={port} user=postgres dbname=postgres sslmode=verify-full "
                f"sslrootcert={self.directory}/ca.crt passfile={self.directory}/pgpass")

    def active_host(self):
        return self.wait_until_up("postgres")["address"].partition(":")[0]

    def write(self, statement):
        return query(self.at(self.active_host(), 7432), statement)

    def wait_for_replicas(self, count):
        """Returns their hosts and ports."""
        def settled():
            [volume] = (one for one in self.status()["volumes"] if one["name"] == "postgres")
            found = [one["address"].split(":") for one in volume["replicas"] if one["state"] == "streaming"]
            return len(found) == count and self.active_host() not in dict(found) and found
        return self.wait_for(f"{count} replicas on standbys", settled)

    def check_logins(self):
        for host in HOSTS:
            with connect(self.at(host)) as first, connect(self.at(host)) as second:
                self.assertEqual({ask_column(one, "SHOW cluster_name")[0][:-2] for one in (first, second)},
                                 {"hexad_replica_1", "hexad_replica_2"})
        for reason, options in (("authentication failed", {"password": "wrong"}),
                                ("no encryption", {"sslmode": "disable"}), ("rejects", {"user": "banned"})):
            self.assertRaisesRegex(psycopg2.OperationalError, reason, query, self.at(HOSTS[0]), "SELECT 1", **options)
        host, _ = self.wait_for_replicas(2)[0]
        self.assertRegex(self.metrics(host), r"hexad_server_replica_serving\{.*\} 1")

    def check_a_paused_host_serves_no_undone_row(self):
        host, port = self.wait_for_replicas(2)[0]
        before = self.write("SELECT clock_timestamp()::text")
        self.write("CREATE TABLE undone ()")
        find = "SELECT to_regclass('undone')"
        with connect(self.at(host, port)) as session, concurrent.futures.ThreadPoolExecutor() as client:
            self.wait_for("the replica", lambda: ask_column(session, find)[0])
            supervisor = self.candidates[host, "postgres"].pid
            with frozen(supervisor), frozen(standby_mount_of(supervisor)):
                self.hexad("backtrack", "postgres", "--to", before)
                late = client.submit(ask_column, session, find)
                time.sleep(0.5)  # so that the query waits in the socket when the host resumes
            self.assertRaises(psycopg2.Error, late.result)
        self.wait_for_replicas(2)
        self.assertEqual([query(self.at(one), find) for one in HOSTS], [None] * 3)

    def check_a_replica_moves(self):
        self.hexad("postgres", "--replicas", "1")
        [(host, _)] = self.wait_for_replicas(1)
        self.hexad("postgres", "--switch-to", host)
        [(lost, _)] = self.wait_for_replicas(1)
        self.candidates[lost, "postgres"].kill()
        self.wait_for("its successor", lambda: self.wait_for_replicas(1)[0][0] != lost)
        self.assertEqual(self.write("SELECT count(*) FROM pg_replication_slots"), 1)
        self.start_candidate(lost)

    def check_pool_and_pause(self):
        self.hexad("postgres", "--pool")
        self.assertTrue(query(self.at(self.active_host()), "SELECT pg_is_in_recovery()"))
        self.hexad("postgres", "--no-pool")
        [(host, _)] = self.wait_for_replicas(1)
        with connect(self.at(host)) as reader:
            self.hexad("postgres", "--pause-after", "3s")
            self.assertEqual(ask_column(reader, "SELECT pg_sleep(8)", "SELECT pg_is_in_recovery()"), [True])
        self.wait_for("a pause", lambda: self.server("postgres")["state"] == "paused")

    def test_replicas(self):
        self.hexad("up")
        self.assertRegex(self.hexad("postgres", "--replicas", "2", "--", "-c", "hexad.hba=host all banned all reject"),
                         "Readers: +psql .* port=7532")
        self.check_logins()
        self.check_a_paused_host_serves_no_undone_row()
        self.check_a_replica_moves()
        self.check_pool_and_pause()


if __name__ == "__main__":
    main(private_network=True)
