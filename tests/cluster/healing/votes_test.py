"""A vote moves to the node that replaces its holder."""
import concurrent.futures

from harness import REFUSED, ClusterTest, main


class Votes(ClusterTest):
    def test_a_standby_takes_over_with_two_founders_left(self):
        self.start("--standbys", "1")
        self.sql("create table t(a int); insert into t values (1)")
        for founder, spare, zone in ("n1", "n7", "a"), ("n3", "n8", "b"):
            self.hexad("node", "add", spare, "--az", zone)
            self.hexad("kill", founder)
            self.hexad("replace", founder)
        self.wait_until_healthy()
        for target in "az:c", "compute":
            self.hexad("kill", target, "--force")
        self.wait_for("the standby", lambda: self.attempt("sql", "insert into t values (2)").returncode == 0)
        self.assertEqual(self.column("select distinct a from t order by a"), [1, 2])

    def test_votes_move_concurrently_in_a_cluster_without_volumes(self):
        self.start()
        self.hexad("kill", "compute", "--force")
        self.hexad("volume", "drop", "main", "--force")
        self.assertIn("n1 keeps its vote", self.hexad("node", "drain", "n1"))
        self.assertIn("node add", self.hexad("node", "remove", "n1", code=REFUSED))
        for spare, zone in ("n7", "a"), ("n8", "b"), ("n9", "c"):
            self.hexad("node", "add", spare, "--az", zone)
        self.hexad("kill", "n5")
        moves = ("node", "drain", "n1"), ("node", "drain", "n3"), ("replace", "n5")
        with concurrent.futures.ThreadPoolExecutor() as pool:
            list(pool.map(lambda words: self.hexad(*words), moves))
        for founder in "n1", "n3", "n5":
            self.hexad("node", "remove", founder)
        self.assertIn("belongs to AZ a", self.hexad("node", "add", "n1", "--az", "b", code=REFUSED))
        self.hexad("volume", "create", "later")
        self.wait_until_healthy()


if __name__ == "__main__":
    main()
