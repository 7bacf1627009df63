"""The trees with which a pair begins. Changes act on the entry `a`, and compete for the free name `b`."""

from dataclasses import dataclass


@dataclass(frozen=True)
class Tree:
    name: str
    files: tuple[str, ...]

    # These entries are private to the laptop's user.
    private: tuple[str, ...] = ()

    # These files are private to her colleague.
    hidden: tuple[str, ...] = ()

    @property
    def is_folder(self) -> bool:
        return "a" not in self.files

    @property
    def is_nested(self) -> bool:
        return self.main_file.startswith("a/sub/")

    @property
    def is_private(self) -> bool:
        return "a" in self.private

    @property
    def main_file(self) -> str:
        """The file that an edit of `a` changes."""
        return self.files[0]


TREES = [
    Tree("file", ("a",)),
    Tree("private-file", ("a",), private=("a",)),
    Tree("folder", ("a/x",)),
    Tree("private-folder", ("a/x",), private=("a",)),
    Tree("mixed-folder", ("a/sub/x", "a/private", "a/hidden"), private=("a/private",), hidden=("a/hidden",)),
]
