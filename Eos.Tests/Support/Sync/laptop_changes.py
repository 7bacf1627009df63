"""The rows of the table: what a user does on her laptop."""

import os
import shutil
from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path

from saves import Save, Saves
from trees import Tree

PRIVATE_FILES = "Private files"


def is_private_files(name: str) -> bool:
    return name == PRIVATE_FILES or name.startswith(f"{PRIVATE_FILES} (conflicted copy")


def is_below_private_files(path: str) -> bool:
    return any(is_private_files(name) for name in path.split("/")[:-1])


class LaptopFolder:
    """A pair's folder on a laptop."""

    def __init__(self, top: Path, tree: Tree, saves: Saves) -> None:
        self.top = top
        self.tree = tree
        self._saves = saves

        # These saves went into the entry `a`, under any name. They follow it when it is closed or opened elsewhere.
        self.saves_in_entry: list[Save] = []

        self.a = self.locate(top, "a")
        self.b = self.a.with_name("b")

    @staticmethod
    def locate(folder: Path, name: str) -> Path:
        """A private entry is not in `Private files` before the upgrade."""
        private = folder / PRIVATE_FILES / name
        return private if private.exists() else folder / name

    def save(self, path: Path, *, is_secret: bool = False, when: str = "") -> Save:
        relative = path.relative_to(self.top)
        is_secret |= is_below_private_files(str(relative))
        save = self._saves.add(f"the laptop's save of '{relative}'{when}", is_secret=is_secret)
        for old in self._find_saves(path):
            old.is_discarded = True
            save.is_secret |= old.is_secret
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_bytes(save.contents)
        os.utime(path, (save.time, save.time))
        return save

    def save_beside(self, path: Path) -> Save:
        """What a user saves beside a private entry is private too."""
        return self.save(path, is_secret=self.tree.is_private)

    def edit(self, entry: Path) -> None:
        self.saves_in_entry.append(self.save(entry / Path(self.tree.main_file).relative_to("a")))

    def delete(self, path: Path) -> None:
        for save in self._find_saves(path):
            save.is_discarded = True
        if path.is_dir():
            shutil.rmtree(path)
        else:
            path.unlink()

    def move_out(self, path: Path, to: Path) -> Path:
        for save in self._find_saves(path):
            save.is_secret = False
        return path.rename(to)

    def move_in(self) -> Path:
        (self.top / PRIVATE_FILES).mkdir(exist_ok=True)
        return self.a.rename(self.top / PRIVATE_FILES / "a")

    def find_saves_at_entry(self) -> list[Save]:
        """The client takes whatever has the entry's path for the entry."""
        return self._find_saves(self.a)

    def move_subfolder_out(self) -> None:
        """Leaves alone what earlier syncs have removed or made private."""
        if (self.top / "a/sub").is_dir():
            (self.top / "a/sub").rename(self.top / "moved")

    def save_late(self, kind: str, sync: int) -> None:
        """Edits every file, or creates one in every folder, whatever the syncs so far have left."""
        for path in sorted(self.top.rglob("[!.]*")):
            if kind == "edit" and path.is_file():
                self.saves_in_entry.append(self.save(path, when=f" (before sync {sync})"))
            elif kind == "new" and path.is_dir():
                self.saves_in_entry.append(self.save(path / "late", when=f" (before sync {sync})"))

    def _find_saves(self, path: Path) -> list[Save]:
        files = [file for file in (path, *path.rglob("*")) if file.is_file()]
        return [save for file in files if (save := self._saves.find_contents(file.read_bytes()))]


@dataclass(frozen=True)
class LaptopChange:
    name: str
    apply: Callable[[LaptopFolder], object]
    fits: Callable[[Tree], bool] = lambda _: True

    # The change leaves `a` alone, so its kind hardly matters.
    is_beside: bool = False

    # The tree also has the file `c`, which is private if `a` is.
    needs_second_file: bool = False

    # The change makes sense only once the laptop shows `Private files`.
    needs_private_files: bool = False


def _edit_and_create_folder(folder: LaptopFolder) -> None:
    folder.edit(folder.a)
    folder.save_beside(folder.b / "new")


