"""Clients of root://. They may get an error if their own data server has died, but never a false success."""

import random
from collections.abc import Callable
from dataclasses import dataclass
from typing import Any

from clients import WebDav
from system import Failure
from workload import Workload, digest
from writers import MEDIUM, SMALL, StoredFile
from XRootD import client
from XRootD.client.flags import OpenFlags

# A client notices a silent server only by its own timeout.
DEAD_SERVER_TIMEOUT = 10
LIVE_SERVER_TIMEOUT = 600


@dataclass(frozen=True)
class Endpoint:
    gateway: str
    token: str
    victim: str


class ServerLost(Exception):
    """A call has failed because of the client's own data server."""


class RootWorkload(Workload):
    def __init__(self, endpoint: Endpoint) -> None:
        super().__init__(pause=2)
        self.errors = 0
        self._endpoint = endpoint
        self._file = client.File()
        self._is_at_victim = True
        self._tolerates_errors = True

    def attempt(self) -> None:
        raise NotImplementedError

    def step(self) -> None:
        try:
            self.attempt()
        except ServerLost:
            self.errors += 1
            self._file = client.File()

    def finish(self) -> None:
        """All nodes are back, so nothing excuses an error. A connection of the outage may still be broken."""
        self._file = client.File()
        self._tolerates_errors = False
        self.attempt()
        if self._file.is_open():
            self.close()

    def open(self, path: str, flags: int) -> None:
        """The gateway may redirect the client to the victim, so an open can fail too."""
        url = f"roots://{self._endpoint.gateway}:1094/{path}?authz={self._endpoint.token}"
        self._file = client.File()
        self._is_at_victim = True
        self.call("open", lambda timeout: self._file.open(url, flags, timeout=timeout))
        self._is_at_victim = f"{self._endpoint.victim}:" in self._file.get_property("DataServer")

    def write(self, offset: int, data: bytes) -> None:
        """The library lets a close succeed on a lost connection, so only the sync acknowledges the data."""
        self.call("write", lambda timeout: self._file.write(data, offset, timeout=timeout))
        self.call("sync", lambda timeout: self._file.sync(timeout=timeout))

    def close(self) -> None:
        self.call("close", lambda timeout: self._file.close(timeout=timeout))

    def call(self, name: str, request: Callable[[int], tuple[Any, Any]]) -> Any:
        may_fail = self._is_at_victim and self._tolerates_errors
        with self.timed(name):
            status, result = request(DEAD_SERVER_TIMEOUT if may_fail else LIVE_SERVER_TIMEOUT)
            if not status.ok and may_fail:
                raise ServerLost
            if not status.ok:
                raise Failure(f"{name} has failed although the data server lives: {status.message.strip()}")
        return result


class RootUploads(RootWorkload):
    def __init__(self, endpoint: Endpoint, folder: str) -> None:
        super().__init__(endpoint)
        self._folder = folder

    def attempt(self) -> None:
        path, data = f"{self._folder}/{self.steps}", random.randbytes(MEDIUM)
        self.open(path, OpenFlags.NEW)
        self.write(0, data)
        self.acknowledged[path] = digest(data)
        self.close()


class RootReads(RootWorkload):
    def __init__(self, endpoint: Endpoint, file: StoredFile) -> None:
        super().__init__(endpoint)
        self._stored = file

    def attempt(self) -> None:
        self.open(self._stored.path, OpenFlags.READ)
        found = self.call("read", lambda timeout: self._file.read(0, len(self._stored.data) + 1, timeout=timeout))
        self.compare(self._stored.path, bytes(found), digest(self._stored.data))
        self.close()


class RootUpdates(RootWorkload):
    """Keeps a file open and adds a block in each step. A block whose sync has failed may or may not be stored."""

    def __init__(self, endpoint: Endpoint, file: StoredFile) -> None:
        super().__init__(endpoint)
        self._stored = file
        self._blocks = {0: file.data}

    def attempt(self) -> None:
        if not self._file.is_open():
            self.open(self._stored.path, OpenFlags.UPDATE)
        offset, data = len(self._stored.data) + self.steps * SMALL, random.randbytes(SMALL)
        self.write(offset, data)
        self._blocks[offset] = data

    def verify(self, readers: list[WebDav]) -> None:
        for reader in readers:
            found = reader.read(self._stored.path)
            for offset, data in self._blocks.items():
                self.compare(f"{self._stored.path} at {offset}", found[offset : offset + len(data)], digest(data))
