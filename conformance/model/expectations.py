"""What the server does not have, or does not need, with the reasons. Names can contain `*`."""

REFUSED_OPERATIONS = {
    "s3": {
        "*Metadata*Configuration": "tables of metadata, which need Amazon S3 Tables",
        "*Annotation*": "annotations of objects",
        "*BucketAbac": "permissions by tags of buckets",
        "*BucketDefaultStorageClass": "another storage class for new objects",
        "CreateSession": "directory buckets",
        "ListDirectoryBuckets": "directory buckets",
        "GetObjectTorrent": "BitTorrent",
        "GetPart": "parts of uploads that are not complete",
        "WriteGetObjectResponse": "Object Lambda",
    },
    "s3control": {
        "*AccessGrant*": "S3 Access Grants",
        "*AccessPoint*": "access points",
        "*Job*": "S3 Batch Operations",
        "*MultiRegionAccessPoint*": "access points",
        "*StorageLens*": "S3 Storage Lens",
        "*Bucket*": "buckets of S3 on Outposts",
        "GetDataAccess": "S3 Access Grants",
        "ListCallerAccessGrants": "S3 Access Grants",
    },
    "iam": {
        "*Delegat*": "temporary delegation to partners of AWS",
        "*WorkloadIdentity*": "identities of workloads",
        "*Organization*": "AWS Organizations",
        "*AccountAlias": "names of accounts in links of AWS's console",
        "*AccountPropert*": "settings of AWS accounts",
        "*OutboundWebIdentityFederation*": "tokens for other services",
        "*ServiceLinkedRole*": "roles of AWS services",
        "[!GL]*InstanceProfile": "Amazon EC2",
        "ListInstanceProfileTags": "Amazon EC2",
        "[!L]*MFADevice": "devices for a second factor",
        "ListMFADeviceTags": "devices for a second factor",
        "[!L]*SAMLProvider": "SAML; OpenID Connect works",
        "ListSAMLProviderTags": "SAML; OpenID Connect works",
        "[!L]*SSHPublicKey": "AWS CodeCommit",
        "[!L]*ServerCertificate": "certificates of AWS's load balancers",
        "ListServerCertificateTags": "certificates of AWS's load balancers",
        "[!L]*SigningCertificate": "certificates that sign requests",
        "[!L]*ServiceSpecificCredential": "passwords of other AWS services",
        "*ServiceLastAccessedDetails*": "reports of used services",
        "ListPoliciesGrantingServiceAccess": "reports of used services",
        "*CredentialReport": "reports of credentials",
        "GetAccountAuthorizationDetails": "one reply with all users, groups, roles and policies",
        "GetContextKeysFor*": "keys that a policy reads",
        "GetHumanReadableSummary": "summaries of policies",
        "AcquireRole": "templates of roles",
        "GetRoleTemplateVersion": "templates of roles",
        "SetSecurityTokenServicePreferences": "regions of AWS",
        "UpdateOpenIDConnectProvider": "AWS IAM Identity Center",
    },
    "sts": {
        "AssumeRoleWithSAML": "SAML; OpenID Connect works",
        "AssumeRoot": "AWS Organizations",
        "DecodeAuthorizationMessage": "errors have no encoded message",
        "GetAccessKeyInfo": "the account of a key",
        "GetCertificate": "identities of workloads",
        "GetTrustBundles": "identities of workloads",
        "IssueWorkloadIdentityContext": "identities of workloads",
        "GetScopedCredentials": "identities of workloads",
        "GetDelegatedAccessToken": "temporary delegation to partners of AWS",
        "GetWebIdentityToken": "tokens for other services",
    },
}

# Configurations that are checked, stored and returned, and have no effect.
STORED_ONLY = {
    "*AccelerateConfiguration": "there is no accelerated endpoint",
    "*AnalyticsConfiguration*": "nothing is analysed or exported",
    "*IntelligentTieringConfiguration*": "no object changes its tier",
    "*MetricsConfiguration*": "there are no metrics by filter",
}

# Operations whose repetition is an error on AWS too, with its code. The first pattern counts. All others succeed again.
REPEATED = {
    "s3": {
        "DeleteBucket": "NoSuchBucket",
        "DeleteBucket*Configuration": "NoSuchConfiguration",
    },
    "iam": {
        "CreateAccessKey": "",
        "CreatePolicyVersion": "",
        "Delete*PermissionsBoundary": "",  # the answer of AWS is not recorded
        "Create*": "EntityAlreadyExists",
        "Delete*": "NoSuchEntity",
        "Detach*": "NoSuchEntity",
    },
}

# Operations that are refused in another way than with 501.
OTHER_REFUSALS = {
    "AssumeRoleWithSAML": "not signed, so refused as every unsigned request",
    "CreateBucket": "without an Outpost this is a request for an object in a bucket called v20180820",
    "ListDirectoryBuckets": "signed for another service, so the signature is refused, as by AWS's endpoint for S3",
}

