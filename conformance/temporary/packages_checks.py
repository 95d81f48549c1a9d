"""Installs the wheel and the npm package as users do, and runs the examples of docs/start/testing.md.

The packages are those in the folder HOLDALL_PACKAGES. Without it, they are built around the server under test.
"""

import atexit
import functools
import os
import platform
import shutil
import socket
import subprocess
import sys
import tempfile
from pathlib import Path

import yaml
from launch import CLIENTS
from launch import HOLDALL
from launch import ROOT
from launch import Skipped
from launch import Words
from launch import bare
from launch import client
from launch import equal
from launch import example
from launch import is_running
from launch import main
from launch import ready_line
from launch import run
from launch import scenario
from launch import started
from launch import true
from launch import wait_until

WORK = Path(tempfile.mkdtemp(prefix="conformance-packages-"))
atexit.register(shutil.rmtree, WORK)
TOOLS = CLIENTS / "temporary" / "bin"

MORE_TESTS = """
import os, boto3, holdall, pytest

@pytest.mark.parametrize("round", [1, 2])
def test_each_test_has_an_empty_server(holdall_server, round):
    s3 = boto3.client("s3")
    assert s3.meta.endpoint_url == holdall_server.endpoint and s3.list_buckets()["Buckets"] == []
    s3.create_bucket(Bucket="photos")

@pytest.fixture
def s3():
    return boto3.client("s3")

def test_the_server_starts_before_other_fixtures(s3, holdall_server):
    assert s3.meta.endpoint_url == holdall_server.endpoint

@pytest.mark.holdall
def test_the_marker_is_enough(s3):
    assert s3.meta.endpoint_url.startswith("http://127.0.0.1:") and s3.list_buckets()["Buckets"] == []

@pytest.mark.holdall(buckets=["photos"])
class TestWiderScope:
    @pytest.fixture(scope="class")
    @classmethod
    def outside(cls):
        assert "no-holdall-server" in boto3.client("s3").meta.endpoint_url
        yield
        assert "no-holdall-server" in boto3.client("s3").meta.endpoint_url

    @pytest.mark.holdall(timeout=100)
    def test_wider_fixtures_reach_no_server_and_markers_add_up(self, outside, s3):
        os.environ["OF_THE_APPLICATION"] = "kept"
        s3.head_bucket(Bucket="photos")

def test_other_tests_keep_their_environment():
    assert os.environ["OF_THE_APPLICATION"] == "kept"
    assert os.environ["AWS_PROFILE"] == "missing" and "AWS_ENDPOINT_URL" not in os.environ and boto3.DEFAULT_SESSION is None

def test_a_failed_start_has_the_log():
    with pytest.raises(holdall.StartError, match="lowercase"):
        holdall.start(buckets=["Photos"])

def test_a_stop_deletes_the_data_and_keeps_the_log():
    with holdall.start(env={"HOLDALL_LOG_LEVEL": "info"}) as server:
        assert os.path.isdir(server.directory)
    server.stop()
    assert not os.path.exists(server.directory) and "stopped" in server.log()
"""

SHARED_TEST = """
import atexit, os
from conftest import s3

atexit.register(lambda: "AWS_PROFILE" in os.environ and os._exit(1))

def test_a_client_from_the_import_uses_the_server():
    assert s3.meta.endpoint_url.startswith("http://127.0.0.1:")
    s3.head_bucket(Bucket="photos")
"""

INTERRUPTED_TEST = """
import os, pathlib, pytest

@pytest.fixture(scope="session", autouse=True)
def cleanup():
    yield
    pathlib.Path("endpoint").write_text(os.environ.get("AWS_ENDPOINT_URL", "AWS"))

def test_interrupted(holdall_server):
    raise KeyboardInterrupt
"""

