"""People of a real directory sign in, get the rights of their groups, and lose them. The argument is `slapd` or `samba`."""

import json
import pathlib
import subprocess
import sys
import unittest
import urllib.parse
from typing import Any

from checks import Command
from checks import Skipped
from checks import equal
from checks import main
from checks import true
from checks import until
from minio.credentials import LdapIdentityProvider
from people import MC
from people import Holdall
from people import Keys
from people import Site
from people import allow
from people import check
from people import keys_of
from people import policy
from people import publish
from people import refusal
from people import start_minio
from servers import BASE
from servers import GROUPS
from servers import PASSWORD
from servers import PEOPLE
from servers import Directory
from servers import Samba
from servers import Slapd

import server as holdall
from server import free_port

PREFIX = "MINIO_IDENTITY_LDAP_"


def sign_in(site: Site, login: str, password: str = PASSWORD, **more: str) -> Keys:
    """Returns temporary credentials."""
    return site.sts("AssumeRoleWithLDAPIdentity", LDAPUsername=login, LDAPPassword=password, **more)


def mc_of(site: Site, login: str) -> Command:
    """Returns mc with a session of a person."""
    return Command(str(MC), {"MC_HOST_site": site.url.replace("//", f"//{':'.join(map(str, sign_in(site, login)))}@")}, ["--no-color"])


def own_key(site: Site, login: str) -> Keys:
    """Lets a person create an access key with mc."""
    made = json.loads(mc_of(site, login)("--json", "idp", "ldap", "accesskey", "create", "site"))
    return made["accessKey"], made["secretKey"], None


class Company:
    """A directory, and a Holdall that has only the variables of MinIO, a certificate and a short interval."""

    def __init__(self, directory: Directory):
        self.directory = directory
        self.settings = {**directory.variables(), "HOLDALL_LDAP_CA": str(directory.certificate), "HOLDALL_LDAP_CHECK_INTERVAL": "1s"}
        self.site = Holdall(self.settings)
        self.iam = self.site.client("iam")

    def member(self, login: str) -> tuple[str, str]:
        """Adds a person with a group that may write the folder of this name. Returns both entries."""
        person = self.directory.add_person(login)
        group = self.directory.add_group(f"team {login}", person)
        self.iam.create_group(GroupName=login, Path=f"/ldap/{urllib.parse.quote(group.upper(), safe='=,')}/")
        self.iam.put_group_policy(GroupName=login, PolicyName="own", PolicyDocument=policy(allow(login)))
        return person, group

    def credentials(self, login: str) -> list[Keys]:
        """Returns a session of STS, a session of the console and an access key."""
        console = keys_of(self.site.console("sign-in", {"user": login, "password": PASSWORD}))
        return [sign_in(self.site, login), console, self.site.new_key(console)]

    def await_access(self, credentials: list[Keys], folder: str, expected: list[bool]) -> None:
        """Waits until exactly these credentials can write a folder."""
        until(lambda: [bool(self.site.writable(keys, folder)) for keys in credentials] == expected, f"{folder}: {expected}")


@check("people get the rights of their groups: with STS, in the console and with an access key")
def groups_give_rights(company: Company) -> None:
    company.member("ann")
    company.member("bob")
    for keys in company.credentials("ann"):
        equal(company.site.writable(keys, "ann", "bob"), ["ann"])
    session = company.site.console("sign-in", {"user": "ANN", "password": PASSWORD})
    equal(session["name"], "ann")
    equal(company.site.writable(keys_of(company.site.console("session", keys=keys_of(session))), "ann"), ["ann"], "a renewed session")
    true("AccessDenied" in refusal(company.site.console, "session", keys=sign_in(company.site, "ann")), "STS cannot be renewed")
    got = LdapIdentityProvider(company.site.url, "bob", PASSWORD).retrieve()
    equal(company.site.writable((got.access_key, got.secret_key, got.session_token), "ann", "bob"), ["bob"], "minio-py")


