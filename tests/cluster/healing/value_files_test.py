"""A node with missing, short or corrupt value files serves no wrong page, and repairs itself from its peers."""
import os
import shutil

import harness

DIGEST = "select md5(b) from t order by a"


class ValueFiles(harness.ClusterTest):
    def files(self, node):
        files = sorted(self.data(node).glob("values/*.val"))
        self.assertTrue(files)
        return files

    def test_damaged_files_are_repaired_without_an_operator(self):
        self.start()
        self.sql("create table t (a serial primary key, b bytea)")
        for _ in range(8):  # enough for n1, the first member, to coalesce
            self.sql("insert into t (b) select randomblob(100000) from generate_series(1, 20)")
        expected = self.hexad("sql", "main", "-c", DIGEST)
        self.wait_until_healthy()
        self.hexad("down")
        shutil.rmtree(self.data("n1") / "values")
        os.truncate(self.files("n4")[0], 10_000)
        with self.files("n6")[0].open("r+b") as file:
            byte = os.pread(file.fileno(), 1, 10_000)[0]
            os.pwrite(file.fileno(), bytes([byte ^ 1]), 10_000)
        self.hexad("up")
        self.assertEqual(self.hexad("sql", "main", "-c", DIGEST), expected)
        for node in "n1", "n4", "n6":
            log = self.directory / "logs" / f"{node}.log"
            self.wait_for(f"{node} to find the damage", lambda: "is damaged, short or missing" in log.read_text())
        self.wait_until_healthy()
        self.hexad("verify", "main")

        shutil.rmtree(self.data("n5") / "values")  # under a running node, with log that is not coalesced
        self.wait_for("n5 to store its data again",
                      lambda: sum(file.stat().st_size for file in self.data("n5").glob("values/*")) > 15_000_000)
        self.wait_until_healthy()
        self.hexad("verify", "main")


if __name__ == "__main__":
    harness.main()
