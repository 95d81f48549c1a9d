"""A whole site on the S3 listener, with `listen.public_url`."""

import itertools
import json
import re
import subprocess
import tempfile
from urllib.parse import urlsplit

import dav
from checks import equal
from checks import true
from dav import PASSWORD
from dav import ROOT
from dav import Dav
from dav import Site
from dav import check
from writers import Folder

import server as holdall
from s3 import Client

PAGE = b"<script>document.title = localStorage.length</script>"


def publish(site: Site, **settings: str) -> str:
    """Restarts the server with a public URL and without a listener for WebDAV. Returns the URL."""
    url = f"http://127.0.0.1:{site.server.port}"
    site.server.settings.pop("HOLDALL_WEBDAV_ADDRESS", None)
    site.server.settings |= {"HOLDALL_PUBLIC_URL": url, "HOLDALL_BUCKETS": "open:download,dav", **settings}
    site.restart()
    return url


@check("the console, a sync client and S3 use one address")
def one_address(site: Site) -> None:
    url, person, visitor = publish(site), site.person(), Dav(site.server.port, "", "")
    true(visitor.send("GET", "/").headers["content-type"].startswith("text/html"), "the page")
    equal(json.loads(visitor.send("GET", "/-/api/settings").body)["webdav"]["url"], f"{url}/")
    true(json.loads(visitor.send("POST", "/index.php/login/v2").body)["login"].startswith(f"{url}/#/connect/"), "the sign-in of apps")
    folder = Folder("nextcloudcmd", person, url)
    folder.write("note", b"synced")
    folder.sync()
    equal(Client(site.server.port, *ROOT).request("GET", f"/{person.home}/note")[2], b"synced")
    equal(Dav(site.server.port, person.name, PASSWORD).send("PROPFIND", "/", headers={"depth": "0"}).status, 207, "the top, for Windows")


@check("a bucket with the name of a path of WebDAV stays reachable")
def bucket_named_dav(site: Site) -> None:
    publish(site)
    client = Client(site.server.port, *ROOT)
    equal(client.request("PUT", "/dav/key", None, b"object")[0], 200)
    equal(client.request("GET", "/dav/key")[2], b"object")


@check("uploaded pages are in a sandbox under the name of the site, and only there")
def sandbox(site: Site) -> None:
    host, person = urlsplit(publish(site)).netloc, site.person()
    Client(site.server.port, *ROOT).request("PUT", "/open/page", None, PAGE, {"content-type": "text/html"})
    person.s3("PUT", "page", PAGE, content_type="text/html")
    visitor, owner = Dav(site.server.port, "", ""), Dav(site.server.port, person.name, PASSWORD)
    for client, path, headers, is_confined in [
        (visitor, "/open/page", {}, True),
        (visitor, "/open/page", {"x-forwarded-host": "s3.test"}, True),
        (visitor, "/open/page", {"host": "upstream", "x-forwarded-host": f"{host}, inner"}, True),
        (owner, "/dav/page", {}, True),
        (visitor, "/open/page", {"host": "s3.test"}, False),
    ]:
        reply = client.send("GET", path, headers=headers)
        equal((reply.body, reply.headers.get("content-security-policy", "").startswith("sandbox;")), (PAGE, is_confined), f"{path} {headers}")
    equal(visitor.send("GET", "/status.php", headers={"host": "s3.test", "x-forwarded-host": host}).status, 404, "only Host selects the site")


@check("programs are asked for a password, and browsers are not")
def challenge(site: Site) -> None:
    publish(site)
    for headers in [{}, {"sec-fetch-site": "none"}, {"upgrade-insecure-requests": "1"}]:
        reply = Dav(site.server.port, "", "").send("GET", "/dav", headers=headers)
        equal((reply.status, "www-authenticate" in reply.headers), (401, not headers))


@check("webdav.address = off also applies to the public URL")
def without_webdav(site: Site) -> None:
    publish(site, HOLDALL_WEBDAV_ADDRESS="off")
    visitor = Dav(site.server.port, "", "")
    equal((visitor.send("GET", "/status.php").status, json.loads(visitor.send("GET", "/-/api/settings").body)["webdav"]), (404, None))


@check("only the first start prints a link, which creates one administrator")
def first_administrator(_: Site) -> None:
    port, visits = holdall.free_port(), []
    url = f"http://127.0.0.1:{port}"
    command = [holdall.binary(), "serve", "--public-url", url, "--address", f"127.0.0.1:{port}", "--admin-address", "127.0.0.1:0"]
    with tempfile.TemporaryDirectory() as home:
        for _start in range(2):
            with subprocess.Popen(command, cwd=home, env={"HOME": home, "HOLDALL_CONSOLE_ADDRESS": "off"}, text=True,
                                  stdout=subprocess.PIPE, stderr=subprocess.DEVNULL) as process:
                try:
                    banner = "".join(itertools.takewhile(lambda line: "Create a bucket" not in line, process.stdout or []))
                    true(url in banner, "the server has started")
                    visits += [visit(port, code, name) for code in re.findall(rf"{url}/#/invitation/(\S+)", banner) for name in ("ann", "bob")]
                finally:
                    process.terminate()
    equal(visits, [200, None])


def visit(port: int, code: str, name: str) -> int | None:
    """Uses an invitation. Returns the status of a call of the admin API by the new user, if there is one."""
    reply = Dav(port, "", "").send("POST", "/-/api/register", json.dumps({"code": code, "name": name, "password": PASSWORD}).encode(),
                                   headers={"content-type": "application/json"})
    if reply.status != 200:
        return None
    session = json.loads(reply.body)
    client = Client(port, session["access_key"], session["secret_key"])
    return int(client.request("GET", "/-/api/admin/v1/status", headers={"x-amz-security-token": session["session_token"]})[0])


if __name__ == "__main__":
    dav.main("public_url")
