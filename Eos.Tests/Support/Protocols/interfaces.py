"""One node and its interfaces, each with the same few calls. A call that the node refuses raises Refused."""
import base64, contextlib, email.utils, hmac, http.client, os, re, struct, subprocess, urllib.parse, uuid
from xml.etree import ElementTree

OWNER, COLLEAGUE, STRANGER, ANONYMOUS, BEARER = 2001, 2002, 2003, 99, "bearer"
USERS = [OWNER, COLLEAGUE, STRANGER]
BUCKETS = "/eos/dev/s3"
ACL = "system.posix_acl_access"


class Refused(Exception):
    pass


def run(*args, data=b""):
    done = subprocess.run([str(arg) for arg in args], input=data, capture_output=True, timeout=300)
    if done.returncode:
        raise Refused(f"{args}: {done.stderr.decode(errors='replace')}")
    return done.stdout


def admin(*lines):
    """Commands of root, in one process."""
    done = subprocess.run(["eos", "-b"], input="\n".join(lines) + "\n", capture_output=True, text=True, timeout=300)
    assert "error" not in done.stderr, (lines, done.stderr)
    return done.stdout


def request(address, method, target, body=None, headers={}):
    with contextlib.closing(http.client.HTTPConnection(address, timeout=300)) as connection:
        connection.request(method, target, body, headers)
        answer = connection.getresponse()
        answer.body = answer.read()
    if answer.status == 307:
        url = urllib.parse.urlsplit(answer.headers["Location"])
        return request(url.netloc, method, f"{url.path}?{url.query}", body, headers)
    if answer.status >= 300 or (answer.status == 207 and method != "PROPFIND") or b"<Error>" in answer.body[:300]:
        raise Refused(f"{method} {target[:200]}: {answer.status} {answer.body[:400].decode(errors='replace')}")
    return answer


def elements(answer, name):
    """The elements of that name in an answer, each as a dictionary of its children."""
    found = ElementTree.fromstring(answer.body).iterfind(".//{*}" + name)
    return [{child.tag.split("}")[-1]: child.text for child in element} for element in found]


class Node:
    """A node with six filesystems, a workflow that logs, an audit log and two mounts."""

    def __init__(self, folder):
        self.folder, self.mounts, self.token, self.keys = folder, [], "", {}
        os.mkdir(f"{folder}/programs")
        for name, text in ("log", f'echo "$1" >> {folder}/events'), ("refuse", "exit 13"):
            with open(f"{folder}/programs/{name}", "w") as program:
                program.write(f"#!/bin/sh\n{text}\n")
            os.chmod(f"{folder}/programs/{name}", 0o755)
        with open(f"{folder}/node.conf", "w") as settings:
            settings.write(f'eos.audit.mode = modifications\neos.workflow.programs = "{folder}/programs"\n')
        os.environ.update(EOS_DATA=f"{folder}/data", EOS_HOST_CONFIG=f"{folder}/node.conf", EOS_ANY_PORTS="1")

    def start(self, mounts=("a", "b")):
        run("eos", "up", "--nodes", 1, "--fs", 6)
        run("eos", "chmod", "2777", "/eos/dev")
        run("eos", "vid", "anonymous", "on")
        self.at = dict(re.findall(r"(\w+)=(\S+)", run("eos", "status").decode()))
        run("eos", "user", "add", "colleague", "--uid", COLLEAGUE)
        admin(
            *[f"space config default space.{key}" for key in ("wfe=on", "lru=on", "lru.interval=2")],
            *[f"vid set map -https key:of-{uid} vuid:{uid} vgid:{uid}" for uid in USERS],
            "team add team",
            "space quota default on",
        )
        for uid in USERS:
            self.add_key(uid)
        for name in mounts:
            os.mkdir(f"{self.folder}/{name}")
            run("eos", "mount", f"{self.folder}/{name}", "--allow-other", "--cache", 0)
            self.mounts.append(f"{self.folder}/{name}")

    def add_key(self, uid):
        made = admin(f"s3 key add --user {uid} --group {uid}")
        self.keys[uid] = re.findall(r"AWS_(?:ACCESS_KEY_ID|SECRET_ACCESS_KEY)=(\S+)", made)

    def stop(self):
        for mount in self.mounts:
            subprocess.run(["fusermount3", "-uz", mount])
        subprocess.run(["eos", "down"], capture_output=True)

    def take_events(self):
        with open(f"{self.folder}/events", "a+") as log:
            log.seek(0)
            lines = log.read().splitlines()
            log.truncate(0)
        return lines


