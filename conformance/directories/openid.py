"""People of an OpenID Connect provider sign in: with a role of IAM, and with the variables of MinIO."""

import base64
import hashlib
import hmac
import http.server
import json
import threading
import time
import unittest
import urllib.parse
import uuid
from collections.abc import Callable
from typing import Any

from checks import equal
from checks import main
from checks import true
from checks import until
from Crypto.Hash import SHA256
from Crypto.Hash import SHA384
from Crypto.Hash import SHA512
from Crypto.PublicKey import ECC
from Crypto.PublicKey import RSA
from Crypto.Signature import DSS
from Crypto.Signature import eddsa
from Crypto.Signature import pkcs1_15
from Crypto.Signature import pss
from people import ROOT
from people import Holdall
from people import Keys
from people import Refused
from people import Site
from people import allow
from people import check
from people import keys_of
from people import policy
from people import publish
from people import refusal
from people import start_minio

PREFIX = "MINIO_IDENTITY_OPENID_"
SECRET = "a secret with + and : and 32 characters"
HASHES: dict[str, Any] = {"256": SHA256, "384": SHA384, "512": SHA512}
CURVES = {"ES256": ("P-256", 32), "ES384": ("P-384", 48), "ES512": ("P-521", 66)}
ALGORITHMS = [*(f"{kind}{bits}" for kind in ("RS", "PS", "ES") for bits in HASHES), "EdDSA", "Ed25519"]


def encode(data: bytes) -> str:
    """Returns base64url without padding."""
    return base64.urlsafe_b64encode(data).rstrip(b"=").decode()


class Provider(http.server.ThreadingHTTPServer):
    """A provider with a key for each algorithm. Its clients need the secret: `basic` in a header, all others in the form."""

    def __init__(self) -> None:
        super().__init__(("127.0.0.1", 0), Handler)
        self.name = f"127.0.0.1:{self.server_port}/{uuid.uuid4()}/v2.0"
        self.issuer = f"http://{self.name}"
        self.algorithms = ALGORITHMS
        self.rsa = RSA.generate(2048)
        self.curves = {name: ECC.generate(curve=curve) for name, (curve, _) in CURVES.items()}
        self.edwards = ECC.generate(curve="ed25519")
        self.codes: dict[str, str] = {}
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def keys(self) -> list[dict[str, str]]:
        """Returns the public keys. The id of each is the name of its algorithm."""
        rsa = {"kty": "RSA", "n": encode(self.rsa.n.to_bytes(256, "big")), "e": "AQAB"}
        keys = {name: rsa for name in self.algorithms if name[:2] in ("RS", "PS")}
        for name, (curve, size) in CURVES.items():
            x, y = (encode(int(number).to_bytes(size, "big")) for number in self.curves[name].pointQ.xy)
            keys[name] = {"kty": "EC", "crv": curve, "x": x, "y": y}
        edwards = {"kty": "OKP", "crv": "Ed25519", "x": encode(self.edwards.public_key().export_key(format="raw"))}
        keys |= {"EdDSA": edwards, "Ed25519": edwards}
        return [{**key, "kid": name, "alg": name, "use": "sig"} for name, key in keys.items() if name in self.algorithms]

    def token(self, algorithm: str = "RS256", **claims: Any) -> str:
        """Returns an ID token."""
        claims = {"iss": self.issuer, "aud": "files", "sub": "u-1", "iat": int(time.time()), "exp": int(time.time()) + 3600,
                  "jti": str(uuid.uuid4()), **claims}
        message = ".".join(encode(json.dumps(part).encode()) for part in ({"alg": algorithm, "kid": algorithm}, claims)).encode()
        digest = HASHES.get(algorithm[2:], SHA256).new(message)
        signatures: dict[str, Callable[[], bytes]] = {
            "RS": lambda: pkcs1_15.new(self.rsa).sign(digest), "PS": lambda: pss.new(self.rsa).sign(digest),
            "ES": lambda: DSS.new(self.curves[algorithm], "fips-186-3").sign(digest),
            "Ed": lambda: eddsa.new(self.edwards, "rfc8032").sign(message),
            "HS": lambda: hmac.digest(SECRET.encode(), message, "sha256")}
        return f"{message.decode()}.{encode(signatures[algorithm[:2]]())}"

    def variables(self, suffix: str = "", **more: str) -> dict[str, str]:
        """Returns the variables of MinIO for a client of this provider."""
        variables = {"CONFIG_URL": f"{self.issuer}/.well-known/openid-configuration", "CLIENT_ID": "files", "CLIENT_SECRET": SECRET, **more}
        return {f"{PREFIX}{name}{suffix}": text for name, text in variables.items()}

    def answer(self, **claims: Any) -> dict[str, str]:
        """Lets a person sign in. Returns what the page of the console sends to its server."""
        code, verifier = str(uuid.uuid4()), str(uuid.uuid4())
        self.codes[code] = self.token(nonce=encode(hashlib.sha256(verifier.encode()).digest()), **claims)
        return {"code": code, "verifier": verifier, "redirect_uri": "http://console/oauth_callback"}


