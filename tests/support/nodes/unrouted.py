"""Programs whose frontend accepts every request, whatever its slot.

Only the checks of the store then keep a shard from serving foreign keys.
"""

import os
import shutil
import tempfile
import unittest

from support.nodes.node import BUILD, PROGRAMS

FRONTEND = os.path.join(BUILD, "tests", "support", "unrouted", "frontend")


def unrouted_programs(test: unittest.TestCase) -> str:
    """Returns a directory for `programs`, which lasts as long as the test."""
    folder = tempfile.mkdtemp(prefix="kvstore-unrouted-")
    test.addCleanup(shutil.rmtree, folder, True)
    os.chmod(folder, 0o755)
    for name in os.listdir(PROGRAMS):
        source = os.path.join(PROGRAMS, name)
        shutil.copy(FRONTEND if name == "frontend" else source, folder)
    return folder