class Http:
    users = USERS + [ANONYMOUS, BEARER]

    def __init__(self, node, port):
        self.node, self.port = node, port

    def call(self, user, method, path, body=None, query="", **headers):
        headers = {name.replace("_", "-"): value for name, value in headers.items()}
        if user == BEARER:
            headers["Authorization"] = f"Bearer {self.node.token}"
        elif user != ANONYMOUS:
            headers["X-Gateway-Authorization"] = f"of-{user}"
        return request(self.node.at[self.port], method, urllib.parse.quote(path) + query, body, headers)

    def read(self, user, path, token=""):
        return self.call(user, "GET", path, query=token and f"?authz={urllib.parse.quote(token)}").body

    def write(self, user, path, data):
        self.call(user, "PUT", path, data)

    def append(self, user, path, data):
        self.call(user, "PATCH", path, data, X_Update_Range="append")

    def remove(self, user, path):
        self.call(user, "DELETE", path)

    def rename(self, user, path, to):
        self.call(user, "MOVE", path, Destination=urllib.parse.quote(to))

    def write_parts(self, user, path, data):
        upload = uuid.uuid4().hex
        for index, part in (1, data[4:]), (0, data[:4]):
            self.call(user, "PUT", f"{path}-chunking-{upload}-2-{index}", part, OC_Chunked="1")

    def names(self, user, path):
        found = elements(self.call(user, "PROPFIND", path + "/", Depth="1"), "response")[1:]
        return [urllib.parse.unquote(entry["href"]).rstrip("/").rsplit("/", 1)[1] for entry in found]


class S3:
    users = USERS + [ANONYMOUS]

    def __init__(self, node):
        self.node = node

    def call(self, user, method, path, body=None, signed="", query="", **headers):
        """The signature is of version 2, which covers the subresource in `signed`."""
        resource = urllib.parse.quote(path.removeprefix(BUCKETS)) + ("?" + signed if signed else "")
        headers = {name.replace("_", "-"): value for name, value in headers.items()}
        if user != ANONYMOUS:
            key, secret = self.node.keys[user]
            headers["Date"] = email.utils.formatdate(usegmt=True)
            own = "".join(f"{name}:{value}\n" for name, value in sorted(headers.items()) if name.startswith("x-amz"))
            text = f"{method}\n\n\n{headers['Date']}\n{own}{resource}"
            signature = base64.b64encode(hmac.digest(secret.encode(), text.encode(), "sha1")).decode()
            headers["Authorization"] = f"AWS {key}:{signature}"
        target = resource + (("&" if signed else "?") + query if query else "")
        return request(self.node.at["s3"], method, target, body, headers)

    def read(self, user, path, version=""):
        return self.call(user, "GET", path, signed=version and f"versionId={version}").body

    def write(self, user, path, data):
        self.call(user, "PUT", path, data)

    def remove(self, user, path, version=""):
        self.call(user, "DELETE", path, signed=version and f"versionId={version}")

    def write_parts(self, user, path, data):
        begun = self.call(user, "POST", path, b"", "uploads").body.decode()
        upload = "uploadId=" + re.search("<UploadId>(.*)</UploadId>", begun)[1]
        try:
            tag = self.call(user, "PUT", path, data, f"partNumber=1&{upload}").headers["ETag"]
            part = f"<Part><PartNumber>1</PartNumber><ETag>{tag}</ETag></Part>"
            self.call(user, "POST", path, f"<CompleteMultipartUpload>{part}</CompleteMultipartUpload>", upload)
        except Refused:
            self.call(user, "DELETE", path, signed=upload)
            raise

    def keys(self, user, bucket):
        return [entry["Key"] for entry in elements(self.call(user, "GET", bucket + "/"), "Contents")]

    def versions(self, bucket, query=""):
        answer = self.call(OWNER, "GET", bucket + "/", signed="versions", query=query)
        marker = re.search("<NextKeyMarker>(.*)</Next.*<NextVersionIdMarker>(.*)</Next", answer.body.decode())
        return elements(answer, "Version"), marker and f"key-marker={marker[1]}&version-id-marker={marker[2]}"


