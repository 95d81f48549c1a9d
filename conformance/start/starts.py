"""Starts Holdall and a real MinIO with the same commands, variables and certificates, and compares what their clients get.

It also runs the scripts of the container image, without a container. Each check has servers of its own.
"""

import contextlib
import json
import os
import pathlib
import socket
import ssl
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable
from collections.abc import Iterator
from http.client import HTTPConnection
from typing import Any

CONFORMANCE = pathlib.Path(__file__).resolve().parents[1]
sys.path[:0] = [str(CONFORMANCE), str(CONFORMANCE / "drills")]

from boto3.session import Session
from botocore.config import Config
from botocore.exceptions import ClientError
from checks import Skipped
from checks import check
from checks import equal
from checks import http
from checks import main
from checks import true

from server import free_port

CLIENTS = pathlib.Path(os.environ["CONFORMANCE_CLIENTS"])
MINIO, MC = CLIENTS / "minio" / "bin" / "minio", CLIENTS / "minio-client" / "bin" / "mc"
HOLDALL = pathlib.Path(os.environ["HOLDALL_BIN"]).resolve()
DOCKER = CONFORMANCE.parent / "docker"
USER, PASSWORD = "operator", "operator-secret"
ROOT = {"MINIO_ROOT_USER": USER, "MINIO_ROOT_PASSWORD": PASSWORD}
ORIGIN = "https://app.example.com"

# Seconds for the start of a server on a busy machine.
START_LIMIT = 120

Check = Callable[[pathlib.Path], None]


def scenario(title: str) -> Callable[[Check], None]:
    """Registers a check that gets an empty folder."""

    def register(function: Check) -> None:
        def run(_: None) -> None:
            with tempfile.TemporaryDirectory(prefix="conformance-start-") as folder:
                function(pathlib.Path(folder))

        check(title)(run)

    return register


def both() -> list[pathlib.Path]:
    if not MINIO.exists() or not MC.exists():
        raise Skipped("MinIO or mc is not installed")
    return [MINIO, HOLDALL]


def connects(host: str, port: int) -> bool:
    try:
        socket.create_connection((host, port), 5).close()
    except OSError:
        return False
    return True


class Started:
    """A server with `home` as its home and working directory. The command can contain {port}, {console} and {data}."""

    def __init__(self, program: pathlib.Path, home: pathlib.Path, command: str, variables: dict[str, str]) -> None:
        self.port, self.console, self.admin = free_port(), free_port(), free_port()
        self.url, self.log = f"http://127.0.0.1:{self.port}", home / f"{self.port}.log"
        places = {"port": self.port, "console": self.console, "data": home / f"data-{self.port}"}
        self.environment = {
            "PATH": os.environ["PATH"], "HOME": str(home), "STATE_DIRECTORY": str(home / "state"), "MINIO_UPDATE": "off",
            "HOLDALL_ADMIN_ADDRESS": f"127.0.0.1:{self.admin}", **{name: text.format(**places) for name, text in variables.items()},
        }
        with self.log.open("w") as log:
            arguments = [str(program), *command.format(**places).split()]
            self.process = subprocess.Popen(arguments, env=self.environment, cwd=home, stdout=log, stderr=log, stdin=subprocess.DEVNULL)

    def is_ready(self) -> bool:
        """Waits until the server is ready or has ended."""
        deadline = time.monotonic() + START_LIMIT
        while self.process.poll() is None:
            if any(word in self.log.read_text() for word in ("Docs: ", "Create a bucket")):
                return True
            true(time.monotonic() < deadline, f"the server does not start: {self.log.read_text()}")
            time.sleep(0.05)
        return False

    def s3(self, user: str = USER, password: str = PASSWORD, url: str = "", signature: str | None = "s3v4") -> Any:
        config = Config(signature_version=signature)
        return Session(user, password, region_name="us-east-1").client("s3", endpoint_url=url or self.url, config=config)

    def send(self, method: str, target: str, headers: dict[str, str]) -> tuple[int, Any]:
        with contextlib.closing(HTTPConnection("127.0.0.1", self.port, timeout=60)) as connection:
            connection.request(method, target, headers=headers)
            reply = connection.getresponse()
            return reply.status, reply.headers

    def stop(self) -> None:
        self.process.kill()
        self.process.wait()


LOCAL = "server {data} --address 127.0.0.1:{port} --console-address 127.0.0.1:{console}"


@contextlib.contextmanager
def running(program: pathlib.Path, home: pathlib.Path, variables: dict[str, str], command: str = LOCAL) -> Iterator[Started]:
    print(program.name, command, variables)
    server = Started(program, home, command, variables)
    try:
        true(server.is_ready(), f"the server has ended: {server.log.read_text()}")
        yield server
    finally:
        server.stop()


