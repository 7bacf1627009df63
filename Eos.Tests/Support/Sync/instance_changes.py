"""The columns of the table: what happens in the instance before the laptop's next sync."""

from collections.abc import Callable
from dataclasses import dataclass

from node import WebDav
from saves import Save, Saves
from trees import Tree


class InstanceFolder:
    """A pair's folder in the instance. Commands are collected, and run after the requests of all pairs."""

    def __init__(self, top: str, tree: Tree, saves: Saves, user: WebDav, colleague: WebDav) -> None:
        self.top = top
        self.tree = tree
        self.user = user
        self.colleague = colleague
        self.commands: list[tuple[str, str]] = []
        self._saves = saves
        self._files: dict[str, Save] = {}
        self._folders: set[str] = set()

        # The colleague makes the changes, unless only the laptop's user can.
        self.author = user if tree.is_private else colleague

    def create_tree(self, owner: WebDav, *, with_second_file: bool) -> None:
        owner.require("MKCOL", self.top)
        second = ["c"] if with_second_file else []
        private = [*self.tree.private, *(second if self.tree.is_private else [])]
        for path in [*self.tree.files, *second]:
            is_secret = path in private or self.tree.is_private
            author = self.colleague if path in self.tree.hidden else self.user if is_secret else owner
            self.save(path, author, "first").is_secret = is_secret
        for path in private:
            self.set_private(path, True)
        for path in self.tree.hidden:
            self.hide(path)

    def save(self, path: str, author: WebDav, version: str = "later") -> Save:
        names = path.split("/")
        for folder in ("/".join(names[:depth]) for depth in range(1, len(names))):
            if folder not in self._folders:
                author.require("MKCOL", f"{self.top}/{folder}")
                self._folders.add(folder)

        save = self._saves.add(f"the instance's {version} '{path}'")
        if old := self._files.get(path):
            old.is_discarded = True
            save.is_secret = old.is_secret
        author.require("PUT", f"{self.top}/{path}", save.contents, **{"X-OC-Mtime": str(save.time)})
        self._files[path] = save
        return save

    def delete(self) -> None:
        self.author.require("DELETE", f"{self.top}/a")
        for path, save in self.find_saves("a").items():
            save.is_discarded = True
            del self._files[path]
        self._folders.clear()

    def rename(self, path: str, to: str) -> None:
        self.author.require("MOVE", f"{self.top}/{path}", Destination=f"{self.top}/{to}")
        for old, save in self.find_saves(path).items():
            del self._files[old]
            self._files[to + old.removeprefix(path)] = save
        self._folders.clear()

    def set_private(self, path: str, is_private: bool) -> None:
        """The recipient of a share may not use `eos share` there, so she changes the mode."""
        if "/teams/" in self.top:
            self.run(self.user, "share close" if is_private else "share open", path)
        elif path in self._files:
            self.run(self.user, "chmod 600" if is_private else "chmod 644", path)
        else:
            self.run(self.user, "chmod 700" if is_private else "chmod 755", path)

    def hide(self, path: str) -> None:
        self.run(self.colleague, "share close", path)
        for save in self.find_saves(path).values():
            save.is_hidden = True

    def run(self, author: WebDav, command: str, path: str) -> None:
        self.commands.append((author.user, f"{command} {self.top}/{path}"))

    def find_saves(self, entry: str) -> dict[str, Save]:
        return {path: save for path, save in self._files.items() if f"{path}/".startswith(f"{entry}/")}


@dataclass(frozen=True)
class SecondLaptop:
    """The user's other laptop, on which she moves `a/sub` out of `a`."""

    # In each round, it syncs before the first laptop instead of after it.
    syncs_first: bool

    # The move precedes this round.
    moves_before: int


