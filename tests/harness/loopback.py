"""A base class for clusters on hosts. Loopback addresses are the hosts, and directories their file systems."""
import json
import os
import pathlib
import sys
import tempfile
from typing import Any

from harness.fake_systemd import Unit
from harness.servers import SupervisedTest

# Every host uses the same ports, so concurrent runs need different addresses, or main(private_network=True).
OWN_ADDRESSES = [f"127.{64 + os.getpid() // 250 % 128}.{os.getpid() % 250}.{host}" for host in range(1, 5)]


class LoopbackTest(SupervisedTest):
    def setUp(self) -> None:
        self.program = pathlib.Path(sys.argv[1]).absolute()
        self.scratch = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="hexad-")))
        self.directory = self.scratch / "prod"
        self.units: dict[tuple[str, str], Unit] = {}

    def command(self, *words: object) -> list[str]:
        return [str(word) for word in (self.program, "--dir", self.directory, *words)]

    def json(self, *words: object) -> Any:
        """Accepts any exit code."""
        return json.loads(self.attempt(*words, "--json").stdout)

    def join(self, *hosts: str, options: tuple[str, ...] = ()) -> None:
        """Installs each host's bundle, and starts those of its units that were not started before."""
        for host in hosts:
            joined = self.hexad("join", self.directory / f"{host}.tar", "--root", self.scratch / host, "--json",
                                *options)
            for name in json.loads(joined)["units"]:
                if (host, name) not in self.units:
                    self.start_unit(host, name)

    def start_unit(self, host: str, name: str) -> Unit:
        unit = self.units[host, name] = Unit(name, self.scratch / host, self.program.parent)
        self.addCleanup(unit.kill)
        return unit
