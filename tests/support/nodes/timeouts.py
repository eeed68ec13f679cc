"""The timeouts by which a node declares a failure.

In the tests of the gate they are so long that none fires, however busy the
machine is. A test that wants one advances the node's clock (node_clock.py).
All other tests and the benchmarks run in real time, with the default timeouts.
REAL_TIME=1 does the same for the tests of the gate.
"""

import os
import re
import sys

IS_REAL_TIME = (os.environ.get("REAL_TIME") or "0") != "0" or not re.search(
    r"/tests/(component|matrix|system)/", os.path.abspath(sys.argv[0]))

# In the order of their defaults, so that they also fire in that order.
SECONDS = {
    "cluster.write_timeout": 240,
    "limits.park_timeout": 480,
    "supervisor.stop_timeout": 600,
    "limits.request_timeout": 1800,
    "supervisor.heartbeat_timeout": 3600,
}
# The kinds of fixed timeouts, as in common/base/failure_timeout.h. The clock's
# library stretches them, except within node_clock.detecting_silence().
SILENCES = ("worker", "member", "shard")


def timeout_variables(settings: str, slowness: int) -> dict[str, str]:
    """Returns the variables for the timeouts that the settings do not name."""
    seconds = SECONDS
    if IS_REAL_TIME:
        seconds = {} if slowness == 1 else {
            "cluster.write_timeout": 5 * slowness,
            "limits.park_timeout": 10 * slowness}
    return {"KVSTORE_" + name.upper().replace(".", "_"): "%ds" % value
            for name, value in seconds.items()
            if name.split(".")[1] not in settings}
