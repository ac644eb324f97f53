"""A private network of test hosts, on a bridge with its own DNS server and no route out.

enter() restarts the program in new namespaces. Whatever it starts or mounts there ends with it.
"""
import contextlib
import functools
import os
import pathlib
import signal
import subprocess
import sys
import tempfile

import harness

TIMEOUT_S = 180  # of every command and wait; the machine may be busy
EXIT_SKIPPED = 77
SUBNET = "10.77.0"
BRIDGE_ADDRESS = f"{SUBNET}.254"  # the DNS server's and the test's own
MACHINE_ETC = "/run/machine-etc"  # the original /etc, read-only

# Removes what outlives the namespaces: a directory and, optionally, a cgroup. It leaves the test's process tree and
# waits for its input to close, so it also runs after the test was killed.
CLEANUP = """
exec 3<&0
(
  read -r _
  for _ in $(seq 600); do
    { [ ! -d "$1" ] || find "$1" -depth -type d -delete; } && rm -rf --one-file-system "$0" && exit
    sleep 0.1 # the processes are still exiting
  done 2>/dev/null
  echo "cannot remove $0 $1" >&2
) <&3 &
"""

PARTITION = f"""table ip partition {{
  chain in {{ type filter hook input priority 0; iif eth0 ip saddr != {BRIDGE_ADDRESS} drop; }}
  chain out {{ type filter hook output priority 0; oif eth0 ip daddr != {BRIDGE_ADDRESS} drop; }}
}}"""

attempt = functools.partial(harness.attempt, timeout=TIMEOUT_S)
wait_for = functools.partial(harness.wait_for, timeout_s=TIMEOUT_S)


def run(*words, code=0):
    """Checks the exit code, and returns stdout followed by stderr."""
    result = harness.check(*words, code=code, timeout=TIMEOUT_S)
    return result.stdout + result.stderr


def is_inside():
    return "HEXAD_LAB" in os.environ


def require_root():
    if os.geteuid() != 0 or not os.path.exists("/dev/fuse"):
        print("skipped: the test hosts need root and /dev/fuse")
        sys.exit(EXIT_SKIPPED)


def own_cgroup():
    mount = run("findmnt", "--noheadings", "--first-only", "--types", "cgroup2", "--output", "TARGET").strip()
    return mount + pathlib.Path("/proc/self/cgroup").read_text().partition("0::")[2].strip()


def enter(cgroup=False, **environment):
    """Runs this program again inside the namespaces, and exits with its code. systemd needs a `cgroup` subtree."""
    parent_group = own_cgroup() if cgroup else None
    directory = tempfile.mkdtemp(prefix="hexad-lab-")
    group = f"{parent_group}/{os.path.basename(directory)}" if cgroup else ""
    cleanup = subprocess.Popen(["sh", "-c", CLEANUP, directory, group], stdin=subprocess.PIPE, stdout=subprocess.PIPE,
                               start_new_session=True)
    # The last shell is process 1, and reaps orphans.
    command = ["setpriv", "--pdeathsig", "KILL", "unshare", "--net", "--mount", "--uts", "--ipc", "--cgroup", "--pid",
               "--kill-child", "--mount-proc", "sh", "-c", '"$@"; exit $?', "sh", sys.executable, "-uB", *sys.argv]
    environment.update(HEXAD_LAB=directory, HOME=directory, LANG="C.UTF-8",
                       PYTHONPATH=str(pathlib.Path(__file__).resolve().parents[1]),
                       PATH="/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin")
    try:
        os.chmod(directory, 0o755)
        if cgroup:
            os.mkdir(group)
            command = ["sh", "-c", 'echo $$ >"$0/cgroup.procs" && exec "$@"', group, *command]
        code = subprocess.run(command, env=environment, stdin=subprocess.DEVNULL, start_new_session=True).returncode
    except KeyboardInterrupt:
        code = 128 + signal.SIGINT
    finally:
        cleanup.communicate()
    sys.exit(code)