# Operations that succeed only in another state of the server, with the code of the error.
EMPTY = {
    "AssumeRoleWithWebIdentity": "InvalidIdentityToken",
    "ChangePassword": "InvalidUserType",  # the root user has no password
    "GetBucketReplication": "ReplicationConfigurationNotFoundError",
    "GetInstanceProfile": "NoSuchEntity",
}

# Operations with the same request as another one, in an older form.
OLD_FORMS = ("PutBucketLifecycle", "PutBucketNotification")

# Values of parameters and fields whose samples would not do.
VALUES = {
    "ContentLength": 12,  # the length of all bodies here
}

KEY = {"SSECustomerAlgorithm": "AES256", "SSECustomerKey": "k" * 32}
SOURCE_KEY = {"CopySourceSSECustomerAlgorithm": "AES256", "CopySourceSSECustomerKey": "k" * 32}

# Parameters that have a meaning only together with others.
COMPANIONS = {
    "SSEKMSEncryptionContext": {"ServerSideEncryption": "aws:kms"},
    "SSECustomerAlgorithm": KEY,
    "SSECustomerKey": KEY,
    "CopySourceSSECustomerAlgorithm": SOURCE_KEY,
    "CopySourceSSECustomerKey": SOURCE_KEY,
}

# Parameters and their values that get 501.
REFUSED_PARAMETERS = {
    "*.ACL=aws-exec-read": "Amazon EC2 has no account here",
    "*.ServerSideEncryption=aws:kms:dsse": "two layers of encryption",
    "*.ServerSideEncryption=aws:fsx": "encryption of another service",
    "*.ServerSideEncryption=aws:backup": "encryption of another service",
    "*.ObjectLockEventHold*": "event holds of Object Lock",
    "AbortMultipartUpload.IfMatchInitiatedTime=*": "directory buckets",
    "DeleteObject.IfMatchLastModifiedTime=*": "directory buckets",
    "DeleteObject.IfMatchSize=*": "directory buckets",
    "CreateBucket.BucketNamespace=account-regional": "names of buckets are unique in the whole deployment",
    "RenameObject.DestinationIf*odifiedSince=*": "conditions on the time of an object that is replaced",
    "ListPolicies.PolicyUsageFilter=*": "filters by use",
    "Create*.*SigninSession*=*": "sessions in the console of AWS",
    "Simulate*.CallerArn=*": "policies are simulated for their own user, group or role",
    "Simulate*.OrderedOrganizationPolicyInputList=*": "AWS Organizations",
    "Simulate*.PolicyExclusionList=*": "all policies of the user, group or role count",
    "Simulate*.ResourceHandlingOption=*": "Amazon EC2",
    "Simulate*.ResourceOwner=*": "a resource policy counts as one of the same account",
    "Update*.*SigninSession*=*": "sessions in the console of AWS",
    "CreateOpenIDConnectProvider.ContextProvider=*": "AWS IAM Identity Center",
    "CreateOpenIDConnectProvider.IdentityCenterInstanceArn=*": "AWS IAM Identity Center",
    "*.SerialNumber=*": "devices for a second factor",
    "*.TokenCode=*": "devices for a second factor",
    "AssumeRole.ProvidedContexts=*": "AWS IAM Identity Center",
    "AssumeRoleWithWebIdentity.ProviderId=*": "providers with OAuth 2.0 and without OpenID Connect",
}

# Parameters that are accepted and not read, because they change nothing here.
WITHOUT_MEANING = {
    "CopyObject.AnnotationDirective": "no object has annotations",
    "*.MFA": "MFADelete cannot be enabled",
    "*.MinimumSessionTokenSize": "session tokens have one size",
    "ListAccountAliases.*": "the list is empty",
    "ListInstanceProfiles*.*": "the list is empty",
    "List*MFADevices.*": "the list is empty",
    "ListSSHPublicKeys.*": "the list is empty",
    "ListServerCertificates.*": "the list is empty",
    "ListServiceSpecificCredentials.*": "the list is empty",
    "ListSigningCertificates.*": "the list is empty",
    "ListParts.SSECustomer*": "the list has nothing that is encrypted",
    "PutBucketNotificationConfiguration.SkipDestinationValidation": "destinations are not called to validate them",
    "PutBucketPolicy.ConfirmRemoveSelfBucketAccess": "the account of the owner can always replace a policy",
    "PutBucketReplication.Token": "AWS's support gives it for buckets with Object Lock",
    "PutObjectLockConfiguration.Token": "AWS's support gives it for buckets that were created without Object Lock",
}

# Operations whose documents are not returned by another operation.
NOT_READ_BACK = ("RestoreObject", "SelectObjectContent", "UpdateObjectEncryption")

