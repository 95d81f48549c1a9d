"""What targets cannot take or keep, each with its cause. Any other refusal or difference fails the table."""

import re
from collections.abc import Mapping
from collections.abc import Sequence
from dataclasses import dataclass

from kinds import SHAPES
from kinds import Kind


@dataclass(frozen=True)
class Known:
    """A refusal that Holdall cannot avoid."""

    # Empty for all targets.
    targets: Sequence[str]
    # The kinds that it applies to: the values for some dimensions.
    values: Mapping[str, Sequence[str]]
    # A regular expression for the reason that `holdall replication failures` shows.
    reason: str
    cause: str


MINIO = ("MinIO", "MinIO with KMS")
ENCRYPTED = {"encryption": ("SSE-S3", "SSE-KMS")}
WITH_PARTS = [name for name, shape in SHAPES.items() if shape.is_multipart() or shape.appends]

KNOWN = [
    Known((), {"encryption": ("SSE-C",)}, "SSE-C", "only its owner can read an object with SSE-C"),
    Known(("MinIO",), ENCRYPTED, "NotImplemented", "MinIO encrypts only with a KMS"),
    Known(MINIO, {"key": ("a/../b", "a/./b")}, "XMinioInvalidResourceName", "MinIO stores keys as paths, without `.` and `..`"),
    Known(MINIO, {"key": ("a//b", "long segment")}, "XMinioInvalidObjectName", "MinIO stores keys as paths, with names of 1 to 255 bytes"),
    Known(MINIO, {"key": ("leading slash",)}, "slash", "MinIO would remove the leading slash, and write another key"),
    Known(MINIO, {"key": ("suffix of MinIO's folders",)}, "__XLDIR__", "MinIO would read the suffix as a slash, and write another key"),
    Known(MINIO, {"key": ("trailing slash",), "shape": WITH_PARTS}, "XMinioInvalidObjectName",
          "MinIO takes a key with a trailing slash for a folder, which cannot have parts"),
    Known(MINIO, {"tags": ("Unicode",)}, "InvalidTag", "MinIO allows only ASCII in tags"),
    Known(MINIO, {"metadata": ("2 KB",)}, "MetadataTooLarge", "MinIO counts the prefix `x-amz-meta-` towards the 2 KB"),
    Known(("Ceph",), ENCRYPTED, "InvalidRequest|the target has a later version", "Ceph encrypts only with TLS and a KMS"),
]


def as_kept_by(target: str, fields: Mapping[str, object]) -> dict[str, object]:
    """Returns the fields of a version as a target returns them. It changes these without an error, whoever writes them."""
    kept = dict(fields)
    if target in MINIO:
        kept.pop("x-amz-website-redirect-location", None)
        if kept.get("expires") == "0":
            del kept["expires"]
    if target == "Ceph":
        kept = {name.replace("_", "-"): value for name, value in kept.items()}
    return kept


def cause_of(target: str, kind: Kind, reason: str) -> str | None:
    """Returns the cause of a refusal, if it is a known one."""
    for known in KNOWN:
        is_kind = all(kind[name] in values for name, values in known.values.items())
        if (target in known.targets or not known.targets) and is_kind and re.search(known.reason, reason):
            return known.cause
    return None
