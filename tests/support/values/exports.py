"""The JSON lines of kvctl export."""

import re

FILLER = '{"key":"kvctl:export:end","value":"","deadline_ms":1}\n'


def unmarked(text: str) -> str:
    """Removes the blanks that mark the first and the last line, and the line
    that stands for no keys."""
    return re.sub(r"[ \t]{2}}$", "}", text, flags=re.M).replace(FILLER, "")
