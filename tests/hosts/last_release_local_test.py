#!/usr/bin/python3
"""This build takes over a local cluster that the last release started.

HEXAD_OTHER names that release's `hexad`. `cluster-scripts/test last-release` builds it, and runs this."""
import os
import pathlib
import signal
import sys

from harness import REFUSED, check, main
from harness.servers import SupervisedTest, port_of

NEW, OLD = pathlib.Path(sys.argv[1]).absolute(), pathlib.Path(os.environ["HEXAD_OTHER"]).absolute()


class LastRelease(SupervisedTest):
    def increment(self):
        return int(check("redis-cli", "-p", port_of(self.server("db")), "incr", "count").stdout)

    def test_a_new_supervisor_adopts_the_server_of_an_old_one(self):
        self.start()
        self.addCleanup(setattr, self.cluster, "hexad", NEW)
        self.hexad("down", "--wipe")
        self.cluster.hexad = OLD
        self.hexad("up")
        self.hexad("redis", "db")
        self.assertEqual(self.increment(), 1)
        old = self.server("db")

        self.cluster.hexad = NEW
        for command in (("up", "--allow-users", "none"), ("redis", "other", "--pause-after", "2s")):
            self.assertIn("admit every user", self.hexad(*command, code=REFUSED))
        (killed,) = [one["pid"] for one in old["supervisors"]]
        restarter = int(check("ps", "-o", "ppid=", "-p", str(killed)).stdout)  # it would start the old program again
        for pid in (restarter, killed):
            os.kill(pid, signal.SIGKILL)
        self.hexad("up")
        adopted = self.wait_for_new_supervisors("db", old, [killed])
        self.assertEqual(adopted["pid"], old["pid"])
        self.assertEqual(pathlib.Path(f"/proc/{adopted['supervisors'][0]['pid']}/exe").resolve(), NEW.resolve())
        self.assertEqual(self.increment(), 2)

        os.kill(old["pid"], signal.SIGKILL)
        self.wait_for_restart("db", old)
        self.assertEqual(self.increment(), 3)

        self.hexad("down")
        self.cluster.hexad = OLD
        self.hexad("up")
        self.wait_until_up("db")
        self.assertEqual(self.increment(), 4)


if __name__ == "__main__":
    main()
