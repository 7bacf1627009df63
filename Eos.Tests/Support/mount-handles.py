"""Programs that use file handles, for MountHandleTests. The first argument names a function.

A and B are two mounts of the directory E. The functions mount it once more, at m, where they open the handles.
"""

import contextlib
import ctypes
import errno
import os
import subprocess
import sys
import time
from pathlib import Path

A, B, E = Path(os.environ["A"]), Path(os.environ["B"]), os.environ["E"]
M = Path("m").absolute()
LIBC = ctypes.CDLL(None, use_errno=True)
AT_FDCWD, MAX_HANDLE_SIZE = -100, 128
MS_NOSUID, MS_NODEV, MS_REMOUNT = 2, 4, 32
USER = 4001


def checked(result):
    if result < 0:
        raise OSError(ctypes.get_errno(), os.strerror(ctypes.get_errno()))
    return result


def eos(*arguments):
    subprocess.run(["eos", *map(str, arguments)], check=True, stdout=subprocess.DEVNULL)


@contextlib.contextmanager
def mounted(path=E):
    M.mkdir(exist_ok=True)
    eos("mount", M, "--path", path, "--allow-other")
    try:
        yield
    finally:
        eos("umount", M, "--lazy")


def drop_inodes():
    """Linux drops the unused dentries of a file system whose options are set again, and FUSE their inodes."""
    checked(LIBC.mount(None, bytes(M), None, ctypes.c_ulong(MS_REMOUNT | MS_NOSUID | MS_NODEV), None))


def create(*names):
    """Creates files that contain their names."""
    for name in names:
        (A / name).parent.mkdir(parents=True, exist_ok=True)
        (A / name).write_text(name)


def handle_of(path):
    handle = ctypes.create_string_buffer(MAX_HANDLE_SIZE.to_bytes(4, sys.byteorder), 8 + MAX_HANDLE_SIZE)
    checked(LIBC.name_to_handle_at(AT_FDCWD, bytes(path), handle, ctypes.byref(ctypes.c_int()), 0))
    return handle.raw


@contextlib.contextmanager
def closing(descriptor):
    try:
        yield descriptor
    finally:
        os.close(descriptor)


def opened(handle, flags=os.O_RDONLY):
    with closing(os.open(M, os.O_RDONLY)) as mount:
        return closing(checked(LIBC.open_by_handle_at(mount, handle, flags)))


def contents(handle):
    """Returns the text of a file, the names in a directory, or the name of the error."""
    try:
        with opened(handle) as file:
            return sorted(os.listdir(file)) if os.path.isdir(file) else os.read(file, 1000).decode()
    except OSError as error:
        return errno.errorcode[error.errno]


def require(handles, expected, when):
    found = {name: contents(handles[name]) for name in expected}
    assert found == expected, f"{when}: {found} instead of {expected}"


@contextlib.contextmanager
def checking(expected, path=E):
    """Takes handles, lets the caller change the files, and opens the handles in each state of the caches."""
    with mounted(path):
        handles = {name: handle_of(M / name) for name in expected}
        yield handles
        time.sleep(1.5)  # Names and attributes are cached for a second.
        require(handles, expected, "with cached inodes")
        require(handles, expected, "after the mount has noticed the changes")
        drop_inodes()
        require(handles, expected, "after the inodes were dropped")
    with mounted(path):
        require(handles, expected, "after a remount")


def in_snapshot() -> None:
    create("kept/f", "gone/e/g", "gone/linked")
    (A / "gone/empty").touch()
    os.link(A / "gone/linked", A / "second")
    eos("snapshot", "create", "/eos/dev", "s")
    expected = {"kept/f": "kept/f", "kept": ["f"], "gone/e/g": "gone/e/g", "gone/e": ["g"], "gone/empty": ""}
    with checking({f".snap/s/{name}": text for name, text in {**expected, "second": "gone/linked"}.items()}):
        subprocess.run(["rm", "-r", A / "gone"], check=True)
        assert (M / ".snap/s/second").stat().st_nlink == 2


def unchanged():
    create("f", "d/e/g", "d/linked")
    os.link(A / "d/linked", A / "second")
    os.symlink("d/e/g", A / "symbolic")
    expected = {"d/e/g": "d/e/g", "d/e": ["g"], "f": "f", "second": "d/linked", "d": ["e", "linked"]}
    with checking(expected) as handles:
        symbolic = handle_of(M / "symbolic")
        (M / "own").write_text("own")
        own = handle_of(M / "own")

    with mounted():
        with opened(handles["d/e"]) as directory:
            assert os.readlink(f"/proc/self/fd/{directory}") == str(M / "d/e")
            assert os.stat("..", dir_fd=directory).st_ino == (A / "d").stat().st_ino
            os.mkdir("new", dir_fd=directory)
        with opened(handles["f"], os.O_WRONLY | os.O_APPEND) as file:
            os.write(file, b" appended")
        with opened(symbolic, os.O_PATH) as link:
            assert os.readlink("", dir_fd=link) == "d/e/g"
        assert contents(own) == "own"
        assert {name: handle_of(M / name) for name in handles} == handles
        assert handle_of(M / "d/linked") == handles["second"]
    assert (B / "f").read_text() == "f appended"
    assert (B / "d/e/new").is_dir()


