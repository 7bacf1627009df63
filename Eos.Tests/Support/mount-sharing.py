"""Programs that share files, for MountSharingTests. The first argument names a function; A and B are two mounts."""
import ctypes, errno, fcntl, mmap, os, random, re, signal, sqlite3, subprocess, sys, threading, time
from concurrent.futures import ThreadPoolExecutor

A, B, E = os.environ["A"], os.environ["B"], os.environ["E"]


def read(path):
    with open(path, "rb") as file:
        return file.read()


def write(path, content):
    with open(path, "wb") as file:
        file.write(content)


def eos(*arguments, data=b""):
    subprocess.run(["eos", *arguments], input=data, check=True, stdout=subprocess.DEVNULL)


def replaced(*folders):
    """The files are read after the time for which an open keeps them without a renewal."""
    old, opened = random.Random(1).randbytes(3 << 20), []
    for folder in folders:
        for how in "rename", "remove", "upload":
            name = f"{folder}/{how}"
            write(f"{A}/{name}", old)
            file = os.open(f"{B}/{name}", os.O_RDWR)
            opened.append((name, file, mmap.mmap(file, 0, prot=mmap.PROT_READ)))
            if how == "remove":
                os.unlink(f"{A}/{name}")
            elif how == "rename":
                write(f"{A}/{folder}/new", b"new")
                os.rename(f"{A}/{folder}/new", f"{A}/{name}")
            else:
                eos("cp", "-", f"{E}/{name}", data=b"new")
    time.sleep(12)
    for name, file, mapped in opened:
        assert (mapped[-9:], os.pread(file, 9, 1 << 20), os.fstat(file).st_nlink) == (old[-9:], old[1 << 20:][:9], 0), name
        os.pwrite(file, b"mine", 0)
        assert os.pread(file, 9, 0) == b"mine" + old[4:9], name
        assert name.endswith("remove") or read(f"{B}/{name}") == b"new", name
        mapped.close()
        os.close(file)
        assert name.endswith("remove") or read(f"{A}/{name}") == b"new", name


def permissions():
    os.mkdir(f"{A}/d", 0o755)
    os.chown(f"{A}/d", 4001, 4001)
    old = bytes(range(256)) * 4096
    os.seteuid(4001)
    write(f"{A}/d/old", old)
    reader, writer = os.open(f"{A}/d/old", os.O_RDONLY), os.open(f"{A}/d/old", os.O_WRONLY | os.O_APPEND)
    new = os.open(f"{A}/d/new", os.O_RDWR | os.O_CREAT, 0)
    os.seteuid(0)
    eos("chmod", "000", f"{E}/d")
    os.seteuid(4001)
    os.posix_fadvise(reader, 0, 0, os.POSIX_FADV_DONTNEED)
    assert os.pread(reader, 9, 900_000) == old[900_000:900_009]
    for file in writer, new, writer, new:
        os.write(file, b"more")
        os.fsync(file)
    try:
        os.open(f"{A}/d/old", os.O_RDONLY)
        raise AssertionError("the file can be opened again")
    except PermissionError:
        os.seteuid(0)
    assert (read(f"{A}/d/old"), read(f"{A}/d/new")) == (old + b"moremore", b"moremore")


def followed():
    """Both mounts append to a log that one of them follows. No writer closes it."""
    lines, seen = [b"%d %s\n" % (n, b"x" * (n * 7 % 23)) for n in range(40)], b""
    writers = [open(f"{mount}/log", "ab", 0) for mount in (A, B)]
    follower = open(f"{B}/log", "rb", 0)
    for line in lines:
        random.Random(line).choice(writers).write(line)
        seen += follower.read()
    deadline = time.monotonic() + 20  # less than the time after which buffered writes are committed anyway
    pause = 0.05
    while len(seen) < len(b"".join(lines)) and time.monotonic() < deadline:
        time.sleep(pause)
        pause = min(pause * 1.3, 1)
        seen += follower.read()
    assert seen == b"".join(lines), seen