@check("with console.external_homes, a person has a home and a name until the account ends")
def homes(company: Company) -> None:
    site, (person, _) = company.site, company.member("hana")
    company.directory.change(person, "changetype: modify", "replace: displayName", "displayName: Hana Ito")
    site.restart({**company.settings, "HOLDALL_CONSOLE_EXTERNAL_HOMES": "true"})
    session = site.console("sign-in", {"user": "hana", "password": PASSWORD})
    site.restart(company.settings)
    equal(session["display_name"], "Hana Ito")
    site.client("s3", keys_of(session)).put_object(Bucket=session["home"], Key="file", Body=b"mine")
    company.member("ines")
    works = publish(site, session, site.console("sign-in", {"user": "ines", "password": PASSWORD}))
    equal(works(), (True, True), "a share and a link")
    company.directory.set_disabled(person, True)
    company.await_access([keys_of(session)], "hana", [False])
    equal(works(), (False, False), "the share and the link of a person who has left")


@check("a password that must be changed does not sign in")
def reset_password(company: Company) -> None:
    person, _ = company.member("rosa")
    name, *values = ("pwdReset", "TRUE", "FALSE") if isinstance(company.directory, Slapd) else ("pwdLastSet", "0", "-1")
    company.directory.change(person, "changetype: modify", f"replace: {name}", f"{name}: {values[0]}")
    true("AccessDenied" in refusal(sign_in, company.site, "rosa"), "the password of the administrator")
    company.directory.change(person, "changetype: modify", f"replace: {name}", f"{name}: {values[1]}")
    equal(company.site.writable(sign_in(company.site, "rosa"), "rosa"), ["rosa"])


@check("wrong names and passwords get one answer, and guesses are limited")
def wrong_passwords(company: Company) -> None:
    site = company.site
    company.member("carl")
    wrong = refusal(sign_in, site, "carl", "wrong")
    true(wrong.startswith("403 AccessDenied"), wrong)
    for login, password in [("nobody", PASSWORD), ("car*", PASSWORD), ("*", PASSWORD), ("carl)(cn=*", PASSWORD), ("carl", "\0"),
                            ("c" * 300, PASSWORD)]:
        equal(refusal(sign_in, site, login, password), wrong, login)
    equal(refusal(site.console, "sign-in", {"user": "carl", "password": ""}), wrong, "an empty password")
    true(any("Throttling" in refusal(sign_in, site, ["carl", "CARL"][number % 2], "wrong") for number in range(20)), "a limit")
    company.directory.add_person("dora")
    true("No policy is attached" in refusal(sign_in, site, "dora"), "a person without policies")
    true("dora" not in site.users("/ldap/"), "such a person gets no user")
    true(PASSWORD not in pathlib.Path(site.server.log).read_text(), "no password is in the log")


@check("a local user with the same name is another person")
def local_user(company: Company) -> None:
    company.member("emil")
    company.iam.create_user(UserName="emil")
    company.iam.create_login_profile(UserName="emil", Password="Local-pass1")
    company.iam.put_user_policy(UserName="emil", PolicyName="own", PolicyDocument=policy(allow("local")))
    for password, folder in [(PASSWORD, "emil"), ("Local-pass1", "local")]:
        keys = keys_of(company.site.console("sign-in", {"user": "emil", "password": password}))
        equal(company.site.writable(keys, "emil", "local"), [folder])


@check("a session policy limits a session, and it or a Deny prevents access keys")
def session_policy(company: Company) -> None:
    company.member("finn")
    keys = sign_in(company.site, "finn", Policy=policy(allow("finn/a"), allow("other")), DurationSeconds="604800")
    equal(company.site.writable(keys, "finn/a", "finn/b", "other"), ["finn/a"])
    with unittest.TestCase().assertRaisesRegex(Exception, "AccessDenied"):
        company.site.new_key(keys)
    true("ValidationError" in refusal(sign_in, company.site, "finn", DurationSeconds="5"), "a session that is too short")
    no_keys = policy({"Effect": "Deny", "Action": "admin:CreateServiceAccount", "Resource": "*"})
    company.iam.put_group_policy(GroupName="finn", PolicyName="no-keys", PolicyDocument=no_keys)
    with unittest.TestCase().assertRaisesRegex(Exception, "admin:CreateServiceAccount"):
        company.site.new_key(sign_in(company.site, "finn"))


