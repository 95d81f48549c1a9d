"""The fixture `holdall_server`. pytest finds it as soon as this package is installed."""

import contextlib
from collections.abc import Iterator

import pytest

import holdall
from holdall import _environment

# Nothing listens on this port.
NO_SERVER = "http://127.0.0.1:1/no-holdall-server-runs-in-this-scope"


def pytest_configure(config: pytest.Config) -> None:
    config.addinivalue_line("markers", "holdall(buckets=[], arguments=[], env={}): uses the fixture holdall_server with these options")


def _uses_holdall(item: pytest.Item) -> bool:
    return item.get_closest_marker("holdall") is not None or "holdall_server" in getattr(item, "fixturenames", ())


@pytest.hookimpl(hookwrapper=True)
def pytest_runtest_protocol(item: pytest.Item) -> Iterator[None]:
    """Fixtures with a wider scope run before and after the server of a test. Their requests must fail, and not reach AWS."""
    nowhere = _environment.variables(NO_SERVER, "none", "none", "us-east-1")
    with _environment.patch(nowhere, is_fallback=True) if _uses_holdall(item) else contextlib.nullcontext():
        yield


@pytest.fixture(autouse=True)
def _holdall_server_first(request: pytest.FixtureRequest) -> None:
    """Starts the server before the other fixtures of a test. So their clients use the server."""
    if _uses_holdall(request.node):
        request.getfixturevalue("holdall_server")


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
