"""
Random users do random things to one bucket by every interface, and the node is compared with a model after each step.

    model.py FIRST_SEED (SEEDS | MINUTESm) [--all]

It ends at the first fault, which it shrinks to a short script. With --all it names the first fault of each seed instead.
"""
import collections, contextlib, glob, json, os, random, re, sys, tempfile, time, types
from interfaces import *

FEATURES = "s3-versions eos-versions bin lock quota tape min-size lru lifecycle links erasure drain posix".split()
KEYS = ["a", "b", "d/a", "d/b"]
STEPS = 40
ACTIONS = dict(write=8, write_parts=3, append=3, remove=3, rename=3, read=4, save=2, link=2, unlink=1, deny=1, share=1)
ACTIONS |= dict(move_folder=1, prune=1, undo=0.4, replace_tree=0.5, guess=0.5, skip=0.5, ban=0.3, expire=0.2)
ACTIONS |= dict(discard=0.7, hide=1, forbid=0.5, disable=0.3, join=0.6, grant=0.6, revoke=0.4, hold=2, buffer=2)
ACTIONS |= dict(share_and_save=1.5, save_private=1, use_team_bin=0.6)
GUEST, MEMBER, TEAM = 2004, 2005, "/eos/dev/teams/crew"


class Fault(Exception):
    pass


def require(holds, text):
    if not holds:
        raise Fault(text)


def attempt(call, *args, **more):
    """The result of a call, or its refusal."""
    try:
        return call(*args, **more)
    except Refused as refusal:
        return refusal


def soon(condition):
    deadline, pause = time.monotonic() + 120, 0.2
    while not condition() and time.monotonic() < deadline:
        time.sleep(pause)
        pause = min(pause * 1.3, 2)
    return condition()


def plan(seed, interfaces):
    """The features and steps of a seed. They do not depend on any answer, so steps can be left out."""
    chance = random.Random(seed)
    features = {feature for feature in FEATURES if chance.random() < (0.2 if feature == "lock" else 0.45)}
    if "lock" in features:
        features.add("s3-versions")
    if seed % 2:
        features.add("mirror")
    if seed % 3 == 1:
        features.add("snapshots")
    steps, weights = [], ACTIONS | (dict(join=3, grant=3) if "posix" in features else {})
    weights |= dict(forbid=3) if "links" in features else {}
    for number in range(STEPS):
        action = chance.choices(list(weights), list(weights.values()))[0] if number > 3 else "write"
        able = [name for name, one in interfaces.items() if hasattr(one, action)] or ["a"]
        by = chance.choices(able, [0.2 if name == "eos" else 1 for name in able])[0]
        users = interfaces[by].users
        user = chance.choices(users, [1 if one in (STRANGER, ANONYMOUS) else 3 for one in users])[0]
        steps.append((action, by, user, *chance.sample(KEYS, 2), f"{seed}.{number};".encode() * chance.randint(2, 9)))
    return features, steps


