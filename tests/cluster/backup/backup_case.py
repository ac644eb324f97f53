"""A base class for the tests of `hexad backup` and `hexad restore`, and the S3 store that they use."""
import contextlib
import json
import os
import pathlib
import re
import shlex
import socket
import subprocess
import tempfile
import threading

from harness import LONG, PATIENCE_S, ClusterTest, attempt, run

HERE = pathlib.Path(__file__).resolve().parent

MB = 1_000_000
COMMAND_TIMEOUT_S = PATIENCE_S * (5 if LONG else 1)

# Neither the machine's credentials nor its endpoints may reach a test.
for variable in [name for name in os.environ if name.startswith(("AWS_", "HEXAD_BACKUP_"))]:
    del os.environ[variable]
os.environ.update(AWS_SHARED_CREDENTIALS_FILE="/nonexistent", AWS_CONFIG_FILE="/nonexistent",
                  AWS_ENDPOINT_URL="http://127.0.0.1:1", AWS_EC2_METADATA_SERVICE_ENDPOINT="http://127.0.0.1:1",
                  no_proxy="*")


@contextlib.contextmanager
def radosgw():
    """Yields its port on 127.0.0.1."""
    with tempfile.TemporaryDirectory(prefix="hexad-s3-") as directory:
        command = ["setpriv", "--pdeathsig", "TERM", HERE / "s3-server", directory]
        with subprocess.Popen(command, stdout=subprocess.PIPE, text=True) as server:
            try:
                yield int(server.stdout.readline().rpartition(":")[2])
            finally:
                server.terminate()


class StallingProxy:
    """Forwards connections to a local port. A request that contains `pattern` hangs until release()."""

    def __init__(self, port):
        self.port = port
        self.pattern = None
        self.stalled = threading.Event()
        self.released = threading.Event()
        self.listener = socket.create_server(("127.0.0.1", 0))
        self.endpoint = f"http://127.0.0.1:{self.listener.getsockname()[1]}"
        threading.Thread(target=self.accept, daemon=True).start()

    def stall(self, pattern):
        self.stalled.clear()
        self.released.clear()
        self.pattern = re.compile(pattern)

    def release(self):
        self.pattern = None
        self.released.set()

    def close(self):
        self.release()
        self.listener.shutdown(socket.SHUT_RDWR)
        self.listener.close()

    def accept(self):
        with contextlib.suppress(OSError):  # closed
            while True:
                client = self.listener.accept()[0]
                server = socket.create_connection(("127.0.0.1", self.port))
                for ends in (client, server), (server, client):
                    ends[0].setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
                    threading.Thread(target=self.forward, args=ends, daemon=True).start()

    def forward(self, source, sink):
        with source, contextlib.suppress(OSError):  # a peer has gone
            while data := source.recv(1 << 16):
                if (pattern := self.pattern) and pattern.match(data):
                    self.stalled.set()
                    self.released.wait()
                sink.sendall(data)
            sink.shutdown(socket.SHUT_WR)


class BackupCase(ClusterTest):
    directory_name = "my cluster"
    poll_interval_s = 0.2

    def setUp(self):
        self.start()
        self.url = self.scratch / "my archive"
        self.key = self.scratch / "backup.key"
        self.environment = {**os.environ, "HEXAD_BACKUP_KEY_FILE": str(self.key)}

    def use_s3(self, endpoint):
        self.url = f"s3://backups/{self.scratch.name}"
        self.environment.update(AWS_ENDPOINT_URL=endpoint, AWS_ACCESS_KEY_ID="hexad",
                                AWS_SECRET_ACCESS_KEY="made-up-secret")
        del self.environment["AWS_SHARED_CREDENTIALS_FILE"]

    def run_program(self, *words):
        return attempt(*words, cwd=self.scratch, env=self.environment, timeout=COMMAND_TIMEOUT_S)

    def output_of(self, *words):
        return run(*words, cwd=self.scratch, env=self.environment, timeout=COMMAND_TIMEOUT_S)

    def attempt(self, *words):
        return self.run_program(*self.command(*words))

    def json(self, *words):
        return json.loads(self.output_of(*self.command(*words, "--json")))

    def spawn(self, *words):
        return self.start_child(self.command(*words), env=self.environment, text=True, stdout=subprocess.PIPE,
                                stderr=subprocess.STDOUT)

    def follow_advice(self, output, *more):
        """Runs the last command that a message suggests."""
        words = shlex.split(re.findall(r"hexad ([a-z].*)", output)[-1])
        return self.output_of(self.cluster.hexad, *words, *more)

    def back_up(self, volume="main", *options):
        """Returns the id of the series."""
        return self.json("backup", "start", volume, self.url, "--every", "100ms", *options)["series"]

    def insert(self, value, volume="main"):
        self.sql(f"create table if not exists t(v int); insert into t values ({value})", volume)

    def rows(self, volume):
        return self.column("select v from t order by v", volume)

    def restored_rows(self, name, *options, volume="main"):
        self.hexad("restore", self.url, volume, "--as", name, *options)
        return self.rows(name)

    def assert_cannot_open(self, volume):
        result = self.attempt("sql", volume, "-c", "select 1")
        self.assertNotEqual(result.returncode, 0)
        self.assertIn("not completely restored", result.stderr)

    def kill_runner_and_restart_it(self):
        self.hexad("kill", "runner")
        self.hexad("restart", "runner")

    def series(self):
        return self.json("backup", "list", self.url)["series"]

    def wait_for_images(self, count):
        self.wait_for(f"{count} images", lambda: self.series()[-1]["images"] >= count)

    def objects(self, kind):
        """Of an archive in a directory, oldest first."""
        return sorted(path for path in self.url.glob(f"*/*/{kind}/**/*") if path.is_file() and "~" not in path.name)

    def runner_pid(self):
        return json.loads((self.directory / "pids" / "job:runner.json").read_text())["pid"]

    def wait_for_doctor(self, code):
        def output():
            result = self.attempt("doctor")
            return result.returncode == code and result.stdout + result.stderr
        return self.wait_for(f"doctor to exit with {code}", output)

    def replace_cluster(self):
        self.hexad("down", "--wipe")
        self.assertFalse(self.directory.exists())
        self.hexad("up")