class Handler(http.server.BaseHTTPRequestHandler):
    """The endpoints of a provider."""

    server: Provider

    def do_GET(self) -> None:
        provider, name = self.server, self.path.rpartition("/")[2]
        if name == "userinfo":
            self.reply(200, {"sub": self.headers["Authorization"].removeprefix("Bearer access-"), "policy": "red"})
        elif name == "keys":
            self.reply(200, {"keys": provider.keys()})
        else:
            endpoints = {f"{name}_endpoint": f"{provider.issuer}/{name}" for name in ("authorization", "token", "userinfo")}
            self.reply(200, {"issuer": provider.issuer, "jwks_uri": f"{provider.issuer}/keys", **endpoints,
                             "scopes_supported": ["openid", "email", "offline_access", "policy"],
                             "id_token_signing_alg_values_supported": provider.algorithms})

    def do_POST(self) -> None:
        form = dict(urllib.parse.parse_qsl(self.rfile.read(int(self.headers["Content-Length"])).decode()))
        header = base64.b64decode(self.headers.get("Authorization", "").removeprefix("Basic ")).decode()
        in_header = [urllib.parse.unquote_plus(part) for part in header.split(":")]
        if in_header != ["basic", SECRET] and (header or form.get("client_secret") != SECRET or form["client_id"] == "basic"):
            self.reply(401, {"error": "invalid_client"})
        elif form["code"] in self.server.codes and form["code_verifier"] and form["redirect_uri"]:
            self.reply(200, {"id_token": self.server.codes.pop(form["code"]), "access_token": "access-u-1"})
        else:
            self.reply(400, {"error": "invalid_grant"})

    def reply(self, status: int, document: object) -> None:
        """Sends a JSON document."""
        body = json.dumps(document).encode()
        self.send_response(status)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, *_: Any) -> None:
        pass


def assume(site: Site, token: str, **more: str) -> Keys:
    """Returns temporary credentials."""
    return site.sts("AssumeRoleWithWebIdentity", WebIdentityToken=token, **more)


def role_of(client_id: str) -> str:
    """Returns the ARN that MinIO has for a provider with a role policy."""
    return f"arn:minio:iam:::role/{encode(hashlib.sha1(client_id.encode()).digest())}"


class Company:
    """A Holdall with two clients of a provider in its variables, and with another provider that a role trusts."""

    def __init__(self) -> None:
        self.provider, self.trusted = Provider(), Provider()
        self.settings = self.provider.variables() | self.provider.variables("_ALL", CLIENT_ID="basic", ROLE_POLICY="blue")
        self.site = Holdall(self.settings)
        iam = self.site.client("iam")
        for name in ("red", "blue"):
            iam.create_policy(PolicyName=name, PolicyDocument=policy(allow(name), allow("home/${jwt:preferred_username}")))
        arn = iam.create_open_id_connect_provider(Url=self.trusted.issuer, ClientIDList=["files"])["OpenIDConnectProviderArn"]
        trust = {"Effect": "Allow", "Principal": {"Federated": arn}, "Action": "sts:AssumeRoleWithWebIdentity",
                 "Condition": {"StringEquals": {f"{self.trusted.name}:aud": "files"}}}
        self.role = iam.create_role(RoleName="staff", AssumeRolePolicyDocument=policy(trust), MaxSessionDuration=43200)["Role"]["Arn"]
        self.groups = [str(uuid.uuid4()) for _ in range(200)]
        keys = {"jwt": "jwt:groups", "issuer": f"{self.trusted.name}:groups"}
        by_group = [allow(folder, Condition={"ForAnyValue:StringEquals": {key: self.groups[-1]}}) for folder, key in keys.items()]
        iam.put_role_policy(RoleName="staff", PolicyName="own", PolicyDocument=policy(allow("home/${jwt:preferred_username}"), *by_group))

    def with_role(self, token: str) -> Keys:
        """Assumes the role."""
        return assume(self.site, token, RoleArn=self.role, RoleSessionName="web")