def shared_log(stop):
    """Until the file `stop` is there: both mounts append through open descriptors, and one of them follows."""
    writers = [open(f"{mount}/log", "ab", 0) for mount in (A, B)]
    follower, written, seen = open(f"{B}/log", "rb", 0), b"", b""
    while not os.path.exists(stop):
        line = b"%d\n" % len(written)
        random.Random(line).choice(writers).write(line)
        written += line
        seen += follower.read()
        assert written.startswith(seen), "the follower has read what nobody wrote"
        time.sleep(0.1)
    for file in *writers, follower:
        file.close()
    assert read(f"{A}/log") == written, "an append is lost or repeated"


def recalled(*commands):
    for command in *commands, f"cat {B}/f":
        with open(f"{A}/f", "wb", 0) as file:
            file.write(command.encode())
            assert subprocess.check_output(command, shell=True) == command.encode(), command
        os.unlink(f"{A}/f")


def paused(mount, worker):
    """The mount sleeps with buffered writes, and in the middle of commits, while others use its files."""
    def append(name):
        with open(f"{B}/{name}", "ab") as other:
            other.write(b" theirs")

    def keep_appending(name):
        try:
            while not stop.is_set():
                with open(f"{mount}/{name}", "ab") as log:
                    log.write(b"." * 100_000)
        except OSError as error:
            assert error.errno == errno.EIO and name.startswith("busy-changed"), (name, error)

    def use(name):
        if "changed" in name:
            append(name)
        elif name == "removed":
            read(f"{B}/{name}")
            os.unlink(f"{B}/{name}")
        else:
            assert read(f"{B}/{name}").startswith(b"first"), name

    names, busy = ["read", "locked", "changed", "removed", "replaced"], [f"busy-{how}{n}" for how in ("read", "changed") for n in range(4)]
    for name in names + busy:
        write(f"{mount}/{name}", b"first")
    # A child process that is started later would close the inherited descriptors, which commits their writes.
    helper = subprocess.Popen(["sh", "-c", f"read _; printf theirs | eos cp -s - {E}/replaced"], stdin=subprocess.PIPE)
    stop, files = threading.Event(), {name: os.open(f"{mount}/{name}", os.O_WRONLY | os.O_APPEND) for name in names}
    fcntl.lockf(files["locked"], fcntl.LOCK_EX)
    with ThreadPoolExecutor(2 * len(busy) + len(names)) as pool:
        appenders = [pool.submit(keep_appending, name) for name in busy]
        time.sleep(1)
        for name, file in files.items():
            os.write(file, f" late:{name}".encode())
        os.kill(int(worker), signal.SIGSTOP)
        stop.set()
        try:
            helper.stdin.close()
            list(pool.map(use, [name for name in names + busy if name != "replaced"], timeout=60))
            assert helper.wait() == 0
        finally:
            os.kill(int(worker), signal.SIGCONT)
        for appender in appenders:
            appender.result()

    for name in "read", "locked":
        os.close(files.pop(name))
        assert read(f"{B}/{name}") == f"first late:{name}".encode(), name
    for name, file in files.items():
        fails(errno.EIO if name == "changed" else errno.ESTALE, os.close, file)
        kept = re.search(f"{E}/{name}: .* kept in (\\S+),", read("log").decode())[1]
        assert f" late:{name}".encode() in read(kept) and os.stat(kept).st_mode & 0o777 == 0o600, name
    assert read(f"{B}/changed").endswith(b" theirs") and b"late" not in read(f"{B}/changed")
    os.statvfs(mount)
    write(f"{mount}/changed", b"third")
    assert read(f"{B}/changed") == b"third"


def outage(mount, worker, *nodes):
    """The holder of a lock returns later than the nodes and than another mount that wants the lock."""
    write(f"{mount}/f", b"")
    with open(f"{mount}/f", "r+b", 0) as held, open(f"{B}/f", "r+b", 0) as other:
        fcntl.lockf(held, fcntl.LOCK_EX)
        for pid in worker, *nodes:
            os.kill(int(pid), signal.SIGSTOP)
        try:
            time.sleep(33)
            for pid in nodes:
                os.kill(int(pid), signal.SIGCONT)
            fails(errno.EAGAIN, fcntl.lockf, other, fcntl.LOCK_EX | fcntl.LOCK_NB)
        finally:
            os.kill(int(worker), signal.SIGCONT)
        held.write(b"mine")
    assert read(f"{B}/f") == b"mine"


