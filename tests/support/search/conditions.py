"""Random query trees. Each node has its text, and the keys that it matches.

The model never parses a query, so it shares no mistake with the node's parser.
"""

import fnmatch
import math
import operator
import random
import re
from collections.abc import Callable
from typing import Any, NamedTuple

from support.search.highlights import Sought
from support.search.nearness import Limits, Operand, positions_of
from support.search.schema import Field, Index, fold_tag
from support.search.words import (CHINESE_PIECE, GAP, HAN, STEMS, STOP_WORDS,
                                  TAGS, WORDS, edit_distance, escape, has_han,
                                  vary_case)
from support.search.writes import KINDS, PRICES, random_place

ALL_WORDS = (*WORDS, *STOP_WORDS)
PLAIN_WORDS = [word for word in WORDS if word.isalpha()]
COMPARISONS = {"==": operator.eq, "<": operator.lt, "<=": operator.le,
               ">": operator.gt, ">=": operator.ge}
METERS = {"m": 1, "km": 1000, "mi": 1609.34, "ft": 0.3048}
EARTH_RADIUS_M = 6372797.560856
# How tightly a node's text binds.
UNION, INTERSECTION, UNARY, ATOM = range(4)


class Condition(NamedTuple):
    text: str
    keys: set[str]
    binding: int = ATOM


def meters_between(first: tuple, second: tuple) -> float:
    x1, y1, x2, y2 = map(math.radians, (*first, *second))
    return 2 * EARTH_RADIUS_M * math.asin(math.sqrt(
        math.sin((y2 - y1) / 2) ** 2 +
        math.cos(y1) * math.cos(y2) * math.sin((x2 - x1) / 2) ** 2))


