"""The workloads of one row of the death table, with new folders and with files that lie on the victim."""

import itertools
import random
from collections.abc import Callable, Iterator

from clients import BUCKETS, S3, Agent, Client, WebDav
from instance import HOME, Instance
from root_writers import Endpoint, RootReads, RootUpdates, RootUploads
from system import Failure
from workload import Workload
from writers import (
    LARGE,
    MEDIUM,
    SMALL,
    CommandDownloads,
    CommandUploads,
    Copies,
    Mirroring,
    MultipartUploads,
    NewFiles,
    Reads,
    StoredFile,
    Updates,
)

MAX_PLACEMENT_ROUNDS = 10


class Load:
    def __init__(self, instance: Instance, row: int, victim: str, layouts: list[str]) -> None:
        self.instance = instance
        self.layouts = layouts
        self._name = f"row{row}"
        self._victim = victim
        self._survivors = [machine.name for machine in instance.machines if machine.name != victim]
        self._next_survivor = itertools.cycle(self._survivors)
        self._numbers = itertools.count()
        self._webdav = instance.webdav(victim)
        self._unused: dict[str, tuple[list[StoredFile], list[StoredFile]]] = {}
        self._read_files: dict[str, list[StoredFile]] = {}
        self.root = Endpoint(self._survivors[row % 2], instance.token, victim)
        self.top = self.make_tree(self._name)

    def survivor(self) -> str:
        return next(self._next_survivor)

    def mount(self) -> Agent:
        return Agent(self.instance.mount_agent())

    def dotnet(self) -> Agent:
        return Agent(self.instance.dotnet_agent())

    def make_tree(self, name: str) -> str:
        """Creates a folder in the home with a subfolder for each layout."""
        top = f"{HOME}/{name}"
        for path in top, *(f"{top}/{layout}" for layout in self.layouts):
            self._webdav.make_folder(path)
        self.instance.set_layouts({f"{top}/{layout}": layout for layout in self.layouts})
        return top

    def command_tree(self) -> str:
        return self.make_tree(f"{self._name}-{next(self._numbers)}")

    def folder(self, layout: str) -> str:
        """Each workload has its own folder, so the victim serves some of the folders."""
        path = f"{self.top}/{layout}/{next(self._numbers)}"
        self._webdav.make_folder(path)
        return path

    def prefix(self, layout: str) -> str:
        return f"{BUCKETS}/{layout}/{self._name}-{next(self._numbers)}"

    def files_to_update(self, layout: str) -> list[StoredFile]:
        def store(host: str) -> StoredFile:
            file = StoredFile(f"{self.folder(layout)}/{next(self._numbers)}", random.randbytes(MEDIUM))
            self.instance.webdav(host).create(file.path, file.data)
            return file

        return self._place(layout, store)

    def files_to_read(self, layout: str) -> list[StoredFile]:
        if layout not in self._read_files:
            self._read_files[layout] = self.files_to_update(layout)
        return self._read_files[layout]

    def objects_to_read(self, layout: str) -> list[StoredFile]:
        def store(host: str) -> StoredFile:
            file = StoredFile(f"{self.prefix(layout)}/object", random.randbytes(MEDIUM))
            self.instance.s3(host).create(file.path, file.data)
            return file

        bucket = f"{BUCKETS}/{layout}"
        if bucket not in self._read_files:
            self._read_files[bucket] = self._place(bucket, store)
        return self._read_files[bucket]

    def _place(self, pool: str, store: Callable[[str], StoredFile]) -> list[StoredFile]:
        """Stores files until the victim is the head of one, and has a further replica or stripe of another."""
        as_head, as_other = self._unused.setdefault(pool, ([], []))
        for _ in range(MAX_PLACEMENT_ROUNDS):
            if as_head and as_other:
                return [as_head.pop(), as_other.pop()]
            stored = [store(host) for host in [self._victim, *self._survivors] * 4]
            for file, hosts in zip(stored, self.instance.locate([file.path for file in stored]), strict=True):
                if self._victim in hosts:
                    (as_head if hosts[0] == self._victim else as_other).append(file)
        raise Failure(f"{self._victim} is the head of all its new files in {pool}, or of none")


