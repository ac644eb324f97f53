"""`hexad status --wait`, with a cluster directory and with only a cluster file."""
import json
import pathlib
import shutil
import sys
import tempfile

from harness import ClusterTest, attempt, main

WAIT = ["status", "--wait", "--timeout", "100s"]
CHECK_ONCE = ["status", "--wait", "--timeout", "0s"]


class Wait(ClusterTest):
    def probe(self, cluster_file, *words):
        """Runs where there is no cluster directory, like a Kubernetes probe."""
        with tempfile.TemporaryDirectory() as empty:
            return attempt(pathlib.Path(sys.argv[1]).absolute(), *words, "--topology", cluster_file, "--json",
                           cwd=empty)

    def start_node(self, cluster_file, name, data):
        return self.start_child(
            ["setpriv", "--pdeathsig", "KILL", f"{sys.argv[1]}-storage-node", "--id", name, "--data", data,
             "--topology", cluster_file, "--log-level", "error"])

    def test_waits_for_a_node_that_is_down_or_does_not_hear_the_writer(self):
        self.start("--faults")
        self.sql("create table t(a int)")
        self.assertIn("every segment has caught up", self.hexad(*WAIT))
        self.assertIn("no node n9", self.hexad(*WAIT, "--node", "n9", code=2))

        self.hexad("kill", "n3")
        self.sql("insert into t values (1)")
        self.assertIn("n3 is down", self.hexad(*CHECK_ONCE, code=1))
        self.assertIn("waiting: n3 is down", self.hexad("status", "--wait", "--timeout", "3s", code=1))
        self.hexad(*WAIT, "--node", "n4")

        self.hexad("cut", "n3", "compute")
        self.hexad("restart", "n3")
        self.wait_for("n3 to be reported",
                      lambda: "n3 does not hear its writer" in self.attempt(*CHECK_ONCE, "--node", "n3").stderr)
        self.hexad("heal")
        self.hexad(*WAIT)

    def test_a_probe_does_not_take_a_wiped_node_for_one_of_a_new_cluster(self):
        self.start()
        self.sql("create table t(a int)")
        cluster_file = self.directory / "topology.toml"
        self.hexad("kill", "compute")
        self.hexad("kill", "n3")
        error = json.loads(self.probe(cluster_file, *CHECK_ONCE, "--node", "n3").stdout)["error"]
        self.assertRegex(error["why"], r"n3 does not respond \(n3 at 127.0.0.1:")

        shutil.rmtree(self.data("n3"))
        node = self.start_node(cluster_file, "n3", self.scratch / "n3")
        self.wait_for("n3 to respond",
                      lambda: "n3 is empty" in self.probe(cluster_file, *CHECK_ONCE, "--node", "n3").stdout)
        self.assertEqual(self.probe(cluster_file, *CHECK_ONCE, "--node", "n3").returncode, 1)
        node.kill()
        node.wait()
        self.hexad("up")
        result = self.probe(cluster_file, *WAIT, "--node", "n3")
        self.assertEqual(json.loads(result.stdout), {"caught_up": True, "formed": True})
        self.assertEqual(self.node("n3")["state"], "up")
        self.assertFalse(self.node("n3")["abstains"])

    def test_a_fresh_node_passes_before_the_cluster_is_formed(self):
        scratch = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        cluster_file = scratch / "topology.toml"
        cluster_file.write_text("".join(
            f'[[node]]\nid = "n{n + 1}"\naz = "{"abc"[n // 2]}"\naddress = "127.0.0.1:{self.reserve_port()}"\n'
            for n in range(6)))
        self.start_node(cluster_file, "n1", scratch / "n1")
        result = self.probe(cluster_file, *WAIT, "--node", "n1")
        self.assertEqual(json.loads(result.stdout), {"caught_up": True, "formed": False})
        self.assertEqual(result.returncode, 0)
        self.assertEqual(self.probe(cluster_file, *CHECK_ONCE, "--node", "n2").returncode, 1)
        self.assertIn("no responding node belongs to a cluster", self.probe(cluster_file, *CHECK_ONCE).stdout)
        self.assertEqual(self.probe(scratch / "absent.toml", *CHECK_ONCE).returncode, 2)


if __name__ == "__main__":
    main()