@dataclass(frozen=True)
class InstanceChange:
    name: str
    apply: Callable[[InstanceFolder], object] = lambda _: None
    fits: Callable[[Tree], bool] = lambda _: True

    # The colleague owns the open entries, instead of the laptop's user.
    is_colleagues: bool = False

    # The laptop may be left with files that it cannot upload, until its user moves them.
    may_refuse: bool = False

    # The change makes the entry `a` private (True) or open (False).
    makes_secret: bool | None = None

    # The entry `a` leaves the laptop or its path, in steps that a late save can come between.
    removes: bool = False

    # The user leaves the team, and the share ends.
    ends_access: bool = False

    second_laptop: SecondLaptop | None = None


def _create_hidden(folder: InstanceFolder, path: str) -> None:
    folder.save(path, folder.colleague)
    folder.hide("b")


def _create_private(folder: InstanceFolder) -> None:
    folder.save("b", folder.user).is_secret = True
    folder.set_private("b", True)


def _add_inside(folder: InstanceFolder) -> None:
    folder.save("a/new", folder.author).is_secret = folder.tree.is_private


def _replace(folder: InstanceFolder, *, by_folder: bool) -> None:
    folder.delete()
    folder.save("a/other" if by_folder else "a", folder.colleague)


def _rename_and_reuse(folder: InstanceFolder) -> None:
    folder.rename("a", "b")
    folder.save(folder.tree.main_file, folder.colleague)


def _move_into_new_folder(folder: InstanceFolder) -> None:
    folder.save("b/other", folder.colleague)
    folder.rename("a", "b/a")


def _make_read_only(folder: InstanceFolder) -> None:
    folder.run(folder.colleague, "chmod 644", folder.tree.main_file)
    if folder.tree.is_folder:
        folder.run(folder.colleague, "chmod 755", "a")


def _is_open(tree: Tree) -> bool:
    return not tree.is_private


def _with_second_laptop(name: str, apply: Callable[[InstanceFolder], object], rounds: int) -> list[InstanceChange]:
    return [
        InstanceChange(
            f"{name}+{order}-laptop-moves-subfolder-{number}",
            apply,
            lambda tree: tree.is_nested,
            second_laptop=SecondLaptop(syncs_first=order == "earlier", moves_before=number),
        )
        for order in ("earlier", "later")
        for number in range(1, rounds + 1)
    ]


INSTANCE_CHANGES = [
    InstanceChange("none"),
    InstanceChange("edit", lambda f: f.save(f.tree.main_file, f.author)),
    InstanceChange("add-inside", _add_inside, lambda tree: tree.is_folder),
    InstanceChange("new-file", lambda f: f.save("b", f.colleague)),
    InstanceChange("new-folder", lambda f: f.save("b/other", f.colleague)),
    InstanceChange("new-private-file", _create_private),
    InstanceChange("new-hidden-file", lambda f: _create_hidden(f, "b"), may_refuse=True),
    InstanceChange("new-hidden-folder", lambda f: _create_hidden(f, "b/other"), may_refuse=True),
    InstanceChange("delete", InstanceFolder.delete, removes=True),
    InstanceChange("rename-away", lambda f: f.rename("a", "z")),
    InstanceChange("rename-onto", lambda f: f.rename("a", "b"), removes=True),
    InstanceChange("rename-and-reuse", _rename_and_reuse),
    InstanceChange("move-into-new-folder", _move_into_new_folder),
    InstanceChange("replace-by-same-kind", lambda f: _replace(f, by_folder=f.tree.is_folder)),
    InstanceChange("replace-by-other-kind", lambda f: _replace(f, by_folder=not f.tree.is_folder), removes=True),
    InstanceChange("close", lambda f: f.set_private("a", True), _is_open, makes_secret=True),
    InstanceChange("open", lambda f: f.set_private("a", False), lambda t: t.is_private, makes_secret=False),
    InstanceChange("hide", lambda f: f.hide("a"), _is_open, is_colleagues=True, may_refuse=True, removes=True),
    InstanceChange("read-only", _make_read_only, _is_open, is_colleagues=True, may_refuse=True),
    InstanceChange("end-access", may_refuse=True, ends_access=True, removes=True),
    *_with_second_laptop("delete", InstanceFolder.delete, rounds=2),
    *_with_second_laptop("rename-away", lambda f: f.rename("a", "z"), rounds=1),
]
