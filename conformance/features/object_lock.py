"""Object lock: retention in both modes, bypass, legal hold, default retention."""

import time

from checks import equal
from checks import true
from clients import refused
from clients import soon
from clients import when
from feature import EVERY
from feature import feature


def retention(mode, until):
    return {"Mode": mode, "RetainUntilDate": until}


@feature("versioning cannot be suspended, and new objects get the default retention", clients=EVERY,
         ObjectLockEnabledForBucket=True)
def configuration(s3):
    equal(s3.get_bucket_versioning()["Status"], "Enabled", "versioning")
    refused("InvalidBucketState", s3.put_bucket_versioning, VersioningConfiguration={"Status": "Suspended"})
    equal(s3.get_object_lock_configuration()["ObjectLockConfiguration"], {"ObjectLockEnabled": "Enabled"}, "initially")
    rule = {"ObjectLockEnabled": "Enabled", "Rule": {"DefaultRetention": {"Mode": "GOVERNANCE", "Days": 2}}}
    s3.put_object_lock_configuration(ObjectLockConfiguration=rule)
    equal(s3.get_object_lock_configuration()["ObjectLockConfiguration"], rule, "changed")
    version = s3.put("a")
    head = s3.head_object(Key="a")
    equal(head["ObjectLockMode"], "GOVERNANCE", "mode")
    days = (when(head["ObjectLockRetainUntilDate"]) - when(head["LastModified"])).total_seconds() / 86400
    true(abs(days - 2) < 0.01, f"retained for {days} days")
    refused("AccessDenied", s3.delete_object, Key="a", VersionId=version)
    until = soon(3 * 86400)
    s3.put("b", ObjectLockMode="GOVERNANCE", ObjectLockRetainUntilDate=until)
    equal(when(s3.head_object(Key="b")["ObjectLockRetainUntilDate"]), until, "the value of the request has priority")
    for days in (0, 36501):
        bad = {"ObjectLockEnabled": "Enabled", "Rule": {"DefaultRetention": {"Mode": "GOVERNANCE", "Days": days}}}
        try:
            s3.put_object_lock_configuration(ObjectLockConfiguration=bad)
        except Exception as refusal:
            true(getattr(refusal, "code", "") in ("InvalidArgument", "InvalidRetentionPeriod"), f"{days}: {refusal}")
        else:
            raise AssertionError(f"{days} days must be refused")


@feature("GOVERNANCE can be bypassed with the permission", ObjectLockEnabledForBucket=True)
def governance(s3):
    version = s3.put("a")
    refused("NoSuchObjectLockConfiguration", s3.get_object_retention, Key="a")
    s3.put_object_retention(Key="a", Retention=retention("GOVERNANCE", soon(3600)))
    equal(s3.get_object_retention(Key="a", VersionId=version)["Retention"]["Mode"], "GOVERNANCE", "mode")
    refused("AccessDenied", s3.delete_object, Key="a", VersionId=version)
    reply = s3.delete_objects(Delete={"Objects": [{"Key": "a", "VersionId": version}]})
    equal([error["Code"] for error in reply["Errors"]], ["AccessDenied"], "one of many")
    marker = s3.delete_object(Key="a")["VersionId"]  # adds a delete marker, and does not delete the version
    s3.delete_object(Key="a", VersionId=marker)
    s3.put_object_retention(Key="a", Retention=retention("GOVERNANCE", soon(7200)))  # extended
    shorter = {"Key": "a", "Retention": retention("GOVERNANCE", soon(60))}
    refused("AccessDenied", s3.put_object_retention, **shorter)
    s3.put_object_retention(**shorter, BypassGovernanceRetention=True)
    s3.delete_object(Key="a", VersionId=version, BypassGovernanceRetention=True)
    refused("NoSuchVersion", s3.get_object, Key="a", VersionId=version)


