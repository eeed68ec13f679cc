"""Decides from a row's exit code and output whether it has passed."""

import re

from release.table import Row

COUNT = r"\bcount: (\d+) "
UNITTEST_RAN = r"^Ran (\d+) tests? in "
UNITTEST_SKIPPED = r"^OK \(.*skipped=(\d+)"
CUNIT_RAN = r"^ +tests +\d+ +(\d+) "
SUITE_PASSED = r"^(\d+) (?:targets )?passed, 0 failed$"


def sum_numbers(pattern: str, output: str) -> int:
    return sum(map(int, re.findall(pattern, output, re.M)))


def list_skips(output: str) -> list[str]:
    reasons = re.findall(r"""(?m)\bskipped ['"](.*)['"]$""", output)
    if sum_numbers(UNITTEST_SKIPPED, output) > len(reasons):
        reasons.append("unittest skipped a case, and printed no reason")
    return sorted({*reasons, *re.findall(r"NOT RUN: (.*)", output)})


def has_run_a_test(row: Row, output: str) -> bool:
    # The cases of a proof are loops, which would also pass with no iteration.
    if row.name.startswith("proofs/"):
        return sum_numbers(COUNT, output) > 0
    return (sum_numbers(UNITTEST_RAN, output) >
            sum_numbers(UNITTEST_SKIPPED, output) or
            any(sum_numbers(pattern, output)
                for pattern in (COUNT, CUNIT_RAN, SUITE_PASSED)))


def find_failure(row: Row, code: int, output: str) -> str | None:
    if code != 0:
        return "exit code %d" % code
    # unittest ignores it, even if it is a failed assertion.
    if "Exception in thread " in output:
        return "a thread raised an exception"
    unexpected = [reason for reason in list_skips(output)
                  if not any(text in reason for text in row.expected_skips)]
    if unexpected:
        return "unexpected NOT RUN: " + "; ".join(unexpected)
    return None if has_run_a_test(row, output) else "it ran no test"
