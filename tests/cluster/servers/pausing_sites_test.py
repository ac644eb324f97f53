"""The cases of pausing_test for MySQL, and on hosts."""
import os
import pwd

from harness import main, run
from harness.engines import install_or_skip, programs
from hosted import HOSTS, HostedTest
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
        if os.geteuid() == 0:
            self.check_that_the_server_takes_its_files_from_nobody()
        self.check_mysql_family(self.serve("mariadb", "--", "--event-scheduler=ON"))

    def test_expiry(self) -> None:
        self.hexad("up")
        self.start_managers()
        self.spawn(HOSTS[0], "hexad", "writer", "runner", "--name", HOSTS[0], "--state-dir", self.scratch / "runner")
        self.check_that_a_branch_expires_despite_its_objection()

    def check_that_the_server_takes_its_files_from_nobody(self) -> None:
        """Release 0.3.0 ran it as nobody if its package had created no user."""
        def on_volume(*words: str) -> str:
            self.hexad("mariadb", "--stop")
            (self.scratch / "mounted").mkdir(exist_ok=True)
            return run(self.program.with_name("hexad-mount"), "--topology", self.etc(HOSTS[0]) / "topology.toml",
                       "--tls", self.etc(HOSTS[0]) / "writer", "--volume", "mariadb", "--dir", self.scratch / "mounted",
                       "--", *words)

        on_volume("chown", "-hR", "nobody:nogroup", "mariadb/data")
        ask(self.json("mariadb"), "CREATE TABLE mysql.written (n int)")
        own = "mysql" if "mysql" in {user.pw_name for user in pwd.getpwall()} else "hexad-server"
        self.assertEqual(set(on_volume("find", "mariadb/data", "-printf", "%u\\n").split()), {own})


if __name__ == "__main__":
    install_or_skip("mysql-8")
    main(private_network=True)
