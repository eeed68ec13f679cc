"""A node in a folder of its own, for tests: starts the real bin/server,
finds its ports through the control socket, ends it, leaves nothing behind.

$KVSTORE_BUILD names the build. Processes end with the test that started them,
however it ends.
"""

import contextlib
import ctypes
import fcntl
import glob
import json
import os
import shutil
import signal
import socket
import subprocess
import tempfile
import termios
import time
import weakref
from unittest import TestCase

from support.nodes.interruption import on_interruption
from support.nodes.node_clock import outlast_clients, set_wall_offset
from support.nodes.parent_death import LIBC, die_with_parent
from support.nodes.random_pause import RandomPause
from support.nodes.store_status import store_status
from support.nodes.timeouts import IS_REAL_TIME, timeout_variables
from support.nodes.worker_exits import check_exits
from support.polling import is_overdue, pause_polling

BUILD = os.path.abspath(os.environ.get("KVSTORE_BUILD", "build/release"))
PROGRAMS = os.path.join(BUILD, "bin")

all_nodes: "weakref.WeakSet[Node]" = weakref.WeakSet()
running_nodes: "set[Node]" = set()
random_pause = RandomPause(lambda: {pid for node in running_nodes.copy()
                                    for pid in node.processes()})
random_pause.start_if_requested()

# Of any other variable so called a server would say that it is no setting.
SETTINGS = {name: value for name, value in os.environ.items()
            if name != "KVSTORE_BUILD"}
SERVER = os.path.join(PROGRAMS, "server")
KVCTL = os.path.join(PROGRAMS, "kvctl")
# For data in memory. Containers have 64 MiB by default, which is too little.
SHM = "/dev/shm" if (os.access("/dev/shm", os.W_OK) and
                     shutil.disk_usage("/dev/shm").total >= 512 << 20) else None

# Preloaded into servers, so that a test can move their clocks.
CLOCK = os.path.join(BUILD, "tests/support/nodes/jumping_clock.so")

IS_SANITIZED = os.path.basename(BUILD) in ("asan", "tsan")
# ThreadSanitizer delays the signal that interrupts a slow script.
INTERRUPTS_SCRIPTS = os.path.basename(BUILD) != "tsan"
FINDS_LEAKS = os.path.basename(BUILD) == "asan"

# Set by tests/packages/emulate.py.
IS_EMULATED = "QEMU_LD_PREFIX" in os.environ

# How many times slower than release this build is taken to be.
SLOWNESS = 5 if IS_EMULATED else {"asan": 3, "tsan": 5, "debug": 2}.get(
    os.path.basename(BUILD), 1)
PATIENCE = 20 * max(1, SLOWNESS - 1)

# What no log of a healthy node has in it.
COMPLAINTS = ("AddressSanitizer", "LeakSanitizer", "ThreadSanitizer",
              "runtime error:", "event=check_failed")

CLONE_NEWNS = 0x20000
CLONE_NEWUSER = 0x10000000
MS_REC_PRIVATE = 0x4000 | 0x40000


def remove_all_nodes() -> None:
    for node in list(all_nodes):
        with contextlib.suppress(Exception):  # the others must still go
            node.kill()
        shutil.rmtree(node.folder, True)


# Set by tests/run.sh. Other programs handle Ctrl-C themselves.
if "TEST_NODE_LOGS" in os.environ:
    on_interruption(remove_all_nodes)


def add_variables(variables: dict[str, str],
                  more: dict[str, str]) -> dict[str, str]:
    """Returns an environment with both, and with the libraries of both."""
    joined = {**variables, **more}
    if "LD_PRELOAD" in more:
        joined["LD_PRELOAD"] = " ".join(
            [*variables.get("LD_PRELOAD", "").split(), more["LD_PRELOAD"]])
        # AddressSanitizer refuses to start unless it is the first library.
        joined["ASAN_OPTIONS"] = "verify_asan_link_order=0:" + joined.get(
            "ASAN_OPTIONS", "")
    return joined


def state_of(pid):
    """The letter by which the kernel knows it; None if there is none."""
    try:
        with open("/proc/%d/stat" % pid) as stat:
            return stat.read().rsplit(")", 1)[1].split()[0]
    except (FileNotFoundError, ProcessLookupError):
        return None


def is_idle(pid: int) -> bool:
    """Returns True if the main thread waits for events, has exited, or was
    stopped by the test. STALL and PAUSE put it to sleep amid its work."""
    try:
        with open("/proc/%d/wchan" % pid) as file:
            state, function = state_of(pid), file.read()
    except (FileNotFoundError, ProcessLookupError):
        return True
    if state == "T":
        return not random_pause.holds(pid)
    # A stall may have ended between the two reads.
    return state in ("Z", None) or (
        state == "S" and "nanosleep" not in function and state_of(pid) == "S")


