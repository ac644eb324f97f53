"""Mounts report their state and metrics, even if the launcher did not start them."""
import os
import re
import socket
import subprocess

import harness
from harness.metrics import scrape


class Reports(harness.ClusterTest):
    def serve(self, volume):
        """Returns the address of the server's metrics."""
        self.hexad("redis", volume)
        address = self.wait_for("the metrics", lambda: (self.cluster.volume(volume) or {}).get("writer_metrics"))
        self.assertIn(f'volume="{volume}"', scrape(address))
        return address

    def test_a_server_keeps_its_metrics_port_until_it_is_taken(self):
        self.start()
        first = self.serve("one")
        self.hexad("redis", "one", "--stop")
        second = self.serve("two")
        self.assertNotEqual(second, first)
        self.hexad("kill", "two")
        self.assertEqual(self.serve("two"), second)
        with socket.create_server(("127.0.0.1", int(first.rpartition(":")[2]))):
            self.assertNotIn(self.serve("one"), (first, second))

    def test_df_soon_reports_the_space_that_the_last_mount_did_not_free(self):
        self.start()
        self.hexad("volume", "create", "files", "--page-size", 8192)
        # The file is still open when the command ends.
        self.hexad("run", "files", "--", "sh", "-c", "head -c 8M /dev/urandom >f; exec 3<f; rm f; sleep 60 <&3 &")
        # Sooner than the housekeeping, which tidies every ten seconds.
        self.hexad("run", "files", "--", "timeout", "8", "sh", "-c",
                   "until [ $(df --output=used . | tail -n 1) -lt 1024 ]; do sleep 0.1; done")

    def test_status_clone_and_recover_ask_the_mount(self):
        self.start()
        self.hexad("volume", "create", "files", "--page-size", 8192)
        root = self.scratch / "files"
        root.mkdir()
        topology = self.scratch / "topology.toml"  # a copy, so that the launcher does not adopt the process
        topology.write_text((self.directory / "topology.toml").read_text())
        self.start_child(
            [self.cluster.hexad.with_name("hexad-mount"), "--topology", topology, "--volume", "files", "--dir", root])
        self.wait_for("the mount", lambda: os.path.ismount(root))
        self.addCleanup(subprocess.run, ["umount", "--lazy", root], check=True)

        (root / "unsynced").write_text("in the clone")
        self.hexad("clone", "files", "copy")
        self.assertIn("in the clone", self.hexad("run", "copy", "--", "cat", "unsynced"))

        volume = self.cluster.volume("files")
        self.assertEqual((volume["writer"], volume["writer_pid"]), ("files", None))
        self.assertEqual(volume["mounted_at"], str(root.resolve()))
        self.assertTrue(any(segment["last_ack_us"] for segment in volume["pgs"][0]["segments"]))

        def counts_a_synced_write():  # a commit in the background, which nobody waits for, is not timed
            with open(root / "synced", "ab", buffering=0) as file:
                file.write(b"x")
                os.fsync(file.fileno())
            return re.search(r'hexad_compute_commit_seconds_count\{volume="files"\} [1-9]',
                             scrape(volume["writer_metrics"]))
        self.wait_for("a timed commit", counts_a_synced_write)

        self.lose_disks("n1", "n2", "n3", "n4")
        planned = {entry["name"]: entry for entry in self.json("recover", "--dry-run")["volumes"]}
        self.assertGreaterEqual(planned["files"]["writer_vdl"], volume["vdl"])


if __name__ == "__main__":
    harness.main(private_mounts=True)
