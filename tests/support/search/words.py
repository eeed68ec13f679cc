"""The words and tags of random documents, and the rules for words."""

import functools
import random
import re
import string
from collections.abc import Collection
from typing import NamedTuple

# The words of a family have the same English stem.
FAMILIES = ("run runs running", "fold folds folded folding", "chair chairs",
            "connect connected connection", "table tables", "cable", "stable",
            "red", "bed", "green", "north", "forth", "runway", "chart", "café",
            "über", "дом", "snake_case", "x86", "e-mail", "zebra", "quartz",
            "森田", "森田\u3000花子", "red\u00a0bed", "\ufeffchart",
            "火车", "点火", "车站，北京", "坐火车wifi")
STEMS = {word: family for family in FAMILIES for word in family.split(" ")}
WORDS = list(STEMS)
# The default stop words that the documents use.
STOP_WORDS = ("the", "of", "with")
TAGS = ("red", "Red", "green", "grey", "blue", "dark blue", "a-b", "x@y.org",
        "Ünï", "the", "42", "p|q", "{z}")
SEPARATORS = (" ",) * 8 + (", ", ". ", "-", "\n", "\t", " (", "/", "'", ": ")

PUNCTUATION = re.escape(string.punctuation.replace("_", ""))
WORD = re.compile(r"(?:\\.|[^\s%s])+" % PUNCTUATION, re.ASCII)
HAN = "\u4e00-\u9fff"
# A run of Han characters, or another word of a Chinese text.
CHINESE_PIECE = re.compile(
    r"[%s]+|(?:\\.|[^\s，%s%s])+" % (HAN, HAN, PUNCTUATION))
# Counts as a word between two runs.
GAP = ""
SPECIAL = re.compile(r"[ %s]" % PUNCTUATION)


@functools.cache
def escape(text: str) -> str:
    return SPECIAL.sub(r"\\\g<0>", text)


def has_han(text: str) -> bool:
    return re.search("[%s]" % HAN, text) is not None


class Word(NamedTuple):
    text: str
    start: int
    end: int


def find_words(text: str, stop_words: Collection[str],
               is_chinese: bool) -> list[Word]:
    words: list[Word] = []
    for piece in (CHINESE_PIECE if is_chinese else WORD).finditer(text):
        word = piece[0].lower().replace("\\", "")
        if is_chinese and has_han(word):
            if words and has_han(words[-1].text):
                words.append(Word(GAP, piece.start(), piece.start()))
            words += [Word(text[at], at, at + 1) for at in range(*piece.span())]
        elif word not in stop_words:
            words.append(Word(word, *piece.span()))
    return words


def vary_case(chance: random.Random, word: str) -> str:
    return word.upper() if chance.random() < 0.15 else word


def random_text(chance: random.Random, count_max: int) -> str:
    words = chance.choices([*WORDS, *STOP_WORDS],
                           k=chance.randint(1, count_max))
    return "".join(escape(vary_case(chance, word)) + chance.choice(SEPARATORS)
                   for word in words).strip()


@functools.cache
def edit_distance(first: str, second: str) -> int:
    if not first or not second:
        return len(first) + len(second)
    return min(edit_distance(first[1:], second) + 1,
               edit_distance(first, second[1:]) + 1,
               edit_distance(first[1:], second[1:]) + (first[0] != second[0]))
