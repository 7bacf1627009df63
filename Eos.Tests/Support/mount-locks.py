"""Programs that lock files, for MountLockTests. The first argument names a function; A and B are two mounts."""

import errno
import fcntl
import os
import re
import signal
import sqlite3
import struct
import subprocess
import sys
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

A, B, E = os.environ["A"], os.environ["B"], os.environ["E"]


def eos(*arguments: str, data: str = "") -> str:
    return subprocess.run(["eos", *arguments], input=data, text=True, check=True, stdout=subprocess.PIPE).stdout


def requests(commands: str) -> int:
    return sum(map(int, re.findall(rf"cmd=(?:{commands}) total=(\d+)", eos("ns", "stat", "-m"))))


def soon(condition: Callable[[], bool]) -> None:
    deadline = time.monotonic() + 90
    while not condition():
        assert time.monotonic() < deadline
        time.sleep(0.2)


def try_lock(file: int, byte: int = 0) -> bool:
    try:
        fcntl.lockf(file, fcntl.LOCK_EX | fcntl.LOCK_NB, 1, byte)
    except BlockingIOError:
        return False
    return True


def unlock(file: int) -> None:
    fcntl.lockf(file, fcntl.LOCK_UN)


def find_conflict(file: int) -> tuple[int, int] | None:
    query = struct.pack("hhqqi4x", fcntl.F_WRLCK, os.SEEK_SET, 0, 0, 0)
    kind, _, start, length, _ = struct.unpack("hhqqi4x", fcntl.fcntl(file, fcntl.F_GETLK, query))
    return None if kind == fcntl.F_UNLCK else (start, length)


def delegated(mount: str, name: str) -> int:
    """Returns a descriptor of a new file that has no locks, but whose locks are delegated."""
    Path(mount, name).write_bytes(b"0")
    file = os.open(f"{mount}/{name}", os.O_RDWR)

    def is_delegated() -> bool:
        for _ in range(2):
            assert try_lock(file)
            unlock(file)
        return re.search(r':d"', eos("attr", "ls", f"{E}/{name}")) is not None

    soon(is_delegated)
    return file


def elsewhere(name: str) -> int:
    return os.open(f"{B}/{name}", os.O_RDWR)


def selects() -> None:
    database = sqlite3.connect(f"{A}/db", isolation_level=None)
    database.executescript("create table t(v); insert into t values (7)")

    def is_cached() -> bool:
        before = requests("Stat|Ls|OpenRead|HoldFile|SetLock|GetLock")
        for _ in range(100):
            assert database.execute("select v from t").fetchall() == [(7,)]
        return requests("Stat|Ls|OpenRead|HoldFile|SetLock|GetLock") < before + 10

    soon(is_cached)
    sqlite3.connect(f"{B}/db", timeout=0).executescript("update t set v = 8")
    assert database.execute("select v from t").fetchall() == [(8,)]


def recalled() -> None:
    own = delegated(A, "free")
    assert try_lock(elsewhere("free")) and not try_lock(own)
    delegated(A, "queried")
    assert find_conflict(elsewhere("queried")) is None
    assert try_lock(delegated(A, "reported"), 5)
    assert find_conflict(elsewhere("reported")) == (5, 1)

    for name, move in ("renamed", os.rename), ("linked", os.link):
        assert try_lock(delegated(A, name), 5)
        os.makedirs(f"{B}/d", exist_ok=True)
        move(f"{B}/{name}", f"{B}/d/{name}")
        other = elsewhere(f"d/{name}")
        assert not try_lock(other, 5) and try_lock(other, 6), name

    Path(A, "read").write_bytes(b"0")
    readers = [os.open(f"{A}/read", os.O_RDWR), elsewhere("read")]
    for byte in 0, 1:
        for reader in readers:
            fcntl.lockf(reader, fcntl.LOCK_SH, 1, byte)
    with ThreadPoolExecutor() as pool:
        assert all(pool.map(try_lock, readers, [5, 6]))

    def count(file: int) -> None:
        for _ in range(20):
            fcntl.lockf(file, fcntl.LOCK_EX)
            os.pwrite(file, b"%d" % (int(os.pread(file, 9, 0)) + 1), 0)
            unlock(file)

    with ThreadPoolExecutor() as pool:
        list(pool.map(count, [delegated(A, "counter"), elsewhere("counter")]))
    assert eos("cat", f"{E}/counter") == "40"

    os.close(delegated(A, "closed"))
    soon(lambda: "sys.eos.locks" not in eos("attr", "ls", f"{E}/closed"))


def changed() -> None:
    """Other clients change the file without taking its locks."""
    own = delegated(A, "f")

    def read() -> bytes:
        assert try_lock(own)
        data = os.pread(own, 9, 0)
        unlock(own)
        return data

    assert read() == b"0"
    with open(f"{B}/f", "r+b") as other:
        other.write(b"12")
    assert read() == b"12"

    before = requests("OpenRead")
    os.fchmod(own, 0o600)
    assert (read(), read(), requests("OpenRead")) == (b"12", b"12", before)

    eos("touch", "-0", f"{E}/f")
    assert read() == b""
    own = delegated(A, "g")
    eos("cp", "-", f"{E}/g", data="new")
    assert try_lock(own) and os.fstat(own).st_nlink == 0


def banned() -> None:
    delegated(A, "f")
    os.chmod(f"{A}/f", 0o666)
    os.seteuid(4081)
    own = os.open(f"{A}/f", os.O_RDWR)
    os.seteuid(0)
    assert try_lock(own)
    unlock(own)
    eos("access", "ban", "user", "4081")
    try:
        try_lock(own)
        raise AssertionError("a banned user has taken a lock")
    except PermissionError:
        pass
    finally:
        eos("access", "unban", "user", "4081")
    assert try_lock(elsewhere("f"))


def paused(mount: str, worker: str) -> None:
    free, lost, kept = (delegated(mount, name) for name in ("free", "lost", "kept"))
    assert try_lock(lost) and try_lock(kept)
    os.kill(int(worker), signal.SIGSTOP)
    try:
        other = elsewhere("free")
        assert try_lock(other)
        os.pwrite(other, b"1", 0)
        fcntl.lockf(elsewhere("lost"), fcntl.LOCK_EX)
    finally:
        os.kill(int(worker), signal.SIGCONT)

    assert not try_lock(free)
    unlock(other)
    assert try_lock(free) and os.pread(free, 9, 0) == b"1"
    assert not try_lock(elsewhere("kept"))
    try:
        os.pwrite(lost, b"late", 0)
        os.fsync(lost)
        raise AssertionError("a write under a lost lock was stored")
    except OSError as error:
        assert error.errno == errno.EIO, error
    assert Path(B, "lost").read_bytes() == b"0"


def killed(mount: str, pid: str) -> None:
    """The process is the mount's worker or its node."""
    free, held = delegated(mount, "free"), delegated(mount, "held")
    assert try_lock(held, 5)
    os.kill(int(pid), signal.SIGKILL)
    other = elsewhere("held")
    assert not try_lock(other, 5) and try_lock(other, 6)
    assert try_lock(elsewhere("free")) and not try_lock(free)
    unlock(held)
    assert try_lock(other, 5)


globals()[sys.argv[1]](*sys.argv[2:])
