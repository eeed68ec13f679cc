"""The servers whose replies tests compare with, and which commands each of them
is the reference for.

Most commands have the replies of Redis 7.0, and are compared with Debian's
redis-server. Commands and options that are newer have those of Redis 8.8 or, if
only Valkey has them, of Valkey 9.1. REDIS_SERVER names the program to compare
with; `make torture ONLY=newer/` sets it.
"""

import functools
import os
import re
import shutil
import subprocess
from fnmatch import fnmatchcase

PROGRAM = shutil.which(os.environ.get("REDIS_SERVER", "redis-server"))

DEBIAN = ("7.0", "8.0")
REDIS_8 = ("8.8",)
VALKEY = ("valkey",)
NEWER = REDIS_8 + VALKEY

# Rows of command names or patterns, a regular expression for their arguments in
# lower case, and their references. The first match counts; without one, it is
# DEBIAN.
ANY = ".*"
INTEGER = r" (0|-?[1-9]\d{0,17})"
ROWS = [
    ("client", "(no-touch|setinfo)( .*)?", ("8.0", *REDIS_8)),
    ("client", "kill( .*)? maxage .*", REDIS_8),
    ("cluster", "slot-stats( .*)?", REDIS_8),
    # Redis 7.0 checks the key before it rejects a malformed range.
    ("bitcount", r"\S+(?!%s%s( bit| byte)?$) .*" % (INTEGER, INTEGER), REDIS_8),
    ("bitpos", r"\S+ \S+(?!%s(%s( bit| byte)?)?$) .*" % (INTEGER, INTEGER),
     REDIS_8),
    ("bitop", "(diff|diff1|andor|one)( .*)?", REDIS_8),
    # The error for an unknown condition lists those that Redis has.
    ("delex", r"\S+ (?!if(eq|ne) )\S+ \S+", ()),
    ("delex msetex waitaof", ANY, REDIS_8),
    ("delifeq", ANY, VALKEY),
    ("hscan", ".* novalues( .*)?", REDIS_8),
    # Redis 8.8 accepts NX or XX after a comparison, though not before it.
    ("set", ".* if(eq|ne) .*(nx|xx)( .*)?", ()),
    ("set", ".* if(eq|ne)( .*)?", REDIS_8),
    ("xread", r".* \+( .*)?", REDIS_8),
    # Their arity has changed, so COMMAND INFO is that of Redis 8.8 too.
    ("zrank zrevrank", r"|\S+ \S+ .+", REDIS_8),
    # It exists only at the Sentinel port.
    ("sentinel", ANY, ()),
    # Only kvstore has these: tests/system/redis/test_prefix_commands.
    ("kv.list kv.delprefix", ANY, ()),
    # Likewise: tests/system/kvctl/test_remote_status.
    ("kv.status", ANY, ()),
    # Likewise: tests/system/locks/test_renewals.
    ("kv.sequence", ANY, ()),
    # Likewise: tests/system/watch/test_redis_watch.
    ("kv.watch", ANY, ()),
    # No packaged server has the JSON module: tests/system/json.
    ("json.*", ANY, ()),
    # Nor a current search module: tests/system/search.
    ("ft.*", ANY, ()),
    # Consumer groups
    ("xack xautoclaim xclaim xgroup xpending xreadgroup", ANY,
     DEBIAN + REDIS_8),
    ("xinfo", "(groups|consumers)( .*)?", DEBIAN + REDIS_8),
    ("xackdel xdelex", ANY, REDIS_8),
    # Field expiry
    ("hexpire hexpireat hexpiretime hgetdel hgetex hpersist hpexpire "
     "hpexpireat hpexpiretime hpttl hsetex httl", ANY, REDIS_8),
]

# Redis 7.0 does not let scripts call these.
NOSCRIPT_IN_7_0 = (b"blmove", b"blpop", b"brpop", b"brpoplpush", b"bzpopmax",
                   b"bzpopmin")


@functools.cache
def current():
    """The name of the reference that PROGRAM is, such as "7.0" or "valkey".
    Another version has its number, and a missing program None."""
    if PROGRAM is None:
        return None
    output = subprocess.check_output([PROGRAM, "--version"], text=True)
    version = tuple(map(int, re.search(r"v=(\d+)\.(\d+)", output).groups()))
    if output.startswith("Valkey"):
        return "valkey" if version >= (9, 1) else "valkey %d.%d" % version
    return "%d.%d" % min(version, (8, 8))


@functools.cache
def rows_of(name):
    return [(re.compile(pattern), references)
            for names, pattern, references in ROWS
            if any(fnmatchcase(name, one) for one in names.split())]


def as_word(argument):
    """An argument in lower case, or "?" if it cannot be an option."""
    text = argument.decode("latin-1") if isinstance(argument, bytes) else \
        str(argument)
    return text.lower() if re.fullmatch("[!-~]{1,32}", text) else "?"


def references_of(command):
    """`command` is a list of words, as strings or bytes."""
    for pattern, references in rows_of(as_word(command[0])):
        if pattern.fullmatch(" ".join(map(as_word, command[1:]))):
            return references
    return DEBIAN


def has_row(name):
    """Whether a row assigns some form of the command to the current server."""
    return any(current() in references
               for _, references in rows_of(as_word(name)))


def is_compared(command):
    """Whether the current server is a reference for the command."""
    return current() in references_of(command)


def is_available(command):
    """Whether a test may send the command to the current server. The newer
    servers also run the commands of Redis 7.0."""
    return not {current(), "7.0"}.isdisjoint(references_of(command))


def describes(name):
    """Whether COMMAND INFO is compared for a command, or "container|name".
    The oldest reference of the name without arguments has its metadata."""
    if name in (b"wait", b"waitaof", b"client|no-touch", b"client|setinfo"):
        return False  # Their flags are those of Redis 7.2.
    # Redis 7.2 changed the request policies of the last three.
    if name in (*NOSCRIPT_IN_7_0, b"msetnx", b"acl|setuser", b"acl|deluser"):
        return current() in REDIS_8
    return current() in references_of(name.split(b"|"))[:1]


def report_left_out(names):
    """Prints the line that tests/run.sh shows for commands that were not
    compared. The newer servers are not expected to cover all. The JSON and FT
    commands have their own tests."""
    names = [name for name in names if not name.startswith(("json.", "ft."))]
    if names and current() not in NEWER:
        print("NOT RUN: Redis %s lacks these commands, or options of them "
              "(make torture ONLY=newer/): %s"
              % (current(), " ".join(sorted(names))),
              flush=True)
