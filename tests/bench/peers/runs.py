"""Measures one run of a row on one server, and checks that it was valid."""

import os
import time
from typing import Iterable, NamedTuple

from load import cpu_seconds
from peers.client import Totals
from peers.cold_data import (check_disk_reads, check_not_resident,
                             disk_read_bytes)
from peers.rows import CONNECTIONS, InvalidRun, Row, Run, check_data, send_fill
from peers.servers import Server

# A virtual machine may return the pages that the fill has freed to its host.
# That takes several rounds of 2 s, and each can stall the disk for 0.1 s.
PAUSE_BEFORE_LATENCY_S = 8
# A warm-up draws other keys than any round.
WARM_UP_SEEDS = 1000
# Of the data of a capped row, at least this share does not fit in memory.
UNCACHED_SHARE_MIN = 1 / 6
# A frontend with less of the frontends' CPU time has had no active client.
FRONTEND_SHARE_MIN = 0.05
# Of a row's several frontends, this many must have had clients.
BUSY_FRONTENDS_MIN = 3


class Result(NamedTuple):
    rate: float  # operations per second
    p999_ms: float | None
    cpu_us: float  # for each operation
    memory_mib: float  # when idle after the run
    work: dict[str, int]
    totals: Totals  # as the client has counted


def store_data(server: Server, requests: Iterable[bytes]) -> None:
    """Leaves the server idle, with no flush or rewrite to make up for."""
    send_fill(server.port, requests)
    server.checkpoint()
    server.wait_until_idle()


def check_syncs(server: Server, syncs: int, operations: float,
                depth: int) -> None:
    """A sync can cover at most the operations that are in flight."""
    least = -(-operations // (CONNECTIONS * depth)) \
        if server.syncs_each_write else 0
    if server.setup.sync_library and syncs < least:
        raise InvalidRun("%d syncs were delayed, and %d operations need %d"
                         % (syncs, operations, least))


def check_frontends(before: list[float], after: list[float]) -> None:
    used = [end - start for start, end in zip(before, after)]
    busy = sum(seconds >= FRONTEND_SHARE_MIN * sum(used) for seconds in used)
    if used and busy < BUSY_FRONTENDS_MIN:
        raise InvalidRun("only %d frontends had clients" % busy)


def measure_run(row: Row, server: Server, run: Run) -> Result:
    os.sync()  # Writeback of the fill or of the last server would delay syncs.
    if row.is_latency:
        time.sleep(PAUSE_BEFORE_LATENCY_S * run.count / row.count)
    if row.is_latency or row.is_capped:
        # The first requests map the pages of new tables, and would be the tail.
        # Under a cap, they fill the caches.
        row.measure(run._replace(count=run.count // 2,
                                 seed=run.seed + WARM_UP_SEEDS))
    pids = server.pids()
    work_before = server.count_work()
    cpu_before = server.wait_until_idle()
    if row.is_cold:
        check_not_resident(server.tables())
    syncs, read_bytes = server.delayed_syncs(), disk_read_bytes(pids)
    frontends = server.frontend_cpu_seconds()

    totals = row.measure(run)

    cpu_at_end = cpu_seconds(pids)
    if row.frontends:
        check_frontends(frontends, server.frontend_cpu_seconds())
    if row.is_capped and not row.writes:
        check_disk_reads(disk_read_bytes(pids) - read_bytes,
                         totals.units * UNCACHED_SHARE_MIN)
    if row.is_cold:
        check_disk_reads(disk_read_bytes(pids) - read_bytes, totals.units)
    if row.writes:
        check_syncs(server, server.delayed_syncs() - syncs, totals.units,
                    row.depth)
        server.flush()
    cpu = server.wait_until_idle()
    # Under sustained load, the work that is left would take time from clients.
    seconds = totals.seconds
    if row.writes and not row.is_latency:
        seconds += cpu - cpu_at_end
    work = {name: count - work_before[name]
            for name, count in server.count_work().items()}
    if row.writes and work.get("flushes") == 0:
        raise InvalidRun("the run has no flush")
    if server.pids() != pids:
        raise InvalidRun("a process of the server was replaced")
    server.check_setup()
    memory_mib = server.memory_bytes() / (1 << 20)
    check_data(row, run)
    return Result(totals.units / seconds, totals.p999_ms,
                  (cpu - cpu_before) / totals.units * 1e6, memory_mib, work,
                  totals)