def shell(folder: pathlib.Path, script: str) -> None:
    folder.mkdir(parents=True, exist_ok=True)
    subprocess.run(["sh", "-ec", script], cwd=folder, check=True, capture_output=True)


def self_signed(name: str = "localhost") -> str:
    return f"openssl req -x509 -key private.key -out public.crt -subj /CN={name} -addext subjectAltName=DNS:{name}"


def curve(name: str) -> str:
    return f"openssl ecparam -genkey -name {name} -noout"


def served_certificate(port: int, name: str) -> str:
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
    with context.wrap_socket(socket.create_connection(("127.0.0.1", port), 30), server_hostname=name) as connection:
        return ssl.DER_cert_to_PEM_cert(connection.getpeercert(binary_form=True) or b"")


@scenario("a port alone means IPv4 and IPv6, for S3 and the console")
def ports(home: pathlib.Path) -> None:
    reached = []
    for program in both():
        with running(program, home, ROOT, "--anonymous server {data} --address :{port} --console-address :{console}") as server:
            while not connects("127.0.0.1", server.console) and server.process.poll() is None:
                time.sleep(0.05)
            reached.append([connects(host, port) for host in ("127.0.0.1", "::1") for port in (server.port, server.console)])
    equal(reached[1], reached[0])


@scenario("the same variables choose the same root user")
def root_users(home: pathlib.Path) -> None:
    shell(home, "echo of-file > user; echo file-secret > password; printf 'export MINIO_ROOT_USER=of-env\\nMINIO_ROOT_PASSWORD=\"more secret\"' > more")
    files = {"MINIO_ROOT_USER_FILE": "user", "MINIO_ROOT_PASSWORD_FILE": "password"}
    image = {"MINIO_ROOT_USER_FILE": "access_key", "MINIO_ROOT_PASSWORD_FILE": "secret_key", "MINIO_CONFIG_ENV_FILE": "config.env"}
    odd = ("ann lee+1@example.com", "Paßwort, mit 'allem' $ " + "x" * 200)
    for variables, user in [
        ({**image, "MINIO_ACCESS_KEY": USER, "MINIO_SECRET_KEY": PASSWORD + "\n"}, (USER, PASSWORD)),
        ({**ROOT, **files}, ("of-file", "file-secret")),
        ({**ROOT, **files, "MINIO_CONFIG_ENV_FILE": "more"}, ("of-env", "more secret")),
        (dict(zip(ROOT, odd, strict=True)), odd),
    ]:
        for program in both():
            with running(program, home, variables) as server:
                server.s3(*user).create_bucket(Bucket="media")
                if user[0] != USER:
                    try:
                        server.s3().list_buckets()
                        raise AssertionError("the overridden user can sign in")
                    except ClientError as error:
                        equal(error.response["Error"]["Code"], "InvalidAccessKeyId")
                if program == HOLDALL:
                    subprocess.run([HOLDALL, "bucket", "list"], env=server.environment, cwd=home, check=True, capture_output=True)


def cors_answers(server: Started) -> list[bool]:
    """Returns for some origins and requests whether a browser would let the page go on."""
    answers = []
    for origin in (ORIGIN, "https://example.org"):
        preflight = {"Origin": origin, "Access-Control-Request-Method": "PUT", "Access-Control-Request-Headers": "content-type,x-own"}
        for target in ("/media/a", "/missing/a", "/"):
            status, headers = server.send("OPTIONS", target, preflight)
            is_allowed = headers["access-control-allow-origin"] in (origin, "*")
            answers.append(status < 300 and is_allowed and "x-own" in headers["access-control-allow-headers"])
            _, headers = server.send("GET", target, {"Origin": origin})
            is_allowed = headers["access-control-allow-origin"] in (origin, "*")
            answers.append(is_allowed and "etag" in headers["access-control-expose-headers"].lower())
    return answers


@scenario("the same origins may send requests, unless a bucket has rules")
def cors(home: pathlib.Path) -> None:
    for variables in (ROOT, {**ROOT, "MINIO_API_CORS_ALLOW_ORIGIN": "http://localhost:3000,https://*.example.com"}):
        answers = []
        for program in both():
            with running(program, home, variables) as server:
                server.s3().create_bucket(Bucket="media")
                answers.append(cors_answers(server))
                if program == HOLDALL:
                    rule = {"AllowedOrigins": ["https://other.example"], "AllowedMethods": ["GET"]}
                    server.s3().put_bucket_cors(Bucket="media", CORSConfiguration={"CORSRules": [rule]})
                    equal(cors_answers(server)[:4], [False, False, True, True], "with rules of the bucket")
        equal(answers[1], answers[0])


