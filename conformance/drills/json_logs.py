"""Logs of a web service, one JSON document in each line."""

import datetime
import json
import random

SERVICES = ("checkout", "catalog", "search", "accounts", "payments", "gateway")
ROUTES = ("/api/v1/orders/{}", "/api/v1/products/{}", "/api/v1/users/{}/cart", "/api/v2/search?q=item{}", "/static/img/{}.webp")
AGENTS = (
    "Mozilla/5.0 (Windows NT 10.0; Win64; x64) AppleWebKit/537.36 (KHTML, like Gecko) Chrome/131.0.0.0 Safari/537.36",
    "Mozilla/5.0 (iPhone; CPU iPhone OS 18_1 like Mac OS X) AppleWebKit/605.1.15 (KHTML, like Gecko) Mobile/15E148",
    "Mozilla/5.0 (X11; Linux x86_64; rv:133.0) Gecko/20100101 Firefox/133.0", "okhttp/4.12.0", "python-requests/2.32.3")
# Status, level and message, each as often as it occurs.
ENDINGS = (*[(200, "info", "request completed")] * 17, (304, "info", "not modified"), (404, "warn", "no such resource"),
           (502, "error", "upstream connect error: connection reset by peer"))


def json_logs(length: int) -> bytes:
    """Returns so many bytes of logs, always the same. Ids, addresses, times and sizes are random, as in real logs."""
    source, text = random.Random(1), bytearray()
    now = datetime.datetime(2026, 1, 1, tzinfo=datetime.UTC)
    pods = [(service, f"{service}-{source.getrandbits(36):09x}") for service in SERVICES for _ in range(4)]
    users = [(source.randrange(10**7), ".".join(map(str, source.randbytes(4))), source.choice(AGENTS)) for _ in range(5000)]
    while len(text) < length:
        now += datetime.timedelta(seconds=source.expovariate(200))
        service, pod = source.choice(pods)
        user, address, agent = source.choice(users)
        status, level, message = source.choice(ENDINGS)
        text += json.dumps({
            "time": now.isoformat(), "level": level, "service": service, "pod": pod, "message": message,
            "trace_id": source.randbytes(16).hex(), "method": source.choice(("GET", "GET", "GET", "POST", "PUT")),
            "path": source.choice(ROUTES).format(source.randrange(50_000)), "status": status,
            "duration_ms": round(source.lognormvariate(3, 1), 2), "bytes": int(source.lognormvariate(8, 1.5)),
            "user_id": user, "remote_address": address, "user_agent": agent}, separators=(",", ":")).encode() + b"\n"
    return bytes(text[:length])
