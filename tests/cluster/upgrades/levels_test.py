"""Rolling upgrades of a local cluster to the pretended next release of tests/release, and back."""
import json
import shutil
import subprocess

from harness import REFUSED, ClusterTest, check, main

NODES = [f"n{n}" for n in range(1, 7)]


class Levels(ClusterTest):
    def setUp(self):
        self.start()
        self.old = self.cluster.hexad
        self.new = self.old.parents[1] / "tests/next-release/hexad"
        self.version = self.json("status")["version"]
        self.addCleanup(self.use, self.old)
        self.sql("create table t(a int)")
        self.rows = 0

    def use(self, release):
        """Later subcommands, and the processes that they start, are of this release."""
        self.cluster.hexad = release

    def restart(self, *processes):
        for process in processes:
            self.hexad("kill", process)
            self.hexad("restart", process)
            self.hexad("status", "--wait", "--timeout", "100s")
            self.commit()

    def commit(self):
        self.rows += 1
        self.sql(f"insert into t values ({self.rows})")

    def levels(self):
        return [node["level"] for node in self.json("upgrade")["nodes"]]

    def restart_all_into_new_release(self):
        self.hexad("down")
        self.use(self.new)
        self.hexad("up")

    def node_command(self, release, node):
        return ["setpriv", "--pdeathsig", "KILL", f"{release}-storage-node", "--id", node, "--data", self.data(node),
                "--topology", self.directory / "topology.toml"]

    def assert_node_exits(self, release, node, level):
        result = check(*self.node_command(release, node), code=1)
        self.assertRegex(result.stdout + result.stderr, f"is at level {level}, and Hexad .*install the newer release")

    def test_upgrade_rollback_and_finish(self):
        self.assertEqual(self.levels(), [4] * 6, "a new cluster")
        self.assertIn("Nothing to finish", self.hexad("upgrade", "--finish"))
        self.use(self.new)
        self.restart("n1", "compute")
        self.assertIn(f"n2 runs Hexad {self.version}", self.hexad("upgrade", "--finish", code=REFUSED))
        self.assertRegex(self.hexad("upgrade"), r"(?s)node n1 +99.0.0 +4 +5\n.*can be installed again")
        self.use(self.old)
        self.restart("n1", "compute")

        self.use(self.new)
        self.restart(*NODES)
        self.assertRegex(self.hexad("upgrade", "--finish", code=REFUSED),
                         f"compute on .* runs Hexad {self.version}")
        self.restart("compute")
        self.wait_for("the old compute's streams to close", lambda: not any(
            caller["max_level"] == 4 and caller["connected"] for caller in self.json("upgrade")["callers"]))
        self.hexad("kill", "n4")
        self.assertIn("n4 is down", self.hexad("upgrade", "--finish", code=REFUSED))
        self.hexad("restart", "n4")
        self.use(self.old)
        self.assertIn(f"this command runs Hexad {self.version}",
                      self.hexad("upgrade", "--finish", code=REFUSED))
        self.use(self.new)
        self.assertEqual(self.levels(), [4] * 6)
        self.assertIn("is at level 5 now", self.hexad("upgrade", "--finish"))
        self.assertEqual(self.levels(), [5] * 6)
        self.assertEqual(self.json("upgrade", "--finish")["state"], "current")
        self.commit()

        self.use(self.old)
        self.assertIn(f"Hexad 99.0.0 at level 5, the caller is Hexad {self.version} (levels 3 and 4)",
                      self.hexad("upgrade"))
        self.use(self.new)
        self.hexad("kill", "n1")
        self.assert_node_exits(self.old, "n1", level=5)
        # An empty directory does not tell the old release that it is too old. Its peers do.
        shutil.rmtree(self.data("n1"))
        self.assert_node_exits(self.old, "n1", level=5)
        self.hexad("restart", "n1")
        self.hexad("status", "--wait", "--timeout", "100s")
        self.assertEqual(self.levels(), [5] * 6)
        self.assertEqual(self.column("select a from t order by a"), list(range(1, self.rows + 1)))

    def test_an_old_client_holds_up_the_finish_and_a_wiped_node_learns_the_level(self):
        self.restart_all_into_new_release()
        bench = self.start_child(
            ["setpriv", "--pdeathsig", "KILL", self.old, "--dir", self.directory, "bench", "write", "--seconds", "600",
             "--rate", "20"], stdout=subprocess.DEVNULL)
        self.wait_for("the bench to connect", lambda: any(
            caller["kind"] == "client" and caller["connected"] for caller in self.json("upgrade")["callers"]))
        refusal = json.loads(self.attempt("upgrade", "--finish", "--json").stdout)
        self.assertEqual(refusal["blockers"],
                         [f"client on 127.0.0.1 runs Hexad {self.version}, which does not speak level 5"])
        bench.terminate()
        bench.wait()
        self.wait_for("the nodes to see its streams close", lambda: not any(
            caller["kind"] == "client" and caller["connected"] for caller in self.json("upgrade")["callers"]))
        self.hexad("upgrade", "--finish")

        self.hexad("wipe", "n2")
        self.wait_for("n2 to learn the level", lambda: self.levels() == [5] * 6)


if __name__ == "__main__":
    main()
