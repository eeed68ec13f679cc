"""A shell for the manual's commands, in which the documented ports are those of
a test's nodes, since a test may not take the real ones."""

import os
import re
import subprocess
import termios

from support.nodes.kvctl import stretch_timeouts
from support.nodes.node import PATIENCE, PROGRAMS, Node
from support.preconditions import open_terminal, require_program

# The ports of the first node. Those of further nodes follow them.
PORTS = {"http": 8080, "tcp": 9090, "exporter": 2112, "cluster": 7000,
         "sentinel": 26379}
PORT = re.compile(r"(localhost:|127\.0\.0\.1:|-p )(\d+)\b")


def run_on_terminal(command: str, folder: str,
                    environment: dict[str, str]) -> tuple[int, str]:
    """Returns the exit code, and all that a terminal shows."""
    ours, theirs = open_terminal()
    modes = termios.tcgetattr(theirs)
    modes[1] &= ~termios.OPOST  # line ends stay what they are
    termios.tcsetattr(theirs, termios.TCSANOW, modes)
    process = subprocess.Popen(
        ["/bin/sh", "-c", command], cwd=folder, env=environment,
        stdin=subprocess.DEVNULL, stdout=theirs, stderr=theirs)
    os.close(theirs)
    shown = b""
    try:
        while True:
            shown += os.read(ours, 65536)
    except OSError:  # how a terminal says that nobody writes any more
        os.close(ours)
    # redis-cli reports the time of a slow command that it read from its input.
    return process.wait(PATIENCE), re.sub(
        r"(?m)^\(\d+\.\d\ds\)\n", "", shown.decode())


class Shell:
    """Runs in the first node's directory, which gets a ./bin like a clone."""

    def __init__(self, nodes: list[Node],
                 environment: dict[str, str] | None = None) -> None:
        require_program("curl")
        require_program("redis-cli")
        self.folder = nodes[0].folder
        if not os.path.islink(self.folder + "/bin"):
            os.symlink(PROGRAMS, self.folder + "/bin")
        self.ports = {
            str(PORTS[listener["role"]] + index):
                listener["address"].rpartition(":")[2]
            for index, node in enumerate(nodes)
            for listener in node.ask("status")["listeners"]
            if listener["role"] in PORTS}
        self.environment = stretch_timeouts({
            **{name: value
               for name, value in (environment or os.environ).items()
               if not name.startswith(("KVSTORE_", "XDG_"))},
            "HOME": self.folder, "PATH": PROGRAMS + ":" + os.environ["PATH"],
            "KVSTORE_ENDPOINT": "127.0.0.1:" + self.ports["9090"]})

    def redis_address(self) -> tuple[str, int]:
        return "127.0.0.1", int(self.ports["9090"])

    def with_own_ports(self, command: str) -> str:
        """Raises KeyError for a port that none of the nodes has."""
        return PORT.sub(lambda port: port[1] + self.ports[port[2]], command)

    def with_documented_ports(self, shown: str) -> str:
        documented = {own: port for port, own in self.ports.items()}
        return re.sub(r'(?<=127\.0\.0\.1:)\d+|(?<=")\d+(?="$)',
                      lambda port: documented.get(port[0], port[0]), shown,
                      flags=re.M)

    def type(self, command: str) -> tuple[int, str, str]:
        done = subprocess.run(
            ["/bin/sh", "-c", self.with_own_ports(command)], cwd=self.folder,
            env=self.environment, capture_output=True, text=True,
            timeout=PATIENCE)
        return done.returncode, done.stdout, done.stderr

    def type_on_terminal(self, command: str) -> tuple[int, str]:
        return run_on_terminal(self.with_own_ports(command), self.folder,
                               self.environment)
