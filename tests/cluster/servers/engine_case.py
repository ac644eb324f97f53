"""A base class for the tests of one database engine."""
import concurrent.futures
import datetime
import pathlib
import re
import shlex
import subprocess

from harness import PATIENCE_S, ClusterTest, main  # noqa: F401

DOCS = pathlib.Path(__file__).resolve().parents[3] / "docs"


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
            for future in [pool.submit(check) for check in checks]:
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
        result = subprocess.run(command, cwd=self.scratch, stdin=subprocess.DEVNULL, capture_output=True,
                                encoding="utf-8", timeout=PATIENCE_S, check=False)
        self.assertEqual(result.returncode, code, f"{command}: {result.stdout}{result.stderr}")
        return (result.stderr if code else result.stdout).strip()

    def paste(self, script, code=0):
        """Runs a user's commands against this test's cluster."""
        hexad = f'hexad() {{ {shlex.join(self.command())} "$@"; }}\n'
        return self.execute("bash", "-ec", hexad + re.sub(" --dir '[^']+'", "", script), code=code)

    def documented_import(self, replacements):
        """The replacements point the manual's commands at this test's source."""
        script = (DOCS / f"{self.engine}.md").read_text().split("```bash\n")[1].split("```")[0]
        for old, new in replacements.items():
            self.assertIn(old, script)
            script = script.replace(old, new)
        return script

    def now(self):
        return datetime.datetime.now(datetime.timezone.utc).strftime("%Y-%m-%dT%H:%M:%S.%fZ")
