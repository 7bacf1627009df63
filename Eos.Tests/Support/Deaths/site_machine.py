"""
A machine of site.sh that can die. Its disks are ext4 on loop devices, and the site's switch can drop its packets.

    site_machine.py (install | power-off | power-on) HOST
"""

import os
import signal
import sys
import uuid
from pathlib import Path

from system import (
    check_unsynced_data_is_lost,
    create_disk,
    cut_disk_power,
    is_running,
    run,
    wait_for_exit,
    wait_until,
)

DISKS = {"system.img": "var/lib", "data.img": "srv"}
DATA_PORT = 8001


class Machine:
    def __init__(self, name: str) -> None:
        self.name = name
        self.folder = Path("/mnt") / name

    def run(self, *command: object, text: str = "") -> str:
        return run("on", self.name, *command, text=text)

    def install(self) -> None:
        """Gives a machine that has no node yet its disks, and the configuration of the package."""
        (self.folder / "eos.conf").write_text(Path("/mnt/repository/deploy/eos.conf").read_text())
        for image in DISKS:
            create_disk(self.folder / image, "64G")
        self._boot()

    def signal_node(self, number: signal.Signals) -> None:
        os.kill(self._pid("node"), number)

    def kill_node(self) -> None:
        self.signal_node(signal.SIGKILL)
        wait_for_exit(self._pid("node"))

    def start_node(self) -> None:
        """Starts the node unless it runs, as systemd would. The logs of earlier runs are kept."""
        if is_running(self._pid("node")):
            return
        with (self.folder / "earlier.log").open("a") as earlier:
            earlier.write((self.folder / "log").read_text())
        self.run("systemctl", "start", "eos")

    def count_unread_requests(self) -> int:
        """Counts the connections to the data port with bytes that the kernel has received and the node has not."""
        sockets = self.run("ss", "-Htn", "state", "established", f"sport = :{DATA_PORT}")
        return sum(line.split()[0] != "0" for line in sockets.splitlines())

    def drop_packets(self, *, inbound: bool, outbound: bool) -> None:
        """ARP still works, so nobody learns that the machine is unreachable."""
        to_machine = f"oifname {self.name} ether type ip drop" if inbound else ""
        from_machine = f"iifname {self.name} ether type ip drop" if outbound else ""
        rules = f"""
            table bridge {self.name} {{
              chain inbound {{
                type filter hook postrouting priority 0
                {to_machine}
              }}
              chain outbound {{
                type filter hook prerouting priority 0
                {from_machine}
              }}
            }}"""
        run("nft", "-f", "-", text=rules)

    def pass_packets(self) -> None:
        run("nft", "delete", "table", "bridge", self.name)

    def power_off(self) -> None:
        """The cable goes first, so that no peer sees a connection close."""
        self.signal_node(signal.SIGSTOP)
        run("ip", "link", "delete", self.name)
        for mount_point in DISKS.values():
            cut_disk_power(self._root / mount_point)
        self.kill_node()

        for mount_point in DISKS.values():
            self._unmount(f"/{mount_point}")
        os.kill(self._pid("pid"), signal.SIGKILL)

    def power_on(self) -> None:
        run("new-machine", self.name)
        self._boot()
        for mount_point in DISKS.values():
            check_unsynced_data_is_lost(self._root / mount_point)
        self.start_node()

    @property
    def _root(self) -> Path:
        return Path(f"/proc/{self._pid('pid')}/root")

    def _pid(self, file: str) -> int:
        return int((self.folder / file).read_text())

    def _boot(self) -> None:
        """A node learns from the boot id that its unsynced data may be gone."""
        boot_id = self.folder / "boot_id"
        boot_id.write_text(f"{uuid.uuid4()}\n")
        self.run("mount", "--bind", boot_id, "/proc/sys/kernel/random/boot_id")
        for image, mount_point in DISKS.items():
            self.run("mount", "-o", "loop", self.folder / image, f"/{mount_point}")

    def _unmount(self, mount_point: str) -> None:
        wait_until(lambda: self.run("umount", mount_point) == "", f"{mount_point} is unmounted", pause=0.1)


if __name__ == "__main__":
    verbs = {"install": Machine.install, "power-off": Machine.power_off, "power-on": Machine.power_on}
    verbs[sys.argv[1]](Machine(sys.argv[2]))