def renamed():
    create("f", "d/e/g", "other/h", "linked")
    with checking({"f": "f", "d/e/g": "d/e/g", "d/e": ["g"], "linked": "linked"}) as handles:
        os.rename(B / "f", B / "other/moved")
        os.rename(B / "d/e", B / "other/e")
        os.link(B / "linked", B / "other/link")
        os.unlink(B / "linked")
        (B / "f").write_text("another file")
        (B / "d/e").mkdir()

    with mounted(), opened(handles["d/e"]) as directory:
        assert os.stat("..", dir_fd=directory).st_ino == (B / "other").stat().st_ino


def rewritten():
    names = ["own", "other", "versioned/own", "versioned/other"]
    create(*names, "appended")
    eos("attr", "set", "sys.versioning=5", f"{E}/versioned")
    with checking(dict.fromkeys(names, "third") | {"appended": "appended twice"}):
        for text in "second", "third":
            for name in names:
                ((M if name.endswith("own") else B) / name).write_text(text)
        with open(B / "appended", "a") as file:
            file.write(" twice")


def removed():
    files = ["gone", "reused", "replaced", "own", "bin/f", "versioned/f", "d/f"]
    create(*files, "new")
    eos("recycle", "config", "--add-bin", f"{E}/bin")
    eos("attr", "set", "sys.versioning=5", f"{E}/versioned")
    with checking(dict.fromkeys([*files, "d"], "ESTALE")):
        os.unlink(M / "own")
        os.rename(B / "new", B / "replaced")
        for name in "gone", "reused", "bin/f", "versioned/f", "d/f":
            os.unlink(B / name)
        os.rmdir(B / "d")
        os.mkdir(B / "d")
        for name in "reused", "own", "bin/f", "versioned/f", "d/f":
            (B / name).write_text("another file")


def outside():
    """The mount shows only the directory "in"."""
    create("in/stays", "in/leaves", "in/d/f", "inner/f", "f")
    foreign = {name: handle_of(A / name) for name in ("f", "inner", "inner/f", ".")}
    with checking({"stays": "in/stays", "leaves": "ESTALE", "d": "ESTALE", "d/f": "ESTALE"}, f"{E}/in"):
        require(foreign, dict.fromkeys(foreign, "ESTALE"), "outside the mount")
        assert contents(handle_of(A / "in/stays")) == "in/stays"
        os.rename(B / "in/leaves", B / "left")
        os.rename(B / "in/d", B / "d")

    create("in/e/f")
    with mounted(f"{E}/in"), opened(handle_of(A / "in/e")) as directory:
        os.rename(B / "in", B / "renamed")
        os.mkdir("still-inside", dir_fd=directory)
    assert (B / "renamed/e/still-inside").is_dir()


def try_as_user(handle, flags):
    """Opens a handle as an ordinary user who has only the capability that open_by_handle_at requires."""
    user = ["--reuid", str(USER), "--regid", str(USER), "--clear-groups"]
    capability = ["--inh-caps", "+dac_read_search", "--ambient-caps", "+dac_read_search"]
    command = ["setpriv", *user, *capability, sys.executable, __file__, "try_open", handle.hex(), str(flags)]
    return subprocess.check_output(command, text=True).strip()


def try_open(handle, flags):
    try:
        with opened(bytes.fromhex(handle), int(flags)) as file:
            if os.path.isdir(file):
                os.listdir(file)
        print("allowed")
    except OSError as error:
        print("denied" if error.errno in (errno.EACCES, errno.EPERM, errno.ESTALE) else error)


def permissions():
    create("public/f", "private/f", "posix/public", "posix/private", "posix/closed/f")
    eos("permissions", "posix", "--yes", f"{E}/posix")
    for name, mode in ("public", 755), ("private", 700), ("posix", 755), ("posix/private", 600), ("posix/closed", 700):
        eos("chmod", mode, f"{E}/{name}")
    expected = {
        ("public/f", os.O_RDONLY): "allowed",
        ("public", os.O_RDONLY): "allowed",
        ("posix/public", os.O_RDONLY): "allowed",
        ("public/f", os.O_WRONLY): "denied",
        ("private/f", os.O_RDONLY): "denied",
        ("private", os.O_RDONLY): "denied",
        ("posix/public", os.O_WRONLY): "denied",
        ("posix/private", os.O_RDONLY): "denied",
        ("posix/closed/f", os.O_RDONLY): "denied",
    }
    handles = {name: handle_of(A / name) for name, _ in expected}
    with mounted():
        for when in "before", "after":
            found = {(name, flags): try_as_user(handles[name], flags) for name, flags in expected}
            assert found == expected, f"{when} root has opened the files: {found.items() - expected.items()}"
            assert contents(handles["private/f"]) == "private/f"
            for handle in handles.values():
                contents(handle)


globals()[sys.argv[1]](*sys.argv[2:])
