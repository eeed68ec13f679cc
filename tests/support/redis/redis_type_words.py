"""Generates arguments for the list, sorted set, geo and stream commands, one or
several at a time. redis_commands.py refers to them by name."""

from support.redis.redis_words import (
    GEOS, LEXES, LISTS, SETS, STREAMS, ZSETS, Words, pick)

TOWNS = [b"t%d" % i for i in range(12)]
# Where the map ends, and its middle. Each has a town of its own, so that no two
# are equally far from anywhere.
CORNERS = ((b"180", b"85.05112878", b"north"), (b"0", b"0", b"middle"),
           (b"-180", b"-85.05112878", b"south"), (b"181", b"0", b"none"),
           (b"0", b"85.06", b"none"), (b"x", b"0", b"none"))


class TypeWords(Words):
    def __init__(self, chosen):
        super().__init__(chosen)
        self.kept_dumps = {}  # by the keys of a type
        self.clock = 10000  # of the ids of streams

    def rarely(self, words, others, share=0.03):
        """One of the words, or now and then of the others."""
        return self.chosen.choice(
            others if self.chosen.random() < share else words)

    def page(self):
        """Where it begins, and how long it is."""
        return [self.rarely((b"0", b"0", b"1", b"3"), (b"-1", b"50", b"x")),
                self.rarely((b"1", b"2", b"10", b"-1"), (b"0", b"-5", b"x"))]

    def known(self):
        """One of so few values that a string often has it."""
        return pick(self.chosen, b"", b"x", b"hello")

    # Hashes. Two servers would give a relative time different deadlines, so
    # those that are used delete the field.

    def field_names(self):
        """Mostly a few, and now and then enough to fill a large hash."""
        if self.chosen.random() < 0.9:
            return self.some(self.member)
        return [b"%d" % self.chosen.randrange(2000)
                for _ in range(pick(self.chosen, 20, 200, 1000))]

    def fields(self):
        return [b"FIELDS"] + self.counted(self.field_names())

    def field_values(self):
        count, *names = self.counted(self.field_names())
        return [b"FIELDS", count] + [
            word for name in names for word in (name, self.known())]

    # Lists.

    def list(self):
        return self.among(LISTS)

    def element(self):
        """Often one that is there."""
        return self.member() if self.chosen.random() < 0.8 else self.value()

    def long(self):
        """Also what is longer than the pages of a large value."""
        chosen = self.chosen
        return pick(chosen, b"z", b"%d" % chosen.randrange(9)) * pick(
            chosen, 63, 64, 65, 127, 128, 2000, 2048, 5000, 9000)

    def counted(self, keys):
        """How many there are, and the keys."""
        return [b"%d" % len(keys) if self.chosen.random() < 0.97 else
                pick(self.chosen, b"0", b"9", b"x", b"1")] + keys

    def some(self, make):
        return [make() for _ in range(self.chosen.randint(1, 3))]

    def lists(self):
        return self.counted(self.some(self.list))

    def sortable(self):
        return self.among(LISTS + SETS + ZSETS)

    # Sorted sets.

    def zset(self):
        return self.among(ZSETS)

    def lex(self):
        """One whose elements all have the score 0: by words Redis promises an
        order only there. So nothing else writes to these keys."""
        return self.rarely(LEXES, (b"no lex",))

    def zsets(self):
        return self.counted(self.some(self.zset))

    def sources(self):
        return self.counted(self.some(lambda: self.among(
            pick(self.chosen, ZSETS, ZSETS, ZSETS, SETS, LEXES))))

    def lexes(self):
        return self.counted(self.some(self.lex))

    def weighed(self):
        """Sources, and what counts how much."""
        sources = self.sources()
        if self.chosen.random() < 0.5:
            sources += [b"WEIGHTS"] + [self.rarely(
                (b"1", b"2", b"-1", b"0.5", b"0"), (b"inf", b"-inf", b"x"), 0.1)
                for _ in sources[1:]]
        if self.chosen.random() < 0.5:
            sources += [b"AGGREGATE", self.rarely(
                (b"SUM", b"MIN", b"MAX", b"max"), (b"AVG",))]
        return sources

    def score(self):
        """None out of the range of a double: after one, Redis's SORT refuses
        plain numbers, as it looks at an errno that is still set."""
        chosen = self.chosen
        return self.rarely(
            (b"%d" % chosen.randrange(20), b"%d" % chosen.randrange(5),
             b"%.1f" % (chosen.randrange(200) / 10),
             b"-%d" % chosen.randrange(9)),
            (b"inf", b"-inf", b"+inf", b"Infinity", b"-0", b"0.0", b"1e300",
             b"-1e-300", b"3.0000000000000004", b"9007199254740993", b"1e17",
             b"1e21", b"123456789012345678", b"0x10", b"+5", b".5", b"5.",
             b"1e-5", b"0.00001234", b"nan", b"x", b"", b" 1"), 0.15)

    def scored(self):
        """As many as make a large value, or nearly."""
        chosen = self.chosen
        first = chosen.randrange(300)
        count = pick(chosen, 126, 127, 128, 129, chosen.randrange(1, 300),
                     chosen.randrange(1, 3000))
        step = pick(chosen, 0, 1, 0.5, -1)
        return sum(([b"%g" % (i * step), b"%d" % i]
                    for i in range(first, first + count)), [])

    def scores(self):
        """From one to another."""
        chosen = self.chosen
        if chosen.random() < 0.25:
            return [b"-inf", b"+inf"]
        low = chosen.randrange(-9, 15)
        bounds = [pick(chosen, b"%d", b"(%d", b"%d.5") % number
                  for number in (low, low + chosen.randrange(-1, 12))]
        if chosen.random() < 0.1:
            bounds[chosen.randrange(2)] = pick(
                chosen, b"inf", b"-inf", b"(inf", b"(-inf", b"-0", b"x", b"(",
                b"nan", b"(x", b"[1")
        return bounds

    def scores_down(self):
        return self.scores()[::-1]

    def span(self):
        """From one word to another."""
        chosen = self.chosen
        bounds = [self.rarely((b"-", b"[", b"[1", b"(1", b"[15", b"(field"),
                              (b"+", b"x", b"", b"(", b"-x")),
                  self.rarely((b"+", b"[m3", b"(m3", b"[x", b"+", b"(5"),
                              (b"-", b"x", b"", b"+x"))]
        if chosen.random() < 0.2:
            bounds[chosen.randrange(2)] = pick(
                chosen, b"[", b"(") + self.member()
        return bounds

    def span_down(self):
        return self.span()[::-1]

    # Places.

    def geo(self):
        return self.rarely(GEOS, (b"no geo",))

    def town(self):
        return self.rarely(TOWNS, (b"north", b"middle", b"south", b"nowhere"))

    def towns(self):
        return self.chosen.sample(TOWNS, self.chosen.randint(6, 12))

    def near(self):
        return [b"%.6f" % self.chosen.uniform(13, 16),
                b"%.6f" % self.chosen.uniform(37, 39)]

    def spot(self):
        """Most are near one another, some anywhere."""
        chosen = self.chosen
        if chosen.random() < 0.8:
            return self.near()
        return [b"%.6f" % chosen.uniform(-180, 180),
                b"%.6f" % chosen.uniform(-85, 85)]

    def place(self):
        if self.chosen.random() < 0.05:
            return list(self.chosen.choice(CORNERS))
        return self.spot() + [self.chosen.choice(TOWNS)]

    def places(self):
        """A whole country."""
        count = pick(self.chosen, 40, 127, 129, 300)
        return sum((self.spot() + [b"v%d" % i] for i in range(count)), [])

    def unit(self):
        return self.rarely((b"m", b"km", b"ft", b"mi", b"km", b"KM"), (b"x",))

    def length(self):
        return self.rarely((b"100", b"200.5", b"1000", b"90000", b"500000"),
                           (b"0", b"-1", b"x", b"30000000"))

    def reach(self):
        return [self.length(), self.unit()]

    def center(self):
        return [b"FROMMEMBER", self.town()] if self.chosen.random() < 0.4 \
            else [b"FROMLONLAT", *self.spot()]

    def area(self):
        return [b"BYRADIUS", *self.reach()] if self.chosen.random() < 0.5 \
            else [b"BYBOX", self.length(), *self.reach()]

    def shown(self):
        """The fields to return besides the names."""
        return [word for word in (b"WITHCOORD", b"WITHDIST", b"WITHHASH")
                if self.chosen.random() < 0.4]

    # Streams.

    def stream(self):
        return self.among(STREAMS)

    def id(self):
        """Of a new entry: most are greater than all before. None is out of
        range, as with scores."""
        self.clock += self.chosen.randint(1, 2)
        if self.chosen.random() < 0.04:
            return pick(self.chosen, b"0-0", b"0", b"x", b"5-x", b"-", b"1-1-1",
                        b"%d-1" % (self.clock - 50))
        return pick(self.chosen, b"%d-0", b"%d", b"%d-*", b"%d-7") % self.clock

    def later(self):
        self.clock += 1
        return self.rarely((b"%d-0" % self.clock, b"%d-9" % self.clock),
                           (b"0-0", b"x", b"%d-1" % (self.clock - 9)), 0.1)

    def entry(self):
        """Often the id of one that is there."""
        chosen = self.chosen
        number = chosen.randrange(self.clock - 15, self.clock + 1) \
            if chosen.random() < 0.8 else chosen.randrange(1, 300)
        return self.rarely((b"%d-0" % number, b"%d" % number, b"%d-0" % number,
                            b"%d-7" % number), (b"x", b"0-0", b"1-x"))

    def entries(self):
        bounds = [pick(self.chosen, b"", b"", b"(") + self.entry()
                  for _ in range(2)]
        bounds.sort(key=lambda bound: bound.lstrip(b"(").zfill(30))
        return bounds if self.chosen.random() < 0.6 else \
            pick(self.chosen, [b"-", bounds[1]], [bounds[0], b"+"])

    def entries_down(self):
        return self.entries()[::-1]

    def streams(self):
        keys = self.some(self.stream)
        return [b"STREAMS"] + keys + [self.rarely(
            (self.entry(), b"0", b"0-0"), (b"$", b"x", b"+")) for _ in keys]

    # Consumer groups.

    def group(self):
        return self.rarely((b"g", b"g", b"g2"), (b"", b"none"), 0.06)

    def consumer(self):
        return pick(self.chosen, b"alice", b"bob", b"al", b"", b"c" * 300)

    def position(self):
        return pick(self.chosen, b"0", b"$", self.entry())

    def deliveries(self):
        keys = [self.stream() for _ in range(pick(self.chosen, 1, 1, 1, 2))]
        return [b"STREAMS"] + keys + [self.rarely(
            (b">", b">", b">", b"0", self.entry()), (b"$", b"x", b"+"))
            for _ in keys]

    def delivered(self):
        """Often pending in the stream that Stock makes for the command."""
        if self.chosen.random() < 0.3:
            return self.entry()
        return b"%d-0" % (self.clock + self.chosen.randint(1, 6))

    def counted_entries(self):
        ids = self.some(self.delivered)
        return [b"IDS", b"%d" % len(ids)] + ids

    def idle(self):
        """Between the ages that delivery() gives, so no result is a race."""
        return self.rarely((b"0", b"0", b"500000000"), (b"-1", b"x"))

    def delivery(self):
        return pick(self.chosen, [b"IDLE", b"900000000"], [b"IDLE", b"-5"],
                    [b"TIME", b"1000"], [b"TIME", b"99999999999999"])

    # Blocking.

    def wait(self):
        """A timeout in seconds: negligibly short, or infinite, which is safe
        only in a MULTI."""
        return self.rarely((b"0.001", b"0.01", b"0", b"1e-3"),
                           (b"x", b"-1", b"inf", b"nan", b"99999999999999999"))

    # Keys of any type.

    def pair(self):
        """Two of the same type."""
        group = self.chosen.choice(self.groups)
        return [self.chosen.choice(group), self.chosen.choice(group)]

    def one(self):
        return self.chosen.choice(self.chosen.choice(self.groups))

    def kept(self):
        """A key, how long it shall live, and a DUMP of its type."""
        group = self.chosen.choice([group for group in self.groups
                                    if group in self.kept_dumps])
        return [self.chosen.choice(group), b"0" if self.chosen.random() < 0.9
                else b"900000000", self.chosen.choice(self.kept_dumps[group])]
