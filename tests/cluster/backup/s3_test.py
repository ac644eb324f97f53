#!/usr/bin/env python3
"""Backups to Ceph's radosgw: PostgreSQL's disaster, a store that is down or hangs, and interrupted restores."""
import signal

from backup_case import BackupCase, StallingProxy, radosgw
from disaster import DisasterCase, integers, values
from harness import PATIENCE_S, main
from harness.postgres import postgres_bin


class PostgresTest(DisasterCase):
    engine = "postgres"

    def conninfo(self, volume):
        return f"host=127.0.0.1 port={self.ports[volume]} user=postgres dbname=postgres"

    def query(self, volume, statement):
        return self.output_of("psql", "-XAtqw", self.conninfo(volume), "-c", statement)

    def write(self, ids):
        return self.run_program("psql", "-Xqw", self.conninfo("db"), "-c", values(ids))

    def read(self, volume):
        return integers(self.query(volume, "select v from t"))

    def check(self, volume):
        amcheck = postgres_bin() / "pg_amcheck"
        self.output_of(amcheck, "--install-missing", "--heapallindexed", self.conninfo(volume))
        # It must not write into the original's WAL archive, whatever its name.
        self.assertEqual([self.query(volume, "show " + name) for name in ("archive_mode", "max_connections")],
                         ["off", "150"])

    def test_postgres(self):
        self.use_s3(f"http://127.0.0.1:{S3_PORT}")
        self.serve("db", "--archive_mode=on", "--archive_command=true", "--max_connections=150")
        self.query("db", "create table t(v int primary key)")
        self.assertEqual(self.query("db", "show archive_mode"), "on")
        self.survive_disaster()


class StoreFaultsTest(BackupCase):
    def test_store_faults(self):
        self.proxy = StallingProxy(S3_PORT)
        self.addCleanup(self.proxy.close)
        self.use_s3(self.proxy.endpoint)
        self.insert(0)
        self.check_start_fails()
        self.back_up()
        self.check_hanging_store()
        self.hexad("backup", "stop", "main")
        self.check_interrupted_restore(signal.SIGKILL, rb"GET \S+/pages/")
        output = self.check_interrupted_restore(signal.SIGINT, rb"GET \S+/log/\w+-\S+[0-9a-f] ")
        self.assertIn("The same command resumes", output)
        self.assertEqual(self.restored_rows("copy"), list(range(21)))

    def check_start_fails(self):
        closed = f"http://127.0.0.1:{self.reserve_port()}"
        self.assertIn("store is up", self.hexad("backup", "start", "main", self.url, "--endpoint", closed, code=1))
        wrong = self.run_program("env", "AWS_SECRET_ACCESS_KEY=wrong",
                                 *self.command("backup", "start", "main", self.url))
        self.assertEqual(wrong.returncode, 1)
        self.assertIn("SignatureDoesNotMatch", wrong.stderr)
        self.assertIn("no running backup", self.hexad("backup", "stop", "main", code=1))
        self.assertFalse(self.key.exists())

    def check_hanging_store(self):
        self.proxy.stall(rb"PUT ")
        self.insert(1)
        self.assertTrue(self.proxy.stalled.wait(PATIENCE_S))
        for value in range(2, 21):
            self.insert(value)
        self.assertIn("gap", self.wait_for_doctor(1))
        self.proxy.release()
        self.wait_for_doctor(0)
        self.hexad("backup", "snapshot", "main", "caught-up")
        self.assertEqual(len(self.series()[0]["ranges"]), 1)

    def check_interrupted_restore(self, signal_number, request):
        self.proxy.stall(request)
        restore = self.spawn("restore", self.url, "main", "--as", "copy")
        self.assertTrue(self.proxy.stalled.wait(PATIENCE_S))
        restore.send_signal(signal_number)
        output = restore.communicate(timeout=PATIENCE_S)[0]
        self.proxy.release()
        self.assertNotEqual(restore.returncode, 0)
        self.assert_cannot_open("copy")
        return output


if __name__ == "__main__":
    with radosgw() as S3_PORT:
        main()
