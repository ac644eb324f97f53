#!/usr/bin/env python3
"""A volume's protection follows it to the other cluster (docs/guides/mirrors.md)."""
from harness import REFUSED, main
from regions import MirrorTest, Region


def is_protected(region: Region, volume: str = "shop") -> bool:
    return bool(region.cluster.volume(volume)["policy"]["protected"])


class ProtectionTest(MirrorTest):
    def test_a_switch_and_a_promotion_keep_it(self) -> None:
        east, west = self.sql_pair()
        self.assertFalse(is_protected(west))
        east.hexad("volume", "protect", "shop")
        west.wait_for("the mirror's protection", lambda: is_protected(west))
        west.hexad("volume", "unprotect", "shop")
        west.hexad("mirror", "switch", "shop")
        west.hexad("volume", "drop", "shop", "--force", code=REFUSED)

        west.hexad("down")
        east.hexad("mirror", "promote", "shop", "--force")
        self.assertTrue(is_protected(east))
        west.hexad("up")
        self.assertTrue(is_protected(west, west.follow("shop", east)["clone"]))

    def test_a_forced_start_does_not_replace_a_protected_primary(self) -> None:
        east, west = self.sql_pair()
        west.hexad("mirror", "stop", "shop")
        west.hexad("mirror", "promote", "shop", "--force")
        east.hexad("volume", "protect", "shop")
        self.assertIn("unprotect shop",
                      east.hexad("mirror", "start", "shop", "--from", west.directory, "--force", code=REFUSED))
        self.assertEqual(east.role("shop"), "primary")


if __name__ == "__main__":
    main()
