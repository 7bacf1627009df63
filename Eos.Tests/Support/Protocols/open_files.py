"""Programs on two mounts keep files open and locked across random steps, while the mounts are suspended at random.

    open_files.py SEED

Each program has its own thread, so a suspension can begin in the middle of any call. The seed fixes the steps and
the suspensions, but not how the threads interleave. Every write is a unique record, which the model traces.
"""

import collections
import concurrent.futures
import contextlib
import dataclasses
import errno
import fcntl
import http.client
import itertools
import math
import os
import random
import signal
import stat
import subprocess
import sys
import tempfile
import threading
import time
from pathlib import Path

from interfaces import BUCKETS, OWNER, S3, Http, Node, Refused

TOP = f"{BUCKETS}/open"
FILES_OF_EACH_KIND = 4
RECORD_SIZE = 48  # Some records cross a page boundary.
BLANK = b"." * (RECORD_SIZE - 1) + b"\n"
SLOTS = 100  # Each program overwrites each of its slots at most once.

# The times are in seconds. A mount is given up after 30 s, so a call that waits for the long suspension is too slow.
MAX_WAIT, LONG_SUSPENSION, MAX_SHORT_SUSPENSION, SHORT_PHASE = 44, 50, 2.5, 12

STEPS = {"write": 8, "read": 3, "sync": 2, "close": 1.5, "lock": 3}
now = time.monotonic


class Fault(Exception):
    pass


def require(holds, text):
    if not holds:
        raise Fault(text)


class Mount:
    """A mount with its own process group, log and spool."""

    def __init__(self, folder, name):
        self.name, self.root = name, Path(folder, name)
        self.spool, self.log = Path(folder, f"{name}.spool"), Path(folder, f"{name}.log")
        self.suspensions = []
        self.long_suspension = [math.inf, math.inf]
        self.root.mkdir()
        self.spool.mkdir()
        command = ["eos", "mount", self.root, "--path", TOP, "--spool", self.spool, "--foreground"]
        with self.log.open("w") as log:
            self.process = subprocess.Popen(command, stdout=log, stderr=log, start_new_session=True)

    def await_start(self):
        deadline = now() + 120
        while not self.root.is_mount():
            require(now() < deadline and self.process.poll() is None, f"no mount: {self.log.read_text()}")
            time.sleep(0.1)

    def stop(self):
        os.killpg(self.process.pid, signal.SIGKILL)
        self.process.wait()
        subprocess.run(["fusermount3", "-uz", self.root], check=False)

    def suspend(self, seconds):
        span = [now(), math.inf]
        self.suspensions.append(span)
        if seconds == LONG_SUSPENSION:
            self.long_suspension = span
        os.killpg(self.process.pid, signal.SIGSTOP)
        time.sleep(seconds)
        os.killpg(self.process.pid, signal.SIGCONT)
        span[1] = now()

    def time_awake(self, since):
        end = now()
        return end - since - sum(max(0, min(end, last) - max(since, first)) for first, last in self.suspensions)

    def was_given_up(self, since):
        """Whether others may have taken what the mount has held since then. It needs a moment to notice that."""
        first, last = self.long_suspension
        return first < now() and since < last + 1

    def kept_bytes(self):
        """Returns the contents of the files in the spool, which must be private and named in the log."""
        files = [path for path in self.spool.rglob("*") if path.is_file()]
        for path in files:
            require(stat.S_IMODE(path.stat().st_mode) == 0o600, f"{path} does not have mode 600")
            require(str(path) in self.log.read_text(), f"the log does not name {path}")
        return b"".join(path.read_bytes() for path in files)


@dataclasses.dataclass
class Record:
    """One write. It is "sent", then "accepted", and finally "synced" or, after an error, "reported"."""

    data: bytes
    mount: Mount
    offset: int | None  # None for an append
    sent_at: float
    state: str = "sent"


@dataclasses.dataclass
class Tenure:
    """The time for which a program is known to have held the lock."""

    first: float
    last: float
    holder: str


class File:
    """What one file should contain. Only "shared" and "locked" files have a writer on each mount."""

    def __init__(self, kind, number):
        self.kind, self.name, self.records, self.tenures = kind, f"{kind}{number}", [], []
        self.uses_flock = number % 2 == 0
        self.has_latecomers = number < FILES_OF_EACH_KIND / 2

    @contextlib.contextmanager
    def expecting_all_writes(self):
        """The contents that the caller adds to the list must have all earlier writes that a mount can deliver."""
        earlier, read = [(one, one.state) for one in list(self.records) if one.state in ("accepted", "synced")], []
        yield read
        for record, state in earlier:
            is_due = state == "synced" or not record.mount.was_given_up(record.sent_at)
            require(not is_due or not read or record.data in read[0], f"{record.data} is {state}, but is not read")

    def check_contents(self, data, kept):
        offsets = range(0, len(data), RECORD_SIZE)
        found = [(data[at : at + RECORD_SIZE], at) for at in offsets if data[at : at + RECORD_SIZE] != BLANK]
        stored = dict(found)
        require(len(stored) == len(found), f"{self.name} has a record twice")
        unknown = stored.keys() - {record.data for record in self.records}
        require(not unknown, f"{self.name} has bytes that nobody wrote: {unknown}")

        last_append = collections.defaultdict(lambda: (2 * SLOTS - 1) * RECORD_SIZE)
        for record in self.records:
            at = stored.get(record.data)
            if at is None:
                is_kept = record.state == "reported" and record.data in kept[record.mount]
                require(is_kept or record.state == "sent", f"{record.data} is {record.state}, but is lost")
            elif record.offset is None:
                require(at > last_append[record.mount], f"{record.data} is not appended in order")
                last_append[record.mount] = at
            else:
                require(at == record.offset, f"{record.data} is at {at} instead of {record.offset}")

    def check_locks(self):
        confirmed = sorted((one for one in self.tenures if one.last > one.first), key=lambda one: one.first)
        for one, following in itertools.pairwise(confirmed):
            require(one.last <= following.first, f"two hold the lock of {self.name}: {one} and {following}")


