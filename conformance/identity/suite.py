"""Access control with aws-cli and boto3: users, groups, roles, sessions, accounts, identity providers."""

import json
import os
import sys
import time
import uuid

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), ".."))

import boto3
import botocore.config
from aws_cli import Aws
from botocore.auth import S3SigV4Auth
from botocore.awsrequest import AWSRequest
from botocore.credentials import Credentials
from botocore.exceptions import ClientError
from checks import MIB
from checks import Skipped
from checks import Target
from checks import check
from checks import equal
from checks import http
from checks import main
from checks import random_bytes
from checks import true
from provider import Provider

target = Target("identity")
BUCKET = target.bucket
PREFIX = f"c{uuid.uuid4().hex[:8]}-"
S3_FULL = "arn:aws:iam::aws:policy/AmazonS3FullAccess"
S3_READ = "arn:aws:iam::aws:policy/AmazonS3ReadOnlyAccess"


def document(*statements):
    return json.dumps({"Version": "2012-10-17", "Statement": list(statements)})


def allow(action, resource="*", **more):
    return {"Effect": "Allow", "Action": action, "Resource": resource, **more}


def trust(principal, action="sts:AssumeRole", **more):
    return document({"Effect": "Allow", "Principal": principal, "Action": action, **more})


class Identity:
    """An identity with access keys, and a client for each service."""

    def __init__(self, keys):
        self.keys = keys
        config = botocore.config.Config(retries={"max_attempts": 1})
        self.s3, self.iam, self.sts = (
            boto3.client(
                service, endpoint_url=target.endpoint, region_name=target.region, config=config,
                aws_access_key_id=keys["AccessKeyId"], aws_secret_access_key=keys["SecretAccessKey"],
                aws_session_token=keys.get("SessionToken"),
            )
            for service in ("s3", "iam", "sts")
        )

    def may_list(self):
        return allowed(self.s3.list_objects_v2, Bucket=BUCKET)

    def may_write(self, key="written"):
        return allowed(self.s3.put_object, Bucket=BUCKET, Key=key, Body=b"x")


class World:
    def __init__(self):
        self.root = Identity({"AccessKeyId": target.access_key, "SecretAccessKey": target.secret_key})
        self.account = self.root.sts.get_caller_identity()["Account"]
        self.provider = Provider()
        self.keys_requested = None

    def user(self, name, *statements):
        """Creates a user, with a policy if there are statements."""
        name = PREFIX + name
        self.root.iam.create_user(UserName=name)
        if statements:
            self.root.iam.put_user_policy(UserName=name, PolicyName="own", PolicyDocument=document(*statements))
        return name, Identity(self.root.iam.create_access_key(UserName=name)["AccessKey"])

    def role(self, name, trust_policy, *statements):
        """Creates a role and returns its ARN."""
        name = PREFIX + name
        role = self.root.iam.create_role(RoleName=name, AssumeRolePolicyDocument=trust_policy)["Role"]
        self.root.iam.put_role_policy(RoleName=name, PolicyName="own", PolicyDocument=document(*statements))
        return role["Arn"]

    def exchange(self, token):
        """Exchanges a token of the provider for a session. The call is not signed."""
        return self.root.sts.assume_role_with_web_identity(
            RoleArn=self.web_role, RoleSessionName="web", WebIdentityToken=token)["Credentials"]


def allowed(call, **arguments):
    """Returns whether the call is allowed. Any error other than AccessDenied is a failure."""
    try:
        call(**arguments)
    except ClientError as error:
        equal(error.response["Error"]["Code"], "AccessDenied", "error code")
        return False
    return True


def refused(code, call, *arguments, **more):
    try:
        call(*arguments, **more)
    except ClientError as error:
        equal(error.response["Error"]["Code"], code, "error code")
        return
    raise AssertionError(f"must be refused with {code}, but succeeded")


def aws(keys=None, **environment):
    """Returns aws-cli with these access keys, or with other credentials from `environment`."""
    keys = keys or {"AccessKeyId": "", "SecretAccessKey": ""}
    command = Aws(target, {
        "AWS_ENDPOINT_URL": target.endpoint,
        "AWS_ACCESS_KEY_ID": keys["AccessKeyId"], "AWS_SECRET_ACCESS_KEY": keys["SecretAccessKey"],
        **({"AWS_SESSION_TOKEN": keys["SessionToken"]} if "SessionToken" in keys else {}), **environment,
    })
    command.options = []  # unlike the option, the variable also applies to the calls that fetch credentials
    return command


