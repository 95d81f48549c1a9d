"""The fixture `holdall_server` and the option `--holdall`. pytest finds them as soon as this package is installed."""

import argparse
import contextlib
import gc
import sys
from collections.abc import Generator
from collections.abc import Iterator
from typing import Any

import pytest

import holdall
from holdall import _environment

# Nothing listens on this port.
NO_SERVER = "http://127.0.0.1:1/no-holdall-server-runs-in-this-scope"

WHOLE_RUN = pytest.StashKey[holdall.Server]()
# `True` from the first test with a server until the last test has ended all fixtures.
IS_UNFINISHED = pytest.StashKey[bool]()


def pytest_addoption(parser: pytest.Parser) -> None:
    parser.addoption("--holdall", action="store_true", help="start one S3 server for the whole run, before any conftest.py is imported")
    parser.addoption("--holdall-bucket", action="append", default=[], metavar="NAME", help="a bucket of that server; implies --holdall")
    parser.addoption("--holdall-env", action="append", default=[], metavar="NAME=VALUE", help="a setting of that server; implies --holdall")


def _wants_whole_run(options: argparse.Namespace) -> bool:
    return bool(options.holdall or options.holdall_bucket or options.holdall_env)


@pytest.hookimpl(hookwrapper=True, tryfirst=True)
def pytest_load_initial_conftests(early_config: pytest.Config) -> Iterator[None]:
    """As a wrapper, this runs before the same hook of other plugins, which may import the application."""
    if _wants_whole_run(early_config.known_args_namespace):
        _start_whole_run(early_config)
    yield


def _has_aws_session() -> bool:
    """Returns whether a session or a client of botocore exists. It keeps the settings that it has read."""
    names = {"botocore.session": "Session", "botocore.client": "BaseClient"}
    classes = tuple(getattr(sys.modules[module], name) for module, name in names.items() if module in sys.modules)
    return bool(classes) and any(issubclass(type(found), classes) for found in gc.get_objects())


def _start_whole_run(early_config: pytest.Config) -> None:
    """Starts the server of the whole run. The variables stay afterwards, so that a late request fails and does not reach AWS."""
    options = early_config.known_args_namespace
    if _has_aws_session():
        raise pytest.UsageError("--holdall: a plugin, or a module that a filter of warnings names, has already created a client of AWS; create it later")
    if not all("=" in setting for setting in options.holdall_env):
        raise pytest.UsageError("--holdall-env takes NAME=VALUE")
    try:
        server = holdall.start(buckets=options.holdall_bucket, env=dict(setting.split("=", 1) for setting in options.holdall_env))
    except holdall.StartError as error:
        raise pytest.UsageError(str(error)) from None
    early_config.add_cleanup(server.stop)
    early_config.stash[WHOLE_RUN] = server
    _environment.patch_for_good(server.environment)
    _check_new_clients(early_config)


def _check_new_clients(config: pytest.Config) -> None:
    """Makes the creation of a client fail while the variables are changed. The client would keep them after the change has ended."""
    with contextlib.suppress(ImportError):
        import botocore

        botocore.register_initializer(lambda session: session.register("creating-client-class", lambda **_: _refuse_overrides(config)))


def pytest_configure(config: pytest.Config) -> None:
    config.addinivalue_line("markers", "holdall(buckets=[], arguments=[], env={}): uses the fixture holdall_server with these options")
    if _wants_whole_run(config.option) and WHOLE_RUN not in config.stash:
        raise pytest.UsageError("--holdall needs its plugin before any conftest.py: use `-p holdall` instead of pytest_plugins")
    _refuse_overrides(config)


def pytest_collection_finish(session: pytest.Session) -> None:
    _refuse_overrides(session.config)


@pytest.hookimpl(tryfirst=True)
def pytest_runtest_call(item: pytest.Item) -> None:
    _refuse_overrides(item.config)


def _refuse_overrides(config: pytest.Config) -> None:
    """Clients that were created since such a change do not use the server of the run, so no test may begin."""
    if WHOLE_RUN in config.stash and (names := _environment.overridden()):
        raise pytest.UsageError(f"--holdall: a plugin, a .env file or your code has changed {', '.join(names)}, so tests could reach another server")


def _uses_holdall(item: pytest.Item) -> bool:
    return item.get_closest_marker("holdall") is not None or "holdall_server" in getattr(item, "fixturenames", ())


def _nowhere(applies: bool) -> contextlib.AbstractContextManager[None]:
    variables = _environment.variables(NO_SERVER, "none", "none", "us-east-1")
    return _environment.patch(variables, is_fallback=True) if applies else contextlib.nullcontext()


@pytest.hookimpl(hookwrapper=True)
def pytest_runtest_protocol(item: pytest.Item, nextitem: object) -> Generator[None, Any, None]:
    """Fixtures with a wider scope run before and after the server of a test. Their requests must fail, and not reach AWS."""
    if _uses_holdall(item):
        item.session.stash[IS_UNFINISHED] = True
    with _nowhere(_uses_holdall(item)):
        outcome = yield
    if nextitem is None and outcome.excinfo is None:
        item.session.stash[IS_UNFINISHED] = False


@pytest.hookimpl(hookwrapper=True)
def pytest_sessionfinish(session: pytest.Session) -> Iterator[None]:
    """After Ctrl-C or `pytest.exit`, fixtures end here and not with their test."""
    with _nowhere(session.stash.get(IS_UNFINISHED, False)):
        yield


@pytest.fixture(autouse=True)
def _holdall_server_first(request: pytest.FixtureRequest) -> Iterator[None]:
    """Starts the server before the other fixtures of a test. So their clients use the server."""
    if _uses_holdall(request.node):
        request.getfixturevalue("holdall_server")
    yield
    _refuse_overrides(request.config)


@pytest.fixture
def holdall_server(request: pytest.FixtureRequest) -> Iterator[holdall.Server]:
    """An empty S3 server for this test. The variables of AWS point to it, so `boto3.client("s3")` needs no arguments."""
    markers = list(request.node.iter_markers("holdall"))
    if any(marker.args for marker in markers):
        raise TypeError('the marker holdall takes only keyword arguments, as in holdall(buckets=["photos"])')
    # For each argument, the marker that is closest to the test counts.
    options = {name: value for marker in reversed(markers) for name, value in marker.kwargs.items()}
    with holdall.start(**options) as server, server.patch_environment():
        yield server
    # pytest shows this output if the test has failed.
    print(server.log(), end="")
