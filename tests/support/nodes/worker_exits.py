"""Finds the exits of workers that the test did not cause.

The supervisor restarts a worker so fast that most tests would not notice its
death. Importing this module records each signal that the test sends, so that
an exit in a node's log can be matched with its cause.
"""

import collections
import os
import re
import signal
import sys
from collections.abc import Collection

# Releases before 0.6.0 log no pid. Their exits are not checked, because tests
# of upgrades reproduce their faults on purpose.
EXIT = re.compile(
    r'event=worker_(?P<event>died|stopped) worker=(?P<worker>\S+) '
    r'exit="(?:signal (?P<signal>\d+)|exit code (?P<code>\d+))[^"]*"'
    r'(?: was_ready=(?P<was_ready>\w+))?.* pid=(?P<pid>\d+)$', re.MULTILINE)
# The codes of sysexits.h, by which a worker refuses its data or its settings.
REFUSALS = range(64, 79)

sent_signals: dict[int, set[int]] = collections.defaultdict(set)


def record_signal(event: str, arguments: tuple) -> None:
    if event == "os.kill":
        pid, number = arguments
        sent_signals[pid].add(number)


sys.addaudithook(record_signal)


def is_intended(found: re.Match) -> bool:
    sent = sent_signals.get(int(found["pid"]), set())
    is_stop = found["event"] == "stopped"
    if found["signal"] is not None:
        number = int(found["signal"])
        # The supervisor kills a worker that is paused, or too slow to stop.
        return number in sent or (
            number == signal.SIGKILL and (is_stop or signal.SIGSTOP in sent))
    code = int(found["code"])
    if code == 0:
        return is_stop or signal.SIGTERM in sent
    if is_stop:
        # A client of the test, such as one that does not read, delayed it.
        return code == os.EX_TEMPFAIL
    # A refused start is no crash, and the node reports it as not ready.
    return code in REFUSALS and found["was_ready"] == "no"


def check_exits(log: str, expected: Collection[str] = (),
                crashing: Collection[str] = ()) -> None:
    """Raises AssertionError if the log has an exit that the test did not cause.
    `expected` names the workers that the test ends by other means than a
    signal. Even those must not abort, unless they are in `crashing`."""
    lines = [found[0] for found in EXIT.finditer(log)
             if found["worker"] not in crashing and not is_intended(found) and (
                 found["worker"] not in expected or
                 found["signal"] not in (None, str(int(signal.SIGKILL))))]
    causes = re.findall(r"event=check_failed .*", log)
    assert not lines, "\n".join(
        ["a worker exited, and the test did not end it:", *causes[:3],
         *lines[:5]])
