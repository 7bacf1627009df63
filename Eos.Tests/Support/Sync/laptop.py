"""A folder that Nextcloud's client syncs."""

import contextlib
import os
import re
import subprocess
import time
from dataclasses import dataclass
from pathlib import Path

from node import HOST, PORT

# A client hangs if it logs nothing for this many seconds, or never ends.
MAX_SILENCE = 60
MAX_DURATION = 400

# The client can hang after it has deleted a folder that a file replaces on the laptop, whatever the server answers.
# Such a sync is ended early, and does not count as a failure.
KNOWN_HANG = re.compile(r"TYPE_CHANGE propagation of .* by OCC::PropagateUploadFile")
KNOWN_HANG_SILENCE = 5


@dataclass(frozen=True)
class Sync:
    log: Path
    text: str
    status: int
    hangs: bool

    @property
    def has_stopped(self) -> bool:
        """Checks for a crash or a hang."""
        return not KNOWN_HANG.search(self.text) if self.hangs else self.status < 0

    @property
    def is_idle(self) -> bool:
        """Checks that the client has listed only the top folder."""
        return self.status == 0 and self._methods.count("PROPFIND") == 1

    @property
    def has_written(self) -> bool:
        return not set(self._methods) <= {"GET", "PROPFIND"}

    @property
    def _methods(self) -> list[str]:
        return re.findall(r'\t"([A-Z]+)" "\w*" "https:.* has X-Request-ID', self.text)


class Laptop:
    def __init__(self, client: Path, home: Path, logs: Path, user: str, password: str) -> None:
        self.folder = home / "synced"
        self.folder.mkdir(parents=True)
        self._home = home
        self._logs = logs
        (home / "excluded").touch()

        # Each run is one sync, so that a save can precede any of them.
        options = ["--non-interactive", "--trust", "--max-sync-retries", "0", "--exclude", str(home / "excluded")]
        self._command = [str(client), *options, "-u", user, "-p", password, str(self.folder), f"https://{HOST}:{PORT}"]

    def sync(self, label: str) -> Sync:
        variables = {
            "HOME": str(self._home),
            "OWNCLOUD_BLACKLIST_TIME_MIN": "1",
            "OWNCLOUD_BLACKLIST_TIME_MAX": "1",
            "QT_FORCE_STDERR_LOGGING": "1",
        }
        log = self._logs / f"{self._home.name}-{label}.log"
        with log.open("w") as output:
            client = subprocess.Popen(
                self._command, env=os.environ | variables, stdin=subprocess.DEVNULL, stdout=output, stderr=output
            )

        hangs = not _wait(client, log)
        client.kill()
        return Sync(log, log.read_text(errors="replace"), client.wait(), hangs)

    def read(self) -> dict[str, bytes | None]:
        """Returns the contents of all files by their paths, and None for each folder."""
        entries: dict[str, bytes | None] = {}
        for parent, folders, files in os.walk(self.folder):
            prefix = f"{parent}/".removeprefix(f"{self.folder}/")
            entries |= {prefix + name: None for name in folders}
            entries |= {prefix + name: Path(parent, name).read_bytes() for name in files if not name.startswith(".")}
        return entries


def _wait(client: subprocess.Popen[bytes], log: Path) -> bool:
    """Returns False if the client hangs."""
    deadline = time.monotonic() + MAX_DURATION
    while time.monotonic() < deadline:
        with contextlib.suppress(subprocess.TimeoutExpired):
            client.wait(1)
            return True
        silence = time.time() - log.stat().st_mtime
        if silence > MAX_SILENCE or (silence > KNOWN_HANG_SILENCE and KNOWN_HANG.search(log.read_text("latin-1"))):
            break
    return False
