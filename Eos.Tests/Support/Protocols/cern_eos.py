"""Serves a namespace over XRootD as the MGM of CERN's EOS 5 does, to a client that is root.

Usage: cern_eos.py FILE. It prints its port. FILE is JSON, and is read again at each login. Each answer follows the
file of EOS 5.5 that its comment names. There are no storage nodes: this server also delivers the contents.
"""

import errno
import json
import posixpath
import socketserver
import struct
import sys
import urllib.parse
import zlib

STATE = sys.argv[1]
FILE_INODE = 1 << 63
HARD_LINK, ATTRIBUTE_LINK, ACL = "sys.eos.mdino", "sys.attr.link", "sys.acl"
OK, PARTIAL, ERROR, NOT_FOUND, IS_DIRECTORY = 0, 4000, 4003, 3011, 3016
QUERY, LIST, PROTOCOL, LOGIN, OPEN, READ, STAT, LOCATE = 3001, 3004, 3006, 3007, 3010, 3013, 3017, 3027
FIRST_GENERATED_ID = 1 << 32


class Namespace:
    def __init__(self):
        with open(STATE, encoding="utf-8") as file:
            state = json.load(file)
        self.entries, self.spaces, self.quotas = state["entries"], state["spaces"], state["quotas"]
        for path, entry in self.entries.items():
            entry["path"] = path

    def find(self, path):
        """Raises KeyError for a missing entry. Follows no link."""
        kind, _, number = path.partition(":")
        if kind == "fid" and int(number) >= FIRST_GENERATED_ID:
            directory = next(entry for entry in self.entries.values() if entry["generated"])
            path = f"{directory['path']}/{generated_name(int(number) - FIRST_GENERATED_ID)}"
        elif kind in ("fid", "pid", "inode"):
            return {entry["id"]: entry for entry in self.entries.values()}[int(number) & ~FILE_INODE]
        path = path.rstrip("/")
        parent, _, name = path.rpartition("/")
        if path not in self.entries and self.entries[parent]["generated"] and name.endswith(".root"):
            number = FIRST_GENERATED_ID + int(name.split(".")[1])
            return self.entries[parent] | {"path": path, "id": number, "data": "", "mode": 0o644, "xattr": {}}
        if self.entries[path]["vanishes"]:
            raise KeyError(path)
        return self.entries[path]

    def names(self, directory):
        top = directory["path"]
        stored = [path.rpartition("/")[2] for path in self.entries if path.rpartition("/")[0] == top]
        return sorted(stored) + [generated_name(number) for number in range(directory["generated"])]

    def listed(self, directory):
        unlisted = {path for path, entry in self.entries.items() if entry["isUnlisted"]}
        return [name for name in self.names(directory) if f"{directory['path']}/{name}" not in unlisted]

    def opened(self, entry):
        """XrdMgmOfsFile.cc: only an open goes on from a link to its file."""
        if target := entry["target"]:
            return self.opened(self.find(posixpath.normpath(posixpath.join(posixpath.dirname(entry["path"]), target))))
        if entry["data"] is None:
            raise IsADirectoryError(entry["path"])
        return self.find(f"inode:{entry['xattr'][HARD_LINK]}") if HARD_LINK in entry["xattr"] else entry

    def attributes(self, entry):
        """Attributes.hh and Attr.inc: linked system attributes get a prefix, and the space's are merged afterwards."""
        listed = dict(entry["xattr"])
        if link := listed.get(ATTRIBUTE_LINK):
            if link not in self.entries:
                listed[ATTRIBUTE_LINK] += " - not found"
            for key, value in self.entries.get(link, {"xattr": {}})["xattr"].items():
                if key not in listed:
                    listed["sys.link." + key[4:] if key.startswith("sys.") else key] = value
        for key, value in self.spaces.get(listed.get("sys.forced.space", "default"), {}).items():
            listed[key] = merged(key, listed.get(key, ""), value)
        return listed

    def attribute(self, entry, key):
        """Attr.inc: a single attribute follows the link first, and always takes the default space."""
        linked = self.entries.get(entry["xattr"].get(ATTRIBUTE_LINK), {"xattr": {}})["xattr"]
        value = (linked | entry["xattr"]).get(key, "")
        space = self.spaces.get("default", {})
        return merged(key, value, space[key]) if key in space else value

    def counts(self, directory):
        below = [entry for path, entry in self.entries.items() if path.rpartition("/")[0] == directory["path"]]
        directories = sum(entry["data"] is None for entry in below)
        return directories, len(below) - directories + directory["generated"]

    def as_json(self, entry, is_child=False):
        """Fileinfo.cc, FileJSON and DirJSON: the stored record, without mask, link or space."""
        record = {key: entry[key] for key in ("id", "uid", "gid", "mode", "mtime", "path")}
        record |= {"mtime_ns": 7, "name": entry["path"].rpartition("/")[2], "nlink": 1}
        record |= {"xattr": entry["xattr"]} if entry["xattr"] else {}
        if entry["data"] is not None:
            target = entry["target"] or entry["xattr"].get(HARD_LINK)
            kind, value = checksum(entry)
            record |= {"size": size(entry), "status": state_of(entry), "checksumtype": kind, "checksumvalue": value}
            return record | ({"target": target} if target else {})
        directories, files = self.counts(entry)
        record |= {"mode": entry["mode"] | 0o40000, "path": entry["path"] + "/", "treesize": 0}
        record |= {"nndirectories": directories, "nfiles": files}
        if directories + files:
            paths = [] if is_child else [f"{entry['path']}/{name}" for name in self.listed(entry)]
            record["children"] = [self.child(path) for path in paths] or None
        return record

    def child(self, path):
        try:
            return self.as_json(self.find(path), is_child=True)
        except KeyError:
            return {"id": 0, "errc": errno.ENOENT, "errmsg": "file not found"}

    def as_line(self, entry):
        """Fileinfo.cc, FileInfo and DirInfo with -m."""
        path, mode, times = entry["path"], entry["mode"], f"mtime={entry['mtime']}.7 ctime=1.0 btime=1.0"
        if entry["data"] is None:
            path, mode = path + "/" * (not path.endswith("/")), mode | 0o40000
            directories, files = self.counts(entry)
            fields = f"treesize=0 treecontainers=0 treefiles=0 container={directories} files={files} {times} stime=1.0"
        else:
            target = entry["target"] or (HARD_LINK in entry["xattr"] and " " + entry["xattr"][HARD_LINK])
            link = f" target={target}" if target else ""
            fields = f"size={size(entry)} status={state_of(entry)}{link} {times} atime=0.0"
        attributes = "".join(f"xattrn={key} xattrv={value} " for key, value in sorted(entry["xattr"].items()))
        return (
            f"keylength.file={len(path.encode())} file={path} {fields} clock=1 mode={mode:04o} uid={entry['uid']} "
            f"gid={entry['gid']} fxid={entry['id']:08x} fid={entry['id']} detached=0 {attributes}"
        )

    def run(self, query):
        """Returns the output and the code of a command of /proc/user."""
        name, action = query.get("mgm.cmd"), query.get("mgm.subcmd")
        if name == "whoami":
            return "Virtual Identity: uid=0 (0,3) gid=0 (0,4) [authz:sss] sudo* host=localhost", 0
        if name == "quota":
            return self.quotas, 0
        path = decoded(query["mgm.path"], query)
        if name == "fileinfo":
            entry = self.find(path)
            is_json = query.get("mgm.format") == "json"
            return (json.dumps(self.as_json(entry), sort_keys=True) if is_json else self.as_line(entry)), 0
        entry = self.find(path.replace("#AND#", "&"))  # Attr.cc does this even after decoding.
        if action == "ls":
            return "".join(f'{key}="{value}"\n' for key, value in sorted(self.attributes(entry).items())), 0
        value = self.attribute(entry, query["mgm.attr.key"])
        return (f'{query["mgm.attr.key"]}="{value}"\n', 0) if value else ("", errno.ENODATA)

    def respond(self, query):
        """ProcCommand.cc, MakeResult."""
        try:
            output, code = self.run(query)
        except KeyError:
            output, code = "", errno.ENOENT
        error, form = "error: cannot stat" * bool(code), query.get("mgm.format")
        if form == "fuse":
            return output.removesuffix("\n") + "\n"
        if form == "json":
            output = output or json.dumps({"errormsg": error, "retc": str(code)})
            return f"mgm.proc.json={output.replace('&', '#and#')}\n"
        return f"mgm.proc.stdout={output.replace('&', '#and#')}&mgm.proc.stderr={error}&mgm.proc.retc={code}\n"