@check("people manage their own access keys, and not those of others")
def keys_of_others(company: Company) -> None:
    site = company.site
    company.member("nils")
    olga, _group = company.member("olga")
    theirs, mc, own = company.credentials("olga")[2], mc_of(site, "nils"), own_key(site, "nils")[0]
    made = json.loads(site.mc("--json", "idp", "ldap", "accesskey", "create", "site", "olga"))["accessKey"]
    true(made in site.mc("--json", "admin", "user", "svcacct", "list", "site", olga), "the keys of a distinguished name")
    site.mc("idp", "ldap", "accesskey", "disable", "site", own)
    for words in (["create", "site", "olga"], ["edit", "site", made, "--secret-key", "other-secret"], ["disable", "site", made], ["rm", "site", made],
                  ["info", "site", made], ["ls", "site", "--all"], ["ls", "site", "olga"], ["enable", "site", own]):
        true(mc.run("idp", "ldap", "accesskey", *words).returncode != 0, " ".join(words))
    true(mc.run("admin", "user", "svcacct", "add", "site", site.users("/ldap/")["olga"]).returncode != 0, "svcacct add")
    true(own in mc("idp", "ldap", "accesskey", "ls", "site"), "the list of one's own keys")
    mc("idp", "ldap", "accesskey", "rm", "site", own)
    equal(site.writable(theirs, "olga"), ["olga"])


@check("a help desk with MinIO's actions for users and groups cannot change those of the directory")
def help_desk(company: Company) -> None:
    site = company.site
    for login in ("quinn", "rita"):
        company.member(login)
        sign_in(site, login)
    actions = ["CreateUser", "DeleteUser", "EnableUser", "AddUserToGroup", "EnableGroup", "ListUsers"]
    site.add_policy("help-desk", {"Effect": "Allow", "Action": [f"admin:{action}" for action in actions]})
    site.mc("idp", "ldap", "policy", "attach", "site", "help-desk", "--user", "quinn")
    mc, users = mc_of(site, "quinn"), site.users("/ldap/")
    site.mc("admin", "user", "add", "site", "local-user", "some-secret")
    mc("admin", "user", "disable", "site", "local-user")
    true("help-desk" in mc("idp", "ldap", "policy", "entities", "site"), "admin:ListUsers shows who has which policy")
    for words in (["user", "add", "other-user", "some-secret"],
                  ["user", "add", users["rita"], "other-secret"], ["user", "remove", users["rita"]], ["user", "disable", users["rita"]],
                  ["group", "add", "rita", "local-user"], ["group", "add", "local-group", users["quinn"]], ["group", "disable", "rita"]):
        done = mc.run("admin", *words[:2], "site", *words[2:])
        true(done.returncode != 0 and b"iam:Update" in done.stdout + done.stderr, f"{words}: {done}")


@check("a sign-in with another spelling changes no permissions")
def spellings(company: Company) -> None:
    company.member("Paul")
    company.iam.put_group_policy(GroupName="Paul", PolicyName="home", PolicyDocument=policy(allow("home/${ldap:username}")))
    credentials = company.credentials("Paul")
    for keys in [sign_in(company.site, "paul"), *credentials]:
        equal(company.site.writable(keys, "home/Paul", "home/paul"), ["home/Paul"])


@check("people lose their rights when they leave a group, are disabled or are deleted")
def rights_end(company: Company) -> None:
    directory, site = company.directory, company.site
    person, group = company.member("gina")
    credentials = company.credentials("gina")
    for change, expected in [("delete", False), ("add", True)]:
        directory.change(group, "changetype: modify", f"{change}: member", f"member: {person}")
        company.await_access(credentials, "gina", [expected] * 3)
    directory.set_disabled(person, True)
    true("AccessDenied" in refusal(sign_in, site, "gina"), "a disabled person")
    company.await_access(credentials, "gina", [False] * 3)
    directory.set_disabled(person, False)
    company.await_access(credentials, "gina", [False, False, True])
    company.iam.put_user_policy(UserName=site.users("/ldap/")["gina"], PolicyName="own", PolicyDocument=policy(allow("private")))
    equal(site.writable(credentials[2], "private"), ["private"])
    directory.change(group, "changetype: modify", "delete: member", f"member: {person}")
    directory.change(person, "changetype: delete")
    directory.add_person("gina")
    directory.change(group, "changetype: modify", "add: member", f"member: {person}")
    equal(site.writable(sign_in(site, "gina"), "gina", "private"), ["gina"], "a new person with the old name")
    company.await_access(credentials, "private", [False] * 3)


