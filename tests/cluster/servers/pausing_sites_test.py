"""The cases of pausing_test for MySQL, and on hosts."""
from harness import main
from harness.engines import install_or_skip, programs
from hosted import HostedTest
from pausing_test import PausingTest
from printed_clients import ask


class Mysql(PausingTest):
    def test_mysql(self) -> None:
        self.start()
        served = {**self.serve("mysql", "--bin", programs("mysql-8")), "bin": programs("mysql-8")}
        ask(served, "SET PERSIST max_prepared_stmt_count = 99; SET SESSION sql_mode = ''")
        self.await_pause("mysql")
        ask(served, "SET @@GLOBAL.sql_mode = ''")
        self.await_objection("SET GLOBAL sql_mode")
        self.hexad("restart", "mysql")
        self.check_with_a_password(served)


class Hosts(HostedTest, PausingTest):
    engine = "mariadb"

    def test_mariadb(self) -> None:
        self.hexad("up")
        self.check_mysql_family(self.serve("mariadb", "--", "--event-scheduler=ON"))


if __name__ == "__main__":
    install_or_skip("mysql-8")
    main(private_network=True)
