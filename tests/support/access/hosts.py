"""Three hosts in network namespaces: a node's, and two others. Needs root."""

import itertools
import os
import subprocess

from nemesis.networks import NamespaceNetwork
from support.preconditions import require_program

NODE, LISTED, OTHER = range(3)
SUBNETS = range(200)


class Hosts(NamespaceNetwork):
    """The calling thread moves to NODE, and inside() returns there.

    A node delays its replies to an address from which five logins have
    failed. So OTHER shares many subnets with it, and uses them in turn."""

    def __init__(self, test) -> None:
        for program in "ip", "nft", "nsenter", "ss":
            require_program(program)
        super().__init__(test, 3)
        for place in NODE, OTHER:
            commands = "".join(
                "address add 10.1.%d.%d/24 dev eth0\n" % (subnet, place + 1)
                for subnet in SUBNETS)
            with self.inside(place):
                subprocess.run(["ip", "-batch", "-"], input=commands,
                               text=True, check=True)
        test.addCleanup(self.set_namespace, self.home)
        self.home = os.open("/proc/%d/ns/net" % self.holders[NODE].pid,
                            os.O_RDONLY)
        test.addCleanup(os.close, self.home)
        self.set_namespace(self.home)
        self.subnets = itertools.cycle(SUBNETS)

    def next_address(self, port: int) -> tuple[str, int]:
        """Returns an address of NODE in the next subnet."""
        return "10.1.%d.%d" % (next(self.subnets), NODE + 1), port

    def listening_ports(self) -> set[tuple[str, int]]:
        """Returns the protocol and port of each IP socket at which NODE waits
        for other hosts or its own, whichever process has opened it."""
        lines = subprocess.check_output(
            ["ss", "-Hln", "--tcp", "--udp", "--raw", "--sctp"], text=True)
        return {(words[0], int(words[4].rsplit(":", 1)[1]))
                for words in map(str.split, lines.splitlines())}
