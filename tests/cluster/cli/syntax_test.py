"""One syntax for values in every subcommand, and the words that a newcomer types."""
import os
import subprocess

import harness
from harness import FAILED, USAGE, ClusterTest, check, run


class Syntax(ClusterTest):
    def test_values_and_first_words(self):
        self.start("--faults")
        hexad = self.cluster.hexad
        self.assertIn("backtrack", check(hexad, code=USAGE).stderr)
        for group, subcommand in (("volume", "retain"), ("node", "drain"), ("disk", "corrupt"), ("bench", "sweep"),
                                  ("backup", "rekey"), ("mirror", "promote")):
            self.assertIn(f"\n  {subcommand} ", check(hexad, group, code=USAGE).stderr)
            self.assertIn(subcommand, check(hexad, group, "--json", code=USAGE).stdout)
        self.assertEqual(run(hexad, "help", "volume", "drop"), run(hexad, "volume", "drop", "--help"))
        self.assertIn("did you mean down?", self.hexad("stop", code=USAGE))
        self.assertIn("hexad postgres --stop", self.hexad("postgres", "stop", code=USAGE))
        self.assertIn("hexad node add", self.hexad("up", "--nodes", "9", code=USAGE))
        self.assertIn("main", run(hexad, "volume", "list", env={**os.environ, "HEXAD_DIR": str(self.directory)}))

        self.assertIn("would retain 7d or 8 GiB",
                      self.hexad("volume", "retain", "main", "--retention", "1w", "--retention-log", "8G", "--dry-run"))
        self.assertIn("retains 1h or as much log as the disks can spare", self.hexad("volume", "retain", "main"))
        self.assertEqual(self.json("volume", "create", "big", "--page-size", "8KiB")["page_size"], 8192)
        self.assertIn("500 us", self.hexad("slow", "n1", "--disk", "0.5ms", "--dry-run"))
        self.assertEqual([process["name"] for process in self.json("kill", "n1, az:a", "--dry-run")["processes"]],
                         ["n1", "n2"])
        self.assertEqual([process["name"] for process in self.json("kill", "n1,", "--dry-run")["processes"]], ["n1"])
        self.hexad("kill", "n1,,n2", code=USAGE)
        self.assertEqual(len(self.hexad("logs", "n1", "-n", "1").splitlines()), 1)

        self.sql("create table t (n int); insert into t values (1)")
        lsn = self.cluster.volume()["vdl"]
        self.sql("insert into t values (2)")
        self.assertEqual(self.column("select n from t", f"main@{lsn}"), [1])
        self.assertEqual(self.json("clone", "main", "old", "--to", lsn, "--dry-run")["forked_at"], lsn)
        self.hexad("volume", "show", "old", code=FAILED)
        self.hexad("clone", "main", "big", "--dry-run", code=FAILED)
        self.hexad("clone", f"main@{lsn}", "old", "--at", "now", code=USAGE)
        self.hexad("clone", "main@", "old", code=USAGE)
        self.hexad("backtrack", f"main@{lsn}")
        self.assertEqual(self.column("select n from t"), [1])
        wide = [line for line in self.hexad("status").splitlines() if len(line) > 100 and "--dir" not in line]
        self.assertEqual(wide, [])

        self.hexad("down")
        up = self.start_child(self.command("up"), stdout=subprocess.PIPE)
        up.stdout.close()
        self.assertEqual(up.wait(harness.PATIENCE_S), 0)
        self.assertEqual(self.column("select n from t"), [1])


if __name__ == "__main__":
    harness.main()