def _save_by_rename(folder: LaptopFolder) -> None:
    folder.saves_in_entry.append(folder.save_beside(folder.b))
    folder.delete(folder.a)
    folder.b.rename(folder.a)


def _keep_backup(folder: LaptopFolder) -> None:
    folder.edit(folder.a.rename(folder.b))
    folder.save_beside(folder.a / "new" if folder.tree.is_folder else folder.a)


def _rename_onto_other(folder: LaptopFolder) -> None:
    folder.delete(folder.a.with_name("c"))
    folder.a.rename(folder.a.with_name("c"))


def _rename_other_onto(folder: LaptopFolder) -> None:
    folder.delete(folder.a)
    folder.a.with_name("c").rename(folder.a)


def _replace_by_other_kind(folder: LaptopFolder) -> None:
    folder.delete(folder.a)
    folder.save_beside(folder.a if folder.tree.is_folder else folder.a / "new")


def _move_into_new_folder(folder: LaptopFolder) -> None:
    folder.b.mkdir()
    folder.edit(folder.a.rename(folder.b / "a"))


def _edit_private_and_rename(folder: LaptopFolder) -> None:
    folder.saves_in_entry.append(folder.save(folder.locate(folder.a, "private")))
    folder.a.rename(folder.b)


def _create_private_file(folder: LaptopFolder) -> None:
    folder.save(folder.top / PRIVATE_FILES / "b")


def _is_file(tree: Tree) -> bool:
    return not tree.is_folder


def _is_private(tree: Tree) -> bool:
    return tree.is_private


def _is_open(tree: Tree) -> bool:
    return not tree.is_private


LAPTOP_CHANGES = [
    LaptopChange("none", lambda _: None),
    LaptopChange("edit", lambda f: f.edit(f.a)),
    LaptopChange("add-inside", lambda f: f.saves_in_entry.append(f.save_beside(f.a / "new")), lambda t: t.is_folder),
    LaptopChange("add-in-subfolder", lambda f: f.saves_in_entry.append(f.save(f.a / "sub/new")), lambda t: t.is_nested),
    LaptopChange("save-as", lambda f: f.save_beside(f.b), is_beside=True),
    LaptopChange("save-by-rename", _save_by_rename, _is_file),
    LaptopChange("new-folder", lambda f: f.save_beside(f.b / "new"), is_beside=True),
    LaptopChange("edit-and-new-folder", _edit_and_create_folder),
    LaptopChange("delete", lambda f: f.delete(f.a)),
    LaptopChange("rename", lambda f: f.a.rename(f.b)),
    LaptopChange("rename-and-edit", lambda f: f.edit(f.a.rename(f.b))),
    LaptopChange("keep-backup", _keep_backup),
    LaptopChange("move-into-new-folder", _move_into_new_folder),
    LaptopChange("rename-onto-other", _rename_onto_other, _is_file, needs_second_file=True),
    LaptopChange("rename-other-onto", _rename_other_onto, _is_file, needs_second_file=True),
    LaptopChange("replace-by-other-kind", _replace_by_other_kind),
    LaptopChange("edit-private-and-rename", _edit_private_and_rename, lambda t: "a/private" in t.private),
    LaptopChange("new-private-file", _create_private_file, _is_open, is_beside=True, needs_private_files=True),
    *(
        LaptopChange(name, apply, fits, needs_private_files=True)
        for name, apply, fits in [
            ("private-namesake", lambda f: f.save(f.top / PRIVATE_FILES / f.tree.main_file), _is_open),
            ("open-namesake", lambda f: f.save(f.top / f.tree.main_file), _is_private),
            ("move-in", lambda f: f.move_in(), _is_open),
            ("move-in-and-edit", lambda f: f.edit(f.move_in()), _is_open),
            ("move-out", lambda f: f.move_out(f.a, f.top / "a"), _is_private),
            ("move-out-and-edit", lambda f: f.edit(f.move_out(f.a, f.top / "a")), _is_private),
            ("delete-private-files", lambda f: f.delete(f.a if f.a.parent == f.top else f.a.parent), _is_private),
        ]
    ),
]
