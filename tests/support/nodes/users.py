"""Users for tests that are not about the hashing of passwords."""

import hashlib


def hash_rule(password: str) -> str:
    """Returns the ACL rule that sets a password by its SHA-256 digest. With
    ">password", setting it and each worker's first login cost a scrypt hash."""
    return "#" + hashlib.sha256(password.encode()).hexdigest()