class Writer:
    """A program that keeps a descriptor, and possibly a lock, from one step to the next."""

    def __init__(self, file, mount, first_slot, chance):
        self.file, self.mount, self.chance = file, mount, chance
        self.name = f"{file.name} on {mount.name}"
        self.slots = list(range(first_slot, first_slot + SLOTS))
        self.numbers = itertools.count()
        self.descriptor, self.appends, self.opened_at, self.tenure, self.unsynced = None, False, 0, None, []

    def step(self):
        name = self.chance.choices(list(STEPS), list(STEPS.values()))[0]
        if self.descriptor is None:
            name = "open"
        elif self.file.kind == "locked" and not self.tenure and name == "write":
            name = "lock"
        self.run(name)

    def run(self, name):
        began = now()
        try:
            getattr(self, name)()
        except OSError as error:
            is_conflict = self.file.kind != "private" and self.mount.was_given_up(self.opened_at)
            require(is_conflict and error.errno == errno.EIO and name != "open", f"{name} fails: {error}")
            self.settle("reported")
            self.tenure = None
            with contextlib.suppress(OSError):
                self.finish()
        waited = self.mount.time_awake(began)
        require(waited < MAX_WAIT, f"{name} takes {waited:.0f} s")

    def settle(self, state):
        for record in self.unsynced:
            record.state = state
        self.unsynced = []

    def open(self):
        self.opened_at, self.appends = now(), self.chance.random() < 0.6 or not self.slots
        with self.file.expecting_all_writes() as read:
            self.descriptor = os.open(self.mount.root / self.file.name, os.O_RDWR | os.O_APPEND * self.appends)
            if self.chance.random() < 0.5:
                read.append(self.contents())

    def contents(self):
        return os.pread(self.descriptor, 1 << 20, 0)

    def write(self):
        if not self.appends and not self.slots:
            return
        data = f"{self.name}: {next(self.numbers)} ".ljust(RECORD_SIZE - 1, "-").encode() + b"\n"
        record = Record(data, self.mount, None if self.appends else self.slots.pop() * RECORD_SIZE, now())
        self.file.records.append(record)
        written = os.write(self.descriptor, data) if self.appends else os.pwrite(self.descriptor, data, record.offset)
        require(written == RECORD_SIZE, "a write is short")
        record.state = "accepted"
        self.unsynced.append(record)
        if self.tenure:
            self.tenure.last = record.sent_at

    def read(self):
        data = self.contents()
        for record in self.file.records:
            is_own = record.mount is self.mount and record.state in ("accepted", "synced")
            may_be_rejected = self.file.kind != "private" and self.mount.was_given_up(record.sent_at)
            if is_own and (record.state == "synced" or not may_be_rejected):
                require(record.data in data, f"the writer does not read its own {record.data}")

    def sync(self):
        os.fsync(self.descriptor)
        self.settle("synced")

    def close(self):
        self.end_tenure()
        descriptor, self.descriptor = self.descriptor, None
        os.close(descriptor)
        self.settle("synced")

    def finish(self):
        if self.descriptor is not None:
            self.close()

    def lock(self):
        """Releases the lock, or waits for it and then finds all that earlier holders have written."""
        if self.file.kind == "shared":
            return
        set_lock = fcntl.flock if self.file.uses_flock else fcntl.lockf
        if self.tenure:
            self.end_tenure()
            set_lock(self.descriptor, fcntl.LOCK_UN)
            return

        asked_at = now()
        set_lock(self.descriptor, fcntl.LOCK_EX)
        self.tenure = Tenure(now(), asked_at, self.name)
        self.file.tenures.append(self.tenure)
        with self.file.expecting_all_writes() as read:
            data = self.contents()
            if not self.mount.was_given_up(asked_at):
                read.append(data)

    def end_tenure(self):
        """A mount that was given up may have lost the lock at any time after the last successful write."""
        if self.tenure and not self.mount.was_given_up(self.tenure.last):
            self.tenure.last = now()
        self.tenure = None