MORE_NODE_TESTS = """
const assert = require("node:assert"), { existsSync } = require("node:fs"), test = require("node:test");
const { start } = require("holdall");

test("a failed start has the log", () => assert.rejects(start({ buckets: ["Photos"] }), /lowercase/));
test("an unknown option is refused", () => assert.rejects(start({ bucket: "photos" }), /unknown options: bucket/));
test("a bucket is a string", () => assert.rejects(start({ buckets: [undefined] }), /arrays of strings/));
test("a stop deletes the data", async () => {
  const server = await start();
  assert(existsSync(server.directory));
  await server.stop();
  await server.stop();
  assert(!existsSync(server.directory));
});
test("a stop ends although the timers are mocks", async (t) => {
  const server = await start({ timeout: Infinity });
  t.mock.timers.enable({ apis: ["setTimeout"] });
  await server.stop();
});
test("a patched environment hides a real account", async (t) => {
  const { ListBucketsCommand, S3Client } = require("@aws-sdk/client-s3");
  const server = await start(), other = await start();
  t.after(other.stop);
  server.patchEnvironment();
  assert.throws(other.patchEnvironment, /another server/);
  assert.equal(process.env.AWS_ENDPOINT_URL, server.endpoint);
  await new S3Client({}).send(new ListBucketsCommand());
  await server.stop();
  assert.equal(process.env.AWS_ENDPOINT_URL, server.endpoint);
  other.patchEnvironment();
});
test("a server that is not stopped does not hold the process", () => start());
"""

# Settings of another server and of another account. The proxy does not exist, so a request for AWS fails on this machine.
FOREIGN = {"HOLDALL_VOLUMES": "/nonexistent", "MINIO_ROOT_USER": "x", "AWS_SESSION_TOKEN": "expired", "AWS_PROFILE": "missing",
           "AWS_USE_FIPS_ENDPOINT": "true", "AWS_CREDENTIAL_EXPIRATION": "2020-01-01T00:00:00Z",
           "HTTP_PROXY": "http://127.0.0.1:1", "HTTPS_PROXY": "http://127.0.0.1:1"}
FOREIGN_CONFIG = "[default]\nignore_configured_endpoint_urls = true\ns3 =\n  use_accelerate_endpoint = true\n"


@functools.cache
def packages() -> tuple[Path, Path]:
    """Returns the wheel and the npm package."""
    folder, machine = Path(os.environ.get("HOLDALL_PACKAGES", WORK)), platform.machine()
    if folder == WORK:
        program, archives = WORK / "holdall", ROOT / "deploy" / "packages" / "archives.py"
        run(["strip", "-o", program, HOLDALL], WORK)
        run([archives, "wheel", WORK, "0.0.1", f"linux_{machine}", program], WORK)
        run([archives, "npm", WORK, "0.0.1", f"{'x64' if machine == 'x86_64' else 'arm64'}={program}"], WORK)
    [wheel], [tarball] = folder.glob(f"*_{machine}.whl"), folder.glob("*.tgz")
    return wheel, tarball


@functools.cache
def python_with_wheel() -> Path:
    """Returns the Python of a new environment that has the wheel, and sees pytest and boto3."""
    run([sys.executable, "-m", "venv", WORK / "venv"], WORK)
    run([WORK / "venv" / "bin" / "pip", "install", "--no-index", packages()[0]], WORK)
    [site] = WORK.glob("venv/lib/*/site-packages")
    others = [path for name in ("python", "temporary") for path in (CLIENTS / name).glob("lib/*/site-packages")]
    (site / "clients.pth").write_text("".join(f"{path}\n" for path in others))
    return WORK / "venv" / "bin" / "python"


@functools.cache
def node_project() -> Path:
    """Returns a project that has the npm package, and sees the SDK of AWS."""
    project = WORK / "project"
    project.mkdir()
    (project / "package.json").write_text("{}")
    run(["npm", "install", "--offline", "--no-audit", "--save-dev", packages()[1]], project, bare(WORK))
    (project / "node_modules" / "@aws-sdk").symlink_to(CLIENTS / "sdk-js" / "node_modules" / "@aws-sdk")
    return project


def no_server_is_left(folder: Path) -> None:
    wait_until(lambda: not list(folder.glob("holdall-temporary-*")), "the data is deleted")