@check("tokens with all common algorithms are accepted, and changed ones are not")
def algorithms(company: Company) -> None:
    for algorithm in ALGORITHMS:
        token = company.trusted.token(algorithm)
        company.with_role(token)
        changed = f"{company.trusted.token(algorithm, sub='other').rpartition('.')[0]}.{token.rpartition('.')[2]}"
        true("signature" in refusal(company.with_role, changed), algorithm)
    true("InvalidIdentityToken" in refusal(assume, company.site, company.provider.token("HS256", policy="red")), "the client secret")


@check("a role gets 200 groups, the keys jwt:…, and azp as its audience")
def role_claims(company: Company) -> None:
    keys = company.with_role(company.trusted.token(groups=company.groups, preferred_username="ann", aud="account", azp="files"))
    equal(company.site.writable(keys, "home/ann", "home/bob", "jwt", "issuer"), ["home/ann", "jwt", "issuer"])
    true(len(keys[2] or "") < 8000, f"the token has {len(keys[2] or '')} bytes, too many for the headers of common proxies")
    equal(company.site.writable(company.with_role(company.trusted.token(groups=company.groups[:-1])), "jwt", "issuer"), [])
    for_ann = allow("shared", Principal={"AWS": company.role}, Condition={"StringEquals": {"jwt:preferred_username": "ann"}})
    company.site.client("s3").put_bucket_policy(Bucket="photos", Policy=policy(for_ann))
    equal([company.site.writable(one, "shared") for one in (keys, company.with_role(company.trusted.token()))], [["shared"], []])
    too_many = company.trusted.token(groups=[encode(uuid.uuid4().bytes) for _ in range(1500)])
    true("fewer groups" in refusal(company.with_role, too_many), "the message names the claims")


def outcomes(site: Site, provider: Provider) -> list[list[str] | None]:
    """Returns the folders that the people with some tokens can write; `None` if they cannot sign in."""
    seen: list[list[str] | None] = []
    requests: list[tuple[dict[str, Any], dict[str, str]]] = [
        ({"policy": "red"}, {}), ({"policy": "red, blue,missing"}, {}), ({"policy": ["blue", "missing"]}, {}), ({"policy": "readwrite"}, {}),
        ({"policy": "red", "aud": "account", "azp": "files"}, {}), ({"aud": "basic", "policy": "red"}, {"RoleArn": role_of("basic")}),
        ({"policy": "red,blue"}, {"Policy": policy(allow("blue"))}),
        ({"policy": "RED"}, {}), ({}, {}), ({"policy": "red", "aud": "basic"}, {}), ({"policy": "red"}, {"RoleArn": role_of("basic")}),
        ({"policy": "red", "exp": 1}, {})]
    for number, (claims, parameters) in enumerate(requests):
        token = provider.token(sub=f"person-{number}", preferred_username="ann", **claims)
        try:
            seen.append(site.writable(assume(site, token, **parameters), "red", "blue", "home/ann", "home/bob"))
        except Refused:
            seen.append(None)
    return seen


@check("with the variables of MinIO, a claim or a role policy gives the policies")
def policies_by_name(company: Company) -> None:
    red, blue = ["red", "home/ann"], ["blue", "home/ann"]
    expected = [red, ["red", *blue], blue, ["red", *blue, "home/bob"], red, blue, ["blue"], *[None] * 5]
    equal(outcomes(company.site, company.provider), expected)
    site, token = company.site, company.provider.token(policy="red", groups=company.groups)
    equal(site.writable(assume(site, token, RoleArn="arn:aws:iam::123456789012:role/any", RoleSessionName="sdk"), "red"), ["red"])
    equal(site.writable(site.sts("AssumeRoleWithClientGrants", Token=token), "red"), ["red"])
    true("its issuer is not" in refusal(assume, site, company.provider.token(policy="red", iss="https://other")), "another issuer")


@check("a narrowed policy with the name of a built-in one cannot be deleted")
def narrowed_built_in(company: Company) -> None:
    iam = company.site.client("iam")
    arn = iam.create_policy(PolicyName="writeonly", PolicyDocument=policy(allow("red")))["Policy"]["Arn"]
    with unittest.TestCase().assertRaisesRegex(Exception, "DeleteConflict"):
        iam.delete_policy(PolicyArn=arn)
    keys = assume(company.site, company.provider.token(sub="narrowed", policy="writeonly"))
    equal(company.site.writable(keys, "red", "blue"), ["red"])