# Fields of documents, and their values, that get 501.
REFUSED_FIELDS = {
    "PutObject*:*EventHold*": "event holds of Object Lock",
    "PutBucketNotificationConfiguration:*Events=s3:ObjectAnnotation:*": "annotations of objects",
    "PutBucketNotificationConfiguration:*Events=s3:MultipartUpload:*": "events of uploads that are not complete",
    "PutBucketNotificationConfiguration:*Events=s3:ObjectRetention:*": "events of Object Lock",
    "PutBucketReplication:*.ReplicationTime.*": "copies within a guaranteed time",
    "PutBucketReplication:*.EventThreshold.*": "copies within a guaranteed time",
    "PutBucketReplication:*.UseSourceMultiRegionKey.*": "keys in several regions",
    "PutBucketVersioning:*.MFADelete=Enabled": "devices for a second factor",
    "RestoreObject:*.OutputLocation.*": "queries of archived objects",
    "RestoreObject:*.SelectParameters.*": "queries of archived objects",
    "RestoreObject:*.Type=SELECT": "queries of archived objects",
    "PutBucketEncryption:*.SSEAlgorithm=aws:*": "see ServerSideEncryption",
    "PutBucketInventoryConfiguration:*.Encryption.*": "the encryption of the destination bucket applies",
    "PutBucketInventoryConfiguration:*.Format=ORC": "files in ORC",
    "PutBucketInventoryConfiguration:*.OptionalFields=ObjectAccessControlList": "access control lists of all objects",
    "PutBucketInventoryConfiguration:*.OptionalFields=ObjectLockEventHold*": "event holds of Object Lock",
}

# Fields of documents that are accepted and not returned.
CONVERTED_FIELDS = {
    "*.Grantee.EmailAddress=*": "grants have the canonical id instead",
}

# Fields of replies that are never returned.
NOT_RETURNED = {
    "Simulate*:*.EvalDecisionDetails": "decisions across accounts",
    "Simulate*:*.OrganizationsDecisionDetail.*": "AWS Organizations",
    "Simulate*:*.PermissionsBoundaryDecisionDetail.*": "the decision includes the boundary",
    "Simulate*:*.ResourceSpecificResults.*": "each resource has a result of its own",
    "*:RequestCharged": "only for requests from other accounts",
    "*.EmailAddress": "grants have the canonical id instead",
    "*:*DeleteMarker": "only in headers of errors, which SDKs do not return",
    "*:*EventHold*": "event holds of Object Lock",
    "RestoreObject:RestoreOutputPath": "queries of archived objects",
    "HeadObject:ArchiveStatus": "storage classes that archive by use",
    "*:MissingMeta": "all metadata fits in headers",
    "*:SSEKMSEncryptionContext": "the client has sent it",
    "HeadBucket:BucketLocation*": "directory buckets",
    "GetBucketReplication:*.ReplicationTime.Time.*": "copies within a guaranteed time",
    "GetBucketReplication:*.EventThreshold.*": "copies within a guaranteed time",
    "GetBucketReplication:*.UseSourceMultiRegionKey.*": "keys in several regions",
    "GetBucketNotification:*": "the older form of GetBucketNotificationConfiguration",
    "GetBucketLifecycle:*": "the older form of GetBucketLifecycleConfiguration",
    "GetBucketInventoryConfiguration:*.Encryption.*": "the encryption of the destination bucket applies",
    "ListBucketInventoryConfigurations:*.Encryption.*": "the encryption of the destination bucket applies",
    "*Upload*:VersionId": "an upload has no version before it is complete",
    "ListParts:VersionId": "an upload has no version before it is complete",
    "ListMultipartUploads:Uploads.VersionId": "an upload has no version before it is complete",
    "SelectObjectContent:Payload.Cont": "it keeps the connection open while a query takes long",
    "AssumeRoleWithWebIdentity:*": "there is no identity provider here",
    "*:SessionToken[SU]*": "session tokens have one size",
    "AssumeRole:SourceIdentity": "the caller has sent it",
    "*.PasswordLastUsed": "passwords of users",
    "*SigninSession*": "sessions in the console of AWS",
    "*.RoleLastUsed.*": "the last use of a role",
    "*.SourceRoleTemplate.*": "templates of roles",
    "*InstanceProfile*:*": "Amazon EC2",
    "List*MFADevices:*": "devices for a second factor",
    "ListAccountAliases:*": "names of accounts in links of AWS's console",
    "ListSAMLProviders:*": "SAML; OpenID Connect works",
    "ListSSHPublicKeys:*": "AWS CodeCommit",
    "ListServerCertificates:*": "certificates of AWS's load balancers",
    "ListServiceSpecificCredentials:*": "passwords of other AWS services",
    "ListSigningCertificates:*": "certificates that sign requests",
    "GetOpenIDConnectProvider:*Context*": "AWS IAM Identity Center",
    "GetOpenIDConnectProvider:Identity*": "AWS IAM Identity Center",
    "ListOpenIDConnectProviders:*IsTrustedIdentity*": "AWS IAM Identity Center",
}