def alive(pid):
    """A zombie's other threads may still be finishing their writes."""
    try:
        return state_of(pid) not in (None, "Z") or len(
            os.listdir("/proc/%d/task" % pid)) > 1
    except (FileNotFoundError, ProcessLookupError):
        return False


def split_address(text):
    """(host, port), or the path of a UNIX socket as it is."""
    if text.startswith("/"):
        return text
    host, port = text.rsplit(":", 1)
    return host.strip("[]"), int(port)


def sockets_of(pid):
    """The inodes of the sockets that a process has open, if we may see them."""
    links = []
    for path in glob.glob("/proc/%d/fd/*" % pid):
        with contextlib.suppress(OSError):  # closed meanwhile
            links.append(os.readlink(path))
    return {link[8:-1] for link in links if link.startswith("socket:[")}


def still_listens(address, inodes):
    """Whether one of these sockets accepts connections at the address. Another
    test may have been given the port since it was closed."""
    with socket.socket() as probe:
        if probe.connect_ex(address) != 0:
            return False
    if not inodes:
        return True
    for path in glob.glob("/proc/net/tcp*"):
        with open(path) as table:
            if any(line.split()[9] in inodes for line in table):
                return True
    return False


def enter_mounts(mounts):
    """Gives this process a tmpfs of so many bytes at each of the folders."""
    uid, gid = os.getuid(), os.getgid()
    flags = CLONE_NEWNS | (0 if uid == 0 else CLONE_NEWUSER)
    if LIBC.unshare(flags) != 0:
        raise OSError(ctypes.get_errno(), "unshare")
    if uid != 0:
        for name, text in (("setgroups", "deny"),
                           ("uid_map", "%d %d 1" % (uid, uid)),
                           ("gid_map", "%d %d 1" % (gid, gid))):
            with open("/proc/self/" + name, "w") as file:
                file.write(text)
    if LIBC.mount(b"none", b"/", None, MS_REC_PRIVATE, None) != 0:
        raise OSError(ctypes.get_errno(), "mount")
    for folder, size in mounts.items():
        if LIBC.mount(b"none", folder.encode(), b"tmpfs", 0,
                      b"size=%d" % size) != 0:
            raise OSError(ctypes.get_errno(), "mount")


def join_mounts(pid):
    """Gives this process the folders that the process has."""
    for kind in ("user", "mnt") if os.getuid() != 0 else ("mnt",):
        fd = os.open("/proc/%d/ns/%s" % (pid, kind), os.O_RDONLY)
        if LIBC.setns(fd, 0) != 0:
            raise OSError(ctypes.get_errno(), "setns")
        os.close(fd)


def mounts_are_allowed():
    """Whether a node may be given folders of limited size."""
    folder = tempfile.mkdtemp(prefix="kvstore-test-")
    try:
        return subprocess.run(
            ["true"], preexec_fn=lambda: enter_mounts({folder: 1 << 20}),
            stderr=subprocess.DEVNULL).returncode == 0
    except (OSError, subprocess.SubprocessError):
        return False
    finally:
        os.rmdir(folder)