@check("MinIO gives the same people the same rights")
def like_minio(company: Company) -> None:
    provider = Provider()
    provider.algorithms = ["RS256"]
    minio = start_minio(provider.variables() | provider.variables("_ALL", CLIENT_ID="basic", ROLE_POLICY="blue"))
    for name in ("red", "blue"):
        minio.add_policy(name, allow(name), allow("home/${jwt:preferred_username}"))
    equal(outcomes(company.site, company.provider), outcomes(minio, provider))


@check("a session keeps the rights of its token, and access keys follow the last sign-in")
def later_tokens(company: Company) -> None:
    site = company.site

    def sign_in(policies: str) -> Keys:
        return assume(site, company.provider.token(sub="bea", preferred_username="bea", policy=policies))

    first = sign_in("red")
    key = site.new_key(first)
    second = sign_in("blue")
    equal([site.writable(keys, "red", "blue", "home/bea") for keys in (first, second, key)], [["red", "home/bea"], *[["blue", "home/bea"]] * 2])
    with unittest.TestCase().assertRaisesRegex(Exception, "AccessDenied"):
        site.new_key(first)
    true("AccessDenied" in refusal(site.console, "session", keys=second), "the session cannot be renewed")
    site.client("iam").put_user_policy(UserName=site.users("/openid/")["bea"], PolicyName="no", PolicyDocument=policy(allow("blue", "Deny")))
    equal(site.writable(second, "blue", "home/bea"), ["home/bea"])
    refusal(sign_in, "none")
    equal(site.writable(key, "home/bea"), [], "after a token without policies")


@check("an older token gives its policies to its session, but not to access keys")
def older_tokens(company: Company) -> None:
    site = company.site
    now = int(time.time())

    def sign_in(age: int, policies: str, name: str = "pat") -> Keys:
        return assume(site, company.provider.token(sub="pat", policy=policies, preferred_username=name, iat=now - age))

    key = site.new_key(sign_in(40, "red"))
    sign_in(30, "blue")
    equal([site.writable(keys, "red", "blue") for keys in (sign_in(40, "red"), key)], [["red"], ["blue"]])
    sign_in(10, "blue", "new")
    sign_in(20, "blue", "old")
    equal(site.writable(key, "home/old", "home/new"), ["home/new"], "with other claims")


@check("user revoke ends earlier tokens, and what a sign-in has created for others or through a role")
def revoked(company: Company) -> None:
    site, iam = company.site, company.site.client("iam")
    everything = policy({"Effect": "Allow", "Action": "*", "Resource": "*"})
    arn = iam.create_policy(PolicyName="all", PolicyDocument=everything)["Policy"]["Arn"]
    trust = policy({"Effect": "Allow", "Principal": {"AWS": arn.split(":")[4]}, "Action": "sts:AssumeRole"})
    role = iam.create_role(RoleName="operator", AssumeRolePolicyDocument=trust)["Role"]["Arn"]
    iam.attach_role_policy(RoleName="operator", PolicyArn=arn)
    iam.create_user(UserName="victim")
    iam.create_login_profile(UserName="victim", Password="First-pass1")
    site.client("s3").put_object(Bucket="photos", Key="private", Body=b"")

    def create(token: str) -> Callable[[], list[bool]]:
        keys = assume(site, token)
        assumed = site.client("sts", keys).assume_role(RoleArn=role, RoleSessionName="own")["Credentials"]
        as_role = (assumed["AccessKeyId"], assumed["SecretAccessKey"], assumed["SessionToken"])
        link = site.console("share-links", {"bucket": "photos", "key": "private", "access": "read"}, as_role)
        reset = site.console("users/reset-link", {"user": "victim"}, keys)
        calls = {"share-links-open": link, "reset-password": reset}
        return lambda: [site.signed("POST", f"http://{site.console_address}/-/api/{name}", None,
                                    json.dumps({"token": made["token"]}).encode())[0] == 200 for name, made in calls.items()]

    stolen = company.provider.token(sub="olga", preferred_username="olga", policy="all")
    works = create(stolen)
    site.console("sessions", None, assume(site, stolen), "DELETE")
    equal(works(), [True, True], "after a sign-out")
    user = urllib.parse.quote(site.users("/openid/")["olga"], safe="")
    site.signed("DELETE", f"http://127.0.0.1:{site.server.admin_port}/admin/v1/users/{user}?only_access=true", ROOT)
    equal(works(), [False, False], "after the revocation")
    true("was revoked" in refusal(assume, site, stolen), "the earlier token")
    later = company.provider.token(sub="olga", preferred_username="olga", policy="all", iat=int(time.time()) + 1)
    equal((create(later)(), works()), ([True, True], [False, False]), "after a new sign-in")
    site.signed("DELETE", f"http://127.0.0.1:{site.server.admin_port}/admin/v1/users/{user}?force=true", ROOT)
    true("olga" not in site.users("/openid/") and "was revoked" in refusal(assume, site, stolen), "after the deletion of the user")


