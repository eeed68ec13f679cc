"""The checkout in which a release run works, and the hashes of its sources."""

import fnmatch
import functools
import hashlib
import os
import re
import subprocess
import sys
from pathlib import Path

from release.table import PATH as TABLE, Row

DIRECTORY = "build/checkout"
MANUAL = re.compile(r"docs/.*|.*\.md")
READS_MANUAL = re.compile(r"support\.docs|docs/")
ONE_TEST = re.compile(r"tests/(.*/test_\w+)(\.c)?")
# Such a command finds its tests by itself, and they may read any file.
RUNS_SUITE = re.compile(r"tests/run\.sh|\bmake ")


def git(*words: str) -> str:
    done = subprocess.run(["git", *words], text=True, stdout=subprocess.PIPE)
    if done.returncode != 0:
        sys.exit("git %s failed" % " ".join(words))
    return done.stdout.strip()


def resolve_commit(revision: str) -> str:
    if not revision and git("status", "--porcelain"):
        sys.exit("The run would not test your uncommitted changes. Commit "
                 "them, or add COMMIT=HEAD.")
    return git("rev-parse", "--verify", (revision or "HEAD") + "^{commit}")


def enter_checkout(commit: str) -> None:
    """Changes the working directory. Earlier builds there are kept."""
    origin = os.getcwd()
    # Unlike a clone, these steps can be repeated after a kill.
    git("init", "--quiet", DIRECTORY)
    os.chdir(DIRECTORY)
    git("fetch", "--quiet", "--update-shallow", origin, commit)
    git("checkout", "--quiet", "--force", "-B", "checked", commit)
    git("clean", "--quiet", "--force", "-d")


@functools.cache
def list_files() -> list[list[str]]:
    """Returns the mode and hash, and the path, of each committed file."""
    return [line.split("\t") for line in
            git("ls-tree", "-r", "HEAD").splitlines()]


@functools.cache
def list_shared_pages() -> set[str]:
    """The pages that shared test code reads, such as the table of limits."""
    return {page for path in Path("tests").rglob("*.py")
            for page in re.findall(r'(docs/[\w/-]+\.md)"', path.read_text())}


def hash_inputs(row: Row) -> str:
    """A pass is valid for as long as this hash stays the same."""
    tests = row.named_tests()
    reads_all = row.group == "packages" or RUNS_SUITE.search(row.command)
    scripts = row.command + "".join(
        path.read_text() for path in map(Path, tests) if path.exists())
    reads_manual = READS_MANUAL.search(scripts) is not None

    def is_input(path: str) -> bool:
        if path == str(TABLE):
            return False
        if row.inputs:
            return any(fnmatch.fnmatch(path, pattern)
                       for pattern in row.inputs + tests)
        if reads_all:
            return True
        if match := ONE_TEST.fullmatch(path):
            # A test may run others, as test_newer_commands does.
            return match[1] in scripts
        if MANUAL.fullmatch(path):
            return reads_manual or path in list_shared_pages()
        return path != "tests/suite.txt"

    inputs = (row.mode, row.runs, row.needs, row.release_command(),
              row.expected_skips,
              [file for file in list_files() if is_input(file[1])])
    return hashlib.sha256(repr(inputs).encode()).hexdigest()[:32]
