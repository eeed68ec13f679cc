"""Reads the hashes and JSON documents of a database without any index."""

import json
from collections.abc import Callable, Iterator

from support.clients.binary_client import KEYS_ONLY, WITH_TYPES, BinaryClient
from support.search.replies import pairs
from support.search.schema import MEMBERS, Document
from support.search.writes import PREFIX

# With WITH_TYPES, the highest byte of a sequence is the value's type.
TYPE_SHIFT = 56
HASH_TYPE, JSON_TYPE = 1, 8


def scan(binary: BinaryClient, pipeline: Callable[[list], Iterator],
         known: dict[str, Document]) -> dict[str, Document]:
    """Only the binary protocol reports sequences. A known document is read
    again only if it has another sequence, or a field that may expire."""
    documents, unread, commands = {}, [], []
    start = PREFIX.encode()
    for name, entry in binary.scan(start, start + b"\xff",
                                   flags=KEYS_ONLY | WITH_TYPES):
        kind, sequence = divmod(entry.sequence, 1 << TYPE_SHIFT)
        key = name.decode()
        old = known.get(key)
        if old and old.sequence == sequence and not old.has_field_deadline:
            documents[key] = old
        elif kind in (HASH_TYPE, JSON_TYPE):
            unread.append((key, Document(sequence, kind == JSON_TYPE, {})))
            commands += [("JSON.GET", key)] if kind == JSON_TYPE else [
                ("HPTTL", key, "FIELDS", len(MEMBERS), *MEMBERS),
                ("HGETALL", key)]
    replies = pipeline(commands)
    for key, document in unread:
        # The key may have expired, or been evicted, since it was listed.
        if document.is_json:
            document.members = json.loads(next(replies) or "null")
        else:
            document.has_field_deadline = max(next(replies)) >= 0
            document.members = pairs(next(replies)) or None
        if document.members is not None:
            documents[key] = document
    return documents
