"""The programs of `./eos bench workloads` that write.

writers.py NAME SCRATCH  runs a workload on each new folder, S3 prefix or root:// prefix that a line of standard input
                         names, and prints the seconds. SCRATCH is a new local folder.

Preparing the data and reading it back are not timed.
"""

import os
import random
import re
import subprocess
import sys
import time
from collections.abc import Callable
from functools import partial
from pathlib import Path
from typing import Any

KIB, MIB = 1 << 10, 1 << 20


def random_bytes(size: int, seed: int = 0) -> bytes:
    return random.Random(seed).randbytes(size)


def seconds_of(work: Callable[[], object]) -> float:
    start = time.perf_counter()
    work()
    return time.perf_counter() - start


def run(*command: str) -> str:
    return subprocess.check_output(command, stdin=subprocess.DEVNULL, text=True)


def s3() -> Any:
    import s3fs

    return s3fs.S3FileSystem(use_listings_cache=False)


def upload_parts(location: str) -> float:
    """Uploads with the part size and the concurrency of the AWS CLI."""
    data = random_bytes(64 * MIB)
    seconds = seconds_of(lambda: s3().pipe_file(location, data, chunksize=8 * MIB, max_concurrency=10))
    assert s3().info(location)["ETag"].strip('"').endswith("-8") and s3().cat_file(location) == data
    return seconds


def write_job_output(location: str) -> float:
    """Writes as ROOT does: without a declared size, in order, and the header last."""
    from XRootD import client

    data, header, flags = random_bytes(32 * MIB), b"root" * 25, client.flags.OpenFlags
    url = location + os.environ.get("ROOT_QUERY", "")

    def check(response: tuple[Any, Any]) -> Any:
        assert response[0].ok, response[0].message
        return response[1]

    def write() -> None:
        file = client.File()
        check(file.open(url, flags.DELETE | flags.UPDATE, 0o644))
        for offset in range(0, len(data), MIB):
            check(file.write(data[offset : offset + MIB], offset))
        check(file.write(header, 0))
        check(file.sync())
        check(file.close())

    seconds = seconds_of(write)
    with client.File() as stored:
        check(stored.open(url))
        assert check(stored.read()) == header + data[len(header) :]
    return seconds


def write_synced(location: str, size: int, mode: str, pieces: dict[int, bytes]) -> float:
    """Writes pieces at their offsets in an existing file of the given size, and syncs after each."""
    expected = bytearray(random_bytes(size))
    Path(location).write_bytes(expected)

    def write() -> None:
        with open(location, mode, buffering=0) as file:
            for offset, piece in pieces.items():
                os.pwrite(file.fileno(), piece, offset)
                os.fsync(file.fileno())

    seconds = seconds_of(write)
    for offset, piece in pieces.items():
        expected[offset : offset + len(piece)] = piece
    assert Path(location).read_bytes() == expected
    return seconds


def append(location: str) -> float:
    offsets = range(2 * MIB, 10 * MIB, 256 * KIB)
    return write_synced(location, 2 * MIB, "ab", {offset: random_bytes(256 * KIB, offset) for offset in offsets})


def write_pages(location: str) -> float:
    offsets = random.Random(1).sample(range(0, 8 * MIB, 4 * KIB), 50)
    return write_synced(location, 8 * MIB, "r+b", {offset: random_bytes(4 * KIB, offset + 1) for offset in offsets})


def write_polars(location: str) -> float:
    import polars as pl

    frames = {f"{location}/{n}.parquet": pl.DataFrame({"value": range(n, n + 1000)}) for n in range(30)}
    seconds = seconds_of(lambda: [frame.write_parquet(url) for url, frame in frames.items()])
    assert all(pl.read_parquet(s3().cat_file(url)).equals(frame) for url, frame in frames.items())
    return seconds


