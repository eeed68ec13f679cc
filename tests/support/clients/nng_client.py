"""Sends the messages of common/ipc/message.def through a REQ socket of the real
libnng. The library does all framing, reconnecting and resending."""

import ctypes
import ctypes.util
import struct
import time
from typing import Any

from support.nodes.store_status import HEADER, VERSION

# Message types, and the codes of common/base/status.def.
HELLO, STATUS, SCRIPT, SEARCH, SAVE = 1, 3, 12, 17, 18
OK, INVALID, IO, BUSY, UNAVAILABLE, CONFLICT = 0, 1, 2, 5, 7, 9
# enum save_kind
FOREGROUND, BACKGROUND, SCHEDULED = range(3)

REPLY_BYTES_MAX = 1 << 20
LIBRARY = ctypes.CDLL(ctypes.util.find_library("nng") or "libnng.so.1")
LIBRARY.nng_strerror.restype = ctypes.c_char_p


class NngError(Exception):
    pass


class Handle(ctypes.Structure):
    _fields_ = [("id", ctypes.c_uint32)]


def call_library(function: str, *arguments: Any) -> None:
    code = getattr(LIBRARY, function)(*arguments)
    if code != 0:
        raise NngError("%s: %s" % (function,
                                   LIBRARY.nng_strerror(code).decode()))


def new_save_request(kind: int) -> bytes:
    """Returns the payload of SAVE (workers/saver/FORMAT.md)."""
    return struct.pack("<BQ", kind, time.clock_gettime_ns(time.CLOCK_BOOTTIME))


class NngClient:
    def __init__(self, path: str, timeout: float,
                 resend_ms: int = 60000) -> None:
        self.socket = Handle()
        self.kind = HELLO
        call_library("nng_req0_open", ctypes.byref(self.socket))
        for option, value in ((b"send-timeout", int(timeout * 1000)),
                              (b"recv-timeout", int(timeout * 1000)),
                              (b"req:resend-time", resend_ms)):
            call_library("nng_socket_set_ms", self.socket, option, value)
        try:
            call_library("nng_dial", self.socket, b"ipc://" + path.encode(),
                         None, 0)
        except NngError:
            self.close()
            raise

    def send(self, kind: int, payload: bytes = b"") -> None:
        message = HEADER.pack(b"KVCP", VERSION, kind, OK, 0,
                              len(payload)) + payload
        self.kind = kind
        call_library("nng_send", self.socket, message,
                     ctypes.c_size_t(len(message)), 0)

    def receive(self) -> tuple[int, bytes]:
        """Checks the header of the reply. Returns its status and payload."""
        buffer = ctypes.create_string_buffer(REPLY_BYTES_MAX)
        size = ctypes.c_size_t(REPLY_BYTES_MAX)
        call_library("nng_recv", self.socket, buffer, ctypes.byref(size), 0)
        header = HEADER.unpack_from(buffer)
        status, payload = header[3], buffer[HEADER.size:size.value]
        assert header == (b"KVCP", VERSION, self.kind, status, 0,
                          len(payload)), (header, payload)
        return status, payload

    def call(self, kind: int, payload: bytes = b"") -> tuple[int, bytes]:
        self.send(kind, payload)
        return self.receive()

    def close(self) -> None:
        call_library("nng_close", self.socket)
