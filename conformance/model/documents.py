"""Documents of S3 operations: valid examples that together contain every field that Holdall supports."""

import bz2
import gzip

TAGS = {"TagSet": [{"Key": "team", "Value": "blue"}]}
TAG = {"Key": "team", "Value": "blue"}
BOTH = {"Prefix": "logs/", "Tags": [TAG]}
OWNER = "000000000000"


def _acl(owner):
    everybody = "http://acs.amazonaws.com/groups/global/AllUsers"
    grants = [{"Grantee": {"Type": "CanonicalUser", "ID": owner, "DisplayName": "root"}, "Permission": permission}
              for permission in ("FULL_CONTROL", "WRITE", "WRITE_ACP", "READ", "READ_ACP")]
    grants.append({"Grantee": {"Type": "Group", "URI": everybody}, "Permission": "READ"})
    return [{"AccessControlPolicy": {"Owner": {"ID": owner, "DisplayName": "root"}, "Grants": grants}}]


def _transitions():
    classes = ["STANDARD_IA", "ONEZONE_IA", "INTELLIGENT_TIERING", "GLACIER_IR", "GLACIER", "DEEP_ARCHIVE"]
    made = [{"Transitions": [{"Days": 30 + 90 * place, "StorageClass": name} for place, name in enumerate(classes)]},
            {"Transitions": [{"Date": "2040-01-01T00:00:00Z", "StorageClass": "GLACIER"}]}]
    old = {"NoncurrentDays": 30, "NewerNoncurrentVersions": 2}
    made += [{"NoncurrentVersionTransitions": [{**old, "StorageClass": name}]} for name in classes]
    return [{**one, "Filter": {"Prefix": f"{number}/"}} for number, one in enumerate(made)]


def _lifecycle():
    actions = [
        *_transitions(),
        {"Expiration": {"Days": 30}, "Filter": {"Prefix": "a/"}},
        {"Expiration": {"Date": "2040-01-01T00:00:00Z"}, "Filter": {"Tag": TAG}},
        {"Expiration": {"ExpiredObjectDeleteMarker": True}, "Filter": {"Prefix": "b/"}},
        {"Expiration": {"Days": 9}, "Filter": {"ObjectSizeGreaterThan": 500}},
        {"Expiration": {"Days": 9}, "Filter": {"ObjectSizeLessThan": 5000}},
        {"Expiration": {"Days": 9}, "Filter": {"And": {**BOTH, "ObjectSizeGreaterThan": 5, "ObjectSizeLessThan": 50}}},
        {"NoncurrentVersionExpiration": {"NoncurrentDays": 3, "NewerNoncurrentVersions": 2}, "Filter": {"Prefix": "c/"}},
        {"AbortIncompleteMultipartUpload": {"DaysAfterInitiation": 7}, "Filter": {"Prefix": "d/"}},
    ]
    rules = [{"ID": f"rule {number}", "Status": "Enabled", **action} for number, action in enumerate(actions)]
    old = {"ID": "old", "Status": "Disabled", "Prefix": "old/", "Expiration": {"Days": 3}}
    return [{"LifecycleConfiguration": {"Rules": rules}}, {"LifecycleConfiguration": {"Rules": [old]}}]


def _inventory(bucket):
    fields = ["Size", "LastModifiedDate", "StorageClass", "ETag", "IsMultipartUploaded", "ReplicationStatus",
              "EncryptionStatus", "ObjectLockRetainUntilDate", "ObjectLockMode", "ObjectLockLegalHoldStatus",
              "IntelligentTieringAccessTier", "BucketKeyStatus", "ChecksumAlgorithm", "ObjectOwner"]
    target = {"AccountId": OWNER, "Bucket": f"arn:aws:s3:::{bucket}", "Prefix": "reports"}
    made = [("CSV", "All", "Daily"), ("Parquet", "Current", "Weekly")]
    return [{"Id": "sample", "InventoryConfiguration": {
        "Id": "sample", "IsEnabled": True, "IncludedObjectVersions": versions, "Schedule": {"Frequency": often},
        "OptionalFields": fields, "Filter": {"Prefix": "logs/"},
        "Destination": {"S3BucketDestination": {**target, "Format": form}}}} for form, versions, often in made]


def _notifications(events):
    """Returns one document for each event. Two rules for the same event must not match the same keys."""
    arn = "arn:aws:{}:us-east-1:000000000000:model"
    found = []
    for event in events:
        rules = {}
        for name, field, service in (("Topic", "TopicArn", "sns"), ("Queue", "QueueArn", "sqs"),
                                     ("LambdaFunction", "LambdaFunctionArn", "lambda")):
            keys = [{"Name": "prefix", "Value": f"{service}/"}, {"Name": "suffix", "Value": ".jpg"}]
            rules[f"{name}Configurations"] = [{
                "Id": service, field: arn.format(service), "Events": [event], "Filter": {"Key": {"FilterRules": keys}}}]
        found.append({"NotificationConfiguration": {**rules, "EventBridgeConfiguration": {}}})
    return found


