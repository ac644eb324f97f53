"""Clones and restores of DynamoDB's tables: whether their TTL runs, and how they expire."""
import time

from harness import main
from harness.case import now
from notation import TablesTest, item

TTL = {"TimeToLiveSpecification": {"Enabled": True, "AttributeName": "t"}}


class Branches(TablesTest):
    def use(self, volume):
        self.client = self.connect(self.url.replace("shop", volume))

    def has_ttl(self):
        return self.call("DescribeTimeToLive")["TimeToLiveDescription"]["TimeToLiveStatus"] != "DISABLED"

    def test_a_copy_of_the_past_starts_with_ttl_off(self):
        self.create("sessions")
        self.call("UpdateTimeToLive", **TTL)
        session = item(p="a", t=int(time.time()) + 4)
        self.call("PutItem", Item=session)
        moment, archive, key = now(), self.scratch / "archive", ("--key-file", self.scratch / "key")
        self.hexad("backup", "start", "shop", archive, *key)
        self.wait_for("the expiry", lambda: not self.get(p="a"))
        self.hexad("clone", "shop", "present")
        self.hexad("clone", "shop", "past", "--at", moment)
        self.hexad("clone", "past", "grandchild")
        self.hexad("restore", archive, "shop", "--as", "restored", *key)
        for volume in "present", "restored", "grandchild", "past":
            self.use(volume)
            self.assertEqual(self.has_ttl(), volume == "present", volume)
        self.use("shop")
        self.put(p="witness", t=int(time.time()))
        self.wait_for("a round of the jobs", lambda: not self.get(p="witness"))
        self.use("past")
        self.assertEqual(self.get(p="a"), session)
        self.call("UpdateTimeToLive", **TTL)
        self.hexad("restart", "compute")
        self.hexad("clone", "past", "later")
        for volume in "past", "later":
            self.use(volume)
            self.wait_for("the expiry", lambda: not self.get(p="a"))

    def test_a_branch_expires_once_nobody_uses_it(self):
        self.create("orders")
        for name in "used", "unused":
            self.hexad("clone", "shop", name, "--expire", "6s")
        self.hexad("clone", "shop", "kept")
        self.use("used")

        def names_after_a_request():
            self.put(p="a")
            return {volume["name"] for volume in self.json("volume", "list")["volumes"]}
        self.wait_for("the expiry", lambda: "unused" not in names_after_a_request())
        self.assertLessEqual({"shop", "used", "kept"}, names_after_a_request())
        self.hexad("restart", "compute")
        self.use("used")
        self.assertEqual(self.get(p="a"), item(p="a"))

    def test_a_branch_that_no_longer_expires_stays_open(self):
        self.create("orders")
        expiring = "clone", "shop", "kept", "--expire", "1h"
        self.assertNotIn("pause", self.hexad(*expiring, "--dry-run"))
        self.hexad(*expiring)
        self.hexad("clone", "shop", "kept", "--if-missing", "--expire", "never")

        def writer():
            return next(volume["writer"] for volume in self.status()["volumes"] if volume["name"] == "kept")
        self.assertEqual(writer(), "compute")
        self.hexad("restart", "compute")
        self.assertEqual(writer(), "compute")


if __name__ == "__main__":
    main()
