"""The clients of the death table. Each has one connection, and none retries: that is the product's job."""

import base64
import email.utils
import hashlib
import hmac
import http.client
import re
import socket
import ssl
from collections.abc import Mapping
from functools import cache
from typing import Protocol
from xml.etree import ElementTree

from system import Failure

BUCKETS = "/eos/dev/s3"
MAX_BUFFERED_BODY = 1 << 20


class HttpFailure(Failure):
    def __init__(self, status: int, text: str) -> None:
        super().__init__(text)
        self.status = status


class Client(Protocol):
    def create(self, path: str, data: bytes) -> None: ...

    def read(self, path: str) -> bytes: ...


class Agent:
    """
    Lets mount_agent.py or ClientAgent.cs make the calls. A request is the line "VERB PATH OFFSET LENGTH", a response
    the line "ok LENGTH" or "failed LENGTH". That many bytes follow each. A change is synced before its response.
    """

    def __init__(self, address: str) -> None:
        connection = socket.socket(socket.AF_UNIX)
        connection.connect(address)
        self._stream = connection.makefile("rwb")
        connection.close()  # The stream keeps the connection open.

    def create(self, path: str, data: bytes) -> None:
        self._call("create", path, 0, data)

    def append(self, path: str, data: bytes) -> None:
        self._call("append", path, 0, data)

    def update(self, path: str, offset: int, data: bytes) -> None:
        self._call("update", path, offset, data)

    def close(self, path: str) -> None:
        self._call("close", path, 0, b"")

    def read(self, path: str) -> bytes:
        return self._call("read", path, 0, b"")

    def _call(self, verb: str, path: str, offset: int, data: bytes) -> bytes:
        self._stream.write(f"{verb} {path} {offset} {len(data)}\n".encode() + data)
        self._stream.flush()
        response = self._stream.readline().decode().split()
        if not response:
            raise Failure(f"{verb} {path}: the agent has exited")
        result = self._stream.read(int(response[1]))
        if response[0] != "ok":
            raise Failure(f"{verb} {path}: {result.decode()}")
        return result


@cache
def trust_instance() -> ssl.SSLContext:
    return ssl.create_default_context(cafile="/mnt/ca.pem")


def send(
    connection: http.client.HTTPConnection, method: str, target: str, body: bytes | None, headers: Mapping[str, str]
) -> tuple[bytes, http.client.HTTPMessage]:
    """A node cannot repeat a streamed upload whose replica dies midway. Real clients resend it after a 503."""
    what = f"{method} {target} at {connection.host}"
    try:
        connection.request(method, target, body, headers)
        response = connection.getresponse()
        content = response.read()
        if response.status == http.HTTPStatus.SERVICE_UNAVAILABLE and len(body or b"") > MAX_BUFFERED_BODY:
            connection.close()
            connection.request(method, target, body, headers)
            response = connection.getresponse()
            content = response.read()
    except (OSError, http.client.HTTPException) as error:
        connection.close()
        raise Failure(f"{what}: {error!r}") from error
    # S3 reports the failure of a long copy or completion in the body of a response with status 200.
    if response.status >= 300 or (method != "GET" and b"<Error>" in content):
        raise HttpFailure(response.status, f"{what}: {response.status} {content.decode(errors='replace').strip()}")
    return content, response.headers


class WebDav:
    def __init__(self, connection: http.client.HTTPConnection, token: str) -> None:
        self._connection = connection
        self._headers = {"Authorization": f"Bearer {token}"}

    def create(self, path: str, data: bytes) -> None:
        send(self._connection, "PUT", path, data, self._headers)

    def read(self, path: str) -> bytes:
        return send(self._connection, "GET", path, None, self._headers)[0]

    def make_folder(self, path: str) -> None:
        self.call("MKCOL", path, {})

    def call(self, method: str, path: str, headers: dict[str, str]) -> bytes:
        return send(self._connection, method, path, None, self._headers | headers)[0]

    def list_paths(self, folder: str) -> set[str]:
        listing = self.call("PROPFIND", f"{folder}/", {"Depth": "1"})
        return {str(href.text) for href in ElementTree.fromstring(listing).iterfind(".//{*}href")} - {f"{folder}/"}


def split_key(path: str) -> tuple[str, str]:
    """Returns the path of the bucket, and the key."""
    bucket, key = path.removeprefix(f"{BUCKETS}/").split("/", 1)
    return f"{BUCKETS}/{bucket}/", key


class S3:
    """Names each object by its path in Eos."""

    def __init__(self, host: str, key: str, secret: str, timeout: float | None = None) -> None:
        self._connection = http.client.HTTPSConnection(host, 8445, timeout=timeout, context=trust_instance())
        self._key = key
        self._secret = secret

    def create(self, path: str, data: bytes) -> None:
        self.call("PUT", path, data)

    def read(self, path: str) -> bytes:
        return self.call("GET", path, None)[0]

    def copy(self, source: str, path: str) -> None:
        self.call("PUT", path, b"", source.removeprefix(BUCKETS))

    def list_files(self, folder: str) -> list[str]:
        bucket, prefix = split_key(folder)
        listing = self.call("GET", bucket, None, unsigned_query=f"?delimiter=/&prefix={prefix}/")[0]
        return [str(key.text).split("/")[-1] for key in ElementTree.fromstring(listing).iterfind(".//{*}Key")]

    def delete_together(self, paths: list[str]) -> None:
        objects = "".join(f"<Object><Key>{split_key(path)[1]}</Key></Object>" for path in paths)
        body = f"<Delete>{objects}</Delete>".encode()
        md5 = base64.b64encode(hashlib.md5(body).digest()).decode()
        self.call("POST", f"{split_key(paths[0])[0]}?delete", body, md5=md5)

    def begin_upload(self, path: str) -> str:
        response = self.call("POST", f"{path}?uploads", b"")[0]
        return str(re.findall("<UploadId>(.*)</UploadId>", response.decode())[0])

    def upload_part(self, path: str, upload: str, number: int, data: bytes) -> str:
        """Returns the part's element for the completion."""
        tag = self.call("PUT", f"{path}?partNumber={number}&uploadId={upload}", data)[1]["ETag"]
        return f"<Part><PartNumber>{number}</PartNumber><ETag>{tag}</ETag></Part>"

    def complete_upload(self, path: str, upload: str, parts: list[str]) -> None:
        body = f"<CompleteMultipartUpload>{''.join(parts)}</CompleteMultipartUpload>"
        self.call("POST", f"{path}?uploadId={upload}", body.encode())

    def call(
        self, method: str, path: str, body: bytes | None, source: str = "", md5: str = "", unsigned_query: str = ""
    ) -> tuple[bytes, http.client.HTTPMessage]:
        """Signs the request with version 2."""
        target = path.removeprefix(BUCKETS)
        copy = {"x-amz-copy-source": source} if source else {}
        date = email.utils.formatdate(usegmt=True)
        signed = "\n".join([method, md5, "", date, *(f"{name}:{value}" for name, value in copy.items()), target])
        signature = base64.b64encode(hmac.digest(self._secret.encode(), signed.encode(), "sha1")).decode()
        headers = copy | {"Date": date, "Authorization": f"AWS {self._key}:{signature}"}
        checksum = {"Content-MD5": md5} if md5 else {}
        return send(self._connection, method, target + unsigned_query, body, headers | checksum)
