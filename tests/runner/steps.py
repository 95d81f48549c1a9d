"""The steps of `make check` (the group `check`) and `make test` (`test`), and those that `make test-all` adds (`extra`).

Commands run in the root of the repository. HOLDALL_BIN is the server, and TEST_LOGS a folder for files of the run. A step
that is earlier in the list starts earlier, so the long ones come first.
"""

from dataclasses import replace

from schedule import Kind
from schedule import Step

CHECK, TEST, EXTRA = ("check", "test"), ("test",), ("extra",)

# All steps of `make test` use the same features, so that everything is compiled once.
FEATURES = "--locked --workspace --features failpoints,select,hdfs"
LINT = "--quiet -- -D warnings"
# rustc is some percent faster if its allocator asks for huge pages.
COMPILE = "env MALLOC_CONF=thp:always,metadata_thp:always"
# What `cargo clippy` sets. rustdoc needs the checked crates too, and with the same variables it takes those of the lint.
WITH_CLIPPY = "RUSTC_WORKSPACE_WRAPPER=clippy-driver CLIPPY_ARGS=-Dwarnings"
# The linters have a fixed version. Without it (exit code 77), their steps are skipped.
WITH_LINTERS = 'linters=$(setup/linters.sh); eval "$linters"; '
# Seconds for a build on a new machine, with all dependencies.
BUILD_LIMIT = 5400

ARTIFACTS = '"$TEST_LOGS/artifacts.json"'
RUST = f"python3 tests/runner/rust.py {ARTIFACTS}"
UNITTESTS = "python3 tests/runner/unittests.py"

JAVA = ("javac:default-jdk-headless", "mvn:maven")
FAKETIME = "/usr/lib/*/faketime:libfaketime"
DISK_TOOLS = ("mkfs.ext4:e2fsprogs", "mkfs.btrfs:btrfs-progs", "mkfs.xfs:xfsprogs", "strace:strace", FAKETIME)

# Without a PostgreSQL on this machine (exit code 77), its tests are skipped one by one.
WITH_POSTGRES = """
trap 'setup/postgres.sh stop' EXIT
postgres=$(setup/postgres.sh) || [ $? = 77 ]
eval "$postgres"
"""

# tidy.rs needs only std, so `make check` compiles it without the dependencies. In `make test` it is one of the Rust tests.
TIDY = """
CARGO_MANIFEST_DIR=$PWD rustc --edition 2024 --test -o "$TEST_LOGS/tidy" tests/tidy.rs
"$TEST_LOGS/tidy" --quiet
"""

ESLINT = """
setup/clients.sh console-lint
export CONFORMANCE_CLIENTS=${HOLDALL_CACHE:-$HOME/.cache/holdall}/clients
PATH=$CONFORMANCE_CLIENTS/toolchain/bin:$PATH conformance/console/lint
"""

QUICK = "CONFORMANCE_QUICK=1"


def check(name: str, command: str, groups: tuple[str, ...] = CHECK) -> Step:
    """Returns a check that needs no build and a few seconds."""
    return Step(name, command, groups, Kind.CHECK, load=0.5)


def lint(name: str, command: str, groups: tuple[str, ...], after: tuple[str, ...]) -> Step:
    """Returns a step of cargo that no other step needs. It has the lowest priority, so it takes only idle processors."""
    return Step(name, f"{WITH_LINTERS}nice -n 19 {COMPILE} {command}", groups, Kind.CHECK, load=0, after=("server", "build", *after),
                limit=BUILD_LIMIT)


def clients(name: str, groups: tuple[str, ...], settings: str = QUICK, suites: str = "", load: float = 1,
            packages: tuple[str, ...] = ()) -> Step:
    """Returns a step with suites of conformance/, by default the one with this name."""
    command = f"CONFORMANCE_CHECK_LIMIT=600 {settings} conformance/run.sh {suites or name}"
    return Step(name, command, (*groups, "conformance"), load=load, needs=("server",), packages=packages)


