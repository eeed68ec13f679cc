#!/usr/bin/python3
"""Prints the lines of C files that break a rule of tests/tidy/layers. Run by
tests/tidy/tidy.sh:

    includes.py FILE...
"""

import os
import re
import sys
from collections.abc import Iterator

NODE_PROGRAMS = {"frontend", "storaged", "replicator", "supervisor"}
INCLUDE = re.compile(r'^#include (["<])(.*)[">]', re.M)
# Other headers include these too, so their names are checked as well.
STORED_ENCODING = re.compile(
    r'^#include ".*/(large|hash_fields|chunked_string|buckets|live_entry)\.h"'
    r"|(?<![a-z_])(large|buckets|chunked_string|hash_fields?)_[a-z_]+\("
    r"|(?<![a-z_])hash_(has_deadlines|is_expired|first_deadline)\("
    r"|(?<![a-z_])hash_(count_expired|tag)\(|entry_is_live\("
    r"|packed_(open|[a-z]+_live)\(|view_reader_(get|find|find_at|scan)\("
    r"|VALUE_(TIMED_HASH|CHUNKED_STRING)|[.>]buckets[.,;)]", re.M)

with open("tests/tidy/layers") as layers:
    MARKS = {words[0]: words[1:] for words in map(str.split, layers)
             if words and not words[0].startswith("#")}
RANKS = {folder: rank for rank, folder in enumerate(MARKS)}
LIBRARIES = tuple(mark[1:] for marks in MARKS.values() for mark in marks
                  if mark.startswith("+"))


def find_layer(path: str) -> str:
    """Returns "" for a path in none of the listed folders."""
    while path and path not in MARKS:
        path = os.path.dirname(path)
    return path


def may_include(layer: str, header: str) -> bool:
    other = find_layer(header)
    programs = {layer.split("/")[0], other.split("/")[0]}
    if len(programs & NODE_PROGRAMS) == 2:
        return (layer, other) == ("supervisor", "replicator/upgrade")
    return bool(other) and RANKS[other] <= RANKS[layer] and not any(
        ("-" + header).startswith(mark + "/") for mark in MARKS[layer])


def may_use_library(layer: str, header: str) -> bool:
    return not header.startswith(LIBRARIES) or \
        ("+" + header).startswith(tuple(MARKS[layer]))


def findings(path: str, text: str) -> Iterator[tuple[int, str]]:
    """Yields an offset in the text, and what is wrong there."""
    layer = find_layer(path)
    if not layer:
        yield 0, "its folder is not in tests/tidy/layers"
        return
    for match in INCLUDE.finditer(text):
        is_allowed = may_include if match[1] == '"' else may_use_library
        if not is_allowed(layer, match[2]):
            yield match.start(), f"{layer} may not include {match[2]}"
    subfolder = path[len(layer) + 1:].split("/")[0]
    if {"-encodings", "-encodings:" + subfolder} & set(MARKS[layer]):
        for match in STORED_ENCODING.finditer(text):
            yield match.start(), layer + " must read values by value_view.h"


def main() -> None:
    for path in sys.argv[1:]:
        with open(path, errors="replace") as file:
            text = file.read()
        for offset, message in sorted(findings(path, text)):
            print(f"{path}:{len(text[:offset + 1].splitlines())}: {message}")


if __name__ == "__main__":
    main()
