"""Programs that write files anywhere by XRootD's library, until their input ends.

Arguments: seed, root://HOST:PORT, and the data folders of the nodes. A file whose calls have all succeeded must have
exactly those bytes; any other has those of some moment since its last sync. At the end every replica on disk is
compared too. Prints the faults, and ends with 1 if there are any.
"""
import glob, os, random, re, sys, threading, time

os.environ.update(XRD_CONNECTIONWINDOW="5", XRD_CONNECTIONRETRY="24", XRD_STREAMERRORWINDOW="0")
os.environ.update(XRD_REQUESTTIMEOUT="150", XRD_TIMEOUTRESOLUTION="1")
from XRootD import client
from XRootD.client.flags import OpenFlags

SEED, URL, NODES = sys.argv[1], sys.argv[2], sys.argv[3:]
PATIENCE = 120
end = threading.Event()
possible = {}
faults = []
rounds = []


def read(path):
    file = client.File()
    if not file.open(f"{URL}/{path}")[0].ok:
        return None
    status, data = file.read()
    file.close()
    return bytes(data) if status.ok else None


def describe(path):
    file = client.File()
    status = file.open(f"{URL}/{path}")[0]
    status, data = file.read() if status.ok else (status, None)
    return f"{len(data)} other bytes" if status.ok else status.message.strip()


def eventually(is_right):
    deadline = time.monotonic() + PATIENCE
    while not is_right():
        if time.monotonic() > deadline:
            return False
        time.sleep(0.5)
    return True


def change(path, before, chance):
    """One open. Returns what the file may have, the newest last, and whether all calls have succeeded."""
    replaces = before is None or chance.random() < 0.2
    data = bytearray() if replaces else bytearray(before)
    states = [before, bytes(data)]
    file = client.File()
    if not file.open(f"{URL}/{path}", OpenFlags.DELETE if replaces else OpenFlags.UPDATE)[0].ok:
        return states, False
    for step in range(chance.randint(1, 8)):
        at, roll = chance.randrange(600_000), chance.random()
        if step > 0 and roll < 0.2:
            status = file.sync()[0]
            states = states[-1:] if status.ok else states
        elif roll < 0.3:
            data = data[:at].ljust(at, b"\0")
            status = file.truncate(at)[0]
        else:
            piece = chance.randbytes(chance.randint(1, 200_000))
            data = data.ljust(at, b"\0")
            data[at : at + len(piece)] = piece
            status = file.write(piece, at)[0]
        states.append(bytes(data))
        if not status.ok:
            file.close()
            return states, False
        time.sleep(chance.random() * 0.3)
    return (states[-1:], True) if file.close()[0].ok else (states, False)


def write(number, folder):
    chance = random.Random(f"{SEED}.{number}")
    path, data = None, None
    while not end.is_set():
        path = path or f"{folder}/{number}.{chance.getrandbits(40):x}"
        possible[path], is_answered = change(path, data, chance)
        data = possible[path][-1]
        rounds.append(is_answered)
        if is_answered and not eventually(lambda: read(path) == data):
            faults.append(f"{path}: every call has succeeded, {len(data)} bytes; it reads: {describe(path)}")
        if not is_answered or chance.random() < 0.1:
            path, data = None, None
            time.sleep(0.2)


def has_copy(disk, name, data):
    """A repaired replica may be in a pack although the other one is a separate file."""
    paths = glob.glob(f"{disk}/*/{name}") or glob.glob(f"{disk}/.eospacks/*.*")
    return any(data in open(path, "rb").read() for path in paths)


def is_stored(path, states):
    data = read(path)
    if data not in states or data is None or "/ec/" in path:
        return data in states
    info = read(f"/proc/user/?mgm.cmd=fileinfo&mgm.file.info.option=-m&mgm.path={path}").decode()
    name = re.search(r"fxid=(\w+)", info)[1]
    replicas = [found for node in NODES for found in glob.glob(f"{node}/fst/*/*/{name}")]
    ids = set(re.findall(r"\bfsid=(\d+)", info))
    disks = [found for node in NODES for fsid in ids for found in glob.glob(f"{node}/fst/{fsid}")]
    try:
        copies = sum(has_copy(disk, name, data) for disk in disks)
        return copies >= 2 and all(open(replica, "rb").read() == data for replica in replicas)
    except FileNotFoundError:  # A pack was compacted, or a surplus replica deleted.
        return False


writers = [threading.Thread(target=write, args=(i, "/eos/dev/ec" if i == 0 else "/eos/dev")) for i in range(4)]
for writer in writers:
    writer.start()
sys.stdin.read()
end.set()
for writer in writers:
    writer.join()
for path, states in possible.items():
    if len(faults) < 3 and not eventually(lambda: is_stored(path, states)):
        faults.append(f"{path}: it, or one of its replicas, has bytes that no answer allows")
print(f"{len(possible)} files, {sum(rounds)} opens without an error, {len(rounds) - sum(rounds)} with one")
print("\n".join(f"FAULT: {fault}" for fault in faults) or "every file and every replica has what was answered")
sys.stdout.flush()
os._exit(1 if faults or not any(rounds) else 0)
