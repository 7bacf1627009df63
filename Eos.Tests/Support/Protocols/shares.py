"""
An owner shares, unshares, renames and closes parts of a home, and what others can do is compared with a model.
Then she moves and copies folders into a team's directory by every interface.

    shares.py SEED
"""
import os
import random
import re
import subprocess
import sys
import tempfile
import time
import urllib.parse

from interfaces import (
    BEARER,
    COLLEAGUE,
    OWNER,
    STRANGER,
    Command,
    Http,
    Mount,
    Node,
    Refused,
    XRootD,
    admin,
    request,
    run,
)
from model import attempt, require

HOME, TEAM = "/eos/dev/home/owner", "/eos/dev/teams/lab"
RECIPIENTS = {"colleague": {COLLEAGUE}, "stranger": {STRANGER}, "lab": {COLLEAGUE}, "link": {BEARER}}
STEPS = 20


def eos(*args):
    return run("eos", "-r", OWNER, OWNER, *args).decode()


class Entry:
    """A directory, or a file with its data. It keeps its shares, by recipient, wherever it moves."""

    def __init__(self, parent, name, data=None):
        self.parent, self.name, self.data, self.is_private, self.shares = parent, name, data, False, {}

    @property
    def path(self):
        return f"{self.parent.path}/{self.name}" if self.parent else HOME

    def is_within(self, other):
        return self is other or (self.parent is not None and self.parent.is_within(other))

    def allows(self, user, writes):
        if any(user in RECIPIENTS[name] and (is_writable or not writes) for name, is_writable in self.shares.items()):
            return True
        return not self.is_private and self.parent is not None and self.parent.allows(user, writes)


class Link:
    """The URL of the newest link, by which only the shared entry and those below it can be named."""

    def __init__(self, node):
        self.node, self.entry = node, None

    def call(self, method, path, body=None):
        if not self.entry or not f"{path}/".startswith(f"{self.entry.path}/"):
            raise Refused(f"{path} is outside the link")
        target = f"/s/{self.node.token}{path.removeprefix(self.entry.path)}"
        return request(self.node.at["http"], method, target, body).body

    def read(self, user, path):
        return self.call("GET", path)

    def write(self, user, path, data):
        self.call("PUT", path, data)

    def names(self, user, path):
        return self.call("GET", path).decode().split()


