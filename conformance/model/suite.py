"""Compares the server with AWS's models of S3, S3 Control, IAM and STS, which botocore has in machine-readable form.

Each operation and parameter of the models is sent. The server must do the operation, and read the parameter, or answer
501, and then `expectations.py` has it with a reason. A newer botocore with new operations, parameters or fields therefore
fails this suite until somebody decides about them. The names that were not read come from debug builds of the server only.
"""

import datetime
import os
import sys

sys.path.insert(1, os.path.join(os.path.dirname(os.path.abspath(__file__)), ".."))

import expectations
import page
from checks import Skipped
from checks import check
from checks import main
from model import leaves
from model import listed
from model import members
from model import paths
from operations import given_for
from operations import report
from operations import supported
from scenes import SCENES
from world import UNREAD
from world import World

SAMPLES = {"string": "sample", "integer": 1, "long": 1, "double": 1.0, "float": 1.0, "boolean": True, "blob": b"sample", "timestamp": datetime.datetime(2035, 1, 1)}


def sample(name, shape):
    """Returns a value for a parameter."""
    if name in expectations.VALUES:
        return expectations.VALUES[name]
    if shape.type_name == "list":
        return [sample(name, shape.member)]
    if shape.type_name == "structure":
        return {inner: sample(inner, member) for inner, member in shape.members.items()}
    if shape.type_name == "map":
        return {"sample": "sample"}
    return SAMPLES[shape.type_name]


@check("the server is a debug build")
def debug_build(world):
    world.call("s3", "ListBuckets", {"Prefix": "a"})
    if UNREAD not in world.reply.headers:
        raise Skipped("a release build does not tell which parameters it read")


def refused_operations(world, service):
    """Calls every operation that the server does not have."""
    model = world.clients[service].meta.service_model
    problems = set()
    for name in model.operation_names:
        if not listed(expectations.REFUSED_OPERATIONS[service], name):
            continue
        shape = model.operation_model(name).input_shape
        needed = {one: sample(one, shape.members[one]) for one in shape.required_members} if shape else {}
        if "Bucket" in needed:
            needed["Bucket"] = world.bucket
        status, code, _ = world.call(service, name, needed)
        if status != 501 and name not in expectations.OTHER_REFUSALS:
            problems.add(f"{name} answers {status} {code}, but is listed as refused")
    report(problems)


for one in ("s3", "s3control", "iam", "sts"):
    check(f"{one}: operations that the server does not have answer 501")(
        lambda world, service=one: refused_operations(world, service))


def operations(world, service):
    """Calls every operation that the server has."""
    problems = set()
    for operation in supported(world, service):
        status, message, _ = world.call(service, operation.name, given_for(world, service, operation))
        if status >= 400 and not is_outside(operation.name, message):
            problems.add(f"{operation.name}: {status} {message}")
    report(problems)


def parameters(world, service):
    """Sends every header, query parameter and, for IAM and STS, every field of the form."""
    problems = set()
    places = ("header", "querystring") if service == "s3" else ("header", "querystring", None)
    for operation in supported(world, service):
        for name, (shape, wire) in members(operation, places).items():
            place = f"{operation.name}.{name}"
            values = getattr(shape, "enum", None) or [sample(name, shape)]
            if wire == "x-amz-sdk-checksum-algorithm":  # SDKs calculate the checksum, some only with more packages
                values = ["SHA256"]
            for value in values:
                given = {**given_for(world, service, operation), **expectations.COMPANIONS.get(name, {})}
                if service == "s3" or name not in given:
                    given[name] = value
                status, message, unread = world.call(service, operation.name, given)
                is_unread = any(one == wire.lower() or one.startswith(f"{wire.lower()}.") for one in unread)
                problems |= judge(place, value, (status, message), is_unread)
                if service == "s3" and (status == 501 or is_unread):
                    valued = f"{name}: {value}" if getattr(shape, "enum", None) and len(values) > 1 and status == 501 else name
                    table, key = (expectations.REFUSED_PARAMETERS, f"{place}={value}") if status == 501 else (expectations.WITHOUT_MEANING, place)
                    world.findings["501" if status == 501 else "no effect", table.get(listed(table, key))].add(valued)
    report(problems)


for one in ("s3", "s3control", "iam", "sts"):
    check(f"{one}: every other operation succeeds")(lambda world, service=one: operations(world, service))
    check(f"{one}: every parameter is read, or refused with 501")(lambda world, service=one: parameters(world, service))


@check("s3: every header has the same effect in a signed query")
def headers_in_query(world):
    problems = set()
    for operation in supported(world, "s3"):
        for name, (shape, wire) in members(operation, ("header",)).items():
            if name == "ContentLength":  # it belongs to HTTP
                continue
            value = "SHA256" if wire == "x-amz-sdk-checksum-algorithm" else (getattr(shape, "enum", None) or [sample(name, shape)])[0]
            answers = []
            for moved in (None, wire):
                given = {**world.parameters(operation.name), **expectations.COMPANIONS.get(name, {}), name: value}
                world.in_query = moved
                status, message, unread = world.call("s3", operation.name, given)
                world.in_query = None
                answers.append((status, message.partition(":")[0], wire.lower() in unread))
            if answers[0] != answers[1]:
                problems.add(f"{operation.name}.{name}: {answers[0]} as a header, {answers[1]} in the query")
    report(problems)