@check("aws-cli: a user, keys, a policy attached and detached")
def users(world):
    root = aws(world.root.keys)
    root("s3", "mb", f"s3://{BUCKET}")
    name = PREFIX + "alice"
    created = json.loads(root("iam", "create-user", "--user-name", name, "--output", "json"))["User"]
    equal(created["Arn"], f"arn:aws:iam::{world.account}:user/{name}", "ARN")
    keys = json.loads(root("iam", "create-access-key", "--user-name", name, "--output", "json"))["AccessKey"]
    alice = aws(keys)
    alice.fails("s3", "ls", f"s3://{BUCKET}", saying="AccessDenied")
    root("iam", "attach-user-policy", "--user-name", name, "--policy-arn", S3_READ)
    equal(alice("s3", "ls", f"s3://{BUCKET}"), "", "an empty bucket")
    alice.fails("s3", "cp", alice.file("note", b"x"), f"s3://{BUCKET}/note", saying="AccessDenied")
    alice.fails("iam", "create-user", "--user-name", PREFIX + "mallory", saying="AccessDenied")
    root("iam", "detach-user-policy", "--user-name", name, "--policy-arn", S3_READ)
    alice.fails("s3", "ls", f"s3://{BUCKET}", saying="AccessDenied")


@check("boto3: a token of an identity provider gives access to a role, depending on its claims")
def web_identity(world):
    provider = world.provider
    registered = world.root.iam.create_open_id_connect_provider(
        Url=provider.issuer, ClientIDList=["conformance"])["OpenIDConnectProviderArn"]
    world.provider_arn = registered
    condition = {
        "StringEquals": {f"{provider.name}:aud": "conformance"},
        "ForAnyValue:StringEquals": {f"{provider.name}:groups": "staff"},
    }
    action = ["sts:AssumeRoleWithWebIdentity", "sts:TagSession"]
    world.web_role = world.role(
        "staff", trust({"Federated": registered}, action, Condition=condition),
        allow("s3:*", f"arn:aws:s3:::{BUCKET}/${{{provider.name}:sub}}/*"))
    staff = Identity(world.exchange(provider.token()))
    world.keys_requested = time.monotonic()
    true(staff.may_write("u-17/note"), "writes below its subject")
    true(not staff.may_write("u-18/note"), "and not below another")
    equal(len(provider.requests), 2, "requests to the provider")


@check("boto3: invalid tokens: another audience, expired, without an expiration, unsigned, forged, of another group")
def bad_tokens(world):
    provider = world.provider
    for code, token in [
        ("InvalidIdentityToken", provider.token(aud="another")),
        ("InvalidIdentityToken", provider.token(iss="http://127.0.0.1:1/realms/main")),
        ("InvalidIdentityToken", provider.token(exp=None)),
        ("ExpiredTokenException", provider.token(exp=int(time.time()) - 600)),
        ("InvalidIdentityToken", provider.token("none")),
        ("InvalidIdentityToken", provider.token("HS256")),
        ("InvalidIdentityToken", provider.token()[:-8] + "AAAAAAAA"),
        ("AccessDenied", provider.token(groups=["guests"])),
    ]:
        refused(code, world.exchange, token)


@check("aws-cli: exchanges the token of a file automatically")
def token_file(world):
    command = aws(AWS_ROLE_ARN=world.web_role, AWS_ROLE_SESSION_NAME="cli")
    command.environment["AWS_WEB_IDENTITY_TOKEN_FILE"] = command.file("token", world.provider.token().encode())
    equal(command("s3", "cp", f"s3://{BUCKET}/u-17/note", "-"), "x", "content")
    arn = json.loads(command("sts", "get-caller-identity", "--output", "json"))["Arn"]
    true(arn.endswith("/cli"), arn)


