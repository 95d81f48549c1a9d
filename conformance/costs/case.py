"""One input for a route, and functions that make an input as large as the limits in docs/reference/limits.md allow."""

import dataclasses
import functools
from collections.abc import Callable

from scene import Scene
from wire import KIB
from wire import Listener
from wire import Request

# Connections that send a case at once.
MANY = 16
SOME = 4
FEW = 2

# These values leave room for the signature below the limits: 32 KiB of path and query, 200 headers, 64 KiB in all.
PADDING_QUERY = [(f"p{number:04}", "a" * 24) for number in range(850)]
PADDING_HEADERS = {f"x-p{number:03}": "a" * 110 for number in range(180)}
# The admin listener accepts 96 headers.
ADMIN_PADDING_HEADERS = {f"x-p{number:03}": "a" * 240 for number in range(85)}

Build = Callable[[Scene], Request]


@dataclasses.dataclass(frozen=True)
class Case:
    """An input that every caller sends to a route."""

    name: str
    build: Build
    connections: int = MANY
    # Each connection builds its own request, for example with a new key.
    is_distinct: bool = False
    # One caller at least must succeed. Otherwise the case has stopped measuring the work of its route.
    must_succeed: bool = False
    # The server does not have this feature, so 501 is the right reply.
    is_unsupported: bool = False
    # The user's session can end, so a spare user sends the case.
    ends_sessions: bool = False
    # The route ignores signatures, so only the caller without one sends the case.
    is_public: bool = False
    # Seconds after which the client leaves.
    patience: float = 20


Cases = dict[str, list[Case]]


def largest_head(request: Request) -> Request:
    """Adds parameters and headers without a meaning, up to the limits."""
    padding = ADMIN_PADDING_HEADERS if request.listener is Listener.ADMIN else PADDING_HEADERS
    return dataclasses.replace(request, query=[*request.query, *PADDING_QUERY], headers={**padding, **request.headers})


def with_body(request: Request, body: bytes) -> Request:
    """Replaces the body."""
    return dataclasses.replace(request, body=body)


@functools.cache
def json_of_size(size: int) -> bytes:
    """Returns a JSON object of this size with as many values as fit."""
    return (b'{"a":[' + b"0," * (size // 2 - 8) + b"0]}").ljust(size)


def plain_cases(build: Build, largest: bytes, *, is_unsupported: bool = False, must_succeed: bool = False) -> list[Case]:
    """Returns the cases for a route that takes no input, or that refuses these callers. A usual body has 1 KiB."""

    def tenfold(scene: Scene) -> Request:
        request = build(scene)
        return with_body(request, json_of_size(10 * KIB)) if request.method in ("PUT", "POST") and not request.body else request

    return [
        Case("tenfold", tenfold, FEW, is_unsupported=is_unsupported, must_succeed=must_succeed),
        Case("largest head and body", lambda s: largest_head(with_body(build(s), largest)), FEW, is_unsupported=is_unsupported),
    ]
