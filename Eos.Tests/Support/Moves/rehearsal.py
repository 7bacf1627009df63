"""Uses MinIO and its copy in Eos through boto3 alone, as applications do.

    rehearsal.py write OLD_URL STOP_FILE
    rehearsal.py compare OLD_URL NEW_URL REPORT EXPORT...

The variables of AWS have the root key of MinIO. In Eos, the owner of each bucket has a key with the same secret, whose
id is owner-BUCKET.
"""

import collections
import itertools
import json
import os
import random
import sys
import time
import zipfile
from email.header import decode_header, make_header
from pathlib import Path

import boto3
from botocore.config import Config
from botocore.exceptions import ClientError

PROBES = ["top.csv", "raw/probe", "secret/probe.csv", "ann@example.org/probe"]


def connect(url, key_id, secret):
    # MinIO sometimes closes the connection after it has denied a request.
    config = Config(retries={"total_max_attempts": 3}, s3={"addressing_style": "path"})
    return boto3.client(
        "s3", "us-east-1", endpoint_url=url, aws_access_key_id=key_id, aws_secret_access_key=secret, config=config
    )


def connect_as(url, key_id):
    return connect(url, key_id, os.environ["AWS_SECRET_ACCESS_KEY"])


def write(url, stop_file):
    """Writes and deletes objects and versions until the file exists."""
    s3, choices = connect_as(url, os.environ["AWS_ACCESS_KEY_ID"]), random.Random(1)
    for count in itertools.count():
        if Path(stop_file).exists():
            print(f"{count} changes")
            return
        bucket = choices.choice(["detector", "papers", "homes", "shared"])
        at = {"Bucket": bucket, "Key": f"live/{choices.randrange(8)}"}
        step = choices.random()
        if step < 0.7:
            s3.put_object(**at, Body=choices.randbytes(choices.randrange(100_000)), Metadata={"count": str(count)})
        elif step < 0.9:
            s3.delete_object(**at)
        else:
            for version in s3.list_object_versions(Bucket=bucket, Prefix=at["Key"]).get("Versions", [])[:1]:
                s3.delete_object(**at, VersionId=version["VersionId"])
        time.sleep(0.1)


def decode(value):
    """Returns the text of a header. MinIO sends it as UTF-8, and Eos as AWS does, by RFC 2047."""
    return str(make_header(decode_header(value))) if value.isascii() else value.encode("latin-1").decode()


def describe(s3, bucket):
    """Returns all that a client can learn about each version and delete marker."""
    found = {}
    for page in s3.get_paginator("list_object_versions").paginate(Bucket=bucket):
        for marker in page.get("DeleteMarkers", []):
            found[marker["Key"], marker["VersionId"]] = {"marker": True, "latest": marker["IsLatest"]}
        for version in page.get("Versions", []):
            at = {"Bucket": bucket, "Key": version["Key"], "VersionId": version["VersionId"]}
            response = s3.get_object(**at)
            names = ["ETag", "ContentType", "LastModified", "ObjectLockMode", "ObjectLockRetainUntilDate"]
            found[version["Key"], version["VersionId"]] = {
                **{name: response.get(name) for name in names},
                "metadata": {name: decode(value) for name, value in response["Metadata"].items()},
                "held": response.get("ObjectLockLegalHoldStatus") == "ON",
                "latest": version["IsLatest"],
                "tags": s3.get_object_tagging(**at)["TagSet"],
                "body": response["Body"].read(),
            }
    pages = s3.get_paginator("list_objects_v2").paginate(Bucket=bucket)
    found["", "current"] = {"keys": [entry["Key"] for page in pages for entry in page.get("Contents", [])]}
    return found


def compare_objects(old, new):
    for bucket in old:
        source, copy = describe(old[bucket], bucket), describe(new[bucket], bucket)
        yield from (f"{bucket} {version} is on one side only" for version in source.keys() ^ copy.keys())
        for version in source.keys() & copy.keys():
            for name, value in source[version].items():
                if copy[version].get(name) != value:
                    yield f"{bucket} {version}: {name} is {value!r:.80} and {copy[version].get(name)!r:.80}"
        print(f"{bucket}: {len(source) - 1} versions")


