"""
Reads and writes files on a mount for clients.Agent. The caller must not open them itself: each program that it starts
would close their descriptors, and so wait for the mount.

    mount_agent.py SOCKET MOUNT_POINT EOS_PATH
"""

import os
import socketserver
import sys

WRITE_FLAGS = {"create": os.O_CREAT | os.O_EXCL, "append": os.O_APPEND, "update": 0}


def read(path: str) -> bytes:
    with open(path, "rb") as file:
        os.posix_fadvise(file.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)
        return file.read()


class Connection(socketserver.StreamRequestHandler):
    """Keeps the files that it changes open until the connection ends, as a database or a logger does."""

    def handle(self) -> None:
        self.descriptors: dict[str, int] = {}
        while line := self.rfile.readline():
            verb, path, offset, length = line.decode().split()
            data = self.rfile.read(int(length))
            try:
                status, result = "ok", self.execute(verb, path.replace(sys.argv[3], sys.argv[2], 1), int(offset), data)
            except OSError as error:
                status, result = "failed", str(error).encode()
            self.wfile.write(f"{status} {len(result)}\n".encode() + result)

    def execute(self, verb: str, path: str, offset: int, data: bytes) -> bytes:
        if verb == "read":
            return read(path)
        if verb != "close":
            self.write(verb, path, offset, data)
        if verb in ("create", "close"):
            os.close(self.descriptors.pop(path))
        return b""

    def write(self, verb: str, path: str, offset: int, data: bytes) -> None:
        """Linux ignores the offset for a file that is open for appending."""
        if path not in self.descriptors:
            self.descriptors[path] = os.open(path, os.O_WRONLY | WRITE_FLAGS[verb], 0o600)
        if os.pwrite(self.descriptors[path], data, offset) != len(data):
            raise OSError(f"{path}: short write")
        os.fsync(self.descriptors[path])


class Server(socketserver.ThreadingUnixStreamServer):
    request_queue_size = 128


if __name__ == "__main__":
    Server(sys.argv[1], Connection).serve_forever()
