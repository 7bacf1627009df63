"""Commands, polling, processes and disks that lose power, for the other scripts in this folder."""

import fcntl
import os
import struct
import subprocess
import time
from collections.abc import Callable
from pathlib import Path

EXT4_IOC_SHUTDOWN = 0x8004587D
EXT4_GOING_FLAGS_NOLOGFLUSH = 2
UNSYNCED_FILE = "unsynced"


class Failure(Exception):
    """A command, a request or a check has failed."""


def run(*arguments: object, text: str = "", timeout: float | None = 120) -> str:
    """Runs a command that must succeed, and returns its output."""
    command = [str(argument) for argument in arguments]
    try:
        done = subprocess.run(command, input=text, capture_output=True, text=True, timeout=timeout, check=False)
    except subprocess.TimeoutExpired as error:
        raise Failure(str(error)) from error
    if done.returncode != 0:
        raise Failure(f"{' '.join(command)} exited with {done.returncode}: {done.stderr}{done.stdout}".strip())
    return done.stdout


def wait_until(condition: Callable[[], object], what: str, seconds: float = 150, pause: float = 0.5) -> None:
    """Polls until the condition is true. A condition that fails is tried again."""
    deadline = time.monotonic() + seconds
    while True:
        reason = ""
        try:
            if condition():
                return
        except (Failure, OSError) as error:
            reason = f": {error}"
        if time.monotonic() > deadline:
            raise Failure(f"waited {seconds:.0f} s in vain until {what}{reason}")
        time.sleep(pause)


def is_running(pid: int) -> bool:
    """Checks whether a process still has threads. Until the last one has exited, its files and sockets are open."""
    try:
        is_zombie = "State:\tZ" in Path(f"/proc/{pid}/status").read_text()
        return not is_zombie or len(os.listdir(f"/proc/{pid}/task")) > 1
    except (FileNotFoundError, ProcessLookupError):
        return False


def wait_for_exit(pid: int) -> None:
    wait_until(lambda: not is_running(pid), f"process {pid} has exited", pause=0.02)


def create_disk(image: Path, size: str) -> None:
    """Creates a sparse ext4 image. Its tables are not initialized in the background, which would disturb the nodes."""
    run("truncate", "--size", size, image)
    run("mkfs.ext4", "-q", "-m", "0", "-E", "assume_storage_prezeroed=1", image)


def cut_disk_power(mount_point: Path) -> None:
    """Stops an ext4 file system at once. What was not synced never reaches the image."""
    device = os.stat(mount_point).st_dev
    if not Path(f"/sys/dev/block/{os.major(device)}:{os.minor(device)}/loop").exists():
        raise Failure(f"{mount_point} is not on a loop device")
    if os.stat(mount_point / "..").st_dev == device:
        raise Failure(f"{mount_point} is not a mount point")

    descriptor = os.open(mount_point, os.O_RDONLY)
    try:
        (mount_point / UNSYNCED_FILE).write_text("This text must not survive.")
        fcntl.ioctl(descriptor, EXT4_IOC_SHUTDOWN, struct.pack("I", EXT4_GOING_FLAGS_NOLOGFLUSH))
    finally:
        os.close(descriptor)


def check_unsynced_data_is_lost(mount_point: Path) -> None:
    """Proves, on the disk that is mounted again, that the power loss was real."""
    file = mount_point / UNSYNCED_FILE
    if file.exists() and file.read_bytes().strip(b"\0"):
        raise Failure(f"{mount_point} has kept unsynced data through a power loss")
    file.unlink(missing_ok=True)
