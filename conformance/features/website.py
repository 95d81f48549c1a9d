"""Buckets as websites, requested like a browser from the website listener."""

import pathlib
import re
import shlex
from urllib.parse import urlsplit

from checks import equal
from checks import http
from checks import true
from clients import Cli
from clients import refused
from feature import EVERY
from feature import feature

SITE = {
    "IndexDocument": {"Suffix": "index.html"},
    "ErrorDocument": {"Key": "error.html"},
    "RoutingRules": [
        {"Condition": {"KeyPrefixEquals": "old/"}, "Redirect": {"ReplaceKeyPrefixWith": "new/"}},
        {"Condition": {"HttpErrorCodeReturnedEquals": "404", "KeyPrefixEquals": "lost/"},
         "Redirect": {"HostName": "found.example", "Protocol": "https", "HttpRedirectCode": "302"}},
    ],
}


def follow_guide(s3):
    """Runs the commands of docs/guides/websites.md for the bucket of the check, which exists already."""
    aws = Cli(s3.target).aws
    page = (pathlib.Path(__file__).parents[2] / "docs/guides/websites.md").read_text(encoding="utf-8")
    commands = re.findall(r"^    aws (.*(?:\n        .*)*)", page, re.MULTILINE)
    equal(len(commands), 5, "commands of the guide")
    index = aws.file("index.html", b"index.html")
    for command in commands:
        words = shlex.split(command.replace("pages", s3.name).replace("cp index.html", f"cp {index}"))
        aws(*words)


def visit(s3, path, method="GET"):
    status, headers, body = http(method, f"http://{s3.target.website}{path}", headers={"Host": f"{s3.name}.localhost"}, follow=False)
    return status, headers.get("Location"), body


@feature("the commands of the guide publish a site", clients=("boto3",), own=True)
def guide(s3):
    follow_guide(s3)
    equal(visit(s3, "/"), (200, None, b"index.html"), "the first page")
    equal(visit(s3, "/absent")[0], 404, "a missing page")
    equal(http("GET", f"{s3.target.endpoint}/{s3.name}")[0], 403, "an anonymous listing")


@feature("the configuration can be read back", clients=EVERY)
def configuration(s3):
    refused("NoSuchWebsiteConfiguration", s3.get_bucket_website)
    for site in (SITE, {"RedirectAllRequestsTo": {"HostName": "example.com", "Protocol": "https"}}):
        s3.put_bucket_website(WebsiteConfiguration=site)
        stored = s3.get_bucket_website()
        equal({name: value for name, value in stored.items() if name != "ResponseMetadata"}, site, "site")
    refused("InvalidArgument", s3.put_bucket_website, WebsiteConfiguration={"IndexDocument": {"Suffix": "a/b"}})
    s3.delete_bucket_website()
    refused("NoSuchWebsiteConfiguration", s3.get_bucket_website)


@feature("pages, folders, the error page and redirects", clients=("boto3",), own=True)
def pages(s3):
    follow_guide(s3)
    s3.put_bucket_website(WebsiteConfiguration=SITE)
    for key in ("index.html", "docs/index.html", "error.html", "new/page"):
        s3.put(key, key.encode(), ContentType="text/html")
    s3.put("moved", WebsiteRedirectLocation="/docs/")

    equal(visit(s3, "/"), (200, None, b"index.html"), "the first page")
    equal(visit(s3, "/docs/"), (200, None, b"docs/index.html"), "a folder")
    equal(visit(s3, "/docs")[:2], (302, "/docs/"), "a folder without its slash")
    equal(visit(s3, "/absent"), (404, None, b"error.html"), "the error page")
    status, location, _ = visit(s3, "/old/page")
    equal((status, urlsplit(location).path), (301, "/new/page"), "a rule for a prefix")
    equal(visit(s3, "/lost/page")[:2], (302, "https://found.example/lost/page"), "a rule for an error")
    equal(visit(s3, "/moved")[:2], (301, "/docs/"), "redirect of an object")
    equal(visit(s3, "/", "PUT")[0], 405, "writes are rejected")
    s3.delete_bucket_policy()
    equal(visit(s3, "/")[0], 403, "private again")
    s3.delete_bucket_website()
    status, _, body = visit(s3, "/")
    true(status == 404 and b"NoSuchWebsiteConfiguration" in body, f"no website: {status} {body}")
