"""Requests whose replies have the rarer fields."""

import base64
import json

from checks import equal
from expectations import KEY
from identity import PERMISSIONS
from identity import TRUST
from world import CONTENT

EVERYTHING = ["ETag", "Checksum", "ObjectParts", "StorageClass", "ObjectSize"]
MARKED = {"MaxItems": 1}


def checksums(world):
    """Objects and uploads with each checksum. The server calculates them."""
    s3 = world.clients["s3"]
    source = f"{world.bucket}/{world.object()}"
    for algorithm in s3.meta.service_model.shape_for("ChecksumAlgorithm").enum:
        place = {"Bucket": world.bucket, "Key": world.fresh()}
        world.call("s3", "CopyObject", {**place, "CopySource": source, "ChecksumAlgorithm": algorithm})
        _read(world, place)
        upload = {**place, "UploadId": s3.create_multipart_upload(**place, ChecksumAlgorithm=algorithm)["UploadId"]}
        world.call("s3", "UploadPartCopy", {**upload, "CopySource": source, "PartNumber": 1})
        part = {**world.answer["CopyPartResult"], "PartNumber": 1}
        part.pop("LastModified")
        checksum = {name: value for name, value in part.items() if name.startswith("Checksum")}
        world.call("s3", "UploadPart", {**upload, "PartNumber": 2, "Body": CONTENT, **checksum})
        world.call("s3", "PutObject", {**place, "Key": world.fresh(), "Body": CONTENT, **checksum})
        world.call("s3", "ListParts", {**upload, "MaxParts": 1})
        world.call("s3", "CompleteMultipartUpload", {**upload, "MultipartUpload": {"Parts": [part]}})
        _read(world, place)


def _read(world, place, **more):
    for part in ({}, {"PartNumber": 1}):
        for operation in ("GetObject", "HeadObject"):
            world.call("s3", operation, {**place, "ChecksumMode": "ENABLED", **part, **more})
    world.call("s3", "GetObjectAttributes", {**place, "ObjectAttributes": EVERYTHING, **more})


def encryption(world):
    """Objects and uploads with each encryption."""
    context = base64.b64encode(b'{"team":"blue"}').decode()
    for given in (KEY, {"ServerSideEncryption": "aws:kms", "SSEKMSEncryptionContext": context, "BucketKeyEnabled": True}):
        place = {"Bucket": world.plain, "Key": world.fresh()}
        secret = given if given is KEY else {}
        world.call("s3", "PutObject", {**place, "Body": b"content", **given})
        _read(world, place, **secret)
        source = {f"CopySource{name}": value for name, value in secret.items()}
        world.call("s3", "CopyObject", {**place, "Key": world.fresh(), "CopySource": f"{world.plain}/{place['Key']}", **given, **source})
        world.call("s3", "CreateMultipartUpload", {**place, **given})
        upload = {**place, "UploadId": world.answer["UploadId"]}
        part = {**upload, "PartNumber": 1, **secret}
        world.call("s3", "UploadPartCopy", {**part, "CopySource": f"{world.plain}/{place['Key']}", **source})
        world.call("s3", "UploadPart", {**part, "Body": b"content"})
        parts = {"Parts": [{"PartNumber": 1, "ETag": world.answer["ETag"]}]}
        world.call("s3", "CompleteMultipartUpload", {**upload, "MultipartUpload": parts, **secret})


def attributes(world):
    """An object with every attribute, and lifecycle rules that apply to it and to uploads."""
    rules = [{"ID": "all", "Status": "Enabled", "Filter": {"Prefix": ""}, "Expiration": {"Days": 9},
              "AbortIncompleteMultipartUpload": {"DaysAfterInitiation": 9}}]
    world.clients["s3"].put_bucket_lifecycle_configuration(Bucket=world.bucket, LifecycleConfiguration={"Rules": rules})
    place = {"Bucket": world.bucket, "Key": world.fresh()}
    given = {"Tagging": "team=blue", "WebsiteRedirectLocation": "/other", "StorageClass": "STANDARD_IA",
             "ObjectLockLegalHoldStatus": "ON", "CacheControl": "no-cache", "ContentDisposition": "inline",
             "ContentEncoding": "gzip", "ContentLanguage": "en", "Expires": "2040-01-01T00:00:00Z", "Metadata": {"a": "b"}}
    world.call("s3", "PutObject", {**place, "Body": b"content", **given})
    version = world.answer["VersionId"]
    _read(world, place)
    world.call("s3", "GetObject", {**place, "Range": "bytes=0-1"})
    world.call("s3", "CopyObject", {**place, "Key": world.fresh(), "CopySource": f"{world.bucket}/{place['Key']}"})
    world.call("s3", "CreateMultipartUpload", place)
    upload = {**place, "UploadId": world.answer["UploadId"]}
    world.call("s3", "UploadPart", {**upload, "PartNumber": 1, "Body": b"content"})
    parts = {"Parts": [{"PartNumber": 1, "ETag": world.answer["ETag"]}]}
    world.call("s3", "ListParts", upload)
    world.call("s3", "CompleteMultipartUpload", {**upload, "MultipartUpload": parts})
    world.call("s3", "DeleteObjects", {"Bucket": world.bucket, "Delete": {"Objects": [
        {"Key": place["Key"], "VersionId": version}, {"Key": place["Key"]}, {"Key": world.object(), "VersionId": "null"}]}})
    world.call("s3", "DeleteObject", place)
    world.call("s3", "DeleteObject", {**place, "VersionId": world.answer["VersionId"]})


