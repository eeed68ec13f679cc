"""Users for tests that are not about the hashing of passwords."""

import hashlib
import os

from support.nodes.node import BUILD, SETTINGS, add_variables

CHEAP_SCRYPT = os.path.join(BUILD, "tests/support/nodes/cheap_scrypt.so")


def hash_rule(password: str) -> str:
    """Returns the ACL rule that sets a password by its SHA-256 digest. With
    ">password", setting it and each worker's first login cost a scrypt hash."""
    return "#" + hashlib.sha256(password.encode()).hexdigest()


def use_cheap_hashes() -> None:
    """From now on, the test's programs hash passwords at a low cost."""
    for variables in os.environ, SETTINGS:
        variables.update(add_variables(dict(variables),
                                       {"LD_PRELOAD": CHEAP_SCRYPT}))
