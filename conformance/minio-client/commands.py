"""Runs the commands of commands.txt with `mc` on Holdall and on MinIO, and compares exit code, output, buckets and local files.

Each command must do the same on both, or be refused with a reason and change nothing, or have a remark that says how it differs. The
results are the table in docs/reference/mc.md. `MC_ONLY` is a regular expression that selects lines, and prints their results on standard error.
"""

import base64
import collections
import dataclasses
import datetime
import functools
import gzip
import hashlib
import json
import os
import pathlib
import re
import shlex
import shutil
import subprocess
import sys
import tarfile
import tempfile
import time
import zipfile
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from typing import Any

import pair
from checks import Skipped
from checks import check
from checks import equal
from checks import main

import server as holdall

MC = pathlib.Path(os.environ["CONFORMANCE_CLIENTS"]) / "minio-client" / "bin" / "mc"
ONLY = os.environ.get("MC_ONLY", "")

# The cases run in several checks, so that each ends within the limit for one.
PARTS = 8

# Members of the output that are about one run or one server, and not about the effect of a command.
VOLATILE = {"lastModified", "time", "speed", "duration", "elapsed", "transferred", "totalCount", "totalSize", "id", "ID", "Id", "updatedAt",
            "timestamp", "CreateDate", "UpdateDate", "etag", "until", "timeLeft", "share", "Date", "Usage", "expiration", "host", "port",
            "userAgent", "trace", "sysinfo", "eventTime", "modTime", "ModTime", "checksum", "Owner", "writeQuorum"}

# Messages that tell a user nothing.
NO_REASON = re.compile(r"JSON input|invalid character|context canceled|^\d{3} [A-Z]|^EOF|TTY|^$")

POLICY = {"Version": "2012-10-17", "Statement": [{"Effect": "Allow", "Action": ["s3:GetObject"], "Resource": ["arn:aws:s3:::any/*"]}]}
LIFECYCLE = {"Rules": [{"ID": "old", "Status": "Enabled", "Expiration": {"Days": 30}, "Filter": {"Prefix": "dir/"}}]}
MARKERS = {"Rules": [{"ID": "old", "Status": "Enabled", "NoncurrentVersionExpiration": {"NoncurrentDays": 7}}]}
CORS = "<CORSConfiguration><CORSRule><AllowedOrigin>*</AllowedOrigin><AllowedMethod>GET</AllowedMethod></CORSRule></CORSConfiguration>"


@dataclasses.dataclass
class Case:
    """A line of commands.txt."""

    line: str
    marks: set[str]
    before: list[str]
    command: str
    after: list[str]
    remark: str


@dataclasses.dataclass
class Outcome:
    """What a command has done on one server."""

    failed: bool
    reason: str
    effect: list[str]
    has_changed: bool


def read_cases() -> list[Case]:
    cases = []
    for line in pathlib.Path(__file__).with_name("commands.txt").read_text().splitlines():
        if line and not line.startswith("#"):
            text, _, remark = line.partition("  # ")
            marks, _, text = text[1:].partition("] ") if text.startswith("[") else ("", "", text)
            before, _, text = text.rpartition(" >> ")
            command, *after = text.split(" ; ")
            cases.append(Case(line, set(marks.split()), before.split(" ; ") if before else [], command, after, remark))
    return cases


def stable(value: Any) -> Any:
    if isinstance(value, dict):
        return {name: stable(member) for name, member in value.items() if name not in VOLATILE}
    return [stable(item) for item in value] if isinstance(value, list) else value


def documents(output: str) -> list[Any]:
    """Splits an output into JSON documents, which can have several lines, and lines of other text."""
    found, rest = [], output.strip()
    while rest:
        try:
            value, end = json.JSONDecoder().raw_decode(rest) if rest[0] == "{" else (rest.partition("\n")[0], len(rest.partition("\n")[0]))
        except ValueError:
            value, end = rest.partition("\n")[0], len(rest.partition("\n")[0])
        found.append(value)
        rest = rest[end:].strip()
    return found


