"""Nodes at the sites "east" and "west", each in a network namespace with a host
name, and a slow link between the sites. Needs root and /dev/net/tun."""

import fcntl
import json
import math
import os
import struct
import subprocess
import sys
import unittest

from nemesis.networks import NamespaceNetwork
from support.nodes.cluster_nodes import Cluster
from support.nodes.node import Node, enter_mounts
from support.nodes.node_clock import detecting_silence
from support.nodes.parent_death import die_with_parent
from support.preconditions import require_program

LINK = os.path.join(os.path.dirname(__file__), "../../nemesis/long_link.py")
ROUND_TRIP_MS = 80
PORT = 10001
# Large frames keep the link's process cheap.
MTU = 60000
TUNSETIFF = 0x400454ca
TAP_WITHOUT_HEADER = 0x1002


class SiteNetwork(NamespaceNetwork):
    """A switch at each site. `sites` has the site of each host, 0 or 1."""

    def __init__(self, test, sites):
        self.home = os.open("/proc/self/ns/net", os.O_RDONLY)
        test.addCleanup(os.close, self.home)
        self.holders = [self.make_namespace(test)
                        for _ in range(len(sites) + 2)]
        switches = self.holders[-2:]
        taps = [self.make_switch(place) for place in (-2, -1)]
        for place, site in enumerate(sites):
            holder = self.holders[place]
            self.run(switches[site],
                     "ip link add port%d mtu %d type veth peer name eth0 "
                     "mtu %d netns %d" % (place, MTU, MTU, holder.pid),
                     "ip link set port%d master hub up" % place)
            self.run(holder, "ip link set lo up", "ip link set eth0 up",
                     "ip address add %s/24 dev eth0" % self.host(place))
        self.link = test.enterContext(subprocess.Popen(
            [sys.executable, LINK, *map(str, taps)], pass_fds=taps, text=True,
            stdin=subprocess.PIPE, stdout=subprocess.PIPE,
            preexec_fn=die_with_parent))
        for tap in taps:
            os.close(tap)
        self.limit_link(math.inf)

    def make_switch(self, place):
        """Returns the descriptor of its port to the other site."""
        with self.inside(place):
            tap = os.open("/dev/net/tun", os.O_RDWR)
            fcntl.ioctl(tap, TUNSETIFF,
                        struct.pack("16sH22x", b"uplink", TAP_WITHOUT_HEADER))
        self.run(self.holders[place], "ip link add hub type bridge",
                 "ip link set uplink mtu %d master hub up" % MTU,
                 "ip link set hub up")
        return tap

    def limit_link(self, bytes_per_s):
        """A rate of 0 cuts the link."""
        print(ROUND_TRIP_MS / 2, bytes_per_s, file=self.link.stdin, flush=True)
        assert self.link.stdout.readline() == "ok\n"


class TwoSites(Cluster):
    """No node is started yet, and none has a list of the others."""

    def __init__(self, test, east_count=3, west_count=3):
        if os.getuid() != 0 or not os.path.exists("/dev/net/tun"):
            raise unittest.SkipTest("needs root and /dev/net/tun")
        require_program("ip")
        self.test = test
        self.names = ["%s%d" % (site, i + 1) for site, count in (
            ("east", east_count), ("west", west_count)) for i in range(count)]
        self.network = SiteNetwork(test, [0] * east_count + [1] * west_count)
        self.nodes = [
            Node(test, flags=["-node-id", name, "-replication-addr",
                              ":%d" % PORT]) for name in self.names]
        self.east, self.west = self.nodes[:east_count], self.nodes[east_count:]
        self.name_hosts()
        test.enterContext(detecting_silence("member", *self.nodes))

    def name_hosts(self):
        """Gives this process, and so the nodes, another /etc/hosts."""
        path = os.path.join(self.nodes[0].folder, "hosts")
        with open(path, "w") as hosts:
            print("127.0.0.1 localhost", file=hosts)
            for place, name in enumerate(self.names):
                print(self.network.host(place), name, file=hosts)
        enter_mounts({})
        subprocess.run(["mount", "--bind", path, "/etc/hosts"], check=True)
        self.test.addCleanup(subprocess.run, ["umount", "-l", "/etc/hosts"])

    def on_host(self, node):
        """A context in which new processes and sockets are on its host."""
        return self.network.inside(self.nodes.index(node))

    def configure(self, nodes, settings):
        for node in nodes:
            with open(node.config, "w") as config:
                config.write(settings)

    def list_peers(self, nodes, peers):
        self.configure(nodes, "cluster: {peers: [%s]}" % ", ".join(
            '"%s:%d"' % (self.names[self.nodes.index(peer)], PORT)
            for peer in peers))

    def start_nodes(self, *nodes):
        for node in nodes:
            with self.on_host(node):
                node.start()

    def leads(self, node):
        """Reads the replicator's report, as the exporter is out of reach."""
        try:
            with open(node.runtime_path("cluster.json")) as report:
                return json.load(report)["role"] == "leader"
        except FileNotFoundError:
            return False

    def metric(self, node, name):
        with self.on_host(node):
            return Cluster.metric(node, name)

    def wait_for_members(self, voters, non_voters):
        """Returns when these are the members, and all have caught up."""
        wanted = {self.names[self.nodes.index(node)]: role
                  for role, nodes in (("voter", voters),
                                      ("standby", non_voters))
                  for node in nodes}

        def is_so():
            status = self.status(voters[0])
            return status.get("role") == "leader" and wanted == {
                member["name"]: member["role"] for member in status["members"]
                if member["up"] and
                max(member["lag_ms"], member["store_lag_ms"]) < 500 and
                member["match_index"] >= status["first_index"]}

        voters[0].wait_for(is_so, 60)
