#!/usr/bin/python3 -IS
"""Runs a command, and writes the CPU seconds of all its processes to a file:

    cpu_time.py FILE COMMAND [ARGUMENT]...

The exit code is the command's. A shell's `times` would miss the workers of a
killed node, whose parent never waits for them. This program adopts them.
"""

import ctypes
import os
import resource
import signal
import sys

PR_SET_CHILD_SUBREAPER = 36


def main() -> int:
    ctypes.CDLL(None).prctl(PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0)
    # Python ignores these two signals, and the command must not inherit that.
    command = os.posix_spawnp(sys.argv[2], sys.argv[2:], os.environ,
                              setsigdef=(signal.SIGPIPE, signal.SIGXFSZ))
    signal.signal(signal.SIGINT, signal.SIG_DFL)
    pid, status = os.wait()
    while pid != command:
        pid, status = os.wait()
    usage = resource.getrusage(resource.RUSAGE_CHILDREN)
    with open(sys.argv[1], "w") as file:
        print("%.1f" % (usage.ru_utime + usage.ru_stime), file=file)
    code = os.waitstatus_to_exitcode(status)
    return code if code >= 0 else 128 - code


if __name__ == "__main__":
    sys.exit(main())
