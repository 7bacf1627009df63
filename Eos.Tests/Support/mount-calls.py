"""Calls of programs on a mount, for MountTests. The first word names a function; A and B are two mounts."""
import errno, fcntl, mmap, os, random, signal, sys, threading, time
from concurrent.futures import ThreadPoolExecutor

A, B = os.environ["A"], os.environ["B"]


def fails(number, call, *arguments):
    try:
        call(*arguments)
    except OSError as error:
        assert error.errno == number, error
    else:
        raise AssertionError(f"{call} did not fail")


def read(path):
    with open(path, "rb") as file:
        return file.read()


def write(path, content):
    with open(path, "wb") as file:
        file.write(content)


def random_changes(name):
    """One file against a model. After each close the other mount must have the same."""
    chance, model = random.Random(1), bytearray()
    file = os.open(f"{A}/{name}", os.O_RDWR | os.O_CREAT)
    for _ in range(400):
        at, size, step = chance.randrange(300_000), chance.randrange(1, 70_000), chance.randrange(16)
        if step < 5:
            model.extend(bytes(max(0, at - len(model))))
            model[at:at + size] = chance.randbytes(size)
            os.pwrite(file, model[at:at + size], at)
        elif step < 7:
            at *= chance.randrange(4) > 0
            model = model[:at].ljust(at, b"\0")
            os.ftruncate(file, at)
        elif step == 7 and at + size <= len(model):
            model[at:at + size] = chance.randbytes(size)
            with mmap.mmap(file, len(model)) as mapped:
                mapped[at:at + size] = model[at:at + size]
        elif step == 8:
            os.close(file)
            assert read(f"{B}/{name}") == model
            file = os.open(f"{A}/{name}", os.O_RDWR)
        else:
            os.posix_fadvise(file, 0, 0, os.POSIX_FADV_DONTNEED)
            assert os.pread(file, size, at) == model[at:at + size]
        assert os.fstat(file).st_size == len(model)
    os.close(file)


def truncates():
    """A truncate cuts nothing that another mount syncs afterwards, whether it is stored by then or not."""
    mine, theirs = b"A" * 4096, b"B" * 4096
    for old, waits in ((b"", False), (b"old", False), (b"old" * 100_000, True)):
        for how in ("open", "append", "length"):
            name, append = f"{how}{len(old)}", os.O_APPEND * (how == "append")
            write(f"{A}/{name}", old)
            first = os.open(f"{A}/{name}", os.O_WRONLY | append | os.O_TRUNC * (how != "length"))
            if how == "length":
                os.ftruncate(first, 4096)
            deadline, pause = time.monotonic() + 20, 0.1
            while waits and len(read(f"{B}/{name}")) > 4096:
                assert time.monotonic() < deadline, name
                time.sleep(pause)
                pause = min(pause * 1.3, 1)
            second = os.open(f"{B}/{name}", os.O_WRONLY | append)
            os.pwrite(second, theirs, 4096)
            os.fsync(second)
            os.close(second)
            os.pwrite(first, mine, 0)
            os.close(first)
            stored = read(f"{B}/{name}")
            if append and not waits:
                stored = stored.removeprefix(old)
            assert stored == (theirs + mine if append else mine + theirs), name


def rewrite_around(name, command):
    """The command runs between the truncate and the first write."""
    with open(f"{A}/{name}", "w") as file:
        assert os.system(command) == 0
        file.write("A")


def open_files():
    """They outlive their names, and follow renames on any mount."""
    write(f"{A}/f", b"old bytes")
    old = os.open(f"{A}/f", os.O_RDWR)
    write(f"{A}/new", b"new")
    os.rename(f"{A}/new", f"{A}/f")
    os.pwrite(old, b"OLD", 0)
    assert (os.pread(old, 99, 0), os.fstat(old).st_nlink) == (b"OLD bytes", 0)
    os.close(old)
    assert (read(f"{B}/f"), os.listdir(B)) == (b"new", ["f"])

    moved = os.open(f"{A}/f", os.O_WRONLY)
    os.mkdir(f"{B}/d")
    os.rename(f"{B}/f", f"{B}/d/g")
    write(f"{B}/f", b"another")
    os.pwrite(moved, b"N", 0)
    os.close(moved)
    assert (read(f"{B}/d/g"), read(f"{B}/f")) == (b"New", b"another")

    reader, writer = os.open(f"{A}/f", os.O_RDONLY), os.open(f"{A}/d/g", os.O_WRONLY)
    os.rename(f"{B}/d/g", f"{B}/f")
    os.unlink(f"{B}/f")
    assert os.read(reader, 99) == b"another"
    os.write(writer, b"late")
    os.close(writer)
    assert sorted(os.listdir(B)) == ["d"]

    spared = os.open(f"{A}/h", os.O_WRONLY | os.O_CREAT)
    os.rename(f"{B}/h", f"{B}/d/h")
    write(f"{B}/h", b"another")
    os.unlink(f"{A}/h")
    os.write(spared, b"kept")
    os.close(spared)
    assert read(f"{B}/d/h") == b"kept"

    write(f"{A}/again", b"1")
    os.unlink(f"{B}/again")
    write(f"{A}/again", b"2")

    first, second = (os.open(f"{mount}/both", os.O_WRONLY | os.O_CREAT) for mount in (A, B))
    os.pwrite(first, b"aa", 0)
    os.pwrite(second, b"bb", 2)
    os.close(second)
    os.close(first)
    assert read(f"{A}/both") == b"aabb"