@check("the server redeems the codes of the console with the client secret")
def console(company: Company) -> None:
    site, provider = company.site, company.provider
    page = site.console("provider", {"client_id": "files"})
    equal((page["authorization_endpoint"], page["scope"]), (f"{provider.issuer}/authorization", "email openid policy"))
    for client, folder in [("files", "red"), ("basic", "blue")]:
        answer = {"client_id": client, **provider.answer(aud=client, sub="cem", policy="red", preferred_username="cem")}
        session = site.console("provider-code", answer)
        equal((session["name"], site.writable(keys_of(session), "red", "blue")), ("cem", [folder]))
        true("invalid_grant" in refusal(site.console, "provider-code", answer), "a code works once")
    stolen = {"client_id": "files", **provider.answer(policy="red"), "verifier": "of another browser"}
    true("another sign-in" in refusal(site.console, "provider-code", stolen), "the code of another browser")


@check("a client secret for a role, claims from UserInfo, and a provider that signs with the secret")
def other_settings(company: Company) -> None:
    site, trusted, provider = company.site, company.trusted, Provider()
    provider.algorithms = ["HS256"]
    key = site.new_key(assume(site, company.provider.token(policy="red")))
    role = {"ISSUER": trusted.issuer, "CLIENT_ID": "files", "CLIENT_SECRET": SECRET, "ROLE": company.role}
    site.restart({**provider.variables(CLAIM_USERINFO="on"), **{f"HOLDALL_CONSOLE_{name}": text for name, text in role.items()}})
    equal(site.writable(key, "red"), [], "a key of a provider that is no longer in the settings")
    token = site.console("provider-code", trusted.answer(preferred_username="dan"))["id_token"]
    equal(site.writable(company.with_role(token), "home/dan"), ["home/dan"])
    equal(site.writable(assume(site, provider.token("HS256"), WebIdentityAccessToken="access-u-1"), "red"), ["red"])
    true("another person" in refusal(assume, site, provider.token("HS256"), WebIdentityAccessToken="access-u-2"), "another subject")
    true("WebIdentityAccessToken" in refusal(assume, site, provider.token("HS256")), "no access token")


@check("a person gets a name, and a home only with console.external_homes")
def homes(company: Company) -> None:
    site, provider = company.site, company.provider

    def sign_in() -> Any:
        return site.console("provider-code", {"client_id": "files", **provider.answer(sub="hana", policy="red", name="Hana Ito")})

    site.restart(provider.variables())
    session = sign_in()
    equal((session["display_name"], session["home"]), ("Hana Ito", None))
    site.restart({**provider.variables(), "HOLDALL_CONSOLE_EXTERNAL_HOMES": "true"})
    session = sign_in()
    site.client("s3", keys_of(session)).put_object(Bucket=session["home"], Key="file", Body=b"mine")
    equal(sign_in()["home"], session["home"], "the home at the next sign-in")


def enter(company: Company, name: str, client: str = "files", **claims: Any) -> Any:
    """Signs a person in to the console."""
    answer = company.provider.answer(**{"sub": name, "preferred_username": name, "aud": client, **claims})
    return company.site.console("provider-code", {"client_id": client, **answer})