def copied():
    """Each command ends with printing a copy of the file, which a program still has open with a buffered append."""
    s3 = "curl -fsS --noproxy '*' --aws-sigv4 aws:amz:us-east-1:s3 -u $KEY -H x-amz-content-sha256:UNSIGNED-PAYLOAD"
    bucket, newest = f"b{os.getpid()}", "cat $(ls $B/$D/.sys.v#.$F/* | tail -n 1)"
    for folder in "plain", "versions", "bin", "bucket":
        os.mkdir(f"{A}/{folder}")
        os.chmod(f"{A}/{folder}", 0o777)
    eos("attr", "set", "sys.versioning=5", f"{E}/versions")
    eos("recycle", "config", "--add-bin", f"{E}/bin")
    eos("mkdir", "-p", "/eos/dev/s3")
    eos("ln", f"/eos/dev/s3/{bucket}", f"{E}/bucket")
    enabled = "<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>"
    subprocess.run(f"{s3} -X PUT --data-binary '{enabled}' $S3/{bucket}?versioning=", shell=True, check=True)
    older = f"""{s3} "$S3/{bucket}/$F?versionId=$({s3} "$S3/{bucket}?prefix=$F&versions=" |
        grep -oP '<Version>.*?<VersionId>\\K[^<]+(?=</VersionId><IsLatest>false)' | head -n 1)\""""
    restored = "eos recycle restore $(eos recycle ls -m | grep $P | grep -oP 'restore-key=\\K\\S+') >&2; eos cat $P"
    dav = "curl -fsS --noproxy '*' --oauth2-bearer $TOKEN"
    commands = [
        ("bucket", f"{s3} $S3/{bucket}/$F"),
        ("bucket", f"{s3} -X PUT -H x-amz-copy-source:{bucket}/$F $S3/{bucket}/copy$F >&2; {s3} $S3/{bucket}/copy$F"),
        ("bucket", f"{s3} -X PUT --data-binary new $S3/{bucket}/$F; {older}"),
        ("bucket", f"{s3} -X DELETE $S3/{bucket}/$F; {older}"),
        ("plain", "eos cp -s $P $F; cat $F"),
        ("plain", "eos cp -s -r $E/$D/ $E/$F/; eos cat $E/$F/$F"),
        ("plain", "eos file copy -s $P $P.copy; eos cat $P.copy"),
        ("plain", "eos sync $E/$D/ $F/ >&2; cat $F/$F"),
        ("plain", f"{dav} -X COPY -H Destination:http://$DAV$P.copy http://$DAV$P; eos cat $P.copy"),
        ("versions", f"echo new | eos cp -s - $P.new; eos mv $P.new $P >&2; {newest}"),
        ("bin", f"eos rm $P >&2; {restored}"),
        ("bin", f"eos touch $P.new >&2; eos mv $P.new $P >&2; eos mv $P $P.new >&2; {restored}"),
        ("bucket", f"eos rm $P >&2; {older}"),
    ]
    for number, (old, (folder, command)) in enumerate((old, one) for old in (b"", b"old ") for one in commands):
        name = f"f{number}x"
        variables = {**os.environ, "D": folder, "F": name, "P": f"{E}/{folder}/{name}"}
        shell = subprocess.Popen(["bash", "-ec", f"read _; {command}"], stdin=subprocess.PIPE, stdout=subprocess.PIPE, env=variables)
        if old:
            write(f"{A}/{folder}/{name}", old)
        with open(f"{A}/{folder}/{name}", "ab", 0) as file:
            file.write(b"buffered")
            assert shell.communicate(b"\n")[0] == old + b"buffered", (old, command)

    write(f"{A}/versions/own", b"old ")
    with open(f"{A}/versions/own", "ab", 0) as file:
        file.write(b"buffered")
        write(f"{A}/versions/own", b"new")
    folder = f"{A}/versions/.sys.v#.own"
    assert [read(f"{folder}/{name}") for name in os.listdir(folder)] == [b"old buffered"]


