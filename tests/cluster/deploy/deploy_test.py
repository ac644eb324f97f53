#!/usr/bin/env python3
"""deploy_test.py HEXAD: init, join and up with loopback addresses as hosts, then the life of that cluster.

tests/hosts covers the same with systemd, the package and database servers.
"""
import json
import shutil
import sys
import time
import unittest

from harness import PATIENCE_S, REFUSED, attempt
from harness.loopback import OWN_ADDRESSES, LoopbackTest

H1, H2, H3, H4 = OWN_ADDRESSES


class DeployTest(LoopbackTest):
    def power_off(self, host):
        for (own, _), unit in self.units.items():
            if own == host:
                unit.kill()

    def await_findings(self, accept):
        deadline = time.monotonic() + PATIENCE_S
        while True:
            problems = [finding for finding in self.json("doctor")["findings"] if finding["severity"] == "problem"]
            text = "\n".join(" | ".join(finding[part] for part in ("what", "why", "next")) for finding in problems)
            if accept(text):
                return text
            self.assertLess(time.monotonic(), deadline, text)
            time.sleep(0.5)

    def await_output(self, words, expected):
        """Repeats a command for as long as it is refused for another reason."""
        deadline = time.monotonic() + PATIENCE_S
        while True:
            result = self.attempt(*words)
            text = result.stdout + result.stderr
            if expected in text:
                return text
            self.assertEqual(result.returncode, REFUSED, text)
            self.assertLess(time.monotonic(), deadline, text)
            time.sleep(0.5)

    def test_lifecycle(self):
        """A cluster is formed and used, loses a host, and moves those nodes to another."""
        self.hexad("init", "--hosts", f"{H1},{H2},{H3}")
        unformed = shutil.copytree(self.directory, self.scratch / "copy")
        self.join(H1, H2, H3)
        self.assertIn("cluster formed: 6 nodes in 3 zones", self.hexad("up"))
        self.assertNotIn("cluster formed", self.hexad("up"))
        self.assertNotRegex(self.hexad("status"), r"pid 0|hexad (kill|sql)|Connect")

        acks = self.scratch / "acks.log"
        self.hexad("bench", "write", "--seconds", "1", "--rate", "50", "--ack-log", acks)
        self.assertIn("has a writer", self.hexad("bench", "write", "--volume", "main", code=REFUSED))
        self.hexad("page", "main", "0", "--write", "hello")
        self.hexad("clone", "main", "dev")
        self.assertIn("hello", self.hexad("page", "dev", "0", "--at", "now"))
        self.assertIn("is held until", self.hexad("hold", "n1", "--for", "1h"))
        self.hexad("hold", "n1", "--cancel")
        self.hexad("cert", "reader", "probe")
        client = self.directory / "clients/probe"
        self.hexad("status", "--wait", "--topology", client / "topology.toml", "--tls", client)
        self.assertIn(f"root@{H2} systemctl restart hexad-node@n3", self.hexad("restart", "n3", code=REFUSED))
        self.hexad("up", "--standbys", "1", code=REFUSED)

        # A copy of the directory that never saw the forming finds the same cluster.
        original, self.directory = self.directory, unformed
        self.assertIn("dev", [volume["name"] for volume in self.json("up")["volumes"]])
        self.directory = original

        self.power_off(H1)
        lost = ("n1", "n2", "compute1")
        found = self.await_findings(lambda text: all(f"{name} does not respond" in text for name in lost))
        self.assertRegex(found, f"{H1}:7401: .*refused.*root@{H1} journalctl -u hexad-node@n1")
        self.assertNotRegex(found, "hexad (logs|restart|wipe)")

        self.assertIn(f"(replaces {H1})", self.hexad("init", "--hosts", f"{H4},{H2},{H3}"))
        self.join(H4, H2)
        self.await_findings(lambda text: f"stale or unreadable on {H3} |" in text)
        self.join(H3)
        self.hexad("up")
        self.hexad("status", "--wait")
        self.await_findings(lambda text: not text)
        self.assertEqual([unit.starts for (_, name), unit in self.units.items() if "node" in name], [1] * 8)
        self.hexad("verify", "bench", "--ack-log", acks)

        # The replaced host boots again. Its repairer must not move the segments back.
        old = {name: self.start_unit(host, name) for host, name in list(self.units) if host == H1}
        self.wait_for("its repairer", lambda: "repairs are suspended" in old["hexad-compute"].log.read_text())
        for unit in old.values():
            unit.kill()
        self.hexad("status", "--wait")

        # Only the rebuilt copies can complete a quorum now.
        self.power_off(H2)
        self.hexad("up")
        self.hexad("page", "dev", "1", "--write", "moved")

    def test_three_copies(self):
        self.assertEqual(self.json("init", "--hosts", f"{H1},{H2},{H3}", "--quorum", "2/3")["quorum"], "2/3")
        self.assertEqual(self.json("init")["quorum"], "2/3", "a renewal keeps it")
        self.join(H1, H2, H3)
        self.hexad("up")
        self.assertIn("write quorum 2/3", self.hexad("volume", "create", "small"))
        self.assertIn("write quorum 4/6", self.hexad("volume", "create", "large", "--quorum", "4/6"))
        self.assertRegex(self.hexad("volume", "list"), r"main .* 2/3 ")
        self.await_findings(lambda text: not text)
        self.power_off(H3)
        self.hexad("page", "main", "0", "--write", "two of three")
        self.assertIn("two of three", self.hexad("page", "main", "0"))

    def test_rename(self):
        """All hosts get new addresses at once, and keep their data."""
        self.hexad("init", "--hosts", f"{H1},{H2},{H3}")
        self.join(H1, H2, H3)
        self.hexad("up")
        self.hexad("page", "main", "0", "--write", "hello")
        moves = {host: host + "0" for host in (H1, H2, H3)}
        for old, new in moves.items():
            self.power_off(old)
            (self.scratch / old).rename(self.scratch / new)
            (self.scratch / new / "etc/default/hexad").unlink()  # it has the old LISTEN_HOST
        self.hexad("init", "--rename", ",".join(map("=".join, moves.items())))
        self.join(*moves.values())
        self.hexad("status", "--wait")
        self.assertIn("hello", self.hexad("page", "main", "0", "--at", "now"))
        self.await_findings(lambda text: not text)

    def test_swap(self):
        """A host is added, and another drained and removed. Before that, the directory is lost and made anew."""
        self.hexad("init", "--hosts", f"{H1},{H2},{H3}")
        self.join(H1, H2, H3)
        self.hexad("up")
        self.hexad("page", "main", "0", "--write", "before")

        shutil.rmtree(self.directory)
        self.hexad("init", "--hosts", f"{H1},{H2},{H3}")
        self.assertIn("was not signed by", self.await_findings(lambda text: "n1 does not respond" in text))
        refusal = self.hexad("join", self.directory / f"{H1}.tar", "--root", self.scratch / H1, code=REFUSED)
        self.assertIn("another cluster", refusal)
        for host in (H1, H2, H3):
            self.power_off(host)
        self.units.clear()
        self.join(H1, H2, H3, options=("--force",))
        self.hexad("up")

        self.hexad("init", "--hosts", f"{H1},{H2},{H3},c={H4}")
        self.join(H1, H2, H3, H4)
        self.hexad("up")
        self.hexad("node", "remove", "n5", code=REFUSED)
        as_on_hosts = shutil.copytree(self.directory, self.scratch / "copy")
        for node in ("n5", "n6"):
            self.hexad("node", "drain", node)
            said = self.hexad("node", "remove", node)
            # The hosts still list it, and must not move the next node's segments to it.
            seen = json.loads(attempt(self.program, "--dir", as_on_hosts, "status", "--json").stdout)["nodes"]
            self.assertIn((node, True), [(one["id"], one["drained"]) for one in seen])
        self.assertIn(f"root@{H3} \"systemctl stop 'hexad-*'", said)
        self.power_off(H3)
        self.assertEqual([host["name"] for host in self.json("init")["hosts"]], [H1, H2, H4])
        self.join(H1, H2, H4)
        self.hexad("up")
        self.await_findings(lambda text: not text)
        self.wait_for("a zone to spare", lambda: self.status()["can_lose"]["write"]["azs"] == 1)
        self.assertIn("before", self.hexad("page", "main", "0"))

        # A new node would inherit a removed one's order with its name.
        for expected in ["n9", "n10"], ["n11", "n12"]:
            self.hexad("init", "--hosts", f"a={H1},b={H2},c={H4},c={H3}")
            self.assertEqual([node["id"] for node in self.status()["nodes"]][-2:], expected)
            for node in expected:
                self.hexad("node", "remove", node)

    def test_recover(self):
        """A lost quorum is recovered once the user has started the nodes and stopped the writers."""
        self.hexad("init", "--hosts", f"{H1},{H2},{H3}", "--insecure")
        self.join(H1, H2, H3)
        self.hexad("up")
        self.hexad("page", "main", "0", "--write", "before")
        self.hexad("status", "--wait")
        for host, node in ((H1, "n1"), (H1, "n2"), (H2, "n3")):
            self.units.pop((host, f"hexad-node@{node}")).kill()
            shutil.rmtree(self.scratch / host / "var/lib/hexad" / node)
        self.assertIn("no usable disk responds for n1, n2, n3", self.hexad("recover", "--yes", code=REFUSED))
        self.join(H1, H2)
        self.await_output(("recover", "--yes"), "systemctl disable --now hexad-compute")
        for host in (H1, H2, H3):
            self.units.pop((host, "hexad-compute")).kill()
        self.assertIn("nothing acknowledged is missing", self.await_output(("recover", "--yes"), "recovered;"))
        self.join(H1, H2, H3)
        self.hexad("up")
        self.assertIn("before", self.hexad("page", "main", "0"))
        self.hexad("page", "main", "0", "--write", "after")


if __name__ == "__main__":
    unittest.main(argv=sys.argv[:1] + sys.argv[2:])
