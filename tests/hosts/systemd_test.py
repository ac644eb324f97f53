#!/usr/bin/python3
"""systemd_test.py PACKAGE NEXT_PACKAGE [WORD...]: Hexad's Debian package on hosts with systemd, under load.

With WORDs, it runs only the cases whose names contain one. NEXT_PACKAGE comes from tests/release/package-next.
"""
import contextlib
import json
import re
import shutil
import sys

import psycopg2

import lab
from deployment import DeploymentTest, SystemdDeployment, run_tests
from load import PORT

REFUSED = 3


class Systemd(DeploymentTest):
    def processes(self):
        """Changes when a unit restarts."""
        ids = {word for host in self.cluster.hosts.values()
               for word in host.systemctl("show", "--property=InvocationID", "--value", "hexad-*").split()}
        self.assertEqual(len(ids), 18)
        return ids

    def test_first_commands_of_the_guide(self):
        cluster = self.cluster
        self.assertRegex(cluster.up_output, r"PostgreSQL serves on h\d; h\d and h\d stand by")
        self.assertEqual(cluster.psql("select ssl from pg_stat_ssl where pid = pg_backend_pid()"), "t")
        cluster.hexad("doctor")
        for host in cluster.hosts.values():
            host.run("pg_isready", "--port=5432")  # Debian's own server keeps its port
            self.assertEqual(host.systemctl("--failed", "--no-legend"), "")

    def test_power_cut_of_each_host_as_the_primary(self):
        for host in self.cluster.hosts.values():
            self.switch_over(to=host)
            host.power_off()
            self.load.check()
            self.assertEqual(self.cluster.psql("select pg_is_in_recovery()"), "f")
            host.power_on()
            self.cluster.wait_until_healthy()

    def switch_over(self, to):
        self.cluster.hexad("postgres", "--switch-to", to.name)
        self.load.wait_for_commit()
        self.cluster.wait_until_healthy()
        self.assertIs(self.cluster.primary(), to)

    def test_power_cut_of_a_standby(self):
        started, host = self.cluster.server_started(), self.cluster.standbys()[0]
        host.power_off()
        self.load.check()
        host.power_on()
        self.cluster.wait_until_healthy()
        self.assertEqual(self.cluster.server_started(), started)

    def test_power_cut_of_all_hosts(self):
        for host in self.cluster.hosts.values():
            host.power_off()
        for host in self.cluster.hosts.values():
            host.power_on()

    def test_partition_of_the_primary(self):
        primary = self.cluster.primary()
        with primary.partitioned():
            self.load.wait_for_commit(other_than=primary.name)
            self.load.check()
            self.assertIn("no response", lab.run("pg_isready", "-h", primary.name, "-p", PORT, code=2))
        self.cluster.wait_until_healthy()

    def test_partition_of_a_standby(self):
        started = self.cluster.server_started()
        with self.cluster.standbys()[0].partitioned():
            lab.wait_for("status to report it", lambda: self.cluster.can_lose() == 0)
            self.load.check()
        self.cluster.wait_until_healthy()
        self.assertEqual(self.cluster.server_started(), started)

    def test_switchover(self):
        for _ in range(3):
            primary = self.cluster.primary()
            primary.systemctl("restart", "hexad-server@postgres")
            self.assertNotEqual(self.load.primary(), primary.name)
            self.cluster.wait_until_healthy()

    def test_shutdown_of_the_primary_stops_the_server_cleanly(self):
        primary = self.cluster.primary()
        primary.shut_down()
        self.load.check()
        self.assertRegex(primary.logs().rpartition("ready to accept connections")[2], "database system is shut down")
        primary.power_on()

    def test_backtrack_from_the_administrators_machine(self):
        with self.load.backtrack() as target:
            self.cluster.hexad("backtrack", "postgres", "--to", target)
        self.assertEqual(self.cluster.psql(f"select count(*) from commits where id = {self.load.undone}"), "0")

    def test_backup_moves_to_another_host(self):
        """The hosts share no directory, so the test copies the archive to them."""
        cluster, archive = self.cluster, "/var/backups/hexad/archive"

        def await_runner(host):
            expected = [{"runner": host.name, "state": "running", "gaps": 0, "verified": True}]
            lab.wait_for(f"the backup to run on {host.name}", lambda: expected == [
                {"verified": bool(job["verified_us"]), **{key: job[key] for key in ("runner", "state", "gaps")}}
                for job in cluster.status().get("jobs") or []], 1)

        def copy_archive(source, host):
            shutil.copytree(source.path(archive), host.path(archive), dirs_exist_ok=True)
            host.systemctl("restart", "hexad-runner")  # ReadWritePaths needs the directory at the start

        cluster.admin.run("mkdir", "-p", archive)
        cluster.admin.attempt("hexad", "backup", "start", "postgres", archive, "--key-file", "key", "--dir", "prod")
        printed = cluster.admin.attempt("hexad", "doctor", "--dir", "prod").stdout
        command = re.search(r"ssh root@\S+ (install [^&\n]*)", printed)[1]
        first, second = list(cluster.hosts.values())[:2]
        copy_archive(cluster.admin, first)
        cluster.admin.run("sh", "-c", f"ssh root@{first.name} {command}")
        await_runner(first)
        self.assertRegex(cluster.hexad("doctor", code=1), f"backup of postgres cannot move to .*{second.name}")
        first.systemctl("stop", "hexad-runner")
        copy_archive(first, second)
        cluster.admin.run("sh", "-c", f"ssh root@{second.name} {command}")
        await_runner(second)
        first.systemctl("start", "hexad-runner")
        cluster.hexad("backup", "stop", "postgres", code=1)  # its own copy of the archive lacks the last commits
        self.assertFalse(cluster.status().get("jobs"))

    def ask(self, connect, query):
        return self.cluster.admin.attempt("sh", "-c", f'{connect} -XAtc "$0"', query).stdout.strip()

    def test_clones_are_units_that_outlive_their_manager(self):
        cluster, hosts = self.cluster, self.cluster.hosts.values()

        def units():
            return "".join(host.systemctl("list-units", "--no-legend", "hexad-clone@*") for host in hosts)
        cluster.hexad("clone", "postgres", "pr-17")
        connect = json.loads(cluster.hexad("postgres", "pr-17", "--pause-after", "5m", "--json"))["connect"]
        started = lab.wait_for("the clone", lambda: self.ask(connect, "select pg_postmaster_start_time()"))
        for host in hosts:
            host.systemctl("restart", "hexad-clones")
        cluster.hexad("postgres", "pr-17", "--pause-after", "20s")
        self.assertEqual(self.ask(connect, "select pg_postmaster_start_time()"), started)
        self.assertEqual(units().count("hexad-clone@pr-17"), 3)
        lab.wait_for("its units to stop", lambda: not units(), 1)
        cluster.hexad("doctor")
        self.assertNotIn("warning", cluster.hexad("clone", "pr-17", "pr-18"))
        lab.wait_for("a wake", lambda: self.ask(connect, "select count(*) > 0 from commits") == "t")
        cluster.hexad("volume", "drop", "pr-17", "--force")
        lab.wait_for("its units to stop", lambda: not units(), 1)

    def test_replica_that_is_cut_off_stops_before_a_backtrack_returns(self):
        cluster = self.cluster
        cluster.hexad("postgres", "--replicas", "1")
        [[replica]] = (one["replicas"] for one in cluster.status()["volumes"] if one["name"] == "postgres")
        name, port = replica["address"].split(":")
        with self.load.connect(name, port=port) as session, contextlib.ExitStack() as partition:
            session.cursor().execute("select 1")
            with self.load.backtrack() as target:
                partition.enter_context(cluster.hosts[name].partitioned())
                cluster.hexad("backtrack", "postgres", "--to", target)
            self.assertRaises(psycopg2.Error, session.cursor().execute, "select 1")
        cluster.wait_until_healthy()
        cluster.hexad("postgres", "--replicas", "0")

    def test_suggested_wipe_can_be_pasted(self):
        command = re.search("printf .*", self.cluster.hexad("wipe", "n1", code=REFUSED))[0]
        self.cluster.admin.run("sh", "-c", command)
        self.assertTrue(self.cluster.hosts["h1"].path("/var/lib/hexad/n1.old").is_dir())
        self.cluster.wait_until_healthy()

    def test_package_is_exempt_from_needrestart_and_doctor_notes_old_code(self):
        primary, before = self.cluster.primary(), self.processes()
        primary.run("sh", "-ec", 'for f in /usr/lib/*/libssl.so.3; do cp "$f" "$f.new"; mv "$f.new" "$f"; done')
        output = primary.run("sh", "-c", "needrestart -l -r a 2>&1")
        self.assertIn("hexad-compute", output.partition("deferred")[2])
        self.assertEqual(self.processes(), before)
        lab.wait_for("doctor's note", lambda: re.search("still runs the old .*libssl", self.cluster.hexad("doctor")), 1)
        self.switch_over(to=self.cluster.standbys()[0])
        self.assertNotIn("still runs the old", self.cluster.hexad("doctor"))

    def test_package_leaves_only_data_after_a_purge(self):
        host = self.cluster.standbys()[0]
        host.run("apt-get", "purge", "-y", "hexad")
        self.assertEqual(host.systemctl("list-units", "--state=active", "--no-legend", "hexad-*"), "")
        self.assertEqual(host.run("find", "/etc/systemd", "/var/cache/hexad", "-name", "hexad-*", "-o", "-name",
                                  "tls.pem"), "")
        self.assertFalse(host.path("/etc/hexad/node").exists())
        self.assertEqual(len(list(host.path("/var/lib/hexad").glob("n?"))), 2)
        self.cluster.install(host, self.cluster.package)
        self.cluster.admin.run("scp", f"prod/{host.name}.tar", f"root@{host.name}:")
        host.run("hexad", "join", f"{host.name}.tar")

    def test_package_starts_no_node_without_its_disk(self):
        host = self.cluster.standbys()[0]
        host.run("mount", "--bind", "/var/lib/hexad", "/var/lib/hexad")
        host.run("hexad", "join", f"{host.name}.tar")
        host.shut_down()
        host.power_on()
        self.assertEqual(host.systemctl("list-units", "--state=active", "--no-legend", "hexad-node@*"), "")
        self.assertIn("Assertion failed", host.run("journalctl", "--boot", "-u", "hexad-node@*"))
        host.run("sh", "-c", "rm /etc/systemd/system/hexad-node@*/hexad-disk.conf")
        host.run("hexad", "join", f"{host.name}.tar")

    def test_package_offers_the_server_to_the_oom_killer_and_status_on_a_host(self):
        primary = self.cluster.primary()
        self.assertEqual(self.cluster.psql("select pg_read_file('/proc/self/oom_score_adj')"), "0")
        self.assertCountEqual(primary.systemctl("show", "-pOOMPolicy,OOMScoreAdjust", "hexad-server@postgres").split(),
                              ["OOMPolicy=continue", "OOMScoreAdjust=-900"])
        advice = primary.run("sh", "-c", "! hexad status 2>&1")
        primary.run("sh", "-c", re.search("hexad status --wait .*", advice)[0])

    def test_renewal_restarts_nothing(self):
        before = self.processes(), self.cluster.server_started()
        self.check_renewal(lambda: self.cluster.follow_guide("Renew certificates"))
        self.assertEqual((self.processes(), self.cluster.server_started()), before)

    def test_replacing_a_disk(self):
        hosts = self.cluster.hosts
        self.cluster.follow_guide("Replace a disk", hosts["h2"])
        self.cluster.wait_until_healthy()
        hosts["h1"].power_off()  # now the quorum depends on the new disk
        self.load.check()
        hosts["h1"].power_on()

    def test_replacing_a_lost_host(self):
        cluster = self.cluster
        old = cluster.hosts.pop("h3")
        old.power_off()
        new = cluster.hosts["h4"] = cluster.make_host("h4")
        self.load.add_host("h4")
        cluster.up_output = cluster.follow_guide("Replace a host")
        cluster.wait_until_healthy()
        cluster.hexad("doctor")
        old.power_on()
        for unit, line in (("hexad-compute", "repairs are suspended"), ("hexad-server@postgres", "not standing by")):
            lab.wait_for(line, lambda: line in old.run("journalctl", "--boot", "-u", unit))
        self.assertIn("retire the host", cluster.admin.attempt("hexad", "doctor", "--dir", "prod").stdout)
        self.assertEqual(cluster.can_lose(), 2)
        old.power_off()
        cluster.wait_until_healthy()
        # Now the quorum and the server depend on the new host.
        self.switch_over(to=new)
        cluster.hosts["h1"].power_off()
        self.load.check()
        self.assertEqual(cluster.psql("select host(inet_server_addr())"), new.address)
        cluster.hosts["h1"].power_on()

    def roll_out(self, package, hosts):
        for host in hosts:
            before = self.processes()
            self.cluster.install(host, package)
            self.assertEqual(self.processes(), before, "the package restarted a unit")
            host.systemctl("restart", "hexad-*")
            self.cluster.hexad("status", "--wait")
            self.load.check()

    def primary_last(self):
        return [*self.cluster.standbys(), self.cluster.primary()]

    def check_release(self, package, level):
        version = lab.run("dpkg-deb", "--field", package, "Version").strip()
        report = json.loads(self.cluster.admin.attempt("hexad", "upgrade", "--dir", "prod", "--json").stdout)
        self.assertEqual([(node["version"], node["level"]) for node in report["nodes"]], [(version, level)] * 6)

    def test_upgrade_rollback_and_finish(self):
        cluster, (old, new) = self.cluster, sys.argv[1:3]
        cluster.install(cluster.admin, new)
        *standbys, primary = self.primary_last()
        started = cluster.server_started()
        self.roll_out(new, standbys)
        self.assertEqual(cluster.server_started(), started)
        self.assertIn("hexad upgrade", cluster.hexad("upgrade", "--finish", code=REFUSED))
        self.roll_out(new, [primary])
        self.check_release(new, level=4)

        self.roll_out(old, self.primary_last())
        self.check_release(old, level=4)

        self.roll_out(new, self.primary_last())
        cluster.hexad("upgrade", "--finish")
        self.check_release(new, level=5)
        self.roll_out(new, self.primary_last())


if __name__ == "__main__":
    if len(sys.argv) < 3:
        sys.exit(__doc__)
    SystemdDeployment.enter_lab(sys.argv[1])
    deployment = SystemdDeployment(sys.argv[1])
    run_tests(deployment, deployment.create, sys.argv[3:])