def reason_in(output: str) -> str:
    """Returns the message of the first error that `mc` has printed."""
    for document in documents(output):
        error = document.get("error") if isinstance(document, dict) else None
        if isinstance(error, dict):
            return str(error.get("cause", {}).get("message") or error.get("message") or error.get("Message") or "")
        if error:
            return str(error)
    return output.strip()


class Run:
    """One case on one server, with a working directory of its own."""

    def __init__(self, side: pair.Side, case: Case, number: int) -> None:
        self.side, self.case, self.bucket = side, case, f"b{number:03}x"
        self.work, home = side.folder / "work", side.folder / "home"
        for folder in (self.work, home):
            shutil.rmtree(folder, ignore_errors=True)
        (home / ".mc").mkdir(parents=True)
        self.url = f"https://127.0.0.1:{side.port}"
        alias = {"url": self.url, "accessKey": holdall.ACCESS_KEY, "secretKey": holdall.SECRET_KEY, "api": "s3v4", "path": "auto"}
        # With this file, mc does not add its aliases for public servers.
        (home / ".mc" / "config.json").write_text(json.dumps({"version": "10", "aliases": {"s3": alias}}))
        (home / ".mc" / "share").mkdir()
        for name in ("uploads", "downloads"):
            (home / ".mc" / "share" / f"{name}.json").write_text('{"version": "1", "shares": {}}')
        self.environment = {"PATH": os.environ["PATH"], "HOME": str(home), "MC_UPDATE": "off", "SSL_CERT_FILE": str(side.certificate)}
        self.words = {
            "$B": f"s3/{self.bucket}", "$NAME": self.bucket, "$URL": self.url, "$PORT": str(side.port), "$HOOK": pair.WEBHOOK,
            "$KEYS": f"{holdall.ACCESS_KEY} {holdall.SECRET_KEY}", "$SSEC": base64.b64encode(pair.CUSTOMER_KEY).decode().rstrip("="),
            "$REMOTE": f"https://{holdall.ACCESS_KEY}:{holdall.SECRET_KEY}@127.0.0.1:{side.port}/{self.bucket}-2",
        }
        # MinIO allows one target for each host name.
        self.words["$THIRD"] = self.words["$REMOTE"].replace("127.0.0.1", "localhost")[:-1] + "3"
        self.words["$SOON"] = str(datetime.datetime.now(datetime.UTC).date() + datetime.timedelta(days=30))
        if "$FREE" in case.line:
            self.words["$FREE"] = str(holdall.free_port())
        self.write_files(alias)

    def write_files(self, alias: dict[str, str]) -> None:
        public = {**POLICY, "Statement": [{"Effect": "Allow", "Principal": {"AWS": ["*"]}, "Action": ["s3:GetObject"],
                                           "Resource": [f"arn:aws:s3:::{self.bucket}/*"]}]}
        texts = {"f.txt": "local\n", "tree/x.txt": "x\n", "tree/in/y.log": "y\n", "tree/a.txt": "other\n", "policy.json": json.dumps(POLICY),
                 "public.json": json.dumps(public), "lifecycle.json": json.dumps(LIFECYCLE), "cors.xml": CORS,
                 "keys.list": f"s3/{self.bucket}/a.txt\n", "alias.json": json.dumps(alias), "job.yaml": "expire:\n  apiVersion: v1\n"}
        for name, text in texts.items():
            (self.work / name).parent.mkdir(parents=True, exist_ok=True)
            (self.work / name).write_text(text)
        (self.work / "b.csv.gz").write_bytes(gzip.compress(pair.OBJECTS["dir/b.csv"], mtime=0))
        with zipfile.ZipFile(self.work / "z.zip", "w") as archive:
            archive.writestr(zipfile.ZipInfo("inner.txt"), "inside\n")
        (self.work / "copy").mkdir()
        (self.work / "markers.json").write_text(json.dumps(MARKERS))
        with tarfile.open(self.work / "t.tar", "w") as tar:
            tar.addfile(tarfile.TarInfo("inner.txt"))
        if "large" in self.case.line:
            (self.work / "large").write_bytes(b"0123456789abcdef" * (11 << 16))
        self.files = self.local_files()

    def local_files(self) -> set[str]:
        files = (path for path in self.work.rglob("*") if path.is_file())
        return {f"file {path.relative_to(self.work)} {hashlib.md5(path.read_bytes()).hexdigest()}" for path in files}

    def start(self, command: str) -> subprocess.Popen[bytes]:
        for word, text in self.words.items():
            command = command.replace(word, text)
        command, _, source = command.partition(" < ")
        with open(self.work / source if source else os.devnull, "rb") as given, open(self.side.folder / "output", "wb") as output:
            return subprocess.Popen([MC, "--no-color" if "text" in self.case.marks else "--json", *shlex.split(command)], cwd=self.work, env=self.environment, stdin=given,
                                    stdout=output, stderr=output, start_new_session=True)

    def output(self) -> str:
        return (self.side.folder / "output").read_text(errors="replace")

    def mc(self, command: str) -> tuple[bool, str]:
        """Runs a command to its end. Returns whether it has failed, and its output."""
        process = self.start(command)
        try:
            return process.wait(60) != 0, self.output()
        except subprocess.TimeoutExpired:
            process.kill()
            process.wait()
            return False, self.output() + "\nthe command does not end"

    def act(self) -> None:
        """Sends the requests that a command which follows the server must notice."""
        path = f"/{self.bucket}"
        self.side.must("PUT", f"{path}/dir/new.txt", body=b"n" * 5000, headers={"x-amz-meta-color": "green"})
        for key, query in (("/dir/new.txt", ""), ("/missing", ""), ("", "list-type=2&prefix=dir")):
            self.side.send("GET", path + key, query)

    def follow(self, command: str) -> tuple[bool, str]:
        """Runs a command without an end, and returns what it prints for one round of requests."""
        process = self.start(command)

        def wait(start: int, step: Callable[[], None]) -> int:
            """Repeats a step until the output after `start` names a request. Returns its length once it has stopped growing."""
            end, length = time.monotonic() + 60, -1
            while process.poll() is None and not re.search("new.txt|missing|prefix=", self.output()[start:]):
                if time.monotonic() > end:
                    raise AssertionError(f"{self.side.name}: the command notices nothing")
                time.sleep(0.5)
                step()
            while process.poll() is None and length != (length := len(self.output())):
                time.sleep(2)
            return length

        try:
            # Nothing says when the command is ready, so the first rounds only find that out.
            start = wait(0, self.act)
            self.side.must("DELETE", f"/{self.bucket}/a.txt")
            self.act()
            wait(start, lambda: None)
            return bool(process.poll()), self.output()[0 if process.poll() else start:]
        finally:
            process.kill()
            process.wait()

    def lines(self, output: str) -> list[str]:
        """Returns an output without what differs between two runs."""
        found = documents(output)
        if self.case.command.startswith("admin trace"):
            found = [traced(entry) for entry in found if isinstance(entry, dict) and self.bucket in entry.get("path", "")]
        return sorted(self.neutral(json.dumps(pair.canonical(stable(document)))) for document in found)

    def neutral(self, text: str) -> str:
        text = text.replace(str(self.side.folder), "FOLDER").replace(f":{self.side.port}", ":PORT")
        text = re.sub(r"(?i)(version_?id\W+|\()(?!null)[0-9a-z._-]{24,}", r"\1VERSION", text)
        text = re.sub(r"(arn:minio:replication:[^:]*:)[-0-9a-f]+:b", r"\1ID:b", text)
        text = re.sub(r"(?i)(atime|mtime)([\"=: ]+)[^/,'\"]+", r"\1\2TIME", text)
        return re.sub(r"\d{4}-\d\d-\d\d[T ][\d:.]+(Z| ?[+-][\d:]+| UTC)?", "TIME", text)

    def prepare(self) -> None:
        kind = next((kind for kind in ("versioned", "locked", "bare", "spare", "none") if kind in self.case.marks), "plain")
        if kind != "none":
            self.words["$V"] = self.side.create(self.bucket, kind)
        if "$REMOTE" in self.case.line:
            self.side.create(f"{self.bucket}-2", "spare")
        if "upload" in self.case.marks:
            self.side.must("POST", f"/{self.bucket}/open", "uploads")
        for command in self.case.before:
            has_failed, output = self.mc(command.partition(" > ")[0])
            if has_failed:
                raise AssertionError(f"{self.side.name}: mc {command}\n{output}")
            if " > " in command:
                (self.work / command.partition(" > ")[2]).write_text(json.dumps(documents(output)[0]["config"]))
                self.files = self.local_files()

    def state(self) -> list[str]:
        # A copy can be on its way, and the target has a key for probes.
        lines = [line for line in self.side.state() if "$REMOTE" not in self.case.line or not line.startswith(f"/{self.bucket}-2/")]
        return [self.neutral(line) for line in lines]

    def outcome(self) -> Outcome:
        try:
            self.prepare()
            before = self.state() if self.side.name == "ours" else []
            is_followed = "follow" in self.case.marks
            has_failed, output = (self.follow if is_followed else self.mc)(self.case.command)
            has_failed |= any(isinstance(document, dict) and document.get("status") == "error" for document in documents(output))
            printed = [] if has_failed or "silent" in self.case.marks else self.lines(output)
            state = self.state()
            effect = [*(sorted(set(printed)) if is_followed else printed), *state, *sorted(self.files ^ self.local_files())]
            for command in self.case.after:
                failed_after, shown = self.mc(command)
                effect += [f"{command}: {line}" for line in (["fails"] if failed_after else self.lines(shown))]
            reason = self.neutral(reason_in(output)).replace(self.bucket, "BUCKET") if has_failed else ""
            return Outcome(has_failed, reason, effect, before != state and not is_followed)
        finally:
            self.side.clear()