class Network:
    """The bridge and its DNS server. There is one per process, inside the namespaces."""

    def __init__(self):
        assert is_inside() and run("ip", "-oneline", "route") == "", "not in the lab's network namespace"
        self.directory = pathlib.Path(os.environ["HEXAD_LAB"])
        self.records = {}
        self.ports = 0
        run("mount", "-t", "tmpfs", "tmpfs", "/run")
        run("mount", "-t", "sysfs", "sysfs", "/sys")
        run("ip", "link", "set", "lo", "up")
        # Without an address of its own, a bridge changes it when ports come and go.
        run("ip", "link", "add", "lab", "address", "02:00:00:00:00:fe", "up", "type", "bridge")
        run("ip", "address", "add", f"{BRIDGE_ADDRESS}/24", "dev", "lab")
        self.start_dns()

    def start_dns(self):
        run("mount", "--bind", "--mkdir", "-o", "ro", "/etc", MACHINE_ETC)
        overlay(MACHINE_ETC, pathlib.Path("/run/etc"), "/etc")
        write_resolver_files(pathlib.Path("/etc"))
        (self.directory / "names").touch()
        run("dnsmasq", "--conf-file=/dev/null", "--no-resolv", "--no-hosts", "--local=/#/", "--user=root",
            f"--addn-hosts={self.directory}/names", f"--listen-address={BRIDGE_ADDRESS}", "--bind-interfaces",
            "--pid-file=/run/dnsmasq.pid")

    def set_record(self, name, address):
        """Points `name` at `address`. With None, the name no longer resolves."""
        self.records[name] = address
        (self.directory / "names").write_text("".join(f"{ip} {host}\n" for host, ip in self.records.items() if ip))
        os.kill(int(pathlib.Path("/run/dnsmasq.pid").read_text()), signal.SIGHUP)
        wait_for(f"the record of {name}",
                 lambda: attempt("getent", "hosts", name).stdout.split()[:1] == ([address] if address else []), 0.02)

    def next_address(self):
        self.ports += 1
        return f"{SUBNET}.{self.ports}"


def overlay(lower, changes, target):
    """Mounts a writable view of `lower` at `target`. What is written goes to the directory `changes`."""
    for directory in (changes / "upper", changes / "work", pathlib.Path(target)):
        directory.mkdir(parents=True, exist_ok=True)
    run("mount", "-t", "overlay", "-o", f"lowerdir={lower},upperdir={changes}/upper,workdir={changes}/work", "overlay",
        target)


def write_resolver_files(etc, host_name=None):
    """As Debian's installer does, it maps a host's own name to a loopback address."""
    files = {"resolv.conf": f"nameserver {BRIDGE_ADDRESS}\n", "hosts": "127.0.0.1 localhost\n"}
    if host_name:
        files["hosts"] += f"127.0.1.1 {host_name}\n"
        files["hostname"] = f"{host_name}\n"
    for name, text in files.items():
        (etc / name).unlink(missing_ok=True)  # it may be a link that leaves the overlay
        (etc / name).write_text(text)


class Host:
    """A network namespace on the bridge, with a DNS record. Subclasses provide boot, kill, init_pid and logs."""

    def __init__(self, network, name):
        self.network, self.name = network, name
        self.directory = network.directory / name
        self.root = self.directory / "root"
        self.root.mkdir(parents=True)
        self.namespace = f"/run/netns/{name}"
        self.process = None
        run("ip", "netns", "add", name)
        run("ip", "link", "add", name, "master", "lab", "type", "veth", "peer", "name", "eth0", "netns", name)
        for link in ("lo", "eth0"):
            run("ip", "-netns", name, "link", "set", link, "up")
        self.change_address()

    def change_address(self):
        self.address = self.network.next_address()
        run("ip", "-netns", self.name, "address", "flush", "dev", "eth0")
        run("ip", "-netns", self.name, "address", "add", f"{self.address}/24", "dev", "eth0")
        self.network.set_record(self.name, self.address)

    def path(self, name):
        """The test's path to a file of this host. Relative names start at root's home directory."""
        return self.root / os.path.join("/root", name).lstrip("/")

    def command(self, *words):
        return ["nsenter", "--all", "--target", str(self.init_pid()), "env", "--chdir=/root", "HOME=/root", *words]

    def attempt(self, *words):
        return attempt(*self.command(*words))

    def run(self, *words, code=0):
        return run(*self.command(*words), code=code)

    def power_on(self):
        run("ip", "link", "set", self.name, "up")
        self.boot()

    def power_off(self):
        """The link goes down first: a host without power closes no connections. Its page cache survives."""
        run("ip", "link", "set", self.name, "down")
        self.kill()
        self.process.wait(TIMEOUT_S)
        self.process = None

    @contextlib.contextmanager
    def partitioned(self):
        """Drops its packets to and from other hosts. The test's own clients still reach it."""
        run("nsenter", f"--net={self.namespace}", "nft", PARTITION)
        try:
            yield
        finally:
            run("nsenter", f"--net={self.namespace}", "nft", "delete table ip partition")
