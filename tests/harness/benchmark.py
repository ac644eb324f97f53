"""The command line of a script in bench/."""
import argparse
import math
import os
import pathlib
import sys
from collections.abc import Callable

BUILT = pathlib.Path(__file__).resolve().parents[2] / "build/bin"


def programs(text: str) -> pathlib.Path:
    if not os.access(f"{text}/hexad", os.X_OK):
        raise argparse.ArgumentTypeError(f"there is no hexad in {text}; run cluster-scripts/build")
    return pathlib.Path(text).absolute()


def between(least: int = 1, most: float = math.inf) -> Callable[[str], int]:
    def integer(text: str) -> int:
        if not least <= int(text) <= most:
            raise argparse.ArgumentTypeError(f"must be at least {least}" if int(text) < least else
                                             f"must be at most {most}")
        return int(text)
    return integer


class Parser(argparse.ArgumentParser):
    def __init__(self, description: str, with_programs: bool = True) -> None:
        super().__init__(description=description, formatter_class=argparse.RawDescriptionHelpFormatter)
        if with_programs:
            self.add_argument("--programs", type=programs, default=os.environ.get("HEXAD_BIN", str(BUILT)),
                              metavar="DIR", help="directory of hexad (default: $HEXAD_BIN, or build/bin)")

    def add_number(self, flag: str, default: int, help: str = "", least: int = 1, most: float = math.inf) -> None:
        self.add_argument(flag, type=between(least, most), default=default, metavar="N",
                          help=f"{help} (default: {default})")


def verdict(value: float, target: int, unit: str) -> str:
    return f"target {target} {unit} {'met' if value < target else 'MISSED'}"


def run_benchmark(main: Callable[[], None]) -> None:
    """A failed command or an interrupt ends it without a traceback."""
    try:
        main()
    except AssertionError as failed_command:
        sys.exit(f"bench/{pathlib.Path(sys.argv[0]).name}: {failed_command}")
    except KeyboardInterrupt:
        sys.exit(130)
