"""The fixture `holdall_server`. pytest finds it as soon as this package is installed."""

from collections.abc import Iterator

import pytest

import holdall


def pytest_configure(config: pytest.Config) -> None:
    config.addinivalue_line("markers", "holdall(buckets=[], arguments=[], env={}): options of the fixture holdall_server")


@pytest.fixture
def holdall_server(request: pytest.FixtureRequest, monkeypatch: pytest.MonkeyPatch) -> Iterator[holdall.Server]:
    """An empty S3 server for this test. The variables of AWS point to it, so `boto3.client("s3")` needs no arguments."""
    marker = request.node.get_closest_marker("holdall")
    if marker and marker.args:
        raise TypeError('the marker holdall takes only keyword arguments, as in holdall(buckets=["photos"])')
    with holdall.start(**(marker.kwargs if marker else {})) as server:
        # The server would refuse the token of a real account.
        for name in ("AWS_SESSION_TOKEN", "AWS_SECURITY_TOKEN", "AWS_PROFILE", "AWS_DEFAULT_PROFILE"):
            monkeypatch.delenv(name, raising=False)
        for name, value in server.environment.items():
            monkeypatch.setenv(name, value)
        _forget_default_session(monkeypatch)
        yield server
    # pytest shows this output if the test has failed.
    print(server.log(), end="")


def _forget_default_session(monkeypatch: pytest.MonkeyPatch) -> None:
    """boto3 keeps the first credentials that it reads, which may be those of an earlier test."""
    try:
        monkeypatch.setattr("boto3.DEFAULT_SESSION", None)
    except ImportError:
        pass
