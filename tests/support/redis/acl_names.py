"""The names that ACL rules may use, from a source tree's command tables."""

import re
import subprocess

ROWS = """
#define RESP_COMMAND(name, a, b, c, d, e, categories, ...) ROW name; categories;
#define RESP_SUBCOMMAND(container, name, a, b, c, d, categories, ...) \
    ROW container "|" name; categories;
#define OTHER_COMMAND(name, categories) ROW name; categories;
#include "frontend/redis/table/redis_commands.def"
#include "frontend/redis/table/other_commands.def"
"""


def _join_literals(source: str) -> str:
    return "".join(re.findall(r'"([^"]*)"', source))


def command_table(tree: str) -> dict[str, set[str]]:
    """Maps each command and subcommand to its categories, such as "@read"."""
    rows = subprocess.run(["cc", "-E", "-P", "-I.", "-"], input=ROWS, cwd=tree,
                          text=True, stdout=subprocess.PIPE, check=True).stdout
    return {_join_literals(name): set(_join_literals(categories).split())
            for name, categories in re.findall(r"ROW([^;]*);([^;]*);", rows)}


def acl_names(table: dict[str, set[str]]) -> set[str]:
    return {"@all"}.union(table, *table.values())
