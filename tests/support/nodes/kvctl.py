"""Runs kvctl, and captures its output."""

import os
import subprocess
from typing import Any

from support.nodes.node import CLOCK, KVCTL, PATIENCE, Node, add_variables
from support.nodes.timeouts import IS_REAL_TIME


def stretch_timeouts(variables: dict[str, str]) -> dict[str, str]:
    if IS_REAL_TIME or "JUMPING_CLOCK" in variables or \
            not os.path.exists(CLOCK):
        return variables
    return add_variables(
        variables, {"LD_PRELOAD": CLOCK, "JUMPING_CLOCK": "/dev/zero"})


def kvctl(*words: Node | str, program: str = KVCTL, wait: int | None = None,
          meets_silence: bool = False,
          **options: Any) -> subprocess.CompletedProcess:
    """A node before the words stands for its --data-dir. `wait` is --timeout,
    in seconds. `options` are those of subprocess.run(). kvctl's fixed timeouts
    are stretched like a node's, unless it `meets_silence`."""
    if words and isinstance(words[0], Node):
        node = words[0]
        words = (*words[1:], "--data-dir", node.inside(node.data))
    if wait is not None:
        words = (*words, "--timeout", "%ds" % wait)
    options = {"text": True, "timeout": 4 * PATIENCE, **options}
    if not meets_silence:
        options["env"] = stretch_timeouts(options.get("env", dict(os.environ)))
    return subprocess.run([program, *words], capture_output=True, **options)


def kvctl_text(*words: Node | str, code: int = 0, **options: Any) -> Any:
    """Calls kvctl() and asserts the exit code. Returns stdout if the code is
    0, and otherwise stderr."""
    done = kvctl(*words, **options)
    assert done.returncode == code, done
    return done.stdout if code == 0 else done.stderr
