"""Writes the results of the suite into docs/reference/compatibility.md, or checks that they are there.

    report.py EXPECTATIONS COLLECTED DOCUMENT [--record]

The program counts the lines of the expectations, which a run verifies (compare.py). The counts of the other servers are from runs of the
same suite at the same commit: SeaweedFS 4.48 and Garage 2.5.0, each with its default settings, in November 2026.
"""

import collections
import re
import sys

from compare import read_expectations

BEGIN = "<!-- Written by s3-tests/report.py; `make s3-tests` checks it, HOLDALL_RECORD=1 writes it again. -->"
END = "<!-- End of the generated part. -->"

# The core cases test only features of S3 at AWS. Cases for IAM, STS, SNS, S3 Select and Signature Version 2 (every signed POST
# form) are not core cases, and neither are these.
OTHER_FILES = ("test_iam.py", "test_sts.py", "test_sns.py", "test_s3select.py")
UNSIGNED_FORMS = ("anonymous_request", "success_code")
OTHERS = (
    "test_bucket_policy_different_tenant",
    "test_bucket_policy_tenanted_bucket",
    "test_delete_marker_expiration",
    "test_get_object_torrent",
    "test_lifecycle_plain_null_version_current_transition",
)

# Words in the names of cases, and the number of these cases that SeaweedFS and Garage pass.
AREAS = {
    "versions": ("version", 28, 0),
    "object lock": ("object_lock", 39, 0),
    "multipart uploads": ("multipart", 41, 28),
    "copies": ("copy", 29, 26),
    "listings": ("^test_bucket_list", 78, 63),
    "lifecycle": ("lifecycle", 10, 6),
    "access control lists": ("acl|grant", 21, 5),
    "policies": ("policy", 13, 0),
    "tags": ("tag", 21, 4),
    "CORS": ("cors", 0, 1),
}

# Reasons why cases fail or are not run.
REASONS = {
    "acl-for-user": "Access control lists grant permissions to accounts. The cases expect grants to users, and note themselves that AWS does not do this.",
    "bittorrent": "AWS has removed GetObjectTorrent.",
    "ceph-anonymous-list": "AWS does not list buckets for anonymous requests.",
    "ceph-arn": "The cases use ARNs of roles and providers without an account: `arn:aws:iam:::role/…`. On AWS they have one: `arn:aws:iam::account:role/role-name-with-path`.",
    "ceph-cloud-tier": "Ceph's own names for objects that it has moved to another cloud.",
    "ceph-conditional-delete": "On AWS, a conditional delete of a missing object returns 404 (\"you will receive a 404 Not Found response, as the object key no longer exists\"). The cases expect 204.",
    "ceph-expires": "The case expects 403 for a presigned URL of more than seven days. AWS returns 400, `AuthorizationQueryParametersError`.",
    "ceph-header": "Headers and parameters that only Ceph has (`x-rgw-…`, `allow-unordered`, `?usage`).",
    "ceph-initiator": "\"If the initiator is an IAM user, this element provides the user ARN\". The case expects a canonical id.",
    "ceph-json-output": "Results are JSON when `OutputSerialization` is JSON. The cases expect bare numbers.",
    "ceph-like-classes": "On AWS, LIKE has the wildcards `_` and `%`. The case expects character classes in brackets.",
    "ceph-logging": "Ceph writes access logs on request and in its own format, and checks the policy of the target when logging is turned on. On AWS, \"server access log records are delivered on a best-effort basis\".",
    "ceph-null-fields": "An empty CSV field is an empty string. The case expects `null`.",
    "ceph-recreate": "\"The bucket you tried to create already exists, and you own it\" is `BucketAlreadyOwnedByYou`. The cases expect `BucketAlreadyExists`.",
    "ceph-select-errors": "A column that is missing in the header is `MissingHeaders` on AWS. The case expects other errors.",
    "ceph-session-actions": "The policies use `sts:authentication`, which only Ceph has.",
    "ceph-tenants": "Buckets and accounts of another tenant, as `tenant:bucket` and `arn:aws:iam::s3tenant1:root`. On AWS an account has twelve digits.",
    "client-mends-it": "The cases remove a header, but current versions of boto3 add it again before they sign. The server receives a valid request.",
    "default-kms-key": "\"If you don't specify a key, Amazon S3 uses the AWS managed key\". The case expects an error.",
    "directory-buckets": "Size and time as conditions of a delete: \"This functionality is only supported for directory buckets.\"",
    "metadata-bytes": "The client sends a value as UTF-8 and expects it back as ISO 8859-1. Holdall returns the bytes that it was sent.",
    "one-sided-role": "Access to another account needs permission on both sides: the policy of the role and that of the resource. The cases have only one of them.",
    "root-mends-policies": "The root user of the account that owns a bucket can always read, replace and delete its policy. The case expects that it can lock itself out.",
    "two-filters": "\"A Filter can have exactly one of Prefix, Tag, ObjectSizeGreaterThan, ObjectSizeLessThan, or And specified\". The cases have three.",
    "small-transitions": "\"By default, objects smaller than 128 KB won't transition to any storage class\". The cases expect a transition of a few bytes.",
    "sns-service": "Topics of Amazon SNS, which is another service.",
    "suite-is-wrong": "The case contradicts itself or the signature that it sends.",
    "recorded-attributes": "GetObjectAttributes returns a composite checksum without the number of parts. Recorded on AWS by LocalStack's `test_complete_multipart_parts_checksum_composite`.",
    "recorded-checksum": "A checksum that is not Base64 is `InvalidRequest`, not `BadDigest`. Recorded on AWS by LocalStack's `test_put_object_checksum`.",
    "recorded-completion-key": "An upload with SSE-C and without a checksum algorithm is completed without the key. Recorded on AWS by LocalStack's `test_multipart_upload_sse_c`.",
    "recorded-copy-range": "A copy range beyond the source is `InvalidArgument`, not `InvalidRange`. Recorded on AWS by LocalStack's `test_upload_part_copy_range`.",
    "recorded-grants": "The owner's grant comes first, not last. Recorded on AWS by LocalStack's `test_s3_bucket_acl`.",
    "recorded-key-id": "A KMS key id is returned as an ARN, not as it was sent. Recorded on AWS by LocalStack's `test_s3_multipart_upload_sse`.",
    "recorded-no-parts": "A completion without a body is `InvalidRequest`, not `MalformedXML`. Recorded on AWS by LocalStack's `test_multipart_complete_multipart_too_small`.",
    "recorded-owner": "An expected owner that is not an account id returns 400, not 403. Recorded on AWS by LocalStack's `test_get_bucket_policy_invalid_account_id`.",
    "recorded-part-number": "A nonexistent part returns 416, not 400. Recorded on AWS by LocalStack's `test_get_object_part`.",
    "wrong-key-is-403": "A wrong SSE-C key returns 403 on AWS. The cases expect 400.",
}


