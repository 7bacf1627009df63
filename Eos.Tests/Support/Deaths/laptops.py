"""
Two laptops with Nextcloud's client and a mount change one home at random, while nodes are killed or fall silent.

    laptops.py SEED

It runs in the folder of nextcloud.sh, with the home of the user una mounted at `mount`. She shares it with
another user, who has mounted it at `reader`. A failure leaves the logs in artifacts/laptops-SEED.
"""

import contextlib
import itertools
import os
import random
import re
import shutil
import stat
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path

from site_machine import Machine
from system import Failure, run, wait_until

LAPTOPS = {"una-1": "host2", "una-2": "host3"}
MOUNT = Path("mount")
READER = Path("reader")
PRIVATE_FILES = "Private files"
TREES = [MOUNT, *(Path(laptop, "home") for laptop in LAPTOPS)]
FAULTS = ["none", "none", "kill", "none", "silent", "kill"]
CHANGES_PER_ROUND = 5


class Logs:
    """Keeps the log of each sync, which the next one overwrites."""

    def __init__(self, seed: int) -> None:
        self.folder = Path(f"/mnt/repository/artifacts/laptops-{seed}")
        self._numbers = itertools.count(1)
        shutil.rmtree(self.folder, ignore_errors=True)
        self.folder.mkdir(parents=True)

    def keep_sync(self, laptop: str) -> None:
        shutil.copy(f"{laptop}.log", self.folder / f"{next(self._numbers):03}-{laptop}.log")

    def keep_nodes(self) -> None:
        for log in Path("/mnt").glob("host?/*log"):
            shutil.copy(log, self.folder / f"{log.parent.name}-{log.name}")


def start_sync(laptop: str) -> subprocess.Popen[bytes]:
    Path(f"{laptop}.log").write_text("")
    variables = {"SERVER": f"https://{LAPTOPS[laptop]}:8444", "OWNCLOUD_TIMEOUT": "15", "LIMIT": "40"}
    return subprocess.Popen(["bash", "-c", 'try_sync "$0"', laptop], env=os.environ | variables)


def finish_sync(laptop: str, sync: subprocess.Popen[bytes], logs: Logs) -> int:
    code = sync.wait()
    logs.keep_sync(laptop)
    return code


def is_in_private_files(path: Path) -> bool:
    """A conflicted copy of that folder counts too."""
    return any(name.startswith(PRIVATE_FILES) for name in path.parts)


def is_in_private_folder(path: Path) -> bool:
    """Checks whether a move to another folder could open an entry."""
    if path.parts[0] != MOUNT.name:
        return is_in_private_files(path)
    return any(not folder.stat().st_mode & stat.S_IROTH for folder in path.parents if MOUNT in folder.parents)


def read_tree(top: Path) -> dict[str, str | None]:
    """Returns the entries by the paths that they have on the mount."""
    entries = {}
    for path in top.rglob("*"):
        if not path.name.startswith(PRIVATE_FILES):
            names = [name for name in path.relative_to(top).parts if not name.startswith(PRIVATE_FILES)]
            entries["/".join(names)] = path.read_text() if path.is_file() else None
    return entries


