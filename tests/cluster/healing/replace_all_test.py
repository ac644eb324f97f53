"""All six founders are replaced under load, while volumes come and go during zone outages."""
import json
import shutil
import signal
import subprocess

from harness import PATIENCE_S, ClusterTest, main, run


class ReplaceAll(ClusterTest):
    def ack_log(self, volume):
        return self.scratch / f"{volume}.acks"

    def wait_for_commits(self, load):
        log = self.ack_log("load")
        before = log.stat().st_size
        self.wait_for("further commits", lambda: load.poll() is not None or log.stat().st_size > before)
        self.assertIsNone(load.poll(), "the load has stopped")

    def change_volumes(self, step, rows):
        """Creates and clones a volume. Of the previous pair it drops the parent or the clone, in turn."""
        parent, clone = f"parent{step}", f"clone{step}"
        self.hexad("volume", "create", parent)
        self.sql(f"create table t(a int); insert into t values ({step})", parent)
        self.hexad("clone", parent, clone)
        self.sql("insert into t values (100)", clone)
        self.sql(f"insert into t values ({step})")
        rows.update({parent: [step], clone: [step, 100], "main": rows["main"] + [step]})
        if step > 1:
            dropped = f"parent{step - 1}" if step % 2 else f"clone{step - 1}"
            self.hexad("volume", "drop", dropped, "--force")
            del rows[dropped]

    def test_every_commit_outlives_the_founders_a_zone_and_a_node(self):
        self.start()
        self.sql("create table t(a int)")
        rows = {"main": []}
        self.ack_log("load").touch()
        options = "--volume", "load", "--seconds", 600, "--rate", 100, "--pages", 64, "--ack-log", self.ack_log("load")
        load = self.start_child(self.command("bench", "write", *options), stdout=subprocess.DEVNULL)
        self.wait_for_commits(load)
        for step, (zone, outage) in enumerate(zip("aabbcc", "bcacab"), 1):
            founder = f"n{step}"
            self.hexad("kill", f"az:{outage}")
            self.change_volumes(step, rows)
            if step == 1:
                shutil.copy(self.ack_log("load"), self.ack_log("early"))
                self.hexad("clone", "load", "early")
            self.wait_for_commits(load)
            self.hexad("up")
            self.hexad("node", "add", f"n{step + 6}", "--az", zone)
            self.wait_until_healthy()
            if step % 2:
                self.lose_disks(founder)
                self.hexad("replace", founder)
            else:
                self.hexad("node", "drain", founder)
            self.hexad("node", "remove", founder)
            self.wait_until_healthy()
        self.wait_for_commits(load)
        load.send_signal(signal.SIGINT)
        load.wait(PATIENCE_S)

        self.hexad("down")
        self.hexad("up")
        self.change_volumes(7, rows)
        self.wait_until_healthy()
        self.assertCountEqual([node["id"] for node in self.status()["nodes"]], [f"n{n}" for n in range(7, 13)])

        self.lose_disks("n7", "n8", "n9")
        self.assertCountEqual([volume["name"] for volume in self.status()["volumes"]], [*rows, "load", "early"])
        for volume, expected in rows.items():
            found = run(*self.command("sqlite", volume), input="select a from t order by a;")
            self.assertEqual([int(word) for word in found.split()], expected, volume)
        for volume in "load", "early":
            # It exits with 1, because it cannot compare the lost nodes' pages.
            report = json.loads(self.attempt("verify", volume, "--ack-log", self.ack_log(volume), "--json").stdout)
            self.assertGreater(report["acked"], 0, report)
            self.assertEqual((report["present"], report["pages_different"]), (report["acked"], 0), report)


if __name__ == "__main__":
    main()
