"""Fills a small tmpfs that all nodes share, and recovers as docs/guides/troubleshooting.md describes."""
import errno
import mmap
import os
import re
import shutil

from harness import LONG, REFUSED, attempt, main, run
from harness.metrics import scrape
from harness.servers import SupervisedTest

MIB = 1 << 20
RESERVE = 128 * MIB
NODES = 6


class SmallDiskTest(SupervisedTest):
    def start_on_tmpfs(self, mib, directory="data"):
        self.start()
        self.hexad("down")
        self.disk = self.directory / directory
        saved = self.disk.rename(self.scratch / "saved")
        self.mount_tmpfs(self.disk, f"{mib}m")
        shutil.copytree(saved, self.disk, dirs_exist_ok=True)
        self.hexad("up")

    def leave_free(self, size):
        """Takes the rest of the disk, as another program would."""
        with open(self.disk / "ballast", "ab") as ballast:
            os.posix_fallocate(ballast.fileno(), ballast.tell(), shutil.disk_usage(self.disk).free - size)

    def all_nodes_are(self, state):
        return {node["space"]["state"] for node in self.status()["nodes"]} == {state}

    def fill_until(self, what, free, condition):
        """Also takes what the nodes free meanwhile, such as a preallocated WAL."""
        def fill():
            if shutil.disk_usage(self.disk).free > free + 2 * MIB:
                self.leave_free(free)
            return condition()
        self.wait_for(what, fill)

    def fill_to(self, state, free):
        self.fill_until(f"space to be {state}", free, lambda: self.all_nodes_are(state))


