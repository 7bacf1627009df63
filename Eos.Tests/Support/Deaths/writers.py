"""The kinds of writers and readers that must go on through the death of any one machine."""

import itertools
import random
import shutil
from collections.abc import Callable
from dataclasses import dataclass

from clients import S3, Agent, Client, WebDav
from instance import LAPTOP, as_user
from system import Failure, run, wait_until
from workload import Workload, digest

SMALL = 10_000
MEDIUM = 200_000
# Up to 1 MiB, S3 and WebDAV send the data to the gateway with the request.
LARGE = 1_100_000
MIN_PART = 5 << 20

# A mount starts a series of updates if a sync follows the last one at once.
SYNCS_PER_STEP = 3


@dataclass(frozen=True)
class StoredFile:
    path: str
    data: bytes


class NewFiles(Workload):
    """Fills a folder with files, and checks that the folder has no others."""

    def __init__(self, create: Callable[[str, bytes], None], folder: str, size: int, pause: float) -> None:
        super().__init__(pause)
        self._create = create
        self._folder = folder
        self._size = size

    def step(self) -> None:
        path, data = f"{self._folder}/{self.steps}", random.randbytes(self._size)
        with self.timed("create"):
            self._create(path, data)
        self.acknowledged[path] = digest(data)

    def verify(self, readers: list[WebDav]) -> None:
        super().verify(readers)
        if different := readers[0].list_paths(self._folder) ^ self.acknowledged.keys():
            raise Failure(f"the listing is wrong about {sorted(different)}")


class Reads(Workload):
    def __init__(self, client: Client, file: StoredFile) -> None:
        super().__init__(pause=2)
        self._client = client
        self._file = file

    def step(self) -> None:
        with self.timed("read"):
            found = self._client.read(self._file.path)
        self.compare(self._file.path, found, digest(self._file.data))


class Updates(Workload):
    """Keeps a file open, and syncs appends or overwrites."""

    def __init__(self, agent: Agent, file: StoredFile, *, appends: bool) -> None:
        super().__init__(pause=2)
        self._agent = agent
        self._path = file.path
        self._contents = bytearray(file.data)
        self._appends = appends

    def step(self) -> None:
        for _ in range(SYNCS_PER_STEP):
            data = random.randbytes(random.randint(1, SMALL))
            # Overwrites overlap often, so one that is stored late destroys a newer one.
            offset = len(self._contents) if self._appends else random.randrange(10 * SMALL)
            with self.timed("sync"):
                if self._appends:
                    self._agent.append(self._path, data)
                else:
                    self._agent.update(self._path, offset, data)
            self._contents[offset : offset + len(data)] = data

    def finish(self) -> None:
        with self.timed("close"):
            self._agent.close(self._path)

    def verify(self, readers: list[WebDav]) -> None:
        """Each node prefers its own replica."""
        for reader in readers:
            self.compare(self._path, reader.read(self._path), digest(bytes(self._contents)))


class Copies(Workload):
    def __init__(self, s3: S3, source: StoredFile) -> None:
        super().__init__(pause=4)
        self._s3 = s3
        self._source = source

    def step(self) -> None:
        path = f"{self._source.path}-copy{self.steps}"
        with self.timed("copy"):
            self._s3.copy(self._source.path, path)
        self.acknowledged[path] = digest(self._source.data)


class MultipartUploads(Workload):
    """A step begins by completing the upload of the last step, so that a death meets the completion."""

    def __init__(self, s3: S3, folder: str) -> None:
        super().__init__(pause=3600)
        self._s3 = s3
        self._folder = folder
        self._open: tuple[str, str, list[str], str] | None = None

    def step(self) -> None:
        self.finish()
        path, parts = f"{self._folder}/{self.steps}", [random.randbytes(MIN_PART), random.randbytes(MEDIUM)]
        with self.timed("begin"):
            upload = self._s3.begin_upload(path)
        elements = []
        for number, data in enumerate(parts, 1):
            with self.timed(f"part {number}"):
                elements.append(self._s3.upload_part(path, upload, number, data))
        self._open = path, upload, elements, digest(b"".join(parts))

    def finish(self) -> None:
        if self._open:
            path, upload, elements, contents = self._open
            with self.timed("complete"):
                self._s3.complete_upload(path, upload, elements)
            self.acknowledged[path] = contents


class CommandUploads(Workload):
    """Runs `eos cp` or `eos sync` with a new file for each folder. The rate limit makes a death meet the transfers."""

    def __init__(self, command: list[str], top: str, folders: list[str]) -> None:
        super().__init__(pause=0.2)
        self._command = command
        self._top = top
        self._folders = folders

    def step(self) -> None:
        local = LAPTOP / "uploads" / self._top.lstrip("/")
        files = {f"{folder}/{self.steps}": random.randbytes(MEDIUM) for folder in self._folders}
        for name, data in files.items():
            (local / name).parent.mkdir(parents=True, exist_ok=True)
            (local / name).write_bytes(data)
        with self.timed("command"):
            run(*as_user("eos", *self._command, f"{local}/", f"{self._top}/"), timeout=None)
        self.acknowledged |= {f"{self._top}/{name}": digest(data) for name, data in files.items()}
        shutil.rmtree(local)


class CommandDownloads(Workload):
    def __init__(self, files: list[StoredFile]) -> None:
        super().__init__(pause=0.2)
        self._files = files

    def step(self) -> None:
        local = LAPTOP / "downloads"
        shutil.rmtree(local, ignore_errors=True)
        local.mkdir()
        paths = [file.path for file in self._files]
        with self.timed("command"):
            run(*as_user("eos", "cp", "--rate", 0.4, *paths, f"{local}/"), timeout=None)
        for file in self._files:
            self.compare(file.path, (local / file.path.rsplit("/")[-1]).read_bytes(), digest(file.data))


class Mirroring(Workload):
    """Measures how long a new file takes to reach the mirror. Large files take another way than small ones."""

    def __init__(self, source: WebDav, mirror: WebDav, folder: str) -> None:
        super().__init__(pause=3)
        self._source = source
        self._mirror = mirror
        self._folder = folder
        self._sizes = itertools.cycle([SMALL, LARGE])

    def step(self) -> None:
        path, data = f"{self._folder}/{self.steps}", random.randbytes(next(self._sizes))
        with self.timed("store and mirror"):
            self._source.create(path, data)
            wait_until(lambda: self._mirror.read(path), f"the mirror has {path}", seconds=3600, pause=0.25)
        self.compare(f"the mirror's {path}", self._mirror.read(path), digest(data))
        self.acknowledged[path] = digest(data)