class Run:
    """One bucket and what it should contain."""

    count = 0

    def __init__(self, node, interfaces, features):
        Run.count += 1
        self.node, self.by, self.on = node, interfaces, features
        self.s3, self.dav, self.mount = interfaces["s3"], interfaces["dav"], interfaces["a"]
        self.top, self.outside = f"{BUCKETS}/run{Run.count}", f"/eos/dev/run{Run.count}"
        self.copy = f"{BUCKETS}/copy{Run.count}"
        self.files, self.links, self.versions, self.is_shared = {}, {}, {}, True
        self.changes, self.events, self.snapshots = collections.Counter(), [], {}

    def set_up(self):
        top, on, s3 = self.top, self.on, self.s3
        s3.call(OWNER, "PUT", top + "/", b"", x_amz_bucket_object_lock_enabled=str("lock" in on).lower())
        if "s3-versions" in on:
            body = "<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>"
            s3.call(OWNER, "PUT", top + "/", body, "versioning")
        if "lock" in on:
            rule = "<Rule><DefaultRetention><Mode>COMPLIANCE</Mode><Days>1</Days></DefaultRetention></Rule>"
            body = f"<ObjectLockEnabled>Enabled</ObjectLockEnabled>{rule}"
            s3.call(OWNER, "PUT", top + "/", f"<ObjectLockConfiguration>{body}</ObjectLockConfiguration>", "object-lock")
        if "lifecycle" in on:
            rule = "<Rule><Status>Enabled</Status><Filter/><Expiration><Days>1</Days></Expiration></Rule>"
            s3.call(OWNER, "PUT", top + "/", f"<LifecycleConfiguration>{rule}</LifecycleConfiguration>", "lifecycle")
        self.settings = {
            "eos-versions": [f"attr set sys.versioning=100 {top}"],
            "bin": [f"recycle config --add-bin {top}"],
            "quota": [f"quota set -g 99 -v 1G -p {top}"],
            "tape": [f"attr set 'sys.workflow.sync::closew.default=bash:log:<eos::wfe::path>' {top}"],
            "min-size": [f"attr set sys.forced.minsize=5 {top}"],
            "lru": [f"attr set 'sys.lru.expire.match=old.*:1s' {top}"],
            "erasure": [f"attr set sys.forced.layout=rs:2+1 {top}"],
            "drain": ["fs config 1 configstatus=drain"],
            "posix": [f"permissions posix --yes {top}"],
        }
        made = admin(
            f"attr rm sys.permissions {top}",  # The bucket is an older tree, unless the feature "posix" converts it.
            f"attr set sys.acl=u:{OWNER}:rwx,u:{COLLEAGUE}:rwx {top}",
            *[command for feature in sorted(on) for command in self.settings.get(feature, [])],
            f"mkdir -p {top}/d {self.outside}",
            *[f"chown {OWNER}:{OWNER} {path}" for path in (f"{top}/d", self.outside)],
            f"chmod 700 {self.outside}",
            f"token --path {top}/ --tree --permission rwx --owner {OWNER} --expires {int(time.time()) + 3600}",
        )
        self.node.token = re.search(r"zteos64:\S+", made)[0]
        if "mirror" in on:
            with open(f"{self.node.folder}/token", "w") as file:
                file.write(admin(f"token --path {top}/ --tree --permission rx --owner root --expires 1d").split()[-1])
            source = f"--from http://{self.node.at['http']} {top} --token-file {self.node.folder}/token"
            admin(f"tree add {top}", f"mirror add {self.copy} {source}")
        if "snapshots" in on:
            admin(f"snapshot enable {top}")
        self.node.take_events()

    def tear_down(self):
        if "mirror" in self.on:
            admin(f"mirror rm {self.copy}")
        if "snapshots" in self.on:
            admin(*[f"snapshot rm {self.top} {name}" for name in self.snapshots], f"snapshot disable {self.top}")
        if "drain" in self.on:
            admin("fs config 1 configstatus=rw")

    def path(self, key):
        return f"{self.top}/{key}"

    def may(self, user):
        return user in (OWNER, BEARER) or (user == COLLEAGUE and self.is_shared)

    def may_read(self, user, key):
        return self.may(user) and not (user == COLLEAGUE and key in self.files and self.files[key].is_denied)

    def may_change(self, user, by, key):
        """S3 adds a version to a locked key. File protocols would change the file."""
        return self.may(user) and not ("lock" in self.on and key in self.files and by != "s3")

    def expect(self, is_allowed, call, *args):
        """Makes a call, which must succeed exactly if the model allows it."""
        answer = attempt(call, *args)
        is_done = not isinstance(answer, Refused)
        require(is_done == is_allowed, "succeeds although the model denies it" if is_done else f"is refused: {answer}")
        return is_done

    def note(self, operation, by, user, key):
        self.changes[operation, self.path(key), OWNER if user == BEARER else user] += 1
        if operation == "WRITE":
            self.events.append(self.path(key))

    def has_links(self, key):
        return self.files.get(key) is not None and any(file is self.files[key] for file in self.links.values())

    def require_kept(self, key, old):
        """What a change has replaced is a version, and only those can read it who can read the file."""
        if "s3-versions" in self.on:
            self.check_versions()
            require(old in (data for (of, _), data in self.versions.items() if of == key), "the old S3 version is gone")
        elif "eos-versions" in self.on and key in self.files:
            require(old in (self.dav.read(OWNER, path) for path in self.version_paths(key)), "the old contents are gone")

    def version_paths(self, key):
        folder, name = self.path(key).rsplit("/", 1)
        names = attempt(self.dav.names, OWNER, f"{folder}/.sys.v#.{name}")
        return [] if isinstance(names, Refused) else [f"{folder}/.sys.v#.{name}/{version}" for version in names]

    def write(self, by, user, key, _, data, how="write"):
        old, was_linked = self.files.get(key), self.has_links(key)
        if self.expect(self.may_change(user, by, key), getattr(self.by[by], how), user, self.path(key), data):
            self.note("WRITE", by, user, key)
            before = old and old.data
            if old is None or by == "s3":
                self.files[key] = types.SimpleNamespace(is_denied=bool(old and old.is_denied))
            self.files[key].data = data
            if old and not was_linked:
                self.require_kept(key, before)

    def write_parts(self, by, user, key, other, data):
        if by == "s3" or not self.may(user) or self.may_change(user, by, key):  # refused chunks wait for a repeat
            self.write(by, user, key, other, data, "write_parts")

    def discard(self, by, user, key, _, data):
        """It changes nothing, whether or not it is allowed."""
        attempt(self.by[by].discard, user, self.path(key), data)

    def append(self, by, user, key, _, data):
        file = self.files.get(key)
        if file and self.expect(self.may_change(user, by, key), self.by[by].append, user, self.path(key), data):
            self.note("WRITE", by, user, key)
            old, file.data = file.data, file.data + data
            if "s3-versions" in self.on:
                self.require_kept(key, old)

    def hold(self, by, user, key, other, data):
        """A file that is open on a mount keeps its bytes, whichever interface takes its name."""
        if key not in self.files or not self.may_read(user, key) or self.has_links(key):
            return
        old, chance = self.files[key].data, random.Random(data)
        with self.by[by].hold(user, self.path(key)) as file:
            change, names = chance.choice([(self.write, (key, None)), (self.remove, (key, None)), (self.rename, (other, key))])
            change(chance.choice(["dav"] if change == self.rename else ["s3", "dav", "eos"]), OWNER, *names, data)
            require(attempt(file.read) == old, "an open file has lost its bytes")

    def buffer(self, by, user, key, _, data):
        """Every interface reads what a mount has buffered."""
        file = self.files.get(key)
        if file and self.may_change(user, by, key):
            reader = random.Random(data).choice(["s3", "http", "dav", "a", "b", "streams", "eos"])
            with self.by[by].buffer(user, self.path(key), data):
                read = attempt(self.by[reader].read, OWNER, self.path(key))
            require(read == file.data + data, f"{reader} misses buffered bytes: {read}")
            self.note("WRITE", by, user, key)
            old, file.data = file.data, read
            if "s3-versions" in self.on:
                self.require_kept(key, old)

    def remove(self, by, user, key, *_):
        if key in self.files and self.expect(self.may_change(user, by, key), self.by[by].remove, user, self.path(key)):
            self.note("DELETE", by, user, key)
            self.require_kept(key, self.files.pop(key).data)

    def rename(self, by, user, key, to, _):
        if key not in self.files or self.has_links(key) or self.has_links(to):
            return
        is_allowed = self.may_change(user, by, key) and self.may_change(user, by, to)
        if self.expect(is_allowed, self.by[by].rename, user, self.path(key), self.path(to)):
            self.note("RENAME", by, user, key)
            replaced, self.files[to] = self.files.get(to), self.files.pop(key)
            self.forget_temporary(key)
            if replaced:
                self.require_kept(to, replaced.data)

    def forget_temporary(self, key):
        """The only version of a key may follow its file to another name."""
        own = [version for version in self.versions if version[0] == key]
        if len(own) == 1 and not any(one["Key"] == key for one in self.s3.versions(self.top)[0]):
            del self.versions[own[0]]

    def read(self, by, user, key, *_):
        if key not in self.files:
            return
        self.expect(self.may_read(user, key), self.by[by].read, user, self.path(key))
        if not self.may_read(user, key):
            for path in self.version_paths(key)[-1:]:
                require(isinstance(attempt(self.dav.read, user, path), Refused), "a stranger reads an EOS version")
        if by == "s3" and self.may(user):
            require(self.s3.keys(user, self.top) == sorted(self.files), "a listing omits keys")

    def save(self, by, user, key, _, data):
        """As vim does it."""
        if key not in self.files or not self.may_change(user, by, key) or self.has_links(key):
            return
        path, before, old = self.path(key), len(self.version_paths(key)), self.files.pop(key)
        self.expect(True, self.mount.rename, user, path, path + "~")
        self.forget_temporary(key)
        self.write(by, user, key, None, data)
        self.expect(True, self.mount.remove, user, path + "~")
        self.note("RENAME", by, user, key)
        self.note("DELETE", by, user, key + "~")
        if "eos-versions" in self.on and "s3-versions" not in self.on:
            require(len(self.version_paths(key)) == before + 1, "a save loses versions")
            self.require_kept(key, old.data)

    def save_over(self, by, key, data):
        """As sed and most WebDAV clients do it."""
        self.write(by, OWNER, key + ".new", None, data)
        self.rename(by, OWNER, key + ".new", key, None)

    def share_and_save(self, _, __, key, other, data):
        """A file's share survives a save, and opens neither another file nor a version."""
        if key not in self.files or self.has_links(key):
            return
        path, by = self.path(key), random.Random(data).choice(["dav", "a", "eos", "vim"])
        if isinstance(answer := attempt(run, "eos", "share", "add", path, "--with", "guest", "--write"), Refused):
            require("links" in self.on and "has hard links" in str(answer), f"cannot be shared: {answer}")
            return
        if by == "vim":
            self.save("a", OWNER, key, None, data)
        elif "lock" not in self.on:
            self.save_over(by, key, data)
        require(attempt(self.dav.read, GUEST, path) == self.files[key].data, f"a save by {by} ends a share")
        for closed in [self.path(other), *self.version_paths(key)[-1:]]:
            self.expect(False, self.dav.read, GUEST, closed)
            self.expect(False, self.dav.remove, GUEST, closed)
        admin(f"share rm {path}")
        self.expect(False, self.dav.read, GUEST, path)

    def save_private(self, _, __, key, ___, data):
        """A private file stays out of its directory's share when WebDAV saves it."""
        if "posix" not in self.on or "lock" in self.on:
            return
        # A name of its own keeps the private history apart from the files that other users write.
        key += f".{time.monotonic_ns()}"
        self.write("dav", OWNER, key, None, data * 2)
        path = self.path(key)
        folder = os.path.dirname(path)
        admin(f"chmod 600 {path}", f"share add {folder} --with guest")
        self.save_over("dav", key, data)
        self.expect(False, self.dav.read, GUEST, path)
        admin(f"chmod 644 {path}")
        self.expect(True, self.dav.read, GUEST, path)
        admin(f"share rm {folder}")

    def use_team_bin(self, _, __, ___, ____, data):
        """A member restores what another has saved and deleted, and the team can write there again."""
        top = f"{TEAM}/{time.monotonic_ns()}"
        path, by = f"{top}/d/f", self.by[random.Random(data).choice(["dav", "eos"])]
        features = sorted(self.on & {"eos-versions", "erasure", "min-size"})
        settings = [line for name in features for line in self.settings[name]]
        admin(f"mkdir {top}", *[line.replace(self.top, top) for line in settings], f"mkdir {top}/d")
        by.write(GUEST, path + ".new", data)
        by.rename(GUEST, path + ".new", path)
        by.remove(GUEST, path)
        self.dav.remove(GUEST, f"{top}/d")
        listed = run("eos", "-r", MEMBER, MEMBER, "recycle", "ls", "-m").decode()
        keys = re.findall(rf"restore-path={path} restore-key=(\S+)", listed)
        require(len(keys) == 1, "the team's bin lacks a file")
        for user in STRANGER, MEMBER:
            self.expect(user == MEMBER, run, "eos", "-r", user, user, "recycle", "restore", "--parents", keys[0])
        require(self.dav.read(GUEST, path) == data, "a restored file has other bytes")
        self.expect(True, self.dav.write, GUEST, f"{top}/d/other", data)

    def link(self, by, _, key, *__):
        name = f"{self.outside}/{len(self.links)}.{time.monotonic_ns()}"
        if "links" in self.on and key in self.files:
            if self.expect(not self.on & {"s3-versions", "mirror", "snapshots"}, self.by[by].link, OWNER, self.path(key), name):
                self.links[name] = self.files[key]

    def unlink(self, *_):
        if self.links:
            self.expect(True, self.mount.remove, OWNER, self.links.popitem()[0])

    def deny(self, _, __, key, *___):
        if key in self.files and not self.has_links(key):
            admin(*[f"attr set {rule} {self.path(key)}" for rule in ("sys.eval.useracl=1", f"sys.acl=u:{COLLEAGUE}:!r")])
            self.files[key].is_denied = True

    def share(self, *_):
        self.is_shared = not self.is_shared
        self.set_access(self.is_shared, 700)

    def set_access(self, is_shared, mode):
        for folder in self.top, f"{self.top}/d":
            admin(f"acl --sys u:{COLLEAGUE}={'rwx' if is_shared else ''} {folder}", f"chmod {mode} {folder}")

    @contextlib.contextmanager
    def file_deciding(self):
        """The directories let everyone in, and have no ACL that would grant the colleague what the owner has."""
        self.set_access(False, 755)
        try:
            yield
        finally:
            self.set_access(self.is_shared, 700)

    def require_closed(self, key, interfaces):
        """The colleague reads the file by none of the interfaces, and the owner by all."""
        for by in interfaces:
            self.expect(False, self.by[by].read, COLLEAGUE, self.path(key))
            self.expect(True, self.by[by].read, OWNER, self.path(key))

    def hide(self, _, __, key, *___):
        if "posix" in self.on and key in self.files and "lock" not in self.on:
            admin(f"chown {OWNER} {self.path(key)}", f"chmod 600 {self.path(key)}")
            self.require_closed(key, ["s3", "http", "dav", "a", "b", "streams", "eos"])
            for by in "s3", "dav", "a":
                self.expect(False, self.by[by].write, COLLEAGUE, self.path(key), b"overwritten")
            admin(f"chmod 644 {self.path(key)}")

    def require_open(self, key, interfaces):
        """The colleague reads the file by each interface unless its EOS ACL denies it, but cannot write it."""
        for by in interfaces:
            self.expect(not self.files[key].is_denied, self.by[by].read, COLLEAGUE, self.path(key))
            self.expect(False, self.by[by].write, COLLEAGUE, self.path(key), b"overwritten")

    def join(self, _, __, key, *___):
        """A file of a team is open to its current members."""
        if "posix" in self.on and key in self.files and "lock" not in self.on:
            admin(f"chown {OWNER}:team {self.path(key)}", f"chmod 640 {self.path(key)}", "team join team colleague")
            with self.file_deciding():
                try:
                    self.require_open(key, ["s3", "http", "dav", "streams", "eos"])
                finally:
                    admin("team leave team colleague")
                self.require_closed(key, ["s3", "http", "dav", "streams", "eos"])
            admin(f"chown {OWNER}:{OWNER} {self.path(key)}", f"chmod 644 {self.path(key)}")

    def grant(self, _, __, key, *___):
        """A POSIX ACL counts by every interface, within its mask."""
        if "posix" in self.on and key in self.files and "lock" not in self.on:
            admin(f"chown {OWNER} {self.path(key)}")
            self.mount.set_acl(OWNER, self.path(key), COLLEAGUE, mask=4)
            with self.file_deciding():
                self.require_open(key, ["s3", "http", "dav", "a", "b", "streams", "eos"])
            self.mount.set_acl(OWNER, self.path(key), COLLEAGUE, mask=0)
            self.require_closed(key, ["s3", "http", "dav", "a", "b", "streams", "eos"])
            self.mount.remove_acl(OWNER, self.path(key))
            admin(f"chmod 644 {self.path(key)}")

    def revoke(self, _, __, key, *___):
        """One command ends a user's key and token."""
        if key not in self.files or not self.may_read(COLLEAGUE, key):
            return
        path = self.path(key)
        token = re.search(r"zteos64:\S+", admin(f"token --path {self.top}/ --tree --owner {COLLEAGUE} --expires 1d"))[0]
        readers = lambda: self.s3.read(COLLEAGUE, path), lambda: self.dav.read(ANONYMOUS, path, token)
        for read in readers:
            self.expect(True, read)
        admin("user revoke colleague --all")
        time.sleep(2)  # the stated bound
        try:
            for read in readers:
                self.expect(False, read)
        finally:
            self.node.add_key(COLLEAGUE)

    def forbid(self, by, user, key, *_):
        """A Deny of the bucket's policy counts by every interface, also for a file with hard links."""
        if key in self.files:
            self.link(by, user, key)
            resource = f"arn:aws:s3:::{self.path(key).removeprefix(BUCKETS + '/')}"
            rule = dict(Effect="Deny", Principal={"AWS": str(COLLEAGUE)}, Action="s3:GetObject", Resource=resource)
            self.s3.call(OWNER, "PUT", self.top + "/", json.dumps(dict(Statement=[rule])), "policy")
            self.require_closed(key, ["s3", "http", "dav", "a", "b", "streams", "eos"])
            self.s3.call(OWNER, "DELETE", self.top + "/", signed="policy")

    def disable(self, _, __, key, *___):
        if key in self.files:
            admin("user disable colleague")
            try:
                self.require_closed(key, ["s3", "http", "dav"])
            finally:
                admin("user enable colleague")

    def move_folder(self, *_):
        is_locked = "lock" in self.on and any(key.startswith("d/") for key, _ in self.versions)
        is_tree = self.on & {"mirror", "snapshots"}
        away = self.path("away") if is_tree else f"{self.outside}/d"
        if self.expect(not is_locked, self.dav.rename, OWNER, self.path("d"), away):
            self.dav.rename(OWNER, away, self.path("d"))
            if is_tree:
                self.note("RENAME", "dav", OWNER, "away")
            self.note("RENAME", "dav", OWNER, "d")

    def prune(self, *_):
        """Pages through the versions, and removes the earlier ones as they are listed."""
        listed, marker = [], ""
        while "s3-versions" in self.on and "lock" not in self.on and marker is not None:
            page, marker = self.s3.versions(self.top, f"max-keys=2&{marker}")
            for version in page:
                named = version["Key"], version["VersionId"]
                require(named not in listed, "a version is listed twice")
                listed.append(named)
                if version["IsLatest"] == "false":
                    self.s3.remove(OWNER, self.path(named[0]), named[1])
                    self.note("DELETE", "s3", OWNER, named[0])
                    del self.versions[named]
            require(marker or set(self.versions) <= set(listed), "a listing omits versions")

    def undo(self, *_):
        """A private tree is removed on a mount, and comes back by one command."""
        if "bin" not in self.on:
            return
        home = f"{self.outside}/{time.monotonic_ns()}"
        admin(f"mkdir -p {home}/t", f"recycle config --add-bin {home}", f"chown {STRANGER} {home}/t", f"touch {home}/t/f")
        before = self.dav.call(OWNER, "HEAD", home) and admin(f"stat {home}/t").count(str(STRANGER))
        run("rm", "-r", self.mount.root + home.removeprefix("/eos") + "/t")
        keys = re.findall(rf"(pxid:\w+).* {home}/t\b", admin("recycle ls --all"))
        require(keys, "the bin has no record of a directory")
        admin(f"recycle restore {keys[0]}")
        require(admin(f"stat {home}/t", f"stat {home}/t/f").count(str(STRANGER)) == before, "the tree has another owner")

    def replace_tree(self, *_):
        old, new = (f"{self.outside}/{time.monotonic_ns()}" for _ in range(2))
        for folder in old, new:
            self.dav.call(OWNER, "MKCOL", folder)
            for name in "xy":
                self.dav.write(OWNER, f"{folder}/{name}", b"text")
        lock = '<lockinfo xmlns="DAV:"><lockscope><exclusive/></lockscope><locktype><write/></locktype></lockinfo>'
        self.dav.call(OWNER, "LOCK", f"{old}/y", lock)
        self.expect(False, self.dav.rename, OWNER, new, old)
        require(sorted(self.dav.names(OWNER, old)) == ["x", "y"], "a refused MOVE has changed its target")

    def guess(self, _, __, key, *___):
        if key in self.files and not self.has_links(key):
            inode = self.dav.call(OWNER, "HEAD", self.path(key)).headers["ETag"].strip('"').split(":")[0]
            answer = attempt(self.dav.call, STRANGER, "GET", "/eos/dev/x", query=f"?eos.lfn=ino:{int(inode):x}")
            require(isinstance(answer, Refused) and self.top not in str(answer), "an error tells a private path")

    def skip(self, *_):
        folder = f"{self.outside}/{time.monotonic_ns()}"
        admin(f"mkdir {folder}", f"chown {OWNER} {folder}", f"attr set sys.workflow.sync::create.default=bash:refuse {folder}")
        self.expect(False, self.dav.call, OWNER, "PUT", f"{folder}/f", b"text", "?eos.workflow=other")

    def ban(self, *_):
        public = f"{self.top}-{time.monotonic_ns()}/"
        self.s3.call(OWNER, "PUT", public, b"", x_amz_acl="public-read-write")
        self.expect(True, self.s3.write, STRANGER, public + "f", b"text")
        admin(f"access ban user {STRANGER}")
        try:
            self.expect(False, self.s3.write, STRANGER, public + "f", b"text")
        finally:
            admin(f"access unban user {STRANGER}")

    def expire(self, *_):
        if "lru" in self.on and "s3-versions" not in self.on:
            self.write("dav", OWNER, "old", None, b"expires")
            attempt(self.mount.link, OWNER, self.path("old"), f"{self.outside}/{time.monotonic_ns()}")
            require(soon(lambda: "old" not in self.dav.names(OWNER, self.top)), "a hard link does not expire")
            del self.files["old"]

    def check_versions(self):
        listed = [(version["Key"], version["VersionId"]) for version in self.s3.versions(self.top)[0]]
        require(len(set(listed)) == len(listed), "two versions have one id")
        require(set(self.versions) <= set(listed), "an S3 version is gone")
        for key, version in listed:
            data = self.s3.read(OWNER, self.path(key), version)
            require(self.versions.setdefault((key, version), data) == data, "an S3 version has changed")

    def check(self, step):
        require(self.s3.keys(OWNER, self.top) == sorted(self.files), "S3 lists other keys")
        for one in self.dav, self.by["b"]:
            names = [folder[1:] + name for folder in ("/", "/d/") for name in one.names(OWNER, self.top + folder[:-1])]
            require(set(names) - {"d"} == set(self.files), f"{type(one).__name__} lists other names: {names}")
        for key, file in self.files.items():
            for by in ["s3", "http", "dav", "a", "b", "root", "streams"] if key == step[3] else ["s3"]:
                data = attempt(self.by[by].read, BEARER if by == "root" else OWNER, self.path(key))
                require(data == file.data, f"{by} reads other bytes: {data}")
            if file.is_denied:
                require(isinstance(attempt(self.dav.read, COLLEAGUE, self.path(key)), Refused), "a file has lost its ACL")
        for name, file in self.links.items():
            require(attempt(self.dav.read, OWNER, name) == file.data, "a hard link has other bytes")
        if "s3-versions" in self.on:
            self.check_versions()
        if "tape" in self.on:
            events = self.node.take_events()
            require(events == self.events, f"workflows hear of {events} instead of {self.events}")
        self.events = []

    def check_mirror(self):
        """The mirror has the same keys, bytes and denials, and takes no writes."""
        read = lambda: {key: self.s3.read(OWNER, f"{self.copy}/{key}") for key in self.s3.keys(OWNER, self.copy)}
        denied = lambda: {key for key in self.files if isinstance(attempt(self.dav.read, COLLEAGUE, f"{self.copy}/{key}"), Refused)}
        files = {key: file.data for key, file in self.files.items()}
        closed = {key for key in self.files if isinstance(attempt(self.dav.read, COLLEAGUE, self.path(key)), Refused)}
        require(soon(lambda: attempt(read) == files and denied() == closed), f"the mirror has {attempt(read)}")
        for one in self.s3, self.dav, self.mount:
            self.expect(False, one.write, OWNER, f"{self.copy}/a", b"not written")

    def check_snapshots(self, number):
        """Every interface reads what the bucket had at each snapshot. Then one is taken, and one may be removed."""
        for name, files in self.snapshots.items():
            top = f"{self.top}/.snap/{name}"
            listed = elements(self.s3.call(OWNER, "GET", self.top + "/", query=f"prefix=.snap/{name}/"), "Contents")
            require([one["Key"].split("/", 2)[2] for one in listed] == sorted(files), f"snapshot {name} has other keys")
            for key, (data, was_closed) in files.items():
                for by in "s3", "http", "dav", "a", "streams":
                    read = attempt(self.by[by].read, OWNER, f"{top}/{key}")
                    require(read == data, f"{by} reads other bytes in snapshot {name}: {read}")
                self.expect(False, self.by["root"].read, BEARER, f"{top}/{key}")
                for user in [STRANGER] + [COLLEAGUE] * (was_closed or not self.is_shared):
                    self.expect(False, self.dav.read, user, f"{top}/{key}")
            for one in self.s3, self.dav, self.mount:
                self.expect(False, one.write, OWNER, f"{top}/a", b"not written")
        removed = sorted(self.snapshots)[number % 3 :][:1] if len(self.snapshots) > 2 else []
        admin(f"snapshot create {self.top} s{number}", *[f"snapshot rm {self.top} {name}" for name in removed])
        self.snapshots = {name: files for name, files in self.snapshots.items() if name not in removed}
        closed = lambda key: not self.may_read(COLLEAGUE, key)
        self.snapshots[f"s{number}"] = {key: (file.data, closed(key)) for key, file in self.files.items()}

    def audited(self):
        logs = {os.path.realpath(log) for log in glob.glob(f"{self.node.folder}/data/*/io/audit/*.zst*")}
        text = b"".join(subprocess.run(["zstdcat", log], capture_output=True).stdout for log in logs)
        records = [json.loads(line) for line in text.splitlines() if f'"{self.top}/'.encode() in line]
        return collections.Counter(
            (record["operation"], record["path"], record["uid"])
            for record in records
            if record["operation"] in ("WRITE", "DELETE", "RENAME") and record["path"].startswith(self.top + "/")
        )

    def check_totals(self):
        soon(lambda: self.audited().total() >= self.changes.total())
        found = self.audited()
        require(found == self.changes, f"the audit log lacks {self.changes - found}, and has {found - self.changes}")
        if "quota" in self.on and not self.on & {"s3-versions", "eos-versions"} and not self.links:
            wanted = f"usedlogicalbytes={sum(len(file.data) for file in self.files.values())} usedfiles={len(self.files)} "
            if "lru" not in self.on:
                require(soon(lambda: wanted in admin(f"quota ls -m -g 99 -p {self.top}")), f"quota is not {wanted}")


