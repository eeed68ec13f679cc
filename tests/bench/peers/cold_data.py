"""Takes a server's files out of the page cache, and shows that they were out.
"""

import ctypes
import mmap
import os
import re

from peers.rows import InvalidRun
from support.nodes.parent_death import LIBC

# A server reads some indexes when it starts.
RESIDENT_SHARE_MAX = 0.25
# An operation on cold data reads a page of 4 KiB, or several.
READ_BYTES_MIN = 1024


def list_files(directory: str) -> list[str]:
    return [os.path.join(path, name)
            for path, _, names in os.walk(directory) for name in names]


def drop_pages(directory: str) -> None:
    """Drops the cached pages of files that are not mapped."""
    for path in list_files(directory):
        with open(path, "rb") as file:
            os.fsync(file.fileno())
            os.posix_fadvise(file.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)


def resident_bytes(path: str) -> int:
    # ctypes gives the address of a writable mapping only.
    with open(path, "rb") as file, mmap.mmap(
            file.fileno(), 0, access=mmap.ACCESS_COPY) as mapping:
        pages = ctypes.create_string_buffer(-(-len(mapping) // mmap.PAGESIZE))
        if LIBC.mincore(ctypes.byref(ctypes.c_char.from_buffer(mapping)),
                        ctypes.c_size_t(len(mapping)), pages) != 0:
            raise OSError(ctypes.get_errno(), "mincore", path)
    return mmap.PAGESIZE * sum(flags & 1 for flags in pages.raw)


def check_not_resident(paths: list[str]) -> None:
    if not paths:
        raise InvalidRun("the data is not cold: the server has no tables")
    resident = sum(map(resident_bytes, paths))
    size = sum(map(os.path.getsize, paths))
    if resident > RESIDENT_SHARE_MAX * size:
        raise InvalidRun("the data is not cold: %d of %d bytes are in memory"
                         % (resident, size))


def disk_read_bytes(pids: list[int]) -> int:
    total = 0
    for pid in pids:
        with open("/proc/%d/io" % pid) as file:
            total += int(re.search(r"^read_bytes: (\d+)", file.read(), re.M)[1])
    return total


def check_disk_reads(read_bytes: int, operations: int) -> None:
    if read_bytes < READ_BYTES_MIN * operations:
        raise InvalidRun("the data was not cold: %d operations read %d bytes "
                         "from the disk" % (operations, read_bytes))