def appended():
    """Descriptors as `fopen` opens them for "a+", and as `fdopen` makes them, whose writes the kernel splits."""
    write(f"{A}/log", b"")
    files, chance, expected = [os.open(f"{mount}/log", os.O_RDWR | os.O_APPEND) for mount in (A, B)], random.Random(1), b""
    right = 0
    for _ in range(600):  # The position relies on leases, which a slow mount loses for a while.
        file, line = chance.choice(files), chance.randbytes(chance.choice([700, 10_000, -len(expected) % 4096 or 1]))
        os.write(file, line)
        expected += line
        assert os.pread(file, len(line) + 1, len(expected) - len(line)) == line
        right = right + 1 if os.lseek(file, 0, os.SEEK_CUR) == len(expected) else 0
        if right == 30:
            break
    assert right == 30
    with mmap.mmap(files[0], 0, prot=mmap.PROT_READ) as mapped:
        assert mapped[:] == expected[:len(mapped)]

    for mount in A, B:
        files.append(os.open(f"{mount}/log", os.O_RDWR))
        fcntl.fcntl(files[-1], fcntl.F_SETFL, os.O_APPEND)
    lines = [letter * length + b"\n" for letter, length in ((b"a", 699), (b"b", 4999), (b"c", 1023), (b"d", 2999))]
    for pair in slice(0, 2), slice(2, 4):
        with ThreadPoolExecutor(2) as pool:
            list(pool.map(lambda file, line: [os.write(file, line) for _ in range(40)], files[pair], lines[pair]))
    for file in files:
        os.close(file)
    stored = read(f"{A}/log")
    assert stored.startswith(expected) and sorted(stored[len(expected):].splitlines(True)) == sorted(lines * 40)


def write_ahead(mount, worker):
    first = sqlite3.connect(f"{mount}/db", isolation_level=None)
    first.executescript("pragma journal_mode=wal; create table t(n); insert into t values (1)")
    insert = [sys.executable, "-c", f"import sqlite3; sqlite3.connect('{B}/db', 0).executescript('insert into t values (2)')"]
    assert b"OperationalError" in subprocess.run(insert, capture_output=True).stderr
    first.execute("insert into t values (3)")
    other = subprocess.Popen(["sh", "-c", 'read _; "$@"', "sh", *insert], stdin=subprocess.PIPE)
    os.kill(int(worker), signal.SIGSTOP)
    try:
        time.sleep(31)
        other.stdin.close()
        assert other.wait() == 0
    finally:
        os.kill(int(worker), signal.SIGCONT)
    try:
        first.execute("insert into t values (4)")
        raise AssertionError("the insert into a deleted log has succeeded")
    except sqlite3.OperationalError:
        first.close()
    assert sqlite3.connect(f"{A}/db").execute("select n from t order by n").fetchall() == [(1,), (2,), (3,)]


def churned():
    def replace(name):
        for _ in range(40):
            write(f"{A}/{name}", b"contents")
            os.rename(f"{A}/{name}", f"{A}/f")

    write(f"{A}/f", b"contents")
    with ThreadPoolExecutor(3) as pool:
        writers = [pool.submit(replace, name) for name in "abc"]
        while not all(writer.done() for writer in writers):
            assert read(f"{B}/f") == b"contents"
        for writer in writers:
            writer.result()


