"""Variants of an example in which options are repeated, reordered or used as
operands, and in which some arguments name foreign data."""

import itertools

# Lower-case words of examples.txt that are operands, and not options.
OPERANDS = {"alice", "bob", "carol", "new", "eight", "two", "hash"}


def is_option(word):
    return word.isalpha() and word.islower() and len(word) > 1 and \
        word not in OPERANDS


def split_options(arguments):
    """Returns the arguments before the first option, and each option with its
    operands."""
    groups = [[]]
    for word in arguments:
        if is_option(word):
            groups.append([])
        groups[-1].append(word)
    return groups[0], groups[1:]


def rearrangements(arguments):
    """The arguments as they are, and then each distinct variant."""
    head, options = split_options(arguments)
    orders = [options]
    for index, option in enumerate(options):
        others = options[:index] + options[index + 1:]
        orders += [[option, *options], [*options, option],
                   [option, *others], [*others, option]]
        # An operand that looks like an option must not be taken for one.
        orders += [[*options[:index], [option[0], other[0], *option[2:]],
                    *options[index + 1:]]
                   for other in options if len(option) > 1]
    return list(dict.fromkeys(
        (*head, *itertools.chain.from_iterable(order)) for order in orders))


def foreign_positions(arguments, placeholders):
    """Which placeholders name foreign data: each one alone, and all."""
    positions = [index for index, word in enumerate(arguments)
                 if word in placeholders]
    return list(dict.fromkeys(
        [*((position,) for position in positions), tuple(positions)]))


def replaced_operands(arguments, placeholders, replacement):
    """Each operand that is not a placeholder is replaced in turn."""
    return [(*arguments[:index], replacement, *arguments[index + 1:])
            for index, word in enumerate(arguments)
            if word not in placeholders and not is_option(word)]
