"""A volume's DynamoDB backups and hot keys do not pass to the next volume of its name."""
import contextlib
from typing import Any

from clients import RawClient, table
from harness import REFUSED, main
from harness.case import ClusterTest


class ReusedNameTest(ClusterTest):
    def call(self, volume: str, operation: str, **request: Any) -> Any:
        with contextlib.closing(RawClient(self.json("dynamodb", volume)["url"])) as client:
            return client.call(operation, **request)

    def test_backups_survive_a_reset_and_leave_the_name_with_a_drop(self) -> None:
        self.start()
        self.call("shop", "CreateTable", **table("users", id="S"))
        self.hexad("clone", "shop", "pr")
        item = {"id": {"S": "private"}}
        self.call("pr", "PutItem", TableName="users", Item=item)
        self.call("pr", "CreateBackup", TableName="users", BackupName="nightly")
        self.hexad("clone", "shop", "pr", "--reset")
        self.assertEqual(len(self.call("pr", "ListBackups")["BackupSummaries"]), 1)
        self.call("pr", "PutItem", TableName="users", Item=item)
        self.assertIn("private", self.hexad("dynamodb", "top", "--volume", "pr"))

        backup, = (one["name"] for one in self.json("volume", "list")["volumes"] if "backup" in one["name"])
        self.assertIn(backup, self.hexad("volume", "drop", "pr", "--force"))
        self.assertEqual(self.call("pr", "ListBackups")["BackupSummaries"], [])
        self.assertNotIn("private", self.hexad("dynamodb", "top", "--volume", "pr"))
        self.hexad("clone", backup, "found")
        self.assertEqual(self.call("found", "Scan", TableName="users")["Items"], [item])
        self.hexad("volume", "drop", backup)

    def test_an_undrop_lists_the_backups_again(self) -> None:
        self.start()
        self.call("shop", "CreateTable", **table("users", id="S"))
        self.call("shop", "CreateBackup", TableName="users", BackupName="nightly")
        self.hexad("volume", "create", "rows", "--page-size", "8KiB")
        self.sql("CREATE TABLE t (n int)", "rows")
        self.assertIn("holds DynamoDB tables", self.hexad("clone", "rows", "shop", "--replace", code=REFUSED))
        for dropped, name in ("shop", "shop"), ("shop", "earlier"):
            self.hexad("volume", "drop", dropped, "--force")
            self.hexad("volume", "undrop", dropped, "--as", name)
            backup, = self.call(name, "ListBackups")["BackupSummaries"]
            self.assertEqual(backup["BackupName"], "nightly")
        self.call("earlier", "RestoreTableFromBackup", TargetTableName="again", BackupArn=backup["BackupArn"])
        self.assertEqual(self.call("shop", "ListBackups")["BackupSummaries"], [])


if __name__ == "__main__":
    main()