def part_store(name: str, variable: str, groups: tuple[str, ...], packages: tuple[str, ...] = ()) -> Step:
    """Returns a step with the Rust tests that need this store."""
    command = f"conformance/fleet/store.py {name} {RUST} --needing {variable}"
    return Step(name, command, groups, load=0.5, needs=("build",), packages=packages)


def fault(name: str, limit: float = Step.limit) -> Step:
    """Returns a step with a fault of the fleet. Most of the time it waits for a failover or for the reclaim delay."""
    return Step(f"fleet-{name}", f"conformance/fleet/drill.py --short --only {name}", (*EXTRA, "fleet"), needs=("server",), after=("build",),
                limit=limit)


def with_three(name: str, command: str) -> Step:
    """Returns a step whose metadata is in three databases."""
    return Step(f"three-{name}", command, (*EXTRA, "fleet", "three"), load=1.5, needs=("server",), after=("build",), limit=3600)


def deployed(name: str, after: tuple[str, ...] = ()) -> Step:
    """Returns a step of conformance/containers. On a new machine it first installs Debian, and may build the earlier release."""
    return Step(f"deploy-{name}", f"conformance/containers/check.sh {name}", (*EXTRA, "deploy"), load=1.5, needs=("server",), after=after,
                limit=2 * BUILD_LIMIT)


def with_optimised_server(step: Step) -> Step:
    """Returns the step with the server of the profile `quick` in place of the debug build."""
    return replace(step, command=f'export HOLDALL_BIN="$CARGO_TARGET_DIR/quick/holdall"\n{step.command}', needs=("optimised",))


