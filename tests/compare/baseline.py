"""The build with which this one is compared."""

import os

from upgrade.releases import PREVIOUS, released


def find_build(name: str) -> str:
    """Returns the build directory of a release or a git revision, which is
    built once. `name` may also be build/release of another source tree."""
    if os.path.isdir(os.path.join(name, "bin")):
        return os.path.abspath(name)
    return os.path.dirname(released(name))


def baseline_build() -> str:
    return find_build(os.environ.get("BASELINE") or PREVIOUS)
