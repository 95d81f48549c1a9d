"""The permissions that docs/guides/replication.md lists for the key of a target. The tests give the key no others."""

import pathlib
import re

PAGE = pathlib.Path(__file__).resolve().parents[2] / "docs/guides/replication.md"
MAKERS = ("Holdall", "MinIO", "AWS", "Ceph")
ACCESS_KEY = "COPIERKEY"


def actions(maker: str) -> list[str]:
    """Returns the actions for a target. A sentence or a row of a table that names makers applies only to them."""
    found: set[str] = set()
    for sentence in re.split(r"\.\s|\|\n|\n\n", PAGE.read_text(encoding="utf-8")):
        named = [name for name in MAKERS if name in sentence]
        if not named or maker in named:
            found.update(re.findall(r"`(s3:\w+)`", sentence))
    return sorted(found)


def statement(maker: str) -> dict[str, object]:
    """Returns the statement of a policy that allows these actions in the bucket `photos`."""
    return {"Effect": "Allow", "Action": actions(maker), "Resource": ["arn:aws:s3:::photos", "arn:aws:s3:::photos/*"]}
