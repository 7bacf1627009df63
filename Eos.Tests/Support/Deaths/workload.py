"""One paced user of the death table. It records how long each call takes, and what was acknowledged."""

import contextlib
import hashlib
import random
import statistics
import threading
import time
import traceback
from collections.abc import Iterator
from dataclasses import dataclass

from clients import WebDav
from system import Failure


@dataclass(frozen=True)
class Call:
    name: str
    began: float
    seconds: float


def digest(data: bytes) -> str:
    return f"{len(data)} bytes with the SHA-256 {hashlib.sha256(data).hexdigest()[:16]}"


class Workload:
    """Repeats its step in a thread of its own, and stops at the first failure."""

    def __init__(self, pause: float) -> None:
        self.kind = ""
        self.label = ""
        self.failure = ""
        self.steps = 0
        self.calls: list[Call] = []
        self.acknowledged: dict[str, str] = {}
        self._pause = pause
        self._wake = threading.Event()
        self._is_idle = False
        self._is_stopping = False
        self._thread = threading.Thread(target=self._run, daemon=True)

    def step(self) -> None:
        raise NotImplementedError

    def finish(self) -> None:
        """Closes what the steps have kept open."""

    def verify(self, readers: list[WebDav]) -> None:
        """Reads what was acknowledged by another client, in turn through each node."""
        for number, (path, expected) in enumerate(self.acknowledged.items()):
            self.compare(path, readers[number % len(readers)].read(path), expected)

    @staticmethod
    def compare(path: str, found: bytes, expected: str) -> None:
        if digest(found) != expected:
            raise Failure(f"{path} has {digest(found)} instead of {expected}")

    @contextlib.contextmanager
    def timed(self, name: str) -> Iterator[None]:
        began = time.monotonic()
        yield
        self.calls.append(Call(name, began, time.monotonic() - began))

    @property
    def is_running(self) -> bool:
        return self._thread.is_alive()

    def start(self) -> None:
        self._thread.start()

    def wake(self) -> None:
        """Ends the pause between two steps."""
        self._wake.set()

    def wake_if_idle(self) -> None:
        """Ends the current pause, but does not shorten the next one."""
        if self._is_idle:
            self.wake()

    def stop(self) -> None:
        self._is_stopping = True
        self.wake()

    def longest_stall(self, since: float) -> tuple[float, float]:
        """Returns by how much a call has exceeded the median of its kind after a time, and when that call began."""
        medians = {
            name: statistics.median_low(call.seconds for call in self.calls if call.name == name)
            for name in {call.name for call in self.calls}
        }
        later = [call for call in self.calls if call.began + call.seconds > since]
        stalls = [
            (min(call.seconds - medians[call.name], call.began + call.seconds - since), call.began) for call in later
        ]
        return max(stalls, default=(0, since))

    def _run(self) -> None:
        try:
            while not self._is_stopping:
                self.step()
                self.steps += 1
                self._is_idle = True
                self._wake.wait(self._pause * random.uniform(0.5, 1.5))
                self._is_idle = False
                self._wake.clear()
            self.finish()
        except Failure as failure:
            self.failure = str(failure)
        except BaseException:
            self.failure = traceback.format_exc()
            raise