@check("a new password ends the sessions of a person, and not the access keys")
def new_password(company: Company) -> None:
    person, _ = company.member("sven")
    credentials = company.credentials("sven")
    company.directory.renew_password(person)
    company.await_access(credentials, "sven", [False, False, True])
    equal(company.site.writable(sign_in(company.site, "sven"), "sven"), ["sven"])


@check("a person whose entry is renamed keeps the user; an administrator can disable it")
def renamed(company: Company) -> None:
    directory, site = company.directory, company.site
    person, _ = company.member("hugo")
    credentials, user = company.credentials("hugo"), site.users("/ldap/")["hugo"]
    own = allow("moved", Condition={"StringEqualsIgnoreCase": {"ldap:user": f"cn=Hugo B,{PEOPLE}"}})
    company.iam.put_user_policy(UserName=user, PolicyName="own", PolicyDocument=policy(own))
    directory.change(person, "changetype: modrdn", "newrdn: cn=Hugo B", "deleteoldrdn: 1")
    company.await_access(credentials, "moved", [True] * 3)
    site.mc("admin", "user", "disable", "site", user)
    true("has disabled" in refusal(sign_in, site, "hugo"), "a disabled user")
    site.mc("admin", "user", "enable", "site", user)
    company.await_access(credentials, "moved", [False, False, True])


@check("a renamed group allows nothing, goes on denying, and is reported")
def renamed_group(company: Company) -> None:
    directory, site = company.directory, company.site
    group = directory.add_group("interns", company.member("tina")[0])
    company.iam.create_group(GroupName="interns", Path=f"/ldap/{group}/")
    company.iam.put_group_policy(GroupName="interns", PolicyName="own", PolicyDocument=policy(allow("extra"), allow("tina/locked", "Deny")))
    credentials = company.credentials("tina")
    directory.change(group, "changetype: modrdn", "newrdn: cn=trainees", "deleteoldrdn: 1")
    try:
        company.await_access(credentials, "extra", [False] * 3)
        equal([site.writable(keys, "tina", "tina/locked") for keys in [*credentials, sign_in(site, "tina")]], [["tina"]] * 4)
        until(lambda: "the group interns has a Deny" in site.status(), "the status names the group")
    finally:
        company.iam.update_group(GroupName="interns", NewPath=f"/ldap/cn=trainees,{GROUPS}/")
    company.await_access(credentials, "extra", [True] * 3)


@check("a directory that is away, or that hides its people, deletes nobody")
def directory_away(company: Company) -> None:
    site = company.site
    company.member("ida")
    credentials, users = company.credentials("ida"), site.users("/ldap/")
    company.directory.process.kill()
    try:
        until(lambda: "the job directory failed" in site.status(), "the status shows the failure")
        true(refusal(sign_in, site, "ida").startswith("503"), "no sign-in")
        site.restart(company.settings)
        until(lambda: "the job directory failed" in site.status(), "the status shows the failure after a restart")
        equal([site.writable(keys, "ida") for keys in credentials], [["ida"]] * 3)
    finally:
        company.directory.start()
    for name, text in [("LOOKUP_BIND_PASSWORD", "wrong"), ("USER_DN_SEARCH_BASE_DN", f"ou=missing,{BASE}")]:
        site.restart({**company.settings, PREFIX + name: text})
        until(lambda: "failed with the result" in site.status(), name)
        equal([site.writable(keys, "ida") for keys in credentials], [["ida"]] * 3, name)
    site.restart({})
    equal([site.writable(keys, "ida") for keys in credentials], [[]] * 3, "without the settings, nobody is checked")
    site.restart(company.settings)
    equal([site.writable(keys, "ida") for keys in [*credentials, sign_in(site, "ida")]], [["ida"]] * 4)
    equal(site.users("/ldap/"), users)


@check("StartTLS and a second server work, and an unknown certificate is refused")
def connections(company: Company) -> None:
    site, directory = company.site, company.directory
    company.member("jan")
    # Nothing listens on the first port.
    servers = f"127.0.0.1:{free_port()},127.0.0.1:{directory.port}"
    start_tls = {**company.settings, f"{PREFIX}SERVER_ADDR": servers, f"{PREFIX}SERVER_STARTTLS": "on"}
    try:
        site.restart(start_tls)
        equal(site.writable(sign_in(site, "jan"), "jan"), ["jan"])
        site.restart({**start_tls, "HOLDALL_LDAP_CA": "", f"{PREFIX}TLS_SKIP_VERIFY": "on"})
        true(refusal(sign_in, site, "jan").startswith("503"), "an unknown certificate")
        until(lambda: "ldap.ca" in site.status(), "the status names the remedy")
    finally:
        site.restart(company.settings)