class Files(SmallDiskTest):
    def check_that_a_memory_map_leaves_room_for_its_removal(self, path):
        size = shutil.disk_usage(self.disk).total // NODES
        with open(path, "w+b") as file:
            file.truncate(size)
            with mmap.mmap(file.fileno(), size) as mapped, self.assertRaises(OSError) as refused:
                mapped.write(os.urandom(size))
                mapped.flush()
        self.assertEqual(refused.exception.errno, errno.ENOSPC)
        path.unlink()
        self.wait_for("the map's space", lambda: self.cluster.volume("v")["space"]["total_bytes"] < 4 * MIB)

    def test_a_file_fills_the_disks_and_removing_it_frees_them(self):
        self.start_on_tmpfs(300)
        mount = self.scratch / "files"
        mount.mkdir()
        self.hexad("volume", "create", "v", "--page-size", 8192)
        self.hexad("mount", "v", mount)
        offered = shutil.disk_usage(mount).free
        self.assertLessEqual(offered, (300 * MIB - RESERVE) / NODES)
        with open(mount / "big", "wb", buffering=0) as big:
            with self.assertRaises(OSError) as refused:
                for _ in range(300 // NODES):
                    big.write(os.urandom(MIB))
            self.assertEqual(refused.exception.errno, errno.ENOSPC)
            self.assertAlmostEqual(big.tell(), offered, delta=offered / 8)
            os.fsync(big.fileno())

        self.fill_to("full", RESERVE * 7 // 16)
        self.assertIn("disk space is low on n1", self.hexad("status"))
        self.wait_for("a sweep", lambda: (self.cluster.volume("v")["space"]["live_bytes"] or 0) > offered / 4)
        self.assertIn("DROP FREES", self.hexad("volume", "list"))
        self.hexad("umount", "v")
        self.hexad("mount", "v", mount)
        with self.assertRaises(OSError) as refused:
            (mount / "small").touch()
        self.assertEqual(refused.exception.errno, errno.ENOSPC)
        (mount / "big").unlink()
        self.hexad("volume", "retain", "v", "--retention", "1s")
        self.wait_for("the file's space", lambda: shutil.disk_usage(self.disk).free > RESERVE * 2 // 3)
        (self.disk / "ballast").unlink()
        self.wait_for("df to recover", lambda: shutil.disk_usage(mount).free > offered * 3 / 4)
        (mount / "again").write_bytes(os.urandom(2 * MIB))
        self.check_that_a_memory_map_leaves_room_for_its_removal(mount / "mapped")
        self.assertIn("memory maps were lost", self.hexad("umount", "v", code=1))
        for node in range(1, NODES + 1):
            self.assertNotIn("the disk rejects writes", (self.directory / "logs" / f"n{node}.log").read_text())

        self.fill_to("disk full", RESERVE // 8)
        for volume in ("main", "v"):
            self.hexad("volume", "retain", volume, "--retention", "2s")
        self.assertIn("--purge", self.hexad("volume", "drop", "v", "--force", code=REFUSED))
        self.hexad("volume", "drop", "v", "--force", "--purge")
        self.wait_for("the volume's space", lambda: shutil.disk_usage(self.disk).free > RESERVE // 8 + NODES * MIB)


class OneSmallDisk(SmallDiskTest):
    def space(self):
        return self.cluster.volume("v")["space"]

    def test_a_node_that_its_own_data_has_filled_is_wiped_and_rebuilt(self):
        self.start_on_tmpfs(90, "data/n6")
        mount = self.scratch / "files"
        mount.mkdir()
        self.hexad("volume", "create", "v", "--page-size", 8192)
        self.hexad("mount", "v", mount)
        (mount / "kept").write_bytes(b"kept")
        with open(mount / "big", "wb") as big:
            big.write(os.urandom(70 * MIB))
            os.fsync(big)
        self.wait_for("advice", lambda: "hexad wipe n6" in self.hexad("status"))
        (mount / "big").unlink()
        self.hexad("volume", "retain", "v", "--retention", "1s")
        # The peers keep the log that n6 lacks. LIVE could still be from a sweep before the write.
        self.wait_for("the file to expire", lambda: self.space()["total_bytes"] < 40 * MIB)
        self.hexad("wipe", "n6")
        self.wait_for("the peers' log", lambda: self.space()["total_bytes"] < 4 * MIB)
        self.hexad("umount", "v")
        self.hexad("verify", "v")


class Postgres(SmallDiskTest):
    GROW = ("insert into {} select string_agg(sha512(random()::text::bytea), '') "
            "from generate_series(1, 16000) n group by n % 1000")  # 1 MB that does not compress

    def psql(self, statement):
        return attempt("psql", self.uri, "-XAt", "-v", "VERBOSITY=verbose", "-c", statement)

    def execute(self, *statements):
        for statement in statements:
            result = self.psql(statement)
            self.assertEqual(result.returncode, 0, f"{statement}: {result.stderr}")
        return result.stdout.strip()

    def received_bytes(self):
        page = scrape(self.node("n1")["metrics"])
        return float(re.search(r"^hexad_node_received_bytes_total\S* (\S+)", page, re.M)[1])

    def check_that_pgbench_levels_off(self):
        retained = 16 * MIB
        self.hexad("volume", "retain", "postgres", "--retention-log", f"{retained // MIB}MiB")
        run("pgbench", "-i", self.uri)
        # Blank fillers compress to almost no log.
        self.execute("alter table pgbench_accounts alter filler type bytea using sha512(aid::text::bytea)")
        for clone in ("one", "two"):
            self.hexad("clone", "postgres", clone)
        start = self.received_bytes()
        used = []
        while self.received_bytes() - start < 10 * retained:
            run("pgbench", "-n", "-b", "simple-update", "-c", "8", "-t", "100", self.uri)
            self.execute("checkpoint")
            used.append(shutil.disk_usage(self.disk).used // NODES)
        print("MiB per node:", [size // MIB for size in used])
        half = len(used) // 2
        self.assertLess(max(used[half:]), max(used[:half]) + 2 * retained)
        self.hexad("volume", "retain", "postgres", "--retention-log", "1GiB")

    def test_dropping_a_table_lets_writes_resume(self):
        self.start_on_tmpfs(2500 if LONG else 400)
        self.hexad("postgres")
        server = self.server("postgres")
        self.uri = f"postgresql://postgres@{server['address']}/postgres"
        if LONG:
            self.check_that_pgbench_levels_off()
            self.leave_free(4 * RESERVE)
        self.execute("create table big(b bytea)", "create table kept(b bytea)", self.GROW.format("kept"))
        while (result := self.psql(self.GROW.format("big"))).returncode == 0:
            pass
        self.assertIn("53100", result.stderr)
        self.execute("checkpoint")  # the rows were only in shared buffers and the WAL
        self.assertEqual(self.execute("select count(*) from kept"), "1000")
        self.assertEqual(self.server("postgres")["pid"], server["pid"])

        self.fill_until("a WAL write to fail", RESERVE * 15 // 32,
                        lambda: self.psql("select txid_current()").returncode != 0)
        self.hexad("postgres", "--stop")
        self.hexad("volume", "retain", "postgres", "--retention", "1s")
        self.hexad("postgres", "--use-reserve")
        self.execute("drop table big", "checkpoint")
        self.wait_for("the table's space", lambda: self.all_nodes_are("low") or self.all_nodes_are("ok"))
        self.execute("select pg_switch_wal()", "checkpoint")
        self.wait_for("space to be ok", lambda: self.all_nodes_are("ok"))
        self.hexad("postgres")
        self.wait_for("writes to resume", lambda: self.psql(self.GROW.format("kept")).returncode == 0)
        self.assertEqual(self.execute("select count(*) from kept"), "2000")


if __name__ == "__main__":
    main(private_mounts=True)