def generated_name(number):
    return f"collisions-of-2026.{number:07}.root"


def merged(key, own, space):
    """Attr.inc, mergeSpaceAttributes."""
    if space[0] == "|":
        return own or space[1:]
    if key != ACL or space[0] not in "<>":
        return space
    parts = [own, space[1:]] if space[0] == ">" else [space[1:], own]
    return ",".join(part for part in parts if part)


def decoded(path, query):
    """Macros.cc, NamespaceMap."""
    if "eos.encodepath" not in query:
        return path.replace("#AND#", "&")
    return urllib.parse.unquote(path[7:]) if path.startswith("/#curl#") else path


def size(entry):
    return len((entry["target"] or entry["data"] or "").encode())


def state_of(entry):
    return "hardlink" if HARD_LINK in entry["xattr"] else "symlink" if entry["target"] else "healthy"


def checksum(entry):
    is_healthy = state_of(entry) == "healthy"
    return ("adler", f"{zlib.adler32(entry['data'].encode()):08x}") if is_healthy else ("none", "")


def status(entry):
    """Stat.inc: the entry's own record, also for a link of either kind."""
    return b"%d %d %d %d\0" % (entry["id"], size(entry), 16 + 3 * (entry["data"] is None), entry["mtime"])


class Session(socketserver.StreamRequestHandler):
    disable_nagle_algorithm = True

    def handle(self):
        if len(self.rfile.read(20)) < 20:
            return
        self.wfile.write(struct.pack(">4xiii", 8, 0x511, 0))
        self.namespace, self.files, self.handles = Namespace(), {}, 0
        while head := self.rfile.read(24):
            stream, request, fields, length = struct.unpack(">2sH16si", head)
            path, _, opaque = self.rfile.read(length).decode().rstrip("\0").partition("?")
            query = dict(pair.partition("=")[::2] for pair in opaque.split("&"))
            try:
                code, body = OK, self.answer(request, fields, decoded(path, query), query)
            except KeyError:
                code, body = ERROR, struct.pack(">i", NOT_FOUND) + b"no such file or directory\0"
            except IsADirectoryError:
                code, body = ERROR, struct.pack(">i", IS_DIRECTORY) + b"is a directory\0"
            while request == LIST and (end := body.find(b"\n", 1 << 20) + 1):
                self.wfile.write(stream + struct.pack(">Hi", PARTIAL, end) + body[:end])
                body = body[end:]
            self.wfile.write(stream + struct.pack(">Hi", code, len(body)) + body)

    def answer(self, request, fields, path, query):
        find = self.namespace.find
        if request == PROTOCOL:
            return struct.pack(">ii", 0x511, 2)
        if request == LOGIN:
            return bytes(16)
        if request == LOCATE:
            return b"Sr127.0.0.1:%d\0" % self.server.server_address[1]
        if request == STAT:
            return status(find(path) if path else self.files[fields[12:]])
        if request == QUERY:  # Chksum.inc
            return " ".join(checksum(find(path))).replace("adler", "adler32").encode() + b"\0"
        if request == LIST:  # XrdMgmOfsDirectory.cc hides nothing.
            return "\n".join(self.namespace.listed(find(path))).encode() + b"\0"
        if request == OPEN:
            return self.open(path, query, wants_status=fields[2] & 4)
        if request == READ:
            offset, count = struct.unpack(">4xqi", fields)
            return self.files[fields[:4]]["data"].encode()[offset : offset + count]
        self.files.pop(fields[:4], None)
        return b""

    def open(self, path, query, wants_status):
        if path.startswith("/proc/"):
            entry = {"id": 0, "mtime": 0, "target": None, "data": self.namespace.respond(query)}
        else:
            entry = self.namespace.opened(self.namespace.find(path))
        self.handles += 1
        handle = struct.pack(">i", self.handles)
        self.files[handle] = entry
        return handle + (bytes(8) + status(entry) if wants_status else b"")


socketserver.ThreadingTCPServer.daemon_threads = True
with socketserver.ThreadingTCPServer(("127.0.0.1", 0), Session) as server:
    print(server.server_address[1], flush=True)
    server.serve_forever()
