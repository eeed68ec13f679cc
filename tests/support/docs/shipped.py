"""Checks the programs of a package, a tarball or an image, which run in
namespaces of their own and see nothing of the checkout."""

import contextlib
import os
import shlex
import subprocess
import unittest
from collections.abc import Callable, Iterator

from support.docs.manual import example
from support.docs.transcripts import check_output
from support.nodes.node import LIBC
from support.s3.mock import MockS3

# Returns the command that runs the shipped kvctl, with these variables.
Kvctl = Callable[[list[str]], list[str]]


@contextlib.contextmanager
def network_of(pid: int) -> Iterator[None]:
    """Sockets and processes that this thread creates use that network."""
    def enter(namespace) -> None:
        assert LIBC.setns(namespace.fileno(), 0) == 0

    with open("/proc/thread-self/ns/net") as own, \
            open(f"/proc/{pid}/ns/net") as other:
        enter(other)
        try:
            yield
        finally:
            enter(own)


def check_shipped(test: unittest.TestCase, pid: int, kvctl: Kvctl) -> None:
    """Follows the README, imports files in other encodings, and makes a backup
    in a bucket. `pid` is in the network of a node with default settings."""
    def run(command: list[str], given: bytes = b"") -> str:
        done = subprocess.run(command, input=given, capture_output=True,
                              env={"PATH": os.environ["PATH"]})
        test.assertEqual(done.returncode, 0, done)
        return done.stdout.decode()

    # The README shows what redis-cli prints on a terminal.
    programs = {"./bin/kvctl": kvctl([]), "curl": ["curl"],
                "redis-cli": ["redis-cli", "--no-raw"]}
    with network_of(pid):
        for _, line, expected in example("README.md", "transcript").commands():
            program, *words = shlex.split(line)
            check_output(test, expected, run(programs[program] + words))

        for encoding, options in (
                ("utf-16", []), ("cp1252", ["--encoding", "windows-1252"])):
            run([*kvctl([]), "import", "-", "--format", "csv", *options],
                f"key,value\n{encoding},Müller\n".encode(encoding))
            test.assertEqual(run([*kvctl([]), "get", encoding]), "Müller")

        bucket = MockS3(test)
        with_bucket = kvctl([
            f"{name}={value}" for name, value in bucket.environment().items()
            if name.startswith("AWS_")])
        for verb in "create", "verify":
            run([*with_bucket, "backup", verb, bucket.url()])
        test.assertTrue(bucket.objects)
