"""Calls libkvstore through the program tests/clients/libkvstore_driver.c."""

import os
import shutil
import subprocess
import tempfile
import unittest
from typing import NamedTuple

from support.nodes.node import BUILD

ROOT = os.path.join(os.path.dirname(os.path.abspath(__file__)), "../../..")
SOURCE = os.path.join(ROOT, "tests", "clients", "libkvstore_driver.c")
OK, NOT_FOUND, UNAVAILABLE, FORBIDDEN = 0, 1, 12, 14
MOVED, CROSS_SLOT, UNKNOWN = 17, 18, 256


class Outcome(NamedTuple):
    status: int
    words: list[str]  # the values, keys or statuses that the call returned


def compile_driver(case: type[unittest.TestCase], build: str = BUILD) -> str:
    """Links the program to the library in `build`, for a class of tests."""
    folder = tempfile.mkdtemp(prefix="kvstore-test-")
    case.addClassCleanup(shutil.rmtree, folder, True)
    program = os.path.join(folder, "driver")
    sanitizers = {"asan": ["-fsanitize=address,undefined"],
                  "tsan": ["-fsanitize=thread"]}
    subprocess.run(
        ["cc", "-Wall", "-Werror", *sanitizers.get(os.path.basename(build), []),
         "-I" + os.path.join(ROOT, "common", "client", "library"),
         "-o", program,
         SOURCE, os.path.join(build, "lib", "libkvstore.a"), "-lssl",
         "-lcrypto"], check=True)
    return program


class Driver:
    """One store of the library. Keys and values are words without spaces."""

    def __init__(self, test: unittest.TestCase, program: str,
                 endpoints: str) -> None:
        self.process = subprocess.Popen(
            [program, endpoints], text=True, stdin=subprocess.PIPE,
            stdout=subprocess.PIPE)
        test.addCleanup(self.process.communicate)
        test.addCleanup(self.process.kill)

    def __call__(self, *words: str | int) -> Outcome:
        print(*words, file=self.process.stdin, flush=True)
        *results, status = self.process.stdout.readline().split()
        return Outcome(int(status), results)

    def end(self) -> int:
        """Closes the store, and returns the program's exit code."""
        print("end", file=self.process.stdin, flush=True)
        return self.process.wait()