@check("a person with 200 groups signs in, and nested groups of Active Directory count")
def many_groups(company: Company) -> None:
    directory = company.directory
    person, group = company.member("kim")
    last = [directory.add_group(f"project {number}", person) for number in range(200)][-1]
    member = f"cn=project 199,{GROUPS}" if isinstance(directory, Slapd) else directory.add_group("outer", last)
    statement = allow("last", Condition={"ForAnyValue:StringEqualsIgnoreCase": {"ldap:groups": member}})
    company.iam.put_group_policy(GroupName="kim", PolicyName="last", PolicyDocument=policy(statement))
    for keys in company.credentials("kim"):
        equal(company.site.writable(keys, "kim", "last"), ["kim", "last"], group)
        true(len(keys[2] or "") < 2000, "the groups are not in the token")


@check("the primary group of Active Directory denies, and allows nothing")
def primary_group(company: Company) -> None:
    if not isinstance(company.directory, Samba):
        raise Skipped("only Active Directory has primary groups")
    company.member("uma")
    company.iam.create_group(GroupName="domain", Path=f"/ldap/cn=Domain%20Users,cn=Users,{BASE}/")
    try:
        company.site.restart({**company.settings, f"{PREFIX}GROUP_SEARCH_BASE_DN": BASE})
        company.iam.put_group_policy(GroupName="domain", PolicyName="own", PolicyDocument=policy(allow("all"), allow("uma/locked", "Deny")))
        equal(company.site.writable(sign_in(company.site, "uma"), "uma", "uma/locked", "all"), ["uma"])
        company.iam.delete_group_policy(GroupName="domain", PolicyName="own")
    finally:
        company.site.restart(company.settings)


def use_mc(site: Site, person: str, group: str) -> list[Any]:
    """Maps policies with mc and uses them. Returns all that can be seen."""
    def mc(*words: str) -> Any:
        answers = [json.loads(line) for line in site.mc.run("--json", "idp", "ldap", *words).stdout.splitlines()]
        return answers[0] if answers else {}

    def entities(*options: str) -> Any:
        return {name: value for name, value in mc("policy", "entities", "site", *options)["result"].items() if name != "timestamp"}

    in_group = {"ForAnyValue:StringEquals": {"ldap:groups": [group]}}
    site.add_policy("homes", allow("home/${ldap:username}"), allow("by-group", Condition=in_group),
                    allow("by-name", Condition={"StringEquals": {"ldap:user": [person]}}))
    site.add_policy("personal", allow("personal"), allow("home/lea/locked", "Deny"))
    folders = ("home/lea", "home/ann", "home/lea/locked", "by-group", "by-name", "personal")
    seen = [mc("policy", "attach", "site", "homes", "--group", group.upper())["status"],
            mc("policy", "attach", "site", "personal", "--user", person)["status"],
            mc("policy", "attach", "site", "homes", "--group", f"cn=missing,{GROUPS}")["status"],
            mc("policy", "attach", "site", "homes", "--user", "nobody")["status"],
            mc("policy", "attach", "site", "missing", "--user", "lea")["status"],
            entities(), entities("--user", person), entities("--group", group), entities("--policy", "homes")]
    session = sign_in(site, "lea")
    made = mc("accesskey", "create", "site", "lea")
    keys = [(made["accessKey"], made["secretKey"], None), own_key(site, "lea")]
    seen += [site.writable(one, *folders) for one in (session, *keys)]
    listed = mc("accesskey", "list", "site", person, "--svcacc-only")
    seen += [listed.get("user"), len(listed["svcaccs"])]
    seen += [mc("accesskey", "rm", "site", keys[0][0])["status"], site.writable(keys[0], *folders)]
    seen += [mc("policy", "detach", "site", "personal", "--user", person)["status"], site.writable(session, *folders)]
    seen += [mc("policy", "detach", "site", "homes", "--group", group)["status"], site.writable(session, *folders), entities()]
    return seen


