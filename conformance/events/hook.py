"""A webhook as people write them, on Python's `http.server`. It records its requests."""

import dataclasses
import http.server
import json
import threading
from collections.abc import Callable
from typing import Any
from typing import Self

# Status and headers of a reply. With the status 0, the hook closes the connection without a reply, as after an exception.
Reply = tuple[int, dict[str, str]]


@dataclasses.dataclass
class Request:
    """A request that the hook has received."""

    method: str
    path: str
    headers: dict[str, str]
    message: dict[str, Any]

    @property
    def key(self) -> str:
        """Returns the key of the object, without the bucket."""
        return str(self.message.get("Key", "/")).split("/", 1)[1]


class Hook:
    """A server that calls `answer` for each request."""

    def __init__(self, answer: Callable[[Request], Reply], threads: bool = True, keep_alive: bool = False) -> None:
        self.requests: list[Request] = []
        requests = self.requests

        class Handler(http.server.BaseHTTPRequestHandler):
            protocol_version = "HTTP/1.1" if keep_alive else "HTTP/1.0"

            def do_POST(self) -> None:
                body = self.rfile.read(int(self.headers.get("content-length", 0)))
                headers = {name.lower(): value for name, value in self.headers.items()}
                request = Request(self.command, self.path, headers, json.loads(body or b"{}"))
                requests.append(request)
                status, reply_headers = answer(request)
                if not status:
                    self.close_connection = True
                    return
                self.send_response(status)
                for name, value in {"content-length": "0", **reply_headers}.items():
                    self.send_header(name, value)
                self.end_headers()

            def do_GET(self) -> None:
                self.do_POST()

            def log_message(self, *_: object) -> None:
                pass

        class Threads(http.server.ThreadingHTTPServer):
            request_queue_size = 128

        self.server = (Threads if threads else http.server.HTTPServer)(("127.0.0.1", 0), Handler)
        self.url = f"http://127.0.0.1:{self.server.server_port}"

    def __enter__(self) -> Self:
        threading.Thread(target=self.server.serve_forever, args=(0.05,), daemon=True).start()
        return self

    def __exit__(self, *_: object) -> None:
        self.server.shutdown()
        self.server.server_close()

    def keys(self) -> list[str]:
        """Returns the keys of all requests, in their order."""
        return [request.key for request in list(self.requests)]