def _filters(name, more=None, filters=({"Prefix": "logs/"}, {"Tag": TAG}, {"And": BOTH})):
    return [{"Id": "sample", name: {"Id": "sample", "Filter": one, **(more or {})}} for one in filters]


def _analytics(bucket):
    target = {"Format": "CSV", "BucketAccountId": OWNER, "Bucket": f"arn:aws:s3:::{bucket}", "Prefix": "analytics"}
    export = {"OutputSchemaVersion": "V_1", "Destination": {"S3BucketDestination": target}}
    return _filters("AnalyticsConfiguration", {"StorageClassAnalysis": {"DataExport": export}})


def _replication():
    """Returns rules that copy to the target of `world.py`."""
    enabled, disabled = {"Status": "Enabled"}, {"Status": "Disabled"}
    many = {"Or": {"Prefixes": ["tmp/", "old/"], "Tags": [TAG]}}
    filters = [{"Prefix": "logs/"}, {"Tag": TAG}, {"And": {**BOTH, "Not": {"Tag": TAG}}}, {"And": {"Prefix": "a/", "Not": {"Prefix": "a/b/"}}},
               {"And": {"Prefix": "a/", "Not": many}}, {"Not": {"Prefix": "tmp/"}}, {"Not": {"Tag": TAG}}, {"Not": many}]
    target = {"Bucket": "arn:aws:s3:::model-copies", "Account": OWNER, "AccessControlTranslation": {"Owner": "Destination"}}
    settings = [
        {"Destination": {**target, "StorageClass": "STANDARD_IA"}, "ExistingObjectReplication": enabled},
        {"Destination": {**target, "Metrics": disabled, "ReplicationTime": disabled}, "ExistingObjectReplication": disabled, "Status": "Disabled"},
        {"Destination": {**target, "Metrics": enabled, "EncryptionConfiguration": {"ReplicaKmsKeyID": "model"}},
         "SourceSelectionCriteria": {"SseKmsEncryptedObjects": enabled, "ReplicaModifications": enabled}},
        {"Destination": target, "SourceSelectionCriteria": {"SseKmsEncryptedObjects": disabled, "ReplicaModifications": disabled}},
    ]
    rules = [{"ID": f"rule {number}", "Priority": number, "Status": "Enabled", "Filter": one, "DeleteMarkerReplication": disabled,
              **settings[number % len(settings)]} for number, one in enumerate(filters)]
    rules[0]["DeleteMarkerReplication"] = enabled
    old = {"ID": "old", "Status": "Enabled", "Prefix": "old/", "Destination": target}
    return [{"ReplicationConfiguration": {"Role": "arn:aws:iam::000000000000:role/copy", "Rules": one}} for one in (rules, [old])]


def _website():
    redirect = {"HostName": "example.com", "HttpRedirectCode": "302", "Protocol": "https"}
    rules = [
        {"Condition": {"KeyPrefixEquals": "old/"}, "Redirect": {**redirect, "ReplaceKeyPrefixWith": "new/"}},
        {"Condition": {"HttpErrorCodeReturnedEquals": "404"}, "Redirect": {**redirect, "ReplaceKeyWith": "missing"}},
    ]
    pages = {"IndexDocument": {"Suffix": "index.html"}, "ErrorDocument": {"Key": "error.html"}, "RoutingRules": rules}
    moved = {"RedirectAllRequestsTo": {"HostName": "example.com", "Protocol": "https"}}
    return [{"WebsiteConfiguration": pages}, {"WebsiteConfiguration": moved}]


def _logging(bucket, acl):
    grants = [{**one, "Permission": permission} for one in acl[0]["AccessControlPolicy"]["Grants"]
              for permission in ("FULL_CONTROL", "READ", "WRITE")]
    formats = [{"SimplePrefix": {}}, *({"PartitionedPrefix": {"PartitionDateSource": source}}
                                       for source in ("EventTime", "DeliveryTime"))]
    return [{"BucketLoggingStatus": {"LoggingEnabled": {
        "TargetBucket": bucket, "TargetPrefix": "logs/", "TargetObjectKeyFormat": one, "TargetGrants": grants}}} for one in formats]


def queried_object(serialization: dict) -> bytes:
    """Returns an object in the format and with the compression that a query names."""
    if "Parquet" in serialization:
        # One column and no rows, in the compact protocol of Thrift.
        footer = bytes.fromhex("1502 192c 48016d 1502 00 1502 2500 180161 00 1600 190c 00")
        return b"PAR1" + footer + len(footer).to_bytes(4, "little") + b"PAR1"
    text = b'{"a": 1}\n' if "JSON" in serialization else b"a,b\n1,2\n3,4\n"
    return {"GZIP": gzip.compress, "BZIP2": bz2.compress}.get(serialization.get("CompressionType"), bytes)(text)


