"""Reads pieces of files and measures what the nodes read from their disks. The first argument names a function."""

import fcntl
import itertools
import mmap
import os
import random
import re
import signal
import socket
import statistics
import subprocess
import sys
import threading
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from pathlib import Path

from XRootD import client

KIB, MIB = 1 << 10, 1 << 20
BLOCK = 256 * KIB
DATA = random.Random(1).randbytes(24 * MIB)
A, B, E = (os.environ[name] for name in "ABE")
AUTHZ = "?authz=" + os.environ["TOKEN"]
Node = dict[str, str]
Read = Callable[[int, int], bytes]


def run(*arguments: str) -> bytes:
    return subprocess.run(arguments, stdout=subprocess.PIPE, check=True).stdout


NODES: list[Node] = [
    dict(re.findall(r"(\w+)=(\S+)", line)) for line in run("eos", "status").decode().splitlines() if " pid=" in line
]


def bytes_read() -> int:
    return int.from_bytes(Path(os.environ["READ_COUNTER"]).read_bytes(), sys.byteorder)


def disable_scans() -> None:
    """The first scan of a new disk would add to the counted reads."""
    for key in "scaninterval", "scan_rain_interval", "scan_ns_interval":
        run("eos", "space", "config", "default", f"fs.{key}=0")


def cost_of(read: Read, at: int, count: int) -> int:
    before = bytes_read()
    assert read(at, count) == DATA[at : at + count], f"wrong bytes at {at}"
    return bytes_read() - before


def by_mount(path: str) -> Read:
    def read(at: int, count: int) -> bytes:
        with open(path, "rb", buffering=0) as file:
            os.posix_fadvise(file.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)
            return os.pread(file.fileno(), count, at)

    return read


def by_curl(*arguments: str) -> Read:
    return lambda at, count: run("curl", "-fsSL", "--noproxy", "*", "-r", f"{at}-{at + count - 1}", *arguments)


def protocols(node: Node, name: str, key: str) -> dict[str, Read]:
    path = f"/eos/dev/s3/costs/{name}"
    root = client.File()
    assert root.open(f"root://{node['root']}/{path}{AUTHZ}")[0].ok
    signed = ("--aws-sigv4", "aws:amz:us-east-1:s3", "-u", key, "-H", "x-amz-content-sha256:UNSIGNED-PAYLOAD")
    return {
        "http": by_curl(f"http://{node['http']}{path}{AUTHZ}"),
        "webdav": by_curl(f"http://{node['dav']}{path}{AUTHZ}"),
        "s3": by_curl(*signed, f"http://{node['s3']}/costs/{name}"),
        "root": lambda at, count: root.read(at, count)[1],
        "readv": lambda at, count: root.vector_read([(at, count)])[1].chunks[0].buffer,
        "mount": by_mount(f"mounted/{name}"),
    }


def vector_cost(name: str) -> float:
    """Returns the bytes read per byte of a vector read of 200 x 16 KiB, with its open."""
    chunks = [(at, 16 * KIB) for at in random.Random(2).sample(range(len(DATA) - 16 * KIB), 200)]
    before = bytes_read()
    with client.File() as file:
        assert file.open(f"root://{NODES[0]['root']}//eos/dev/s3/costs/{name}{AUTHZ}")[0].ok
        assert [chunk.buffer for chunk in file.vector_read(chunks)[1]] == [DATA[at : at + n] for at, n in chunks]
    return (bytes_read() - before) / (200 * 16 * KIB)