def misnamed(mount):
    """Another mount rotates a file whose name the kernel has cached."""
    def rotate(name, flags=None):
        write(f"{A}/{name}", b"old")
        os.stat(f"{mount}/{name}")
        file = None if flags is None else os.open(f"{mount}/{name}", flags)
        os.rename(f"{A}/{name}", f"{A}/{name}.1")
        write(f"{A}/{name}", b"new")
        return file

    def state(name):
        os.close(os.open(f"{A}/{name}", os.O_WRONLY))
        now = os.stat(f"{A}/{name}")
        return now.st_mode, now.st_uid, now.st_mtime == 7, now.st_nlink, os.listxattr(f"{A}/{name}")

    calls = {
        "chmod": lambda path: os.chmod(path, 0o600),
        "chown": lambda path: os.chown(path, 4001, 4001),
        "utime": lambda path: os.utime(path, (7, 7)),
        "setxattr": lambda path: os.setxattr(path, "user.a", b"1"),
        "link": lambda path: os.link(path, f"{path}.link"),
    }
    write(f"{A}/untouched", b"")
    changes = []
    for call, change in calls.items():
        for how in ("closed", "open") if call == "link" else ("closed", "open", "descriptor"):
            name = f"{call}-{how}"
            file = rotate(name, None if how == "closed" else os.O_RDONLY)
            change(file if how == "descriptor" else f"{mount}/{name}")
            changes.append((f"{name}.1", name) if how == "descriptor" else (name, f"{name}.1"))
    time.sleep(1.1)
    for changed, other in changes:
        assert state(changed) != state("untouched") == state(other), changed

    os.mkdir(f"{A}/d", 0o755)
    os.stat(f"{mount}/d")
    os.rename(f"{A}/d", f"{A}/d.1")
    os.mkdir(f"{A}/d", 0o755)
    os.chmod(f"{mount}/d", 0o700)
    time.sleep(1.1)
    assert [os.stat(f"{A}/{name}").st_mode & 0o777 for name in ("d", "d.1")] == [0o700, 0o755]

    log = rotate("log", os.O_WRONLY | os.O_APPEND)
    os.write(log, b" before")
    os.close(log)
    with open(f"{mount}/log", "ab") as reopened:
        reopened.write(b" after")
    assert (read(f"{A}/log.1"), read(f"{A}/log")) == (b"old before", b"new after")

    lock = rotate("lock", os.O_RDONLY)
    fcntl.flock(lock, fcntl.LOCK_EX)
    assert os.stat(f"{mount}/lock").st_ino == os.stat(f"{A}/lock").st_ino != os.fstat(lock).st_ino
    os.unlink(f"{A}/lock.1")
    fcntl.flock(lock, fcntl.LOCK_SH)
    assert os.fstat(lock).st_nlink == 0

    # The second stat races with the invalidation of the old name.
    for name in (f"seen-{number}" for number in range(30)):
        rotate(name)
        assert os.stat(f"{mount}/{name}.1").st_ino != os.stat(f"{mount}/{name}").st_ino, name


def fails(number, call, *arguments):
    try:
        call(*arguments)
    except OSError as error:
        assert error.errno == number, error
    else:
        raise AssertionError(f"{call.__name__} has succeeded")


def granted():
    """Three files are written in turn until the quota of 8 MB ends each. No close fails."""
    sizes = {os.open(f"{A}/{name}", os.O_WRONLY | os.O_CREAT): 0 for name in "abc"}
    writing = list(sizes)
    while writing:
        for file in list(writing):
            try:
                sizes[file] += os.write(file, b"x" * 50_000)
            except OSError as error:
                assert error.errno == errno.EDQUOT, error
                writing.remove(file)
        time.sleep(0.2)
    for file in sizes:
        os.close(file)
    assert [len(read(f"{A}/{name}")) for name in "abc"] == list(sizes.values())
    assert 2_000_000 < sum(sizes.values()) < 9_000_000, sizes


def versioned():
    """Versions fill the quota, and only `write` reports that."""
    for _ in range(8):
        file = os.open(f"{A}/f", os.O_WRONLY | os.O_CREAT | os.O_TRUNC)
        try:
            written = 0
            while written < 1_500_000:
                written += os.write(file, b"x" * (1_500_000 - written))
        except OSError as error:
            assert error.errno == errno.EDQUOT, error
            return
        finally:
            os.close(file)
        time.sleep(2)
    raise AssertionError("the quota has no effect")


def restored():
    for name, remover in ("own", A), ("other", B):
        with open(f"{A}/{name}", "wb", buffering=0) as file:
            file.write(b"one")
            os.unlink(f"{remover}/{name}")
            time.sleep(1)
            rows = subprocess.check_output(["eos", "recycle", "ls", "-m"], text=True).splitlines()
            row = next(row for row in rows if f"restore-path={E}/{name} " in row)
            eos("recycle", "restore", row.split("restore-key=")[1].split()[0])
            file.write(b"two")
        assert read(f"{B}/{name}") == b"onetwo", name


