"""Values of the opaque type in tests/support/sample_module, and the programs
that have this module. SAMPLE_BYTES sets the size of the long value."""

import os
import random
import string

from support.clients.binary_client import BinaryClient
from support.nodes.node import BUILD, PATIENCE

PROGRAMS = os.path.join(BUILD, "tests", "support", "sample_module", "bin")
NUMBER, NAME, MEMBER, READ_COMMAND = 13, b"kv-sample", "sample", "dump"
OPAQUE = 0x40  # the flag of a put

LETTERS = bytes(string.ascii_lowercase.encode()[i % 26] for i in range(256))
SHORT, LONG = (random.Random(size).randbytes(size).translate(LETTERS) for size
               in (100, int(os.environ.get("SAMPLE_BYTES", 300000))))


def put_sample(address: tuple | str, key: bytes, payload: bytes,
               database: int = 0, flags: int = 0) -> None:
    client = BinaryClient(address, 3 * PATIENCE, database)
    try:
        client.put(key, bytes([NUMBER]) + payload, flags=OPAQUE | flags)
    finally:
        client.close()
