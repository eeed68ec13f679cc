"""Pauses single threads of a worker, as an overloaded machine would."""

import contextlib
import ctypes
import os
import pathlib

PTRACE_DETACH = 17
PTRACE_SEIZE = 0x4206
PTRACE_INTERRUPT = 0x4207
WAIT_FOR_THREADS = 0x40000000

LIBC = ctypes.CDLL(None, use_errno=True)


def ptrace(request, thread):
    if LIBC.ptrace(request, thread, None, None) != 0:
        raise OSError(ctypes.get_errno(), "ptrace of thread %d" % thread)


@contextlib.contextmanager
def paused_threads(test, pid, *names):
    """Skips the test if the system forbids tracing."""
    threads = [int(task.name)
               for task in pathlib.Path("/proc/%d/task" % pid).iterdir()
               if (task / "comm").read_text().strip() in names]
    assert threads, "the process has no thread named " + " or ".join(names)
    with contextlib.ExitStack() as stack:
        for thread in threads:
            try:
                ptrace(PTRACE_SEIZE, thread)
            except PermissionError:
                test.skipTest("needs the right to trace a worker")
            ptrace(PTRACE_INTERRUPT, thread)
            os.waitpid(thread, WAIT_FOR_THREADS)
            stack.callback(ptrace, PTRACE_DETACH, thread)
        yield