class Home:
    def __init__(self, node, chance):
        self.node, self.chance, self.entries, self.count = node, chance, [Entry(None, "")], 0
        self.by = {"dav": Http(node, "dav"), "http": Http(node, "http"), "mount": Mount(node.mounts[0])}
        self.by |= {"eos": Command(), "root": XRootD(node)}
        admin(
            f"user add owner --uid {OWNER} --gid {OWNER}",
            f"user add stranger --uid {STRANGER} --gid {STRANGER}",
            "team add lab owner colleague",
        )
        node.token, self.link = "none", Link(node)
        for _ in range(10):
            self.create()

    def directories(self):
        return [entry for entry in self.entries if entry.data is None]

    def create(self):
        """A mount makes a directory with mode 755, and WebDAV with the inherited mode."""
        self.count += 1
        entry = Entry(self.chance.choice(self.directories()), f"e{self.count}")
        if self.count % 2 == 0:
            entry.data = entry.name.encode()
            self.by[self.chance.choice(["dav", "mount"])].write(OWNER, entry.path, entry.data)
        elif self.chance.random() < 0.5:
            self.by["dav"].call(OWNER, "MKCOL", entry.path)
        else:
            with self.by["mount"].acting(OWNER) as local:
                os.mkdir(local(entry.path))
        self.entries.append(entry)

    def share(self):
        entry, name = self.chance.choice(self.entries[1:]), self.chance.choice(list(RECIPIENTS))
        if name == "link":
            for other in self.entries:  # Only the newest link is tried.
                other.shares.pop("link", None)
            self.node.token = re.search(r"/s/(\S+)", eos("share", "add", entry.path, "--link"))[1]
            self.link.entry = entry
        entry.shares[name] = name != "link" and self.chance.random() < 0.5
        if name != "link":
            eos("share", "add", entry.path, "--with", name, *["--write"] * entry.shares[name])

    def unshare(self):
        if shared := [entry for entry in self.entries if entry.shares]:
            entry = self.chance.choice(shared)
            eos("share", "rm", entry.path)
            entry.shares.clear()

    def move(self):
        entry = self.chance.choice(self.entries[1:])
        target = self.chance.choice([one for one in self.directories() if not one.is_within(entry)])
        self.count += 2
        self.by["dav"].rename(OWNER, entry.path, f"{target.path}/m{self.count}")
        entry.parent, entry.name = target, f"m{self.count}"
        time.sleep(1.2)

    def close_or_open(self):
        entry = self.chance.choice(self.entries[1:])
        entry.is_private = not entry.is_private
        admin(f"chmod {'700' if entry.is_private else '777'} {entry.path}")

    def check(self):
        for entry in self.entries:
            self.check_entry(entry, BEARER, "link", self.link)
            by_code = attempt(self.by["dav"].names, BEARER, entry.path)
            require(isinstance(by_code, Refused), f"the code of a link lists {entry.path} by WebDAV")
            for user in COLLEAGUE, STRANGER:
                names = [name for name, one in self.by.items() if user in one.users]
                name = self.chance.choices(names, [{"eos": 0.02, "root": 0.2}.get(one, 1) for one in names])[0]
                self.check_entry(entry, user, name, self.by[name])

    def check_entry(self, entry, user, name, by):
        what = f"{user} by {name}: {entry.path}"
        if entry.data is None:
            listed = attempt((by if hasattr(by, "names") else self.by["dav"]).names, user, entry.path)
            require(isinstance(listed, list) == entry.allows(user, False), f"list of {what} gives {listed}")
            return
        read = attempt(by.read, user, entry.path)
        require(read == entry.data if entry.allows(user, False) else isinstance(read, Refused), f"{what} gives {read}")
        data = f"{self.chance.random()}".encode()
        written = attempt(by.write, user, entry.path, data)
        require(isinstance(written, Refused) != entry.allows(user, True), f"write of {what} gives {written}")
        entry.data = entry.data if isinstance(written, Refused) else data

    def give_to_team(self):
        mount, dav = self.by["mount"], self.by["dav"]
        issued = admin(f"token --path /eos/dev/ --tree --permission rwx --owner {OWNER} --expires 1d")
        self.node.token = re.search(r"zteos64:\S+", issued)[0]

        def local(path):
            return mount.root + path.removeprefix("/eos")

        def shell(*args):
            run("setpriv", "--reuid", OWNER, "--regid", OWNER, "--clear-groups", *args)

        ways = {
            "eos-mv": lambda a, b: eos("mv", a, b),
            "eos-cp": lambda a, b: eos("cp", "-r", a + "/", b + "/"),
            "eos-sync": lambda a, b: [eos("sync", "--widen", local(a), b) for _ in range(2)],
            "dav-move": lambda a, b: dav.rename(OWNER, a, b),
            "dav-copy": lambda a, b: dav.call(OWNER, "COPY", a, Destination=urllib.parse.quote(b)),
            "mount-mv": lambda a, b: shell("mv", local(a), local(b)),
            "mount-cp": lambda a, b: shell("cp", "-r", local(a), local(b)),
            "mount-cp-a": lambda a, b: shell("cp", "-a", local(a), local(b)),
            "root-mv": lambda a, b: self.by["root"].rename(BEARER, a, b),
        }
        for name, give in ways.items():
            source, target = f"{HOME}/{name}", f"{TEAM}/{name}"
            for directory in source, f"{source}/sub", f"{source}/closed":
                dav.call(OWNER, "MKCOL", directory)
                dav.write(OWNER, f"{directory}/f", b"data")
            admin(f"chmod 700 {source}/closed", f"chmod 600 {source}/f")
            give(source, target)
            dav.write(COLLEAGUE, f"{target}/sub/other", b"new")
            require(attempt(dav.write, OWNER, f"{target}/sub/other", b"") is None, f"{name} passes no access on")
            for path in f"{target}/sub/f", f"{target}/sub/new":
                require(attempt(dav.write, COLLEAGUE, path, b"new") is None, f"{name} leaves {path} closed")
            for path in f"{target}/f", f"{target}/closed/f":
                require(isinstance(attempt(dav.read, COLLEAGUE, path), Refused), f"{name} opens {path}")


def main():
    folder = tempfile.mkdtemp(prefix="eos-shares-", dir="/tmp")
    os.chmod(folder, 0o755)
    os.umask(0o022)
    node = Node(folder)
    try:
        node.start(mounts=("a",))
        home = Home(node, random.Random(int(sys.argv[1])))
        steps = [home.create, home.share, home.unshare, home.move, home.close_or_open]
        for step in home.chance.choices(steps, [2, 5, 1, 2, 2], k=STEPS):
            print(step.__name__, flush=True)
            step()
            home.check()
        home.give_to_team()
    finally:
        node.stop()
        subprocess.run(["rm", "-rf", "--one-file-system", folder], check=False)


if __name__ == "__main__":
    main()