class Mount:
    users = USERS

    def __init__(self, root):
        self.root = root

    @contextlib.contextmanager
    def acting(self, user):
        os.setegid(user)
        os.seteuid(user)
        try:
            yield lambda path: self.root + path.removeprefix("/eos")
        except OSError as error:
            raise Refused(str(error)) from error
        finally:
            os.seteuid(0)
            os.setegid(0)

    def read(self, user, path):
        with self.acting(user) as local, open(local(path), "rb") as file:
            return file.read()

    def write(self, user, path, data, mode="wb"):
        with self.acting(user) as local, open(local(path), mode) as file:
            file.write(data)

    def append(self, user, path, data):
        self.write(user, path, data, "ab")

    def hold(self, user, path, mode="rb"):
        with self.acting(user) as local:
            return open(local(path), mode, buffering=0)

    def buffer(self, user, path, data):
        file = self.hold(user, path, "ab")
        file.write(data)
        return file

    def remove(self, user, path):
        with self.acting(user) as local:
            os.unlink(local(path))

    def rename(self, user, path, to):
        with self.acting(user) as local:
            os.rename(local(path), local(to))

    def link(self, user, path, to):
        with self.acting(user) as local:
            os.link(local(path), local(to))

    def names(self, user, path):
        with self.acting(user) as local:
            return os.listdir(local(path))

    def set_acl(self, user, path, reader, mask):
        """Only the owner and one more user have any rights. The entries are tag, permissions and id."""
        entries = (1, 6, -1), (2, 4, reader), (4, 0, -1), (0x10, mask, -1), (0x20, 0, -1)
        with self.acting(user) as local:
            os.setxattr(local(path), ACL, struct.pack("<I", 2) + b"".join(struct.pack("<HHi", *one) for one in entries))

    def remove_acl(self, user, path):
        with self.acting(user) as local:
            os.removexattr(local(path), ACL)


class Command:
    """The `eos` command, which is an EosClient."""

    users = USERS

    def read(self, user, path):
        return run("eos", "-r", user, user, "cat", path)

    def write(self, user, path, data):
        run("eos", "-r", user, user, "cp", "-", path, data=data)

    def remove(self, user, path):
        run("eos", "-r", user, user, "rm", path)

    def rename(self, user, path, to):
        run("eos", "-r", user, user, "mv", path, to)


class Streams:
    """The streams of a .NET client, which the test assembly runs."""

    users = USERS

    def __init__(self, node):
        program = os.environ["EOS_DOTNET"], os.environ["EOS_TESTS"], "streams", node.at["remoting"]
        keytab = f"{node.folder}/data/node1/keytab"
        self.server = subprocess.Popen([*program, keytab], stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)

    def call(self, verb, user, path, data=b""):
        print(verb, user, path, data.hex(), file=self.server.stdin, flush=True)
        outcome, rest = self.server.stdout.readline().rstrip("\n").split(" ", 1)
        if outcome != "ok":
            raise Refused(rest)
        return bytes.fromhex(rest)

    def read(self, user, path):
        return self.call("read", user, path)

    def write(self, user, path, data):
        self.call("write", user, path, data)

    def discard(self, user, path, data):
        self.call("discard", user, path, data)


class XRootD:
    users = [ANONYMOUS, BEARER]

    def __init__(self, node):
        self.node = node

    def name(self, user, path):
        return path + (f"?authz={self.node.token}" if user == BEARER else "")

    def read(self, user, path):
        return run("xrdcp", "-s", f"root://{self.node.at['root']}/{self.name(user, path)}", "-")

    def write(self, user, path, data):
        run("xrdcp", "-sf", "-", f"root://{self.node.at['root']}/{self.name(user, path)}", data=data)

    def remove(self, user, path):
        run("xrdfs", self.node.at["root"], "rm", self.name(user, path))

    def rename(self, user, path, to):
        run("xrdfs", self.node.at["root"], "mv", self.name(user, path), self.name(user, to))
