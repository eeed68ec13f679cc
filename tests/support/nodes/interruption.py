"""Cleans up after Ctrl-C, which makes unittest skip its own cleanups."""

import signal
import sys
from collections.abc import Callable


def raise_once(*_: object) -> None:
    """timeout(1) sends the signal twice: to the test, and to its group."""
    signal.signal(signal.SIGINT, lambda *_: None)
    raise KeyboardInterrupt


def on_interruption(clean_up: Callable[[], None]) -> None:
    """Uses sys.excepthook, since atexit would first wait for all threads."""
    report = sys.excepthook

    def hook(kind: type, *details: object) -> None:
        report(kind, *details)
        if kind is KeyboardInterrupt:
            clean_up()

    if signal.getsignal(signal.SIGINT) is signal.default_int_handler:
        signal.signal(signal.SIGINT, raise_once)
        sys.excepthook = hook
