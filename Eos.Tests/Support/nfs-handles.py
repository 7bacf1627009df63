"""A minimal NFSv4.0 client (RFC 7530) that keeps file handles between runs, which the tools of libnfs cannot.

    nfs-handles.py lookup PATH     prints the file handle
    nfs-handles.py read HANDLE     prints the file's first bytes
    nfs-handles.py write HANDLE    writes standard input to the file

It connects to the loopback address as user 4001. An NFS error is printed as its number.
"""

import socket
import struct
import sys

GETFH, LOOKUP, PUTFH, PUTROOTFH, READ, WRITE = 10, 15, 22, 24, 25, 38
NFS_PROGRAM, COMPOUND, AUTH_SYS, USER = 100003, 1, 1, 4001
LAST_FRAGMENT, FILE_SYNC, ANONYMOUS_STATE = 1 << 31, 2, bytes(16)


def numbers(*values):
    return struct.pack(f">{len(values)}I", *values)


def opaque(data):
    return numbers(len(data)) + data + bytes(-len(data) % 4)


def compound(*operations):
    """Returns the result of the last operation. The earlier ones must be those that return only a status."""
    credentials = numbers(AUTH_SYS) + opaque(numbers(0) + opaque(b"test") + numbers(USER, USER, 0))
    call = numbers(1, 0, 2, NFS_PROGRAM, 4, COMPOUND) + credentials + numbers(0, 0)
    call += opaque(b"") + numbers(0, len(operations)) + b"".join(operations)
    with socket.create_connection(("127.0.0.1", 2049), timeout=60) as connection:
        connection.sendall(numbers(LAST_FRAGMENT | len(call)) + call)
        stream = connection.makefile("rb")
        reply = stream.read(int.from_bytes(stream.read(4), "big") - LAST_FRAGMENT)

    assert reply[:24] == numbers(1, 1, 0, 0, 0, 0), f"the call was rejected: {reply.hex()}"
    if status := int.from_bytes(reply[24:28], "big"):
        sys.exit(f"NFS error {status}")
    return reply[36 + 8 * len(operations) :]


def contents(encoded):
    return encoded[4:][: int.from_bytes(encoded[:4], "big")]


def lookup(path):
    steps = [numbers(LOOKUP) + opaque(name.encode()) for name in path.strip("/").split("/")]
    print(contents(compound(numbers(PUTROOTFH), *steps, numbers(GETFH))).hex())


def select(handle):
    return numbers(PUTFH) + opaque(bytes.fromhex(handle))


def read(handle):
    result = compound(select(handle), numbers(READ) + ANONYMOUS_STATE + numbers(0, 0, 4096))
    print(contents(result[4:]).decode(), end="")


def write(handle):
    offset = 0
    while data := sys.stdin.buffer.read(1 << 19):
        request = numbers(WRITE) + ANONYMOUS_STATE + numbers(0, offset, FILE_SYNC) + opaque(data)
        assert compound(select(handle), request)[:8] == numbers(len(data), FILE_SYNC), "the write is short or unsynced"
        offset += len(data)


globals()[sys.argv[1]](*sys.argv[2:])