STEPS = [
    # Any integration test needs the server. `cargo build` would give some dependencies other features than the tests do.
    Step("server", f"{COMPILE} cargo test {FEATURES} --no-run --test tidy", kind=Kind.BUILD, limit=BUILD_LIMIT),
    Step("build", f"{COMPILE} cargo test {FEATURES} --no-run --message-format=json-render-diagnostics >{ARTIFACTS}", kind=Kind.BUILD,
         load=1.5, needs=("server",), limit=BUILD_LIMIT),
    Step("cargo", WITH_POSTGRES + RUST, TEST, load=2, needs=("build",), packages=("pebble:pebble",), limit=3600),
    # No group has it, because it takes hours. Each test has a limit of its own.
    Step("soak", f'{WITH_POSTGRES}python3 tests/runner/soak.py {ARTIFACTS} --runs "${{HOLDALL_SOAK_RUNS:-10}}"', load=2, needs=("build",),
         packages=("pebble:pebble",), limit=24 * 3600),
    # It shares the processors with the build and the Rust tests, so it has their limit. Each case has a limit of its own.
    Step("s3-tests", "s3-tests/run.sh", TEST, needs=("server",), packages=("git:git",), limit=3600),
    # The drills of several databases need failpoints.
    Step("optimised", f"{COMPILE} cargo build --profile quick --locked --features failpoints,select,hdfs", kind=Kind.BUILD, load=2,
         after=("build",), limit=BUILD_LIMIT),
    # Each test runs with copies and with parity. The drills drop the page cache of the whole machine, which some Rust tests observe.
    Step("drill", 'conformance/drills/torture.py --short --report "$TEST_LOGS/durability.md"', EXTRA, load=2.5, needs=("server",),
         after=("build", "cargo"), packages=DISK_TOOLS, cleanup="conformance/drills/torture.py --clean", limit=3600),
    clients("features", TEST),
    clients("boto3", TEST),
    clients("bad-days", TEST, suites="bad-days/table bad-days/corners bad-days/hazards bad-days/pairs", load=0.5, packages=(FAKETIME,)),
    clients("webdav", TEST, suites="webdav/clients webdav/rules webdav/grants webdav/photos webdav/desktops webdav/sync webdav/public_url"),
    clients("identity", TEST, load=0.5),
    clients("browser", TEST, suites="console/essentials", packages=("chromium:chromium",)),
    clients("model", TEST, suites="model model/repeats"),
    clients("events", TEST, load=0.5),
    clients("minio-client", TEST, load=0.5),
    clients("tls", TEST, load=0.5),
    clients("rotation", TEST, suites="bad-days/rotation", load=0.5),
    clients("acme", TEST, suites="bad-days/acme", load=0.5, packages=(FAKETIME, "pebble:pebble")),
    clients("temporary", TEST, suites="temporary/server"),
    clients("openid", TEST, suites="directories/openid", load=0.5),
    part_store("ceph", "HOLDALL_TEST_RADOS", TEST),
    Step("fleet-races", "RACES_SECONDS=5 conformance/fleet/run.py conformance/run.sh races", (*TEST, "fleet"), needs=("server",)),
    Step("fleet-repeats", "conformance/fleet/run.py --settings conformance/model/server.env conformance/run.sh model/repeats",
         (*TEST, "fleet"), needs=("server",)),
    Step("databases", "conformance/fleet/databases.py --only round-trip --only copies --only killed-commit", (*TEST, "fleet"), load=0.5,
         needs=("server",)),
    # It copies every kind of object to six targets, among them Ceph's gateway, and runs all random histories.
    replace(clients("replication", EXTRA, "REPLICATION_CHANGES=400 REPLICATION_KILLS=1 CONFORMANCE_CHECK_LIMIT=1800"), limit=7200),
    # It has the sizes of the quick run, but also starts RabbitMQ and Kafka.
    clients("brokers", EXTRA, "EVENTS_CHANGES=600 EVENTS_KILLS=1 CONFORMANCE_JOBS=1", "events/amqp events/kafka", packages=JAVA),
    clients("bad-days-more", EXTRA, suites="bad-days/shared bad-days/stress bad-days/folders", load=2),
    clients("webdav-more", EXTRA, "CONFORMANCE_JOBS=1", "webdav/sync webdav/shared"),
    clients("editors", EXTRA, suites="webdav/programs", load=0.5,
            packages=("lowriter:libreoffice-writer", "vim:vim", "emacs:emacs-nox", "rsync:rsync", "gio:libglib2.0-bin", "fusermount3:fuse3",
                      "/usr/lib/python3/dist-packages/uno.py:python3-uno")),
    clients("import", EXTRA),
    clients("backups", EXTRA, packages=("gpg:gnupg",)),
    clients("guides", EXTRA, packages=("curl:curl", "wget:wget")),
    clients("sdk-js", EXTRA),
    clients("permissions", EXTRA),
    clients("directories", EXTRA, "CONFORMANCE_JOBS=1", "directories/slapd directories/samba"),
    clients("webhooks", EXTRA, "CONFORMANCE_JOBS=1", "events/hooks events/like_minio"),
    # Its checks run one after the other, which takes half an hour beside other steps.
    replace(clients("console", EXTRA, load=1.5, packages=("chromium:chromium",)), limit=3600),
    # Its timeouts are those of a real deployment, which a build beside it would trigger.
    Step("fleet-machines", "conformance/fleet/machines.py --short", (*EXTRA, "fleet"), load=2, needs=("server",), after=("build",)),
    # On a new machine it first builds the earlier release.
    fault("release", BUILD_LIMIT),
    *map(fault, ("leader", "migration", "move", "osd", "server", "upgrade", "parts")),
    Step("fleet-slips", "conformance/fleet/slips.py", (*EXTRA, "fleet"), load=0.5, needs=("server",), after=("build",)),
    with_three("drills", "conformance/fleet/databases.py --only={killed-move,two-commands,away,slips,bad-target,lost,full,spread}"),
    with_three("races", "RACES_SECONDS=60 conformance/fleet/run.py --metadata three --moving conformance/run.sh races"),
    with_three("s3-tests", "conformance/fleet/run.py --metadata three --settings s3-tests/server.env s3-tests/run.sh"),
    with_three("suites", f"CONFORMANCE_THREE_DATABASES=1 {QUICK} conformance/run.sh bad-days/shared bad-days/stress webdav/shared"),
    Step("fleet-recovery", "conformance/fleet/recovery.py", (*EXTRA, "fleet"), load=0.5, needs=("server",), after=("build",)),
    Step("overload", "conformance/fleet/overload.py", EXTRA, load=2, needs=("server",), after=("build",)),
    Step("office-year", f"HOLDALL_TEST_OFFICE_YEAR=1 {RUST} --needing HOLDALL_TEST_OFFICE_YEAR", EXTRA, load=1.5, needs=("build",)),
    clients("races", EXTRA),
    clients("aws-cli", EXTRA),
    clients("rclone", EXTRA, packages=("fusermount3:fuse3",)),
    clients("start", EXTRA),
    clients("file-systems", EXTRA, packages=("mergerfs:mergerfs", "bindfs:bindfs")),
    clients("thumbnails", EXTRA, packages=("vips:libvips-tools", "ffmpeg:ffmpeg", "exiftool:libimage-exiftool-perl", "strace:strace",
                                          "lowriter:libreoffice-writer", "localc:libreoffice-calc", "loimpress:libreoffice-impress",
                                          "lomath:libreoffice-math", "pdftotext:poppler-utils")),
    clients("installs", EXTRA, suites="temporary/packages", packages=("jq:jq", "curl:curl")),
    clients("s3cmd", EXTRA),
    clients("s5cmd", EXTRA),
    clients("minio-py", EXTRA),
    clients("mc-commands", EXTRA, suites="minio-client/commands"),
    clients("minio-libraries", EXTRA, suites="minio-client/libraries"),
    part_store("hdfs", "HOLDALL_TEST_HDFS", EXTRA, JAVA),
    part_store("azure", "HOLDALL_TEST_AZURE", EXTRA),
    Step("packages", 'deploy/packages/check.sh "$HOLDALL_BIN"', EXTRA, Kind.CHECK, needs=("server",), packages=("systemd-analyze:systemd",)),
    deployed("image"),
    # Both use the same storage of images.
    deployed("chart", after=("deploy-image",)),
    deployed("service"),
    check("format", f"{WITH_LINTERS}cargo fmt --all --check"),
    check("tidy", TIDY, ("check",)),
    check("ruff", 'python=$(setup/python.sh); "$python/ruff" check --no-cache --quiet .'),
    check("mypy", 'python=$(setup/python.sh); "$python/mypy" --cache-dir "$CARGO_TARGET_DIR/mypy"'),
    check("eslint", ESLINT),
    replace(check("shellcheck", "tests/shellcheck.sh"), packages=("shellcheck:shellcheck",)),
    check("advisories", "tests/advisories.sh"),
    check("licences", 'deny=$(setup/cargo-deny.sh); "$deny" --log-level error check licenses bans sources'),
    check("alerts", "deploy/monitoring/check.sh"),
    check("manual", 'deploy/manual/build.sh "$TEST_LOGS/manual"'),
    Step("manual-tests", f'python=$(setup/python.sh); PATH=$python:$PATH {UNITTESTS} deploy/manual', CHECK, load=0.5),
    Step("helm", "deploy/helm/check.sh", CHECK, load=0.5),
    Step("runner-tests", f"{UNITTESTS} tests/runner", CHECK, load=0.5),
    Step("drill-tests", f"{UNITTESTS} conformance/drills", CHECK, load=0.5),
    Step("bench-tests", f"{UNITTESTS} benches", CHECK, load=0.5),
    lint("clippy", f"cargo clippy {FEATURES} --all-targets {LINT}", CHECK, ()),
    lint("clippy-disk", f"cargo clippy --locked --manifest-path benches/slow_disk/Cargo.toml {LINT}", CHECK, ("clippy",)),
    # `cargo install` without options builds this.
    lint("clippy-default", f"{WITH_CLIPPY} cargo check --locked --workspace --lib --bins --quiet", CHECK, ("clippy-disk",)),
    lint("rustdoc", f"{WITH_CLIPPY} tests/rustdoc.sh", CHECK, ("clippy-default",)),
    # The tests without the optional parts of the product.
    lint("clippy-plain", f"cargo clippy --locked --workspace --features failpoints --all-targets {LINT}", EXTRA, ("rustdoc",)),
]

# The slow suites save more time with an optimised server than its build takes. None of them needs a debug build.
STEPS = [with_optimised_server(step) if "extra" in step.groups and "server" in step.needs else step for step in STEPS]
