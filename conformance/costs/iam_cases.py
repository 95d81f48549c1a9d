"""Cases for the actions of IAM and STS."""

import base64
import functools
import json
from urllib.parse import urlencode

from case import MANY
from case import Case
from case import Cases
from scene import PASSWORD
from scene import USER
from scene import Scene
from scene import action
from wire import KIB
from wire import MIB
from wire import Request

# Actions that a registered user may use.
ALLOWED = "GetUser CreateAccessKey ListAccessKeys UpdateAccessKey DeleteAccessKey GetAccessKeyLastUsed ChangePassword"

# Actions that refuse these callers.
REFUSED = """
    CreateUser ListUsers UpdateUser DeleteUser
    CreateGroup GetGroup ListGroups ListGroupsForUser UpdateGroup DeleteGroup AddUserToGroup RemoveUserFromGroup
    CreateRole GetRole ListRoles UpdateRole UpdateRoleDescription UpdateAssumeRolePolicy DeleteRole
    CreatePolicy GetPolicy ListPolicies DeletePolicy ListEntitiesForPolicy
    CreatePolicyVersion GetPolicyVersion ListPolicyVersions SetDefaultPolicyVersion DeletePolicyVersion
    AttachUserPolicy AttachGroupPolicy AttachRolePolicy DetachUserPolicy DetachGroupPolicy DetachRolePolicy
    ListAttachedUserPolicies ListAttachedGroupPolicies ListAttachedRolePolicies
    PutUserPolicy PutGroupPolicy PutRolePolicy GetUserPolicy GetGroupPolicy GetRolePolicy
    DeleteUserPolicy DeleteGroupPolicy DeleteRolePolicy ListUserPolicies ListGroupPolicies ListRolePolicies
    PutUserPermissionsBoundary PutRolePermissionsBoundary DeleteUserPermissionsBoundary DeleteRolePermissionsBoundary
    TagUser TagRole TagPolicy TagOpenIDConnectProvider UntagUser UntagRole UntagPolicy UntagOpenIDConnectProvider
    ListUserTags ListRoleTags ListPolicyTags ListOpenIDConnectProviderTags
    CreateOpenIDConnectProvider GetOpenIDConnectProvider ListOpenIDConnectProviders DeleteOpenIDConnectProvider
    AddClientIDToOpenIDConnectProvider RemoveClientIDFromOpenIDConnectProvider UpdateOpenIDConnectProviderThumbprint
    GetAccountSummary ListAccountAliases ListInstanceProfiles ListInstanceProfilesForRole GetInstanceProfile
    ListMFADevices ListVirtualMFADevices ListSigningCertificates ListSSHPublicKeys ListServiceSpecificCredentials
    ListServerCertificates ListSAMLProviders
    CreateLoginProfile GetLoginProfile UpdateLoginProfile DeleteLoginProfile
    GetAccountPasswordPolicy UpdateAccountPasswordPolicy DeleteAccountPasswordPolicy
    SimulateCustomPolicy SimulatePrincipalPolicy
"""

STS = "AssumeRole AssumeRoleWithWebIdentity GetCallerIdentity GetFederationToken GetSessionToken"

# All actions share the code that reads a form. So many connections send the largest form only to these.
CROWDED = ("GetUser", "ChangePassword", "AssumeRoleWithWebIdentity")

ARN = "arn:aws:iam::000000000000"
PARAMETERS_MAX = 4096


def policy(size: int, **statement: object) -> str:
    """Returns a policy of this size with as many patterns as fit."""
    actions = ["s3:G*"] * ((size - 200) // 8)
    document = {"Version": "2012-10-17", "Statement": [{"Effect": "Allow", "Action": actions, **statement}]}
    return json.dumps(document, separators=(",", ":")).ljust(size)


def members(name: str, values: list[str], suffix: str = "") -> dict[str, str]:
    """Returns the parameters of a list."""
    return {f"{name}.member.{number}{suffix}": value for number, value in enumerate(values, 1)}


def names(issuer: str) -> dict[str, str]:
    """Returns the short parameters that the actions require. Each action ignores those of the others."""
    return {
        **dict.fromkeys(("GroupName", "RoleName", "PolicyName", "InstanceProfileName", "RoleSessionName", "Name"), "example"),
        **dict.fromkeys(("PolicyArn", "PermissionsBoundary"), f"{ARN}:policy/example"),
        # The server checks the old password, and then refuses the same one as the new password. So the user can still sign in.
        **dict.fromkeys(("Password", "OldPassword", "NewPassword"), PASSWORD),
        **members("ThumbprintList", ["0" * 40]),
        "UserName": USER,
        "RoleArn": f"{ARN}:role/example",
        "PolicySourceArn": f"{ARN}:user/{USER}",
        "OpenIDConnectProviderArn": f"{ARN}:oidc-provider/{issuer}",
        "Url": f"https://{issuer}",
        "ClientID": "example",
        "VersionId": "v1",
        "Status": "Active",
        "Description": "d" * 1000,
    }


def web_token(issuer: str, size: int) -> str:
    """Returns a token of about this size with a false signature."""
    parts = [{"alg": "RS256", "kid": "a"}, {"iss": f"https://{issuer}", "sub": "a", "aud": ["a"] * (size // 8)}, "signature"]
    return ".".join(base64.urlsafe_b64encode(json.dumps(part).encode()).decode().rstrip("=") for part in parts)


@functools.cache
def form(issuer: str, is_largest: bool) -> str:
    """Returns a form for all actions. The largest one almost reaches 1 MiB and 4,096 parameters."""
    size, tags, entries = (128 * KIB, 50, 256) if is_largest else (2 * KIB, 10, 10)
    keys = [str(number).ljust(128, "k") for number in range(tags)]
    parameters = {
        **names(issuer),
        **dict.fromkeys(("PolicyDocument", "Policy", "PolicyInputList.member.1"), policy(size, Resource="*")),
        **members("Tags", keys, ".Key"),
        **members("Tags", ["v" * 256] * tags, ".Value"),
        **members("TagKeys", keys),
        **members("ActionNames", ["s3:GetObject"] * entries),
        **members("ResourceArns", ["arn:aws:s3:::example"] * entries),
        "AssumeRolePolicyDocument": policy(min(size, 8 * KIB), Principal={"AWS": f"{ARN}:root"}),
        "WebIdentityToken": web_token(issuer, min(size, 20_000)),
    }
    text = urlencode(parameters)
    if not is_largest:
        return text
    count = PARAMETERS_MAX - len(parameters) - 8
    width = (MIB - len(text) - 200) // count
    return text + "".join(f"&p{number}=".ljust(width, "a") for number in range(count))


def action_cases(service: str, name: str) -> list[Case]:
    """Returns the two cases of an action."""

    def build(scene: Scene, is_largest: bool) -> Request:
        # The server must never call an identity provider here. If it did, it would only reach itself.
        issuer = f"127.0.0.1:{next(iter(scene.ports.values()))}"
        key = f"AccessKeyId={scene.access_key()}&" if "AccessKey" in name else ""
        return action(service, name, key + form(issuer, is_largest))

    connections, ends_sessions = MANY if name in CROWDED else 1, name == "ChangePassword"
    return [
        Case("tenfold", lambda s: build(s, False), 1, ends_sessions=ends_sessions),
        Case("largest form", lambda s: build(s, True), connections, ends_sessions=ends_sessions),
    ]


def all_cases() -> Cases:
    """Returns the cases of all actions."""
    groups = (("iam", ALLOWED), ("iam", REFUSED), ("sts", STS))
    return {f"{api} {name}": action_cases(api, name) for api, listed in groups for name in listed.split()}