def write_zarr(location: str, verifies: bool = True) -> float:
    """Writes 100 chunks of 8 KiB. The last axis has one chunk, so each is in a folder of its own."""
    import numpy as np
    import zarr

    values = np.random.default_rng(1).random((80, 80, 16))
    seconds = seconds_of(lambda: zarr.create_array(location, data=values, chunks=(8, 8, 16)))
    if verifies:
        np.testing.assert_equal(zarr.open_array(location, mode="r")[:], values)
    return seconds


def delete_zarr(location: str) -> float:
    write_zarr(location, verifies=False)
    seconds = seconds_of(lambda: s3().rm(s3().find(location)))
    assert not s3().find(location)
    return seconds


def copy_tree(location: str, verifies: bool = True) -> float:
    for n in range(100):
        file = Path(f"tree/{n // 25}/{n}")
        file.parent.mkdir(parents=True, exist_ok=True)
        file.write_bytes(random_bytes(4 * KIB, n))
    seconds = seconds_of(lambda: run("cp", "-r", "tree", location))
    if verifies:
        run("diff", "-r", "tree", location)
    return seconds


def remove_tree(location: str) -> float:
    copy_tree(location, verifies=False)
    seconds = seconds_of(lambda: run("rm", "-rf", location))
    assert not os.path.exists(location)
    return seconds


def postgres(program: str, *arguments: str) -> str:
    """Runs a program as nobody in a user namespace, where the owner of a mount's files also appears as nobody."""
    debian = sorted(Path("/usr/lib/postgresql").glob("*/bin/initdb"))
    return run("unshare", "--map-user=65534", str(debian[-1].with_name(program)) if debian else program, *arguments)


def run_pgbench(location: str) -> float:
    """Runs 100 transactions. All rounds use one database, whose tables and log are in the first round's folder."""
    os.environ.update(PGDATA=os.path.abspath("db"), PGHOST=os.getcwd(), PGDATABASE="postgres", PGUSER="bench")
    sql = partial(postgres, "psql", "-XAtc")
    is_first = not os.path.exists("db")
    if is_first:
        os.makedirs(f"{location}/tables")
        postgres("initdb", "--username=bench", "--auth=trust", "--no-sync", "--no-locale")
        run("cp", "-r", "db/pg_wal", location)
        run("rm", "-r", "db/pg_wal")
        os.symlink(f"{location}/pg_wal", "db/pg_wal")

    try:
        postgres("pg_ctl", "start", "--log=log", f"--options=-h '' -k '{os.getcwd()}'")
        if is_first:
            sql(f"CREATE TABLESPACE bench LOCATION '{location}/tables'")
            postgres("pgbench", "--initialize", "--quiet", "--tablespace=bench", "--index-tablespace=bench")
        report = postgres("pgbench", "--no-vacuum", "--client=2", "--transactions=50")
        balance = sql("SELECT sum(abalance) FROM pgbench_accounts")
        assert "processed: 100/100" in report and balance == sql("SELECT sum(delta) FROM pgbench_history")
    finally:
        postgres("pg_ctl", "stop")
    return 100 / float(re.findall(r"tps = ([\d.]+)", report)[-1])


WORKLOADS: dict[str, Callable[[str], float]] = {
    "multipart": upload_parts,
    "job-output": write_job_output,
    "append": append,
    "synced": write_pages,
    "polars": write_polars,
    "zarr-write": write_zarr,
    "zarr-delete": delete_zarr,
    "cp": copy_tree,
    "rm": remove_tree,
    "pgbench": run_pgbench,
}


def main(name: str, scratch: str) -> None:
    for variable in [key for key in os.environ if key.startswith("PG")]:
        del os.environ[variable]  # The caller's settings could lead pgbench to another database.
    os.makedirs(scratch)
    os.chdir(scratch)
    for line in sys.stdin:
        print(WORKLOADS[name](line.rstrip("\n")), flush=True)


if __name__ == "__main__":
    main(*sys.argv[1:])