def ends_with_its_starter(command: Words, folder: Path) -> None:
    """The command prints the id of a server's process, and waits. Its whole group is killed, as at the timeout of a job."""
    with started(command, bare(folder)) as starter:
        pid = ready_line(starter)["pid"]
        true(is_running(pid), "the server runs")
    wait_until(lambda: not is_running(pid), "the server has ended")
    equal(list(folder.glob("holdall-temporary-*")), [], "data")


@scenario("pip, uvx, npm and npx give the command holdall")
def commands(folder: Path) -> None:
    wheel, tarball = packages()
    launchers: list[Words] = [
        [python_with_wheel().with_name("holdall")],
        [TOOLS / "uvx", "--offline", "--python", sys.executable, "--from", wheel, "holdall"],
        [node_project() / "node_modules" / ".bin" / "holdall"],
        ["npx", "--offline", "--yes", "--package", tarball, "holdall"],
    ]
    for launcher in launchers:
        with started([*launcher, "serve", "--temporary", "--bucket", "photos"], bare(folder)) as server:
            client(ready_line(server)).put_object(Bucket="photos", Key="key", Body=b"text")


@scenario("the examples for Python work, and the fixture isolates tests")
def python_examples(folder: Path) -> None:
    for name in ("test_photos.py", "upload.py", "shared/pytest.ini", ".aws/config"):
        (folder / name).parent.mkdir(exist_ok=True)
        (folder / name).write_text(FOREIGN_CONFIG if name == ".aws/config" else example(Path(name).name))
    (folder / "shared" / "conftest.py").write_text("import boto3\ns3 = boto3.client('s3')\n")
    (folder / "shared" / "test_shared.py").write_text(SHARED_TEST)
    (folder / "test_more.py").write_text(MORE_TESTS)
    for selection, passed in (("--ignore=shared", 9), ("shared", 1)):
        output = run([python_with_wheel(), "-m", "pytest", "--strict-markers", "-Werror", selection], folder, bare(folder, **FOREIGN))
        true(f"{passed} passed" in output, output)
    run([python_with_wheel(), "upload.py"], folder, bare(folder, **FOREIGN))
    no_server_is_left(folder)


@scenario("after Ctrl-C, the end of a fixture does not reach AWS")
def interrupted(folder: Path) -> None:
    (folder / "test_interrupted.py").write_text(INTERRUPTED_TEST)
    run(["sh", "-c", '"$0" -m pytest; test $? = 2', python_with_wheel()], folder, bare(folder, **FOREIGN))
    true("no-holdall-server" in (folder / "endpoint").read_text(), "the cleanup had the variables of the real account")
    no_server_is_left(folder)


@scenario("--holdall takes settings, and fails for an earlier client or a changed endpoint")
def whole_run(folder: Path) -> None:
    test = "import os\ndef test_key(): assert os.environ['AWS_ACCESS_KEY_ID'] == 'fixed'\n"
    command = '"$0" -m pytest $2 --holdall-env=HOLDALL_ACCESS_KEY=fixed --holdall-env=HOLDALL_SECRET_KEY=a=secret-key 2>&1; test $? = $1'
    change = "os.environ['AWS_ENDPOINT_URL_S3'] = 'other'"
    cases = [
        ("", "", "0", "1 passed"),
        ("import botocore.session\nearly = botocore.session.Session()\nclass Own(Warning): pass", "-W error::test_key.Own", "4", "already created"),
        (change, "", "4", "changed AWS_ENDPOINT_URL_S3"),
        (f"def test_late(): {change}", "", "1", "changed AWS_ENDPOINT_URL_S3"),
        ("def test_undone(monkeypatch):\n monkeypatch.delenv('AWS_ENDPOINT_URL_S3')\n __import__('boto3').client('s3')", "", "1", "has changed"),
        ("import botocore.session\nearly = botocore.session.Session()", "-p test_key", "4", "already created"),
    ]
    for more, options, code, saying in cases:
        (folder / "test_key.py").write_text(test + more)
        output = run(["sh", "-c", command, python_with_wheel(), code, options], folder, bare(folder, **FOREIGN))
        true(saying in output, output)
    no_server_is_left(folder)


