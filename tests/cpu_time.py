#!/usr/bin/python3 -IS
"""Runs a command, and writes the CPU seconds of all its processes to a file:

    cpu_time.py FILE COMMAND [ARGUMENT]...

The exit code is the command's. A shell's `times` would miss the workers of a
killed node, whose parent never waits for them. This program adopts them.
It kills the processes that outlive the command, and counts them too.

It forwards the signals that end a run, because timeout(1) moves a test out of
the terminal's process group. Each becomes SIGINT, after which a test cleans up.
The exit code is then not 0.
"""

import ctypes
import os
import resource
import signal
import sys

PR_SET_CHILD_SUBREAPER = 36
FORWARDED = (signal.SIGHUP, signal.SIGINT, signal.SIGTERM)


def kill_orphans() -> None:
    """The children of a killed process are adopted, and killed in turn."""
    while True:
        with open("/proc/self/task/%d/children" % os.getpid()) as file:
            children = [int(word) for word in file.read().split()]
        if not children:
            return
        for child in children:
            os.kill(child, signal.SIGKILL)
        for child in children:
            os.waitpid(child, 0)


def main() -> int:
    ctypes.CDLL(None).prctl(PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0)
    mask = signal.pthread_sigmask(signal.SIG_BLOCK, FORWARDED)
    # Python ignores these two signals, and the command must not inherit that.
    command = os.posix_spawnp(sys.argv[2], sys.argv[2:], os.environ,
                              setsigmask=mask,
                              setsigdef=(signal.SIGPIPE, signal.SIGXFSZ))
    interrupted_code = 0

    def forward(number: int, _: object) -> None:
        nonlocal interrupted_code
        interrupted_code = 128 + number
        os.kill(command, signal.SIGINT)

    for number in FORWARDED:
        if signal.getsignal(number) != signal.SIG_IGN:  # as under nohup
            signal.signal(number, forward)
    signal.pthread_sigmask(signal.SIG_SETMASK, mask)
    pid, status = os.wait()
    while pid != command:
        pid, status = os.wait()
    signal.pthread_sigmask(signal.SIG_BLOCK, FORWARDED)
    kill_orphans()
    usage = resource.getrusage(resource.RUSAGE_CHILDREN)
    with open(sys.argv[1], "w") as file:
        print("%.1f" % (usage.ru_utime + usage.ru_stime), file=file)
    code = os.waitstatus_to_exitcode(status) or interrupted_code
    return code if code >= 0 else 128 - code


if __name__ == "__main__":
    sys.exit(main())
