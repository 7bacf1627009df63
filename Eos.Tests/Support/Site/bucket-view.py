"""Prints what the S3 key in the environment gets from the bucket runs: its settings, objects and versions."""

import hashlib
from typing import Any

import boto3
from botocore.exceptions import ClientError

s3 = boto3.client("s3", endpoint_url="https://host2:8445", verify="/mnt/ca.pem", region_name="us-east-1")


def show(call: str, **arguments: str) -> dict[str, Any]:
    try:
        answer: dict[str, Any] = getattr(s3, call)(Bucket="runs", **arguments)
    except ClientError as error:
        print(call, arguments, error.response["Error"]["Code"])
        return {}
    del answer["ResponseMetadata"]
    if "Body" in answer:
        answer["Body"] = hashlib.sha256(answer["Body"].read()).hexdigest()
    print(call, arguments, answer)
    return answer


for setting in ("bucket_versioning", "bucket_policy", "object_lock_configuration"):
    show(f"get_{setting}")
for key in ("table", "locked", "parts", "dir/", "a//b", "gone"):
    show("get_object", Key=key)
show("get_object_tagging", Key="a//b")
for version in show("list_object_versions").get("Versions", []):
    show("get_object", Key=version["Key"], VersionId=version["VersionId"])
