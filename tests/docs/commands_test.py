#!/usr/bin/env python3
"""commands_test.py HEXAD PAGE...: runs each page's ```sh blocks verbatim, in one shell in an empty directory.

Each line is a complete command and must succeed. If it ends in "# prints TEXT", one line of its output must be TEXT.
With HEXAD_LONG_BLOCKS set, it also runs the ```bash blocks, which take minutes.
"""
import contextlib
import os
import pathlib
import re
import subprocess
import sys
import tempfile

EXIT_SKIPPED = 77

# Output that varies too much for a "# prints" comment: (part of the command, pattern of its output).
OUTPUT_PATTERNS = [
    ("hexad kill az:b", r"n3 killed.*n4 killed"),
    ("hexad cut az:b", r"n3 <-> all outside az:b.*n4 <-> all outside az:b"),
    ("hexad disk corrupt", r"flipped 16 bits.*pages of volume bench are equal"),
    ("hexad clone", r"\b0 B copied"),
    ("hexad bench write", r"[1-9][\d,]* MTRs acknowledged, 0 failed, 0 unknown"),
    ("pgbench -c 4", r"\A(?!.*s, 0\.0 tps).*progress: .*number of failed transactions: 0 "),
    ("for w in 4 6", r"commit +\d.*commit at ack 6 +\d"),
]

# Runs outside the test's process tree and waits for its input to close, so it also cleans up after a killed test.
CLEANUP = """
exec 3<&0
(
  read -r _
  for file in "$1"/work/*/cluster.json "$1"/work/.hexad/cluster.json; do
    if [ -e "$file" ]; then
        "$0" down --wipe --ignore-protection --ignore-backup --ignore-mirror --dir "${file%/*}" >/dev/null
    fi
  done
  rm -rf "$1"
) <&3 &
"""


@contextlib.contextmanager
def scratch_directory(hexad):
    root = pathlib.Path(tempfile.mkdtemp(prefix="hexad-docs-"))
    (root / "work").mkdir()
    cleanup = subprocess.Popen(["sh", "-c", CLEANUP, hexad, root], stdin=subprocess.PIPE, stdout=subprocess.PIPE,
                               start_new_session=True)
    try:
        yield root
    finally:
        cleanup.communicate()


def commands_in(page):
    tag = "(?:ba)?sh" if os.environ.get("HEXAD_LONG_BLOCKS") else "sh"
    blocks = re.findall(rf"^```{tag}\n(.*?)^```$", page.read_text(encoding="utf-8"), re.M | re.S)
    return [line for block in blocks for line in block.splitlines() if line.strip()]


def run(hexad, commands):
    """Returns the shell's exit code, and each command's output up to the first failure."""
    script = "".join(f"{{ {command}\n}} >../{index:03}.out 2>&1\n" for index, command in enumerate(commands))
    environment = {name: value for name, value in os.environ.items() if not name.startswith(("PG", "HEXAD_DIR", "AWS"))}
    environment.update(AWS_EC2_METADATA_DISABLED="true", no_proxy="*")
    environment.update(PATH=f"{hexad.parent}:{os.environ['PATH']}", PSQLRC=os.devnull)
    with scratch_directory(hexad) as root:
        shell = subprocess.run(["bash", "-euo", "pipefail", "-c", script], cwd=root / "work", env=environment,
                               stdin=subprocess.DEVNULL, check=False)
        return shell.returncode, [file.read_text(encoding="utf-8") for file in sorted(root.glob("*.out"))]


def problems_in(page, hexad):
    commands = commands_in(page)
    if not commands:
        yield "no ```sh block"
    exit_code, outputs = run(hexad, commands)
    for command, output in zip(commands, outputs):
        print(f"$ {command}\n{output}", end="", flush=True)
        promised = command.partition("# prints ")[2]
        if promised and promised not in map(str.strip, output.splitlines()):
            yield f"`{command}` printed {output!r}"
        for part, pattern in OUTPUT_PATTERNS:
            if part in command and not re.search(pattern, output, re.S):
                yield f"the output of `{command}` does not match {pattern!r}"
    if exit_code != 0 or len(outputs) != len(commands):
        yield f"the shell exited with {exit_code} at command {len(outputs)} of {len(commands)}"


def main():
    if len(sys.argv) < 3:
        return __doc__
    if not os.access("/dev/fuse", os.R_OK | os.W_OK):
        print("skipped: the commands mount volumes, and /dev/fuse is not available")
        return EXIT_SKIPPED
    hexad = pathlib.Path(sys.argv[1]).resolve(strict=True)
    problems = [f"{page}: {problem}" for page in sys.argv[2:] for problem in problems_in(pathlib.Path(page), hexad)]
    return "\n".join(problems) or 0


if __name__ == "__main__":
    sys.exit(main())