def judge(place, value, answer, is_unread):
    """Compares the answer to one parameter with the lists."""
    valued = f"{place}={value}"
    refused = listed(expectations.REFUSED_PARAMETERS, valued)
    ignored = listed(expectations.WITHOUT_MEANING, place)
    if answer[0] == 501:
        return set() if refused else {f"{valued} answers 501, and is not listed"}
    if refused:
        return {f"{valued} is listed as refused, but accepted"} if answer[0] < 400 else set()
    if is_unread and not ignored:
        return {f"{valued} is ignored, with {answer}"}
    return set()


def is_outside(name, message):
    """Returns whether an operation cannot succeed on this server, for a reason that is listed."""
    return message.startswith(expectations.EMPTY.get(name, "-"))


def missing(world, name, given, document):
    """Returns the fields of an accepted document that the operation for reading does not return."""
    if name in expectations.NOT_READ_BACK:
        return set()
    world.call("s3", name.replace("Put", "Get", 1), {key: given[key] for key in ("Bucket", "Key", "Id") if key in given})
    back = {path.split(".")[-1] for path in world.returned}
    return {path.split(".")[-1] for path, _ in paths(document)} - back


@check("s3: documents with every supported field are accepted and returned")
def documents(world):
    problems = set()
    for name, examples in world.documents.items():
        for example in examples:
            given = {**world.parameters(name), **example}
            status, message, _ = world.call("s3", name, given)
            is_refused = any(listed(expectations.REFUSED_FIELDS, f"{name}:{path}={value}") for path, value in paths(example))
            for path, value in paths(example) if status >= 400 else ():
                if pattern := listed(expectations.REFUSED_FIELDS, f"{name}:{path}={value}"):
                    world.findings["document", expectations.REFUSED_FIELDS[pattern]].add(name)
            if status >= 400 and not is_refused and not is_outside(name, message):
                problems.add(f"{name}: {status} {message} for {example}")
            if status < 400:
                problems |= {f"{name}: {field} is not returned" for field in missing(world, name, given, example)}
    report(problems)


@check("s3: every other field of a document is returned, or refused with 501")
def fields(world):
    problems = set()
    for operation in supported(world, "s3"):
        examples = world.documents.get(operation.name, [])
        covered = {(path, str(value)) for example in examples for path, value in paths(example)}
        for path, shape in leaves(operation.input_shape).items():
            if not examples or path.split(".")[0] not in examples[0]:
                continue
            for value in getattr(shape, "enum", None) or [None]:
                if not any(path == other and value in (None, text) for other, text in covered):
                    problems |= try_field(world, operation, (path, shape), value)
    report(problems)


def try_field(world, operation, field, value):
    """Adds a field to the document that is most like it, and sends this."""
    path, shape = field
    value = sample(path.split(".")[-1], shape) if value is None else value
    closest = max(world.documents[operation.name],
                  key=lambda example: max(len(os.path.commonprefix([path, other])) for other, _ in paths(example)))
    given = {**world.parameters(operation.name), **with_field(closest, path.split("."), value, operation.input_shape)}
    status, message, _ = world.call("s3", operation.name, given)
    place = f"{operation.name}:{path}={value}"
    refused = listed(expectations.REFUSED_FIELDS, place)
    if status < 400:
        is_converted = listed(expectations.CONVERTED_FIELDS, place)
        ignored = not is_converted and missing(world, operation.name, given, {path: value})
        return {f"{place} is accepted, but not returned or refused"} if refused or ignored else set()
    if refused and (status == 501 or "not supported" in message):
        world.findings["document", expectations.REFUSED_FIELDS[refused]].add(operation.name)
        return set()
    if is_outside(operation.name, message):
        return set()
    return {f"{place}: {status} {message}"}


def with_field(value, path, new, shape):
    """Returns a copy of a document with one more field. Lists get it in their first element."""
    if shape.type_name == "list":
        if not path:
            return [new]
        first = value[0] if value else {}
        return [with_field(first, path, new, shape.member), *(value or [])[1:]]
    if not path:
        return new
    inner = (value or {}).get(path[0])
    return {**(value or {}), path[0]: with_field(inner, path[1:], new, shape.members[path[0]])}


@check("every field of a reply was returned once")
def replies(world):
    for scene in SCENES:
        scene(world)
    problems = set()
    for service in ("s3", "s3control", "iam", "sts"):
        for operation in supported(world, service):
            seen = world.seen.get((service, operation.name), set())
            for path in leaves(operation.output_shape):
                if path and not any(one == path or one.startswith(f"{path}.") for one in seen):
                    place = f"{operation.name}:{path}"
                    if not listed(expectations.NOT_RETURNED, place):
                        problems.add(f"{place} was never returned")
    report(problems)


@check("docs/reference/compatibility.md has what these checks have found")
def documentation(world):
    debug_build(world)
    page.check(world)


main("model", World())
