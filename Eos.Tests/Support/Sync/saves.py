"""The record of what users have saved, and who may read it."""

import itertools
import random
import zlib
from dataclasses import dataclass

_numbers = itertools.count(1)


@dataclass
class Save:
    description: str
    contents: bytes
    time: int

    # Nobody but the laptop's user may read it.
    is_secret: bool

    # It belongs to the colleague, and the laptop's user cannot read it.
    is_hidden: bool = False

    # Somebody who had these contents has overwritten or deleted them.
    is_discarded: bool = False


class Saves:
    """The saves of one pair. A listing's size and checksum identify each, so checks need no downloads."""

    def __init__(self) -> None:
        self.all: list[Save] = []

    def add(self, description: str, *, is_secret: bool = False) -> Save:
        number = next(_numbers)
        contents = f"{description} {random.Random(number).randbytes(16).hex()}".encode()
        self.all.append(Save(description, contents, 1_700_000_000 + 3 * number, is_secret))
        return self.all[-1]

    def find(self, size: int, checksum: int) -> Save | None:
        matches = (save for save in self.all if len(save.contents) == size and zlib.adler32(save.contents) == checksum)
        return next(matches, None)

    def find_contents(self, contents: bytes) -> Save | None:
        return next((save for save in self.all if save.contents == contents), None)
