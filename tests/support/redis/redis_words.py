"""The keys of random commands of Redis, and arguments of those on strings,
hashes and sets."""

STRINGS = (b"a", b"b", b"c", b"key:1", b"n", b"f", b"bits", b"\xff\x00")
HASHES = (b"hash", b"h2", b"h3")
SETS = (b"set", b"s2", b"s3", b"s4")
LISTS = (b"list", b"l2", b"l3")
ZSETS = (b"zset", b"z2", b"z3")
STREAMS = (b"stream", b"x2")
# Sorted sets that only some write to: redis_type_words.py says why.
LEXES = (b"lex", b"lex2")
GEOS = (b"geo", b"geo2")
KEYS = STRINGS + HASHES + SETS + LISTS + ZSETS + STREAMS + LEXES + GEOS
# What only a few commands name.
OTHERS = (b"new", b"newer", b"no lex", b"no geo", b"deck",
          *(b"w_%d" % i for i in range(10)), *(b"d_%d" % i for i in range(5)))


def pick(chosen, *choices):
    return chosen.choice(choices)


class Words:
    """Makes arguments of each kind; some are none."""

    def __init__(self, chosen):
        self.chosen = chosen
        self.mixed = KEYS  # those that any command may meet
        self.dumps = []

    def among(self, keys):
        """One of them, or now and then another, of another type."""
        return self.chosen.choice(keys if self.chosen.random() < 0.97
                                  else self.mixed)

    def key(self):
        return self.among(STRINGS)

    def hash(self):
        return self.among(HASHES)

    def set(self):
        return self.among(SETS)

    def any(self):
        return self.chosen.choice(self.mixed)

    def member(self):
        """Also just longer than what Redis keeps in one row. Where SORT ALPHA
        compares two, it goes up to a zero byte, which only one has."""
        chosen = self.chosen
        return pick(chosen, b"", b"%d" % chosen.randrange(20), b"field",
                    b"%d" % chosen.randrange(5), b"m%d" % chosen.randrange(5),
                    b"x" * pick(chosen, 64, 65), b"zero\0byte",
                    chosen.randbytes(2).replace(b"\0", b"\1"))

    def limit(self):
        """A text about as long as where its size, or that of the value it is
        in, is written otherwise or refused (common/engine/types/FORMAT.md)."""
        chosen = self.chosen
        return b"y" * pick(chosen, 127, 128, 127, 128, 127, 128, 16383, 16384,
                           65520 + chosen.randrange(20))

    def value(self):
        """No exponents: with what APPEND adds they pass the 1.8e308 up to which
        INCRBYFLOAT reckons here."""
        chosen = self.chosen
        return pick(
            chosen, b"", b"x", b"hello", b"%d" % chosen.randrange(100),
            b"%d" % chosen.randrange(-1 << 63, 1 << 63), b"3.5", b"-0", b"007",
            chosen.randbytes(chosen.randrange(70)).replace(b"\0", b"\1"),
            b"ab" * chosen.randrange(40), b" 1", b"9223372036854775807")

    def integer(self):
        chosen = self.chosen
        return b"%d" % pick(chosen, 0, 1, -1, 7, 8, 100, -100,
                            chosen.randrange(-40, 40), (1 << 63) - 1,
                            -1 << 63)

    def small(self):
        return b"%d" % self.chosen.randrange(-9, 40)

    def bit_field(self):
        chosen = self.chosen
        place = pick(chosen, b"u%d", b"i%d", b"u%d") % pick(
            chosen, 1, 2, 8, 7, 16, 63, 64, chosen.randrange(66))
        place = [place, pick(chosen, b"%d", b"#%d") % chosen.randrange(60)]
        return pick(
            chosen, [b"GET"] + place,
            # Redis saturates a very negative one at the wrong end.
            [b"SET"] + place + [self.integer().replace(b"-92233720", b"")],
            [b"INCRBY"] + place + [self.integer()],
            [b"INCRBY"] + place + [self.small()],
            [b"OVERFLOW", pick(chosen, b"SAT", b"FAIL", b"wrap", b"x")])

    def dump(self):
        """Of Redis itself; some are damaged."""
        dump = self.chosen.choice(self.dumps)
        if self.chosen.random() < 0.1:
            at = self.chosen.randrange(len(dump))
            dump = dump[:at] + b"x" + dump[at + 1:]
        return dump

    def word(self):
        return pick(self.chosen, b"x", b"nx", b"GET", b"0", b"1.5", b"*",
                    b"9" * 30, b"\r\n", b"'")