@scenario("serve keeps plain HTTP and its refusals beside the files of MinIO")
def serve_is_unchanged(home: pathlib.Path) -> None:
    shell(home / ".minio/certs", f"{curve('prime256v1')} > private.key; {self_signed()}")
    with running(HOLDALL, home, ROOT, LOCAL.replace("server", "serve")) as server:
        server.s3().create_bucket(Bucket="media")
        true(not any(cors_answers(server)), "no origin is allowed")
        true("public.crt" in server.log.read_text(), "the log names the certificate")


@scenario("a port alone takes over the IPv4 listener that systemd has kept from an older release")
def kept_listener(home: pathlib.Path) -> None:
    port = free_port()
    with socket.create_server(("0.0.0.0", port)) as kept:
        variables = {
            "HOME": str(home), "MINIO_ADDRESS": f":{port}", "MINIO_BROWSER": "off", "HOLDALL_ADMIN_ADDRESS": "127.0.0.1:0",
            "LISTEN_FDS": "1", "LISTEN_FDS_FIRST_FD": str(kept.fileno()), **ROOT,
        }
        with subprocess.Popen([HOLDALL, "serve"], env=variables, cwd=home, pass_fds=[kept.fileno()], stdout=subprocess.DEVNULL) as server:
            try:
                equal(http("GET", f"http://127.0.0.1:{port}/minio/health/live")[0], 200)
            finally:
                server.kill()


def grants(policy: str) -> set[tuple[str, str]]:
    return {(action, item["Resource"][0]) for item in json.loads(policy)["Statement"] for action in item["Action"]}


@scenario("the status names the buckets, sign-ins and targets that a start has left out")
def left_out(home: pathlib.Path) -> None:
    wrong = {"MINIO_DEFAULT_BUCKETS": "Not_Valid", "MINIO_IDENTITY_OPENID_CONFIG_URL": "https://id.invalid", "MINIO_NOTIFY_MYSQL_ENABLE": "on"}
    with running(HOLDALL, home, {**ROOT, **wrong}) as server:
        said = subprocess.run([HOLDALL, "status"], env=server.environment, cwd=home, capture_output=True, text=True, check=False)
        equal(said.returncode, 1, said.stdout + said.stderr)
        true(all(name in said.stdout for name in ("Not_Valid", "MINIO_IDENTITY_OPENID_", "MINIO_NOTIFY_MYSQL_ENABLE")), said.stdout)


@scenario("default buckets get the policies of mc anonymous set, once")
def default_buckets(home: pathlib.Path) -> None:
    kinds = ["download", "upload", "public"]
    variables = {**ROOT, "MINIO_DEFAULT_BUCKETS": "plain;Not_Valid, " + ",".join(f"{kind}:{kind}" for kind in kinds)}
    command = LOCAL.replace("server {data}", "serve data")
    with running(both()[0], home, ROOT) as minio, running(HOLDALL, home, variables, command) as server:
        equal([bucket["Name"] for bucket in server.s3().list_buckets()["Buckets"]], sorted([*kinds, "plain"]))
        true("Not_Valid" in server.log.read_text(), "the log names the bucket that was not created")
        for kind in kinds:
            minio.s3().create_bucket(Bucket=kind)
            alias = {"HOME": str(home), "PATH": os.environ["PATH"], "MC_HOST_old": minio.url.replace("//", f"//{USER}:{PASSWORD}@")}
            subprocess.run([MC, "anonymous", "set", kind, f"old/{kind}"], env=alias, check=True, capture_output=True)
            equal(*(grants(side.s3().get_bucket_policy(Bucket=kind)["Policy"]) for side in (server, minio)))
        equal([http("GET", f"{server.url}/{name}")[0] for name in ("plain", "download", "upload")], [403, 200, 403])
        server.s3().delete_bucket_policy(Bucket="download")
        server.s3().delete_bucket(Bucket="public")
    with running(HOLDALL, home, variables, command) as server:
        equal([http("GET", f"{server.url}/{name}")[0] for name in ("download", "public")], [403, 200], "after a restart")
    with running(HOLDALL, home, {**variables, "HOLDALL_BLOCK_PUBLIC_ACCESS": "true"}) as server:
        equal(http("GET", f"{server.url}/public")[0], 403, "with the block")