def unnamed():
    file = os.open(A, os.O_TMPFILE | os.O_RDWR, 0o640)
    os.write(file, b"first")
    os.setxattr(file, "user.a", b"1")
    fcntl.flock(file, fcntl.LOCK_EX)
    os.fsync(file)
    assert (os.fstat(file).st_nlink, os.pread(file, 9, 0), os.listdir(B)) == (0, b"first", [])
    write(f"{B}/taken", b"theirs")
    link = lambda name: os.link(str(file), f"{A}/{name}", src_dir_fd=os.open("/proc/self/fd", os.O_RDONLY))
    fails(errno.EEXIST, link, "taken")
    link("f")
    assert (read(f"{B}/f"), os.stat(f"{B}/f").st_mode & 0o777, os.fstat(file).st_nlink) == (b"first", 0o640, 1)
    assert os.getxattr(f"{B}/f", "user.a") == b"1"
    with open(f"{B}/f") as other:
        fails(errno.EAGAIN, fcntl.flock, other, fcntl.LOCK_EX | fcntl.LOCK_NB)
    os.write(file, b" second")
    os.close(file)
    assert (read(f"{B}/f"), read(f"{A}/f")) == (b"first second",) * 2
    os.close(os.open(A, os.O_TMPFILE | os.O_WRONLY))
    assert sorted(os.listdir(A)) == ["f", "taken"]


def unread():
    """The kernel's cache lacks the bytes, after an earlier open or beside a writer."""
    content = random.Random(2).randbytes(60_000)
    for name, flags, length in ("write", os.O_WRONLY, 0), ("none", os.O_RDONLY, 0), ("head", os.O_RDONLY, 10):
        write(f"{A}/{name}", content)
        earlier = os.open(f"{B}/{name}", flags)
        if length:
            os.read(earlier, length)
        os.close(earlier)
        with open(f"{B}/{name}", "rb") as file:
            os.remove(f"{A}/{name}")
            assert file.read() == content, name

    for modes in ("ab", "rb"), ("rb", "ab"):
        write(f"{A}/log", b"old")
        files = {mode: open(f"{B}/log", mode, buffering=0) for mode in modes}
        files["ab"].write(b"new")
        os.remove(f"{A}/log")
        files["ab"].close()
        assert files["rb"].read() == b"oldnew", modes


def exchange(one, other):
    if ctypes.CDLL(None, use_errno=True).renameat2(-100, f"{A}/{one}".encode(), -100, f"{A}/{other}".encode(), 2):
        raise OSError(ctypes.get_errno(), "renameat2")


def rotated(mount):
    """The kernel still has the old name of a file when it learns the new one."""
    for name in "read", "rewritten", "open", "gone", "linked":
        write(f"{A}/{name}", b"old")
        if name == "linked":
            os.link(f"{A}/{name}", f"{A}/link")
        assert read(f"{mount}/{name}") == b"old"
        file = os.open(f"{mount}/{name}", os.O_RDONLY) if name == "open" else None
        os.rename(f"{A}/{name}", f"{A}/{name}.1")
        if name != "gone":
            write(f"{A}/{name}", b"new")
        assert read(f"{mount}/{name}.1") == b"old", name
        if name == "rewritten":
            write(f"{mount}/{name}", b"mine")
            assert (read(f"{A}/{name}"), read(f"{A}/{name}.1")) == (b"mine", b"old")
        elif name == "gone":
            fails(errno.ENOENT, read, f"{mount}/{name}")
        else:
            assert read(f"{mount}/{name}") == b"new", name
        if file:
            assert read(f"/proc/self/fd/{file}") == b"old"

    for name, knows_new_name in ("cut", False), ("cut-later", True):
        write(f"{A}/{name}", b"old")
        assert read(f"{mount}/{name}") == b"old"
        os.rename(f"{A}/{name}", f"{A}/{name}.1")
        write(f"{A}/{name}", b"new")
        if knows_new_name:
            os.stat(f"{mount}/{name}.1")
        os.truncate(f"{mount}/{name}", 1)
        assert (read(f"{A}/{name}"), read(f"{A}/{name}.1")) == (b"n", b"old"), name

    # The modes differ, so the open of the first name has used its one retry when it finds the other file.
    for name, mode in ("one", 0o600), ("two", 0o644):
        write(f"{A}/{name}", name.encode())
        os.chmod(f"{A}/{name}", mode)
        assert read(f"{mount}/{name}") == name.encode()
    exchange("one", "two")
    assert (read(f"{mount}/one"), read(f"{mount}/two")) == (b"two", b"one")


