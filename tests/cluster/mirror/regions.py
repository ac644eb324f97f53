"""A base class for tests with two clusters, east and west."""
import subprocess

from harness import ClusterTest


class Region(ClusterTest):
    poll_interval_s = 0.2

    def role(self, volume):
        return next(one["role"] for one in self.json("volume", "list")["volumes"] if one["name"] == volume)

    def follow(self, volume, primary):
        """Also waits until a running mirror has all that the primary has now."""
        return self.json("mirror", "start", volume, "--from", primary.directory)

    def rows(self, volume):
        """Of the table t. It works on mirrors too."""
        self.hexad("clone", volume, "peek")
        rows = self.column("select n from t order by n", "peek")
        self.hexad("volume", "drop", "peek", "--force")
        return rows

    def begin(self, *words):
        """Starts a subcommand, with both of its outputs in one pipe."""
        return self.start_child(self.command(*words), stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                                stderr=subprocess.STDOUT, text=True)


class MirrorTest(ClusterTest):
    def region(self, name, *options):
        region = Region()
        region.directory_name = name
        self.addCleanup(lambda: self.assertTrue(region.doCleanups()))
        region.start(*options)
        region.scratch.chmod(0o755)
        return region

    def sql_pair(self, volume="shop"):
        """West mirrors east's volume, whose table t has the row 1."""
        east, west = self.region("east"), self.region("west")
        east.hexad("volume", "create", volume)
        east.sql("create table t(n integer primary key, token integer); insert into t(n) values (1)", volume)
        west.follow(volume, east)
        return east, west
