"""Reads the real systemd unit files."""
import pathlib
import shlex

UNITS = pathlib.Path(__file__).resolve().parents[2] / "cluster-scripts/deploy/systemd"


class UnitFile:
    """With the instance name filled in, and the environment files below `root`."""

    def __init__(self, name: str, root: pathlib.Path) -> None:
        template, at, instance = name.removesuffix(".service").partition("@")
        text = (UNITS / f"{template}{at}.service").read_text().replace("\\\n", " ").replace("%i", instance)
        lines = [line.split("=", 1) for line in text.splitlines() if "=" in line and not line.startswith("#")]
        assignments = [word for key, value in lines if key == "Environment" for word in shlex.split(value)]
        for file in (value for key, value in lines if key == "EnvironmentFile"):
            path = root / file.lstrip("-/")
            if path.exists() or not file.startswith("-"):
                assignments += [" ".join(shlex.split(line, comments=True)) for line in path.read_text().splitlines()]
        self.settings = dict(lines)
        self.variables = dict(assignment.split("=", 1) for assignment in assignments if assignment)

    def command(self) -> list[str]:
        """As in systemd, $NAME becomes any number of words, and ${NAME} stays within its word."""
        words = []
        for word in shlex.split(self.settings["ExecStart"]):
            if word.startswith("$") and word[1:].isidentifier():
                words += shlex.split(self.variables.get(word[1:], ""))
            else:
                words.append(word.replace("${", "{").format_map(self.variables))
        return words
