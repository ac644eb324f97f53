"""A base class for the tests of one database engine."""
import concurrent.futures
import pathlib
import re
import shlex

from harness import ClusterTest, check

ROOT = pathlib.Path(__file__).resolve().parents[3]
# The page and the heading of each engine's import commands.
IMPORT_SECTIONS = {
    "postgres": ("docs/guides/postgres.md", "Import Debian's cluster"),
    "mariadb": ("docs/guides/mariadb-redis.md", "Import a data directory"),
    "redis": ("docs/guides/mariadb-redis.md", "Import a dump.rdb"),
}


class EngineCase(ClusterTest):
    engine = None
    directory_name = "my cluster"
    poll_interval_s = 0.1

    def setUp(self):
        self.start()
        self.scratch.chmod(0o755)
        self.outside = self.scratch / "outside"
        self.outside.mkdir()
        self.outside.chmod(0o777)
        self.ports = {}

    def concurrently(self, *checks):
        """The checks must use different volumes."""
        with concurrent.futures.ThreadPoolExecutor() as pool:
            for future in [pool.submit(one) for one in checks]:
                future.result()

    def serve(self, volume, *words):
        output = self.hexad(self.engine, volume, *words)
        self.ports[volume] = re.search(rf"serves volume {volume} at \S+:(\d+)", output)[1]
        return output

    def refusal(self, volume, *words):
        return self.hexad(self.engine, volume, *words, code=1)

    def edit(self, volume, script):
        return self.hexad("run", volume, "--", "sh", "-ec", script)

    def execute(self, *command, code=0):
        result = check(*command, code=code, cwd=self.scratch)
        return (result.stderr if code else result.stdout).strip()

    def paste(self, script, code=0):
        """Runs a user's commands against this test's cluster."""
        hexad = f'hexad() {{ {shlex.join(self.command())} "$@"; }}\n'
        return self.execute("bash", "-ec", hexad + re.sub(" --dir '[^']+'", "", script), code=code)

    def documented_import(self, replacements):
        """The replacements, by regular expression, point the manual's commands at this test's source."""
        page, heading = IMPORT_SECTIONS[self.engine]
        section = (ROOT / page).read_text().split(f"# {heading}\n")[1]
        script = section.split("```bash\n")[1].split("```")[0]
        for old, new in replacements.items():
            self.assertRegex(script, old)
            script = re.sub(old, lambda _: new, script)
        return script
