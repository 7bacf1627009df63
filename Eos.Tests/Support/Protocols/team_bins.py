"""
Members of a team delete by every interface, leave and join, and the team's recycle bin is compared with a model.

    team_bins.py SEED
"""
import os
import random
import re
import subprocess
import sys
import tempfile
import time
import types

from interfaces import (
    BEARER,
    BUCKETS,
    COLLEAGUE,
    OWNER,
    S3,
    STRANGER,
    USERS,
    Command,
    Http,
    Mount,
    Node,
    Refused,
    XRootD,
    admin,
    run,
)
from model import attempt, require

TOP = "/eos/dev/teams/lab"
NAMES = {OWNER: "owner", COLLEAGUE: "colleague", STRANGER: "stranger"}


def eos(user, *args):
    return attempt(run, "eos", "-r", user, user, *args)


class Team:
    """A team directory and what its bin should contain. The owner is always a member, and the stranger never."""

    def __init__(self, node, chance):
        self.node, self.chance, self.members, self.bin, self.count = node, chance, {OWNER, COLLEAGUE}, {}, 0
        self.by = {"s3": S3(node), "http": Http(node, "http"), "dav": Http(node, "dav"), "root": XRootD(node)}
        self.by |= {"eos": Command(), "mount": Mount(node.mounts[0])}
        made = admin(
            f"user add owner --uid {OWNER} --gid {OWNER}",
            f"user add stranger --uid {STRANGER} --gid {STRANGER}",
            "team add lab owner colleague",
            f"mkdir -p {BUCKETS}",
            f"ln {BUCKETS}/lab {TOP}",
            f"token --path {TOP}/ --tree --permission rwx --owner {OWNER} --expires 1d",
        )
        node.token = re.search(r"zteos64:\S+", made)[0]

    def create(self, is_tree):
        self.count += 1
        path = f"{TOP}/e{self.count}"
        entry = types.SimpleNamespace(path=path, file=f"{path}/f" if is_tree else path, data=path.encode())
        entry.owner, entry.is_private = self.chance.choice(sorted(self.members)), self.chance.random() < 0.3
        if is_tree:
            self.by["dav"].call(entry.owner, "MKCOL", path)
        self.by["dav"].write(entry.owner, entry.file, entry.data)
        if entry.is_private:
            admin(f"chmod 600 {entry.file}")
        return entry

    def delete(self, by, how):
        entry = self.create(how == "tree")
        user = OWNER if by in ("mount", "root") else self.chance.choice(sorted(self.members))
        caller = BEARER if by == "root" else user
        if how == "replace":
            self.by["dav"].write(user, f"{TOP}/new", b"new")
            self.by[by].rename(caller, f"{TOP}/new", entry.path)
            admin(f"mv {entry.path} {entry.path}.new")
        else:
            self.by[by].remove(caller, f"{BUCKETS}/lab{entry.path.removeprefix(TOP)}" if by == "s3" else entry.path)
        entry.key = self.listed(OWNER).get(entry.path)
        require(entry.key, f"{how} by {by} has not put {entry.path} into the team's bin")
        self.bin[entry.path] = entry

    def listed(self, user):
        return dict(re.findall(r"restore-path=(\S+) restore-key=(\S+)", eos(user, "recycle", "ls", "-m").decode()))

    def leave_or_join(self):
        admin(f"team {'leave' if COLLEAGUE in self.members else 'join'} lab colleague")
        self.members ^= {COLLEAGUE}
        time.sleep(0.5)

    def purge(self):
        eos(self.chance.choice(USERS), "recycle", "purge")

    def restore(self):
        if not self.bin:
            return
        user, entry = self.chance.choice(USERS), self.chance.choice(list(self.bin.values()))
        is_restored = not isinstance(eos(user, "recycle", "restore", entry.key), Refused)
        require(is_restored == (user in self.members), f"{NAMES[user]} restores {entry.path}: {is_restored}")
        if is_restored:
            del self.bin[entry.path]
            for reader in USERS:
                may_read = reader in self.members and (reader == entry.owner or not entry.is_private)
                data = attempt(self.by["dav"].read, reader, entry.file)
                require((data == entry.data) == may_read, f"{NAMES[reader]} reads {entry.file}: {data}")

    def check(self, user):
        wanted = set(self.bin) if user in self.members else set()
        require(set(self.listed(user)) == wanted, f"{NAMES[user]} does not list {sorted(wanted)}")

    def play(self):
        deletions = [(by, "file") for by in self.by] + [("dav", "tree"), ("eos", "replace"), ("mount", "replace")]
        for by, how in self.chance.sample(deletions, len(deletions)):
            self.delete(by, how)
            for action in self.chance.sample([self.leave_or_join, self.purge, self.restore], 2):
                action()
            self.check(self.chance.choice(USERS))
        self.check(OWNER)


def main():
    folder = tempfile.mkdtemp(prefix="eos-bins-", dir="/tmp")
    os.chmod(folder, 0o755)
    node = Node(folder)
    try:
        node.start(mounts=["a"])
        Team(node, random.Random(int(sys.argv[1]))).play()
    finally:
        node.stop()
        subprocess.run(["rm", "-rf", "--one-file-system", folder], check=False)


if __name__ == "__main__":
    main()
