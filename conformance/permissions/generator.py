"""Generates policies in MinIO's language. They are about one bucket and one folder, so that many of them allow something."""

import random
from typing import Any

Document = dict[str, Any]

OBJECT_ACTIONS = """
    GetObject GetObject PutObject PutObject DeleteObject DeleteObject GetObjectVersion DeleteObjectVersion GetObjectTagging
    PutObjectTagging DeleteObjectTagging GetObjectVersionTagging PutObjectVersionTagging DeleteObjectVersionTagging GetObjectAttributes
    GetObjectVersionAttributes GetObjectRetention PutObjectRetention GetObjectLegalHold PutObjectLegalHold BypassGovernanceRetention
    AbortMultipartUpload ListMultipartUploadParts
"""

BUCKET_ACTIONS = """
    ListBucket ListBucket ListBucketVersions ListBucketMultipartUploads GetBucketLocation ListAllMyBuckets HeadBucket CreateBucket
    DeleteBucket GetBucketPolicy PutBucketPolicy DeleteBucketPolicy GetBucketPolicyStatus GetBucketTagging PutBucketTagging
    GetBucketVersioning PutBucketVersioning GetLifecycleConfiguration PutLifecycleConfiguration GetBucketNotification
    PutBucketNotification GetEncryptionConfiguration PutEncryptionConfiguration GetBucketObjectLockConfiguration
    PutBucketObjectLockConfiguration GetReplicationConfiguration PutReplicationConfiguration GetBucketCors PutBucketCors
"""

WILDCARDS = ["*", "*", "*", "Get*", "Put*", "List*", "Delete*", "*Object", "*Object*", "GetObject*", "*Tagging", "*Version*", "???Object"]

TEXT_OPERATORS = ["StringEquals", "StringNotEquals", "StringLike", "StringNotLike", "StringEqualsIgnoreCase",
                  "StringNotEqualsIgnoreCase", "ForAllValues:StringEquals", "ForAnyValue:StringLike", "ForAllValues:StringNotLike"]

NUMBER_OPERATORS = ["NumericEquals", "NumericNotEquals", "NumericLessThan", "NumericGreaterThanEquals", "NumericGreaterThanIfExists"]


