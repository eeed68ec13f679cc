#!/usr/bin/python3 -B
"""Runs a command whose processes can start programs of another architecture:

    emulate.py QEMU SYSROOT COMMAND [ARGUMENT]...

QEMU is a statically linked qemu-user, so it also works inside containers. It is
registered with binfmt_misc in a new user namespace, and the host's settings do
not change. That needs root and Linux 6.7. On an earlier kernel the host must
have registered QEMU itself.
"""

import ctypes
import os
import struct
import subprocess
import sys

CLONE_NEWUSER = 0x10000000
CLONE_NEWNS = 0x20000
BINFMT = "/proc/sys/fs/binfmt_misc"
LIBC = ctypes.CDLL(None, use_errno=True)


def enter_namespaces() -> None:
    """All ids keep their numbers. Only a process outside may map them."""
    entered, announce = os.pipe()
    mapper = os.fork()
    if mapper == 0:
        os.close(announce)
        if os.read(entered, 1):
            for name in "uid_map", "gid_map":
                with open("/proc/self/" + name) as file:
                    ranges = [line.split() for line in file]
                with open("/proc/%d/%s" % (os.getppid(), name), "w") as file:
                    file.writelines("%s %s %s\n" % (first, first, count)
                                    for first, _, count in ranges)
        os._exit(0)
    if LIBC.unshare(CLONE_NEWUSER | CLONE_NEWNS) != 0:
        raise OSError(ctypes.get_errno(), "cannot create a user namespace")
    os.write(announce, b"1")
    if os.waitpid(mapper, 0)[1] != 0:
        sys.exit("emulate.py: cannot map the user ids; run it as root")


def register(qemu: str, program: str) -> None:
    """Registers QEMU for the ELF files of the same machine as the program."""
    with open(program, "rb") as file:
        magic = file.read(20)
    # Any OS ABI, and both ET_EXEC and ET_DYN.
    mask = b"\xff" * 7 + bytes(9) + struct.pack("<HH", 0xfffe, 0xffff)
    if subprocess.run(["mount", "-t", "binfmt_misc", "none",
                       BINFMT]).returncode != 0:
        sys.exit("emulate.py: a private binfmt_misc needs Linux 6.7; on an "
                 "earlier kernel, install qemu-user-static")
    escaped = ["".join("\\x%02x" % byte for byte in pattern)
               for pattern in (magic, mask)]
    with open(BINFMT + "/register", "w") as file:
        file.write(":qemu:M::%s:%s:%s:OPF" % (*escaped, qemu))


def can_run(program: str) -> bool:
    try:
        return subprocess.run([program, "true"]).returncode == 0
    except OSError:
        return False


def main() -> None:
    qemu, sysroot = map(os.path.realpath, sys.argv[1:3])
    os.environ["QEMU_LD_PREFIX"] = sysroot
    busybox = os.path.join(sysroot, "bin/busybox")
    if not can_run(busybox):
        enter_namespaces()
        register(qemu, busybox)
    os.execvp(sys.argv[3], sys.argv[3:])


if __name__ == "__main__":
    main()
