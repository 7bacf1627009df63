"""Programs that share files, for MountSharingTests. The first argument names a function; A and B are two mounts."""
import errno, mmap, os, random, signal, subprocess, sys, time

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
    while len(seen) < len(b"".join(lines)) and time.monotonic() < deadline:
        time.sleep(0.05)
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


def fenced(mount, worker):
    write(f"{mount}/f", b"first")
    file = os.open(f"{mount}/f", os.O_WRONLY)
    os.write(file, b"stale")
    os.kill(int(worker), signal.SIGSTOP)
    try:
        with open(f"{B}/f", "r+b") as other:
            assert other.read() == b"first"
            other.write(b" second")
    finally:
        os.kill(int(worker), signal.SIGCONT)
    try:
        os.close(file)
        raise AssertionError("the close has succeeded")
    except OSError as error:
        assert error.errno == errno.EIO, error
    assert read(f"{B}/f") == b"first second"
    os.statvfs(mount)
    write(f"{mount}/f", b"third")
    assert read(f"{B}/f") == b"third"


globals()[sys.argv[1]](*sys.argv[2:])