@feature("COMPLIANCE cannot be bypassed, and ends at its date", clients=("boto3", "aws-cli"), ObjectLockEnabledForBucket=True)
def compliance(s3):
    version = s3.put("a")
    until = soon(3600)
    s3.put_object_retention(Key="a", Retention=retention("COMPLIANCE", until))
    refused("AccessDenied", s3.delete_object, Key="a", VersionId=version, BypassGovernanceRetention=True)
    refused("AccessDenied", s3.put_object_retention, Key="a", BypassGovernanceRetention=True,
            Retention=retention("GOVERNANCE", until))
    s3.put("a", b"newer")
    equal(s3.get("a", VersionId=version), b"x", "an overwrite does not change the version")
    version, until = s3.put("a"), soon(4)
    s3.put_object_retention(Key="a", Retention=retention("COMPLIANCE", until))
    time.sleep(max(0, (until - soon(0)).total_seconds()) + 1)
    s3.delete_object(Key="a", VersionId=version)
    refused("NoSuchVersion", s3.get_object, Key="a", VersionId=version)


@feature("a legal hold is active until it is removed", ObjectLockEnabledForBucket=True)
def legal_hold(s3):
    version = s3.put("a", ObjectLockLegalHoldStatus="ON")
    equal(s3.head_object(Key="a")["ObjectLockLegalHoldStatus"], "ON", "HEAD")
    equal(s3.get_object_legal_hold(Key="a")["LegalHold"], {"Status": "ON"}, "hold")
    refused("AccessDenied", s3.delete_object, Key="a", VersionId=version, BypassGovernanceRetention=True)
    s3.put_object_legal_hold(Key="a", VersionId=version, LegalHold={"Status": "OFF"})
    s3.delete_object(Key="a", VersionId=version)
    equal(s3.list_object_versions().get("Versions") or [], [], "deleted")


@feature("copies and uploads can be locked", ObjectLockEnabledForBucket=True)
def other_writes(s3):
    lock = {"ObjectLockMode": "GOVERNANCE", "ObjectLockRetainUntilDate": soon(3600), "ObjectLockLegalHoldStatus": "ON"}
    s3.put("a", **lock)
    s3.copy_object(Key="plain", CopySource=f"{s3.name}/a")
    equal(s3.head_object(Key="plain").get("ObjectLockMode"), None, "a copy does not have the lock of its source")
    s3.copy_object(Key="copy", CopySource=f"{s3.name}/a", **lock)
    upload = {"Key": "parts", "UploadId": s3.create_multipart_upload(Key="parts", **lock)["UploadId"]}
    etag = s3.upload_part(**upload, PartNumber=1, Body=b"part")["ETag"]
    s3.complete_multipart_upload(**upload, MultipartUpload={"Parts": [{"PartNumber": 1, "ETag": etag}]})
    for key in ("a", "copy", "parts"):
        head = s3.head_object(Key=key)
        equal((head["ObjectLockMode"], when(head["ObjectLockRetainUntilDate"]), head["ObjectLockLegalHoldStatus"]),
              tuple(lock.values()), key)
        s3.put_object_legal_hold(Key=key, LegalHold={"Status": "OFF"})  # so that the bucket can be deleted


@feature("errors without a lock configuration, and for invalid values")
def refusals(s3):
    refused("ObjectLockConfigurationNotFoundError", s3.get_object_lock_configuration)
    refused("InvalidBucketState", s3.put_object_lock_configuration,
            ObjectLockConfiguration={"ObjectLockEnabled": "Enabled"})
    refused("InvalidRequest", s3.put_object, Key="a", Body=b"x", ObjectLockMode="GOVERNANCE",
            ObjectLockRetainUntilDate=soon(60))
    s3.put("a")
    refused("InvalidRequest", s3.put_object_legal_hold, Key="a", LegalHold={"Status": "ON"})
    refused("InvalidRequest", s3.get_object_retention, Key="a")
    s3.versioned()
    s3.put_object_lock_configuration(ObjectLockConfiguration={"ObjectLockEnabled": "Enabled"})  # now allowed
    refused("InvalidArgument", s3.put_object, Key="a", Body=b"x", ObjectLockMode="GOVERNANCE",
            ObjectLockRetainUntilDate=soon(-60))
    refused("InvalidArgument", s3.put_object, Key="a", Body=b"x", ObjectLockMode="GOVERNANCE")
    refused("InvalidArgument", s3.put_object_retention, Key="a", Retention=retention("GOVERNANCE", soon(-60)))