def play(node, interfaces, features, steps):
    """The first fault and the steps up to it, or None."""
    run, done = Run(node, interfaces, features), []
    run.set_up()
    try:
        for step in steps:
            done.append(step)
            getattr(run, step[0])(*step[1:])
            run.check(step)
            if "mirror" in features and (len(steps) - len(done)) % 10 == 0:
                run.check_mirror()
            if "snapshots" in features and (len(steps) - len(done)) % 7 == 0:
                run.check_snapshots(len(done))
        run.check_totals()
    except (Fault, Refused) as fault:
        return str(fault), done
    finally:
        run.tear_down()


def shrink(node, interfaces, features, fault, steps):
    """Leaves out steps and features while a fault stays, for a minute at most."""
    deadline = time.monotonic() + 60
    size = len(steps) // 2
    while size and time.monotonic() < deadline:
        for start in reversed(range(0, len(steps) - 1, size)):
            fewer = steps[:start] + steps[start + size : -1] + steps[-1:]
            if time.monotonic() < deadline and len(fewer) < len(steps):
                fault, steps = play(node, interfaces, features, fewer) or (fault, steps)
        size //= 2
    for feature in sorted(features - {"s3-versions"}):
        if time.monotonic() < deadline and (found := play(node, interfaces, features - {feature}, steps)):
            features, (fault, steps) = features - {feature}, found
    return features, fault, steps


