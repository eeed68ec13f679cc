"""Lets the heartbeat timeout pass while a worker is busy with one request."""

import select
import socket

from matrix.costs import cpu_seconds
from support.nodes.node import Node
from support.nodes.node_clock import advance

# Several ticks of the script watchdog.
STEP_CPU_S = 0.03
STEPS_PER_TIMEOUT = 8


def outlasts_heartbeat_timeout(node: Node, worker: str, client: socket.socket,
                               timeout_s: int) -> bool:
    """Returns False if the client's reply came first.

    The supervisor takes one large step for a suspension, and does not count
    it. So the clock advances in small steps, between which all workers run."""
    pids = node.pids()
    busy = node.worker(worker)["pid"]

    def has_reply() -> bool:
        return bool(select.select([client], [], [], 0)[0])

    for _ in range(STEPS_PER_TIMEOUT * 3 // 2):
        wanted = {pid: cpu_seconds(pid) for pid in pids}
        wanted[busy] += STEP_CPU_S
        advance(node, timeout_s // STEPS_PER_TIMEOUT)
        node.wait_for(lambda: has_reply() or all(
            cpu_seconds(pid) > used for pid, used in wanted.items()))
        assert node.pids() == pids, node.log()
        if has_reply():
            return False
    return True