class Generator:
    """Policies about a folder of a bucket. MinIO refuses some of them."""

    def __init__(self, chance: random.Random, bucket: str, folder: str, user: str):
        self.chance, self.bucket, self.folder, self.user = chance, bucket, folder, user

    def policy(self, of_bucket: bool = False, negates_actions: bool = False) -> Document:
        """Returns a policy with up to five statements."""
        statements = [self._statement("Allow")] + [self._statement(self.chance.choice(["Allow", "Deny"]))
                                                   for _ in range(self.chance.randrange(4))]
        if self.chance.random() < 0.4:
            statements.append({"Effect": "Allow", "Action": ["s3:*"], "Resource": arns([self.bucket, f"{self.bucket}/*"])})
        if negates_actions:
            statements[0]["NotAction"] = statements[0].pop("Action")
        if of_bucket:
            for statement in statements:
                statement["Principal"] = self.chance.choice(["*", {"AWS": ["*"]}, {"AWS": ["*"]}, {"AWS": ["*"]}, {"AWS": [self.user]}])
        return {"Version": "2012-10-17", "Statement": statements}

    def _statement(self, effect: str) -> Document:
        chance, bucket, folder = self.chance, self.bucket, self.folder
        pool = chance.choice([OBJECT_ACTIONS.split(), BUCKET_ACTIONS.split(), WILDCARDS, (OBJECT_ACTIONS + BUCKET_ACTIONS).split()])
        actions = {f"s3:{name}" for name in chance.sample(pool, chance.randint(1, 2 if pool is WILDCARDS else 8))}
        resources = chance.sample([
            "*", "*/*", bucket, bucket, f"{bucket}/*", f"{bucket}/*", f"{bucket}*", f"{bucket}/", f"{bucket}/{folder}/*", f"{bucket}/{folder}",
            f"{bucket}/other/*", f"{bucket}/*/tagged", f"{bucket}/*/???ged", f"{bucket}/home/${{aws:username}}/*",
            f"{bucket}/home/${{aws:userid}}*", f"{bucket}/home/${{ldap:username}}/*", f"{bucket}/home/${{jwt:sub}}/*", "elsewhere/*",
        ], chance.randint(1, 3))
        statement: Document = {"Effect": effect, "Action": sorted(actions),
                               "NotResource" if chance.random() < 0.08 else "Resource": arns(sorted(set(resources)))}
        if chance.random() < 0.3:
            statement["Sid"] = chance.choice(["no-secrets", "read only", "Plain1", "größe"])
        if chance.random() < 0.45:
            operator, key, values = self._condition()
            statement["Condition"] = {operator: {key: values}}
            # Most keys are valid for few actions, but all of them for the wildcard.
            if chance.random() < 0.6:
                statement["Action"] = ["s3:*"]
        return statement

    def _condition(self) -> tuple[str, str, object]:
        chance = self.chance
        texts = {
            "s3:prefix": ["", f"{self.folder}/", f"{self.folder}/*", "home/${aws:username}/*", "other/"], "s3:delimiter": ["/", ""],
            "aws:username": [self.user, self.user.upper(), "a*", ""], "aws:userid": [self.user, "${aws:username}", "AIDA*"],
            "aws:principaltype": ["User", "AssumedRole", "Anonymous", "Account"], "aws:Referer": ["", "http://site/*", "*"],
            "aws:UserAgent": ["", "*"], "aws:groups": ["*", "team"], "jwt:groups": ["*", "team"], "s3:versionid": ["", "null", "?*"],
            "s3:ExistingObjectTag/kind": ["open", "secret", "*"], "s3:RequestObjectTag/kind": ["open", "new", "*"],
            "s3:RequestObjectTagKeys": ["kind", "other"], "s3:authType": ["REST-HEADER", "POST", ""],
            "s3:signatureversion": ["AWS4-HMAC-SHA256", "AWS"], "s3:x-amz-storage-class": ["STANDARD", "*"],
            "s3:x-amz-copy-source": [f"{self.bucket}/*", f"{self.bucket}/{self.folder}/plain"], "s3:x-amz-metadata-directive": ["REPLACE"],
            "s3:object-lock-mode": ["GOVERNANCE", "COMPLIANCE"], "s3:object-lock-legal-hold": ["ON", "OFF"],
            "s3:x-amz-server-side-encryption": ["AES256"],
        }
        key, kind = chance.choice(sorted(texts)), chance.random()
        if kind < 0.6:
            return chance.choice(TEXT_OPERATORS), key, chance.sample(texts[key], min(len(texts[key]), chance.randint(1, 2)))
        if kind < 0.72:
            return "Null", key, [chance.random() < 0.5]
        others: list[tuple[str, str, object]] = [
            (chance.choice(NUMBER_OPERATORS), "s3:max-keys", [chance.choice([5, 100])]),
            (chance.choice(NUMBER_OPERATORS), "s3:object-lock-remaining-retention-days", [chance.choice([1, 10])]),
            (chance.choice(["IpAddress", "NotIpAddress"]), "aws:SourceIp", [chance.choice(["127.0.0.0/8", "10.0.0.0/8"])]),
            ("Bool", "aws:SecureTransport", [chance.choice(["true", "false"])]),
            (chance.choice(["DateLessThan", "DateGreaterThan", "DateNotEquals"]),
             chance.choice(["aws:CurrentTime", "s3:object-lock-retain-until-date"]), ["2020-01-01T00:00:00Z"]),
        ]
        return chance.choice(others)


def arns(resources: list[str]) -> list[str]:
    """Returns the ARNs of resources of S3."""
    return [f"arn:aws:s3:::{resource}" for resource in resources]
