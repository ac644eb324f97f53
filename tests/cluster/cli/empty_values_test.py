"""No option or positional of any program takes an empty value. The options are found by walking the help."""
import json
import pathlib
import re
import sys
import tempfile
import unittest

import harness
from harness import USAGE, attempt, check, run

EMPTY = "the value is empty"
# Words for another program. The first word of `hexad run` is that program's name, and is checked.
PASSED_ON = {("postgres", "OPTIONS"), ("mariadb", "OPTIONS"), ("redis", "OPTIONS"), ("mysql", "OPTIONS"),
             ("chaos", "SERVER_OPTIONS"), ("hexad-mount", "COMMAND"), ("bisect", "COMMAND")}


def program(name="hexad"):
    return pathlib.Path(sys.argv[1]).absolute().with_name(name)


def parse_help(text):
    """Returns the subcommands, the positionals, and for each option whether it takes a value."""
    subcommands, positionals, options, section = [], [], {}, ""
    for line in text.splitlines():
        if line.endswith(":") and not line.startswith(" "):
            section = line
        elif option := re.match(r"  (?:-\w,)?(--[\w-]+)\S*( (?!Needs:|Excludes:)[A-Z])?", line):
            options[option[1]] = option[2] is not None
        elif word := re.match(r"  (\w[\w-]*)", line):
            (positionals if section == "Positionals:" else subcommands).append(word[1])
    return subcommands, positionals, options


class EmptyValuesTest(unittest.TestCase):
    def setUp(self):
        self.scratch = self.enterContext(tempfile.TemporaryDirectory(prefix="hexad-"))
        self.checked = set()

    def assert_refused(self, name, *words):
        # Values are checked before --help is obeyed. If the check is missing, --help keeps the command from running.
        result = attempt(*words, "--help", cwd=self.scratch)
        self.assertEqual(result.returncode, USAGE, words)
        self.assertRegex(result.stderr, f"{name}: {EMPTY}", words)

    def walk(self, executable, *path):
        subcommands, positionals, options = parse_help(run(executable, *path, "--help"))
        command = path[-1] if path else executable.name
        for option in (name for name, takes_value in options.items() if takes_value):
            self.assert_refused(option, executable, *path, option, "")
            self.checked.add((command, option))
        for before, name in enumerate(positionals):
            if (command, name) not in PASSED_ON:
                filler = ["reader" if earlier == "ROLE" else "1" for earlier in positionals[:before]]
                self.assert_refused(name, executable, *path, *filler, "")
                self.checked.add((command, name))
        for subcommand in subcommands:
            self.walk(executable, *path, subcommand)

    def test_every_value_of_hexad(self):
        self.walk(program())
        self.assertLessEqual({("hexad", "--dir"), ("clone", "--at"), ("postgres", "VOLUME"), ("write", "--ack-log"),
                              ("sql", "--command"), ("serve", "--tls"), ("run", "COMMAND"), ("up", "--nodes")},
                             self.checked)

    def test_every_value_of_the_other_programs(self):
        for name in ("hexad-mount", "hexad-compute", "hexad-storage-node"):
            self.walk(program(name))
            self.assertIn((name, "--tls"), self.checked)

    def test_nothing_after_an_equals_sign(self):
        """The next word must not become the value, and a flag must not count as given."""
        for words in (("clone", "main", "--at=", "1", "dev"), ("down", "--wipe="), ("--dir=", "lab", "status")):
            error = json.loads(check(program(), *words, "--json", code=USAGE, cwd=self.scratch).stdout)["error"]
            self.assertIn(EMPTY, error["what"])

    def test_the_next_option_is_no_value(self):
        """That is what an unset variable without quotes leaves."""
        for words in (("up", "--dir", "--faults"), ("down", "--dir", "--wipe"),
                      ("bench", "write", "--html", "--dir=lab")):
            said = check(program(), *words, code=USAGE, cwd=self.scratch).stderr
            self.assertIn(f"{words[-2]}: the value is missing before {words[-1]}", said)
        self.assertEqual(list(pathlib.Path(self.scratch).iterdir()), [])

    def test_words_for_another_program_may_be_empty(self):
        for words in (("redis", "--", "--save", ""), ("run", "files", "--", "echo", "", "--dir=")):
            said = attempt(program(), *words, cwd=self.scratch).stderr
            self.assertIn("no cluster", said)


if __name__ == "__main__":
    harness.main()