class Users:
    """Makes the changes, and remembers each content until somebody who has seen it overwrites or deletes it."""

    def __init__(self, seed: int) -> None:
        self._random = random.Random(seed)
        self._saves = 0
        self.expected: dict[str, str] = {}

        # These contents were saved below `Private files`. Nobody moves them out.
        self.secrets: set[str] = set()

    def save(self, path: Path) -> None:
        """Each content has its own size, by which it is found in the bin."""
        self._forget(path)
        self._saves += 1
        text = "x" * self._saves
        path.write_text(text)
        os.utime(path, (1_700_000_000 + self._saves,) * 2)
        self.expected[text] = path.name
        if is_in_private_files(path):
            self.secrets.add(text)
        print(f"save {len(text)} bytes as {path}")

    def create(self, folder: Path, name: str) -> None:
        """An open and a private file cannot have the same name."""
        self.save(folder / (f"{name}-private" if is_in_private_files(folder) else name))

    def create_private(self, laptop: Path) -> None:
        folders = sorted(path for path in laptop.rglob("*") if path.is_dir() and not is_in_private_files(path))
        folder = self._random.choice([laptop, *folders]) / PRIVATE_FILES
        if not folder.is_file():
            folder.mkdir(exist_ok=True)
            self.create(folder, "paper1")

    def change(self, top: Path, *, may_move_folders: bool) -> None:
        """An empty file stands for a folder that is gone, and is left alone."""
        files = sorted(path for path in top.rglob("[a-z]*") if path.is_file() and path.stat().st_size)
        folders = sorted(path for path in top.rglob("*") if path.is_dir())
        folder = self._random.choice([top, *folders])
        file = self._random.choice(files)
        kind = self._random.choice(["create", "create", "edit", "edit", "edit", "rename", "delete", "mkdir", "move"])
        if kind == "create":
            self.create(folder, self._random.choice(["paper1", "paper2", "scratch1", "scratch2"]))
        elif kind == "edit":
            self.save(file)
        elif kind == "rename":
            name = f"{file.name[:5]}-{self._random.randrange(10**6)}"
            target = file.with_name(name) if is_in_private_folder(file) else folder / name
            print(f"rename {file} to {file.rename(target)}")
        elif kind == "delete" and file.name.startswith("scrat"):
            self._forget(file)
            file.unlink()
            print(f"delete {file}")
        elif kind == "mkdir":
            name = f"{'private' if is_in_private_files(folder) else 'folder'}{self._random.randrange(3)}"
            if not (folder / name).exists() and not (folder / PRIVATE_FILES / name).exists():
                (folder / name).mkdir()
        elif kind == "move" and may_move_folders and folder != top and not is_in_private_folder(folder):
            name = f"moved{self._random.randrange(10**6)}"
            print(f"rename {folder} to {folder.rename(top / name)}")

    def delete_folder(self, laptop: Path) -> None:
        """Deletes a folder on the mount, while a laptop has a change in it to upload."""
        folders = sorted(path.relative_to(MOUNT) for path in MOUNT.rglob("*") if path.is_dir())
        common = [folder for folder in folders if (laptop / folder).is_dir()]
        if not common:
            return
        folder = self._random.choice(common)
        self.create(self._random.choice([laptop / folder, *sorted((laptop / folder).glob("*/"))]), "paper1")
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


def read_as_other_user() -> dict[str, Path]:
    """Returns the contents that the other user can read, with their paths."""
    found = {}
    for folder, _, names in os.walk(READER):
        for path in (Path(folder, name) for name in names):
            with contextlib.suppress(PermissionError, FileNotFoundError):
                found[path.read_text()] = path
    return found


def check_secrets(users: Users) -> None:
    """A leak ends the run at once, so it is no `Failure`, after which a wait would try again."""
    leaked = [f"{path} with {len(text)} bytes" for text, path in read_as_other_user().items() if text in users.secrets]
    if leaked:
        sys.exit(f"the other user reads what was saved below '{PRIVATE_FILES}': {leaked}")


def are_equal_after_sync(users: Users, logs: Logs) -> bool:
    codes = []
    for laptop in LAPTOPS:
        codes.append(finish_sync(laptop, start_sync(laptop), logs))
        check_secrets(users)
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


def run_rounds(seed: int, logs: Logs) -> None:
    print(f"seed {seed}")
    users = Users(seed)
    victims = random.Random(seed)
    for path in ["a/b", "c/d/e", "f/g"]:
        (MOUNT / path).mkdir(parents=True)
    for path in ["paper1", "a/paper2", "a/b/paper1", "a/b/scratch1"]:
        users.save(MOUNT / path)
    wait_until(lambda: are_equal_after_sync(users, logs), "the laptops have the first files")
    wait_until(lambda: read_as_other_user().keys() == users.expected.keys(), "the other user can read them")

    for number, kind in enumerate(FAULTS):
        # If two users move nested folders at once, the client deletes one of them instead of moving it.
        mover = TREES[(seed + number // 2) % len(TREES)]
        for top in TREES * CHANGES_PER_ROUND:
            users.change(top, may_move_folders=top == mover)
        users.create_private(TREES[2 - number % 2])
        users.delete_folder(TREES[1 + number % 2])
        syncs = {laptop: start_sync(laptop) for laptop in LAPTOPS}
        wait_until(lambda: "PROPFIND" in Path("una-1.log").read_text(), "a client has begun", pause=0.01)
        with fault(kind, Machine(f"host{victims.randint(1, 3)}")):
            users.save(MOUNT / f"during{number}")
            codes = [finish_sync(laptop, sync, logs) for laptop, sync in syncs.items()]
            print(f"round {number}, fault {kind}: the clients exit with {codes}")
        check_secrets(users)
        if number % 2 == 1:
            wait_until(lambda: are_equal_after_sync(users, logs), "all trees are equal")
            check_contents(users)


def main(seed: int) -> None:
    logs = Logs(seed)
    try:
        run_rounds(seed, logs)
    except BaseException:
        logs.keep_nodes()
        print(f"the logs are in artifacts/{logs.folder.name}")
        raise
    shutil.rmtree(logs.folder)


if __name__ == "__main__":
    main(int(sys.argv[1]))
