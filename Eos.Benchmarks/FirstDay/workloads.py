"""The programs of `./eos bench workloads`.

workloads.py create NAME FOLDER  writes the data of a workload into a new local folder.
workloads.py run NAME FOLDER     runs it on each folder or S3 prefix that a line of standard input names, compares the
                                 result with that for FOLDER, and prints the seconds.

Each workload imports its own libraries, because importing all of them takes seconds.
"""

import json
import os
import sqlite3
import subprocess
import sys
import time
from collections.abc import Callable
from contextlib import closing
from dataclasses import dataclass
from functools import cache, partial
from pathlib import Path
from typing import Any

import numpy as np

KIB, MIB = 1 << 10, 1 << 20


@dataclass
class Timed:
    """A result with its duration. A workload returns this if its program measures the time itself."""

    result: Any
    seconds: float


def random_columns(rows: int, seed: int) -> dict[str, np.ndarray]:
    generator = np.random.default_rng(seed)
    return {f"c{n}": generator.random(rows) for n in range(16)}


@cache
def arrow_s3() -> Any:
    from pyarrow.fs import S3FileSystem

    return S3FileSystem(endpoint_override=os.environ["AWS_ENDPOINT_URL"], region=os.environ["AWS_REGION"])


def create_parquet(folder: str) -> None:
    import pyarrow as pa
    import pyarrow.parquet as pq

    for n in range(8):
        table = pa.table(random_columns(65536, n))
        pq.write_table(table, f"{folder}/{n}.parquet", row_group_size=16384, use_dictionary=False)


def read_parquet(location: str) -> list[np.ndarray]:
    import pyarrow.parquet as pq

    filesystem = arrow_s3() if location.startswith("s3://") else None
    table = pq.read_table(location.removeprefix("s3://"), columns=["c3", "c11"], filesystem=filesystem)
    return [column.to_numpy() for column in table.columns]


def create_zarr(folder: str) -> None:
    import zarr

    values = np.random.default_rng(1).random((2048, 2048))
    zarr.create_array(folder, data=values, chunks=(64, 128), shards=(1024, 1024))


def read_zarr(location: str) -> list[Any]:
    import zarr

    array = zarr.open_array(location, mode="r")
    chunks = [divmod(int(n), 16) for n in np.random.default_rng(2).choice(512, 64, replace=False)]
    return [array[64 * row : 64 * (row + 1), 128 * column : 128 * (column + 1)] for row, column in chunks]


def create_root(folder: str) -> None:
    import uproot

    with uproot.recreate(f"{folder}/events.root", compression=None) as file:
        tree = file.mktree("events", dict.fromkeys(random_columns(0, 0), "float64"))
        for basket in range(64):
            tree.extend(random_columns(8192, basket))


def read_root(location: str) -> np.ndarray:
    import uproot

    with uproot.open(f"{location}/events.root") as file:
        return file["events"]["c7"].array(library="np")


def create_bytes(size: int, folder: str) -> None:
    Path(folder, "data").write_bytes(np.random.default_rng(1).bytes(size))


def sum_of(piece: bytes) -> int:
    """Returns a checksum that costs little beside the read, and spares the memory for keeping the piece."""
    return int(np.frombuffer(piece, np.uint64).sum())


def read_sequential(location: str) -> list[int]:
    if location.startswith("s3://"):
        with arrow_s3().open_input_stream(f"{location.removeprefix('s3://')}/data") as stream:
            return [sum_of(piece) for piece in iter(partial(stream.read, 16 * MIB), b"")]
    with open(f"{location}/data", "rb") as file:
        return [sum_of(piece) for piece in iter(partial(file.read, 16 * MIB), b"")]


def read_streams(location: str) -> list[int]:
    size = 256 * KIB
    offsets = [start + position for position in range(0, 8 * MIB, size) for start in (0, 32 * MIB)]
    with open(f"{location}/data", "rb") as file:
        return [sum_of(os.pread(file.fileno(), size, offset)) for offset in offsets]


def run_fio(folder: str, *options: str) -> dict[str, Any]:
    """Runs fio, which writes an offset and a checksum into each block and verifies them when it reads."""
    job = ["--name=job", f"--filename={folder}/data", "--size=64m", "--bs=4k", "--group_reporting"]
    checks = ["--verify=crc32c", "--verify_state_save=0"]
    output = subprocess.check_output(["fio", "--output-format=json", *job, *checks, *options], text=True)
    return json.loads(output[output.index("{") :])["jobs"][0]


def create_fio(folder: str) -> None:
    run_fio(folder, "--rw=write")


def read_fio(location: str) -> Timed:
    reads = run_fio(location, "--readonly", "--rw=randread", "--numjobs=4", "--number_ios=250")["read"]
    return Timed(reads["io_bytes"], reads["runtime"] / 1000)


def create_sqlite(folder: str) -> None:
    generator = np.random.default_rng(1)
    with closing(sqlite3.connect(f"{folder}/data.db")) as database, database:
        database.execute("CREATE TABLE items (id INTEGER PRIMARY KEY, value BLOB)")
        database.executemany("INSERT INTO items VALUES (?, ?)", ((n, generator.bytes(300)) for n in range(100_000)))


def read_sqlite(location: str) -> list[Any]:
    keys = np.random.default_rng(2).integers(100_000, size=300).tolist()
    with closing(sqlite3.connect(f"{location}/data.db")) as database:
        return [database.execute("SELECT value FROM items WHERE id = ?", (key,)).fetchall() for key in keys]


WORKLOADS: dict[str, tuple[Callable[[str], None], Callable[[str], Any]]] = {
    "parquet": (create_parquet, read_parquet),
    "zarr": (create_zarr, read_zarr),
    "root": (create_root, read_root),
    "sequential": (partial(create_bytes, 128 * MIB), read_sequential),
    "fio": (create_fio, read_fio),
    "sqlite": (create_sqlite, read_sqlite),
    "streams": (partial(create_bytes, 64 * MIB), read_streams),
}


def measure(run: Callable[[str], Any], location: str) -> Timed:
    start = time.perf_counter()
    result = run(location)
    return result if isinstance(result, Timed) else Timed(result, time.perf_counter() - start)


def main(action: str, name: str, folder: str) -> None:
    create, run = WORKLOADS[name]
    if action == "create":
        os.makedirs(folder)
        create(folder)
        return

    expected = measure(run, folder)
    for line in sys.stdin:
        actual = measure(run, line.rstrip("\n"))
        np.testing.assert_equal(actual.result, expected.result)
        print(actual.seconds, flush=True)


if __name__ == "__main__":
    main(*sys.argv[1:])