def directories():
    """A program stays with its directory, whatever others do to the name, and however long the path is."""
    os.makedirs(f"{A}/d/sub")
    write(f"{A}/d/f", b"old")
    here, sub = os.open(f"{A}/d", os.O_RDONLY), os.open(f"{A}/d/sub", os.O_RDONLY)
    os.rename(f"{B}/d", f"{B}/moved")
    os.makedirs(f"{B}/d/sub")
    write(f"{B}/d/f", b"new")
    os.mkdir("made", dir_fd=sub)
    os.rename("f", "sub/g", src_dir_fd=here, dst_dir_fd=here)
    assert (os.listdir(here), sorted(os.listdir(sub))) == (["sub"], ["g", "made"])
    assert (read(f"{B}/moved/sub/g"), read(f"{B}/d/f"), os.listdir(f"{B}/d/sub")) == (b"old", b"new", [])

    os.mkdir(f"{A}/turned")
    for turn in range(3):
        write(f"{A}/turned/f", b"%d" % turn)
        os.rename(f"{B}/turned", f"{B}/turned{turn}")
        os.mkdir(f"{B}/turned")
    assert [read(f"{B}/turned{turn}/f") for turn in range(3)] == [b"0", b"1", b"2"]

    os.mkdir(f"{A}/e")
    gone = os.open(f"{A}/e", os.O_RDONLY)
    os.rmdir(f"{B}/e")
    os.mkdir(f"{B}/e")
    write(f"{A}/e/by-name", b"1")
    fails(errno.ESTALE, lambda: os.mkdir("lost", dir_fd=gone))
    assert os.listdir(f"{B}/e") == ["by-name"]

    write(f"{A}/mine", b"1")
    mine = os.open(f"{A}/mine", os.O_RDONLY)
    os.rename(f"{B}/mine", f"{B}/away")
    write(f"{B}/mine", b"2")
    os.fchmod(mine, 0o400)
    time.sleep(1.05)
    assert [os.stat(f"{B}/{name}").st_mode & 0o200 for name in ("away", "mine")] == [0, 0o200]

    os.chdir(A)
    for _ in range(40):
        os.mkdir("\u00e4" * 120)
        os.chdir("\u00e4" * 120)
    write("small", b"1")
    write("large", bytes(100_000))
    with open("large", "r+b") as large:
        large.write(b"x")
    os.link("small", "linked")
    os.rename("large", "../large")
    os.chmod("linked", 0o600)
    os.chdir(B)
    for _ in range(40):
        os.chdir("\u00e4" * 120)
    assert (sorted(os.listdir()), read("linked"), read("../large")[:2]) == (["linked", "small"], b"1", b"x\0")
    assert os.stat("small").st_mode & 0o777 == 0o600


def hold_lock(path):
    """Until standard input ends."""
    with open(path, "r+b") as file:
        fcntl.lockf(file, fcntl.LOCK_EX)
        print("held", flush=True)
        sys.stdin.read()


