"""A Kubernetes with one real kubelet, inside the lab's namespaces. It has no kube-proxy, CoreDNS or resource limits."""
import hashlib
import json
import os
import pathlib
import re
import shutil
import signal
import subprocess
import threading

import lab

PROGRAMS = {"etcd": "etcd", "kube-apiserver": "kubernetes-server", "kube-controller-manager": "kubernetes-server",
            "kube-scheduler": "kubernetes-server", "kubelet": "kubernetes-node", "kubectl": "kubernetes-client",
            "helm": "kubernetes-helm"}
IMAGE = "hexad.test/hexad:1"
DOMAIN = "default.svc.cluster.local"
CNI_PROGRAMS = "/usr/lib/cni"
# A kubelet writes these at its start, unless they already have these values.
KERNEL_SETTINGS = {"vm/overcommit_memory": 1, "kernel/panic": 10, "kernel/panic_on_oops": 1}
ENDPOINTS = ('{{index .metadata.labels "kubernetes.io/service-name"}}'
             '{{range .endpoints}} {{or .hostname "unnamed"}}={{index .addresses 0}}{{end}}{{"\\n"}}')

CONTAINERD = """version = 2
root = "{directory}/containerd"
disabled_plugins = ["io.containerd.internal.v1.opt", "io.containerd.snapshotter.v1.aufs"]
grpc.address = "{directory}/containerd.sock"
[plugins."io.containerd.grpc.v1.cri"]
sandbox_image = "{image}"
disable_cgroup = true
disable_apparmor = true
restrict_oom_score_adj = true
cni = {{ bin_dir = "{cni}", conf_dir = "{directory}/cni" }}
"""


class Kubernetes:
    """`programs` has the paths of PROGRAMS. Its processes end with the lab."""

    def __init__(self, network, programs):
        self.directory, self.programs = network.directory, programs
        self.daemons = []
        os.chdir(self.directory)
        os.environ["KUBECONFIG"] = f"{self.directory}/kubeconfig"
        self.isolate()
        self.start_control_plane()
        threading.Thread(target=self.publish_names, daemon=True).start()

    def isolate(self):
        """Kernel settings outside the network namespace become read-only, and three of them get stand-ins."""
        lab.run("mount", "-t", "cgroup2", "cgroup2", "/sys/fs/cgroup")
        for directory in ("/var/lib", "/var/log"):
            lab.run("mount", "-t", "tmpfs", "tmpfs", directory)
        for directory in ("/proc/sys", "/proc/sys/net"):
            lab.run("mount", "--bind", directory, directory)
        lab.run("mount", "-o", "remount,bind,ro", "/proc/sys")
        for name, value in KERNEL_SETTINGS.items():
            lab.run("mount", "--bind", self.write(f"sysctl/{name}", value), f"/proc/sys/{name}")

    def write(self, name, contents):
        path = self.directory / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(contents if isinstance(contents, str) else json.dumps(contents))
        return path

    def start(self, program, *words):
        with open(self.directory / f"{program}.log", "w") as log:
            self.daemons.append(subprocess.Popen([self.programs.get(program, program), *words], stdout=log, stderr=log))

    def kubectl(self, *words):
        return lab.run(self.programs["kubectl"], *words)

    def get(self, kind):
        return {item["metadata"]["name"]: item for item in json.loads(self.kubectl("get", kind, "-o", "json"))["items"]}

    def wait_until(self, *words):
        def succeeds():
            for daemon in self.daemons:
                log = self.directory / f"{os.path.basename(daemon.args[0])}.log"
                assert daemon.poll() is None, log.read_text()[-3000:]
            return lab.attempt(*words).returncode == 0
        lab.wait_for(" ".join(words), succeeds, 1)

    def start_control_plane(self):
        new = ["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes"]
        lab.run(*new, "-subj", "/CN=lab", "-keyout", "lab.key", "-out", "lab.crt")
        lab.run(*new, "-subj", "/CN=root/O=system:masters", "-CA", "lab.crt", "-CAkey", "lab.key", "-keyout", "api.key",
                "-out", "api.crt", "-addext", f"subjectAltName=IP:{lab.BRIDGE_ADDRESS}")
        config = self.write("kubeconfig", {
            "apiVersion": "v1", "kind": "Config", "current-context": "lab",
            "contexts": [{"name": "lab", "context": {"cluster": "lab", "user": "root"}}],
            "clusters": [{"name": "lab", "cluster": {"server": f"https://{lab.BRIDGE_ADDRESS}:6443",
                                                     "certificate-authority": "lab.crt"}}],
            "users": [{"name": "root", "user": {"client-certificate": "api.crt", "client-key": "api.key"}}]})
        config.chmod(0o600)
        self.start("etcd", "--data-dir=etcd", "--unsafe-no-fsync")
        self.start("kube-apiserver", "--etcd-servers=http://127.0.0.1:2379", "--allow-privileged",
                   f"--advertise-address={lab.BRIDGE_ADDRESS}", "--tls-cert-file=api.crt",
                   "--tls-private-key-file=api.key", "--kubelet-preferred-address-types=InternalIP",
                   "--client-ca-file=lab.crt", "--service-account-key-file=api.crt", "--service-account-issuer=lab",
                   "--service-account-signing-key-file=api.key", "--service-cluster-ip-range=10.78.0.0/24")
        self.wait_until(self.programs["kubectl"], "get", "--raw", "/readyz")
        options = ["--kubeconfig=kubeconfig", "--leader-elect=false", "--secure-port=0"]
        self.start("kube-controller-manager", *options, "--flex-volume-plugin-dir=flex",
                   "--node-monitor-grace-period=1h")
        self.start("kube-scheduler", *options)
        self.wait_until(self.programs["kubectl"], "get", "serviceaccount", "default")

    def start_kubelet(self, image_archive):
        self.write("cni/lab.conflist", {"cniVersion": "0.4.0", "name": "lab", "plugins": [
            {"type": "bridge", "bridge": "lab", "ipam": {"type": "host-local", "subnet": f"{lab.SUBNET}.0/24",
                                                         "rangeStart": f"{lab.SUBNET}.100"}}]})
        self.write("containerd.toml", CONTAINERD.format(directory=self.directory, image=IMAGE, cni=CNI_PROGRAMS))
        self.write("kubelet.json", {
            "apiVersion": "kubelet.config.k8s.io/v1beta1", "kind": "KubeletConfiguration",
            "containerRuntimeEndpoint": f"unix://{self.directory}/containerd.sock",
            "featureGates": {"KubeletInUserNamespace": True}, "cgroupsPerQOS": False, "enforceNodeAllocatable": [],
            "oomScoreAdj": 0, "failSwapOn": False, "makeIPTablesUtilChains": False, "syncFrequency": "10s",
            "localStorageCapacityIsolation": False, "evictionHard": {"nodefs.available": "0%"},
            "imageGCHighThresholdPercent": 100, "volumePluginDir": f"{self.directory}/flex",
            "clusterDNS": [lab.BRIDGE_ADDRESS], "clusterDomain": "cluster.local",
            "authorization": {"mode": "AlwaysAllow"},
            "authentication": {"anonymous": {"enabled": True}, "webhook": {"enabled": False}}})
        self.start("containerd", "--config=containerd.toml")
        ctr = ["ctr", "--address=containerd.sock", "--namespace=k8s.io"]
        self.wait_until(*ctr, "version")
        lab.run(*ctr, "images", "import", image_archive)
        self.start("kubelet", "--config=kubelet.json", "--kubeconfig=kubeconfig", "--hostname-override=worker",
                   f"--root-dir={self.directory}/kubelet", f"--node-ip={lab.BRIDGE_ADDRESS}")
        self.wait_until(self.programs["kubectl"], "wait", "--for=condition=Ready", "node/worker", "--timeout=5s")

    def create(self, item):
        self.kubectl("create", "--validate=false", "-f", self.write("item.json", item))

    def add_disk(self, name, storage_class, **more):
        path = self.directory / "disks" / name
        path.mkdir(parents=True)
        path.chmod(0o777)  # fsGroup does not apply to a hostPath
        self.create({
            "apiVersion": "v1", "kind": "PersistentVolume", "metadata": {"name": name},
            "spec": {"storageClassName": storage_class, "capacity": {"storage": "1Gi"},
                     "accessModes": ["ReadWriteOnce"], "hostPath": {"path": str(path)}} | more})

    def publish_names(self):
        """As CoreDNS does for headless Services: SERVICE and POD.SERVICE."""
        records = {}
        while True:
            with subprocess.Popen([self.programs["kubectl"], "get", "endpointslices", "--watch", "-o",
                                   f"go-template={ENDPOINTS}"], stdout=subprocess.PIPE, text=True) as watch:
                for line in watch.stdout:
                    service, *pods = line.split()
                    records[service] = "".join(f"{address} {pod}.{service}.{DOMAIN} {service}.{DOMAIN}\n"
                                               for pod, address in (pair.split("=") for pair in pods))
                    self.write("names.new", "".join(records.values())).rename(self.directory / "names")
                    os.kill(int(pathlib.Path("/run/dnsmasq.pid").read_text()), signal.SIGHUP)

    def logs(self):
        text = self.kubectl("get", "pods,pvc", "-o", "wide") + self.kubectl("events", "--types=Warning")
        for pod in self.get("pods"):
            result = lab.attempt(self.programs["kubectl"], "logs", pod, "--all-containers", "--prefix", "--tail=25")
            text += result.stdout + result.stderr
        return text