@scenario("the directory of certificates has one for each name")
def certificate_directory(home: pathlib.Path) -> None:
    folders = {"localhost": home / ".minio/certs", "b.example": home / ".minio/certs/b"}
    for name, folder in folders.items():
        shell(folder, f"{curve('prime256v1')} > private.key; {self_signed(name)}")
    for program in both():
        with running(program, home, ROOT) as server:
            for name, folder in folders.items():
                equal(served_certificate(server.port, name), (folder / "public.crt").read_text(), name)


@scenario("a certificate works, or the message names the kind of its key")
def certificate_kinds(home: pathlib.Path) -> None:
    rsa = "openssl genrsa -out private.key"
    request = "openssl req -new -key private.key -subj /CN=localhost -out a.csr"
    version_1 = "openssl req -x509v1 -config /dev/null -in a.csr -key private.key -out public.crt"
    kinds = [
        (f"{rsa} 2048; {request}; {version_1} || openssl x509 -req -in a.csr -key private.key -out public.crt", ""),
        (f"{rsa} 2048; {self_signed()} -set_serial 0x{'7f' * 24}", ""),
        (f"{curve('prime256v1')} | openssl ec -no_public -out private.key; {self_signed()}", ""),
        (f"{curve('secp384r1')} | openssl ec -no_public | openssl pkcs8 -topk8 -nocrypt -out private.key; {self_signed()}", ""),
        (f"openssl genpkey -algorithm ed25519 -out private.key; {self_signed()}", ""),
        (f"{curve('secp521r1')} > private.key; {self_signed()}", "P-521"),
        (f"{rsa} 1024; {self_signed()}", "RSA of 1024 bits"),
        (f"{rsa} -traditional -3 2048; {self_signed()}", "exponent"),
        (f"{curve('prime256v1')} > private.key; {self_signed()}; {curve('prime256v1')} | openssl ec -no_public -out private.key", "does not belong"),
    ]
    for number, (script, cause) in enumerate(kinds):
        folder = home / str(number)
        shell(folder, script)
        server = Started(HOLDALL, home, f"{LOCAL} --certs-dir {folder}", ROOT)
        try:
            equal(server.is_ready(), not cause, f"{script}: {server.log.read_text()}")
            if cause:
                true(cause in server.log.read_text(), server.log.read_text())
            else:
                equal(served_certificate(server.port, "localhost"), (folder / "public.crt").read_text(), script)
        finally:
            server.stop()


def curl(*arguments: str) -> str:
    command = ["curl", "--silent", "--noproxy", "*", "--output", os.devnull, "--write-out", "%{http_code}", *arguments]
    return subprocess.run(command, capture_output=True, text=True, check=False).stdout


@scenario("curl and the forms of boto3 work with their defaults")
def default_signatures(home: pathlib.Path) -> None:
    (home / "file").write_text("content")
    for program in both():
        with running(program, home, ROOT, LOCAL if program == MINIO else LOCAL.replace("server", "serve")) as server:
            signed = ("--aws-sigv4", "aws:amz:us-east-1:s3", "--user")
            equal(curl(*signed, f"{USER}:{PASSWORD}", "-X", "PUT", f"{server.url}/media"), "200")
            for password, status in ((PASSWORD, "200"), ("wrong", "403")):
                equal(curl(*signed, f"{USER}:{password}", "-T", str(home / "file"), f"{server.url}/media/by-curl"), status)
            form = server.s3(signature=None).generate_presigned_post("media", "by-form")
            fields = [f"{name}={value}" for name, value in form["fields"].items()]
            equal(curl(*(word for field in fields for word in ("--form-string", field)), "-F", f"file=@{home}/file", form["url"]), "204")
            for key in ("by-curl", "by-form"):
                equal(server.s3().get_object(Bucket="media", Key=key)["Body"].read(), b"content")


@scenario("a bucket policy reads the Referer of a form from its header")
def referer_of_forms(home: pathlib.Path) -> None:
    for program in both():
        with running(program, home, ROOT) as server:
            server.s3().create_bucket(Bucket="media")
            statement = {"Effect": "Allow", "Principal": "*", "Action": "s3:PutObject", "Resource": "arn:aws:s3:::media/*"}
            statement_with_condition = {**statement, "Condition": {"StringEquals": {"aws:Referer": ORIGIN}}}
            policy = {"Version": "2012-10-17", "Statement": [statement_with_condition]}
            server.s3().put_bucket_policy(Bucket="media", Policy=json.dumps(policy))
            form = ("-F", "key=a", "-F", f"file=@{__file__}", f"{server.url}/media")
            true(curl("--form-string", f"referer={ORIGIN}", *form).startswith("4"), "a field is no header")
            if program == HOLDALL:
                equal(curl("--referer", ORIGIN, *form), "204")