def locks():
    write(f"{A}/f", b"0")
    a, b = os.open(f"{A}/f", os.O_RDWR), os.open(f"{B}/f", os.O_RDWR)
    assert os.pread(b, 9, 0) == b"0"
    fcntl.lockf(a, fcntl.LOCK_EX, 30, 0)
    fcntl.lockf(a, fcntl.LOCK_UN, 10, 10)
    fcntl.lockf(b, fcntl.LOCK_EX | fcntl.LOCK_NB, 10, 10)
    for taken in (9, 20):
        fails(errno.EAGAIN, fcntl.lockf, b, fcntl.LOCK_SH | fcntl.LOCK_NB, 1, taken)
    os.lseek(b, 0, os.SEEK_SET)
    fails(errno.EACCES, os.lockf, b, os.F_TEST, 1)

    def interrupt(*_):
        raise InterruptedError(errno.EINTR, "alarm")

    signal.signal(signal.SIGALRM, interrupt)
    signal.setitimer(signal.ITIMER_REAL, 0.2)
    fails(errno.EINTR, fcntl.lockf, b, fcntl.LOCK_EX, 1, 0)

    os.pwrite(a, b"12", 0)
    threading.Timer(0.1, fcntl.lockf, (a, fcntl.LOCK_UN)).start()
    fcntl.lockf(b, fcntl.LOCK_EX)
    assert os.pread(b, 9, 0) == b"12"
    os.close(os.dup(b))
    fcntl.lockf(a, fcntl.LOCK_EX | fcntl.LOCK_NB)


def through_a_failure(pid):
    """Files that are being read and written, and a lock, while that process is killed."""
    content = random.Random(2).randbytes(24 << 20)
    for name in "rst":
        write(f"{B}/{name}", content)
    readers = [open(f"{A}/{name}", "rb") for name in "rst"]
    starts = [reader.read(1 << 20) for reader in readers]
    writer = open(f"{A}/w", "wb", buffering=0)
    fcntl.lockf(writer, fcntl.LOCK_EX)
    writer.write(content[:1 << 20])
    os.fsync(writer)
    done, lines = threading.Event(), []

    def append():
        while not done.is_set():
            line = b"%d\n" % len(lines)
            with open(f"{A}/log", "ab") as log:
                log.write(line)
            lines.append(line)
        lines.append(b"")

    appender = threading.Thread(target=append, daemon=True)
    appender.start()
    while len(lines) < 5 and appender.is_alive():
        time.sleep(0.01)
    os.kill(int(pid), signal.SIGKILL)
    for start, reader in zip(starts, readers):
        assert start + reader.read() == content
    writer.write(content[1 << 20:2 << 20])
    with open(f"{B}/w", "rb") as other:
        fails(errno.EAGAIN, fcntl.lockf, other, fcntl.LOCK_SH | fcntl.LOCK_NB)
    writer.close()
    done.set()
    appender.join()
    assert lines[-1] == b"", "an append has failed"
    assert (read(f"{B}/w"), read(f"{B}/log")) == (content[:2 << 20], b"".join(lines))


def worker_of(supervisor):
    """The live process that a supervisor has started last, or None."""
    found = []
    for pid in filter(str.isdigit, os.listdir("/proc")):
        try:
            fields = read(f"/proc/{pid}/stat").rsplit(b")")[-1].split()
        except OSError:
            continue
        if int(fields[1]) == int(supervisor) and fields[0] != b"Z":
            found.append((int(fields[19]), int(pid)))
    return max(found)[1] if found else None


def replace_worker(supervisor, mount, how):
    """Kills the worker or upgrades it, and returns when another one answers."""
    while (old := worker_of(supervisor)) is None:
        time.sleep(0.01)
    os.kill(*((old, signal.SIGKILL) if how == "kill" else (int(supervisor), signal.SIGHUP)))
    while os.path.exists(f"/proc/{old}/fd/0"):
        time.sleep(0.01)
    os.statvfs(mount)


def what_is_open(supervisor, mount):
    """All that programs have in their hands outlives the worker."""
    os.makedirs(f"{mount}/d/many")
    os.chdir(f"{mount}/d")
    for name in range(700):
        os.mkfifo(f"many/{name}")
    for name in ("read", "patched", "log", "removed", "locked"):
        write(name, b"0123456789")
    reader, patched, removed, locked = (os.open(name, os.O_RDWR) for name in ("read", "patched", "removed", "locked"))
    log, new = os.open("log", os.O_WRONLY | os.O_APPEND), os.open("new", os.O_WRONLY | os.O_CREAT)
    os.unlink("removed")
    os.ftruncate(patched, 4)
    fcntl.lockf(locked, fcntl.LOCK_EX, 5, 0)
    os.rename(f"{mount}/d", f"{mount}/e")
    listing = os.scandir("many")

    for step, how in enumerate(("kill", "upgrade")):
        os.write(log, b"+")
        os.write(new, b"n")
        os.pwrite(patched, b"p", 6 + step)
        os.pwrite(removed, b"r", step)
        for _ in range(250):
            os.unlink(next(listing).path)
        replace_worker(supervisor, mount, how)

    for entry in listing:
        os.unlink(entry.path)
    os.rmdir("many")
    os.posix_fadvise(removed, 0, 0, os.POSIX_FADV_DONTNEED)
    assert (os.read(reader, 99), os.read(removed, 99)) == (b"0123456789", b"rr23456789")
    with open(f"{B}/e/locked", "r+b") as other:
        fails(errno.EAGAIN, fcntl.lockf, other, fcntl.LOCK_EX | fcntl.LOCK_NB)
        os.close(locked)
        fcntl.lockf(other, fcntl.LOCK_EX | fcntl.LOCK_NB)
    for file in (log, new, patched):
        os.close(file)
    stored = [read(f"{B}/e/{name}") for name in ("log", "new", "patched")]
    assert stored == [b"0123456789++", b"nn", b"0123\0\0pp"], stored