class Reader:
    """A program that downloads a file by random protocols, or reads it on a mount."""

    def __init__(self, file, mount, protocols, chance):
        self.file, self.mount, self.chance = file, mount, chance
        # Closing the file on the mount would release the fcntl lock of its writer, which is the same process.
        self.protocols = protocols if file.kind == "locked" and not file.uses_flock else [None, *protocols]
        self.name = f"the reader of {file.name}"

    def step(self):
        time.sleep(self.chance.uniform(0, 6))
        protocol, began = self.chance.choice(self.protocols), now()
        with self.file.expecting_all_writes() as read:
            while not read:
                failure = "no error"
                try:
                    read.append(self.read(protocol))
                except (Refused, http.client.HTTPException, ConnectionError) as error:
                    failure = repr(error)
                    time.sleep(0.5)
                waited = now() - began if protocol else self.mount.time_awake(began)
                require(waited < MAX_WAIT, f"a read takes {waited:.0f} s, with {failure}")

    def read(self, protocol):
        if protocol:
            return protocol.read(OWNER, f"{TOP}/{self.file.name}")
        return (self.mount.root / self.file.name).read_bytes()

    def run(self, _):
        """A reader has nothing to close."""


def run_program(program, start, end):
    start.wait()
    try:
        while not end.wait(program.chance.uniform(0, 0.8)):
            program.step()
        program.run("finish")
    except (Fault, OSError) as fault:
        with contextlib.suppress(Fault):
            program.run("finish")
        return f"{program.name}: {fault}"
    return None


def suspend_briefly(mounts, chance):
    for _ in range(int(SHORT_PHASE / MAX_SHORT_SUSPENSION)):
        time.sleep(chance.uniform(0, MAX_SHORT_SUSPENSION))
        chance.choice(mounts).suspend(chance.uniform(0, MAX_SHORT_SUSPENSION))


def play(node, sleeper, other, seed):
    """Returns the faults. Latecomers start during the long suspension, so that they meet buffered writes."""
    chance = random.Random(seed)
    files = [File(kind, number) for kind in ("private", "shared", "locked") for number in range(FILES_OF_EACH_KIND)]
    protocols = [S3(node), Http(node, "http"), Http(node, "dav")]
    start, late_start, end = threading.Event(), threading.Event(), threading.Event()
    programs = []
    for file in files:
        (other.root / file.name).write_bytes(BLANK * 2 * SLOTS)
        others_start = late_start if file.has_latecomers else start
        programs.append((Writer(file, sleeper, 0, random.Random(chance.random())), start))
        programs.append((Reader(file, other, protocols, random.Random(chance.random())), others_start))
        if file.kind != "private":
            programs.append((Writer(file, other, SLOTS, random.Random(chance.random())), others_start))

    pool = concurrent.futures.ThreadPoolExecutor(len(programs))
    running = {pool.submit(run_program, program, begins, end): program for program, begins in programs}
    start.set()
    suspend_briefly([sleeper, other], chance)
    time.sleep(chance.uniform(1, 3))
    threading.Timer(1, late_start.set).start()
    sleeper.suspend(LONG_SUSPENSION)
    suspend_briefly([sleeper, other], chance)
    end.set()

    ended, stuck = concurrent.futures.wait(running, 2 * MAX_WAIT)
    faults = [f"{running[one].name} is stuck" for one in stuck] + [one.result() for one in ended if one.result()]
    return faults if stuck else faults + check_files(files, [sleeper, other], protocols[0])


def check_files(files, mounts, s3):
    faults, kept = [], {mount: mount.kept_bytes() for mount in mounts}
    for file in files:
        try:
            data = s3.read(OWNER, f"{TOP}/{file.name}")
            file.check_contents(data, kept)
            file.check_locks()
            for mount in mounts:
                require((mount.root / file.name).read_bytes() == data, f"{mount.name} reads other bytes of {file.name}")
        except (Fault, Refused, OSError) as fault:
            faults.append(str(fault))

    states = collections.Counter(record.state for file in files for record in file.records)
    print(f"writes: {dict(states)}; locks: {sum(len(file.tenures) for file in files)}")
    return faults


def main(seed):
    folder = tempfile.mkdtemp(prefix="eos-model-", dir="/tmp")
    with contextlib.ExitStack() as cleanup:
        cleanup.callback(subprocess.run, ["rm", "-rf", "--one-file-system", folder], check=False)
        node = Node(folder)
        cleanup.callback(node.stop)
        node.start(mounts=[])
        S3(node).call(OWNER, "PUT", f"{TOP}/", b"")
        mounts = [Mount(folder, name) for name in ("sleeper", "other")]
        for mount in mounts:
            cleanup.callback(mount.stop)
        for mount in mounts:
            mount.await_start()

        faults = play(node, *mounts, seed)
        for fault in faults:
            print(f"FAULT: seed {seed}: {fault}")
        for mount in mounts if faults else []:
            print(f"The log of {mount.name}:\n{mount.log.read_text()}")
    return 1 if faults else 0


if __name__ == "__main__":
    sys.exit(main(int(sys.argv[1])))
