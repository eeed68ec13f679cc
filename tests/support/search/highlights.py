"""Random HIGHLIGHT and SUMMARIZE options, and what they make of a text."""

import random
import re
from collections.abc import Callable

from support.search.schema import Field, Index
from support.search.words import find_words

# Returns the phrases that a condition marks in a field. Most have one word.
Sought = Callable[[Field], list[list[str]]]
OPEN, CLOSE, SEPARATOR = "«", "»", "¶"


def count_marked(text: str) -> int:
    return sum(map(len, re.findall("%s(.*?)%s" % (OPEN, CLOSE), text)))


def without_tags(text: str) -> str:
    return text.replace(OPEN, "").replace(CLOSE, "")


class Highlights:
    def __init__(self, chance: random.Random, index: Index,
                 sought: list[Sought]) -> None:
        self.index = index
        self.sought = sought
        fields = index.fields("TEXT")
        self.marked = chance.sample(fields, chance.randint(0, len(fields)))
        self.options = ["HIGHLIGHT", "FIELDS", len(self.marked),
                        *(field.name for field in self.marked),
                        "TAGS", OPEN, CLOSE]
        self.is_summary = chance.random() < 0.4
        self.count_max, self.length = chance.choice((1, 2, 99)), chance.randint(
            1, 5)
        if self.is_summary:
            self.options += ["SUMMARIZE", "FRAGS", self.count_max,
                             "LEN", self.length, "SEPARATOR", SEPARATOR]

    def mark(self, field: Field, text: str) -> str:
        words = [] if "NOINDEX" in field.options else find_words(
            text, self.index.stop_words, self.index.is_chinese)
        texts = [word.text for word in words]
        found = {word for sought in self.sought for phrase in sought(field)
                 for at in range(len(words))
                 if texts[at:at + len(phrase)] == phrase
                 for word in words[at:at + len(phrase)] if word.text}
        for word in sorted(found, key=lambda word: -word.start):
            text = "".join((text[:word.start], OPEN, text[word.start:word.end],
                            CLOSE, text[word.end:]))
        return text.replace(CLOSE + OPEN, "")

    def count_words(self, text: str) -> int:
        return sum(bool(word.text) for word in find_words(
            without_tags(text), (), self.index.is_chinese))

    def check(self, field: Field, text: str, found: str) -> int:
        """Returns the number of marked characters."""
        marked = self.mark(field, text)
        has_tags = field in self.marked or not self.marked
        if not self.is_summary:
            assert found == (marked if has_tags else text), (found, marked)
            return count_marked(found)
        whole = re.sub(r"\s+", " ", text, flags=re.ASCII)
        if marked == text:
            assert whole.startswith(found) and self.count_words(found) == min(
                self.count_words(text), self.count_max * self.length), (
                found, text)
            return 0
        *extracts, rest = found.split(SEPARATOR)
        assert 0 < len(extracts) <= self.count_max and not rest, (found, marked)
        assert re.search(".*".join(re.escape(without_tags(extract))
                                   for extract in extracts), whole), (
            found, marked)
        has_phrases = any(len(phrase) > 1 for sought in self.sought
                          for phrase in sought(field))
        for extract in extracts:
            assert (OPEN in extract) == has_tags, (found, marked)
            assert has_phrases or self.count_words(extract) <= self.length, (
                found, marked)
        if has_tags and len(extracts) < self.count_max:
            assert count_marked(found) == count_marked(marked), (found, marked)
        return count_marked(found)
