"""The fixture `holdall_server`. pytest finds it as soon as this package is installed."""

from collections.abc import Iterator

import pytest

import holdall


def pytest_configure(config: pytest.Config) -> None:
    config.addinivalue_line("markers", "holdall(buckets=[], arguments=[], env={}): uses the fixture holdall_server with these options")


@pytest.fixture(autouse=True)
def _holdall_server_first(request: pytest.FixtureRequest) -> None:
    """Starts the server before the other fixtures of a test. A client that they created earlier would talk to AWS."""
    if request.node.get_closest_marker("holdall") or "holdall_server" in request.fixturenames:
        request.getfixturevalue("holdall_server")


@pytest.fixture
def holdall_server(request: pytest.FixtureRequest) -> Iterator[holdall.Server]:
    """An empty S3 server for this test. The variables of AWS point to it, so `boto3.client("s3")` needs no arguments."""
    marker = request.node.get_closest_marker("holdall")
    if marker and marker.args:
        raise TypeError('the marker holdall takes only keyword arguments, as in holdall(buckets=["photos"])')
    with holdall.start(**(marker.kwargs if marker else {})) as server, server.patch_environment():
        yield server
    # pytest shows this output if the test has failed.
    print(server.log(), end="")