@check("the claim groups gives team folders at the first sign-in, and a token without it keeps their Deny")
def teams(company: Company) -> None:
    site, iam = company.site, company.site.client("iam")
    site.restart(company.settings)
    iam.create_group(GroupName="design", Path="/openid/files/Design%20team/")
    team = site.console("files/teams", {"name": "Design"}, ROOT, "PUT")["bucket"]
    site.console("files/shares", {"bucket": team, "key": "", "name": "design", "is_group": True, "access": "change"}, ROOT, "PUT")

    def teams_of(keys: Keys) -> list[str]:
        return [one["name"] for one in site.console("files/places", None, keys, "GET")["teams"]]

    true("AccessDenied" in refusal(enter, company, "ida", groups=["design"]), "another group")
    key = site.new_key(keys_of(enter(company, "ida", groups=["Design team"])))
    site.client("s3", key).put_object(Bucket=team, Key="file", Body=b"ours")
    equal(teams_of(key), ["Design"])
    equal(teams_of(keys_of(enter(company, "ida", "basic", groups=["Design team"]))), [], "the group of another client")
    member = {"bucket": team, "key": "", "name": "ida", "access": "read"}
    true("NoSuchEntity" in refusal(site.console, "files/shares", member, ROOT, "PUT"), "the login name of two people")
    iam.put_group_policy(GroupName="design", PolicyName="own", PolicyDocument=policy(allow("red", "Deny")))
    for _ in range(2):
        enter(company, "ida", policy="red,blue")
        equal((teams_of(key), site.writable(key, "red", "blue")), ([], ["blue"]), "without the claim")
    limited = keys_of(enter(company, "ida", policy="red", groups={}))
    equal(site.writable(key, "red"), [], "with an unusable claim")
    enter(company, "ida", policy="red", groups=[])
    equal((site.writable(key, "red"), site.writable(limited, "red")), (["red"], []), "after leaving the group")
    true("newer token" in refusal(enter, company, "ida", groups=["Design team"], iat=int(time.time()) - 60), "an older token")


@check("a share follows a person who is renamed at the provider, and reaches no namesake")
def renamed(company: Company) -> None:
    site = company.site
    site.restart({**company.settings, "HOLDALL_CONSOLE_EXTERNAL_HOMES": "true"})
    site.client("iam").create_group(GroupName="choir", Path="/openid/files/choir/")
    owner = enter(company, "lea", policy="red", groups=["choir"])
    site.client("s3", keys_of(owner)).put_object(Bucket=owner["home"], Key="song", Body=b"")

    def colleagues() -> Any:
        return site.console("files/colleagues", None, keys_of(owner), "GET")["people"]

    def share(name: str, user_id: str | None = None) -> str:
        document = {"bucket": owner["home"], "key": "song", "access": "read", "name": name, "user_id": user_id}
        return str(site.console("files/shares", document, keys_of(owner), "PUT")["id"].split("/")[1])

    for login in ("max", "maxi", "maxine"):
        enter(company, "max", policy="red", groups=["choir"], preferred_username=login)
    (colleague,) = colleagues()
    equal((colleague["login"], share("maxine")), ("maxine", colleague["id"]))
    for login in ("max", "maxi", "maxine"):
        enter(company, f"namesake of {login}", policy="red", preferred_username=login)
        true("NoSuchEntity" in refusal(share, login), f"two people have had the name {login}")
    equal((colleagues(), share(colleague["name"], colleague["id"])), ([colleague], colleague["id"]))
    enter(company, "max", policy="red", groups=[])
    equal(colleagues(), [], "after leaving the group")


@check("with openid.absence_limit, keys, links and shares stop until the next sign-in")
def absence(company: Company) -> None:
    site, settings = company.site, {**company.settings, "HOLDALL_CONSOLE_EXTERNAL_HOMES": "true"}
    site.restart({**settings, "HOLDALL_OPENID_ABSENCE_LIMIT": "30d"})
    owner, reader = enter(company, "jo", policy="red"), enter(company, "kim", policy="red")
    works, key = publish(site, owner, reader), site.new_key(keys_of(owner))
    equal((works(), site.writable(key, "red")), ((True, True), ["red"]))
    site.restart({**settings, "HOLDALL_OPENID_ABSENCE_LIMIT": "1s"})
    until(lambda: not site.writable(key, "red"), "the suspension")
    site.restart({**settings, "HOLDALL_OPENID_ABSENCE_LIMIT": "30d"})
    reader.update(enter(company, "kim", policy="red"))
    refusal(enter, company, "jo")
    equal(works(), (False, False), "after a refused sign-in")
    enter(company, "jo", policy="red")
    equal((works(), site.writable(key, "red"), site.writable(keys_of(owner), "red")), ((True, True), ["red"], []))


if __name__ == "__main__":
    main("directories/openid", Company())