def exchanged():
    for name in "d", "e":
        os.mkdir(f"{A}/{name}")
        write(f"{A}/{name}/in", name.encode())
    write(f"{A}/one", b"1")
    with open(f"{A}/two", "wb", buffering=0) as file:
        file.write(b"2")
        exchange("one", "two")
        file.write(b"2")
    exchange("d", "e")
    time.sleep(2)
    for mount in A, B:
        assert [read(f"{mount}/{name}") for name in ("one", "two", "d/in", "e/in")] == [b"22", b"1", b"e", b"d"]
    exchange("one", "d")
    assert (read(f"{A}/one/in"), read(f"{A}/d")) == (b"e", b"22")
    fails(errno.ENOENT, exchange, "two", "missing")
    exchange("two", "e/in")
    assert (read(f"{B}/two"), read(f"{B}/e/in")) == (b"d", b"1")
    os.mkdir(f"{A}/e/sub")
    exchange("one", "e/sub")
    assert (os.listdir(f"{A}/one"), read(f"{A}/e/sub/in")) == ([], b"e")


def emptied():
    """New files are removed and replaced elsewhere before their first bytes are stored."""
    for pause in 0, 7:
        for how in "remove", "rename":
            file = os.open(f"{A}/{how}{pause}", os.O_RDWR | os.O_CREAT)
            os.write(file, b"one")
            write(f"{B}/new", b"new")
            os.unlink(f"{B}/{how}{pause}") if how == "remove" else os.rename(f"{B}/new", f"{B}/{how}{pause}")
            time.sleep(pause)
            os.write(file, b"two")
            os.fsync(file)
            assert (os.pread(file, 9, 0), os.fstat(file).st_nlink) == (b"onetwo", 0)
            os.close(file)
            assert how == "remove" or read(f"{A}/{how}{pause}") == b"new"


def sparse():
    M = 1 << 20

    def ranges(path):
        with open(path, "rb") as file:
            found, size = [0], os.fstat(file.fileno()).st_size
            while found[-1] < size:
                try:
                    found.append(os.lseek(file.fileno(), found[-1], os.SEEK_DATA))
                except OSError:
                    break
                found.append(os.lseek(file.fileno(), found[-1], os.SEEK_HOLE))
            return [at / M for at in found[1:]], os.fstat(file.fileno()).st_blocks * 512 / M

    for name, size in ("small", 8), ("large", 64):
        with open(f"{A}/{name}", "wb", buffering=0) as file:
            os.pwrite(file.fileno(), b"x" * M, M)
            file.truncate(size * M)
            assert ranges(f"{A}/{name}") == ([1, 2], 1)
        assert ranges(f"{B}/{name}") == ([1, 2], 1)
        with open(f"{B}/{name}", "r+b") as file:
            os.pwrite(file.fileno(), b"y" * M, 4 * M)
        with open(f"{B}/{name}", "ab") as file:
            file.write(b"z" * M)
        assert ranges(f"{A}/{name}") == ([1, 2, 4, 5, size, size + 1], 3)
        subprocess.run(["cp", f"{A}/{name}", name], check=True)
        assert read(name) == read(f"{B}/{name}")
    eos("cp", "-", f"{E}/small", data=b"x" * M)
    assert ranges(f"{A}/small") == ([0, 1], 1)


def allocated():
    write(f"{A}/f", b"first\n")
    with open(f"{A}/f", "r+b") as file, open(f"{B}/f", "ab", buffering=0) as log:
        appender = threading.Thread(target=lambda: [log.write(b"line of the other mount\n") for _ in range(100)])
        appender.start()
        while appender.is_alive():
            os.posix_fallocate(file.fileno(), 0, len(read(f"{A}/f")) + 1)
    assert read(f"{B}/f").count(b"line of the other mount\n") == 100


def attributes():
    values = {"user.a b=c": b"1", 'user."\n\u00a0': b"2", "user.binary": random.Random(1).randbytes(65536)}
    write(f"{A}/f", b"")
    for key, value in values.items():
        os.setxattr(f"{A}/f", key, value)
    assert {key: os.getxattr(f"{B}/f", key) for key in os.listxattr(f"{B}/f")} == values
    os.removexattr(f"{A}/f", "user.a b=c")
    fails(errno.ENODATA, os.getxattr, f"{B}/f", "user.a b=c")


globals()[sys.argv[1]](*sys.argv[2:])
