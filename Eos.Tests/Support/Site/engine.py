"""engine.py ARGUMENTS: plays the part of `docker` on the machines of site.sh, for the lines of the manual.

A container is a process on one of the machines, with the entry point and the health check of the Containerfile. A
published port is a TCP proxy on the laptop, so the node sees the laptop's address, as it would see that of a bridge.
Its state is in /mnt/engine. Every node gets the settings in /mnt/engine.conf.
"""

import argparse
import contextlib
import json
import os
import re
import shlex
import signal
import socket
import subprocess
import sys
import threading
import time
from pathlib import Path

import yaml

STATE = Path("/mnt/engine")
ADDRESSES = {"host1": "10.9.0.1", "host2": "10.9.0.2", "host3": "10.9.0.3", "box": "10.9.0.4"}


def instruction(name):
    text = (STATE / "image").read_text().replace("/usr/lib/eos/", "/mnt/repository/deploy/")
    return "".join(re.findall(rf"^{name} (.*)", text, re.MULTILINE))


def load(name):
    return json.loads((STATE / f"{name}.json").read_text())


def inside(container, command):
    mounts = "mkdir -p /run/eos\n"
    for volume, folder in (pair.split(":") for pair in container["volumes"]):
        mounts += f"mkdir -p {STATE}/volumes/{volume} {folder}; mount --bind {STATE}/volumes/{volume} {folder}\n"
    image = [pair for pair in instruction("ENV").split() if not pair.startswith("PATH=")]
    variables = [f"PATH={os.environ['PATH']}", "HOME=/var/lib/eos", *image, *container["variables"]]
    shell = ["unshare", "-m", "sh", "-ec", mounts + 'exec "$@"', "sh"]
    return ["on", container["machine"], *shell, "env", "-i", *variables, *command]


def copy(source, target):
    with contextlib.suppress(OSError):
        while data := source.recv(65536):
            target.sendall(data)
    with contextlib.suppress(OSError):
        target.shutdown(socket.SHUT_WR)


def publish(listener, address):
    while True:
        client, _ = listener.accept()
        try:
            node = socket.create_connection(address)
        except OSError:
            client.close()
            continue
        for pair in (client, node), (node, client):
            threading.Thread(target=copy, args=pair, daemon=True).start()


def numbers(ports):
    first, _, last = ports.partition("-")
    return range(int(first), int(last or first) + 1)


def supervise(name):
    container = load(name)
    for *_, outer, inner in (ports.split(":") for ports in container["ports"]):
        for port, target in zip(numbers(outer), numbers(inner)):
            ends = socket.create_server(("", port)), (ADDRESSES[container["machine"]], target)
            threading.Thread(target=publish, args=ends, daemon=True).start()
    entry = json.loads(instruction("ENTRYPOINT"))
    arguments = container["arguments"] or json.loads(instruction("CMD") or "[]")
    node = subprocess.Popen(inside(container, [*entry[entry.index("--") + 1 :], *arguments, "--config", "/mnt/engine.conf"]))
    (STATE / f"{name}.pid").write_text(str(node.pid))
    node.wait()
    (STATE / f"{name}.pid").unlink()


def start(name, **container):
    (STATE / f"{name}.json").write_text(json.dumps(container))
    (STATE / f"{name}.pid").touch()
    with open(STATE / f"{name}.log", "w") as log:
        subprocess.Popen([sys.executable, __file__, "supervise", name], stdin=subprocess.DEVNULL, stdout=log, stderr=log)


def stop(name):
    os.kill(int((STATE / f"{name}.pid").read_text()), signal.SIGTERM)
    while (STATE / f"{name}.pid").exists():
        time.sleep(0.1)


def is_healthy(name):
    check = instruction("HEALTHCHECK").partition(" CMD ")[2]
    return subprocess.call(inside(load(name), ["sh", "-c", check]), stdout=subprocess.DEVNULL) == 0


def wait(name):
    while not is_healthy(name):
        if not (STATE / f"{name}.pid").exists():
            sys.exit(f"{name} has exited:\n{(STATE / f'{name}.log').read_text()}")
        time.sleep(0.1)


def run(arguments):
    parser = argparse.ArgumentParser()
    parser.add_argument("-d", action="store_true", required=True)
    parser.add_argument("--name", required=True)
    for option in "-v", "-p", "-e":
        parser.add_argument(option, action="append", default=[])
    parser.add_argument("image", choices=["eos"])
    parser.add_argument("rest", nargs=argparse.REMAINDER)
    given = parser.parse_args(arguments)
    start(given.name, machine="box", volumes=given.v, ports=given.p, variables=given.e, arguments=given.rest)


def substitute(match):
    """Returns a variable's value. Its default replaces an unset value, and after a colon also an empty one."""
    name, colon, default = match.groups()
    value = os.environ.get(name, default)
    return json.dumps(value or (default if colon else ""))


def compose_up(file):
    text = re.sub(r"\$\{(\w+)(:?)-([^}]*)\}", substitute, Path(file).read_text())
    services = yaml.safe_load(text)["services"]
    names = "".join(f"{address} {service['hostname']}\n" for address, service in zip(ADDRESSES.values(), services.values()))
    for machine, (name, service) in zip(ADDRESSES, services.items()):
        with open(f"/mnt/{machine}/hosts", "a") as hosts:
            hosts.write(names)
        variables = [f"{key}={value}" for key, value in service["environment"].items()]
        ports, arguments = service.get("ports", []), shlex.split(service["command"])
        start(name, machine=machine, volumes=service["volumes"], ports=ports, variables=variables, arguments=arguments)
    for name in services:
        wait(name)


STATE.mkdir(exist_ok=True)
match sys.argv[1:]:
    case ["build", "-f", file, "-t", "eos", _]:
        (STATE / "image").write_text(Path(file).read_text())
    case ["run", *arguments]:
        run(arguments)
    case ["supervise", name]:
        supervise(name)
    case ["logs", name] | ["compose", "-f", _, "logs", name]:
        print((STATE / f"{name}.log").read_text())
    case ["exec", name, *command]:
        sys.exit(subprocess.call(inside(load(name), command)))
    case ["stop", "-t", _, name]:
        stop(name)
    case ["rm", name]:
        (STATE / f"{name}.json").unlink()
    case ["healthcheck", "run", name]:  # As in Podman.
        sys.exit(0 if is_healthy(name) else "unhealthy")
    case ["wait", "--condition", "healthy", name]:  # As in Podman.
        wait(name)
    case ["compose", "-f", file, "up", "-d", "--wait"]:
        compose_up(file)
    case other:
        sys.exit(f"engine.py does not know: {other}")
