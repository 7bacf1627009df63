"""
Silent faults for nodes that share the loopback network, as those of most chaos runs do.

    loopback_machine.py sandbox COMMAND...       runs a chaos run in new network and mount namespaces, if it can
    loopback_machine.py install MACHINE FOLDER   moves a node's folder to a disk that can lose power
    loopback_machine.py add-disk MACHINE FOLDER  adds an ext4 that is mounted from a loop device
    loopback_machine.py run MACHINE COMMAND...   starts the node
    loopback_machine.py begin MACHINE PID (power-loss | silent | drop-in | drop-out)
    loopback_machine.py end MACHINE              ends the fault; after a power loss, the caller starts the node
    loopback_machine.py remove MACHINE

MACHINE is a folder for the state of one machine. All but `sandbox` work only inside a sandbox.
"""

import os
import re
import shutil
import signal
import sys
import tempfile
import uuid
from pathlib import Path

from system import (
    Failure,
    check_unsynced_data_is_lost,
    create_disk,
    cut_disk_power,
    run,
    wait_for_exit,
    wait_until,
)

# This variable names the network namespace of the sandbox. No other one's firewall is ever changed.
SANDBOX = "EOS_CHAOS_NETWORK"

# Each machine has a group id of its own, which is derived from the inode number of its folder.
FIRST_GROUP = 2**20

# Mounts are shared within the sandbox, so that no node's own namespace keeps another node's disk mounted.
ENTER_SANDBOX = f"""
    ip link set lo up && mount --make-rshared / && export {SANDBOX}=$(readlink /proc/self/ns/net) && exec "$@"
    """
TRY_SANDBOX = """
    nft add table inet trial && ss -K sport = :1 && setpriv --regid 1 --keep-groups mount -o loop "$0" "${0%/*}"
    """
BOOT = 'mount --bind "$0" /proc/sys/kernel/random/boot_id && exec "$@"'


def enter_sandbox(command: list[str]) -> None:
    try:
        with tempfile.TemporaryDirectory() as folder:
            create_disk(Path(folder, "trial"), "8M")
            run("unshare", "-nm", "sh", "-c", TRY_SANDBOX, Path(folder, "trial"))
    except (Failure, OSError):
        print("no silent faults: they need root, loop devices and the programs of .ci/install", flush=True)
        os.execvp(command[0], command)
    os.execvp("unshare", ["unshare", "-nm", "sh", "-c", ENTER_SANDBOX, "sh", *command])


def list_sockets(pid: int, state: str) -> list[tuple[str, str]]:
    """Returns the local and the remote port of a process's TCP sockets."""
    lines = run("ss", "-Htnp", "state", state).splitlines()
    return [(match[1], match[2]) for line in lines if (match := re.search(rf":(\d+) +\S+:(\S+) .*pid={pid},", line))]


