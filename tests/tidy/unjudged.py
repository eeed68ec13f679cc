#!/usr/bin/python3
"""Lists the files that a linter has not checked in their current state.

    unjudged.py CACHE CHECKS <FILES

prints a line "KEY FILE" for each. A key is derived from the checks, the file,
and all project headers that a C file includes, directly or not. If the file
passes, the caller creates an empty file CACHE/KEY.
"""

import functools
import hashlib
import os
import re
import sys

INCLUDE = re.compile(rb'^\s*#\s*include\s+"([^"]+)"', re.M)


@functools.lru_cache(maxsize=None)
def look_at(path):
    """(hash, what it includes)"""
    try:
        with open(path, "rb") as file:
            text = file.read()
    except OSError:
        return b"", ()
    return (hashlib.sha256(text).digest(),
            tuple(name.decode() for name in INCLUDE.findall(text)))


def key_of(path, checks):
    known = set()
    new = [path]
    while new:
        name = new.pop()
        if name not in known:
            known.add(name)
            new.extend(look_at(name)[1])
    digest = hashlib.sha256(checks.encode())
    for name in sorted(known):
        digest.update(name.encode() + look_at(name)[0])
    return digest.hexdigest()[:32]


def main():
    cache, checks = sys.argv[1:]
    for line in sys.stdin:
        path = line.rstrip("\n")
        key = key_of(path, checks)
        if not os.path.exists(os.path.join(cache, key)):
            print(key, path)


if __name__ == "__main__":
    main()
