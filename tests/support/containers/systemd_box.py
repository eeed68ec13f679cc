"""A real systemd in a copy of this machine, which goes with the test: boot.sh
makes it. Needs root, systemd, and cgroups of version 2."""

import os
import shutil
import subprocess
import tempfile
import time

from nemesis.networks import NamespaceNetwork

ROOT = os.path.abspath(os.path.join(os.path.dirname(__file__),
                                    "..", "..", ".."))
PATIENCE = 60


def cgroups():
    """Where version 2 is mounted; None if it is not."""
    with open("/proc/mounts") as mounts:
        return next((line.split()[1] for line in mounts
                     if line.split()[2] == "cgroup2"), None)


def is_possible():
    return os.getuid() == 0 and cgroups() is not None and \
        os.path.exists("/lib/systemd/systemd")


class Box:
    def __init__(self, test):
        self.folder = tempfile.mkdtemp(prefix="kvstore-test-")
        test.addCleanup(shutil.rmtree, self.folder, True)
        self.group = os.path.join(cgroups(), os.path.basename(self.folder))
        os.mkdir(self.group)
        test.addCleanup(self.remove_group)
        self.process = subprocess.Popen(
            ["unshare", "--mount", "--pid", "--net", "--uts", "--ipc",
             "--cgroup", "--fork", "--kill-child", "--propagation", "private",
             os.path.join(ROOT, "tests/support/containers/boot.sh"),
             self.folder, ROOT],
            preexec_fn=self.enter_group, stdin=subprocess.DEVNULL,
            stdout=subprocess.DEVNULL)
        test.addCleanup(self.end)
        self.wait_for(lambda: self.first() is not None)
        self.wait_for(lambda: self.run("systemctl is-system-running").stdout
                      .strip() in ("running", "degraded"))

    def enter_group(self):
        with open(os.path.join(self.group, "cgroup.procs"), "w") as file:
            file.write(str(os.getpid()))

    def first(self):
        """The process that is number 1 there; None before it is."""
        pid = self.process.pid
        with open("/proc/%d/task/%d/children" % (pid, pid)) as file:
            return next(iter(file.read().split()), None)

    def run(self, command, **environment):
        """Typed by root in the checkout."""
        return subprocess.run(
            ["nsenter", "--target", self.first(), "--all", "env", "-i",
             "PATH=/usr/sbin:/usr/bin:/sbin:/bin", "HOME=/root", "LANG=C.UTF-8",
             *("%s=%s" % pair for pair in environment.items()),
             "sh", "-c", "cd %s && %s" % (ROOT, command)],
            text=True, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT, check=False)

    def wait_for(self, condition):
        deadline = time.monotonic() + PATIENCE
        while not condition():
            assert self.process.poll() is None, "it has ended"
            assert time.monotonic() < deadline, "it did not come about"
            time.sleep(0.2)

    def end(self):
        self.process.kill()
        self.process.wait()

    def remove_group(self):
        """It is empty soon after its last process was killed."""
        deadline = time.monotonic() + PATIENCE
        for folder, _, _ in os.walk(self.group, topdown=False):
            while True:
                try:
                    os.rmdir(folder)
                    break
                except OSError:
                    assert time.monotonic() < deadline, folder
                    time.sleep(0.1)


def connect_boxes(test, *names: str) -> list[Box]:
    """Starts hosts that reach each other by these names, and nothing else."""
    switch = NamespaceNetwork.make_namespace(test)
    NamespaceNetwork.run(switch, "ip link add hub type bridge",
                         "ip link set hub up")
    hosts = "".join("%s %s\n" % (NamespaceNetwork.host(place), name)
                    for place, name in enumerate(names))
    boxes = [Box(test) for _ in names]
    for place, box in enumerate(boxes):
        NamespaceNetwork.run(
            switch, "ip link add port%d type veth peer name eth0 netns %s" % (
                place, box.first()), "ip link set port%d master hub up" % place)
        box.run("hostname %s && printf '127.0.0.1 localhost\n%s' >/etc/hosts "
                "&& ip link set eth0 up && ip address add %s/24 dev eth0" % (
                    names[place], hosts, NamespaceNetwork.host(place))
                ).check_returncode()
    return boxes