@scenario("the example for Node.js works")
def node_example(folder: Path) -> None:
    (node_project() / "photos.test.mjs").write_text(example("photos.test.mjs"))
    (node_project() / "more.test.cjs").write_text(MORE_NODE_TESTS)
    output = run(["node", "--test", "--test-reporter=tap"], node_project(), bare(folder, **FOREIGN))
    true("# pass 8" in output, output)
    no_server_is_left(folder)


@scenario("kill -9 of Python or Node.js leaves no server and no data")
def killed_starters(folder: Path) -> None:
    python = "import holdall, json, time; print(json.dumps({'pid': holdall.start().pid}), flush=True); time.sleep(600)"
    ends_with_its_starter([python_with_wheel(), "-c", python], folder)
    node = "require(process.argv[1]).start().then(({ pid }) => console.log(JSON.stringify({ pid }))); setTimeout(() => {}, 6e5)"
    ends_with_its_starter(["node", "-e", node, node_project() / "node_modules" / "holdall"], folder)


@scenario("the steps for GitHub Actions work")
def actions_example(folder: Path) -> None:
    *_, start, use = yaml.safe_load(example(".github/workflows/test.yml"))["jobs"]["test"]["steps"]
    (folder / "README.md").write_text("text")
    path = f"{python_with_wheel().parent}:{os.environ['PATH']}"
    with started(["bash", "-ec", f"cd {folder}\n{start['run']}"], bare(folder, PATH=path, GITHUB_ENV=str(folder / "env"))) as step:
        equal(step.wait(), 0, "exit code")
        variables = dict(line.split("=", 1) for line in (folder / "env").read_text().splitlines())
        true("s3://photos/README.md" in run(["bash", "-ec", use["run"]], folder, bare(folder, **variables)), "the upload")


@scenario("the shell script works, and its server ends with it")
def shell_example(folder: Path) -> None:
    (folder / "README.md").write_text("text")
    path = f"{python_with_wheel().parent}:{os.environ['PATH']}"
    true("s3://photos/README.md" in run(["bash", "-c", example("test.bash")], folder, bare(folder, PATH=path, AWS_PROFILE="missing", http_proxy=FOREIGN["HTTP_PROXY"])), "the upload")
    no_server_is_left(folder)


@scenario("actionlint accepts the example and the workflows of this repository")
def workflows(folder: Path) -> None:
    installed = subprocess.run([ROOT / "setup" / "conda.sh", "actionlint"], stdout=subprocess.PIPE, text=True, check=False)
    if installed.returncode == 77:
        raise Skipped("actionlint needs micromamba")
    tools = Path(installed.stdout.strip()) / "bin"
    (folder / "test.yml").write_text(example(".github/workflows/test.yml"))
    environment = bare(folder, PATH=f"{tools}:{os.environ['PATH']}")
    run([tools / "actionlint", "test.yml", *(ROOT / ".github" / "workflows").iterdir()], folder, environment)


@scenario("the command of the compose file works through the entry point of the image")
def compose_example(folder: Path) -> None:
    service = yaml.safe_load(example("compose.yaml"))["services"]["s3"]
    with socket.socket() as probe:
        probe.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        try:
            probe.bind(("", 9000))
        except OSError as error:
            raise Skipped(f"the port of the image is taken: {error}") from error
    variables = {"PATH": f"{HOLDALL.parent}:{os.environ['PATH']}", "HOLDALL_ADDRESS_FILE": str(folder / "addresses")}
    environment = bare(folder, **variables, **service["environment"])
    with started([ROOT / "docker" / "entrypoint.sh", *service["command"]], environment) as server:
        ready = ready_line(server)
        equal((ready["endpoint"], ready["secret_key"]), ("http://127.0.0.1:9000", "tester-secret"))
        run([ROOT / "docker" / "health.sh"], folder, environment)
        client(ready).put_object(Bucket="photos", Key="key", Body=b"text")


if __name__ == "__main__":
    main("temporary/packages", None)
