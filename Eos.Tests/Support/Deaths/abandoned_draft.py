"""A root:// client gives up on a frozen data server. Its unsynced write must not overwrite what follows."""

import os
import signal
import subprocess
import sys
import time

from clients import Agent
from instance import HOME, Instance
from site_machine import Machine
from system import Failure, wait_until

PATH = f"{HOME}/shared/file"
SIZE = 200_000

# The client prints its data server, and then waits with the file open.
CLIENT = """
import sys
from XRootD import client
file = client.File()
assert file.open(sys.argv[1], client.flags.OpenFlags.UPDATE)[0].ok and file.write(b"draft", 0)[0].ok
print(file.get_property("DataServer"), flush=True)
sys.stdin.read()
"""


def abandon_draft(instance: Instance) -> Machine:
    """Returns the machine that has the draft, with its node frozen."""
    command = [sys.executable, "-c", CLIENT, f"roots://host1:1094/{PATH}?authz={instance.token}"]
    with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as client:
        server = client.stdout.readline() if client.stdout else ""
        machine = next(machine for machine in instance.machines if f"{machine.name}:" in server)
        machine.signal_node(signal.SIGSTOP)
        client.kill()
    return machine


def check(instance: Instance) -> None:
    instance.webdav("host1").make_folder(f"{HOME}/shared")
    instance.set_layouts({f"{HOME}/shared": "3-replicas"})
    instance.webdav("host1").create(PATH, bytes(SIZE))
    mount = Agent(instance.mount_agent())

    victim = abandon_draft(instance)
    time.sleep(5)
    mount.update(PATH, 0, b"newer")
    mount.close(PATH)
    time.sleep(5)
    victim.signal_node(signal.SIGCONT)
    instance.wait_until_whole()

    wait_until(lambda: "modified by another writer" in (victim.folder / "log").read_text(), "the draft is rejected", 60)
    for machine in instance.machines:
        if (found := instance.webdav(machine.name).read(PATH)) != b"newer".ljust(SIZE, b"\0"):
            raise Failure(f"{machine.name} reads {len(found)} bytes that begin with {found[:5]!r}")


if __name__ == "__main__":
    os.umask(0o077)
    site = Instance(dotnet_client="")
    try:
        check(site)
    finally:
        site.stop_clients()
