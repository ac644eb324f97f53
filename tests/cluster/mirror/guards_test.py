#!/usr/bin/env python3
"""A primary is not deleted while a mirror lacks its last commit (docs/guides/cluster.md, Deleting data)."""
from harness import REFUSED, main
from regions import MirrorTest


class GuardsTest(MirrorTest):
    def test_a_drop_waits_for_the_mirror(self) -> None:
        east, west = self.sql_pair()
        west.hexad("kill", "runner")
        east.sql("insert into t(n) values (2)", "shop")
        self.assertIn("in west lacks the last commits", east.hexad("volume", "drop", "shop", "--dry-run"))
        self.assertIn("--ignore-mirror", east.hexad("volume", "drop", "shop", "--force", code=REFUSED))
        east.sql("insert into t(n) values (3)", "shop")  # the refusal has not fenced the writer
        west.hexad("up")
        east.hexad("volume", "drop", "shop", "--force")
        self.assertEqual(west.rows("shop"), [1, 2, 3])

    def test_a_wipe_needs_the_mirror_or_its_own_flag(self) -> None:
        east, west = self.sql_pair()
        west.hexad("down")
        before = east.cluster.volume("shop")["vdl"]
        east.sql("insert into t(n) values (2)", "shop")
        east.hexad("backtrack", "shop", "--to", before)
        east.sql("insert into t(n) values (3)", "shop")
        self.assertIn("--ignore-mirror", east.hexad("down", "--wipe", "--ignore-backup", code=REFUSED))
        self.assertNotIn("refused", east.hexad("down", "--wipe", "--ignore-mirror", "--dry-run"))
        west.hexad("up")
        east.hexad("down", "--wipe")
        self.assertEqual(west.rows("shop"), [1, 3])
        west.hexad("down", "--wipe")  # a mirror does not wait for its primary


if __name__ == "__main__":
    main()
