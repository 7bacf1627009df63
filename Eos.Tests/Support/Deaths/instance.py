"""The first-day instance as the death table uses it: its machines, their roles, one user and a mirror."""

import contextlib
import http.client
import os
import re
import signal
import subprocess
import sys
from pathlib import Path

from clients import BUCKETS, S3, WebDav, trust_instance
from site_machine import Machine
from system import Failure, run, wait_until

USER = "una"
HOME = f"/eos/dev/home/{USER}"
LAPTOP = Path("/mnt/laptop")

# An update of a striped file needs one stripe more than a read, so this layout can spare the two disks of a machine.
LAYOUTS = {
    "2-replicas": ["default=replica"],
    "3-replicas": ["default=replica", "sys.forced.nstripes=3"],
    "erasure": ["default=rs:3+3"],
}


def as_user(*command: object) -> list[str]:
    return ["env", f"HOME={LAPTOP}", *(str(argument) for argument in command)]


def find(pattern: str, text: str) -> str:
    if match := re.search(pattern, text):
        return match[1]
    raise Failure(f"'{pattern}' is missing in: {text}")


class Instance:
    def __init__(self, dotnet_client: str) -> None:
        """dotnet_client is the assembly that runs ClientAgent.cs."""
        self.machines = [Machine(f"host{number}") for number in (1, 2, 3)]
        self._dotnet_client = dotnet_client
        self._agents: dict[str, str] = {}
        self._programs: dict[str, subprocess.Popen[bytes]] = {}
        self._mirror_token = ""

        for machine in self.machines:
            machine.run("mkdir", "/srv/second")
        self.admin(*(f"fs add {machine.name} /srv/second" for machine in self.machines))
        self.wait_until_whole()
        disks = re.findall(r"\bhost=(\S+).*? id=(\d+)", self.admin("fs ls -m"))
        self._host_of_disk: dict[str, str] = {disk: host for host, disk in disks}
        self._enroll()

    def admin(self, *lines: str) -> str:
        """Runs commands as root, in one process."""
        return self.machines[0].run("eos", "-b", text="".join(f"{line}\n" for line in lines))

    def wait_until_whole(self) -> None:
        def is_whole() -> bool:
            state = self.admin("fs ls -m", "qdb ls")
            disks = re.findall("stat.boot=booted.*stat.active=online", state)
            return len(disks) == 6 and len(re.findall("(voter|leader) +up-to-date", state)) == 3

        wait_until(is_whole, "all disks and members are back", pause=2)

    def set_layouts(self, folders: dict[str, str]) -> None:
        self.admin(*(f"attr set {value} {path}" for path, layout in folders.items() for value in LAYOUTS[layout]))

    def locate(self, paths: list[str]) -> list[list[str]]:
        """Returns the hosts of each file's replicas or stripes, beginning with its head."""
        lines = self.admin(*(f"fileinfo {path} -m" for path in paths)).splitlines()
        return [[self._host_of_disk[disk] for disk in re.findall(r" fsid=(\d+)", line)] for line in lines]

    def find_leader(self) -> str:
        return find(r"(host\d):\d+.* leader ", self.admin("qdb ls"))

    def find_master(self) -> str:
        return find(r"ns.mgm.leader=(host\d)", self.admin("ns -m"))

    def find_gateways(self) -> dict[str, str]:
        """Returns the host that the mount and the .NET client send their requests to, if they are connected."""
        sockets = run("ss", "-Htnp", "state", "established", "dport = :8443")
        clients = {program.pid: name for name, program in self._programs.items()}
        gateways = {}
        for number, pid in re.findall(r"\.(\d)\]?:8443 .*?pid=(\d+)", sockets):
            with contextlib.suppress(FileNotFoundError):
                parent = find(r"PPid:\s*(\d+)", Path(f"/proc/{pid}/status").read_text())
                if name := clients.get(int(pid)) or clients.get(int(parent)):
                    gateways[name] = f"host{number}"
        return gateways

    def webdav(self, host: str) -> WebDav:
        return WebDav(http.client.HTTPSConnection(host, 8444, context=trust_instance()), self.token)

    def s3(self, host: str) -> S3:
        return S3(host, *self.s3_credentials)

    def mount(self, name: str, path: str, *options: str) -> Path:
        folder = LAPTOP / name
        folder.mkdir()
        self.start(name, "eos", "mount", folder, "--path", path, "--foreground", "--spool", LAPTOP, *options)
        wait_until(folder.is_mount, f"{path} is mounted")
        return folder

    def signal_client(self, name: str, number: signal.Signals) -> None:
        os.killpg(self._programs[name].pid, number)

    def mount_agent(self) -> str:
        """Mounts the user's home at the first call. Returns the address of its agent."""
        if "mount" not in self._agents:
            folder = self.mount("mount", HOME)
            script = Path(__file__).with_name("mount_agent.py")
            self._start_agent("mount", [sys.executable, script], [folder, HOME])
        return self._agents["mount"]

    def dotnet_agent(self) -> str:
        """Starts the .NET client at the first call. Returns the address of its agent."""
        if "dotnet" not in self._agents:
            nodes = ",".join(f"https://{machine.name}:8443" for machine in self.machines)
            self._start_agent("dotnet", ["dotnet", self._dotnet_client, "client"], [nodes, "/mnt/ca.pem", self.token])
        return self._agents["dotnet"]

    def mirror(self) -> WebDav:
        """Starts a second instance that mirrors this one at the first call. Returns a client of the mirror."""
        if not self._mirror_token:
            self._start_mirror()
        return WebDav(http.client.HTTPConnection("box", 8002), self._mirror_token)

    def stop_clients(self) -> None:
        """Ends the mount too, which releases the programs that wait for it."""
        for program in self._programs.values():
            with contextlib.suppress(ProcessLookupError):
                os.killpg(program.pid, signal.SIGKILL)

    def _enroll(self) -> None:
        LAPTOP.mkdir()
        run(*as_user("eos", "login", find(r"(https://\S+)", self.admin(f"user add {USER}"))), text="una's password\n")
        key = run(*as_user("eos", "s3", "key", "add"))
        self.s3_credentials = find("KEY_ID=(.+)", key), find("ACCESS_KEY=(.+)", key)
        token = self.admin(f"token --path /eos/dev/ --tree --permission rwx --owner {USER} --expires 7d")
        self.token = token.split()[-1]

        for layout in LAYOUTS:
            self.create_bucket(f"{BUCKETS}/{layout}")
        self.set_layouts({f"{BUCKETS}/{layout}": layout for layout in LAYOUTS})
        run("install", "-D", "/mnt/ca.pem", "/mnt/authorities/ca.pem")
        run("openssl", "rehash", "/mnt/authorities")

    def create_bucket(self, path: str) -> None:
        def create() -> bool:
            self.s3("host1").create(path, b"")
            return True

        wait_until(create, "the node knows the new key")

    def _start_mirror(self) -> None:
        box = Machine("box")
        (box.folder / "eos.conf").write_text(Path("/mnt/repository/deploy/eos.conf").read_text())
        box.run("install", "-d", "/srv/eos")
        box.run("sudo", "-u", "eos", "eos", "server", "--init", "--host", "box", "--disk", "/srv/eos")
        box.run("systemctl", "start", "eos")
        wait_until(lambda: "stat.active=online" in box.run("eos", "fs", "ls", "-m"), "the second site is up", pause=2)
        box.run("eos", "network", "plain", "on")

        token = "token --path /eos/dev/ --tree --owner root --expires 365d"
        (box.folder / "source.token").write_text(self.admin(token))
        nodes = ",".join(f"https://{machine.name}:8443" for machine in self.machines)
        credentials = ["--token-file", box.folder / "source.token", "--authority", "/mnt/ca.pem"]
        box.run("eos", "mirror", "add", "/eos/dev", "--from", nodes, "/eos/dev", *credentials)
        self._mirror_token = box.run("eos", *token.split()).split()[-1]

    def _start_agent(self, client: str, program: list[object], arguments: list[object]) -> None:
        address = LAPTOP / f"{client}.socket"
        self.start(client if client not in self._programs else f"{client}-agent", *program, address, *arguments)
        wait_until(address.exists, f"the agent of the {client} client listens")
        self._agents[client] = str(address)

    def start(self, name: str, *command: object) -> None:
        with (LAPTOP / f"{name}.log").open("w") as log:
            self._programs[name] = subprocess.Popen(
                as_user(*command), stdin=subprocess.DEVNULL, stdout=log, stderr=log, start_new_session=True
            )
