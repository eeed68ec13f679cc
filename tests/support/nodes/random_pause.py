"""Stops one process of one of a test's nodes for a while, at a random moment.

tests/run.sh asks for that by setting PAUSE_WITHIN to the test's usual duration
in seconds. PAUSE_AT="SECONDS PROCESS" repeats a pause that a test has printed.
"""

import atexit
import contextlib
import os
import random
import signal
import sys
import threading
import time
from collections.abc import Callable, Iterator

PAUSE_S = 5
RETRY_S = 0.05


def program_of(pid: int) -> str:
    with open("/proc/%d/comm" % pid) as file:
        return file.read().strip()


class RandomPause:
    """`list_processes` returns the processes of all running nodes."""

    def __init__(self, list_processes: Callable[[], set[int]]) -> None:
        self.list_processes = list_processes
        self.random = random.SystemRandom()
        self.lock = threading.Lock()
        self.stopped_by_test: set[int] = set()
        self.has_paused = False
        self.paused_pid = 0

    def note_signal(self, event: str, arguments: tuple) -> None:
        if event != "os.kill":
            return
        pid, number = arguments
        with self.lock:
            if number == signal.SIGSTOP:
                self.stopped_by_test.add(pid)
            elif number == signal.SIGCONT:
                self.stopped_by_test.discard(pid)

    def holds(self, pid: int) -> bool:
        """Returns True if the process continues when the pause ends."""
        with self.lock:
            return pid == self.paused_pid and pid not in self.stopped_by_test

    def candidates(self, wanted: str) -> Iterator[tuple[int, str]]:
        for pid in self.list_processes() - self.stopped_by_test:
            with contextlib.suppress(OSError):  # it has exited
                program = program_of(pid)
                if wanted in ("", program):
                    yield pid, program

    def pause(self, pid: int, description: str) -> None:
        """Uses a descriptor, as the id may be reused during the pause."""
        with open(os.pidfd_open(pid), "rb", buffering=0) as process:
            self.paused_pid = pid
            signal.pidfd_send_signal(process.fileno(), signal.SIGSTOP)
            self.has_paused = True
            print('\nPAUSE_AT="%s" pid=%d time=%s' % (
                description, pid, time.strftime("%T", time.gmtime())),
                file=sys.stderr, flush=True)
            time.sleep(PAUSE_S)
            with self.lock:
                if pid not in self.stopped_by_test:
                    signal.pidfd_send_signal(process.fileno(), signal.SIGCONT)

    def run(self, delay_s: float, wanted: str) -> None:
        started = time.monotonic()
        time.sleep(delay_s)
        while not self.has_paused:
            if found := list(self.candidates(wanted)):
                pid, program = self.random.choice(found)
                with contextlib.suppress(ProcessLookupError):
                    self.pause(pid, "%.1f %s" % (
                        time.monotonic() - started, program))
            time.sleep(RETRY_S)

    def report_miss(self, wanted: str) -> None:
        if not self.has_paused:
            print("NOT RUN: the pause, because no %s ran after its moment" % (
                wanted or "node"))

    def start_if_requested(self) -> None:
        if os.environ.get("PAUSE_AT"):
            delay, wanted = os.environ.pop("PAUSE_AT").split()
            delay_s = float(delay)
        elif "PAUSE_WITHIN" in os.environ:
            within_s = float(os.environ.pop("PAUSE_WITHIN"))
            delay_s, wanted = self.random.uniform(0, within_s), ""
        else:
            return
        sys.addaudithook(self.note_signal)
        atexit.register(self.report_miss, wanted)
        threading.Thread(target=self.run, args=(delay_s, wanted),
                         daemon=True).start()
