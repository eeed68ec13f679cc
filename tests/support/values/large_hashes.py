"""Bucketed hashes and sets, for the tests of everything that reads them."""

from support.values.typed_values import takes_large

FIELDS_PER_WRITE = 5000


def fields_of(count, size=12):
    """Returns `count` fields with values of `size` bytes."""
    return {"field:%06d" % number: str(number).rjust(size, ".")
            for number in range(count)}


def wait_for_large(node, redis):
    """Returns when the store takes hashes and sets of any size."""
    node.wait_for(lambda: takes_large(redis))


def make_hash(redis, key, fields):
    items = list(fields.items())
    for start in range(0, len(items), FIELDS_PER_WRITE):
        redis.call("HSET", key, *(text for item in
                                  items[start:start + FIELDS_PER_WRITE]
                                  for text in item))


def make_huge_set(redis, key, size):
    """Of few members, and so quickly."""
    for number in range(size // 200000 + 1):
        redis.call("SADD", key, str(number).rjust(200000, "."))