def build_image(containerfile, base, package, directory):
    """Returns an archive of IMAGE. There is no registry, so `base` stands in for the recipe's FROM."""
    recipe = containerfile.read_text().replace("\\\n", "")
    root, image = directory / "image-root", directory / "image"
    lab.overlay(base, directory / "image-changes", root)
    shutil.copy(package, f"{root}{re.search(r'^COPY hexad.deb (.*)', recipe, re.M)[1]}")
    lab.run("chroot", root, "env", *re.findall(r"^ARG (.*)", recipe, re.M), "sh", "-c",
            re.search(r"^RUN (.*)", recipe, re.M)[1])
    image.mkdir()
    lab.run("tar", "-C", root, "--numeric-owner", "-cf", image / "layer.tar", ".")
    with open(image / "layer.tar", "rb") as layer:
        digest = hashlib.file_digest(layer, "sha256").hexdigest()
    # It is also each pod's first process, which must reap orphans.
    (image / "config.json").write_text(json.dumps({
        "architecture": lab.run("chroot", root, "dpkg", "--print-architecture").strip(), "os": "linux",
        "config": {"Cmd": ["sh", "-c", "trap exit TERM; sleep infinity & wait"], "Env": ["PATH=/usr/sbin:/usr/bin"]},
        "rootfs": {"type": "layers", "diff_ids": [f"sha256:{digest}"]}}))
    (image / "manifest.json").write_text(
        json.dumps([{"Config": "config.json", "RepoTags": [IMAGE], "Layers": ["layer.tar"]}]))
    lab.run("tar", "-C", image, "--remove-files", "-cf", directory / "image.tar", *os.listdir(image))
    return directory / "image.tar"
