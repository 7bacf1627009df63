"""Calls by path after another mount has replaced that path, for MountNameTests. The argument says what delays them."""
import contextlib
import ctypes
import os
import pathlib
import signal
import socket
import subprocess
import sys
import threading
import time
from concurrent.futures import ThreadPoolExecutor

OTHER, MOUNT = pathlib.Path(os.environ["A"]), pathlib.Path(os.environ["L"], "m")
CACHE, DELAY = 3, 5
CLONE_FS = 0x200
flowing = threading.Event()


def relay(node):
    """Passes connections on to a node while `flowing` is set, and returns the URL to connect to."""
    def copy(source, target):
        with contextlib.suppress(OSError), source:
            while data := source.recv(1 << 16):
                flowing.wait()
                target.sendall(data)

    def accept():
        while True:
            near, far = listener.accept()[0], socket.create_connection(node.split(":"))
            for ends in (near, far), (far, near):
                threading.Thread(target=copy, args=ends, daemon=True).start()

    listener = socket.create_server(("127.0.0.1", 0))
    threading.Thread(target=accept, daemon=True).start()
    return f"http://127.0.0.1:{listener.getsockname()[1]}"


def expect(wanted, got):
    assert got == wanted, got


def change_directory_and_write(path):
    """The thread gets a working directory of its own. A new process would stall the others until it has started."""
    expect(0, ctypes.CDLL(None).unshare(CLONE_FS))
    os.chdir(path.parent)
    pathlib.Path("extra").touch()
    os.chdir("/")


CALLS = {
    "overwrite": lambda path: path.write_text("rewritten"),
    "append": lambda path: path.open("a").write("more"),
    "read": lambda path: expect("today", path.read_text()),
    "read-new-name": lambda path: expect("new", path.with_name("added").read_text()),
    "read-by-symlink": lambda path: expect("today", path.with_name("current").read_text()),
    "delete": os.remove,
    "create": lambda path: path.with_name("extra").write_text("extra"),
    "mkdir": lambda path: path.with_name("extra").mkdir(),
    "chdir": change_directory_and_write,
    "chmod": lambda path: path.chmod(0o600),
    "utime": lambda path: os.utime(path, (7, 7)),
    "truncate": lambda path: os.truncate(path, 2),
    "rename": lambda path: path.rename(path.with_name("extra")),
    "link": lambda path: os.link(path, path.with_name("extra")),
}
JOBS = [(moved, call) for moved in ("file", "folder") for call in CALLS]


def result_of(top, job):
    return top / "-".join(job) / "out" / "result"


def prepare(job):
    result = result_of(OTHER, job)
    result.parent.mkdir(parents=True)
    result.write_text("yesterday")
    result.with_name("old").write_text("yesterday")
    result.with_name("current").symlink_to("old")


def cache(job):
    for name in "result", "current":
        result_of(MOUNT, job).with_name(name).stat()


def replace(job):
    result = result_of(OTHER, job)
    if job[0] == "file":
        result.rename(result.with_name("result.bak"))
        result.with_name("current").unlink()
    else:
        result.parent.rename(result.parent.with_name("kept"))
        result.parent.mkdir()
    result.write_text("today")
    result.with_name("added").write_text("new")
    result.with_name("current").symlink_to("result")


def check(job):
    out = result_of(OTHER, job).parent
    old = out / "result.bak" if job[0] == "file" else out.with_name("kept") / "result"
    text, status = old.read_text(), old.stat()
    expect(("yesterday", 0o644, 1, False), (text, status.st_mode & 0o777, status.st_nlink, status.st_mtime == 7))
    expect(False, (out.with_name("kept") / "extra").exists())


def run(delayed, node):
    os.umask(0o022)
    flowing.set()
    MOUNT.mkdir()
    words = ["eos", "mount", MOUNT, "--path", os.environ["E"], "--cache", str(CACHE), "--mgm", relay(node)]
    supervisor = subprocess.Popen([*words, "--foreground"])
    while not MOUNT.is_mount():
        assert supervisor.poll() is None
        time.sleep(0.1)
    worker = int(subprocess.check_output(["pgrep", "-P", str(supervisor.pid)]))

    with ThreadPoolExecutor(len(JOBS)) as threads:
        for step in prepare, cache, replace:
            list(threads.map(step, JOBS))
        if delayed == "node":
            flowing.clear()
        else:
            os.kill(worker, signal.SIGSTOP)
        calls = [threads.submit(CALLS[job[1]], result_of(MOUNT, job)) for job in JOBS]
        time.sleep(DELAY)
        flowing.set()
        os.kill(worker, signal.SIGCONT)
        errors = [call.exception() for call in calls]
        time.sleep(1.1)
        errors = [error or threads.submit(check, job).exception() for job, error in zip(JOBS, errors)]

    subprocess.run(["eos", "umount", MOUNT], check=True)
    expect({}, {job: error for job, error in zip(JOBS, errors) if error})


run(*sys.argv[1:])