class Conditions:
    """Generates the conditions of one query."""

    def __init__(self, chance: random.Random, index: Index,
                 dialect: int) -> None:
        self.chance = chance
        self.index = index
        self.rows = index.rows
        self.dialect = dialect
        self.is_verbatim = chance.random() < 0.1
        self.keeps_stop_words = chance.random() < 0.1
        self.text_fields = index.fields("TEXT")  # INFIELDS narrows them
        self.parameters: list[str | bytes] = []
        self.sought: list[Sought] = []  # the conditions that are not negated

    def options(self) -> list:
        """Returns the arguments that the conditions so far need."""
        words: list = ["VERBATIM"] * self.is_verbatim
        words += ["NOSTOPWORDS"] * self.keeps_stop_words
        if self.parameters:
            words += ["PARAMS", len(self.parameters), *self.parameters]
        return words + ["DIALECT", self.dialect] * (self.dialect > 1)

    def parameter(self, value: str | bytes) -> str:
        name = "p%d" % len(self.parameters)
        self.parameters += [name, value]
        return "$" + name

    def uses_newer_syntax(self, probability: float) -> bool:
        return self.dialect > 1 and self.chance.random() < probability

    def term(self, text: str) -> str:
        if self.uses_newer_syntax(0.1):
            return self.parameter(self.chance.choice((text, escape(text))))
        return escape(text)

    def number(self, value: float) -> str:
        return self.parameter(str(value)) if self.uses_newer_syntax(0.1) else \
            str(value)

    def field(self, kind: str) -> Field:
        return self.chance.choice(self.index.fields(kind))

    def with_value(self, field: Field, test: Callable[[Any], bool]) -> set[str]:
        name = field.name
        return {key for key, row in self.rows.items()
                for value in row.values.get(name, ()) if test(value)}

    def with_term(self, field: Field, terms: set[str]) -> set[str]:
        name = field.name
        return {key for key, row in self.rows.items()
                if not terms.isdisjoint(row.terms[name])}

    def forms(self, word: str, field: Field) -> list[str]:
        is_exact = self.is_verbatim or "NOSTEM" in field.options
        return [word] if is_exact else STEMS.get(word, word).split(" ")

    def seek_word(self, word: str) -> None:
        self.sought.append(
            lambda field: [[form] for form in self.forms(word, field)])

    def with_phrase(self, fields: list[Field], words: list[str]) -> set[str]:
        self.sought.append(lambda _: [words])
        wanted = " %s " % " ".join(words)
        return {key for field in fields
                for key in self.with_term(field, {words[0]})
                for text in self.rows[key].values[field.name]
                if wanted in " %s " % " ".join(text)}

    def pattern(self, word: str) -> tuple[str, str]:
        """Returns the text of an affix or a wildcard, and the same as glob."""
        size = self.chance.randint(2, len(word))
        if self.uses_newer_syntax(0.25):
            glob = "".join(self.chance.choice((letter, letter, "?", "*"))
                           for letter in word[:-1]) + word[-1]
            return "w'%s'" % (self.parameter(glob) if self.uses_newer_syntax(
                0.3) else glob), glob
        glob = self.chance.choice((word[:size] + "*", "*" + word[-size:],
                                   "*%s*" % word[1:size + 1]))
        return glob, glob

    def tag(self) -> Condition:
        field = self.field("TAG")
        known = KINDS if field.name == "kind" else (*TAGS, "true")
        texts, wanted = [], set()
        for tag in self.chance.sample(known, self.chance.randint(1, 3)):
            tag = vary_case(self.chance, tag)
            if not tag and self.dialect == 1:
                tag = "absent"
            if tag.isalpha() and self.chance.random() < 0.2:
                text, glob = self.pattern(tag)
                wanted.update(fnmatch.filter(
                    [fold_tag(field, one) for one in known],
                    fold_tag(field, glob)))
            else:
                is_quoted = not tag or self.uses_newer_syntax(0.1)
                text = '"%s"' % tag if is_quoted else self.term(tag)
                wanted.add(fold_tag(field, tag))
            texts.append(text)
        return Condition("@%s:{%s}" % (field.name, self.chance.choice(
            ("|", " | ")).join(texts)), self.with_term(field, wanted))

    def range(self) -> Condition:
        field = self.field("NUMERIC")
        bounds = PRICES if field.name == "price" else range(-21, 22, 3)
        if self.uses_newer_syntax(0.25):
            sign, compare = self.chance.choice(list(COMPARISONS.items()))
            bound = self.chance.choice(bounds)
            return Condition(
                "@%s%s%s" % (field.name, sign, self.number(bound)),
                self.with_value(field, lambda value: compare(value, bound)))
        low, high = sorted(self.chance.choices(
            (-math.inf, *bounds, math.inf), k=2))
        low_mark, high_mark = self.chance.choices(("", "", "("), k=2)
        return Condition(
            "@%s:[%s%s %s%s]" % (field.name, low_mark, self.number(low),
                                 high_mark, self.number(high)),
            self.with_value(field, lambda value: (
                (low < value if low_mark else low <= value) and
                (value < high if high_mark else value <= high))))

    def circle(self) -> tuple[tuple, set[str]]:
        """Returns a center, a radius and its unit, and the keys within."""
        center = random_place(self.chance)
        distances = [(key, meters_between(center, place))
                     for key, row in self.rows.items()
                     for place in row.values.get("place", ())]
        meters = self.chance.choice((2e4, 8e4, 2e5, 5e6))
        # Rounding must not decide about any place.
        while any(abs(one - meters) < 20 for _, one in distances):
            meters += 50
        unit = self.chance.choice(list(METERS))
        return (*center, meters / METERS[unit], unit), {
            key for key, one in distances if one < meters}

    def radius(self) -> Condition:
        (*numbers, unit), keys = self.circle()
        return Condition("@place:[%s %s %s %s]" % (
            *map(self.number, numbers), unit), keys)

    def missing(self) -> Condition:
        name = self.chance.choice([field.name for field in self.index.fields()
                                   if "INDEXMISSING" in field.options])
        return Condition("ismissing(@%s)" % name, {
            key for key, row in self.rows.items() if name not in row.values})

    def word(self, fields: list[Field]) -> Condition:
        word = self.chance.choice([one for one in (*ALL_WORDS, "absent")
                                   if one not in self.index.stop_words])
        self.seek_word(word)
        keys = set().union(*(self.with_term(field, set(self.forms(word, field)))
                             for field in fields))
        text = self.term(vary_case(self.chance, word))
        if self.index.stop_words and self.chance.random() < 0.1:
            return Condition("%s %s" % (self.index.stop_words[0], text),
                             set() if self.keeps_stop_words else keys,
                             INTERSECTION)
        return Condition(text, keys)

    def expansion(self, fields: list[Field]) -> Condition:
        word = self.chance.choice([one for one in PLAIN_WORDS if not (
            self.index.is_chinese and has_han(one))])
        known = set(self.index.split_words(
            " ".join(map(escape, ALL_WORDS)))) - {GAP}
        if self.chance.random() < 0.6:
            text, glob = self.pattern(word)
            words = set(fnmatch.filter(known, glob))
        else:
            edits = self.chance.choice((1, 1, 2, 3))
            word = word.replace(self.chance.choice(word),
                                self.chance.choice(("q", "qq")), 1)
            text = "%" * edits + word + "%" * edits
            words = {one for one in known if edit_distance(word, one) <= edits}
        self.sought.append(lambda _: [[one] for one in words])
        return Condition(text, set().union(
            *(self.with_term(field, words) for field in fields)))

    def phrase(self, fields: list[Field]) -> Condition:
        """The words follow each other in some document, but may span two
        values or two fields there, which is no match."""
        words = ["green", "chair"]
        if self.rows:
            row = self.chance.choice(list(self.rows.values()))
            words += [word for field in fields
                      for text in row.values.get(field.name, ())
                      for word in text]
        start = self.chance.randrange(len(words) - 1)
        words = words[start:start + self.chance.randint(2, 3)]
        text = " ".join(map(escape, words))
        if self.index.is_chinese:
            text = re.sub("(?<=[%s]) (?=[%s])" % (HAN, HAN), "", text)
            words = self.index.split_words(text) or words
        return Condition('"%s"' % text, self.with_phrase(fields, words))

    def chinese(self, fields: list[Field]) -> Condition:
        """Each run or other word of the token must occur somewhere."""
        token = "，".join(self.chance.sample(
            (*filter(has_han, WORDS), "火", "车站", "车火", "chairs", "e-mail"),
            self.chance.choice((1, 1, 2))))
        pieces = map(self.index.split_words,
                     CHINESE_PIECE.findall(escape(token)))
        return Condition(self.term(token), set.intersection(
            *(self.with_phrase(fields, words) for words in pieces)))

    def near_operand(self, fields: list[Field], words: list[str]) -> Operand:
        """Takes a word, a union or a phrase from the start of the list."""
        def accepted(word: str) -> set[tuple[str, str]]:
            self.seek_word(word)
            return {(field.name, one) for field in fields
                    for one in self.forms(word, field)}

        word, kind = words.pop(0), self.chance.random()
        if kind < 0.2 and words:
            phrase = [word, words.pop(0)]
            self.sought.append(lambda _: [phrase])
            return Operand('"%s"' % " ".join(map(escape, phrase)), [
                {(field.name, one) for field in fields} for one in phrase])
        if kind < 0.4:
            other = self.chance.choice(PLAIN_WORDS)
            return Operand("(%s|%s)" % (escape(word), other),
                           [accepted(word) | accepted(other)])
        return Operand(escape(word), [accepted(word)])

    def near_words(self, fields: list[Field]) -> tuple[Condition, Limits]:
        """Returns words of some document, which match only with the limits."""
        chance = self.chance
        places = {key: positions_of(row, self.index.fields("TEXT"))
                  for key, row in self.rows.items()}
        words = [word for _, word in chance.choice(
            [*places.values(), {}]).values()][chance.randrange(3):][:8]
        words = [word for word in words if chance.random() < 0.7]
        # No index has these as stop words, which a query would drop.
        words += ["green", "chair", "table"]
        operands = [self.near_operand(fields, words)]
        while words and (len(operands) < 2 or chance.random() < 0.3):
            operands.append(self.near_operand(fields, words))
        if chance.random() < 0.3:
            chance.shuffle(operands)
        limits = Limits(chance.choice((-1, 0, 0, 1, 2, 5, 99, 110)),
                        chance.random() < 0.5)
        return Condition(" ".join(one.text for one in operands), {
            key for key in places if limits.hold(operands, places[key])},
            INTERSECTION), limits

    def near(self, fields: list[Field]) -> Condition:
        words, limits = self.near_words(fields)
        return Condition("((%s)=>{%s})" % (words.text, limits.attributes()),
                         words.keys)

    def text(self, fields: list[Field]) -> Condition:
        if self.index.is_chinese:
            return self.chance.choice((self.chinese, self.chinese,
                                       self.expansion, self.phrase))(fields)
        return self.chance.choices(
            (self.word, self.expansion, self.phrase, self.near),
            (4, 2, 2, 1))[0](fields)

    def text_in_fields(self) -> Condition:
        fields = self.chance.sample(
            self.text_fields, self.chance.randint(1, len(self.text_fields)))
        inner = self.tree(1, lambda: self.text(fields))
        return Condition("@%s:%s" % ("|".join(field.name for field in fields),
                                     self.operand(inner, ATOM)), inner.keys)

    def leaf(self) -> Condition:
        return self.chance.choices(
            (self.tag, self.range, lambda: self.text(self.text_fields),
             self.text_in_fields, self.radius, self.missing),
            (5, 4, 5, 3, 1, self.dialect > 1))[0]()

    def operand(self, inner: Condition, binding: int) -> str:
        """Dialect 1 has other precedences, which test_search_redisearch
        covers. Here it always gets parentheses."""
        if inner.binding >= binding and self.uses_newer_syntax(0.8):
            return inner.text
        return "(%s)" % inner.text

    def tree(self, depth: int, leaf: Callable[[], Condition]) -> Condition:
        if depth == 0 or self.chance.random() < 0.3:
            return leaf()
        sought_count = len(self.sought)
        left = self.tree(depth - 1, leaf)
        sign = self.chance.choice("&&&|||--~w")
        if sign == "-":
            del self.sought[sought_count:]
            return Condition("-" + self.operand(left, ATOM),
                             self.rows.keys() - left.keys, UNARY)
        if sign == "w":
            return Condition("((%s)=>{$weight: 2.5})" % left.text, left.keys)
        right = self.tree(depth - 1, leaf)
        if sign == "|":
            return Condition("%s | %s" % (
                self.operand(left, UNION), self.operand(right, UNION)),
                left.keys | right.keys, UNION)
        if sign == "~":
            right = Condition("~" + self.operand(right, ATOM), left.keys, UNARY)
        return Condition("%s %s" % (
            self.operand(left, INTERSECTION),
            self.operand(right, INTERSECTION)),
            left.keys & right.keys, INTERSECTION)

    def query(self) -> Condition:
        if self.chance.random() < 0.08:
            return Condition("*", set(self.rows))
        return self.tree(self.chance.randint(0, 3), self.leaf)
