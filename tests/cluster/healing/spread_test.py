"""`hexad node spread` moves existing segments to added nodes."""
import collections

import harness


class Spread(harness.ClusterTest):
    def segments(self):
        """Counts the segments of each node."""
        return collections.Counter(segment["node"] for volume in self.status()["volumes"]
                                   for pg in volume["pgs"] for segment in pg["segments"])

    def test_added_nodes_get_their_share(self):
        self.start()
        for volume in ("two", "three"):
            self.hexad("volume", "create", volume)
        volumes = ("main", "two", "three")
        for volume in volumes:
            self.sql("create table t(a int); insert into t values (1)", volume)
        self.assertEqual(self.json("node", "spread")["copy"]["pgs"], 0)
        self.assertIn("nothing to cancel", self.hexad("node", "spread", "--cancel", code=1))

        self.assertIn("node spread", self.hexad("node", "add", "n7", "--az", "c"))
        self.wait_for("the suggestion", lambda: "2 segments to move" in self.hexad("status"))
        plan = self.json("node", "spread", "--dry-run")
        self.assertEqual(plan["copy"]["pgs"], 2)
        self.assertEqual(plan["nodes"][-1], {"node": "n7", "az": "c", "segments": 0, "planned": 2})
        self.assertEqual(self.status()["spreading"]["state"], "off")

        self.hexad("hold", "n1", "--for", "1h")
        self.hexad("node", "spread", "--no-wait")
        waiting = {"state": "waiting", "segments_to_move": 2, "waits_for": "n1"}
        self.wait_for("the hold to pause it", lambda: self.status()["spreading"] == waiting)
        self.hexad("node", "spread", "--cancel")
        self.hexad("hold", "n1", "--cancel")
        self.assertEqual(self.status()["spreading"]["state"], "off")
        self.assertEqual(self.segments()["n7"], 0)

        self.assertTrue(self.json("node", "spread")["finished"])
        self.assertEqual(self.segments(), {"n1": 3, "n2": 3, "n3": 3, "n4": 3, "n5": 2, "n6": 2, "n7": 2})
        self.assertNotIn("Balance:", self.hexad("status"))

        # The compute finishes what the command leaves.
        self.hexad("node", "add", "n8", "--az", "a")
        self.hexad("node", "spread", "--no-wait")
        ended = {"state": "off", "segments_to_move": 0, "waits_for": None}
        self.wait_for("spreading to end", lambda: self.segments()["n8"] == 2 and self.status()["spreading"] == ended)

        self.wait_until_healthy()
        self.hexad("kill", "az:b", "--force")  # each write now needs the moved segments
        for volume in volumes:
            self.sql("insert into t values (2)", volume)
            self.assertEqual(self.column("select a from t order by a", volume), [1, 2])


if __name__ == "__main__":
    harness.main()
