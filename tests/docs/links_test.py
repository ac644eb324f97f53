#!/usr/bin/env python3
"""Checks relative links and anchors in Markdown files, pages named in source files, sizes, and what is installed."""
import collections
import os
import pathlib
import re
import subprocess
import tempfile
import unittest
import urllib.parse

THIS_FILE = pathlib.Path(__file__).resolve()
ROOT = THIS_FILE.parents[2]
MAX_PAGE_BYTES = 20_000
MAX_MANUAL_BYTES = 400_000
INSTALL_SCRIPT = "cmake/install_manual.cmake"
# These tests use made-up page names as input.
EXEMPT = {THIS_FILE, ROOT / "tests/unit/source_rules_test.cc"}


def files_under(directory):
    """Leaves out build trees and clusters. It does not ask git, so it also works in a source archive."""
    for path in sorted(directory.iterdir()):
        if path.is_symlink() or os.path.ismount(path) or path.name in (".git", ".cache", "__pycache__"):
            continue
        if path.is_file():
            yield path
        elif path.is_dir() and path != ROOT / "build":
            if not any((path / marker).exists() for marker in ("CMakeCache.txt", "CACHEDIR.TAG", "cluster.json")):
                yield from files_under(path)


def prose_of(page):
    return re.sub(r"^ *```.*?^ *```", "", page.read_text(encoding="utf-8"), flags=re.M | re.S)


def anchors_in(page):
    """The anchors that GitHub generates for the page's headings."""
    seen = collections.Counter()
    for heading in re.findall(r"^#+ +(.*?) *$", prose_of(page), re.M):
        anchor = re.sub(r"\]\(.*?\)|[^\w -]", "", heading.lower()).replace(" ", "-")
        yield f"{anchor}-{seen[anchor]}" if seen[anchor] else anchor
        seen[anchor] += 1


def links_in(page):
    prose = re.sub(r"`[^`]*`", "", prose_of(page))
    links = re.findall(r"\]\(([^)\s]+)", prose) + re.findall(r"^\[[^\]]+\]: +(\S+)", prose, re.M)
    return [link for link in links if not urllib.parse.urlsplit(link).scheme]


def pages_named_in(source):
    text = source.read_text(encoding="utf-8", errors="replace")
    return re.findall(r"\bdocs/[\w/-]+\.(?:md|png|svg)(?:#[\w-]+)?", text)


def problems_under(root):
    for file in files_under(root):
        if file in EXEMPT:
            continue
        is_page = file.suffix == ".md"
        if is_page and file.stat().st_size > MAX_PAGE_BYTES:
            yield f"{file.relative_to(root)}: larger than {MAX_PAGE_BYTES} bytes"
        base, links = (file.parent, links_in(file)) if is_page else (root, pages_named_in(file))
        for link in links:
            path, _, anchor = urllib.parse.unquote(link).partition("#")
            target = base / path if path else file
            if not target.exists():
                yield f"{file.relative_to(root)}: no such file: {link}"
            elif anchor and target.suffix == ".md" and anchor not in anchors_in(target):
                yield f"{file.relative_to(root)}: no such heading: {link}"


class Links(unittest.TestCase):
    def test_the_repository_has_no_problems(self):
        self.assertIn(ROOT / "docs/guides/cluster.md", files_under(ROOT))
        problems = list(problems_under(ROOT))
        if problems:
            self.fail("\n" + "\n".join(problems))

    def test_each_kind_of_problem_is_found(self):
        files = {
            "README.md": "[a](docs/a.md#the-up-command-1) [two\nlines](gone.md) `[code](x)` [web](https://example.org)",
            "docs/a.md": "# The `up` command\n## The up command!\n```\n# comment\n```\n[b](big.md) [c](#comment)",
            "docs/big.md": "x" * (MAX_PAGE_BYTES + 1),
            "main.cc": "// See docs/a.md and docs/gone.md.",
        }
        with tempfile.TemporaryDirectory() as directory:
            root = pathlib.Path(directory)
            (root / "docs").mkdir()
            for name, text in files.items():
                (root / name).write_text(text)
            self.assertEqual(list(problems_under(root)), [
                "README.md: no such file: gone.md",
                "docs/a.md: no such heading: #comment",
                "docs/big.md: larger than 20000 bytes",
                "main.cc: no such file: docs/gone.md",
            ])

    def test_the_manual_is_within_its_budget(self):
        pages = [ROOT / "README.md", ROOT / "ARCHITECTURE.md", *(ROOT / "docs").rglob("*.md")]
        self.assertLessEqual(sum(page.stat().st_size for page in pages), MAX_MANUAL_BYTES)


class InstalledManual(unittest.TestCase):
    """Runs the manual's part of `cmake --install`, which needs no build."""

    def setUp(self):
        prefix = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        subprocess.run(["cmake", f"-DSOURCE={ROOT}", f"-DCMAKE_INSTALL_PREFIX={prefix}", "-P", INSTALL_SCRIPT],
                       cwd=ROOT, check=True, stdout=subprocess.DEVNULL)
        self.manual = prefix / "share/doc/hexad"

    def test_the_package_runs_the_script(self):
        self.assertIn(f"install(SCRIPT {INSTALL_SCRIPT})", (ROOT / "cmake/HexadInstall.cmake").read_text())

    def test_it_has_every_page_that_a_source_file_cites(self):
        sources = [file for file in files_under(ROOT) if file.suffix != ".md" and file not in EXEMPT]
        cited = {name.partition("#")[0] for source in sources for name in pages_named_in(source)}
        self.assertIn("docs/guides/troubleshooting.md", cited)
        wanted = cited | {"README.md", "ARCHITECTURE.md", "CHANGELOG.md", "CONTRIBUTING.md"}
        self.assertEqual(sorted(page for page in wanted if not (self.manual / page).is_file()), [])

    def test_its_links_work(self):
        self.assertEqual(list(problems_under(self.manual)), [])


if __name__ == "__main__":
    unittest.main()
