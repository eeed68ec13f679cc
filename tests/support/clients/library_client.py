"""The cluster client of a Redis library, with its default options, in a process
of its own. `make deps-shard-clients` installs the libraries.

The process reads a JSON list of jobs from each line, and runs them at the same
time. It prints a list with the replies or the error of each job, followed by
the library's other errors.
"""

import json
import os
import subprocess
from unittest import TestCase

from support.clients.cluster_client import Address
from support.nodes.node import BUILD, die_with_parent

INSTALLED = os.path.join(BUILD, "clients")
SOURCES = os.path.join(os.path.dirname(__file__), "..", "..", "clients",
                       "shards")
PROGRAMS = {
    "redis-py": (os.path.join(INSTALLED, "redis-py", "bin", "python"),
                 "resharding.py"),
    "ioredis": ("node", "resharding.js", "ioredis"),
    "node-redis": ("node", "resharding.js", "node-redis"),
}
MODES = "plain", "pipeline", "multi"
# A mode, and commands of one slot.
Job = tuple[str, list[tuple]]


class LibraryClient:
    def __init__(self, test: TestCase, name: str, seed: Address) -> None:
        self.name = name
        self.process = subprocess.Popen(
            PROGRAMS[name], cwd=SOURCES, text=True, stdin=subprocess.PIPE,
            stdout=subprocess.PIPE, preexec_fn=die_with_parent,
            env=dict(os.environ, SEED="%s:%d" % seed,
                     NODE_PATH=os.path.join(INSTALLED, "node_modules")))
        test.addCleanup(self.process.communicate)
        test.addCleanup(self.process.kill)

    def run(self, jobs: list[Job]) -> list:
        print(json.dumps(jobs), file=self.process.stdin, flush=True)
        return json.loads(self.process.stdout.readline())
