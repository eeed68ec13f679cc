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
REQUEST = (FRAME.pack(1, REQUEST_NUMBER_BYTES + HEADER.size, REQUEST_NUMBER) +
           HEADER.pack(b"KVCP", VERSION, STATUS, 0, 0, 0))


def store_status(path: str, timeout_s: float) -> dict | None:
    """Returns None while the workers behind the socket cannot answer."""
    with socket.socket(socket.AF_UNIX) as connection, \
            connection.makefile("rb") as replies:
        connection.settimeout(timeout_s)
        try:
            connection.connect(path)
            connection.sendall(HANDSHAKE + REQUEST)
            replies.read(len(HANDSHAKE) + FRAME.size)
            _, _, _, error, _, size = HEADER.unpack(replies.read(HEADER.size))
            return None if error else json.loads(replies.read(size))
        except (ConnectionError, FileNotFoundError, struct.error):
            return None