def settings(world):
    """Configurations of buckets with their rarer fields."""
    place = {"Bucket": world.plain}
    encryption = {"ApplyServerSideEncryptionByDefault": {"SSEAlgorithm": "AES256"}, "BlockedEncryptionTypes": {"EncryptionType": ["NONE"]}}
    world.call("s3", "PutBucketEncryption", {**place, "ServerSideEncryptionConfiguration": {"Rules": [encryption]}})
    world.call("s3", "GetBucketEncryption", place)
    world.call("s3", "PutBucketVersioning", {**place, "VersioningConfiguration": {"MFADelete": "Disabled", "Status": "Suspended"}})
    world.call("s3", "GetBucketVersioning", place)
    world.call("s3", "PutObject", {**place, "Key": "appended", "Body": CONTENT})
    world.call("s3", "PutObject", {**place, "Key": "appended", "Body": CONTENT, "WriteOffsetBytes": len(CONTENT)})
    for subject in ("Analytics", "IntelligentTiering", "Metrics"):
        for number, example in enumerate(world.documents[f"PutBucket{subject}Configuration"]):
            body = {**example[f"{subject}Configuration"], "Id": str(number)}
            world.call("s3", f"PutBucket{subject}Configuration", {**place, "Id": str(number), f"{subject}Configuration": body})
        world.call("s3", f"ListBucket{subject}Configurations", place)
    tagged = {"AccountId": "000000000000", "ResourceArn": f"arn:aws:s3:::{world.plain}"}
    world.call("s3control", "TagResource", {**tagged, "Tags": [{"Key": "team", "Value": "blue"}]})
    world.call("s3control", "ListTagsForResource", tagged)


def restores(world):
    """A cold object that is restored."""
    place = {"Bucket": world.bucket, "Key": world.object(StorageClass="GLACIER")}
    world.call("s3", "RestoreObject", {**place, "RestoreRequest": {"Days": 1}})
    _read(world, place)
    for operation in ("ListObjects", "ListObjectsV2", "ListObjectVersions"):
        world.call("s3", operation, {"Bucket": world.bucket, "Prefix": place["Key"], "OptionalObjectAttributes": ["RestoreStatus"]})


def configuration_pages(world):
    """More configurations of each kind than one page has."""
    for subject in ("Analytics", "IntelligentTiering", "Inventory", "Metrics"):
        place, name = {"Bucket": world.fresh("bucket")}, f"{subject}Configuration"
        world.clients["s3"].create_bucket(**place)
        for number in map(str, range(101)):
            body = {**world.documents[f"PutBucket{name}"][0][name], "Id": number}
            world.call("s3", f"PutBucket{name}", {**place, "Id": number, name: body})
        world.call("s3", f"ListBucket{name}s", place)
        world.call("s3", f"ListBucket{name}s", {**place, "ContinuationToken": world.answer["NextContinuationToken"]})
        equal([one["Id"] for one in world.answer[f"{name}List"]], ["99"], "the second page")
        world.clients["s3"].delete_bucket(**place)


def listings(world):
    """Pages of each listing, with common prefixes."""
    for key in ("a/1", "a/2", "b/1", "c", "d"):
        world.clients["s3"].put_object(Bucket=world.bucket, Key=key, Body=b"")
        world.clients["s3"].create_multipart_upload(Bucket=world.bucket, Key=key)
    page = {"Bucket": world.bucket, "Delimiter": "/", "EncodingType": "url"}
    for operation, size, more in (("ListObjects", "MaxKeys", {"Marker": "a"}), ("ListObjectVersions", "MaxKeys", {"KeyMarker": "a"}),
                                  ("ListObjectsV2", "MaxKeys", {"StartAfter": "a", "FetchOwner": True}),
                                  ("ListMultipartUploads", "MaxUploads", {"KeyMarker": "a"})):
        for given in ({size: 1}, {size: 1, "Prefix": "c"}, {"Prefix": "a/"}, more, {}):
            world.call("s3", operation, {**page, **given})
    world.call("s3", "ListObjectsV2", {"Bucket": world.bucket, "MaxKeys": 1})
    world.call("s3", "ListObjectsV2", {"Bucket": world.bucket, "ContinuationToken": world.answer["NextContinuationToken"]})
    world.call("s3", "ListObjectVersions", {"Bucket": world.bucket, "MaxKeys": 1})
    world.call("s3", "ListBuckets", {"MaxBuckets": 1, "Prefix": "model"})


