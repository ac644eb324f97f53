"""Branches (docs/guides/branches.md). host_features_test runs the same cases on hosts."""
import concurrent.futures
import subprocess

from harness import FAILED, REFUSED, USAGE, main
from harness.servers import SupervisedTest
from printed_clients import answers, ask, command

EMAILS = "SELECT string_agg(email, ' ' ORDER BY email) FROM users"


class BranchCases:
    def sql_file(self, text, encoding="utf-8"):
        path = self.scratch / "init.sql"
        path.write_bytes(text.encode(encoding))
        return path

    def branch(self, *words, parent="postgres"):
        served = self.json("clone", parent, *words, "--serve")
        self.assertNotIn("error", served)
        return served

    def volumes(self):
        return {volume["name"]: volume for volume in self.json("volume", "list")["volumes"]}

    def check_two_jobs_share_one_masked_branch(self):
        mask = self.sql_file("UPDATE users SET email = 'é' || length(email);\r\n", "utf-8-sig")
        words = "--branch", "it's/\"a\" $(name)/" + "x" * 300, "--if-missing", "--init-sql", mask
        with concurrent.futures.ThreadPoolExecutor() as pool:
            first, second = pool.map(lambda _: self.branch(*words), range(2))
        self.assertEqual({first["created"], second["created"]}, {True, False})
        self.assertEqual(first["name"], second["name"])
        self.assertEqual([ask(first, EMAILS), ask(second, "SHOW work_mem")], ["é5", "7MB"])
        self.assertTrue(first["pool"])
        return first if first["created"] else second

    def check_that_no_history_is_unmasked(self, branch):
        name, start = branch["name"], branch["forked_at"]
        self.assertEqual(ask(self.branch("early", "--at", start, parent=name), EMAILS), "é5")
        self.hexad("volume", "drop", "early", "--force")
        ask(branch, "DELETE FROM users")
        self.hexad("backtrack", name, "--to", start)
        self.assertEqual(ask(branch, EMAILS), "é5")
        ask(self.parent, "INSERT INTO users VALUES ('new@b.c')")
        self.hexad("clone", "postgres", name, "--reset")
        self.assertEqual(ask(branch, EMAILS), "é5 é7")

    def check_protection(self, branch):
        name = branch["name"]
        self.hexad("volume", "protect", name)
        for words in (("volume", "drop", name, "--force"), ("clone", "postgres", name, "--reset"),
                      ("backtrack", name, "--to", "now")):
            self.assertIn("is protected", self.hexad(*words, code=REFUSED))
        self.hexad("volume", "unprotect", name)
        self.hexad("volume", "drop", name, "--force")

    def check_bad_input(self):
        for flag in "--if-missing", "--reset":
            self.assertIn("not a clone", self.hexad("clone", "postgres", "main", flag, code=REFUSED))
        for text, encoding, cause in (("", "utf-8", "empty"), ("SELECT 1", "utf-16", "UTF-8"),
                                      ("-" * 50_001, "utf-8", "too large")):
            words = "clone", "postgres", "bad", "--init-sql", self.sql_file(text, encoding)
            self.assertIn(cause, self.hexad(*words, code=USAGE))
        self.assertNotIn("bad", self.volumes())
        for text, cause in ("UPDATE missing SET a = 1;", "missing"), ("BEGIN; DELETE FROM users;", "COMMIT"):
            words = "clone", "postgres", "bad", "--if-missing", "--serve", "--init-sql", self.sql_file(text)
            self.assertIn(cause, self.hexad(*words, code=FAILED))
        self.assertIn("--init-sql failed", self.hexad("postgres", "bad", code=FAILED))

    def check_expiry(self, dropped):
        used = self.branch("used")
        self.assertFalse(answers(dropped, "SELECT 1"))
        idle_client = self.start_child(command(used, "\\! echo; cat"), stdin=subprocess.PIPE, stdout=subprocess.PIPE)
        idle_client.stdout.readline()
        self.hexad("clone", "postgres", "mother")
        self.hexad("clone", "mother", "child")
        for name in "used", "mother":
            self.hexad("clone", "postgres", name, "--if-missing", "--expire", "2s")
        self.wait_for("a pause", lambda: self.server("used")["state"] == "paused")
        self.hexad("clone", "postgres", "unused", "--expire", "8s")
        self.wait_for("an expiry", lambda: "unused" not in self.volumes())
        self.assertLessEqual({"used", "mother"}, self.volumes().keys())
        self.assertIn("kept for child", self.hexad("volume", "list"))
        self.hexad("snapshot", "used", "keep")
        self.assertIn("kept for snapshot keep", self.hexad("volume", "list"))
        self.hexad("snapshot", "drop", "used", "keep")
        idle_client.communicate()
        self.hexad("volume", "drop", "child")
        self.wait_for("the others", lambda: not {"used", "mother"} & self.volumes().keys())
        self.wait_for("its port to close", lambda: not answers(used, "SELECT 1"))
        self.assertEqual(self.branch("used")["address"].rpartition(":")[2], used["address"].rpartition(":")[2])

    def test_a_branchs_life(self):
        self.hexad("postgres", "--pool", "--", "-c", "work_mem=7MB")
        self.parent = self.json("postgres")
        ask(self.parent, "CREATE TABLE users AS SELECT 'a@b.c' email")
        branch = self.check_two_jobs_share_one_masked_branch()
        self.check_that_no_history_is_unmasked(branch)
        self.check_protection(branch)
        self.check_bad_input()
        self.check_expiry(branch)
        self.assertEqual(ask(self.parent, EMAILS), "a@b.c new@b.c")
        self.hexad("volume", "drop", "bad")


class Local(BranchCases, SupervisedTest):
    poll_interval_s = 1

    def setUp(self):
        self.start()

    def test_a_branchs_life(self):
        super().test_a_branchs_life()
        self.wait_for("a healthy cluster", lambda: self.attempt("doctor").returncode == 0)

    def test_protection_holds_in_sql_and_a_backup_keeps_a_branch(self):
        self.sql("create table t (n int)")
        self.hexad("volume", "protect", "main")
        self.assertIn("is protected", self.hexad("sql", "-c", "select hexad_backtrack('now')", code=FAILED))
        self.hexad("redis")
        self.hexad("clone", "redis", "saved")
        self.hexad("backup", "start", "saved", self.scratch / "archive", "--key-file", self.scratch / "key")
        self.hexad("clone", "redis", "saved", "--reset", code=REFUSED)
        for name in "saved", "unsaved":
            self.hexad("clone", "redis", name, "--if-missing", "--expire", "1s")
        self.wait_for("an expiry", lambda: "unsaved" not in self.volumes())
        self.hexad("backup", "stop", "saved")
        self.hexad("down")
        self.hexad("up")
        self.wait_for("an expiry after a restart", lambda: "saved" not in self.volumes())

    def test_the_sql_survives_a_restore_and_runs_again_if_it_is_given_again(self):
        ask(self.json("postgres"), "CREATE TABLE users AS SELECT 'a' email")
        mask = "--init-sql", self.sql_file("UPDATE users SET email = email || '*'")
        archive, key = self.scratch / "archive", ("--key-file", self.scratch / "key")
        self.hexad("clone", "postgres", "staging", *mask)
        self.hexad("backup", "start", "staging", archive, *key)
        self.hexad("restore", archive, "staging", "--as", "back", *key)
        self.assertEqual(ask(self.json("postgres", "back"), EMAILS), "a*")
        self.assertEqual(ask(self.branch("pr", *mask, parent="back"), EMAILS), "a**")


if __name__ == "__main__":
    main()
