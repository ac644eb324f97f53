"""A node's address leads to another node, or changes while a writer runs."""
import contextlib
import json
import select
import socket
import socketserver
import threading
import tomllib

import harness


class Forwarder(socketserver.ThreadingTCPServer):
    """Forwards each connection to the next of the target ports. The last one takes all further connections."""
    allow_reuse_address = True
    daemon_threads = True

    def __init__(self, port, targets):
        super().__init__(("127.0.0.1", port), None)
        self.targets = targets

    def finish_request(self, request, client_address):
        port = self.targets.pop(0) if self.targets[1:] else self.targets[0]
        with contextlib.suppress(ConnectionError), socket.create_connection(("127.0.0.1", port)) as target:
            while True:
                for source in select.select([request, target], [], [])[0]:
                    if not (data := source.recv(65536)):
                        return
                    (target if source is request else request).sendall(data)


class Addresses(harness.ClusterTest):
    def setUp(self):
        self.start()
        self.sql("create table t(a int)")
        self.nodes = tomllib.loads((self.directory / "topology.toml").read_text())["node"]
        self.ports = {node["id"]: int(node["address"].split(":")[1]) for node in self.nodes}

    def write_cluster_file(self, directory, **changed_ports):
        ports = self.ports | changed_ports
        draft = self.scratch / "draft.toml"
        draft.write_text("".join(
            f'[[node]]\nid = "{node["id"]}"\naz = "{node["az"]}"\naddress = "127.0.0.1:{ports[node["id"]]}"\n'
            for node in self.nodes))
        return draft.replace(directory / "topology.toml")

    def forward(self, port, *nodes):
        server = self.enterContext(Forwarder(port, [self.ports[node] for node in nodes]))
        threading.Thread(target=server.serve_forever, daemon=True).start()
        self.addCleanup(server.shutdown)
        return server.server_address[1]

    def spawn(self, program, *options):
        command = ["setpriv", "--pdeathsig", "KILL", f"{self.cluster.hexad}-{program}", "--log-level", "error"]
        self.start_child([*command, *options])

    def start_writer(self, **changed_ports):
        """Replaces the cluster's compute by one with its own cluster file."""
        self.hexad("kill", "compute")
        self.sql_address = f"127.0.0.1:{self.reserve_port()}"
        self.spawn("compute", "--topology", self.write_cluster_file(self.scratch, **changed_ports), "--volume", "main",
                   "--sql", self.sql_address, "--no-repair")
        self.wait_for("the first commit", lambda: self.insert().returncode == 0)

    def insert(self):
        return harness.attempt("psql", "-X", f"postgresql://{self.sql_address}/main", "-c", "insert into t values (1)")

    def test_one_disk_does_not_count_twice(self):
        self.hexad("volume", "create", "kept")
        # Describe reaches n4, but the log's own connection reaches n3.
        self.start_writer(n4=self.forward(0, "n4", "n3"))
        for target in ("az:c", "n4"):
            self.hexad("kill", target, "--force")
        self.assertIn("no write quorum", self.insert().stderr)

        self.forward(self.ports["n4"], "n3")
        self.assertNotEqual(self.attempt("volume", "drop", "kept", "--force").returncode, 0)
        self.assertIn("kept", self.hexad("volume", "list"))

    def test_swapped_addresses_count_only_after_they_are_corrected(self):
        self.start_writer(n3=self.ports["n5"], n5=self.ports["n3"])
        self.hexad("kill", "n1", "--force")
        self.assertIn("no write quorum", self.insert().stderr)
        self.write_cluster_file(self.scratch)
        self.wait_for("a commit", lambda: self.insert().returncode == 0)

    def test_status_and_doctor_name_both_nodes(self):
        record = self.directory / "cluster.json"
        swapped = json.loads(record.read_text())
        n3, n4 = swapped["nodes"][2:4]
        n3["address"], n4["address"] = n4["address"], n3["address"]
        record.write_text(json.dumps(swapped))
        for subcommand in ("status", "doctor"):
            self.assertIn("the address of n4 leads to n3", self.attempt(subcommand).stdout)
        self.assertLessEqual(self.can_lose(), 0)

    def test_writer_follows_a_node_to_its_new_address(self):
        for target in ("n4", "az:a"):
            self.hexad("kill", target, "--force")
        cluster_file = self.write_cluster_file(self.directory, n4=self.reserve_port())
        self.spawn("storage-node", "--id", "n4", "--data", self.data("n4"), "--topology", cluster_file)
        self.wait_for("a commit", lambda: self.attempt("sql", "insert into t values (1)").returncode == 0)


if __name__ == "__main__":
    harness.main()
