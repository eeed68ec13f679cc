"""The base class of the soak test's clients."""

import random
import threading
import time
import traceback
from typing import Any

from soak.link import Interrupted, Link
from soak.world import World
from support.nodes.node import SLOWNESS


class Client:
    """Repeats step() in a thread. A step asserts what the model predicts, and
    may end early by Interrupted; such a step does not count as progress."""

    pause_s = 0.02
    # So many steps must complete after the last fault.
    steps_min = 5

    def __init__(self, world: World, seed: int, name: str,
                 tag: str | None = None) -> None:
        """Clients that share keys have the same tag."""
        self.world = world
        self.name = name
        self.tag = "{%s}" % (tag or name)
        self.chance = random.Random("%d %s" % (seed, name))
        self.links: list[Link] = []
        self.link = self.connect()
        self.serial = 0
        self.step_count = 0
        self.interruption_count = 0
        self.last_interruption: Interrupted | None = None
        self.failure: str | None = None
        world.tags.append(self.tag)

    def connect(self, **options: Any) -> Link:
        """Takes the options of Link."""
        self.links.append(Link(self.world, self.chance, **options))
        return self.links[-1]

    def disconnect(self) -> None:
        for link in self.links:
            link.close()

    def new_key(self, kind: str = "key") -> str:
        """Returns a key that no write of unknown outcome can reach."""
        self.serial += 1
        return "%s%s:%s:%d" % (self.tag, self.name, kind, self.serial)

    def prepare(self) -> None:
        """Runs before any client starts, and again if it is interrupted."""

    def step(self) -> None:
        raise NotImplementedError

    def recover(self) -> None:
        """Runs after an interrupted step, and sends nothing."""

    def finish(self) -> None:
        """Runs when all clients have stopped, and again if it is
        interrupted."""

    def attempt(self, action: Any) -> bool:
        try:
            action()
            return True
        except Interrupted as error:
            self.interruption_count += 1
            self.last_interruption = error
            self.disconnect()
            self.recover()
            time.sleep(0.02)
            return False

    def run(self, stop: threading.Event) -> None:
        try:
            # At the full pace, a slow build would only build up a backlog.
            while not stop.wait(self.pause_s * SLOWNESS):
                self.step_count += self.attempt(self.step)
        except Exception:
            self.failure = traceback.format_exc()