@scenario("links work with other spellings of the host, and below a prefix")
def hosts_and_prefixes(home: pathlib.Path) -> None:
    with running(HOLDALL, home, ROOT) as server:
        for bucket in ("media", "other"):
            server.s3().create_bucket(Bucket=bucket)
            server.s3().put_object(Bucket=bucket, Key="a", Body=b"x")
        for endpoint, bucket, prefix, status in [
            ("http://nas.:9000", "media", "", 200),
            ("http://nas", "media", "", 200),
            ("http://nas:9000/s3", "media", "/s3", 200),
            ("http://nas:9001", "media", "", 403),
            ("http://nas:9000/media", "other", "/media", 403),
        ]:
            link = server.s3(url=endpoint).generate_presigned_url("get_object", {"Bucket": bucket, "Key": "a"})
            headers = {"Host": "NAS:9000", "X-Forwarded-Prefix": prefix}
            equal(server.send("GET", link.removeprefix(endpoint), headers)[0], status, endpoint)


def image(home: pathlib.Path) -> dict[str, str]:
    """Returns the environment of the image, with its commands in a folder."""
    (home / "bin").mkdir()
    for name, target in {"holdall": HOLDALL, "holdall-health": DOCKER / "health.sh", "mc": DOCKER / "mc.sh"}.items():
        (home / "bin" / name).symlink_to(target)
    return {**ROOT, "PATH": f"{home}/bin:{os.environ['PATH']}", "HOLDALL_ADDRESS_FILE": str(home / "addresses")}


@scenario("the entry point overrides no setting")
def entry_point(home: pathlib.Path) -> None:
    (home / "a.toml").write_text('[console]\naddress = "off"\n[listen]\nadmin_address = "127.0.0.1:9001"\n[storage]\nstate_directory = "/own"')
    command = [str(DOCKER / "entrypoint.sh"), "config", "show", "--json", "--config", str(home / "a.toml")]
    shown = subprocess.run(command, env=image(home), capture_output=True, check=True).stdout
    values = {item["setting"]: item["value"] for item in json.loads(shown)}
    keys = ("listen.address", "listen.admin_address", "console.address", "storage.state_directory")
    equal([values[key] for key in keys], ["[::]:9000", "127.0.0.1:9001", "off", "/own"])


@scenario("a command in the container finds the credentials that the server has generated")
def generated_credentials(home: pathlib.Path) -> None:
    environment = {name: value for name, value in image(home).items() if name not in ROOT}
    command = "serve {data} --address 127.0.0.1:{port} --admin-address 127.0.0.1:{console} --console-address off"
    with running(DOCKER / "entrypoint.sh", home, environment, command):
        done = subprocess.run(["holdall", "user", "list"], cwd=home, env=environment, capture_output=True, timeout=START_LIMIT, check=False)
        equal(done.returncode, 0, done.stderr.decode())


@scenario("the entry point starts the commands of both images, and health checks find the server")
def health_checks(home: pathlib.Path) -> None:
    if pathlib.Path("/data/holdall-volume.json").exists():
        raise Skipped("the entry point would use the data in /data")
    environment = image(home)
    shell(home / "certs", f"{curve('prime256v1')} > private.key; {self_signed()}")
    addresses = {"MINIO_API_PORT_NUMBER": "{port}", "MINIO_CONSOLE_PORT_NUMBER": "{console}"}

    def succeeds(line: str) -> bool:
        return subprocess.run(["sh", "-c", line], env=environment, capture_output=True, timeout=START_LIMIT, check=False).returncode == 0

    for command, variables in [
        (f"minio {LOCAL} --certs-dir certs", {}),
        ("", {**addresses, "MINIO_DATA_DIR": "{data}"}),
        ("", {**addresses, "MINIO_VOLUMES": "{data}"}),
    ]:
        with running(DOCKER / "entrypoint.sh", home, {**environment, **variables}, command) as server:
            true((home / f"data-{server.port}/holdall-volume.json").exists(), "the data is in the chosen directory")
            url = server.url.replace("http", "https") if command else server.url
            for line in ("holdall-health", "mc ready local", f"mc alias set own {url} a b && mc --insecure ready own", "holdall status"):
                true(succeeds(line), line)
            true(not succeeds("mc mb local/media") and not succeeds("mc ready unknown"), "other commands are refused")
        true(not succeeds("holdall-health"), "a stopped server is not healthy")


if __name__ == "__main__":
    main("start", None)