def is_core(case, markers):
    file, name = case.split("[")[0].split("::")
    if "fails_on_aws" in markers or file in OTHER_FILES or "auth_aws2" in markers or name in OTHERS:
        return False
    if "post_object" in name:
        return any(word in name for word in UNSIGNED_FORMS)
    return not ("presigned" in name and name.endswith("_v2"))


def main():
    expected = read_expectations(sys.argv[1])
    with open(sys.argv[2], encoding="utf-8") as file:
        collected = dict(line.rstrip("\n").split("\t") for line in file)
    markers = {case: set(text.split(",")) for case, text in collected.items()}
    core = {case for case in expected if is_core(case, markers[case])}
    on_aws = {case for case in expected if "fails_on_aws" not in markers[case]}
    passes = {case for case, kind in expected.items() if kind.split(":")[0] in ("pass", "pass-with")}
    reasons = collections.Counter(kind.split(":")[1] for kind in expected.values() if kind.startswith("not-s3:"))
    unexplained = reasons.keys() - REASONS.keys()
    if unexplained:
        sys.exit(f"report.py has no reason text for {', '.join(sorted(unexplained))}")

    text = [BEGIN, ""]
    text += ["| cases that pass | cases | Holdall | SeaweedFS 4.48 | Garage 2.5.0 |", "|---|---:|---:|---:|---:|"]
    text.append(f"| **core**: AWS S3 features only | {len(core)} | {len(core & passes)} | 367 | 216 |")
    text.append(f"| cases that AWS should pass, according to the suite | {len(on_aws)} | {len(on_aws & passes)} | 411 | 252 |")
    text.append(f"| all cases | {len(expected)} | {len(passes)} | 461 | 282 |")
    for area, (words, seaweedfs, garage) in AREAS.items():
        of_area = {case for case in core if re.search(words, case.split("::")[1].split("[")[0])}
        text.append(f"| core: {area} | {len(of_area)} | {len(of_area & passes)} | {seaweedfs} | {garage} |")
    text += ["", "Reasons for the cases that do not pass:", "", "| cases | core cases | reason |", "|---:|---:|---|"]
    in_core = collections.Counter(kind.split(":")[1] for case, kind in expected.items() if kind.startswith("not-s3:") and case in core)
    for reason, count in sorted(reasons.items(), key=lambda item: (-item[1], item[0])):
        text.append(f"| {count} | {in_core[reason] or ''} | {REASONS[reason]} |")
    text += ["", END]

    with open(sys.argv[3], encoding="utf-8") as file:
        document = file.read()
    before, _, rest = document.partition(BEGIN)
    _, _, behind = rest.partition(END)
    written = before + "\n".join(text) + behind
    if written == document:
        return
    if "--record" not in sys.argv[4:]:
        sys.exit(f"{sys.argv[3]} does not match the results of the suite; HOLDALL_RECORD=1 make s3-tests updates it")
    with open(sys.argv[3], "w", encoding="utf-8") as file:
        file.write(written)


if __name__ == "__main__":
    main()
