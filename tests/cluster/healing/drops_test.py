"""A drop is finished on the nodes that missed it, and blocks no repair."""
import json

import harness


class Drops(harness.ClusterTest):
    def test_a_sync_fails_after_a_forced_drop(self):
        self.start()
        files = self.scratch / "files"
        files.mkdir()
        self.hexad("volume", "create", "v")
        self.hexad("mount", "v", files)
        self.hexad("volume", "drop", "v", "--force")
        write = self.start_child(["dd", "if=/dev/urandom", f"of={files}/f", "count=1", "conv=fsync", "status=none"])
        self.wait_for("the write to end", lambda: write.poll() is not None)
        self.assertNotEqual(write.returncode, 0)

    def test_a_volume_dropped_during_an_outage_is_removed_from_the_returning_zone(self):
        self.start()
        self.hexad("volume", "create", "old")
        self.wait_until_healthy()
        self.hexad("kill", "az:c")
        self.hexad("volume", "drop", "old", "--force")
        self.hexad("kill", "compute")  # so that nothing finishes the drop yet
        self.hexad("restart", "az:c")
        self.assertEqual([drop["nodes"] for drop in self.status()["pending_drops"]], [["n5", "n6"]])
        self.hexad("up")
        self.wait_for("the drop to finish", lambda: not self.status()["pending_drops"])
        for node in ("n1", "n2", "n3"):
            self.hexad("wipe", node)
        self.wait_for("no findings", lambda: json.loads(self.attempt("doctor", "--json").stdout)["findings"] == [])


if __name__ == "__main__":
    harness.main(private_mounts=True)
