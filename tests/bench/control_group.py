"""A limit on the memory of processes, including the page cache that they fill
and the memory file system that they write to. Creating it needs root."""

import contextlib
import os
import re
from collections.abc import Iterator

ROOT = "/sys/fs/cgroup"


def current_group(is_version_1: bool) -> str:
    with open("/proc/self/cgroup") as file:
        path = re.search(r"^\d+:%s:(.*)" % ("memory" * is_version_1),
                         file.read(), re.M)[1]
    return ROOT + "/memory" * is_version_1 + path


def join(group: str) -> None:
    with open(os.path.join(group, "cgroup.procs"), "w") as file:
        file.write(str(os.getpid()))


class ControlGroup:
    """Version 1 or 2, whichever the machine has."""

    def __init__(self, limit_bytes: int) -> None:
        name = "kvstore-bench-%d" % os.getpid()
        self.is_version_1 = os.path.isdir(ROOT + "/memory")
        if self.is_version_1:
            self.path = os.path.join(current_group(True), name)
            limit_file = "memory.limit_in_bytes"
        else:
            # In version 2, a group that has processes cannot limit children.
            self.path = os.path.join(ROOT, name)
            limit_file = "memory.max"
            with open(ROOT + "/cgroup.subtree_control", "w") as file:
                file.write("+memory")
        os.mkdir(self.path)
        with open(os.path.join(self.path, limit_file), "w") as file:
            file.write(str(limit_bytes))

    def enter(self) -> None:
        join(self.path)

    @contextlib.contextmanager
    def entered(self) -> Iterator[None]:
        """The processes that start meanwhile stay in the group."""
        previous = current_group(self.is_version_1)
        self.enter()
        try:
            yield
        finally:
            join(previous)

    def pids(self) -> set[int]:
        with open(os.path.join(self.path, "cgroup.procs")) as file:
            return set(map(int, file))

    def remove(self) -> None:
        os.rmdir(self.path)
