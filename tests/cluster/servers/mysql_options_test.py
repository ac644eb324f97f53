"""MySQL's reloads, and its passwords after a reset. It needs programs that are not installed."""
from harness import main
from harness.engines import install_or_skip, programs
from logins_test import admits
from options_test import OptionCases
from printed_clients import ask


class MysqlOptionsTest(OptionCases):
    def test_reload_and_reset(self) -> None:
        self.start()
        tools = programs("mysql-8")
        served = self.json("mysql", "--bin", tools) | {"bin": tools}
        ask(served, "SET GLOBAL max_error_count = 7; SET PERSIST max_connections = 55")
        self.check_refusal("mysql", "max-conections", "--max-conections=33")
        self.hexad("mysql", "--", "--max-connections=33")
        self.assertEqual(ask(served, "SELECT @@max_error_count, @@max_connections").split(), ["7", "33"])
        self.assertIn(self.json("mysql", "--show")["version"], ask(served, "SELECT VERSION()"))

        branch = self.json("clone", "mysql", "pr", "--serve") | {"bin": tools}
        ask(branch, "ALTER USER root@localhost IDENTIFIED BY 'own'")
        self.hexad("clone", "mysql", "pr", "--reset")
        self.assertEqual([admits(branch), admits(branch, "own")], [False, True])
        self.hexad("restart", "mysql")
        self.assertEqual(ask(served, "SELECT @@max_connections"), "33")


if __name__ == "__main__":
    install_or_skip("mysql-8")
    main()
