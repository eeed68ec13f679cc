"""The checkout in which a release run works, and the hashes of its sources."""

import fnmatch
import functools
import hashlib
import os
import re
import shutil
import subprocess
import sys
from pathlib import Path

from release.table import PATH as TABLE, Row

MODES = "release", "optimized", "asan", "tsan", "fuzz"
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


def has_changes(*patterns: str) -> bool:
    return bool(git("status", "--porcelain", "--untracked-files", *patterns))


def resolve_commit(revision: str) -> str:
    if has_changes("tests/release/*.py", "tests/schedule.py"):
        sys.exit("The runner has uncommitted changes, and its results would "
                 "outlast them. Commit them, or use make torture.")
    if not revision and has_changes():
        sys.exit("The run would not test your uncommitted changes. Commit "
                 "them, or add COMMIT=HEAD.")
    return git("rev-parse", "--verify", (revision or "HEAD") + "^{commit}")


def remove_programs() -> None:
    """make would keep a program whose rule was renamed or deleted."""
    for mode in MODES:
        for name in "bin", "tests":
            shutil.rmtree(Path("build", mode, name), ignore_errors=True)


def backdate_future_builds() -> None:
    """After the clock was set back, make would take them to be up to date."""
    if os.path.isdir("build"):
        subprocess.run(["find", "build", "-type", "f", "-newermt", "now",
                        "-exec", "touch", "--date=@1", "{}", "+"], check=True)


def enter_checkout(directory: str, commit: str) -> None:
    """Changes the working directory. Earlier builds there are kept. The
    caller must hold the checkout's lock."""
    origin = os.getcwd()
    # A killed git leaves these behind.
    for lock in Path(directory, ".git").rglob("*.lock"):
        lock.unlink()
    # Unlike a clone, these steps can be repeated after a kill.
    git("init", "--quiet", directory)
    os.chdir(directory)
    # The origin may have been deepened, in order to build old releases.
    is_shallow = os.path.exists(".git/shallow")
    git("fetch", "--quiet", "--no-auto-gc",
        "--unshallow" if is_shallow else "--update-shallow", origin, commit)
    # make does not notice new flags. Without its index, git rewrites all files.
    if git("diff", "--cached", "--name-only", commit, "--", "Makefile", "*.mk"):
        remove_programs()
        Path(".git/index").unlink(missing_ok=True)
    backdate_future_builds()
    git("checkout", "--quiet", "--force", "-B", "checked", commit)
    git("clean", "--quiet", "--force", "-d")


def require_unchanged(commit: str) -> None:
    """Ends the run if its results would no longer apply to the commit."""
    if not os.path.exists(".git"):
        sys.exit("The checkout was removed during the run.")
    if changed := git("diff", "--name-only", commit, "--"):
        sys.exit("These files in %s changed during the run. The next run "
                 "restores them.\n%s" % (os.getcwd(), changed))


@functools.cache
def list_files() -> list[list[str]]:
    """Returns the mode and hash, and the path, of each committed file."""
    return [line.split("\t", 1) for line in
            git("ls-tree", "-rz", "HEAD").split("\0") if line]


@functools.cache
def list_shared_pages() -> set[str]:
    """The pages that shared test code reads, such as the table of limits."""
    return {page for path in Path("tests").rglob("*.py")
            for page in re.findall(r'(docs/[\w/-]+\.md)"', path.read_text())}


def read_scripts(row: Row) -> str:
    """The command, and the test scripts that it names, directly or not."""
    text = row.command
    unread = {match[1] for _, path in list_files()
              if (match := ONE_TEST.fullmatch(path)) and not match[2]}
    while named := unread & set(
            re.findall(r"\b(?:tests/)?(\w[\w/]*/test_\w+)", text)):
        unread -= named
        text += "".join(Path("tests", name).read_text() for name in named)
    return text


def hash_inputs(row: Row) -> str:
    """A pass is valid for as long as this hash stays the same."""
    for pattern in row.inputs:
        if not fnmatch.filter((path for _, path in list_files()), pattern):
            sys.exit("%s: no file matches %s" % (TABLE, pattern))
    tests = row.named_tests()
    reads_all = row.group == "packages" or RUNS_SUITE.search(row.command)
    scripts = read_scripts(row)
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