class Prober:
    """Tries requests on one server, and puts back what they delete."""

    def __init__(self, url, owners):
        self.url, self.owners, self.versions = url, owners, {}
        for place in itertools.product(owners, PROBES):
            self.restore(*place)

    def restore(self, bucket, key):
        stored = self.owners[bucket].put_object(Bucket=bucket, Key=key, Body=b"probe")
        self.versions[bucket, key] = stored.get("VersionId")

    def try_all(self, key_id, secret):
        s3 = connect(self.url, key_id, secret)
        return {
            (name, *place): is_allowed
            for place in list(self.versions)
            for name, is_allowed in self.try_object(s3, *place).items()
        }

    def try_object(self, s3, bucket, key):
        at, listing = {"Bucket": bucket, "Key": key}, {"Bucket": bucket, "Prefix": key[: key.rfind("/") + 1]}
        allowed = {
            "read": succeeds(s3.get_object, at),
            "list": succeeds(s3.list_objects_v2, listing),
            "write": succeeds(s3.put_object, {**at, "Body": b"written"}),
            "delete": succeeds(s3.delete_object, at),
        }
        if version := self.versions[bucket, key]:
            allowed["list versions"] = succeeds(s3.list_object_versions, listing)
            allowed["read version"] = succeeds(s3.get_object, {**at, "VersionId": version})
            allowed["delete version"] = succeeds(s3.delete_object, {**at, "VersionId": version})
        if allowed["delete"] or allowed.get("delete version"):
            self.restore(bucket, key)
        return allowed


def succeeds(request, arguments):
    try:
        if body := request(**arguments).get("Body"):
            body.read()
    except ClientError as error:
        if error.response["ResponseMetadata"]["HTTPStatusCode"] != 403:
            raise
        return False
    return True


def read_keys(exports):
    """Returns each id with each secret that it has ever had."""
    keys = set()
    for export, name in itertools.product(exports, ["users", "svcaccts"]):
        with zipfile.ZipFile(export) as archive:
            accounts = json.loads(archive.read(f"iam-assets/{name}.json"))
        keys.update((key_id, account["secretKey"]) for key_id, account in accounts.items())
    return sorted(keys)


def is_reported(report, key_id, request):
    lines = [line for line in report if line.startswith(f"warning: access key {key_id}: ")]
    phrases = ["left out", "loses", *(["cannot delete versions"] if request == "delete version" else [])]
    return any(phrase in line for line in lines for phrase in phrases)


def compare_rights(old, new, keys, report):
    for key_id, secret in keys:
        before, after = old.try_all(key_id, secret), new.try_all(key_id, secret)
        counts = collections.Counter((before[request], after[request]) for request in before)
        print(f"{key_id}: {counts[True, True]} allowed, {counts[True, False]} lost, {counts[False, False]} denied")
        for request, was_allowed in before.items():
            if after[request] and not was_allowed:
                yield f"only the copy allows {key_id} to {request}"
            elif was_allowed and not after[request] and not is_reported(report, key_id, request[0]):
                yield f"only the source allows {key_id} to {request}, and the report does not say so"


def compare(old_url, new_url, report, *exports):
    root = connect_as(old_url, os.environ["AWS_ACCESS_KEY_ID"])
    old = {bucket["Name"]: root for bucket in root.list_buckets()["Buckets"]}
    new = {bucket: connect_as(new_url, f"owner-{bucket}") for bucket in old}
    problems = list(compare_objects(old, new))
    probers = Prober(old_url, old), Prober(new_url, new)
    problems += compare_rights(*probers, read_keys(exports), Path(report).read_text().splitlines())
    sys.exit("\n".join(problems) or 0)


if __name__ == "__main__":
    {"write": write, "compare": compare}[sys.argv[1]](*sys.argv[2:])