@check("boto3: permissions of a group, and a permissions boundary")
def groups(world):
    name, bob = world.user("bob")
    iam, group = world.root.iam, PREFIX + "writers"
    true(not bob.may_list(), "no access initially")
    iam.create_group(GroupName=group)
    iam.attach_group_policy(GroupName=group, PolicyArn=S3_FULL)
    iam.add_user_to_group(GroupName=group, UserName=name)
    true(bob.may_list() and bob.may_write(), "access of the group")
    iam.put_user_permissions_boundary(UserName=name, PermissionsBoundary=S3_READ)
    true(bob.may_list() and not bob.may_write(), "within the boundary")
    iam.delete_user_permissions_boundary(UserName=name)
    iam.remove_user_from_group(GroupName=group, UserName=name)
    true(not bob.may_list(), "no access afterwards")


@check("boto3: a customer managed policy and its versions")
def versions(world):
    name, carol = world.user("carol")
    iam = world.root.iam
    read, write = document(allow("s3:ListBucket")), document(allow("s3:PutObject"))
    arn = iam.create_policy(PolicyName=PREFIX + "work", PolicyDocument=read)["Policy"]["Arn"]
    iam.attach_user_policy(UserName=name, PolicyArn=arn)
    equal((carol.may_list(), carol.may_write()), (True, False), "version 1")
    iam.create_policy_version(PolicyArn=arn, PolicyDocument=write, SetAsDefault=True)
    equal((carol.may_list(), carol.may_write()), (False, True), "version 2")
    iam.set_default_policy_version(PolicyArn=arn, VersionId="v1")
    equal((carol.may_list(), carol.may_write()), (True, False), "version 1 again")
    refused("DeleteConflict", iam.delete_policy, PolicyArn=arn)
    refused("MalformedPolicyDocument", iam.create_policy, PolicyName=PREFIX + "bad", PolicyDocument="{}")


@check("boto3 and aws-cli: a login profile, the password policy and a changed password")
def passwords(world):
    iam = world.root.iam
    name, user = world.user("ida", allow("iam:ChangePassword"))
    created = iam.create_login_profile(UserName=name, Password="First-pass1", PasswordResetRequired=True)
    equal(created["LoginProfile"]["PasswordResetRequired"], True, "must be changed")
    refused("EntityAlreadyExists", iam.create_login_profile, UserName=name, Password="First-pass1")
    command = aws(user.keys)
    command.fails("iam", "change-password", "--old-password", "wrong", "--new-password", "Second-pass2", saying="AccessDenied")
    command("iam", "change-password", "--old-password", "First-pass1", "--new-password", "Second-pass2")
    equal(iam.get_login_profile(UserName=name)["LoginProfile"]["PasswordResetRequired"], False, "has been changed")
    iam.update_account_password_policy(MinimumPasswordLength=14, RequireNumbers=True, MaxPasswordAge=90)
    policy = iam.get_account_password_policy()["PasswordPolicy"]
    equal((policy["MinimumPasswordLength"], policy["ExpirePasswords"], policy["MaxPasswordAge"]), (14, True, 90), "policy")
    refused("PasswordPolicyViolation", iam.update_login_profile, UserName=name, Password="Third-pass3")
    iam.delete_account_password_policy()
    refused("NoSuchEntity", iam.get_account_password_policy)
    iam.delete_login_profile(UserName=name)
    refused("NoSuchEntity", iam.get_login_profile, UserName=name)


@check("boto3: the simulator agrees with the requests, and names the statement")
def simulator(world):
    name, user = world.user("jan", allow("s3:*"), {"Effect": "Deny", "Action": "s3:PutObject", "Resource": "*"})
    arn = f"arn:aws:iam::{world.account}:user/{name}"
    results = world.root.iam.simulate_principal_policy(
        PolicySourceArn=arn, ActionNames=["s3:ListBucket", "s3:PutObject", "iam:ListUsers"],
        ResourceArns=[f"arn:aws:s3:::{BUCKET}"])["EvaluationResults"]
    equal([result["EvalDecision"] for result in results], ["allowed", "explicitDeny", "implicitDeny"], "decisions")
    equal((user.may_list(), user.may_write()), (True, False), "requests")
    statement = results[1]["MatchedStatements"][0]
    equal(statement["SourcePolicyId"], f"user_{name}_own", "policy")
    true(statement["StartPosition"]["Column"] > results[0]["MatchedStatements"][0]["StartPosition"]["Column"], "position")
    custom = world.root.iam.simulate_custom_policy(
        PolicyInputList=[document(allow("s3:*", Condition={"IpAddress": {"aws:SourceIp": "192.0.2.0/24"}}))],
        ActionNames=["s3:GetObject"],
        ContextEntries=[{"ContextKeyName": "aws:SourceIp", "ContextKeyValues": ["192.0.2.7"], "ContextKeyType": "ip"}])
    equal(custom["EvaluationResults"][0]["EvalDecision"], "allowed", "with the address")


