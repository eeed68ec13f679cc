"""A shell command with a log and a time limit, which leaves no process behind,
even if the runner is killed."""

import functools
import os
import subprocess
import time
from collections.abc import Callable
from pathlib import Path

LOGS = Path("build/check-logs")
ISOLATED = ["unshare", "--net", "sh", "-c", 'ip link set lo up && exec "$@"',
            "sh"]
CLEANUP_S = 30


@functools.cache
def can_isolate() -> bool:
    return subprocess.run([*ISOLATED, "true"],
                          stderr=subprocess.DEVNULL).returncode == 0


class Job:
    """Holds the descriptor `lock` until its last process has exited. poll()
    calls `on_exit` once."""

    def __init__(self, name: str, command: str, *, environment: dict[str, str],
                 is_online: bool, limit_s: float, lock: int,
                 on_exit: Callable[["Job"], None]) -> None:
        self.log = (LOGS / (name + ".log")).absolute()
        self.log.parent.mkdir(parents=True, exist_ok=True)
        self.command = command
        self.limit_s = limit_s
        self.on_exit = on_exit
        self.code: int | None = None
        self.seconds = 0.0
        self.started = time.monotonic()
        with self.log.open("w") as log:
            self.process = subprocess.Popen(
                ["setpriv", "--pdeathsig", "TERM",
                 "tests/cpu_time.py", os.devnull,
                 # After SIGINT a test removes its nodes and mounts.
                 "timeout", "-s", "INT", "-k", str(CLEANUP_S), "%f" % limit_s,
                 *(ISOLATED if not is_online and can_isolate() else []),
                 "sh", "-c", "exec </dev/null env " + command],
                env=environment, stdin=lock, stdout=log, stderr=log,
                # Otherwise Ctrl-C would interrupt the test a second time.
                start_new_session=True)

    def poll(self) -> int | None:
        if self.code is None and self.process.poll() is not None:
            self.code = self.process.returncode
            self.seconds = time.monotonic() - self.started
            self.on_exit(self)
        return self.code

    def wait(self) -> None:
        self.process.wait()
        self.poll()

    def has_timed_out(self) -> bool:
        return self.code != 0 and self.seconds >= self.limit_s

    def output(self) -> str:
        return self.log.read_text(errors="replace")
