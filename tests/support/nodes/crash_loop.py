"""Nodes whose storaged dies at the keys of fatal_keys.c."""

import json
import os
import re
import shutil
import subprocess
import tempfile

from support.docs.manual import Example
from support.nodes.connections import NodeCase
from support.nodes.kvctl import kvctl
from support.nodes.node import BUILD, PATIENCE, PROGRAMS, Node

FATAL = os.path.join(BUILD, "tests", "support", "fatal")


class CrashLoopCase(NodeCase):
    programs: str
    # Each test names the examples of the manual that it runs.
    plan_recipe: Example
    salvage_recipe: Example

    @classmethod
    def setUpClass(cls) -> None:
        cls.programs = tempfile.mkdtemp(prefix="kvstore-fatal-")
        cls.addClassCleanup(shutil.rmtree, cls.programs, True)
        os.chmod(cls.programs, 0o755)
        for name in os.listdir(PROGRAMS):
            source = FATAL if name in ("storaged", "kvctl") else PROGRAMS
            shutil.copy(os.path.join(source, name), cls.programs)

    def make_faulty(self, node: Node) -> Node:
        node.programs = self.programs
        node.crashing_workers.add("storaged-0")
        return node

    def kvctl(self, *words: Node | str, code: int = 0) -> str:
        """Runs the kvctl that has the fault. Returns stdout and stderr."""
        # A storaged in a crash loop may never reply.
        done = kvctl(*words, program=self.programs + "/kvctl",
                     meets_silence=code != 0)
        self.assertEqual(done.returncode, code, done)
        return done.stdout + done.stderr

    def wait_for_report(self, node: Node) -> None:
        node.wait_for(lambda: "event=crash_loop" in node.log())

    def assert_no_report(self, node: Node) -> None:
        self.assertNotIn("crash_loop", node.log())
        self.assertNotIn("has died", self.kvctl(node, "status"))

    def follow(self, recipe: Example, node: Node, code: int = 0,
               **replacements: str) -> str:
        """Runs an example of the manual, and returns its stderr."""
        replacements["DIR"] = node.data
        script = re.sub("|".join(replacements),
                        lambda found: replacements[found[0]], recipe.text)
        done = subprocess.run(
            ["sh", "-ec", script], cwd=node.folder, capture_output=True,
            text=True, timeout=6 * PATIENCE,
            env={**os.environ,
                 "PATH": self.programs + ":" + os.environ["PATH"]})
        self.assertEqual(done.returncode, code, done)
        return done.stderr

    def salvage(self, node: Node) -> list[dict]:
        """Follows the manual, and returns the listed writes."""
        batches = self.follow(self.plan_recipe, node, code=1).split()[-1]
        self.follow(self.salvage_recipe, node, BATCHES=batches)
        with open(os.path.join(node.folder, "omitted.jsonl")) as file:
            return [json.loads(line) for line in file]