Labeled = Iterator[tuple[str, Workload]]
Kind = Callable[[Load], Labeled]


def in_each_layout(create: Callable[[Load, str], Workload]) -> Kind:
    return lambda load: ((layout, create(load, layout)) for layout in load.layouts)


def on_each_file(
    files: Callable[[Load, str], list[StoredFile]], create: Callable[[Load, StoredFile], Workload]
) -> Kind:
    return lambda load: (
        (f"{layout}, {place}", create(load, file))
        for layout in load.layouts
        for place, file in zip(("head", "not head"), files(load, layout), strict=True)
    )


def in_all_layouts(create: Callable[[Load], Workload]) -> Kind:
    return lambda load: iter([("all layouts", create(load))])


def new_files(connect: Callable[[Load], Client], folder: Callable[[Load, str], str], size: int, pause: float) -> Kind:
    return in_each_layout(lambda load, layout: NewFiles(connect(load).create, folder(load, layout), size, pause))


def command(*arguments: str) -> Kind:
    return in_all_layouts(lambda load: CommandUploads(list(arguments), load.command_tree(), load.layouts))


def reads(connect: Callable[[Load], Client], files: Callable[[Load, str], list[StoredFile]]) -> Kind:
    return on_each_file(files, lambda load, file: Reads(connect(load), file))


def updates(connect: Callable[[Load], Agent], *, appends: bool) -> Kind:
    return on_each_file(Load.files_to_update, lambda load, file: Updates(connect(load), file, appends=appends))


def s3(load: Load) -> S3:
    return load.instance.s3(load.survivor())


def webdav(load: Load) -> WebDav:
    return load.instance.webdav(load.survivor())


def download(load: Load) -> Workload:
    return CommandDownloads([file for layout in load.layouts for file in load.files_to_read(layout)])


def mirror(load: Load, layout: str) -> Workload:
    return Mirroring(webdav(load), load.instance.mirror(), load.folder(layout))


KINDS: dict[str, Kind] = {
    "mount-append": updates(Load.mount, appends=True),
    "mount-overwrite": updates(Load.mount, appends=False),
    "mount-create": new_files(Load.mount, Load.folder, MEDIUM, pause=2),
    "mount-read": reads(Load.mount, Load.files_to_read),
    "cp-upload": command("cp", "-r", "--jobs", "3", "--rate", "0.2"),
    "cp-download": in_all_layouts(download),
    "sync": command("sync", "--bwlimit", "200"),
    "dotnet-upload": new_files(Load.dotnet, Load.folder, MEDIUM, pause=2),
    "dotnet-update": updates(Load.dotnet, appends=False),
    "dotnet-read": reads(Load.dotnet, Load.files_to_read),
    "mirror": in_each_layout(mirror),
    "s3-put-small": new_files(s3, Load.prefix, SMALL, pause=2),
    "s3-put-large": new_files(s3, Load.prefix, LARGE, pause=6),
    "s3-get": reads(s3, Load.objects_to_read),
    "s3-copy": on_each_file(Load.objects_to_read, lambda load, file: Copies(s3(load), file)),
    "s3-multipart": in_each_layout(lambda load, layout: MultipartUploads(s3(load), load.prefix(layout))),
    "webdav-put-small": new_files(webdav, Load.folder, SMALL, pause=2),
    "webdav-put-large": new_files(webdav, Load.folder, LARGE, pause=6),
    "webdav-get": reads(webdav, Load.files_to_read),
    "root-upload": in_each_layout(lambda load, layout: RootUploads(load.root, load.folder(layout))),
    "root-update": on_each_file(Load.files_to_update, lambda load, file: RootUpdates(load.root, file)),
    "root-read": on_each_file(Load.files_to_read, lambda load, file: RootReads(load.root, file)),
}


def create_workloads(load: Load, kinds: list[str]) -> list[Workload]:
    workloads = []
    for kind in kinds:
        for label, workload in KINDS[kind](load):
            workload.kind = kind
            workload.label = f"{kind} ({label})"
            workloads.append(workload)
    return workloads