@check("aws-cli: assumes the role of a profile automatically")
def profiles(world):
    name, dave = world.user("dave")
    arn = world.role("reader", trust({"AWS": f"arn:aws:iam::{world.account}:user/{name}"}), allow(["s3:Get*", "s3:List*"]))
    command = aws()
    for variable in ("AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY"):
        del command.environment[variable]
    command.file(".aws/credentials", (f"[dave]\naws_access_key_id = {dave.keys['AccessKeyId']}\n"
                                      f"aws_secret_access_key = {dave.keys['SecretAccessKey']}\n").encode())
    command.file(".aws/config", f"[profile reader]\nrole_arn = {arn}\nsource_profile = dave\n".encode())
    command.fails("s3", "ls", f"s3://{BUCKET}", "--profile", "dave", saying="AccessDenied")
    true("written" in command("s3", "ls", f"s3://{BUCKET}", "--profile", "reader"), "listed")
    command.fails("s3", "rm", f"s3://{BUCKET}/written", "--profile", "reader", saying="AccessDenied")


@check("boto3: a session is restricted by its policy, and ends with its role")
def sessions(world):
    _, erin = world.user("erin", allow("sts:AssumeRole"))
    arn = world.role("worker", trust({"AWS": world.account}), allow("s3:*"))
    session = {"RoleArn": arn, "RoleSessionName": "work"}
    unrestricted = Identity(erin.sts.assume_role(**session)["Credentials"])
    restricted = Identity(erin.sts.assume_role(**session, Policy=document(allow("s3:ListBucket")))["Credentials"])
    wider = Identity(erin.sts.assume_role(**session, Policy=document(allow("*")))["Credentials"])
    equal([(it.may_list(), it.may_write()) for it in (unrestricted, restricted, wider)],
          [(True, True), (True, False), (True, True)], "lists and writes")
    true(not allowed(wider.iam.list_users), "a wider session policy adds no permissions")
    token = Identity({**unrestricted.keys, "SessionToken": restricted.keys["SessionToken"]})
    refused("InvalidToken", token.s3.list_objects_v2, Bucket=BUCKET)
    world.root.iam.delete_role_policy(RoleName=PREFIX + "worker", PolicyName="own")
    true(not unrestricted.may_list(), "sessions lose the permissions that the role loses")
    world.root.iam.delete_role(RoleName=PREFIX + "worker")
    refused("InvalidToken", unrestricted.s3.list_objects_v2, Bucket=BUCKET)
    true(not allowed(erin.sts.assume_role, **session), "no session without the role")


@check("boto3: access keys are rotated without interruption")
def rotation(world):
    name, frank = world.user("frank", allow("s3:ListBucket"))
    iam = world.root.iam
    second = Identity(iam.create_access_key(UserName=name)["AccessKey"])
    refused("LimitExceeded", iam.create_access_key, UserName=name)
    true(frank.may_list() and second.may_list(), "both work")
    old = {"UserName": name, "AccessKeyId": frank.keys["AccessKeyId"]}
    iam.update_access_key(**old, Status="Inactive")
    refused("InvalidAccessKeyId", frank.s3.list_objects_v2, Bucket=BUCKET)
    true(second.may_list(), "the new key still works")
    iam.delete_access_key(**old)
    listed = [key["AccessKeyId"] for key in iam.list_access_keys(UserName=name)["AccessKeyMetadata"]]
    equal(listed, [second.keys["AccessKeyId"]], "remaining keys")