class Node:
    """A server in a folder of its own, which goes with the test.

    `parent` is where that folder lies; `mounts` are folders, under it unless
    their paths are absolute, of so many bytes, which only the node sees
    (through inside() we do too).

    The test fails if a worker exits that it has sent no signal. A test that
    ends a worker by other means adds the worker's name to `expected_exits`,
    or to `crashing_workers` if its program is built to crash.
    """

    programs = PROGRAMS

    def __init__(self, test, settings="", flags=(), parent=None, mounts=None):
        self.folder = tempfile.mkdtemp(prefix="kvstore-test-", dir=parent)
        test.addCleanup(shutil.rmtree, self.folder, True)
        self.data = os.path.join(self.folder, "data")
        self.flags = list(flags)
        self.mounts = {os.path.join(self.folder, name): size
                       for name, size in (mounts or {}).items()}
        for folder in self.mounts:
            os.makedirs(folder, exist_ok=True)
        self.holder = None
        self.clock = os.path.join(self.folder, "clock")
        # `make programs` does not build the library, which few tests need.
        if not IS_REAL_TIME and os.path.exists(CLOCK):
            self.set_clock(0)
        # Who says how many workers there are has as many (tests/README.md).
        self.variables = {
            name: value for name, value in SETTINGS.items()
            if "workers" not in settings or not name.endswith("_WORKERS")}
        self.config = os.path.join(self.folder, "kv.yaml")
        with open(self.config, "w") as config:
            config.write(settings)
        self.process = None
        self.test = test
        self.expected_exits = set()
        self.crashing_workers = set()
        all_nodes.add(self)
        test.addCleanup(self.check_exits)
        test.addCleanup(self.keep_log)
        test.addCleanup(self.finish)
        if self.mounts:
            # The mounts last as long as this process.
            self.holder = subprocess.Popen(["sleep", "3600"],
                                           preexec_fn=self._hold)
            test.addCleanup(self.holder.wait)
            test.addCleanup(self.holder.kill)

    def _hold(self):
        enter_mounts(self.mounts)
        die_with_parent()

    def set_clock(self, ahead_s):
        """Makes its wall clock jump; the monotonic one continues. A test that
        runs in real time must first call this before the start."""
        assert os.path.exists(CLOCK), "run make node-programs first"
        set_wall_offset(self.clock, ahead_s)

    def environment(self):
        with open(self.config, errors="replace") as config:
            variables = timeout_variables(config.read(), SLOWNESS)
        variables.update(self.variables)
        if os.path.exists(self.clock):
            variables = add_variables(
                variables, {"LD_PRELOAD": CLOCK, "JUMPING_CLOCK": self.clock})
        return variables

    def prepare(self):
        """Puts a new process where the node is."""
        if self.holder is not None:
            join_mounts(self.holder.pid)
        die_with_parent()

    def start(self, *flags, env=None, wait=True):
        """Starts it; call it on the main thread, whose end ends it too."""
        self.check_exits()
        self.keep_log()
        self.errors = open(os.path.join(self.folder, "stderr"), "w+")
        self.process = subprocess.Popen(
            [os.path.join(self.programs, "server"), "-config", self.config,
             "-data-dir", self.data, "-http-addr", "127.0.0.1:0",
             "-tcp-addr", "127.0.0.1:0", "-metrics-addr", "127.0.0.1:0",
             *self.flags, *flags],
            stdout=subprocess.PIPE, stderr=self.errors, text=True,
            preexec_fn=self.prepare,
            env=add_variables(self.environment(), env or {}))
        running_nodes.add(self)
        if wait:
            self.wait_for(lambda: self.state() == "ready")
        return self

    def inside(self, path):
        """The path by which we see a file of the node's mounts."""
        if self.holder is None:
            return path
        return "/proc/%d/root%s" % (self.holder.pid, path)

    def relay(self):
        """The process that carries the log on; None if there is none."""
        server = self.process.pid
        try:
            with open("/proc/%d/task/%d/children" % (server, server)) as file:
                for pid in map(int, file.read().split()):
                    with open("/proc/%d/comm" % pid) as comm:
                        if comm.read() == "kvstore-log\n":
                            return pid
        except OSError:
            pass  # one of them has ended
        return None

    def settle_log(self):
        """Returns when what was logged so far is where it belongs."""
        relay = self.relay()
        try:
            pipe = os.open("/proc/%d/fd/2" % self.process.pid,
                           os.O_RDONLY | os.O_NONBLOCK)
        except OSError:
            return
        deadline = time.monotonic() + PATIENCE
        while relay is not None and time.monotonic() < deadline:
            waiting = fcntl.ioctl(pipe, termios.FIONREAD, bytes(4))
            if waiting == bytes(4) and state_of(relay) in ("S", "Z", None):
                break
            time.sleep(0.001)
        os.close(pipe)

    def log(self):
        if self.process is not None and self.process.returncode is None:
            self.settle_log()
        with open(os.path.join(self.folder, "stderr"),
                  errors="replace") as file:
            return file.read()

    def keep_log(self):
        """Appends the log of its last run to a file in $TEST_NODE_LOGS, which
        tests/run.sh removes unless the test fails."""
        folder = os.environ.get("TEST_NODE_LOGS")
        if not folder or self.process is None:
            return
        case = self.test.id() if isinstance(self.test, TestCase) else "shared"
        name = "%s.%s.log" % (case, os.path.basename(self.folder))
        # A test may have removed the log, or dropped its privileges.
        with contextlib.suppress(OSError), \
                open(os.path.join(self.folder, "stderr"), "rb") as log:
            os.makedirs(folder, exist_ok=True)
            with open(os.path.join(folder, name), "ab") as kept:
                shutil.copyfileobj(log, kept)

    def check_exits(self):
        """Checks the log of its last run."""
        # A test may have removed the log, or dropped its privileges.
        with contextlib.suppress(OSError):
            check_exits(self.log(), self.expected_exits, self.crashing_workers)

    def runtime_path(self, name: str) -> str:
        """The path by which we see a file of its runtime directory."""
        with open(self.inside(os.path.join(self.data, "runtime"))) as file:
            return self.inside(os.path.join(file.read().rstrip("\n"), name))

    def ask(self, line):
        with socket.socket(socket.AF_UNIX) as connection:
            connection.settimeout(PATIENCE)
            connection.connect(self.runtime_path("control.sock"))
            connection.sendall(line.encode() + b"\n")
            with connection.makefile() as answer:
                return json.loads(answer.readline())

    def state(self):
        try:
            return self.ask("status")["state"]
        except (OSError, json.JSONDecodeError):
            return None

    def worker(self, name):
        workers = self.ask("worker list")["workers"]
        return next(w for w in workers if w["name"] == name)

    def pids(self):
        return [w["pid"] for w in self.ask("worker list")["workers"]]

    def processes(self) -> set[int]:
        """The server and all its children, without asking the server."""
        server = self.process.pid
        try:
            with open("/proc/%d/task/%d/children" % (server, server)) as file:
                return {server, *map(int, file.read().split())}
        except (FileNotFoundError, ProcessLookupError):
            return set()

    def is_settled(self):
        """Ready, and no former process of a worker takes connections."""
        return self.state() == "ready" and self.processes() - {
            self.process.pid, self.relay()} == set(self.pids())

    def address(self, role):
        """(host, port) of the door of this role: http, tcp, exporter; of
        socket its path."""
        for listener in self.ask("status")["listeners"]:
            if listener["role"] == role:
                return split_address(listener["address"])
        raise KeyError(role)

    def wait_for(self, condition, patience=PATIENCE):
        started = time.monotonic()
        while not condition():
            if is_overdue(started, patience) or (
                    self.process.poll() is not None and not condition()):
                raise AssertionError("it did not come about; server %s:\n%s" %
                                     (self.process.poll(), self.log()))
            pause_polling(started)

    def has_pending_work(self) -> bool:
        """A store that is restarting may have some. Release 0.5.0 does not
        report whether it counts."""
        status = store_status(self.runtime_path("sink-0.sock"), PATIENCE)
        return status is None or status["compacting"] or status.get(
            "counting", False)

    def settle(self) -> None:
        """Returns when no flush, compaction or count of sizes is running or
        due. The active memtable is not flushed. A store that has not flushed
        for 10 seconds may start further compactions. It does not wait for work
        that a timer paces: collecting removed values, closing removed tables,
        and the next periodic count. The files of replaced tables may still
        exist for a moment."""
        self.wait_for(lambda: not self.has_pending_work(), 6 * PATIENCE)

    def wait(self):
        code = self.process.wait(PATIENCE)
        running_nodes.discard(self)
        self.process.stdout.close()
        self.errors.close()
        return code

    def end(self):
        self.process.send_signal(signal.SIGTERM)
        if not IS_REAL_TIME and os.path.exists(self.clock):
            outlast_clients(self)
        return self.wait()

    def end_clean(self):
        """Ends it in order; AssertionError if something is left behind."""
        status = self.ask("status")
        sockets = sockets_of(self.process.pid)
        code = self.end()
        assert code == 0, "exit code %d\n%s" % (code, self.log()[-8000:])
        left = [w["name"] for w in status["workers"] if alive(w["pid"])]
        assert not left, "still running: %s" % left
        assert not os.path.exists(self.inside(status["runtime_dir"]))
        for listener in status["listeners"]:
            address = split_address(listener["address"])
            if isinstance(address, str):
                assert not os.path.exists(address), address
                continue
            assert not still_listens(address, sockets), listener
        self.check_log()

    def check_log(self):
        log = self.log()
        for complaint in COMPLAINTS:
            assert complaint not in log, log[-20000:]

    def finish(self):
        """Only what ends in order tells what it has leaked."""
        if FINDS_LEAKS and self.process and self.process.poll() is None:
            self.end()
            self.check_log()
        self.kill()

    def kill(self):
        """SIGKILL to the server, which none of its workers outlives."""
        running_nodes.discard(self)
        if self.process is None:
            return
        if self.process.poll() is None:
            try:
                pids = self.pids()
            except (OSError, ValueError, KeyError):
                pids = []
            self.process.kill()
            self.wait()
            deadline = time.monotonic() + PATIENCE
            while any(alive(pid) for pid in pids if pid):
                assert time.monotonic() < deadline, "workers outlive it"
                time.sleep(0.005)
        try:
            with open(os.path.join(self.data, "runtime")) as file:
                shutil.rmtree(file.read().rstrip("\n"), True)
        except OSError:
            pass  # never started, or in a mount, which goes with the node