def simulate(world, user):
    """Simulations with a deciding statement, an unknown condition key, and a second page."""
    home = {"Effect": "Allow", "Action": "s3:PutObject", "Resource": "*", "Condition": {"StringEquals": {"s3:x-amz-acl": "private"}}}
    policy = json.dumps({"Version": "2012-10-17", "Statement": [json.loads(PERMISSIONS)["Statement"][0], home]})
    world.call("iam", "PutUserPolicy", {"UserName": "rich", "PolicyName": "three", "PolicyDocument": policy})
    for operation, source in (("SimulateCustomPolicy", {"PolicyInputList": [policy]}), ("SimulatePrincipalPolicy", {"PolicySourceArn": user})):
        for page in ({}, {"MaxItems": 1}):
            world.call("iam", operation, {**source, "ActionNames": ["s3:GetObject", "s3:PutObject"], **page})


def identities(world):
    """Users, groups, roles and policies with every attribute."""
    entities, tags = world.entities, [{"Key": "team", "Value": "blue"}]
    boundary = entities.policy("boundary")
    iam = world.clients["iam"]
    more = {"Path": "/team/", "PermissionsBoundary": boundary, "Tags": tags}
    world.call("iam", "CreateUser", {"UserName": "rich", **more})
    world.call("iam", "CreateRole", {"RoleName": "rich", "Description": "d", "AssumeRolePolicyDocument": TRUST, **more})
    world.call("iam", "CreatePolicy", {"PolicyName": "rich", "Description": "d", "Path": "/team/", "Tags": tags,
                                       "PolicyDocument": PERMISSIONS})
    policy = world.answer["Policy"]["Arn"]
    world.call("iam", "CreateOpenIDConnectProvider", {"Url": "https://rich.example.com", "ClientIDList": ["a"], "Tags": tags})
    provider = world.answer["OpenIDConnectProviderArn"]
    iam.create_group(GroupName="rich")
    for name in ("rich", "caller"):
        iam.add_user_to_group(GroupName="rich", UserName=name)
    for kind in ("User", "Group", "Role"):
        owner = {f"{kind}Name": "rich"}
        for arn in (policy, boundary):
            world.call("iam", f"Attach{kind}Policy", {**owner, "PolicyArn": arn})
        for name in ("one", "two"):
            world.call("iam", f"Put{kind}Policy", {**owner, "PolicyName": name, "PolicyDocument": PERMISSIONS})
        world.call("iam", f"List{kind}Policies", {**owner, **MARKED})
        world.call("iam", f"ListAttached{kind}Policies", {**owner, **MARKED})
        world.call("iam", f"Get{kind}", owner)
        world.call("iam", f"List{kind}s", MARKED)
        world.call("iam", f"List{kind}s", {})
    for _ in range(2):
        iam.create_access_key(UserName="rich")
        iam.create_policy_version(PolicyArn=policy, PolicyDocument=PERMISSIONS)
    iam.create_group(GroupName="other")
    iam.add_user_to_group(GroupName="other", UserName="rich")
    for subject, given in (("User", {"UserName": "rich"}), ("Role", {"RoleName": "rich"}), ("Policy", {"PolicyArn": policy}),
                           ("OpenIDConnectProvider", {"OpenIDConnectProviderArn": provider})):
        world.call("iam", f"Tag{subject}", {**given, "Tags": [{"Key": "second", "Value": "2"}]})
        world.call("iam", f"List{subject}Tags", {**given, **MARKED})
        world.call("iam", f"Get{subject}", given)
    for operation, given in (("ListAccessKeys", {"UserName": "rich"}), ("ListPolicyVersions", {"PolicyArn": policy}),
                             ("ListEntitiesForPolicy", {"PolicyArn": policy}), ("ListGroupsForUser", {"UserName": "rich"}),
                             ("GetGroup", {"GroupName": "rich"}), ("ListPolicies", {"Scope": "Local"})):
        world.call("iam", operation, {**given, **MARKED})
        world.call("iam", operation, given)
    world.call("iam", "UpdateRoleDescription", {"RoleName": "rich", "Description": "e"})
    key = iam.list_access_keys(UserName="caller")["AccessKeyMetadata"][0]["AccessKeyId"]
    world.call("iam", "GetAccessKeyLastUsed", {"AccessKeyId": key})
    limits = {"HardExpiry": True, "MaxPasswordAge": 90, "PasswordReusePrevention": 3}
    world.call("iam", "UpdateAccountPasswordPolicy", limits)
    world.call("iam", "GetAccountPasswordPolicy", {})
    iam.delete_account_password_policy()
    simulate(world, iam.get_user(UserName="rich")["User"]["Arn"])
    role = iam.get_role(RoleName="rich")["Role"]["Arn"]
    world.call("sts", "AssumeRole", {"RoleArn": role, "RoleSessionName": "a", "Policy": PERMISSIONS, "SourceIdentity": "a"})


SCENES = (checksums, encryption, attributes, settings, restores, configuration_pages, listings, identities)
