"""The words and tags of random documents, and the rules for words."""

import functools
import random
import re
import string

# The words of a family have the same English stem.
FAMILIES = ("run runs running", "fold folds folded folding", "chair chairs",
            "connect connected connection", "table tables", "cable", "stable",
            "red", "bed", "green", "north", "forth", "runway", "chart", "café",
            "über", "дом", "snake_case", "x86", "e-mail", "zebra", "quartz",
            "森田", "森田\u3000花子", "red\u00a0bed", "\ufeffchart")
STEMS = {word: family for family in FAMILIES for word in family.split(" ")}
WORDS = list(STEMS)
# The default stop words that the documents use.
STOP_WORDS = ("the", "of", "with")
TAGS = ("red", "Red", "green", "grey", "blue", "dark blue", "a-b", "x@y.org",
        "Ünï", "the", "42", "p|q", "{z}")
SEPARATORS = (" ",) * 8 + (", ", ". ", "-", "\n", "\t", " (", "/", "'", ": ")

PUNCTUATION = re.escape(string.punctuation.replace("_", ""))
WORD = re.compile(r"(?:\\.|[^\s%s])+" % PUNCTUATION, re.ASCII)
SPECIAL = re.compile(r"[ %s]" % PUNCTUATION)


@functools.cache
def escape(text: str) -> str:
    return SPECIAL.sub(r"\\\g<0>", text)


def split_words(text: str) -> list[str]:
    return [word.replace("\\", "") for word in WORD.findall(text.lower())]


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
