#!/usr/bin/env python3
"""A consumer of PostgreSQL's logical decoding misses no row across failovers (docs/guides/backup.md)."""
import re

from backup_case import BackupCase
from disaster import DisasterCase, integers, values
from harness import main


class ChangeStreamTest(DisasterCase):
    engine = "postgres"

    def start(self):
        BackupCase.start(self, "--standbys", "1")

    def psql(self, statement):
        return self.run_program("psql", "-XAtqw", "-h", "127.0.0.1", "-p", self.ports["db"], "-U", "postgres", "-c",
                                statement)

    def query(self, statement):
        return self.wait_for(statement, lambda: (result := self.psql(statement)).returncode == 0 and result).stdout

    def write(self, ids):
        return self.psql(values(ids))

    def consume(self):
        """Acknowledges changes only after it has kept them."""
        changes = self.query("select lsn, data from pg_logical_slot_peek_changes('stream', null, null)")
        self.consumed.update(map(int, re.findall(r"INSERT: v\[integer\]:(\d+)", changes)))
        if changes:
            last_commit = changes.splitlines()[-1].partition("|")[0]
            self.query(f"select pg_replication_slot_advance('stream', '{last_commit}')")

    def active_candidate(self):
        server = self.cluster.volume("db")["server"]
        return server["state"] == "up" and next(one["candidate"] for one in server["supervisors"] if one["active"])

    def test_failover(self):
        self.consumed = set()
        self.serve("db", "--wal_level=logical")
        self.query("create table t(v int primary key)")
        self.query("select pg_create_logical_replication_slot('stream', 'test_decoding')")
        with self.load():
            self.consume()
        before = self.active_candidate()
        with self.load():
            self.hexad("kill", "az:a")
            self.wait_for("a failover", lambda: self.active_candidate() not in (False, before))
        self.assertLess(self.consumed, set(self.acknowledged))
        self.consume()
        self.assertEqual(sorted(self.consumed), integers(self.query("select v from t")))
        self.assertLessEqual(set(self.acknowledged), self.consumed)


if __name__ == "__main__":
    main()
