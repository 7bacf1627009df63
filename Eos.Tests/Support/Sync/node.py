"""One node on loopback, and WebDAV clients of it."""

import base64
import http.client
import itertools
import os
import re
import socket
import ssl
import subprocess
import threading
import time
import urllib.parse
from collections.abc import Sequence
from dataclasses import dataclass
from pathlib import Path

HOST = "127.0.0.1"
PORT = 8444
TOP = "/eos/dev"

# The node must not give up its roles on a busy machine.
SETTINGS = ["eos.raft.timeouts=relaxed", "eos.journal.session.duration=15s", "eos.master.lease=30s"]


class Failure(Exception):
    """The table cannot go on, because a command or a request of its own has failed."""


@dataclass(frozen=True)
class Entry:
    """A file or directory. Its description changes with its contents and permissions."""

    is_file: bool
    size: int
    checksum: int
    description: str


class Shell:
    """One process of the command, which would take longer to start than most commands take."""

    def __init__(self, program: Path, data: Path) -> None:
        self._lock = threading.Lock()
        self._process = subprocess.Popen(
            [program, "--batch"],
            env=os.environ | {"EOS_DATA": str(data), "EOS_TIMEOUT": "120"},
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            text=True,
            bufsize=1,
        )

    def run(self, lines: Sequence[str]) -> str:
        with self._lock:
            return "".join(self._run_line(line) for line in [*lines, "role root"])

    def close(self) -> None:
        self._process.kill()
        self._process.wait()

    def _run_line(self, line: str) -> str:
        """The working directory marks the end of the output."""
        assert self._process.stdin and self._process.stdout
        self._process.stdin.write(f"{line}\npwd\n")
        output = "".join(itertools.takewhile(lambda text: text not in ("/\n", f"{TOP}/\n"), self._process.stdout))
        if re.search("^error", output, re.MULTILINE) or self._process.poll() is not None:
            raise Failure(f"'{line}' has failed: {output}")
        return output


class Node:
    def __init__(self, data: Path, log: Path) -> None:
        self.data = data
        self._log = log
        self._process: subprocess.Popen[bytes] | None = None
        self._shell: Shell | None = None

    def start(self, folder: Path) -> None:
        """Starts the program in a folder, after stopping the one that runs. Release 0.8.0 needs --tls and --posix."""
        self.stop()
        program = folder.absolute() / "eos"
        settings = [argument for setting in SETTINGS for argument in ("--set", setting)]
        command = [str(program), "server", "--data", str(self.data), "--tls", "--posix", *settings]
        with self._log.open("a") as log:
            self._process = subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=log, stderr=log)

        deadline = time.monotonic() + 150
        while not self._connect(program):
            if self._process.poll() is not None or time.monotonic() > deadline:
                raise Failure(f"the node has not started; see {self._log}")
            time.sleep(1)

    def stop(self) -> None:
        if self._shell:
            self._shell.close()
        if self._process:
            self._process.terminate()
            self._process.wait()

    def run(self, *lines: str) -> str:
        """Runs commands, as root until a line says `role`. All of them must succeed."""
        assert self._shell
        return self._shell.run(lines)

    def find(self, *folders: str) -> dict[str, Entry]:
        """Returns all entries below the folders by their paths, whoever can read them."""
        output = self.run(*(f"find --format type,size,checksum,uid,gid,mode,fid {folder}" for folder in folders))
        entries = {}
        for path, description in re.findall(r'^path="?(.*?)/?"? (type=.*)$', output, re.MULTILINE):
            fields = dict(re.findall(r"(\w+)=(\S*)", description))
            if fields["type"] == "file":
                entries[path] = Entry(True, int(fields["size"]), int(fields["checksum"] or "0", 16), description)
            else:
                entries[path] = Entry(False, 0, 0, re.sub(r"size=\d+", "", description))
        return entries

    def _connect(self, program: Path) -> bool:
        """Returns whether the node is ready."""
        try:
            socket.create_connection((HOST, PORT)).close()
            if self._shell:
                self._shell.close()
            self._shell = Shell(program, self.data)
            return "stat.active=online" in self.run("fs ls -m", f"ls {TOP}")
        except (Failure, OSError):
            return False


class WebDav:
    """A user's connection, which is not that of a sync client. Only one thread may use it at a time."""

    def __init__(self, node: Node, user: str, password: str) -> None:
        self.user = user
        self._login = "Basic " + base64.b64encode(f"{user}:{password}".encode()).decode()
        context = ssl.create_default_context(cafile=node.data / "authority.pem")
        self._connection = http.client.HTTPSConnection(HOST, PORT, context=context, timeout=120)

    def request(self, method: str, path: str, body: bytes | None = None, **headers: str) -> int:
        """Returns the status. The node may have closed an idle connection, so a request gets a second attempt."""
        try:
            return self._send(method, path, body, headers)
        except (OSError, http.client.HTTPException):
            self._connection.close()
            return self._send(method, path, body, headers)

    def require(self, method: str, path: str, body: bytes | None = None, **headers: str) -> None:
        status = self.request(method, path, body, **headers)
        if status not in (200, 201, 204):
            raise Failure(f"{method} {path} as {self.user} has the status {status}")

    def can_read(self, path: str) -> bool:
        status = self.request("GET", path)
        if status not in (200, 403, 404):
            raise Failure(f"GET {path} as {self.user} has the status {status}")
        return status == 200

    def _send(self, method: str, path: str, body: bytes | None, headers: dict[str, str]) -> int:
        self._connection.request(method, urllib.parse.quote(path), body, {"Authorization": self._login} | headers)
        response = self._connection.getresponse()
        response.read()
        return response.status
