"""Strings that are stored in chunks, and random commands on them."""

CHUNK = 2048
INLINE_MAX = 5120
INLINE_MAX_BEFORE_APPLY_V5 = 16384
KEYS = ("a", "b", "c")


def is_chunked(client, key):
    """MEMORY USAGE counts two more entries for a chunked string."""
    return client.call("MEMORY", "USAGE", key) > \
        client.call("STRLEN", key) + len(key) + 48


def make_chunked(client, key, value):
    client.call("SET", key, value[:1])
    client.call("APPEND", key, value[1:])
    assert is_chunked(client, key), key


def position(rng):
    """Most are close to the end of a chunk, or to the inline limit."""
    near = rng.choice((0, CHUNK, INLINE_MAX, CHUNK * rng.randrange(40),
                       rng.randrange(40 * CHUNK)))
    return max(0, near + rng.randrange(-9, 10))


def index(rng, unit=1):
    return rng.choice((1, 1, -1)) * (position(rng) * unit + rng.randrange(unit))


def bit(rng):
    return position(rng) * 8 + rng.randrange(8)


def data(rng):
    size = rng.choice((0, 1, 3, 20, CHUNK, 3 * CHUNK + 1, position(rng) // 4))
    return rng.choice((rng.randbytes(size), rng.randbytes(size), bytes(size),
                       b"\xff" * size))


def fields(rng, operations):
    words = []
    for _ in range(rng.randint(1, 5)):
        operation = rng.choice(operations)
        if operation != "GET":
            words += ["OVERFLOW", rng.choice(("WRAP", "SAT", "FAIL"))]
        words += [operation, rng.choice(("u1", "i5", "u8", "u63", "i64")),
                  bit(rng)]
        if operation != "GET":
            words.append(rng.choice((0, 1, -1, 200, rng.getrandbits(62))))
    return words


def edit(rng, key):
    return rng.choice((
        ("SETBIT", key, bit(rng), rng.randrange(2)), ("APPEND", key, data(rng)),
        ("SETRANGE", key, position(rng), data(rng)),
        ("BITFIELD", key, *fields(rng, ("GET", "SET", "INCRBY")))))


def read(rng, key, other):
    return rng.choice((
        ("GET", key), ("MGET", key, other), ("STRLEN", key), ("TYPE", key),
        ("GETBIT", key, bit(rng)), ("GETRANGE", key, index(rng), index(rng)),
        ("BITFIELD_RO", key, *fields(rng, ("GET",))), ("BITCOUNT", key),
        ("BITCOUNT", key, index(rng, 8), index(rng, 8), "BIT"),
        ("BITPOS", key, rng.randrange(2)), ("PEXPIRETIME", key),
        ("BITPOS", key, rng.randrange(2), index(rng)),
        ("BITPOS", key, rng.randrange(2), index(rng, 8), index(rng, 8), "BIT")))


def other_write(rng, key, other):
    return rng.choice((
        ("SET", key, rng.randbytes(position(rng))), ("DEL", key),
        ("SET", key, "x", "GET", "KEEPTTL"), ("SET", key, "x", "NX", "GET"),
        ("GETDEL", key), ("GETEX", key, "PERSIST"), ("INCR", key),
        ("INCRBYFLOAT", key, 1), ("RENAME", key, other), ("LPOP", key),
        ("COPY", key, other, "REPLACE"), ("HSET", key, "f", "v"),
        ("PEXPIREAT", key, 4102444800000), ("PERSIST", key),
        ("BITOP", rng.choice(("AND", "OR", "XOR")), rng.choice(KEYS), key,
         other), ("BITOP", "NOT", other, key), ("SUNIONSTORE", key, "set")))


def command(rng):
    key, other = rng.sample(KEYS, 2)
    kind = rng.random()
    if kind < 0.45:
        return edit(rng, key)
    return read(rng, key, other) if kind < 0.85 else other_write(
        rng, key, other)
