"""The base of tests that check what kvctl chooses to restore."""

import glob
import json
import os
import re
import shlex
import subprocess
import tempfile
import unittest
from collections.abc import Callable, Collection

from support.nodes.kvctl import kvctl, kvctl_text
from support.nodes.node import PROGRAMS
from support.restore.site import TICK, Site

REFUSED = 2
MISUSED = 64
# By then every upload is overdue, so that kvctl waits for none.
LATER_S = 200
COMMAND = re.compile(r"(?m)^ +kvctl (\w+ (?:restore|verify) .*)$")
HISTORY = re.compile(r"to restore history (\w+)")
LAST_MOMENT = re.compile(r"the last (?:possible )?moment .*is --until (\S+Z)")

Keys = Collection[str]


class ChoiceCase(unittest.TestCase):
    """The backups are made by `programs`, and read by this build."""

    programs = PROGRAMS
    noun = "backup"  # of the verbs
    maxDiff = None

    def setUp(self) -> None:
        self.site = Site(self, self.programs)

    def on_each_place(self, check: Callable[..., object], *arguments: object,
                      **options: object) -> None:
        for name, place in self.site.places().items():
            with self.subTest(place=name, check=check.__name__):
                check(place, *arguments, **options)

    def run_kvctl(self, *words: str,
                  later_s: int = LATER_S) -> subprocess.CompletedProcess:
        return kvctl(*words, env=self.site.environment(later_s))

    def expect(self, code: int, *words: str, later_s: int = LATER_S) -> str:
        """Returns both outputs."""
        done = self.run_kvctl(*words, later_s=later_s)
        self.assertEqual(done.returncode, code, done)
        return done.stdout + done.stderr

    def new_target(self) -> str:
        return os.path.join(tempfile.mkdtemp(dir=self.site.folder), "new")

    def find_stores(self, target: str) -> list[str]:
        return [path for path in (target, *glob.glob(target + "/shard-*"))
                if os.path.exists(path + "/store")]

    def read_keys(self, target: str) -> list[str]:
        """Returns the keys of a restored store, or of all restored shards."""
        stores = self.find_stores(target)
        self.assertTrue(stores, target)
        keys = (json.loads(line)["key"] for store in stores for line in
                kvctl_text("db", "dump", store,
                           env=self.site.environment()).splitlines())
        return sorted(key for key in keys if not key.startswith(TICK))

    def restores(self, place: str, keys: Keys, *options: str, note: str = "",
                 shards: int = 0, later_s: int = LATER_S) -> None:
        """`note` is a pattern for the output of both verbs."""
        target = self.new_target()
        for words in ("verify", place), ("restore", place, target):
            self.assertRegex(
                self.expect(0, self.noun, *words, *options, later_s=later_s),
                note or ".")
        self.assertEqual(self.read_keys(target), sorted(keys))
        if shards:
            self.assertCountEqual(os.listdir(target), [
                "shard-%d" % (number + 1) for number in range(shards)])

    def refuses(self, place: str, reason: str, *options: str) -> list[str]:
        """Returns the outputs of verify and restore."""
        target = self.new_target()
        outputs = [self.expect(REFUSED, self.noun, *words, *options)
                   for words in (("verify", place), ("restore", place, target))]
        for output in outputs:
            self.assertRegex(output, reason)
        self.assertEqual(self.find_stores(target), [])
        return outputs

    def run_printed(self, output: str) -> list[list[str]]:
        """Runs the restore commands, and returns the keys that each yields."""
        results = []
        for command in COMMAND.findall(output):
            words = shlex.split(command)
            self.assertEqual(words[1], "restore", output)
            # Each needs an empty directory.
            words[3] = self.new_target()
            self.expect(0, *words)
            results.append(self.read_keys(words[3]))
        return results

    def offers(self, place: str, *choices: Keys) -> None:
        """Both verbs refuse, and print a command for each choice, as
        `backup list` does."""
        verified, restored = self.refuses(place, "choose")
        commands = COMMAND.findall(verified)
        self.assertEqual(len(commands), len(choices), verified)
        for command in commands:
            self.expect(0, *shlex.split(command))
        self.assertCountEqual(
            self.run_printed(restored), map(sorted, choices), restored)
        self.assertGreaterEqual(restored.count("last write"),
                                sum(map(bool, choices)), restored)
        self.lists(place, *choices)

    def drop(self, place: str, keys: Keys) -> None:
        """Removes the history that has these keys."""
        listing = self.expect(0, "backup", "list", place)
        at = self.run_printed(listing).index(sorted(keys))
        self.expect(0, "backup", "prune", place, "--drop",
                    HISTORY.findall(listing)[at])

    def lists(self, place: str, *choices: Keys) -> None:
        listing = self.expect(0, "backup", "list", place)
        self.assertCountEqual(self.run_printed(listing), map(sorted, choices),
                              listing)

    def last_moment(self, output: str) -> str:
        self.assertRegex(output, LAST_MOMENT)
        return LAST_MOMENT.search(output)[1]
