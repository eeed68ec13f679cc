"""The sizes and counts at which the product changes its behaviour: the manual's
table of limits, and the constants in the source of the write path."""

import pathlib
import re

ROOT = pathlib.Path(__file__).resolve().parents[3]
KIB, MIB = 1 << 10, 1 << 20
DOCUMENT_DEPTH_MAX = 128  # docs/use/json.md
SOURCES = ("common/base/limits.h", *(directory + "/**/*.[ch]" for directory in (
    "common/engine/command", "common/engine/document", "common/engine/types",
    "common/engine/apply", "common/engine/reader", "common/protocols/resp",
    "common/protocols/rdb", "common/protocols/search", "frontend/core",
    "frontend/redis", "frontend/http/bridge", "workers/indexer/search",
    "workers/script")))

TABLE_ROW = re.compile(r"^\|.*\| (?:over |.* to )?([\d,]+) ?(\w*).* "
                       r"\| `([A-Z_]+)` \|$", re.MULTILINE)
DEFINITION = re.compile(r"^#define (\w+) +([^\n]+?)(?: */\*.*)?$", re.MULTILINE)
C_TYPES = re.compile(r"\(\w+_t\)|U?INT64_C|(?<=\d)[uU][lL]*\b")


def read_stated_limits() -> dict[str, int]:
    page = (ROOT / "docs/reference/limits.md").read_text()
    return {name: int(number.replace(",", "")) *
            {"KiB": KIB, "MiB": MIB}.get(unit, 1)
            for number, unit, name in TABLE_ROW.findall(page)}


def read_constants() -> list[tuple[str, int]]:
    """Returns the macros that are integer arithmetic. Several files may define
    the same name."""
    definitions = [
        (name, C_TYPES.sub("", text).replace("/", "//"))
        for pattern in SOURCES for path in sorted(ROOT.glob(pattern))
        for name, text in DEFINITION.findall(
            path.read_text().replace("\\\n\t", ""))]
    texts = dict(definitions)
    constants = []
    for name, text in definitions:
        for _ in range(4):
            text = re.sub(r"[A-Z]\w+", lambda m: texts.get(m[0], "?"), text)
        if re.fullmatch(r"[-+*/<() \d]+", text) and text[0] != "0":
            constants.append((name, eval(text)))
    return constants


def sizes_of(constants: list[tuple[str, int]]) -> list[int]:
    return sorted({value for name, value in constants
                   if "BYTES" in name and value >= 32})


def counts_of(constants: list[tuple[str, int]]) -> list[int]:
    return sorted({value for name, value in constants if value >= 4 and
                   re.search("_M(AX|IN)$", name) and
                   not re.search("BYTES|_MS_", name)})


STATED = read_stated_limits()
CONSTANTS = read_constants()
STATED_SIZES = sizes_of(list(STATED.items()))
STATED_COUNTS = counts_of(list(STATED.items()))
INTERNAL_SIZES = sizes_of(CONSTANTS)
INTERNAL_COUNTS = counts_of(CONSTANTS)
KEY_SIZES = sizes_of([row for row in CONSTANTS if "KEY_BYTES_MAX" in row[0]])
NAME_SIZES = sizes_of([row for row in CONSTANTS if "NAME_BYTES_MAX" in row[0]])
