"""
Two laptops with Nextcloud's client and a mount change one home at random, while nodes are killed or fall silent.

    laptops.py SEED

It runs in the folder of nextcloud.sh, with the home of the user una mounted at `mount`.
"""

import contextlib
import os
import random
import re
import shutil
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path

from site_machine import Machine
from system import Failure, run, wait_until

LAPTOPS = {"una-1": "host2", "una-2": "host3"}
MOUNT = Path("mount")
TREES = [MOUNT, *(Path(laptop, "home") for laptop in LAPTOPS)]
FAULTS = ["none", "none", "kill", "none", "silent", "kill"]
CHANGES_PER_ROUND = 5


def start_sync(laptop: str) -> subprocess.Popen[bytes]:
    Path(f"{laptop}.log").write_text("")
    variables = {"SERVER": f"https://{LAPTOPS[laptop]}:8444", "OWNCLOUD_TIMEOUT": "15", "LIMIT": "40"}
    return subprocess.Popen(["bash", "-c", 'try_sync "$0"', laptop], env=os.environ | variables)


def read_tree(top: Path) -> dict[str, str | None]:
    return {str(path.relative_to(top)): path.read_text() if path.is_file() else None for path in top.rglob("*")}


class Users:
    """Makes the changes, and remembers each content until somebody who has seen it overwrites or deletes it."""

    def __init__(self, seed: int) -> None:
        self._random = random.Random(seed)
        self._saves = 0
        self.expected: dict[str, str] = {}

    def save(self, path: Path) -> None:
        """Each content has its own size, by which it is found in the bin."""
        self._forget(path)
        self._saves += 1
        text = "x" * self._saves
        path.write_text(text)
        os.utime(path, (1_700_000_000 + self._saves,) * 2)
        self.expected[text] = path.name
        print(f"save {len(text)} bytes as {path}")

    def change(self, top: Path, *, may_move_folders: bool) -> None:
        files = sorted(path for path in top.rglob("[a-z]*") if path.is_file())
        folders = sorted(path for path in top.rglob("*") if path.is_dir())
        folder = self._random.choice([top, *folders])
        file = self._random.choice(files)
        kind = self._random.choice(["create", "create", "edit", "edit", "edit", "rename", "delete", "mkdir", "move"])
        if kind == "create":
            self.save(folder / self._random.choice(["paper1", "paper2", "scratch1", "scratch2"]))
        elif kind == "edit":
            self.save(file)
        elif kind == "rename":
            name = f"{file.name[:5]}-{self._random.randrange(10**6)}"
            print(f"rename {file} to {file.rename(folder / name)}")
        elif kind == "delete" and file.name.startswith("scrat"):
            self._forget(file)
            file.unlink()
            print(f"delete {file}")
        elif kind == "mkdir":
            (folder / f"folder{self._random.randrange(3)}").mkdir(exist_ok=True)
        elif kind == "move" and may_move_folders and folder != top:
            name = f"moved{self._random.randrange(10**6)}"
            print(f"rename {folder} to {folder.rename(top / name)}")

    def delete_folder(self, laptop: Path) -> None:
        """Deletes a folder on the mount, while a laptop has a change in it to upload."""
        folders = sorted(path.relative_to(MOUNT) for path in MOUNT.rglob("*") if path.is_dir())
        common = [folder for folder in folders if (laptop / folder).is_dir()]
        if not common:
            return
        folder = self._random.choice(common)
        self.save(self._random.choice([laptop / folder, *sorted((laptop / folder).glob("*/"))]) / "paper1")
        for path in (MOUNT / folder).rglob("*"):
            if path.is_file():
                self._forget(path)
        shutil.rmtree(MOUNT / folder)
        print(f"delete {MOUNT / folder}")

    def _forget(self, path: Path) -> None:
        if path.exists():
            self.expected.pop(path.read_text(), None)


@contextlib.contextmanager
def fault(kind: str, machine: Machine) -> Iterator[None]:
    if kind == "kill":
        machine.kill_node()
    elif kind == "silent":
        machine.drop_packets(inbound=True, outbound=True)
    yield
    if kind == "silent":
        machine.pass_packets()

    def is_whole() -> bool:
        machine.start_node()
        return len(re.findall("(voter|leader) +up-to-date", machine.run("eos", "qdb", "ls"))) == 3

    if kind != "none":
        wait_until(is_whole, f"{machine.name} is back", pause=2)


def are_equal_after_sync() -> bool:
    codes = [start_sync(laptop).wait() for laptop in LAPTOPS]
    trees = [read_tree(top) for top in TREES]
    different = {path for tree in trees for path, _ in tree.items() ^ trees[0].items()}
    if different or any(codes):
        raise Failure(f"the clients exit with {codes}, and these paths differ: {sorted(different)}")
    return True


def check_contents(users: Users) -> None:
    """A deletion has no condition, so it can take a save with it that its client has not seen. The bin has that."""
    present = set(read_tree(MOUNT).values())
    binned = {int(size) for size in re.findall(r" size=(\d+)", run("as", "una", "eos", "recycle", "ls", "-m"))}
    lost = [
        f"{name} with {len(text)} bytes"
        for text, name in users.expected.items()
        if text not in present and not (name.startswith("scrat") and len(text) in binned)
    ]
    if lost:
        raise Failure(f"lost: {lost}")
    print(f"{len(users.expected)} contents are kept in {len(present)} files")


def main(seed: int) -> None:
    print(f"seed {seed}")
    users = Users(seed)
    victims = random.Random(seed)
    for path in ["a/b", "c/d/e", "f/g"]:
        (MOUNT / path).mkdir(parents=True)
    for path in ["paper1", "a/paper2", "a/b/paper1", "a/b/scratch1"]:
        users.save(MOUNT / path)
    wait_until(are_equal_after_sync, "the laptops have the first files")

    for number, kind in enumerate(FAULTS):
        # If two users move nested folders at once, the client deletes one of them instead of moving it.
        mover = TREES[(seed + number // 2) % len(TREES)]
        for top in TREES * CHANGES_PER_ROUND:
            users.change(top, may_move_folders=top == mover)
        users.delete_folder(TREES[1 + number % 2])
        syncs = [start_sync(laptop) for laptop in LAPTOPS]
        wait_until(lambda: "PROPFIND" in Path("una-1.log").read_text(), "a client has begun", pause=0.01)
        with fault(kind, Machine(f"host{victims.randint(1, 3)}")):
            users.save(MOUNT / f"during{number}")
            print(f"round {number}, fault {kind}: the clients exit with {[sync.wait() for sync in syncs]}")
        if number % 2 == 1:
            wait_until(are_equal_after_sync, "all trees are equal")
            check_contents(users)


if __name__ == "__main__":
    main(int(sys.argv[1]))
