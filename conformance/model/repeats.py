"""Sends every changing request of AWS's models twice, as an SDK does after a lost reply.

The second one reaches a server that was killed and started again or, with conformance/fleet, another server. It must get the
answer of AWS, and change nothing that a client can read.
"""

import os
import sys

sys.path.insert(1, os.path.join(os.path.dirname(os.path.abspath(__file__)), ".."))

import expectations
from checks import check
from checks import main
from model import listed
from model import paths
from operations import given_for
from operations import report
from operations import supported
from world import CONTENT
from world import World

# Each request of these creates something new on AWS too.
CREATE_ANOTHER = ("CreateMultipartUpload", "CreateAccessKey", "CreatePolicyVersion")
# These write the same content again, or add another delete marker, so their replies have a new version id and date.
WRITE_AGAIN = ("PutObject", "CopyObject", "DeleteObject", "DeleteObjects", "UploadPartCopy")


def is_change(operation):
    return not operation.name.startswith(("Get", "Head", "List", "Select", "Simulate"))


def state(world, service, operation, given):
    """Returns what a client can read of the subject of an operation."""
    reader = "Get" + operation.removeprefix("Put").removeprefix("Delete").removeprefix("Create").removeprefix("Update")
    model, found = world.clients[service].meta.service_model, []
    if reader in model.operation_names and reader != "GetObject":
        shape = model.operation_model(reader).input_shape
        needed = shape.required_members if shape else []
        if all(name in given for name in needed):
            found += [world.call(service, reader, {name: given[name] for name in needed})[0], world.answer]
    if service == "s3":
        world.call("s3", "ListObjectsV2", {"Bucket": given["Bucket"]})
        found += [(item["Key"], item["ETag"]) for item in world.answer.get("Contents", [])]
    return found


def send_twice(world, service, operation, given, expected):
    """Returns what is wrong with the repetition of a request. `expected` is its error code, or empty."""
    status, message, _ = world.call(service, operation, given)
    if status >= 400:
        return [] if message.startswith(expectations.EMPTY.get(operation, "-")) else [f"{operation}: {status} {message}"]
    first = paths(world.answer)
    if operation == "RenameObject":  # a second rename would replace the renamed object with this one
        world.clients["s3"].put_object(Bucket=given["Bucket"], Key=given["RenameSource"], Body=b"another")
    before = state(world, service, operation, given)
    world.change_server()
    _, message, _ = world.call(service, operation, given)
    second, problems = paths(world.answer), []
    if message.partition(":")[0] != expected:
        problems.append(f"{operation}: the second answer is {message or 'success'}, not {expected or 'success'}")
    if operation in WRITE_AGAIN:
        first, second = ([one for one in fields if not one[0].endswith(("VersionId", "LastModified"))] for fields in (first, second))
    if not message and operation not in CREATE_ANOTHER and first != second:
        problems.append(f"{operation}: first {first}, then {second}")
    if state(world, service, operation, given) != before:
        problems.append(f"{operation}: the repetition has changed something")
    return problems


def operations(world, service):
    problems, table = [], expectations.REPEATED.get(service, {})
    for operation in filter(is_change, supported(world, service)):
        given = given_for(world, service, operation)
        # An SDK keeps the token that it has generated when it retries.
        members = operation.input_shape.members if operation.input_shape else {}
        given.update({name: world.fresh("token") for name, shape in members.items() if shape.metadata.get("idempotencyToken")})
        problems += send_twice(world, service, operation.name, given, table.get(listed(table, operation.name), ""))
    report(problems)


for one in ("s3", "s3control", "iam"):
    check(f"{one}: every changing request can be sent twice")(lambda world, service=one: operations(world, service))


@check("s3: a conditional write or an append that is sent twice happens once")
def conditions(world):
    new, problems = {"Bucket": world.bucket, "Body": b"new"}, []
    etag = world.clients["s3"].head_object(Bucket=world.bucket, Key=(key := world.object()))["ETag"]
    world.clients["s3"].put_object(Bucket=world.plain, Key="log", Body=CONTENT)
    for operation, given, expected in (
        ("PutObject", {**new, "Key": world.fresh(), "IfNoneMatch": "*"}, "PreconditionFailed"),
        ("PutObject", {**new, "Key": key, "IfMatch": etag}, "PreconditionFailed"),
        ("PutObject", {**new, "Bucket": world.plain, "Key": "log", "WriteOffsetBytes": len(CONTENT)}, "InvalidWriteOffset"),
        ("DeleteObject", {"Bucket": world.bucket, "Key": world.object(), "IfMatch": etag}, "NoSuchKey"),
    ):
        problems += send_twice(world, "s3", operation, given, expected)
    report(problems)


main("model", World())
