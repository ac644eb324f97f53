#!/usr/bin/env python3
"""cmake/cached_clang shares objects between checkouts, and never returns a stale one."""
import os
import pathlib
import subprocess
import tempfile
import unittest

LAUNCHER = pathlib.Path(__file__).resolve().parents[2] / "cmake" / "cached_clang"
CLANG = "clang++-22"


class CachedClang(unittest.TestCase):
    def setUp(self):
        self.directory = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.environment = {name: value for name, value in os.environ.items() if not name.startswith("CCACHE_")}
        self.environment.update(CCACHE_DIR=str(self.directory / "cache"), CCACHE_NOHASHDIR="1",
                                CCACHE_SLOPPINESS="include_file_ctime,include_file_mtime")  # the files are new

    def build(self, name, header_options, precompiled=1, source=10):
        """Returns the program's exit code, and the cache's hits so far."""
        checkout = self.directory / name
        checkout.mkdir()

        def run(*command, check=True):
            return subprocess.run(command, cwd=checkout, env={**self.environment, "CCACHE_BASEDIR": str(checkout)},
                                  text=True, stdout=subprocess.PIPE, timeout=60, check=check)

        # The source compiles only with the precompiled header.
        (checkout / "all.h").write_text(f"constexpr int kValue = {precompiled};\n")
        (checkout / "main.cc").write_text(f"int main() {{ return kValue + {source}; }}\n")
        run(LAUNCHER, CLANG, "-x", "c++-header", checkout / "all.h", "-o", "all.pch")
        run(LAUNCHER, CLANG, *header_options(checkout), "-MD", "-c", checkout / "main.cc", "-o", "main.o")
        run(CLANG, "main.o", "-o", "main")
        counters = dict(line.split() for line in run("ccache", "--print-stats").stdout.splitlines())
        return run("./main", check=False).returncode, int(counters["direct_cache_hit"])

    def check(self, header_options):
        self.assertEqual(self.build("first", header_options), (11, 0))
        self.assertEqual(self.build("same", header_options), (11, 1))
        self.assertEqual(self.build("other-header", header_options, precompiled=2), (12, 1))
        self.assertEqual(self.build("other-source", header_options, source=20), (21, 1))

    def test_the_options_of_test_code(self):
        self.check(lambda checkout: ["-include-pch", checkout / "all.pch", "-Xclang", "-fno-validate-pch"])

    def test_the_options_of_target_precompile_headers(self):
        self.check(lambda checkout: ["-Xclang", "-include-pch", "-Xclang", checkout / "all.pch",
                                     "-Xclang", "-include", "-Xclang", checkout / "all.h"])


if __name__ == "__main__":
    unittest.main()
