#!/usr/bin/python3
"""Runs a command once for each word of the input, in order and in parallel:

    schedule.py COMMAND [ARGUMENT]... <WORDS

One job more than there are CPUs always runs. Many tests mostly wait for timers,
so a few more jobs start while CPUs are idle, but none while they are busy.
"""

import os
import subprocess
import sys
import time
from collections.abc import Callable, Iterable

CPUS = os.sched_getaffinity(0)
JOBS_MIN = len(CPUS) + 1
JOBS_MAX = len(CPUS) + 4
# An extra job starts if this share of the CPU time was idle for a whole period.
IDLE_SHARE = 0.1
PERIOD_S = 1.0
POLL_S = 0.01


def cpu_ticks():
    """(idle, total) of our CPUs. Time spent at low priority counts as idle."""
    names = {"cpu%d" % cpu for cpu in CPUS}
    idle = total = 0
    try:
        with open("/proc/stat") as file:
            rows = [line.split() for line in file]
    except OSError:
        rows = []
    for row in rows:
        if row[0] in names:
            ticks = [int(word) for word in row[1:9]]
            idle += ticks[1] + ticks[3]
            total += sum(ticks)
    return idle, total


class IdleMeter:
    def __init__(self):
        self.restart()

    def restart(self):
        self.started = time.monotonic()
        self.idle, self.total = cpu_ticks()

    def idle_share(self) -> float:
        idle, total = cpu_ticks()
        return (idle - self.idle) / max(1, total - self.total)

    def was_idle(self):
        """Returns True once for each period in which the CPUs had room."""
        if time.monotonic() - self.started < PERIOD_S:
            return False
        share = self.idle_share()
        self.restart()
        return share > IDLE_SHARE


def run_jobs(start: Callable, items: Iterable) -> None:
    """`start(item)` returns a job with Popen's poll(), or None to skip it."""
    meter = IdleMeter()
    running = []
    for item in items:
        while True:
            running = [job for job in running if job.poll() is None]
            if len(running) < JOBS_MIN or (
                    meter.was_idle() and len(running) < JOBS_MAX):
                break
            time.sleep(POLL_S)
        if job := start(item):
            running.append(job)
        meter.restart()
    while running := [job for job in running if job.poll() is None]:
        time.sleep(POLL_S)


def main():
    whole_run = IdleMeter()
    run_jobs(lambda word: subprocess.Popen([*sys.argv[1:], word],
                                           stdin=subprocess.DEVNULL),
             sys.stdin.read().split())
    print("The CPUs were idle for %.0f %% of the parallel run." % (
        100 * whole_run.idle_share()))


if __name__ == "__main__":
    try:
        main()
    except KeyboardInterrupt:
        sys.exit(130)
