"""The shortest way through a mirror's life."""
from harness import REFUSED, main
from regions import MirrorTest


class SwitchTest(MirrorTest):
    def test_follow_switch_and_stop(self):
        east, west = self.sql_pair()
        self.assertEqual((east.role("shop"), west.role("shop")), ("primary", "mirror"))
        self.assertIn("mirror, takes no writes", west.hexad("status"))
        self.assertIn("mirror switch shop", west.hexad("backtrack", "shop", "--to", "now", code=REFUSED))
        self.assertIn("a switch loses nothing", west.hexad("mirror", "promote", "shop", code=REFUSED))

        east.sql("insert into t(n) values (2)", "shop")
        self.assertIn("west is the primary, and east follows it", west.hexad("mirror", "switch", "shop"))
        self.assertEqual((east.role("shop"), west.role("shop")), ("mirror", "primary"))
        west.sql("insert into t(n) values (3)", "shop")
        self.assertEqual(east.follow("shop", west)["copied_pages"], 0)

        east.hexad("mirror", "stop", "shop")
        west.hexad("mirror", "stop", "shop", code=1)  # it ended in both clusters
        west.sql("insert into t(n) values (4)", "shop")
        east.hexad("clone", "shop", "copy")
        self.assertEqual(east.column("select n from t order by n", "copy"), [1, 2, 3])


if __name__ == "__main__":
    main()
