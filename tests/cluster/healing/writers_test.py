"""Writers use the cluster's present nodes, not those from when they opened the volume."""
import harness

GROW = "insert into t values (randomblob(100000))"


class Writers(harness.ClusterTest):
    def setUp(self):
        self.start()
        self.hexad("volume", "create", "small", "--pages-per-pg", 16)
        self.sql("create table t(b bytea)", "small")

    def test_growth_avoids_drained_nodes(self):
        for spare in ("n7", "n8"):
            self.hexad("node", "add", spare, "--az", "c")
        for node in ("n5", "n6"):
            self.hexad("node", "drain", node)
            self.hexad("kill", node)
        self.hexad("kill", "n1", "--force")
        self.sql(GROW, "small")

    def test_volumes_outlive_all_founders(self):
        self.sql("create table t(a int); insert into t values (7)")
        self.hexad("clone", "main", "closed")
        self.hexad("pause", "compute")
        for number, zone in enumerate("aabbcc", 7):
            self.hexad("node", "add", f"n{number}", "--az", zone)
        for step in ("drain", "remove"):
            for number in range(1, 7):
                self.hexad("node", step, f"n{number}")
        self.hexad("resume", "compute")
        self.wait_for("the writer to find the new members",
                      lambda: self.attempt("sql", "small", "-c", "insert into t values ('')").returncode == 0)

        # The name and the manifest of `closed` list only removed nodes.
        self.hexad("kill", "az:a", "--force")
        self.sql(GROW, "small")
        self.hexad("volume", "create", "new")
        self.sql("create table t(a int)", "new")
        self.hexad("clone", "closed", "copy")
        self.assertEqual(self.column("select a from t", "copy"), [7])
        self.hexad("kill", "n9", "--force")
        self.hexad("restart", "compute")
        self.assertEqual(self.column("select a from t", "closed"), [7])


if __name__ == "__main__":
    harness.main()
