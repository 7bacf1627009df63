"""The pairs of the table, and what must hold for each."""

import itertools
from collections.abc import Iterator
from dataclasses import dataclass, field

from instance_changes import INSTANCE_CHANGES, InstanceChange
from laptop_changes import LAPTOP_CHANGES, LaptopChange, is_private_files
from node import Entry
from saves import Save, Saves
from trees import TREES, Tree

PLACES = ["team", "share"]

# A late save precedes one of these syncs. A folder that is gone must have left the laptop before the last.
LATE_SYNCS = range(2, 11)
LATE_ROWS = ["none", "edit", "rename"]

# With these timings, a laptop has synced with the last release, and changes its files after the node's restart.
# It syncs them before `eos upgrade finish`, or only afterward.
UPGRADE_TIMINGS = ["before-finish", "after-finish"]

Files = dict[str, bytes | None]


@dataclass(eq=False)
class Pair:
    timing: str
    place: str
    tree: Tree
    on_laptop: LaptopChange
    in_instance: InstanceChange

    # The kind of a late save, and the sync that it precedes.
    late: tuple[str, int] | None = None

    folder: str = ""
    saves: Saves = field(default_factory=Saves)

    # The first finding about each subject, by its kind and subject.
    findings: dict[tuple[str, str], str] = field(default_factory=dict)

    # Both trees, each time that one has changed.
    history: list[str] = field(default_factory=list)

    @property
    def name(self) -> str:
        late = f"+late-{self.late[0]}-{self.late[1]}" if self.late else ""
        return f"{self.timing}/{self.place}/{self.tree.name}/{self.on_laptop.name}{late}/{self.in_instance.name}"

    def report(self, kind: str, subject: str, text: str) -> None:
        self.findings.setdefault((kind, subject), f"{kind}: {subject} {text}")

    def find_stored(self, entries: dict[str, Entry]) -> dict[str, Save | None]:
        """Returns the save in each of the instance's files, or None if nobody has saved such contents."""
        return {path: self.saves.find(entry.size, entry.checksum) for path, entry in entries.items() if entry.is_file}

    def check_nothing_is_lost(self, laptops: list[Files], entries: dict[str, Entry], when: str) -> None:
        kept = {contents for files in laptops for contents in files.values()}
        kept |= {save.contents for save in self.find_stored(entries).values() if save}
        for save in self.saves.all:
            if not save.is_discarded and save.contents not in kept:
                self.report("lost", save.description, when)

    def record(self, laptops: list[Files], entries: dict[str, Entry], when: str) -> None:
        local = "; ".join(f"laptop {sorted(files)}" for files in laptops)
        self.history.append(f"{when}: {local}; instance {sorted(entries)}")

    def find_differences(self, files: Files, entries: dict[str, Entry]) -> list[str]:
        """Returns the files that only one side has, unless the user has to resolve that."""
        local = {(_real_path(path), contents) for path, contents in files.items() if contents is not None}
        saves = self.find_stored(entries)
        stored = {(_real_path(path), save.contents if save else b"") for path, save in saves.items()}
        if self._may_be_refused(files):
            return [f"the empty file '{path}' stays on the laptop" for path, contents in local - stored if not contents]

        hidden = {save.contents for save in self.saves.all if save.is_hidden}
        missing = {path for path, contents in stored - local if contents not in hidden}
        return [
            *(f"'{path}' is only on the laptop" for path, _ in sorted(local - stored)),
            *(f"'{path}' is only in the instance" for path in sorted(missing)),
        ]

    def _may_be_refused(self, files: Files) -> bool:
        """An open and a private entry cannot have one name, and a hidden entry cannot be taken from its owner."""
        paths = [_real_path(path) for path in files if not is_private_files(path.rpartition("/")[2])]
        takes_hidden = self.on_laptop.name in ("delete", "replace-by-other-kind", "move-in", "move-in-and-edit")
        return self.in_instance.may_refuse or len(set(paths)) < len(paths) or (takes_hidden and bool(self.tree.hidden))


def _real_path(path: str) -> str:
    *folders, name = path.split("/")
    return "/".join([*(folder for folder in folders if not is_private_files(folder)), name])


def list_pairs(*, is_full: bool) -> list[Pair]:
    """Numbers the folders before any filter applies, so that a pair always has the same one."""
    pairs = list(_cross())
    for number, pair in enumerate(pairs):
        pair.folder = f"pair{number}"
    return [pair for pair in pairs if is_full or _is_in_default_table(pair)]


def _cross() -> Iterator[Pair]:
    for timing, in_instance, place, tree, on_laptop in itertools.product(
        ["current", *UPGRADE_TIMINGS], INSTANCE_CHANGES, PLACES, TREES, LAPTOP_CHANGES
    ):
        if not (on_laptop.fits(tree) and in_instance.fits(tree)):
            continue
        if timing != "current" and on_laptop.needs_private_files:
            continue
        yield Pair(timing, place, tree, on_laptop, in_instance)
        if on_laptop.name in LATE_ROWS:
            for late in itertools.product(["new", "edit"] if tree.is_folder else ["edit"], LATE_SYNCS):
                yield Pair(timing, place, tree, on_laptop, in_instance, late)


def _is_in_default_table(pair: Pair) -> bool:
    """Keeps each combination of a tree and two changes, but only in one of the places."""
    row = LAPTOP_CHANGES.index(pair.on_laptop)
    turn = row + TREES.index(pair.tree) + INSTANCE_CHANGES.index(pair.in_instance)
    if pair.on_laptop.is_beside and pair.tree.is_folder:
        return False
    if pair.in_instance.second_laptop and pair.on_laptop.name not in ("edit", "add-in-subfolder", "rename-and-edit"):
        return False
    if pair.late:
        is_plain = pair.on_laptop.name == "none" and pair.late[0] == "new" and not pair.tree.is_private
        if not (is_plain and (pair.in_instance.removes or pair.in_instance.makes_secret)):
            return False
    if pair.timing == "current":
        return pair.place == PLACES[turn % 2]

    # An upgrade matters to private entries, and to folders that are leaving the laptop.
    if pair.place != "team" or pair.late:
        return False
    if pair.in_instance.name == "none":
        return bool(pair.tree.private)
    return pair.in_instance.name in ("close", "delete") and pair.timing == UPGRADE_TIMINGS[turn % 2]
