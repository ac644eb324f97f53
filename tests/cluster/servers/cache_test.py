#!/usr/bin/env python3
"""The cache file under PostgreSQL, the SQL endpoint and hexad bench read, with little memory."""
import contextlib
import os
import pathlib
import sys
import tempfile

from harness import check, main
from harness.metrics import scrape, sum_over_nodes
from harness.postgres import query
from harness.servers import SupervisedTest, port_of

ROWS = 24_000  # 24 MB
TABLE = f"""create table t with (fillfactor = 90, autovacuum_enabled = off) as
    select i, 0 as n, (select string_agg(md5(i || ' ' || j), '') from generate_series(1, 28) j) as text
    from generate_series(1, {ROWS}) i"""
WRONG_USAGE = 2


class CacheTest(SupervisedTest):
    def setUp(self):
        # Beside the programs, because /tmp may be a tmpfs.
        programs = pathlib.Path(sys.argv[1]).resolve().parent
        self.cache_dir = self.enterContext(tempfile.TemporaryDirectory(dir=programs.parent))
        self.start("--cache", "4MiB", "--cache-disk", "200MiB", "--cache-dir", self.cache_dir)

    def reads(self, volume):
        return self.cluster.volume(volume)["reads"]

    def cache_files(self, pid):
        files = []
        for descriptor in pathlib.Path(f"/proc/{pid}/fd").iterdir():
            with contextlib.suppress(FileNotFoundError):  # it was closed meanwhile
                if os.readlink(descriptor).startswith(self.cache_dir + "/"):
                    files.append(descriptor)
        return files

    def replica_command(self):
        pid = self.cluster.volume("postgres")["replicas"][0]["pid"]
        with contextlib.suppress(FileNotFoundError, ProcessLookupError):
            return pathlib.Path(f"/proc/{pid}/cmdline").read_text()
        return ""

    def test_overwrites_log_differences_and_survive_a_damaged_file(self):
        self.hexad("volume", "create", "files", "--page-size", "8192")
        folder = self.scratch / "files"
        folder.mkdir()
        self.hexad("mount", "files", folder)
        content = bytearray(os.urandom(64 << 20))
        file = self.enterContext(open(folder / "data", "w+b", buffering=0))
        file.write(content)
        os.fsync(file.fileno())

        def verify():
            os.posix_fadvise(file.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)
            self.assertTrue(os.pread(file.fileno(), len(content), 0) == content)

        def log_bytes():
            page = scrape(self.cluster.volume("files")["writer_metrics"])
            return next(float(line.split()[-1]) for line in page.splitlines() if "boxcar_bytes_sum" in line)

        def is_warm():
            before = self.reads("files")["from_nodes"]
            verify()
            return self.reads("files")["from_nodes"] == before

        self.wait_for("a pass that needs no node", is_warm)
        before, pages = log_bytes(), 1000
        for offset in range(0, pages * 8192, 8192):
            content[offset] ^= 1
            os.pwrite(file.fileno(), content[offset:offset + 8192], offset)
        os.fsync(file.fileno())
        self.assertLess((log_bytes() - before) / pages, 2000)
        verify()

        errors = self.reads("files")["cache_file"]["errors"]
        for part in self.cache_files(self.cluster.volume("files")["writer_pid"]):
            with open(part, "r+b") as damaged:
                damaged.write(bytes(min(part.stat().st_size, 1 << 20)))
        verify()
        self.assertGreater(self.reads("files")["cache_file"]["errors"], errors)
        self.assertRegex(self.hexad("status"), r"The cache file uses .* fell back to the nodes")

    def test_a_mount_of_the_past_caches_pages_that_have_changed_since(self):
        self.hexad("volume", "create", "files", "--page-size", "8192")
        now, past = self.scratch / "now", self.scratch / "past"
        now.mkdir()
        past.mkdir()
        self.hexad("mount", "files", now)
        content = os.urandom(48 << 20)
        (now / "data").write_bytes(content)
        self.hexad("umount", "files")
        lsn = self.cluster.volume("files")["vdl"]
        self.hexad("mount", "files", now)
        with open(now / "data", "r+b") as overwritten:
            overwritten.write(b"x" * len(content))
        self.hexad("umount", "files")
        self.hexad("mount", f"files@{lsn}", past)
        file = self.enterContext(open(past / "data", "rb", buffering=0))

        def is_warm():
            before = sum_over_nodes(self.directory, "hexad_node_sent_page_bytes_total")
            os.posix_fadvise(file.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)
            self.assertTrue(os.pread(file.fileno(), len(content), 0) == content)
            return sum_over_nodes(self.directory, "hexad_node_sent_page_bytes_total") == before

        self.assertFalse(is_warm())
        self.wait_for("a pass that needs no node", is_warm)

    def test_a_server_keeps_its_settings_and_runs_without_the_directory(self):
        self.assertIn("missing is not a directory", self.hexad("postgres", "--cache-dir", self.scratch / "missing"))
        port = port_of(self.server("postgres"))
        query(port, TABLE, "checkpoint")
        self.assertRegex(self.hexad("status"), "cache file cannot be used: cannot open .*missing: No such file")
        self.assertIn("volume postgres cannot use its cache file", self.hexad("doctor"))
        self.hexad("postgres", "--cache-dir", "auto", "--cache-disk", "8MiB")
        self.hexad("postgres", "--stop")
        self.hexad("postgres")
        self.assertEqual(query(port, "select count(*) from t"), ROWS)
        self.assertEqual(self.reads("postgres")["cache_file"]["limit_bytes"], 8 << 20)
        self.assertTrue(self.cache_files(self.server("postgres")["pid"]))
        self.hexad("postgres", "--replicas", "1")
        self.hexad("postgres", "--cache-disk", "0")
        self.assertIsNone(self.reads("postgres")["cache_file"])
        self.wait_for("the replica to get the new setting", lambda: "--cache-disk=0" in self.replica_command())
        for size in ("100", "-1GB", "many", "99999999999TiB"):
            self.assertIn("is not a size", self.hexad("postgres", f"--cache={size}", code=WRONG_USAGE))

    def test_sql_reads_no_undone_page_after_a_backtrack(self):
        self.sql(f"create table t as select 1 as n, repeat('x', 900) as text from generate_series(1, {ROWS})")
        lsn = self.cluster.volume("main")["vdl"]
        self.sql("update t set n = 2")
        self.assertEqual(self.column("select sum(n) from t"), [2 * ROWS])
        self.assertGreater(self.reads("main")["from_file"], 0)
        self.hexad("backtrack", "main", "--to", lsn)
        self.assertEqual(self.column("select sum(n) from t"), [ROWS])

    def test_a_node_refuses_too_little_memory(self):
        node = (f"{self.cluster.hexad}-storage-node", "--id", "n1", "--data", self.scratch / "unused",
                "--topology", self.directory / "topology.toml")
        for size in ("63MiB", "many", "2TiB"):
            self.assertIn("is not a size from 64MiB", check(*node, "--memory", size, code=WRONG_USAGE).stderr)

    def test_bench_read_counts_where_pages_came_from(self):
        report = self.scratch / "report.html"
        bench = ("bench", "read", "--pages", "4096", "--seconds", "1", "--writes", "1", "--html", report)
        phases = {(one["pattern"], one["caches"]): one for one in self.json(*bench)["phases"]}
        for pattern in ("sequential", "random"):
            self.assertGreater(phases[pattern, "cold"]["from_nodes"], 0)
            self.assertGreater(phases[pattern, "warm"]["from_file"], phases[pattern, "warm"]["from_nodes"])
        self.assertGreater(phases["random", "warm"]["writes"], 0)
        self.assertIn("each verified", report.read_text())
        self.assertNotIn("bench-read", self.hexad("volume", "list"))


if __name__ == "__main__":
    main()
