"""Points the SDKs of AWS in this process to a local server, and away from a real account."""

from __future__ import annotations

import contextlib
import os
import sys
from collections.abc import Iterator
from collections.abc import Mapping

# These variables keep the settings of a real account from sending requests to AWS.
ISOLATION = {
    "AWS_CONFIG_FILE": os.devnull,
    "AWS_SHARED_CREDENTIALS_FILE": os.devnull,
    "AWS_IGNORE_CONFIGURED_ENDPOINT_URLS": "false",
    "AWS_USE_FIPS_ENDPOINT": "false",
    "AWS_USE_DUALSTACK_ENDPOINT": "false",
}

# These variables of a real account have no harmless value, so they must be removed.
ACCOUNT = dict.fromkeys(["AWS_SESSION_TOKEN", "AWS_SECURITY_TOKEN", "AWS_CREDENTIAL_EXPIRATION", "AWS_PROFILE", "AWS_DEFAULT_PROFILE"])

# The patches that have not ended. They can end in any order, and the last one applies.
_patches: list[Mapping[str, str | None]] = []
# The values that this module has set, and those that apply without a patch. `None` is a missing variable.
_applied: dict[str, str | None] = {}
_original: dict[str, str | None] = {}


def variables(endpoint: str, access_key: str, secret_key: str, region: str) -> dict[str, str]:
    """Returns the variables that connect the SDKs of AWS and aws-cli to a server."""
    hosts = (os.environ.get("no_proxy") or os.environ.get("NO_PROXY") or "").split(",")
    direct = "*" if hosts == ["*"] else ",".join(dict.fromkeys(filter(None, [*hosts, "127.0.0.1"])))
    return {
        **ISOLATION,
        **dict.fromkeys(["no_proxy", "NO_PROXY"], direct),
        **dict.fromkeys(["AWS_ENDPOINT_URL", "AWS_ENDPOINT_URL_S3"], endpoint),
        **dict.fromkeys(["AWS_REGION", "AWS_DEFAULT_REGION"], region),
        "AWS_ACCESS_KEY_ID": access_key,
        "AWS_SECRET_ACCESS_KEY": secret_key,
    }


@contextlib.contextmanager
def patch(values: Mapping[str, str], *, is_fallback: bool = False) -> Iterator[None]:
    """Sets the result of `variables` until the end of the block. A fallback applies only while no other patch does."""
    own = {**values, **ACCOUNT}
    _patches.insert(0 if is_fallback else len(_patches), own)
    _apply()
    try:
        yield
    finally:
        _patches[:] = [other for other in _patches if other is not own]
        _apply()


def patch_for_good(values: Mapping[str, str]) -> None:
    """Sets the result of `variables` until the process ends, except while a later patch applies."""
    _patches.append({**values, **ACCOUNT})
    _apply()


def overridden() -> list[str]:
    """Returns the variables of the current patch that somebody else has changed, except those for the region and for proxies."""
    return [name for name, value in _applied.items() if os.environ.get(name) != value and not name.upper().endswith(("REGION", "PROXY"))]


def _apply() -> None:
    global _applied
    for name in _patches[-1] if _patches else _applied:
        # Somebody else has set this value, so it returns after the last patch.
        if name not in _applied or os.environ.get(name) != _applied[name]:
            _original[name] = os.environ.get(name)
    values = dict(_patches[-1] if _patches else _original)
    for name, value in values.items():
        if value is None:
            os.environ.pop(name, None)
        else:
            os.environ[name] = value
    # boto3 keeps the first credentials that it reads.
    if values != _applied and (boto3 := sys.modules.get("boto3")):
        vars(boto3)["DEFAULT_SESSION"] = None
    _applied = values if _patches else {}