def _select():
    csv = {"FieldDelimiter": ",", "QuoteCharacter": '"', "QuoteEscapeCharacter": '"', "RecordDelimiter": "\n"}
    asked = {"Expression": "SELECT * FROM S3Object", "ExpressionType": "SQL", "RequestProgress": {"Enabled": True}}
    plain = {"CSV": {**csv, "FileHeaderInfo": "NONE", "Comments": "#", "AllowQuotedRecordDelimiter": False},
             "CompressionType": "NONE"}
    first = {**asked, "InputSerialization": plain, "OutputSerialization": {"CSV": {**csv, "QuoteFields": "ASNEEDED"}}}
    return [
        first,
        # Other examples get the fields of the first one, and a compressed object cannot have a scan range.
        {**first, "ScanRange": {"Start": 0, "End": 5}},
        {**asked, "InputSerialization": {"JSON": {"Type": "LINES"}}, "OutputSerialization": {"JSON": {"RecordDelimiter": "\n"}}},
        {**asked, "InputSerialization": {"Parquet": {}}, "OutputSerialization": {"JSON": {}}},
    ]


def documents(bucket, owner, events):
    """Returns the examples of each operation. `bucket` receives reports and logs, `owner` is the canonical id of its owner,
    and `events` are the names of events in the model.
    """
    point = {"AccessPointArn": "arn:aws:s3:us-east-1:000000000000:accesspoint/a"}
    acl = _acl(owner)
    tierings = [{"Days": 90, "AccessTier": "ARCHIVE_ACCESS"}, {"Days": 180, "AccessTier": "DEEP_ARCHIVE_ACCESS"}]
    blocks = ("BlockPublicAcls", "IgnorePublicAcls", "BlockPublicPolicy", "RestrictPublicBuckets")
    cors = {"ID": "one", "AllowedHeaders": ["*"], "AllowedMethods": ["GET"], "AllowedOrigins": ["https://example.com"],
            "ExposeHeaders": ["ETag"], "MaxAgeSeconds": 60}
    encryption = [{"SSEAlgorithm": "AES256"}, {"SSEAlgorithm": "aws:kms", "KMSMasterKeyID": "model"}]
    lock = [{"Mode": "GOVERNANCE", "Days": 1}, {"Mode": "GOVERNANCE", "Years": 1}]
    return {
        "PutBucketAccelerateConfiguration": [{"AccelerateConfiguration": {"Status": one}}
                                             for one in ("Enabled", "Suspended")],
        "PutBucketAcl": acl,
        "PutBucketAnalyticsConfiguration": _analytics(bucket),
        "PutBucketCors": [{"CORSConfiguration": {"CORSRules": [cors]}}],
        "PutBucketEncryption": [{"ServerSideEncryptionConfiguration": {"Rules": [
            {"ApplyServerSideEncryptionByDefault": one, "BucketKeyEnabled": True}]}} for one in encryption],
        "PutBucketIntelligentTieringConfiguration": _filters(
            "IntelligentTieringConfiguration", {"Status": "Enabled", "Tierings": tierings}),
        "PutBucketInventoryConfiguration": _inventory(bucket),
        "PutBucketLifecycleConfiguration": _lifecycle(),
        "PutBucketLogging": _logging(bucket, acl),
        "PutBucketMetricsConfiguration": _filters(
            "MetricsConfiguration", filters=({"Prefix": "a/"}, {"Tag": TAG}, point, {"And": {**BOTH, **point}})),
        "PutBucketNotificationConfiguration": _notifications(events),
        "PutBucketOwnershipControls": [{"OwnershipControls": {"Rules": [{"ObjectOwnership": one}]}}
                                       for one in ("BucketOwnerEnforced", "BucketOwnerPreferred", "ObjectWriter")],
        "PutBucketReplication": _replication(),
        "PutBucketRequestPayment": [{"RequestPaymentConfiguration": {"Payer": one}} for one in ("Requester", "BucketOwner")],
        "PutBucketTagging": [{"Tagging": TAGS}],
        "PutBucketVersioning": [{"VersioningConfiguration": {"Status": "Enabled"}}],
        "PutBucketWebsite": _website(),
        "PutObjectAcl": acl,
        "PutObjectLegalHold": [{"LegalHold": {"Status": one}} for one in ("ON", "OFF")],
        "PutObjectLockConfiguration": [{"ObjectLockConfiguration": {
            "ObjectLockEnabled": "Enabled", "Rule": {"DefaultRetention": one}}} for one in lock],
        "PutObjectRetention": [{"Retention": {"Mode": "GOVERNANCE", "RetainUntilDate": "2040-01-01T00:00:00Z"}}],
        "PutObjectTagging": [{"Tagging": TAGS}],
        "PutPublicAccessBlock": [{"PublicAccessBlockConfiguration": dict.fromkeys(blocks, False)}],
        "RestoreObject": [{"RestoreRequest": {"Days": 1, "GlacierJobParameters": {"Tier": "Standard"}}}],
        "SelectObjectContent": _select(),
        "UpdateObjectEncryption": [{"ObjectEncryption": {"SSEKMS": {"KMSKeyArn": "model", "BucketKeyEnabled": False}}}],
    }
