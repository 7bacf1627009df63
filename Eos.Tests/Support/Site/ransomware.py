"""ransomware.py fill|damage|describe DIRECTORY...: the files of RansomwareTests, on a mount."""

import hashlib
import os
import shutil
import stat
import struct
import sys
from pathlib import Path

MIB = 1 << 20


def fill(top: Path) -> None:
    for name in ("docs/deep", "shared", "fixed"):
        (top / name).mkdir(parents=True)
    modes = {"db": 0o600, "run": 0o755, "docs/deep/text": 0o640, "shared/plan": 0o644, "fixed/data": 0o444}
    for name, mode in modes.items():
        (top / name).write_bytes(os.urandom(100_000 if name == "db" else 100))
        (top / name).chmod(mode)
    (top / "fixed").chmod(0o555)
    (top / "docs/empty").touch()
    os.setxattr(top / "run", "user.color", b"red")
    rules = [(1, 6, -1), (2, 4, 1234), (4, 0, -1), (16, 4, -1), (32, 0, -1)]
    acl = struct.pack("<I", 2) + b"".join(struct.pack("<HHi", *rule) for rule in rules)
    os.setxattr(top / "docs/deep/text", "system.posix_acl_access", acl)
    os.link(top / "run", top / "docs/run")
    os.symlink("deep/text", top / "docs/link")
    os.mkfifo(top / "docs/pipe")
    with (top / "docs/sparse").open("wb") as file:
        file.write(b"start")
        file.seek(32 * MIB)
        file.write(b"end")


def damage(top: Path) -> None:
    for name in ("db", "run", "shared/plan"):
        before = (top / name).stat()
        with (top / name).open("r+b") as file:
            file.write(b"evil")
        os.utime(top / name, ns=(before.st_atime_ns, before.st_mtime_ns))
    (top / "db-wal").write_text("newer")
    (top / "db").chmod(0)
    (top / "run").rename(top / "run.locked")
    (top / "fixed").rename(top / "fixed.locked")
    shutil.rmtree(top / "docs")
    os.symlink("..", top / "docs")


def describe(path: Path) -> None:
    try:
        info = path.lstat()
        print(path, oct(info.st_mode), info.st_uid, info.st_gid, info.st_mtime_ns, info.st_nlink)
        if stat.S_ISLNK(info.st_mode):
            print(path, os.readlink(path))
            return
        print(path, {key: os.getxattr(path, key) for key in sorted(os.listxattr(path))})
        if stat.S_ISDIR(info.st_mode):
            for child in sorted(path.iterdir()):
                describe(child)
        elif stat.S_ISREG(info.st_mode):
            with path.open("rb") as file:
                ends = file.read(MIB) + os.pread(file.fileno(), MIB, max(0, info.st_size - MIB))
            print(path, info.st_size, info.st_blocks, hashlib.sha256(ends).hexdigest())
    except PermissionError:
        print(path, "is closed")


for argument in sys.argv[2:]:
    {"fill": fill, "damage": damage, "describe": describe}[sys.argv[1]](Path(argument))