def search(node, first, amount, goes_on):
    for name, uid in ("guest", GUEST), ("member", MEMBER):
        admin(f"user add {name} --uid {uid} --gid {uid}", f"vid set map -https key:of-{uid} vuid:{uid} vgid:{uid}")
    admin("team add crew guest member")
    interfaces = dict(s3=S3(node), http=Http(node, "http"), dav=Http(node, "dav"), root=XRootD(node), eos=Command())
    interfaces |= dict(a=Mount(node.mounts[0]), b=Mount(node.mounts[1]), streams=Streams(node))
    deadline = time.monotonic() + 60 * float(amount[:-1]) if amount.endswith("m") else None
    seed, faults = first, 0
    while time.monotonic() < deadline if deadline else seed < first + int(amount):
        features, steps = plan(seed, interfaces)
        if found := play(node, interfaces, features, steps):
            faults += 1
            features, fault, steps = (features, *found) if goes_on else shrink(node, interfaces, features, *found)
            print(f"FAULT: seed {seed} with {' '.join(sorted(features))}: {fault}")
            for step in steps[-1:] if goes_on else steps:
                print("   ", *step[:5], flush=True)
            if not goes_on:
                return 1
        seed += 1
    print(f"{seed - first} seeds of {STEPS} steps, {faults} with a fault")
    return min(faults, 1)


def main():
    folder = tempfile.mkdtemp(prefix="eos-model-", dir="/tmp")
    os.chmod(folder, 0o755)
    node = Node(folder)
    try:
        node.start()
        admin("tree rm --snapshots /eos/dev")  # Each seed chooses whether its directory is a tree.
        return search(node, int(sys.argv[1]), sys.argv[2], "--all" in sys.argv)
    finally:
        node.stop()
        subprocess.run(["rm", "-rf", "--one-file-system", folder])


if __name__ == "__main__":
    sys.exit(main())
