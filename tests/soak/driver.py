"""Runs the clients side by side, and requires each to make progress."""

import collections
import random
import threading
import time
from collections.abc import Callable, Sequence

from soak.client import Client
from soak.world import World
from support.nodes.node import PATIENCE


def insist(client: Client, action: Callable[[], None]) -> None:
    deadline = time.monotonic() + 3 * PATIENCE
    while not client.attempt(action):
        assert time.monotonic() < deadline, "%s is still refused: %r" % (
            client.name, client.last_interruption)


def check_failures(clients: Sequence[Client]) -> None:
    failures = ["%s: %s" % (client.name, client.failure)
                for client in clients if client.failure is not None]
    assert not failures, "\n".join(failures[:3])


def wait_for_progress(clients: Sequence[Client],
                      start_counts: Sequence[int]) -> None:
    """Limits the wait for each step, since a slow machine also progresses."""
    for client, start in zip(clients, start_counts):
        while (count := client.step_count) < start + client.steps_min:
            deadline = time.monotonic() + 6 * PATIENCE
            while client.step_count == count:
                check_failures(clients)
                assert time.monotonic() < deadline, "no progress of %s: %r" % (
                    client.name, client.last_interruption)
                time.sleep(0.1)


def run_load(world: World, clients: Sequence[Client], seconds: float,
             chance: random.Random) -> collections.Counter:
    """Returns how often each kind of fault was injected."""
    faults: collections.Counter = collections.Counter()
    start_counts = [0] * len(clients)
    end = time.monotonic() + seconds
    while time.monotonic() < end:
        time.sleep(chance.uniform(0.5, 3))
        check_failures(clients)
        world.hand_over(chance)
        if world.has_faults:
            faults[world.inject_fault(chance)] += 1
            start_counts = [client.step_count for client in clients]
    wait_for_progress(clients, start_counts)
    return faults


def soak(world: World, clients: Sequence[Client], seconds: float,
         seed: int) -> None:
    stop = threading.Event()
    threads = [threading.Thread(target=client.run, args=(stop,), daemon=True)
               for client in clients]
    for client in clients:
        world.test.addCleanup(client.disconnect)
        insist(client, client.prepare)
    for thread in threads:
        thread.start()
    try:
        faults = run_load(world, clients, seconds, random.Random(seed))
    finally:
        stop.set()
        for thread in threads:
            thread.join(6 * PATIENCE)
    check_failures(clients)
    assert not any(thread.is_alive() for thread in threads), "a step hangs"
    for client in clients:
        insist(client, client.finish)
        client.disconnect()
        print("count: %d steps of %s, and %d interrupted" % (
            client.step_count, client.name, client.interruption_count))
    print("faults:", dict(faults))
    world.check_replicas()
    world.deployment.end_clean()