@check("mc idp ldap and the condition keys give the same results as on MinIO")
def like_minio(company: Company) -> None:
    directory = company.directory
    if not isinstance(directory, Slapd):
        raise Skipped("the comparison runs with slapd")
    person = directory.add_person("lea", r"Meier\, Lea")
    group = directory.add_group("Sales Team", person)
    ours = use_mc(Holdall(company.settings), person, group)
    true(["home/lea", "by-group", "by-name", "personal"] in ours, f"the rights of the person: {ours}")
    plain = {f"{PREFIX}SERVER_ADDR": f"127.0.0.1:{directory.port}", f"{PREFIX}SERVER_INSECURE": "on"}
    theirs = use_mc(start_minio({**directory.variables(), **plain}), person, group)
    for number, (one, other) in enumerate(zip(ours, theirs, strict=True)):
        # MinIO prints a comma within a name without its backslash, which is no valid name.
        equal(repr(one).replace("\\", ""), repr(other).replace("\\", ""), f"result {number}")


def run_import(old: Site, new: Holdall, *words: str) -> subprocess.CompletedProcess[str]:
    """Runs `holdall import`."""
    addresses = {"HOLDALL_ADMIN_ADDRESS": f"127.0.0.1:{new.server.admin_port}", "HOLDALL_ENDPOINT": new.url}
    command = [holdall.binary(), "import", *words, old.url, "--access-key", holdall.ACCESS_KEY, "--secret-key-env", "HOLDALL_SECRET_KEY"]
    return subprocess.run(command, env=holdall.environment() | addresses, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True,
                          check=False)


@check("the import brings the policies and access keys of people and groups, takes them back, and fails closed")
def imported(company: Company) -> None:
    directory = company.directory
    if not isinstance(directory, Slapd):
        raise Skipped("the comparison runs with slapd")
    person = directory.add_person("mia", "Mia Müller")
    group = directory.add_group("Back Office", person)
    plain = {f"{PREFIX}SERVER_ADDR": f"127.0.0.1:{directory.port}", f"{PREFIX}SERVER_INSECURE": "on"}
    old, new = start_minio({**directory.variables(), **plain}), Holdall({})
    old.add_policy("homes", allow("home/${ldap:username}"))
    old.add_policy("personal", allow("personal"), allow("home/mia/locked", "Deny"))
    old.mc("idp", "ldap", "policy", "attach", "site", "homes", "--group", group)
    old.mc("idp", "ldap", "policy", "attach", "site", "personal", "--user", person)
    made = json.loads(old.mc("--json", "idp", "ldap", "accesskey", "create", "site", "mia"))
    key, folders = (made["accessKey"], made["secretKey"], None), ("home/mia", "home/mia/locked", "personal")

    def expect(code: int, text: str, *words: str) -> None:
        done = run_import(old, new, *words)
        equal((done.returncode, text in done.stdout), (code, True), done.stdout)

    def rights(site: Site) -> list[list[str]]:
        return [site.writable(keys, *folders) for keys in (sign_in(site, "mia"), key)]

    expect(1, "has no LDAP directory", "--yes")
    new.restart(company.settings)
    directory.process.kill()
    try:
        expect(1, "did not arrive", "--yes")
    finally:
        directory.start()
    true("AccessDenied" in refusal(sign_in, new, "mia"), "the group must not allow what the person's policy denies")
    expect(0, "Nothing is new", "--yes")
    expect(0, "identities compared", "verify", "--skip-hidden")
    equal([rights(old), rights(new)], [[["home/mia", "personal"]] * 2] * 2)
    old.mc("idp", "ldap", "policy", "detach", "site", "homes", "--group", group)
    expect(1, "removed at the source", "verify", "--skip-hidden")
    expect(0, "it has lost its policies", "--yes")
    equal([rights(old), rights(new)], [[["personal"]] * 2] * 2)
    other = own_key(old, "MIA")
    expect(1, "It was made with the login name MIA", "--yes")
    equal(new.writable(other, *folders), [], "a key under another name")


if __name__ == "__main__":
    try:
        main(f"directories/{sys.argv[1]}", Company({"slapd": Slapd, "samba": Samba}[sys.argv[1]]()))
    except unittest.SkipTest as reason:
        print(f"skipped directories/{sys.argv[1]}\n        | {reason}")
