"""The data that RediSearch keeps in an RDB file, as a list of parts: integers,
floats, strings that are saved with their NUL, and bytes that are not."""

import os
import struct
from collections.abc import Sequence

from support.nodes.node import BUILD
from support.redis.rdb_writer import module_id, size, text

Parts = list[int | float | str | bytes]

TEXT, NUMERIC, GEO, TAG, VECTOR, GEOSHAPE = (1 << bit for bit in range(6))
SORTABLE, NOSTEM, PHONETIC, UNF, INDEXMISSING = 1, 2, 8, 0x20, 0x200
DEFAULT_FLAGS, STOP_WORDS, SYNONYMS = 0x53, 8, 0x100
BFLOAT16, COSINE, GERMAN = 2, 2, 9


def field(name: str, kind: int, *rest: int | float | bytes, options: int = 0,
          path: str = "") -> Parts:
    return [name, *([1, path] if path else [0]), kind, options, (1 << 64) - 1,
            *rest]


def vector(name: str, encoding: int, is_hnsw: bool) -> Parts:
    shape = [BFLOAT16, 4, COSINE, 0]
    if not is_hnsw:
        return field(name, VECTOR, 8, 0, *shape,
                     *([100, 1024] if encoding < 25 else []))
    return field(name, VECTOR, 8, *([2, 1, 0] if encoding > 21 else [1]),
                 *shape, *([100] if encoding < 25 else []), 40, 250, 20,
                 *([0.01] if encoding >= 25 else []),
                 *([1, 1024] if encoding >= 28 else []),
                 *([1] if encoding >= 27 else []))


def index(name: str, *fields: Parts, encoding: int = 26, language: int = 0,
          stop_words: Sequence[bytes] = (), synonym: str = "",
          aliases: Sequence[str] = ()) -> Parts:
    flags = DEFAULT_FLAGS | (STOP_WORDS if stop_words else 0) | \
        (SYNONYMS if synonym else 0)
    return [name, flags, len(fields), *(part for f in fields for part in f),
            "HASH", 1, "doc:", 0, 0, 0, 0, 1.0, language,
            *([1] if encoding >= 24 else []),
            *([len(stop_words), *stop_words] if stop_words else []),
            *([1, synonym, 1, "group"] if synonym else []),
            0, len(aliases), *aliases]


def join(indexes: Sequence[Parts]) -> Parts:
    return [len(indexes), *(part for parts in indexes for part in parts)]


def encode_part(part: int | float | str | bytes) -> bytes:
    if isinstance(part, int):
        return size(2) + size(part)
    if isinstance(part, float):
        return size(4) + struct.pack("<d", part)
    return size(5) + text(part if isinstance(part, bytes)
                          else part.encode() + b"\0")


def saved(*indexes: Parts, encoding: int = 26) -> bytes:
    """For RdbFile.add()."""
    return b"".join([b"\xf7", module_id(b"ft_index0", encoding), size(2),
                     size(1), *map(encode_part, join(indexes)), size(0)])


def stand_in(*indexes: Parts) -> list[str]:
    """The options of a redis-server that saves these indexes."""
    letters = {int: "i", float: "d", str: "s"}
    return ["--loadmodule",
            os.path.abspath(BUILD + "/tests/support/redis/search_stand_in.so"),
            *("b" + part.decode() if isinstance(part, bytes)
              else letters[type(part)] + str(part) for part in join(indexes))]
