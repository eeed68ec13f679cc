"""The servers of bench_peers.py, and the two set-ups in which they run."""

import contextlib
import glob
import os
import re
import sys
import time
from types import SimpleNamespace
from typing import NamedTuple

from control_group import ControlGroup
from load import Peer, cpu_seconds, cpu_until_idle, free_port
from peers.cold_data import list_files
from peers.rows import InvalidRun, Row, call
from support.nodes.kvctl import kvctl_text
from support.nodes.memory_sampler import allocated_bytes, anonymous_bytes
from support.nodes.metrics import metric
from support.nodes.node import Node

SERVERS = os.environ.get("NEWER_SERVERS", "build/servers")
EVERYSEC = "valkey-everysec"
PROGRAMS = {"redis": "redis-server", "valkey": "valkey-server",
            "kvrocks": "kvrocks", EVERYSEC: "valkey-server"}
SLOW_SYNC = "tests/support/disk/slow_sync.so"
CORES = sorted(os.sched_getaffinity(0))
HALF = max(1, len(CORES) // 2)


class Setup(NamedTuple):
    server_cores: list[int]
    client_cores: list[int]
    sync_library: str | None  # delays each sync
    rewrites_aof: bool


def find_setup(name: str, build: str) -> Setup:
    if len(CORES) < 2:
        raise InvalidRun("both set-ups need two processors")
    if name == "pinned":
        return Setup(CORES[HALF:], CORES[:HALF], None, False)
    return Setup(CORES, CORES, os.path.join(build, SLOW_SYNC), True)


class Server:
    """A server with its files in `directory`. It can be started again."""

    syncs_each_write = True
    quorum_wait = ""  # a command that ends each pipeline of writes
    idle_seconds = 0.1  # without work, after which it counts as idle

    def __init__(self, setup: Setup, directory: str) -> None:
        self.setup = setup
        self.directory = directory
        self.data = os.path.join(directory, "data")
        self.sync_counter = os.path.join(directory, "syncs")
        self.cleanup = contextlib.ExitStack()
        self.port = 0
        self.group: ControlGroup | None = None
        # Further variables of kvstore, or lines of a peer's configuration.
        self.options: dict[str, str] = {}

    def start(self) -> contextlib.ExitStack:
        """Returns the context at whose end the server stops."""
        variables = {}
        if self.setup.sync_library:
            with open(self.sync_counter, "wb") as file:
                file.write(bytes(8))
            variables = {"LD_PRELOAD": self.setup.sync_library,
                         "SLOW_SYNC": self.sync_counter}
        with self.cleanup:
            os.sched_setaffinity(0, self.setup.server_cores)
            with self.group.entered() if self.group \
                    else contextlib.nullcontext():
                self.launch(variables)
            os.sched_setaffinity(0, self.setup.client_cores)
            return self.cleanup.pop_all()

    def launch(self, variables: dict[str, str]) -> None:
        raise NotImplementedError

    def configure(self, row: Row) -> None:
        """Sets the options that the row needs, before the start."""

    def pids(self) -> list[int]:
        raise NotImplementedError

    def flush(self) -> None:
        """Writes to sorted files what is only in the log."""

    def checkpoint(self) -> None:
        """Does now the background work that past writes would cause later."""
        self.flush()

    def tables(self) -> list[str]:
        """Returns the paths of the sorted files."""
        return [path for path in list_files(self.data)
                if path.endswith(".sst")]

    def settle(self) -> None:
        """Returns when the server reports no background work."""

    def count_work(self) -> dict[str, int]:
        """Returns how often it has done each kind of background work."""
        return {}

    def wait_until_idle(self) -> float:
        """Returns its CPU time."""
        self.settle()
        return cpu_until_idle(self.pids(), self.idle_seconds)

    def memory_bytes(self) -> int:
        """Returns the memory that the kernel cannot reclaim."""
        total = 0
        for pid in self.pids():
            with open("/proc/%d/statm" % pid, "rb") as file:
                total += anonymous_bytes(file.fileno())
        return total

    def delayed_syncs(self) -> int:
        if not self.setup.sync_library:
            return 0
        with open(self.sync_counter, "rb") as file:
            return int.from_bytes(file.read(), sys.byteorder)

    def check_setup(self) -> None:
        for pid in self.pids():
            cores = sorted(os.sched_getaffinity(pid))
            if cores != self.setup.server_cores:
                raise InvalidRun("process %d runs on processors %s, not %s" % (
                    pid, cores, self.setup.server_cores))
        if self.group and not self.group.pids() >= set(self.pids()):
            raise InvalidRun("a process runs without the memory cap")

    def frontend_cpu_seconds(self) -> list[float]:
        """Returns the CPU time of each of kvstore's frontends for RESP."""
        return []


def has_removed_table(pid: int) -> bool:
    for path in glob.glob("/proc/%d/fd/*" % pid):
        with contextlib.suppress(FileNotFoundError):
            if os.readlink(path).endswith(".sst (deleted)"):
                return True
    return False


class Kvstore(Server):
    def __init__(self, setup: Setup, directory: str, build: str) -> None:
        super().__init__(setup, directory)
        self.programs = os.path.join(build, "bin")

    def launch(self, variables: dict[str, str]) -> None:
        self.node = Node(SimpleNamespace(addCleanup=self.cleanup.callback),
                         parent=self.directory)
        self.nodes = [self.node]
        self.node.programs = self.programs
        self.node.data = self.data
        self.port = self.node.start(
            env=variables | self.options).address("tcp")[1]
        self.cleanup.callback(self.node.end)

    def configure(self, row: Row) -> None:
        if row.frontends:
            self.options["KVSTORE_TCP_WORKERS"] = str(row.frontends)

    def pids(self) -> list[int]:
        return sorted(pid for node in self.nodes for pid in node.processes())

    def frontend_cpu_seconds(self) -> list[float]:
        return [cpu_seconds([worker["pid"]])
                for worker in self.node.ask("worker list")["workers"]
                if worker["name"].startswith("tcp")]

    def flush(self) -> None:
        for node in self.nodes:
            kvctl_text(node, "flush", wait=60,
                       program=os.path.join(self.programs, "kvctl"))

    def checkpoint(self) -> None:
        """Also waits until the replaced tables are freed, which delays syncs
        if the file system is mounted with `discard`."""
        self.flush()
        self.settle()
        self.node.wait_for(lambda: not any(map(has_removed_table, self.pids())))

    def settle(self) -> None:
        for node in self.nodes:
            node.settle()

    def count_work(self) -> dict[str, int]:
        return {name: int(metric(self.node, f"kvstore_{name}_total"))
                for name in ("flushes", "compactions")}

    def memory_bytes(self) -> int:
        return super().memory_bytes() + sum(
            allocated_bytes(node.ask("status")["runtime_dir"])
            for node in self.nodes)


class OtherServer(Server):
    def __init__(self, setup: Setup, directory: str, name: str) -> None:
        super().__init__(setup, directory)
        self.program = os.path.join(SERVERS, PROGRAMS[name])
        self.syncs_each_write = name != EVERYSEC

    def settings(self) -> dict[str, str]:
        raise NotImplementedError

    def arguments(self, config: str) -> list[str]:
        return [self.program, config]

    def launch(self, variables: dict[str, str]) -> None:
        self.port = free_port()
        os.makedirs(self.data, exist_ok=True)
        settings = {"port": self.port, "bind": "127.0.0.1", "dir": self.data,
                    **self.settings(), **self.options}
        config = os.path.join(self.directory, "server.conf")
        with open(config, "w") as file:
            file.writelines("%s %s\n" % (name, value or '""')
                            for name, value in settings.items())
        self.peer = Peer(self.arguments(config), self.port, variables)
        self.cleanup.callback(self.peer.end)

    def pids(self) -> list[int]:
        return self.peer.pids()

    def info(self, section: str, *names: str) -> int:
        """Returns the sum of these fields. Kvrocks repeats some for each
        column family."""
        text = call(self.port, "INFO", section).decode()
        total = 0
        for name in names:
            values = re.findall(r"^%s(?:\[\w+\])?:(\d+)" % name, text, re.M)
            if not values:
                raise InvalidRun("INFO %s has no %s" % (section, name))
            total += sum(map(int, values))
        return total

    def setting(self, name: str) -> str:
        return call(self.port, "CONFIG", "GET", name)[1].decode()

    def check_setup(self) -> None:
        super().check_setup()
        for name, value in self.settings().items():
            if self.setting(name) != value:
                raise InvalidRun("%s is %s, not %s" % (
                    name, self.setting(name), value))


class Redis(OtherServer):
    """Also Valkey."""

    def settings(self) -> dict[str, str]:
        return {
            "save": "", "appendonly": "yes",
            "appendfsync": "always" if self.syncs_each_write else "everysec",
            # 100 is the default.
            "auto-aof-rewrite-percentage":
                "100" if self.setup.rewrites_aof else "0"}

    def checkpoint(self) -> None:
        if self.setup.rewrites_aof:
            self.settle()
            call(self.port, "BGREWRITEAOF")

    def is_rewrite_due(self) -> bool:
        return self.setup.rewrites_aof and self.info(
            "persistence", "aof_current_size") > max(
                int(self.setting("auto-aof-rewrite-min-size")),
                2 * self.info("persistence", "aof_base_size"))

    def settle(self) -> None:
        deadline = time.monotonic() + 120
        while self.is_rewrite_due() or self.info(
                "persistence", "aof_rewrite_in_progress",
                "aof_rewrite_scheduled"):
            if time.monotonic() > deadline:
                raise InvalidRun("the AOF is not rewritten")
            time.sleep(0.1)

    def count_work(self) -> dict[str, int]:
        return {"rewrites": self.info("persistence", "aof_rewrites")}


class Kvrocks(OtherServer):
    def settings(self) -> dict[str, str]:
        return {"workers": "8", "rocksdb.write_options.sync": "yes"}

    def configure(self, row: Row) -> None:
        """Its default caches exceed the cap. kvstore sizes its own by the cap,
        and does not compress."""
        if row.is_capped:
            self.options.update({
                "rocksdb.block_cache_size": "128",
                "rocksdb.write_buffer_size": "32",
                "rocksdb.compression": "no"})

    def arguments(self, config: str) -> list[str]:
        return [self.program, "-c", config]

    def flush(self) -> None:
        call(self.port, "FLUSHMEMTABLE")

    def settle(self) -> None:
        while self.info("rocksdb", "num_running_flushes",
                        "num_running_compactions"):
            time.sleep(0.1)

    def count_work(self) -> dict[str, int]:
        return {"flushes": self.info("rocksdb", "flush_count"),
                "compactions": self.info("rocksdb", "compaction_count")}