@check("boto3: a key is revoked during a download: the download completes, and the next request is rejected")
def revoked(world):
    name, grace = world.user("grace", allow("s3:GetObject"))
    data = random_bytes(48 * MIB)  # larger than all buffers together
    world.root.s3.put_object(Bucket=BUCKET, Key="large", Body=data)
    body = grace.s3.get_object(Bucket=BUCKET, Key="large")["Body"]
    begin = body.read(MIB)
    world.root.iam.update_access_key(UserName=name, AccessKeyId=grace.keys["AccessKeyId"], Status="Inactive")
    refused("InvalidAccessKeyId", grace.s3.get_object, Bucket=BUCKET, Key="large")
    true(begin + body.read() == data, "the running download is complete")
    refused("InvalidAccessKeyId", grace.s3.list_objects_v2, Bucket=BUCKET)


def admin(world, method, path, body=None):
    """Sends a request to the admin API, signed by the root user."""
    endpoint = os.environ.get("HOLDALL_ADMIN_ENDPOINT")
    if not endpoint:
        raise Skipped("HOLDALL_ADMIN_ENDPOINT is not set, so no accounts can be created")
    data = b"" if body is None else json.dumps(body).encode()
    request = AWSRequest(method, endpoint + path, {"Content-Type": "application/json"}, data)
    keys = Credentials(world.root.keys["AccessKeyId"], world.root.keys["SecretAccessKey"])
    S3SigV4Auth(keys, "s3", target.region).add_auth(request)
    status, _, reply = http(method, request.url, data or None, dict(request.headers))
    true(status in (200, 201, 204), f"{method} {path}: {status} {reply!r}")
    return json.loads(reply) if reply else {}


@check("boto3: another account has only the access that a bucket policy grants")
def accounts(world):
    name = PREFIX + "tenant"
    admin(world, "POST", "/admin/v1/accounts", {"name": name})
    key = admin(world, "POST", f"/admin/v1/keys?account={name}", {})
    tenant = Identity({"AccessKeyId": key["access_key"], "SecretAccessKey": key["secret_key"]})
    other = tenant.sts.get_caller_identity()["Account"]
    true(other != world.account, "a different account")
    true(BUCKET not in [bucket["Name"] for bucket in tenant.s3.list_buckets()["Buckets"]], "not listed")
    equal((tenant.may_list(), tenant.may_write()), (False, False), "before")
    statement = {"Effect": "Allow", "Principal": {"AWS": other}, "Action": ["s3:ListBucket", "s3:GetObject"],
                 "Resource": [f"arn:aws:s3:::{BUCKET}", f"arn:aws:s3:::{BUCKET}/*"]}
    world.root.s3.put_bucket_policy(Bucket=BUCKET, Policy=document(statement))
    equal((tenant.may_list(), tenant.may_write()), (True, False), "with the policy")
    # The account grants its own user the access that it has received.
    tenant.iam.create_user(UserName="heidi")
    heidi = Identity(tenant.iam.create_access_key(UserName="heidi")["AccessKey"])
    true(not heidi.may_list(), "no access without a policy for the user")
    tenant.iam.attach_user_policy(UserName="heidi", PolicyArn=S3_FULL)
    equal((heidi.may_list(), heidi.may_write()), (True, False), "with a policy")
    world.root.s3.delete_bucket_policy(Bucket=BUCKET)
    equal((tenant.may_list(), heidi.may_list()), (False, False), "afterwards")
    admin(world, "DELETE", f"/admin/v1/accounts/{name}")
    refused("InvalidAccessKeyId", tenant.s3.list_buckets)


@check("boto3: the keys of the provider are rotated")
def key_rotation(world):
    provider = world.provider
    old = provider.token()
    provider.rotate("two")
    # The server requests the keys of a provider at most every 30 seconds.
    time.sleep(max(0, 31 - (time.monotonic() - world.keys_requested)))
    true(Identity(world.exchange(provider.token())).may_write("u-17/again"), "the new key")
    refused("InvalidIdentityToken", world.exchange, old)