def traced(entry: dict[str, Any]) -> list[str]:
    """Returns the operation, path and status of an entry of the trace, in its short or its verbose form."""
    return [f"{entry.get('api')} {entry['path']} {entry.get('statusCode') or entry.get('response', {}).get('statusCode')}"]


def verdict(case: Case, ours: Outcome, theirs: Outcome | None) -> str:
    """Returns the result for the table, or raises an error for a difference that has no remark."""
    if theirs and (ours.failed, ours.effect) == (theirs.failed, theirs.effect) and (not ours.failed or "fails" in case.marks):
        return "as on MinIO"
    if ours.failed and not ours.has_changed and not NO_REASON.search(ours.reason) and (not theirs or not theirs.failed):
        reason = re.sub("^Holdall does not have this command of MinIO: ", "", ours.reason).rstrip(".")
        return f"refused: {reason}"
    if case.remark:
        return case.remark
    lines = [f"Holdall: failed={ours.failed} changed={ours.has_changed} {ours.reason}"]
    if theirs:
        own, other = collections.Counter(ours.effect), collections.Counter(theirs.effect)
        lines += [f"MinIO: failed={theirs.failed} {theirs.reason}", *(f"only Holdall: {line}" for line in list(own - other)[:3]),
                  *(f"only MinIO: {line}" for line in list(other - own)[:3])]
    raise AssertionError("\n  ".join(line[:700] for line in [case.line, *lines]))