def calls_under_way(supervisor, mount, kills):
    """No call fails or counts twice, whenever the worker dies."""
    done, chance = threading.Event(), random.Random(3)

    def names(top):
        while not done.is_set():
            os.mkdir(top)
            os.close(os.open(f"{top}/a", os.O_WRONLY | os.O_CREAT | os.O_EXCL))
            os.link(f"{top}/a", f"{top}/b")
            os.link(f"{top}/a", f"{top}.far")
            os.symlink("a", f"{top}/c")
            os.setxattr(f"{top}/a", "user.x", b"1", os.XATTR_CREATE)
            os.rename(f"{top}/b", f"{top}/d")
            for name in "acd":
                os.unlink(f"{top}/{name}")
            os.rmdir(top)
            assert os.stat(f"{top}.far").st_nlink == 1
            os.unlink(f"{top}.far")

    def appends(name, per_close):
        count = 0
        while not done.is_set():
            with open(f"{mount}/{name}", "ab", buffering=0) as log:
                fcntl.flock(log, fcntl.LOCK_EX)
                count += sum(log.write(b"same\n") for _ in range(per_close))
        assert read(f"{B}/{name}") == b"same\n" * (count // 5), f"{name} has not {count} bytes"

    with ThreadPoolExecutor(8) as pool:
        work = [pool.submit(names, f"{mount}/names{n}") for n in range(5)]
        work += [pool.submit(appends, f"log{n}", n) for n in (1, 2, 500)]
        try:
            for _ in range(int(kills)):
                time.sleep(chance.uniform(0.3, 0.7))
                replace_worker(supervisor, mount, "kill")
        finally:
            done.set()
        for one in work:
            one.result()


def close_to_open(seed, stop):
    """Until the file `stop` is there: one mount changes a file, and the other must see it."""
    chance, files, count, longest = random.Random(seed), {}, 0, 0
    os.mkdir(f"{A}/links")
    while not os.path.exists(stop):
        began, name = time.monotonic(), f"f{chance.randrange(8)}"
        writer, reader = chance.sample([A, B], 2)
        path, new, old = f"{writer}/{name}", chance.randbytes(chance.choice([1, 5000, 300000])), files.get(name, b"")
        way = chance.choice(["replace", "rename", "append", "patch", "link"] if old else ["replace", "rename"])
        at = {"append": len(old), "patch": chance.randint(0, len(old))}.get(way)
        if way == "link":  # the file moves to the other directory and back
            other = f"{writer}/links/{count}"
            os.link(path, other)
            write(other, new)
            assert read(f"{reader}/{name}") == new, f"{reader}/{name} after a change by its link"
            os.unlink(path)
            os.link(other, path)
            os.unlink(other)
            assert os.stat(path).st_nlink == 1 and not os.listdir(f"{writer}/links")
            files[name] = new
        elif at is None:
            write(path + ".new" * (way == "rename"), new)
            if way == "rename":
                os.rename(path + ".new", path)
            files[name] = new
        else:
            with open(path, "ab" if way == "append" else "r+b") as file:
                file.seek(at)
                file.write(new)
            files[name] = old[:at] + new + old[at + len(new):]
        count += 1
        if count % 20 == 0:
            time.sleep(1.05)
            for other, content in files.items():
                assert os.stat(f"{reader}/{other}").st_size == len(content), f"{reader}/{other} is stale after 1 s"
        else:
            longest = max(longest, time.monotonic() - began)
        assert read(f"{reader}/{name}") == files[name], f"{reader}/{name} after {way}"
    print(f"{count} changes were seen; the slowest took {longest:.1f} s")


globals()[sys.argv[1]](*sys.argv[2:])
