"""The active host checks and reloads options, and standbys get them too (docs/guides/host-servers.md)."""
import os
import signal
from typing import Any

from harness import main
from hosted import HOSTS, HostedTest
from options_test import OptionCases
from printed_clients import answers, ask


class Hosts(OptionCases, HostedTest):
    engine = "postgres"

    def check_a_standby_has_reloaded_options(self, served: Any) -> None:
        self.hexad("postgres", "--", "-c", "work_mem=7MB")
        active = self.server("postgres")["address"].rpartition(":")[0]
        os.kill(self.candidates[active, "postgres"].pid, signal.SIGTERM)
        self.candidates[active, "postgres"].wait()
        self.wait_for("another host", lambda: answers(served, "SELECT 1"))
        self.wait_for("the option", lambda: ask(served, "SHOW work_mem") == "7MB")

    def test_each_engine(self) -> None:
        self.hexad("up")
        self.check_a_standby_has_reloaded_options(self.check_postgres())
        for engine, check in ("redis", self.check_redis), ("mariadb", self.check_mariadb):
            self.start_candidate(HOSTS[0], engine)
            check()


if __name__ == "__main__":
    main(private_network=True)