class Comparison:
    """The cases, the commands that `mc --help` lists, and the results."""

    def __init__(self) -> None:
        self.cases = read_cases()
        self.options: dict[str, set[str]] = {}
        self.sides: tuple[pair.Side, pair.Side] | None = None
        self.results: list[tuple[Case, str]] = []

    def read_help(self, home: str, words: list[str]) -> None:
        text = subprocess.run([MC, *words, "--help"], env={"HOME": home, "MC_UPDATE": "off", "PATH": os.environ["PATH"]},
                              capture_output=True, text=True, check=False).stdout
        flags = "".join(re.findall(r"(?ms)^[A-Z ]*FLAGS:\n(.*?)(?=^\S|\Z)", text))
        options = set(re.findall(r"(?m)^  (--?\w[-\w]*)", flags)) - self.options.get("", set())
        commands = re.search(r"(?ms)^COMMANDS:\n(.*?)\n\s*\n", text)
        if not commands or not words:
            self.options[" ".join(words)] = options
        for line in commands[1].splitlines() if commands else ():
            if (name := line.split()[0].rstrip(",")) != "help":
                self.read_help(home, [*words, name])

    def named(self, case: Case) -> tuple[str, list[str]]:
        """Returns the command of a case, and its options. The command is empty for the options of all commands."""
        words = shlex.split(case.command)
        names = (" ".join(words[:count]) for count in range(4, 0, -1))
        name = "" if "global" in case.marks else next((name for name in names if name in self.options), words[0])
        return name, [word.partition("=")[0] for word in words if re.match("--?[a-z]", word)]


