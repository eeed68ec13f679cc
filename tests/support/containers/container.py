"""Containers of an image, run as an engine would: each with its own namespaces,
a read-only root, and an address on the test's network.

They need root, and no engine. They end with the test that started them.
"""

import contextlib
import ctypes
import importlib.util
import json
import os
import shutil
import signal
import subprocess
import sys
import tempfile
import time
import unittest

from support.nodes.node import BUILD, LIBC, PATIENCE, die_with_parent
from support.nodes.worker_exits import check_exits
from support.polling import is_overdue, pause_polling
from support.preconditions import require_program

CLONE_NEWNET = 0x40000000
HERE = os.path.dirname(os.path.abspath(__file__))


def run(*words):
    subprocess.run(words, check=True, stdout=subprocess.PIPE)


def require_containers():
    """Skips the calling test module if containers cannot run here."""
    if os.getuid() != 0 or os.path.basename(BUILD) in ("asan", "tsan"):
        print("NOT RUN: containers need root, and no sanitizer")
        sys.exit(0)
    for program in "unshare", "nsenter", "ip", "mount":
        require_program(program)
    if importlib.util.find_spec("yaml") is None:
        raise unittest.SkipTest("python3-yaml is not installed")
    probe = subprocess.run(
        ["unshare", "--mount", "--net", "--pid", "--uts", "--fork",
         "mount", "-t", "proc", "proc", "/proc"],
        capture_output=True, text=True)
    if probe.returncode != 0:
        raise unittest.SkipTest("containers need namespaces: " +
                                probe.stderr.partition("\n")[0])


class Image:
    """An OCI archive, unpacked: its root, and how it is to be run. Of
    several architectures, it is the first."""

    def __init__(self, test, archive):
        folder = tempfile.mkdtemp(prefix="kvstore-image-")
        test.addClassCleanup(shutil.rmtree, folder)
        os.chmod(folder, 0o755)
        self.layout = os.path.join(folder, "layout")
        self.root = os.path.join(folder, "root")
        os.mkdir(self.layout)
        os.mkdir(self.root)
        run("tar", "-C", self.layout, "-xf", archive)
        self.index = self.read("index.json")
        self.manifest = self.blob(self.index["manifests"][0])
        if "manifests" in self.manifest:
            self.manifest = self.blob(self.manifest["manifests"][0])
        self.config = self.blob(self.manifest["config"])
        for layer in self.manifest["layers"]:
            run("tar", "-C", self.root, "-xpzf", self.path(layer))

    def path(self, descriptor):
        return os.path.join(self.layout, "blobs",
                            descriptor["digest"].replace(":", "/"))

    def read(self, name):
        with open(os.path.join(self.layout, name)) as file:
            return json.load(file)

    def blob(self, descriptor):
        return self.read(self.path(descriptor))


class Network:
    """A bridge, which this process has to itself: it is one more host there."""

    PREFIX = "10.66.0."

    def __init__(self):
        if LIBC.unshare(CLONE_NEWNET) != 0:
            raise OSError(ctypes.get_errno(), "unshare")
        run("ip", "link", "set", "lo", "up")
        # By default a bridge has the lowest MAC address of its ports. If that
        # container ends, the others lose this host until their ARP entries
        # expire.
        run("ip", "link", "add", "hosts", "address", "02:00:00:00:00:01",
            "type", "bridge")
        run("ip", "address", "add", self.PREFIX + "1/24", "dev", "hosts")
        run("ip", "link", "set", "hosts", "up")

    def connect(self, address, pid):
        """Gives the namespace of the process that address."""
        door = "host" + address.rsplit(".", 1)[1]
        enter = ("nsenter", "-n", "-t", str(pid), "ip")
        # The kernel may still have the one of who had this address before.
        subprocess.run(["ip", "link", "delete", door],
                       stderr=subprocess.DEVNULL)
        run("ip", "link", "add", door, "type", "veth", "peer", "name", "eth0",
            "netns", str(pid))
        run("ip", "link", "set", door, "master", "hosts", "up")
        run(*enter, "address", "add", address + "/24", "dev", "eth0")
        run(*enter, "link", "set", "eth0", "up")


class Container:
    """`volumes` are {path inside: path here}, `user` as "uid:gid:group"."""

    def __init__(self, test, image, network, name, address, environment=None,
                 volumes=None, user=None, shm_bytes=64 << 20):
        self.image = image
        self.network = network
        self.name = name
        self.address = address
        settings = image.config["config"]
        self.command = settings["Entrypoint"] + settings.get("Cmd", [])
        self.variables = settings["Env"] + [
            "%s=%s" % pair for pair in (environment or {}).items()]
        self.volumes = ["%s:%s" % (here, inside)
                        for inside, here in (volumes or {}).items()]
        self.user = user or settings.get("User", "0:0")
        self.shm_bytes = shm_bytes
        self.output = tempfile.TemporaryFile("w+")
        test.addCleanup(self.output.close)
        self.process = None
        self.expected_exits = set()
        test.addCleanup(lambda: check_exits(self.log(), self.expected_exits))
        test.addCleanup(self.kill)

    def as_user(self, words, variables=()):
        """Returns the command that runs `words` inside, as the user and with
        the user's environment."""
        return ["env", "-i", *self.variables, *variables,
                os.path.join(HERE, "become_user.py"), self.image.root,
                self.image.config["config"]["WorkingDir"], self.user, *words]

    def start(self):
        self.process = subprocess.Popen(
            ["unshare", "--mount", "--pid", "--uts", "--ipc", "--net",
             "--fork", "--kill-child",
             os.path.join(HERE, "enter_container.sh"), self.image.root,
             self.name, str(self.shm_bytes), *self.volumes, "--",
             *self.as_user(self.command)],
            stdin=subprocess.PIPE, stdout=self.output, stderr=self.output,
            preexec_fn=die_with_parent)
        self.wait_for(self.first)
        self.network.connect(self.address, self.first())
        self.process.stdin.write(b"\n")
        self.process.stdin.close()
        return self

    def first(self):
        """Its first process, by the number that it has here; None: not yet."""
        path = "/proc/%d/task/%d/children" % ((self.process.pid,) * 2)
        with open(path) as file:
            children = file.read().split()
        return int(children[0]) if children else None

    def inside(self, words, variables=()):
        """Returns a command that runs `words` in the container."""
        return ["nsenter", "-m", "-p", "-u", "-i", "-n", "-t",
                str(self.first()), *self.as_user(words, variables)]

    def execute(self, *words):
        """Runs a program inside, as `docker exec` does."""
        return subprocess.run(self.inside(words), capture_output=True,
                              text=True)

    def log(self):
        self.output.seek(0)
        return self.output.read()

    def wait_for(self, condition, patience=3 * PATIENCE):
        started = time.monotonic()
        while not condition():
            if (is_overdue(started, patience) or
                    self.process.poll() is not None):
                raise AssertionError("%s (%s): it did not come about:\n%s" % (
                    self.name, self.process.poll(), self.log()))
            pause_polling(started)

    def wait_until_healthy(self, *check):
        self.wait_for(lambda: self.execute(*check).returncode == 0)

    def end(self):
        """Its exit code after SIGTERM."""
        os.kill(self.first(), signal.SIGTERM)
        return self.process.wait(PATIENCE)

    def kill(self):
        """Returns when all its processes have ended."""
        if self.process is not None and self.process.poll() is None:
            # unshare waits for the first process, which outlives all others.
            with contextlib.suppress(ProcessLookupError):
                os.kill(self.first() or self.process.pid, signal.SIGKILL)
            self.process.wait()
