"""TCP ports for programs that cannot listen on port 0."""

import contextlib
import random
import socket

_reservations = []


def free_port():
    """Returns a port that no other test gets while this process runs.

    The port is below the kernel's ephemeral range. An abstract UNIX socket
    reserves it: such a name is unique in a network namespace, as a port is.
    """
    while True:
        port = random.SystemRandom().randrange(20000, 32768)
        with socket.socket(socket.AF_UNIX) as reservation, \
                socket.socket() as probe, contextlib.suppress(OSError):
            reservation.bind("\0kvstore-test-port-%d" % port)
            probe.bind(("", port))
            _reservations.append(reservation.dup())
            return port
