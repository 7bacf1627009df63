"""
The pairs with one change in the instance. They share a user, her laptop, a team and a share.

Columns share none of these, because a crash stops a whole laptop, and a hold covers a whole team or share.
"""

import collections
import itertools
import re
import time
from dataclasses import dataclass
from pathlib import Path
from typing import TypeVar

from instance_changes import InstanceFolder
from laptop import Laptop, Sync
from laptop_changes import LaptopFolder, is_below_private_files
from node import TOP, Entry, Failure, Node, WebDav
from pairs import Files, Pair

COLLEAGUE = "bob"

# This user is in every team and share, and owns nothing there.
READER = "cem"

# A change needs about a second for each directory level to reach the ETag of the top folder.
PROPAGATION_SECONDS = 5

# For this long after a change, the instance rejects a laptop's deletion of the file.
PROTECTION_SECONDS = 11

# A laptop that keeps reporting errors has settled once this many syncs have changed nothing.
QUIET_SYNCS = 5
MAX_SYNCS = 30

Value = TypeVar("Value")


@dataclass(frozen=True)
class Site:
    node: Node
    client: Path
    laptops: Path
    logs: Path
    passwords: dict[str, str]


class Column:
    def __init__(self, user: str, pairs: list[Pair]) -> None:
        self.user = user
        self.pairs = pairs
        self.change = pairs[0].in_instance
        self.syncs = 0
        self._areas = {"team": f"{TOP}/teams/{user}-team", "share": f"{TOP}/home/{COLLEAGUE}/{user}-share"}
        self._local_areas = {"team": f"teams/{user}-team", "share": f"shared/{COLLEAGUE}/{user}-share"}
        self._folders: dict[Pair, InstanceFolder] = {}
        self._states: dict[Pair, tuple[list[Files], dict[str, Entry]]] = {}
        self._stored: dict[str, dict[str, Entry]] = {}
        self._last_change = 0.0
        self._quiet_syncs = 0
        self._is_idle = False
        self._has_stopped = False

    def list_accounts(self) -> list[str]:
        """Returns the commands that add the user, her team and the share."""
        return [
            f"user add {self.user}",
            f"team add {self.user}-team {self.user} {COLLEAGUE} {READER}",
            f"role {COLLEAGUE}",
            f"mkdir {self._areas['share']}",
            f"share add {self._areas['share']} --with {self.user},{READER} --write",
            "role root",
        ]

    def set_up(self, site: Site) -> None:
        """Creates the trees, and syncs them to the laptops."""
        self._site = site
        user, colleague, self._reader = (
            WebDav(site.node, name, site.passwords[name]) for name in (self.user, COLLEAGUE, READER)
        )
        for pair in self.pairs:
            top = f"{self._areas[pair.place]}/{pair.folder}"
            folder = self._folders[pair] = InstanceFolder(top, pair.tree, pair.saves, user, colleague)
            owner = colleague if self.change.is_colleagues else user
            folder.create_tree(owner, with_second_file=pair.on_laptop.needs_second_file)
        self._run_commands()
        self._last_change = time.monotonic()

        labels = ["first", "second"] if self.change.second_laptop else ["first"]
        self._laptops = [
            Laptop(site.client, site.laptops / name, site.logs, self.user, site.passwords[name])
            for name in (f"{self.user}-{label}" for label in labels)
        ]

    def download(self) -> None:
        self._wait(PROPAGATION_SECONDS)
        for laptop in self._laptops:
            if (sync := laptop.sync("00")).status != 0:
                raise Failure(f"the first sync has failed; see {sync.log}")

    def make_changes(self) -> None:
        self._wait(PROTECTION_SECONDS)
        for pair, folder in self._folders.items():
            local = self._open(self._laptops[0], pair)
            pair.on_laptop.apply(local)
            self.change.apply(folder)
            if self.change.makes_secret is not None:
                self._mark_entry(pair, local)
            if pair.on_laptop.name.startswith("move-out") and self.change.name in ("edit", "add-inside"):
                # The move opens the entry, and with it what its owner has saved there in another way.
                for save in folder.find_saves("a").values():
                    save.is_secret = False
        self._run_commands()
        if self.change.ends_access:
            share = self._areas["share"]
            self._site.node.run(f"team leave {self.user}-team {self.user}", f"share rm {share} --with {self.user}")
        self._last_change = time.monotonic()
        self._list_instance()
        self._inspect("before sync 1")

    def sync(self) -> None:
        """Makes the late saves that are due, syncs each laptop once, and checks all pairs."""
        if self.syncs == 0:
            self._wait(PROPAGATION_SECONDS)
        self.syncs += 1
        for pair in self.pairs:
            if pair.late and pair.late[1] == self.syncs:
                local = self._open(self._laptops[0], pair)
                local.save_late(*pair.late)
                for save in local.saves_in_entry:
                    save.is_secret &= self.change.makes_secret is not False

        second = self.change.second_laptop
        if second and second.moves_before == self.syncs:
            for pair in self.pairs:
                self._open(self._laptops[1], pair).move_subfolder_out()

        laptops = reversed(self._laptops) if second and second.syncs_first else self._laptops
        syncs = [laptop.sync(f"{self.syncs:02}") for laptop in laptops]
        self._is_idle = all(sync.is_idle for sync in syncs)
        for sync in syncs:
            if sync.has_stopped:
                self._report_stop(sync)
        if any(sync.has_written for sync in syncs):
            self._list_instance()
        self._inspect(f"after sync {self.syncs}")

    def settle(self) -> None:
        """Syncs until nothing changes any more, and then compares the laptops with the instance."""
        second = self.change.second_laptop
        last_change = max([second.moves_before if second else 1, *(pair.late[1] for pair in self.pairs if pair.late)])
        while self.syncs < last_change or not self._is_settled():
            if self.syncs == MAX_SYNCS:
                self._report_restless()
                break
            self.sync()
        if self._has_stopped:
            return
        for pair, differences in self._find_differences().items():
            for difference in differences:
                pair.report("stuck", difference, f"after {self.syncs} syncs")
        if self.change.name == "none" and self.pairs[0].timing == "current":
            self._check_open_files()

    def _mark_entry(self, pair: Pair, local: LaptopFolder) -> None:
        """Records which saves become private or open with the entry. A file that replaces an open one stays open."""
        saves = [*local.saves_in_entry, *self._folders[pair].find_saves("a").values()]
        if not self.change.makes_secret:
            for save in [*saves, *local.find_saves_at_entry()]:
                save.is_secret = False
        elif pair.on_laptop.name != "rename-onto-other":
            for save in saves:
                save.is_secret = not save.is_hidden

    def _is_settled(self) -> bool:
        if self._has_stopped:
            return self._quiet_syncs > 0
        if not self._find_differences():
            return self._is_idle or self._quiet_syncs >= QUIET_SYNCS
        if self._quiet_syncs == QUIET_SYNCS - 1:
            self._wait(PROTECTION_SECONDS)
        return self._quiet_syncs >= QUIET_SYNCS

    def _find_differences(self) -> dict[Pair, list[str]]:
        return {
            pair: differences
            for pair, (laptops, entries) in self._states.items()
            if (differences := [text for files in laptops for text in pair.find_differences(files, entries)])
        }

    def _list_instance(self) -> None:
        self._stored = self._split(self._site.node.find(*self._areas.values()))

    def _inspect(self, when: str) -> None:
        local = [self._split(laptop.read()) for laptop in self._laptops]
        self._quiet_syncs += 1
        for pair in self.pairs:
            laptops, entries = state = [files[pair.folder] for files in local], self._stored[pair.folder]
            old = self._states.get(pair)
            self._states[pair] = state
            pair.check_nothing_is_lost(laptops, entries, when)
            if state == old:
                continue
            self._quiet_syncs = 0
            self._last_change = time.monotonic() if self.syncs else self._last_change
            pair.record(laptops, entries, when)
            if not old or entries != old[1]:
                self._check_secrets(pair, entries, when)

    def _check_secrets(self, pair: Pair, entries: dict[str, Entry], when: str) -> None:
        for path, save in pair.find_stored(entries).items():
            if save and save.is_secret and self._reader.can_read(f"{self._folders[pair].top}/{path}"):
                pair.report("leaked", save.description, f"as '{path}' {when}")

    def _check_open_files(self) -> None:
        """While nothing is closed elsewhere, the others can read exactly the files outside `Private files`."""
        for pair, (laptops, entries) in self._states.items():
            paths = {contents: path for path, contents in laptops[0].items()}
            for path, save in pair.find_stored(entries).items():
                if not save or save.is_secret or save.contents not in paths:
                    continue
                can_read = self._reader.can_read(f"{self._folders[pair].top}/{path}")
                if can_read == is_below_private_files(paths[save.contents]):
                    pair.report("leaked" if can_read else "closed", save.description, f"as '{path}' at the end")

    def _report_restless(self) -> None:
        for pair in self.pairs:
            if pair.history[-1].startswith(tuple(f"after sync {self.syncs - back}:" for back in range(QUIET_SYNCS))):
                pair.report("stuck", "the tree", f"still changes after {self.syncs} syncs")

    def _report_stop(self, sync: Sync) -> None:
        """Blames the pair that the log mentions last. Running that pair alone shows whether it is the cause."""
        mentioned = re.findall(r"pair\d+", sync.text)
        pair = next((pair for pair in self.pairs if [pair.folder] == mentioned[-1:]), self.pairs[0])
        what = "hangs" if sync.hangs else f"ends with signal {-sync.status}"
        pair.report("stopped", "the client", f"{what} at or near this pair; see {sync.log.name}")
        self._has_stopped = True

    def _open(self, laptop: Laptop, pair: Pair) -> LaptopFolder:
        return LaptopFolder(laptop.folder / self._local_areas[pair.place] / pair.folder, pair.tree, pair.saves)

    def _run_commands(self) -> None:
        commands = sorted(command for folder in self._folders.values() for command in folder.commands)
        for user, own in itertools.groupby(commands, key=lambda command: command[0]):
            self._site.node.run(f"role {user}", *(line for _, line in own))
        for folder in self._folders.values():
            folder.commands.clear()

    def _wait(self, seconds_after_change: float) -> None:
        time.sleep(max(0, self._last_change + seconds_after_change - time.monotonic()))

    @staticmethod
    def _split(entries: dict[str, Value]) -> dict[str, dict[str, Value]]:
        """Groups entries by their pair's folder, which may have become a conflicted copy, as may those above it."""
        groups: dict[str, dict[str, Value]] = collections.defaultdict(dict)
        for path, value in entries.items():
            if match := re.search(r"/(pair\d+)[^/]*/(.+)", path):
                groups[match[1]][match[2]] = value
        return groups