@check("a policy sees the versions and conditions of copies and of DeleteObjects")
def object_versions(world):
    root, name = world.root.s3, f"{BUCKET}-versions"
    root.create_bucket(Bucket=name)
    root.put_bucket_versioning(Bucket=name, VersioningConfiguration={"Status": "Enabled"})
    kept, free = ({"Key": "k", "VersionId": root.put_object(Bucket=name, Key="k", Body=b"x")["VersionId"]} for _ in range(2))
    _, user = world.user(
        "versions", allow("s3:*"), allow("s3:DeleteObject", Effect="Deny", Condition={"Null": {"s3:if-match": "true"}}),
        allow(["s3:GetObjectVersion", "s3:DeleteObjectVersion"], Effect="Deny", Condition={"StringEquals": {"s3:VersionId": kept["VersionId"]}}))
    copies = [allowed(user.s3.copy_object, Bucket=name, Key="copy", CopySource={"Bucket": name, **source}) for source in (kept, free)]
    equal(copies, [False, True], "the copies")
    conditional = {"Key": "copy", "ETag": root.head_object(Bucket=name, Key="copy")["ETag"]}
    for item, errors in ((kept, ["AccessDenied"]), (free, []), ({"Key": "copy"}, ["AccessDenied"]), (conditional, [])):
        reply = user.s3.delete_objects(Bucket=name, Delete={"Objects": [item]})
        equal([error["Code"] for error in reply.get("Errors", [])], errors, f"the deletion of {item}")
    left = root.list_object_versions(Bucket=name)
    for version in left["Versions"] + left["DeleteMarkers"]:
        root.delete_object(Bucket=name, Key=version["Key"], VersionId=version["VersionId"])
    root.delete_bucket(Bucket=name)


@check("a policy limits the region of new buckets")
def regions(world):
    _, user = world.user("regional", allow("s3:CreateBucket", Condition={"StringEquals": {"s3:LocationConstraint": "sa-east-1"}}))
    name = f"{BUCKET}-regional"
    for region, expected in (("eu-west-1", False), ("sa-east-1", True)):
        equal(allowed(user.s3.create_bucket, Bucket=name, CreateBucketConfiguration={"LocationConstraint": region}), expected, region)
    world.root.s3.delete_bucket(Bucket=name)


@check("boto3: all resources can be deleted")
def clean(world):
    iam, s3 = world.root.iam, world.root.s3
    mine = lambda names: [name for name in names if name.startswith(PREFIX)]
    for name in mine(user["UserName"] for page in iam.get_paginator("list_users").paginate() for user in page["Users"]):
        for key in iam.list_access_keys(UserName=name)["AccessKeyMetadata"]:
            iam.delete_access_key(UserName=name, AccessKeyId=key["AccessKeyId"])
        for policy in iam.list_user_policies(UserName=name)["PolicyNames"]:
            iam.delete_user_policy(UserName=name, PolicyName=policy)
        for policy in iam.list_attached_user_policies(UserName=name)["AttachedPolicies"]:
            iam.detach_user_policy(UserName=name, PolicyArn=policy["PolicyArn"])
        iam.delete_user(UserName=name)
    for name in mine(role["RoleName"] for role in iam.list_roles()["Roles"]):
        for policy in iam.list_role_policies(RoleName=name)["PolicyNames"]:
            iam.delete_role_policy(RoleName=name, PolicyName=policy)
        iam.delete_role(RoleName=name)
    for name in mine(group["GroupName"] for group in iam.list_groups()["Groups"]):
        iam.detach_group_policy(GroupName=name, PolicyArn=S3_FULL)
        iam.delete_group(GroupName=name)
    for policy in iam.list_policies(Scope="Local")["Policies"]:
        if policy["PolicyName"].startswith(PREFIX):
            for version in iam.list_policy_versions(PolicyArn=policy["Arn"])["Versions"]:
                if not version["IsDefaultVersion"]:
                    iam.delete_policy_version(PolicyArn=policy["Arn"], VersionId=version["VersionId"])
            iam.delete_policy(PolicyArn=policy["Arn"])
    iam.delete_open_id_connect_provider(OpenIDConnectProviderArn=world.provider_arn)
    for item in s3.list_objects_v2(Bucket=BUCKET)["Contents"]:
        s3.delete_object(Bucket=BUCKET, Key=item["Key"])
    s3.delete_bucket(Bucket=BUCKET)
    equal(mine(user["UserName"] for user in iam.list_users()["Users"]), [], "remaining users")


main("identity", World())