class Machine:
    """The node's packets are those of the sockets that it had when the fault began, and those of its group id."""

    def __init__(self, folder: Path) -> None:
        self._folder = folder
        self._group = FIRST_GROUP + folder.stat().st_ino % 2**30
        self._table = f"machine{self._group}"

    def install(self, node: Path) -> None:
        """A folder that is a mount point already stays on its disk."""
        self._write("boot_id", f"{uuid.uuid4()}\n")
        self._write("disks", "")
        if not node.is_mount():
            contents = self._folder / "contents"
            run("cp", "-a", node, contents)
            create_disk(self._folder / "disk.img", "16G")
            run("mount", "-o", "loop", self._folder / "disk.img", node)
            (node / "lost+found").rmdir()
            run("cp", "-a", f"{contents}/.", node)
            shutil.rmtree(contents)
            self._write("installed", f"{node}")
        self.add_disk(node)

    def add_disk(self, mount_point: Path) -> None:
        """The files that the caller has put there must survive a power loss."""
        run("sync", "--file-system", mount_point)
        self._write("disks", f"{self._read('disks')}{mount_point}\n")

    def remove(self) -> None:
        if (self._folder / "installed").exists() and Path(self._read("installed")).is_mount():
            run("umount", "--lazy", self._read("installed"))

    def run_node(self, command: list[str]) -> None:
        """A node learns from the boot id that its unsynced data may be gone."""
        group = ["setpriv", "--regid", f"{self._group}", "--keep-groups"]
        boot = ["sh", "-c", BOOT, f"{self._folder}/boot_id"]
        os.execvp("unshare", ["unshare", "-m", "--propagation", "slave", *boot, *group, *command])

    def begin(self, pid: int, fault: str) -> None:
        os.kill(pid, signal.SIGSTOP)
        listening = [port for port, _ in list_sockets(pid, "listening")]
        connected = [ports for ports in list_sockets(pid, "connected") if ports[0] not in listening]
        self._drop_packets(listening, connected, inbound=fault != "drop-out", outbound=fault != "drop-in")
        if fault == "power-loss":
            self._power_off(pid)
            self._forget_connections(listening, connected)
        else:
            os.kill(pid, signal.SIGCONT)

    def end(self) -> None:
        run("nft", "delete", "table", "inet", self._table)

    def _drop_packets(
        self, listening: list[str], connected: list[tuple[str, str]], *, inbound: bool, outbound: bool
    ) -> None:
        """Packets are dropped as they arrive, so their sender notices nothing. No new connection is completed."""
        rules = []
        for own, other in [("dport", "sport")] * inbound + [("sport", "dport")] * outbound:
            rules += [f"tcp {own} {port} drop" for port in listening]
            rules += [f"tcp {own} {port} tcp {other} {peer} drop" for port, peer in connected]
        table = f"""
            table inet {self._table} {{
              chain input {{
                type filter hook input priority 0
                {"; ".join(rules)}
              }}
              chain output {{
                type filter hook output priority 0
                meta skgid {self._group} tcp flags & syn == syn drop
              }}
            }}"""
        run("nft", "-f", "-", text=table)

    def _power_off(self, pid: int) -> None:
        disks = [Path(line) for line in self._read("disks").splitlines()]
        for disk in disks:
            cut_disk_power(disk)
        os.kill(pid, signal.SIGKILL)
        wait_for_exit(pid)

        for disk in disks:
            remount(disk)
            check_unsynced_data_is_lost(disk)
        self._write("boot_id", f"{uuid.uuid4()}\n")

    @staticmethod
    def _forget_connections(listening: list[str], connected: list[tuple[str, str]]) -> None:
        """The kernel would otherwise close the dead node's connections as soon as their packets pass again."""
        own = [f"sport = :{port}" for port in listening]
        own += [f"( sport = :{port} and dport = :{peer} )" for port, peer in connected]
        if own:
            run("ss", "-Ktn", "state", "connected", " or ".join(own))

    def _read(self, name: str) -> str:
        return (self._folder / name).read_text()

    def _write(self, name: str, text: str) -> None:
        (self._folder / name).write_text(text)


def remount(disk: Path) -> None:
    device = run("findmnt", "--noheadings", "--output", "SOURCE", "--mountpoint", disk).strip()
    image = run("losetup", "--noheadings", "--output", "BACK-FILE", device).strip()
    wait_until(lambda: run("umount", disk) == "", f"{disk} is unmounted", pause=0.1)
    run("mount", "-o", "loop", image, disk)


def main(arguments: list[str]) -> None:
    os.environ["PATH"] += ":/usr/sbin"
    if arguments[0] == "sandbox":
        enter_sandbox(arguments[1:])
    if os.environ.get(SANDBOX) != os.readlink("/proc/self/ns/net"):
        raise Failure("this is not the network of a sandbox")

    match arguments:
        case ["install", machine, folder]:
            Machine(Path(machine)).install(Path(folder))
        case ["add-disk", machine, folder]:
            Machine(Path(machine)).add_disk(Path(folder))
        case ["run", machine, *command]:
            Machine(Path(machine)).run_node(command)
        case ["begin", machine, pid, fault]:
            Machine(Path(machine)).begin(int(pid), fault)
        case ["end", machine]:
            Machine(Path(machine)).end()
        case ["remove", machine]:
            Machine(Path(machine)).remove()
        case _:
            sys.exit(__doc__)


if __name__ == "__main__":
    main(sys.argv[1:])