def table() -> None:
    """Reads 4 KiB at every node, so from local and remote copies, and again after the loss of a node."""
    disable_scans()
    # The size of a file, and the max bytes read per stripe: the packed file, a block, or a page and its checksums.
    sizes = {40 * KIB: 64 * KIB, MIB: BLOCK + 16 * KIB, 15 * MIB: 32 * KIB, 24 * MIB: 32 * KIB}
    # A layout, and the number of stripes from which a missing one is computed.
    layouts = {"replica": 1, "raid6": 4}
    key = ":".join(re.findall(r"AWS_\w*KEY\w*=(\S+)", run("eos", "s3", "key", "add").decode()))
    for layout in layouts:
        run("eos", "mkdir", f"/eos/dev/s3/costs/{layout}")
        run("eos", "attr", "set", f"default={layout}", f"/eos/dev/s3/costs/{layout}")
        for size in sizes:
            Path(f"mounted/{layout}/{size}").write_bytes(DATA[:size])

    chance = random.Random(1)
    failures = []
    for is_degraded in False, True:
        if is_degraded:
            os.kill(int(NODES.pop()["pid"]), signal.SIGKILL)
        for layout, size, node in itertools.product(layouts, sizes, NODES):
            limit = sizes[size] * (layouts[layout] if is_degraded else 1)
            for protocol, read in protocols(node, f"{layout}/{size}", key).items():
                # The median ignores a first read, which may have to find its stripe.
                offsets = [chance.randrange(size // 2, size * 3 // 4, 4 * KIB) for _ in range(5)]
                cost = statistics.median(cost_of(read, at, 4 * KIB) for at in offsets)
                row = f"{protocol} {layout} {size} {is_degraded=}: {cost / (4 * KIB):.1f} bytes per byte"
                print(row)
                if cost > limit:
                    failures.append(row)
        for layout in layouts:
            ratio = vector_cost(f"{layout}/{len(DATA)}")
            print(f"vector {layout} {is_degraded=}: {ratio:.1f} bytes per byte")
            assert 1 <= ratio < 20, f"a vector read of {layout} costs {ratio:.0f} times its bytes"
    assert not failures, "\n".join(failures)


def footers() -> None:
    disable_scans()
    size = 5 * MIB + 100_000
    costs = []
    for number in range(10):
        Path(f"mounted/{number}").write_bytes(DATA[:size])
        costs.append(cost_of(by_mount(f"mounted/{number}"), size - 64 * KIB, 64 * KIB))
    assert 640 * KIB <= 10 * statistics.median(costs) < 3 * MIB, costs


def start_relay(address: str, on_request: Callable[[], object]) -> str:
    """Forwards a port from 127.0.0.2, and calls back before each GET."""
    port = int(address.rpartition(":")[2])
    listener = socket.create_server(("127.0.0.2", port))

    def copy(source: socket.socket, target: socket.socket) -> None:
        with suppress(OSError), target:
            while piece := source.recv(MIB):
                if piece.startswith(b"GET "):
                    on_request()
                target.sendall(piece)

    def serve() -> None:
        while True:
            ends = listener.accept()[0], socket.create_connection(("127.0.0.1", port))
            for pair in ends, ends[::-1]:
                threading.Thread(target=copy, args=pair, daemon=True).start()

    threading.Thread(target=serve, daemon=True).start()
    return f"127.0.0.2:{port}"


def concurrent_readers() -> None:
    """Holds back all data requests until eight have arrived. Each reader starts when the last one is waiting."""
    arrived, released = threading.Semaphore(0), threading.Event()
    for node in NODES:
        start_relay(node["fst"], lambda: (arrived.release(), released.wait()))
    Path(f"{A}/f").write_bytes(DATA[: 10 * MIB])
    os.mkdir("relayed")
    relay = "http://" + start_relay(NODES[0]["http"], lambda: None)
    run("env", "EOSAUTHZ=" + os.environ["TOKEN"], "eos", "mount", "relayed", "--path", E, "--mgm", relay)

    def sample(at: int) -> bytes:
        os.close(os.open("relayed/f", os.O_RDONLY))
        with open("relayed/f", "rb", buffering=0) as file:
            return os.pread(file.fileno(), 5, at)

    with ThreadPoolExecutor(8) as pool:
        reads = {}
        try:
            for at in range(MIB, 9 * MIB, MIB):
                reads[at] = pool.submit(sample, at)
                assert arrived.acquire(timeout=20), f"reader {len(reads)} waits for the others"
        finally:
            released.set()
    assert all(read.result() == DATA[at : at + 5] for at, read in reads.items())
    run("eos", "umount", "relayed")


def cached_pages(path: str) -> int:
    return int(run("fincore", "--noheadings", "--output", "PAGES", path))


def own_writes() -> None:
    model = bytearray(DATA[: 8 * MIB + 5])
    Path(f"{B}/f").write_bytes(model)
    file = os.open(f"{A}/f", os.O_RDWR)
    assert os.read(file, len(DATA)) == model

    def check(step: str) -> None:
        assert os.fstat(file).st_size == len(model)
        os.pread(file, 1, 0)
        assert cached_pages(f"{A}/f") >= 8 * MIB // mmap.PAGESIZE, f"{step} has dropped the cache"
        assert os.pread(file, len(DATA), 0) == model, step

    for at in 7, 3 * MIB, len(model):
        before = os.fstat(file).st_mtime_ns
        fcntl.lockf(file, fcntl.LOCK_EX)
        model[at : at + 1] = b"x"
        os.pwrite(file, b"x", at)
        check("a write")
        os.fsync(file)
        fcntl.lockf(file, fcntl.LOCK_UN)
        check("a commit")
        assert Path(f"{B}/f").read_bytes() == model
        assert before < os.stat(f"{A}/f").st_mtime_ns == os.stat(f"{B}/f").st_mtime_ns
    with open(f"{A}/f", "ab") as log:
        model += b"appended"
        log.write(b"appended")
    check("an append")

    # An open file still shows what others write, whether or not an own write follows.
    for at, writes_too in (MIB, False), (2 * MIB, True):
        with open(f"{B}/f", "r+b") as other:
            os.pwrite(other.fileno(), b"other", at)
        if writes_too:
            os.pwrite(file, b"y", 0)
        deadline = time.monotonic() + 30
        while os.pread(file, 5, at) != b"other":
            assert time.monotonic() < deadline, "the change of another mount stays invisible"
            time.sleep(0.1)


def snapshot_reader() -> None:
    Path(f"{B}/f").write_bytes(DATA[: 4 * MIB])
    run("eos", "snapshot", "create", "/eos/dev", "one")
    file = os.open(f"{A}/.snap/one/f", os.O_RDONLY)
    assert os.pread(file, 5, MIB) == DATA[MIB : MIB + 5]
    curl = ("curl", "-s", "--noproxy", "*", "-o", os.devnull, "-w")
    token = run("eos", "token", "--path", f"{E}/.snap/", "--tree", "--expires", "1h").decode().strip()
    location = run(*curl, "%{redirect_url}", f"http://{NODES[0]['http']}{E}/.snap/one/f?authz={token}").decode()
    assert run(*curl, "%{http_code}", location) == b"200"
    with open(f"{B}/f", "r+b") as live:
        os.pwrite(live.fileno(), b"newer", 3 * MIB)
    assert os.pread(file, 5, 3 * MIB) == DATA[3 * MIB : 3 * MIB + 5]
    late = run("curl", "-s", "--noproxy", "*", "-r", f"{3 * MIB}-{3 * MIB + 4}", location)
    assert late == DATA[3 * MIB : 3 * MIB + 5] or b"was changed" in late, late
    os.unlink(f"{B}/f")
    assert os.pread(file, len(DATA), 0) == DATA[: 4 * MIB]


globals()[sys.argv[1]]()
