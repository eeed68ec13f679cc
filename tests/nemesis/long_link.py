#!/usr/bin/python3
"""Carries Ethernet frames between two TAP devices, like a long-distance link.

    long_link.py FD FD

Each line of stdin is "DELAY_MS BYTES_PER_S" for both directions, and is
answered by "ok". A rate of 0 drops every frame. The link ends with its stdin.
"""

import collections
import contextlib
import os
import select
import sys
import time

FRAME_BYTES_MAX = 1 << 16
# A router's queue: frames that would wait longer for their turn are dropped.
QUEUE_S = 0.2


class Direction:
    def __init__(self, source: int, sink: int) -> None:
        self.source, self.sink = source, sink
        self.frames: collections.deque[tuple[float, bytes]] = (
            collections.deque())
        self.idle_at = 0.0

    def receive(self, delay_s: float, bytes_per_s: float) -> None:
        frame, now = os.read(self.source, FRAME_BYTES_MAX), time.monotonic()
        if bytes_per_s > 0 and self.idle_at < now + QUEUE_S:
            self.idle_at = max(self.idle_at, now) + len(frame) / bytes_per_s
            self.frames.append((self.idle_at + delay_s, frame))

    def deliver(self) -> float:
        """Returns the time until the next frame is due."""
        while self.frames and self.frames[0][0] <= time.monotonic():
            with contextlib.suppress(OSError):  # the device is not up yet
                os.write(self.sink, self.frames.popleft()[1])
        return max(self.frames[0][0] - time.monotonic(), 0) if self.frames \
            else 1


def main() -> None:
    first, second = map(int, sys.argv[1:])
    directions = Direction(first, second), Direction(second, first)
    delay_ms = bytes_per_s = 0.0
    while True:
        ready, _, _ = select.select(
            [sys.stdin, first, second], [], [],
            min(direction.deliver() for direction in directions))
        for direction in directions:
            if direction.source in ready:
                direction.receive(delay_ms / 1000, bytes_per_s)
        if sys.stdin in ready:
            line = sys.stdin.readline()
            if not line:
                return
            delay_ms, bytes_per_s = map(float, line.split())
            print("ok", flush=True)


if __name__ == "__main__":
    main()
