"""What may happen to a cluster.

Each fault is a function of a TornCluster and random numbers. It begins when it
is called, and returns what ends it.
"""

import os
import signal
import subprocess
import sys

from support.disk.disk_damage import flip_byte, largest_table
from support.nodes.node import PATIENCE

CLOCK_JUMP_S = 3600
STALL = os.path.join(os.path.dirname(__file__), "stall.py")


def victim(cluster, random):
    """A place: the leader's more often than any other's."""
    leader = cluster.leader()
    if leader is not None and random.random() < 0.5:
        return cluster.nodes.index(leader)
    return random.randrange(len(cluster.nodes))


def nothing():
    """Ends what ended by itself."""


def kill_node(cluster, random):
    place = victim(cluster, random)
    cluster.kill(place)
    return lambda: cluster.restart(place)


def kill_all(cluster, random):
    places = range(len(cluster.nodes))
    for place in places:
        cluster.kill(place)
    for place in random.sample(places, len(places)):
        cluster.restart(place)
    return nothing


def kill_workers(cluster, random):
    """Some workers of a node, which its supervisor starts again."""
    node = cluster.nodes[victim(cluster, random)]
    for pid in random.sample(node.pids(), random.randint(1, 3)):
        if pid:
            os.kill(pid, signal.SIGKILL)
    return nothing


def lose_disk(cluster, random):
    """A member begins anew with an empty disk: it goes, and is added again."""
    place = victim(cluster, random)
    cluster.kill(place)
    cluster.wipe(place)
    return lambda: cluster.replace(place)


def corrupt_table(cluster, random):
    """A bit flips in a table of a node, which has to heal by itself.

    Once each: after that a node would rest for longer than a round takes.
    """
    place = victim(cluster, random)
    node = cluster.nodes[place]
    if place in cluster.corrupted:
        return nothing
    # Checksums are compared at the first read, which nobody may do before: no
    # client, and no entry of the log that adds to what is there.
    readers = [worker["pid"] for worker in node.ask("worker list")["workers"]
               if worker["pid"] and worker["role"] != "storaged"]
    cluster.pause(readers)
    try:
        if not cluster.flush(place):
            return nothing
        path = largest_table(node.inside(node.data))
        # Among its entries: between sections are bytes that mean nothing, and
        # in a small table these are many.
        flip_byte(path, random.randrange(os.path.getsize(path) // 16))
    except FileNotFoundError:  # nothing is applied yet, or it was compacted
        return nothing
    finally:
        cluster.resume(readers)
    cluster.corrupted.add(place)
    return lambda: node.wait_for(lambda: not os.path.exists(path),
                                 3 * PATIENCE)


def pause_node(cluster, random):
    """Longer than an election takes: who led then wakes up as if it did."""
    node = cluster.nodes[victim(cluster, random)]
    pids = [node.process.pid] + [pid for pid in node.pids() if pid]
    cluster.pause(pids)
    return lambda: cluster.resume(pids)


def pause_worker(cluster, random):
    node = cluster.nodes[victim(cluster, random)]
    name = random.choice(("replicator-0", "storaged-0"))
    pids = [pid for pid in [node.worker(name)["pid"]] if pid]
    cluster.pause(pids)
    return lambda: cluster.resume(pids)


def stall_worker(cluster, random):
    """A worker falls a few requests behind the others, again and again."""
    node = cluster.nodes[victim(cluster, random)]
    name = random.choice(("storaged-0", "storaged-0", "replicator-0",
                          "script-0", "tcp-0"))
    pid = node.worker(name)["pid"]
    if not pid:
        return nothing
    return subprocess.Popen([STALL, str(pid), str(random.getrandbits(32))],
                            stdin=subprocess.PIPE).communicate


def hold_between(cluster, some, others):
    """What either side says does not get to the other."""
    for a in some:
        for b in others:
            if a != b:
                cluster.network.hold(a, b)
                cluster.network.hold(b, a)
    return cluster.network.heal


def isolate(cluster, random):
    """One node alone."""
    return hold_between(cluster, [victim(cluster, random)],
                        range(len(cluster.nodes)))


def split(cluster, random):
    """A minority and a majority."""
    places = random.sample(range(len(cluster.nodes)), len(cluster.nodes))
    size = random.randint(1, (len(places) - 1) // 2)
    return hold_between(cluster, places[:size], places[size:])


def bridge(cluster, random):
    """Two sides, and one node between them that speaks to both."""
    places = random.sample(range(len(cluster.nodes)), len(cluster.nodes))
    middle = len(places) // 2
    return hold_between(cluster, places[:middle], places[middle + 1:])


def one_way(cluster, random):
    """A node that is not heard, or one that does not hear."""
    place = victim(cluster, random)
    is_mute = random.random() < 0.5
    for other in range(len(cluster.nodes)):
        if other != place:
            cluster.network.hold(*((place, other) if is_mute else
                                   (other, place)))
    return cluster.network.heal


def delay(cluster, random):
    """Some ways are slow."""
    for speaker, hearer in cluster.network.pairs():
        if random.random() < 0.5:
            cluster.network.delay(speaker, hearer, random.randint(5, 400))
    return cluster.network.heal


def lose(cluster, random):
    """Some packets are lost, everywhere."""
    percent = random.choice((2, 10, 30))
    for speaker, hearer in cluster.network.pairs():
        cluster.network.lose(speaker, hearer, percent)
    return cluster.network.heal


def cut(cluster, random):
    """Some connections end, and are made anew."""
    for speaker, hearer in cluster.network.pairs():
        if random.random() < 0.5:
            cluster.network.cut(speaker, hearer)
    return nothing


def jump_clock(cluster, random):
    """A wall clock jumps an hour, and back; its node may start in between."""
    place = victim(cluster, random)
    node = cluster.nodes[place]
    node.set_clock(random.choice((-CLOCK_JUMP_S, CLOCK_JUMP_S)))
    if random.random() < 0.5:
        cluster.kill(place)
        cluster.restart(place)
    return lambda: node.set_clock(0)


def fill_disk(cluster, random):
    """Nothing is left of the disk of a node."""
    node = cluster.nodes[victim(cluster, random)]
    path = node.inside(os.path.join(node.data, "filler"))
    with open(path, "wb", buffering=0) as file:
        try:
            while True:
                file.write(bytes(1 << 20))
        except OSError:
            pass
    return lambda: os.unlink(path)


ALWAYS = (kill_node, kill_all, kill_workers, lose_disk, corrupt_table,
          pause_node, pause_worker, stall_worker, isolate, split, bridge,
          one_way)


def faults_of(cluster):
    """Those that can happen to this cluster, by name."""
    faults = list(ALWAYS)
    for name in cluster.network.FAULTS:
        if name != "hold":
            faults.append(getattr(sys.modules[__name__], name))
    faults.append(jump_clock)
    if cluster.has_namespaces:
        faults.append(fill_disk)
    return {fault.__name__: fault for fault in faults}