def coverage(comparison: Comparison) -> None:
    if not MC.exists() or ONLY:
        raise Skipped("MC_ONLY is set" if ONLY else "mc is not installed")
    with tempfile.TemporaryDirectory() as home:
        comparison.read_help(home, [])
    known = {(name, option) for name, options in map(comparison.named, comparison.cases) for option in ["", *options]}
    listed = {(name, option) for name, options in comparison.options.items() for option in ["", *options]}
    equal(sorted(f"mc {name} {option}".strip() for name, option in listed - known), [], "without a case in commands.txt")


def effects(comparison: Comparison, part: int) -> None:
    if not MC.exists():
        raise Skipped("mc is not installed")
    ours, theirs = comparison.sides = comparison.sides or pair.start()
    problems = []
    with ThreadPoolExecutor(2) as threads:
        for number, case in enumerate(comparison.cases):
            if number * PARTS // len(comparison.cases) != part or not re.search(ONLY, case.line):
                continue
            if "skip" in case.marks:
                comparison.results.append((case, f"not run: {case.remark}"))
                continue
            runs = [threads.submit(Run(side, case, number).outcome) for side in ([ours] if "alone" in case.marks else [ours, theirs])]
            if errors := [error for run in runs if (error := run.exception())]:
                problems.append(f"{case.line}\n  {errors[0]!r}")
                continue
            try:
                comparison.results.append((case, verdict(case, runs[0].result(), runs[1].result() if runs[1:] else None)))
                if ONLY:
                    print(f"{case.command}: {comparison.results[-1][1]}", file=sys.stderr)
            except AssertionError as problem:
                problems.append(str(problem))
    if problems:
        raise AssertionError("\n" + "\n".join(problems))


def table(comparison: Comparison) -> None:
    if not comparison.options or not comparison.results:
        raise Skipped("not all cases have run")
    equal(len(comparison.results), len(comparison.cases), "cases with a result")
    forms: dict[tuple[str, str], set[str]] = {}
    fine = {(name, option) for case, result in comparison.results if result == "as on MinIO"
            for name, options in [comparison.named(case)] for option in options}
    for case, result in comparison.results:
        name, options = comparison.named(case)
        # A row for a difference names only the options that cause it.
        own = [option for option in options if result == "as on MinIO" or (name, option) not in fine]
        label = [mark.partition("=")[2].replace("_", " ") for mark in case.marks if mark.startswith("as=")]
        forms.setdefault((name, result), set()).update(label or own)
    rows = ["| command | options | result |", "|---|---|---|"]
    for (name, result), options_of_row in sorted(forms.items()):
        shown = " ".join(f"`{option}`" for option in sorted(options_of_row))
        rows.append(f"| {f'`mc {name}`' if name else 'all commands'} | {shown} | {result.replace('|', '/')} |")
    pair.compare_with_document("mc", rows)


check("every command and option of mc --help has a case")(coverage)
for each in range(PARTS):
    check(f"commands do the same as on MinIO, or are refused with a reason: part {each + 1}")(functools.partial(effects, part=each))
check("docs/reference/mc.md has the table of the results")(table)
main("minio-client/commands", Comparison())
