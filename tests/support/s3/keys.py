"""Encryption keys for tests, as age-keygen made them. They protect nothing."""

import os
import tempfile
import unittest
from typing import NamedTuple


class Key(NamedTuple):
    public: str
    digits: str

    @property
    def secret(self) -> str:
        return "AGE-SECRET-KEY-1" + self.digits


OLD = Key(
    "age18a8te5tjzlyhq4g0dgp2jejlcmfvvvwmq4emxyk5wz20mx02ryhse8yzdm",
    "RKECN2Y3WWS0TWF79WASHDUZGE24CVXNX8CEF2S6GPP9ZMNGDRXST2EYWT")
NEW = Key(
    "age1ldym59w7qtdfd0h6pycnq9wy6q3yts809lxdd2d2twxm7etq6yuqkg6vyj",
    "QKXRCL5XKD7JXE3N9H0P2A95KR8D5P8KT4XRY46VK0VA93HDPH5QKEWFDN")
OTHER = Key(
    "age1773qtf2frzgfmc9fvmg9ysha8jpzwqelwu3lzhmj5l53ahleaums0z7vn6",
    "A7TC5NPY9UCSZE7A2CF983U2HFM3QNQ338ZQ67SHTPMWYXN3DKVSLRX588")


def key_file(test: unittest.TestCase, *keys: Key) -> str:
    """Returns the path of a file that lasts until the end of the test."""
    fd, path = tempfile.mkstemp(prefix="kvstore-test-")
    test.addCleanup(os.remove, path)
    with open(fd, "w") as file:
        for key in keys:
            file.write("# public key: %s\n%s\n" % (key.public, key.secret))
    return path
