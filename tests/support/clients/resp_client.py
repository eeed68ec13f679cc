"""A client of the Redis protocol (RESP2, and RESP3 after HELLO 3)."""

import socket

# The sizes of short strings, by their first line. The tests receive millions,
# and this lookup halves the time for each.
BULK_SIZES = {b"$%d\r\n" % size: size for size in range(1024)}


class RespError(Exception):
    pass


def encode(arguments):
    parts = [b"*%d\r\n" % len(arguments)]
    for argument in arguments:
        if isinstance(argument, int):
            argument = b"%d" % argument
        elif isinstance(argument, str):
            argument = argument.encode()
        parts.append(b"$%d\r\n" % len(argument))
        parts.append(argument)
        parts.append(b"\r\n")
    return b"".join(parts)


def connect(address, timeout):
    """To (host, port) or the path of a UNIX socket."""
    if isinstance(address, str):
        connection = socket.socket(socket.AF_UNIX)
        # With a timeout, connect() fails at once if the backlog is full.
        connection.connect(address)
        connection.settimeout(timeout)
        return connection
    connection = socket.create_connection(address, timeout)
    connection.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
    return connection


class RespClient:
    """One connection. `user` is (name, secret), and `tls` an SSLContext."""

    def __init__(self, address, timeout=60, database=0, user=None, tls=None):
        self.socket = connect(address, timeout)
        if tls is not None:
            self.socket = tls.wrap_socket(self.socket,
                                          server_hostname=address[0])
        self.input = self.socket.makefile("rb", 1 << 18)
        if user is not None:
            try:
                self.call("AUTH", *user)
            except RespError:
                self.close()
                raise
        if database:
            self.call("SELECT", database)

    def close(self):
        self.input.close()
        self.socket.close()

    def receive(self):
        """The next reply; an error in it is returned, not raised."""
        line = self.input.readline()
        if line in BULK_SIZES:
            return self._read_bulk(BULK_SIZES[line])
        if not line.endswith(b"\r\n"):
            raise ConnectionResetError("closed by the server")
        kind, text = line[:1], line[1:-2]
        if kind in (b"$", b"="):
            size = int(text)
            return None if size < 0 else self._read_bulk(size)
        if kind == b"+":
            return text
        if kind == b":":
            return int(text)
        if kind == b"-":
            return RespError(text.decode(errors="backslashreplace"))
        if kind in (b"*", b"~", b">"):
            count = int(text)
            return None if count < 0 else [
                self.receive() for _ in range(count)]
        if kind == b"%":
            return {self.receive(): self.receive() for _ in range(int(text))}
        if kind == b"_":
            return None
        if kind == b"#":
            return text == b"t"
        if kind == b",":
            return float(text)
        raise AssertionError("no RESP: %r" % line)

    def _read_bulk(self, size):
        read = self.input.read
        data, end = read(size), read(2)
        if end != b"\r\n":
            assert len(end) < 2, "no CRLF after a string: %r" % end
            raise ConnectionResetError("closed by the server")
        return data

    def call(self, *arguments):
        self.socket.sendall(encode(arguments))
        reply = self.receive()
        if isinstance(reply, RespError):
            raise reply
        return reply

    def pipeline(self, commands, depth=256):
        """Yields the reply to each of the commands, which are tuples."""
        waiting = 0
        output = []
        for command in commands:
            output.append(encode(command))
            if len(output) == depth:
                self.socket.sendall(b"".join(output))
                output = []
                if waiting > 0:
                    for _ in range(depth):
                        yield self._good()
                    waiting -= depth
                waiting += depth
        if output:
            self.socket.sendall(b"".join(output))
        for _ in range(waiting + len(output)):
            yield self._good()

    def _good(self):
        reply = self.receive()
        if isinstance(reply, RespError):
            raise reply
        return reply

    def scan(self, *arguments):
        """All keys that SCAN comes to."""
        cursor = b"0"
        while True:
            cursor, keys = self.call("SCAN", cursor, *arguments)
            yield from keys
            if cursor == b"0":
                return
