"""Cuts a mount off from its node, and checks which programs end and which wait.

Usage: mount-outage.py PORT, in an empty folder. $E is the directory to mount, and $B shows it through another mount.
"""

import contextlib
import os
import signal
import socket
import subprocess
import sys
import threading
import time
from pathlib import Path

# Each program writes to files of its own, reports that, and then waits for the outage before it makes its call.
PROGRAM = """
import os, sys, threading, time
name, count, call = sys.argv[1:]
files = [os.open(f"m/{name}/{i}", os.O_WRONLY | os.O_CREAT) for i in range(int(count))]
for file in files:
    os.write(file, b"unsaved")
print(flush=True)
sys.stdin.readline()
exec(call)
"""
KILLED = {
    "idle": (40, "time.sleep(999)"),
    "threads": (1, "threading.Thread(target=time.sleep, args=[999]).start(); time.sleep(999)"),
    "fsync": (1, "os.fsync(file)"),
    "close": (2, "os.close(file)"),
    "truncate": (1, "os.ftruncate(file, 7); os.fsync(file)"),
    "mkdir": (1, "os.mkdir('m/mkdir/new')"),
    "stat": (1, "time.sleep(4); os.stat('m/stat/missing')"),  # The mount caches its new directory for a second.
    "lock": (1, "os.lockf(file, os.F_LOCK, 0)"),
    "terminated": (1, "os.fsync(file)"),
}
WAITING = {
    "exit": (1, "os._exit(0)"),
    "exit-threads": (1, "threading.Thread(target=os._exit, args=[0]).start(); time.sleep(999)"),
    "synced": (1, "os.fsync(file)"),
}

connected = threading.Event()


def forward(source, target):
    with contextlib.suppress(OSError):
        while data := source.recv(65536):
            connected.wait()
            target.sendall(data)
    with contextlib.suppress(OSError):
        target.shutdown(socket.SHUT_RDWR)


def relay(listener, port):
    while True:
        client, _ = listener.accept()
        node = socket.create_connection(("127.0.0.1", port))
        for ends in (client, node), (node, client):
            threading.Thread(target=forward, args=ends, daemon=True).start()


def soon(condition, what):
    deadline = time.monotonic() + 60
    while not condition():
        assert time.monotonic() < deadline, what
        time.sleep(0.1)


def start(name, count, call):
    Path("m", name).mkdir()
    command = [sys.executable, "-c", PROGRAM, name, str(count), call]
    program = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE)
    assert program.stdout.readline(), f"{name} cannot write"
    return program


def check():
    programs = {name: start(name, *rest) for name, rest in (WAITING | KILLED).items()}
    connected.clear()
    for program in programs.values():
        program.stdin.close()
    soon(lambda: "Sync of process" in Path("log").read_text(), "the wait is not logged")

    for name in KILLED:
        assert programs[name].poll() is None, f"{name} has not waited"
        programs[name].send_signal(signal.SIGTERM if name == "terminated" else signal.SIGKILL)
    for name in KILLED:
        programs[name].wait(timeout=20)
    for name in WAITING:
        assert programs[name].poll() is None, f"{name} has ended before its data was stored"

    connected.set()
    for name in WAITING:
        assert programs[name].wait(timeout=60) == 0, name
    for name, (count, _) in (WAITING | KILLED).items():
        for i in range(count):
            file = Path(os.environ["B"], name, str(i))
            soon(lambda file=file: file.read_bytes() == b"unsaved", f"{file} is not stored")


def main():
    listener = socket.create_server(("127.0.0.1", 0))
    connected.set()
    threading.Thread(target=relay, args=(listener, int(sys.argv[1])), daemon=True).start()
    url = f"http://127.0.0.1:{listener.getsockname()[1]}"
    Path("m").mkdir()
    with Path("log").open("w") as log:
        mount = subprocess.Popen(
            ["eos", "mount", "m", "--path", os.environ["E"], "--mgm", url, "--foreground"], stderr=log
        )
    try:
        soon(lambda: os.path.ismount("m"), "no mount")
        check()
    finally:
        connected.set()
        mount.terminate()
        mount.wait()
        print(Path("log").read_text(), file=sys.stderr)


main()
