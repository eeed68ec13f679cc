"""Asks a store for its status, as kvctl does, without starting a program.

common/ipc/sp_connection.h and common/ipc/message.h describe the bytes.
"""

import json
import socket
import struct

HANDSHAKE = b"\0SP\0\0\x30\0\0"
FRAME = struct.Struct(">BQI")
REQUEST_NUMBER, REQUEST_NUMBER_BYTES = 0x80000001, 4
HEADER = struct.Struct("<4sHHHHI")
VERSION, STATUS = 1, 3


def ask_sink(path: str, kind: int, payload: bytes,
             timeout_s: float) -> bytes | None:
    """Returns None if the request is refused, or nobody can answer."""
    size = REQUEST_NUMBER_BYTES + HEADER.size + len(payload)
    request = (FRAME.pack(1, size, REQUEST_NUMBER) +
               HEADER.pack(b"KVCP", VERSION, kind, 0, 0, len(payload)))
    with socket.socket(socket.AF_UNIX) as connection, \
            connection.makefile("rb") as replies:
        connection.settimeout(timeout_s)
        try:
            connection.connect(path)
            connection.sendall(HANDSHAKE + request + payload)
            replies.read(len(HANDSHAKE) + FRAME.size)
            _, _, _, error, _, size = HEADER.unpack(replies.read(HEADER.size))
            return None if error else replies.read(size)
        except (ConnectionError, FileNotFoundError, struct.error):
            return None


def store_status(path: str, timeout_s: float) -> dict | None:
    """Returns None while the workers behind the socket cannot answer."""
    reply = ask_sink(path, STATUS, b"", timeout_s)
    return None if reply is None else json.loads(reply)
