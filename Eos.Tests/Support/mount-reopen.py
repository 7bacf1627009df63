"""Programs reopen their files just after a close has reported a conflict, for MountHandleTests.

The arguments are the mount point of a mount that can be suspended, and its process group. B is another mount.
"""

import concurrent.futures
import errno
import os
import signal
import sys
import time
from pathlib import Path

SLEEPER, GROUP, B = Path(sys.argv[1]), int(sys.argv[2]), Path(os.environ["B"])
NAMES = [str(number) for number in range(24)]


def append(name):
    with open(B / name, "a") as file:
        file.write("other")


def main():
    for name in NAMES:
        (SLEEPER / name).write_text("....")
    files = [os.open(SLEEPER / name, os.O_WRONLY | os.O_APPEND) for name in NAMES]
    for file in files:
        os.write(file, b"stale")
    os.killpg(GROUP, signal.SIGSTOP)
    try:
        with concurrent.futures.ThreadPoolExecutor(len(NAMES)) as pool:
            list(pool.map(append, NAMES))
    finally:
        os.killpg(GROUP, signal.SIGCONT)

    for name, file in zip(NAMES, files, strict=True):
        try:
            os.close(file)
            raise AssertionError("the close has succeeded")
        except OSError as error:
            assert error.errno == errno.EIO, error

        # Linux releases a file after its close has returned. The pauses make the opens meet each stage of that.
        time.sleep(int(name) / 1000)
        with open(SLEEPER / name, "r+b", buffering=0) as again:
            again.write(b".")

    contents = [(B / name).read_text() for name in NAMES]
    assert contents == ["....other"] * len(NAMES), contents


main()
