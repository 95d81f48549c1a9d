"""Generates the kinds of objects that a bucket can hold. writer.py writes them."""

import itertools
import random
from collections.abc import Mapping
from collections.abc import Sequence
from dataclasses import dataclass
from urllib.parse import quote

from digests import ALGORITHMS
from digests import types_of

MIB = 1 << 20
PART = 5 * MIB


@dataclass(frozen=True)
class Shape:
    """How the content of an object comes about."""

    # The number and the size of each part, or the size of a single PUT.
    content: Mapping[int, int] | int
    appends: Sequence[int] = ()
    # One of "rename", "copy", "copy onto itself" and "copy parts".
    then: str = ""

    def is_multipart(self) -> bool:
        """Returns whether the object begins as a multipart upload."""
        return not isinstance(self.content, int)


SMALL = {
    "single": Shape(1000),
    "empty": Shape(0),
    "one part": Shape({1: 1000}),
    "one empty part": Shape({1: 0}),
    "one part, number 7": Shape({7: 1000}),
    "appended to single": Shape(5, (5, 70_000)),
    "appended between": Shape(70_000, (5, 70_000)),
    "appended to empty": Shape(0, (100,)),
    "appended to one part": Shape({1: 1000}, (100,)),
    "renamed single": Shape(1000, then="rename"),
    "renamed appended": Shape(100, (100,), "rename"),
    "CopyObject": Shape(200_000, then="copy"),
    "UploadPartCopy": Shape({1: 1000}, then="copy parts"),
}
LARGE = {
    "large single": Shape(PART + 1),
    "equal parts": Shape({1: PART, 2: PART}),
    "unequal parts": Shape({1: PART + 777, 2: PART, 3: 1}),
    "gaps in part numbers": Shape({2: PART, 10_000: 1000}),
    "large appended to large": Shape(PART, (PART,)),
    "large appended to small": Shape(100, (PART,)),
    "small appended to parts": Shape({1: PART, 2: 1000}, (100,)),
    "large appended to parts": Shape({1: PART, 3: 1000}, (PART,)),
    "renamed parts": Shape({1: PART, 2: 1000}, then="rename"),
    "CopyObject of parts": Shape({1: PART, 2: 1000}, then="copy"),
    "parts copied onto themselves": Shape({1: PART, 2: 1000}, then="copy onto itself"),
    "UploadPartCopy, two parts": Shape({1: PART, 2: 1000}, then="copy parts"),
}
SHAPES = SMALL | LARGE

# A CRC with two types has a value for each. A single PUT has no type, so it takes only the first.
CHECKSUMS = ["none", *(f"{algorithm} {kind}" for algorithm in ALGORITHMS for kind in types_of(algorithm))]

# `#` stands for the four digits that make the key unique.
KEYS = {
    "plain": "#",
    "spaces": " # two  spaces ",
    "plus and percent": "#a+b%20c%2Fd%",
    "Unicode": "#ключ/日本語/e\u0301é😀",
    "XML and URL syntax": "#&<a>;'\"?b=c*[]{}|^`~:@$,",
    "backslash": "#a\\b",
    "a//b": "#//b",
    "a/../b": "#/a/../b",
    "a/./b": "#/./b",
    "leading slash": "/#",
    "suffix of MinIO's folders": "#__XLDIR__",
    "trailing slash": "#/",
    "tab and line ends": "#a\tb\nc\rd",
    "control characters": "#\x01\x1f\x7f",
    "long segment": "#" + "s" * 300,
    "1024 bytes": "#" + ("/" + "k" * 203) * 5,
    "a and a/b": "#/b",
}

METADATA: dict[str, dict[str, str]] = {
    "none": {},
    "user metadata": {"x-amz-meta-colour": "blue", "x-amz-meta-under_score.dot": "a  b, c=\"d\""},
    "empty value": {"x-amz-meta-empty": ""},
    "UTF-8": {"x-amz-meta-name": "Grüße 日本", "content-disposition": 'attachment; filename="Grüße.txt"'},
    "RFC 2047": {"x-amz-meta-name": "=?UTF-8?B?R3LDvMOfZQ==?="},
    "2 KB": {"x-amz-meta-full": "m" * 2044},
    "content headers": {"content-type": "text/html; charset=utf-8", "cache-control": "max-age=60, public",
                        "content-disposition": 'attachment; filename="a b.html"', "content-language": "de-CH",
                        "expires": "Thu, 01 Jan 2032 00:00:00 GMT"},
    "Content-Encoding": {"content-encoding": "gzip"},
    "Expires that is no date": {"expires": "0"},
    "redirect": {"x-amz-website-redirect-location": "/elsewhere"},
    **{name: {"x-amz-storage-class": name} for name in ("REDUCED_REDUNDANCY", "STANDARD_IA", "GLACIER")},
}

TAGS: dict[str, dict[str, str]] = {
    "none": {},
    "two": {"colour": "blue", "empty": ""},
    "signs": {"a b+c": "d=e/f:g@h +"},
    "Unicode": {"größe": "日本"},
    "ten long ones": {str(number) * 128: "v" * 256 for number in range(10)},
}

# The first value of each dimension is the plain one.
DIMENSIONS: dict[str, Sequence[str]] = {
    "shape": list(SHAPES),
    "checksum": CHECKSUMS,
    "encryption": ["none", "SSE-S3", "SSE-KMS", "SSE-C"],
    "key": list(KEYS),
    "metadata": list(METADATA),
    "tags": list(TAGS),
    "retention": ["none", "GOVERNANCE", "COMPLIANCE"],
    "hold": ["none", "ON", "OFF"],
    "versions": ["one", "over another", "under another", "under a marker", "over a marker"],
    # When the object gets its tags, retention and hold. "Later" is after the target has the object.
    "time": ["with the object", "before the target", "right after the object", "later", "replaced later"],
}

# Some targets refuse values of these dimensions, and a refused object shows nothing about its other values. So a kind has an
# unusual value here only if it is generated for that value.
REFUSABLE = ("encryption", "key", "metadata", "tags")

Kind = dict[str, str]
Group = tuple[str, ...]

PLAIN: Kind = {name: values[0] for name, values in DIMENSIONS.items()}


def generate(is_quick: bool) -> list[Kind]:
    """Returns the kinds. They are the same in each run."""
    core = ("shape", "checksum", "encryption")
    if is_quick:
        small: list[Group] = [("shape", "encryption"), ("key",), ("metadata",), ("tags",), ("checksum",), ("retention", "time"),
                              ("hold", "time"), ("versions", "time")]
        return _cover(SMALL, small) + _cover(LARGE, [("encryption",), ("shape",), ("checksum",)])
    pairs = [pair for pair in itertools.combinations(DIMENSIONS, 2) if pair != ("key", "metadata")]
    large = [*itertools.combinations(core, 2), ("shape", "retention"), ("shape", "time")]
    return _cover(SMALL, [core, *pairs]) + _cover(LARGE, large)


def _cover(shapes: Mapping[str, Shape], groups: Sequence[Group]) -> list[Kind]:
    """Returns kinds that have every possible combination of values in each group of dimensions."""
    choice, dimensions = random.Random(0), {**DIMENSIONS, "shape": list(shapes)}
    wanted = [(group, values) for group in groups for values in itertools.product(*(dimensions[name] for name in group))]
    missing, kinds = set(wanted), []

    def covered(kind: Kind) -> set[tuple[Group, tuple[str, ...]]]:
        unusual = {name for name in REFUSABLE if kind[name] != PLAIN[name]}
        return missing & {(group, tuple(kind[name] for name in group)) for group in groups if unusual.issubset(group)}

    # Combinations with refusable dimensions come first, and the kinds for them are chosen to cover the most.
    for group, values in sorted(wanted, key=lambda item: -len(set(item[0]) & set(REFUSABLE))):
        if (group, values) in missing:
            fixed = {name: PLAIN[name] for name in REFUSABLE} | dict(zip(group, values, strict=True))
            tries = ({name: fixed.get(name) or choice.choice(of) for name, of in dimensions.items()} for _ in range(30))
            if best := max(filter(_is_possible, tries), key=lambda kind: len(covered(kind)), default=None):
                missing -= covered(best)
                kinds.append(best)
    return kinds


def _is_possible(kind: Kind) -> bool:
    algorithm, _, checksum_type = kind["checksum"].partition(" ")
    return algorithm == "none" or SHAPES[kind["shape"]].is_multipart() or checksum_type == types_of(algorithm)[0]


def key_of(kind: Kind, number: int) -> str:
    """Returns the key of an object. All keys that belong to it contain its number."""
    return KEYS[kind["key"]].replace("#", f"{number:04}")


def describe(kind: Kind) -> str:
    """Returns the values of a kind that are not the plain ones."""
    return "; ".join(f"{name}: {value}" for name, value in kind.items() if name == "shape" or value != PLAIN[name])


def in_common(kinds: Sequence[Kind]) -> str:
    """Returns the values that some kinds are limited to. It helps to find the cause of a fault."""
    values = {name: sorted({kind[name] for kind in kinds}) for name in DIMENSIONS}
    return "; ".join(f"{name}: {' or '.join(found)}" for name, found in values.items()
                     if len(found) <= min(4, len(DIMENSIONS[name]) - 1, len(kinds) - 1) and PLAIN[name] not in found)


def tagging_header(tags: Mapping[str, str]) -> str:
    """Returns the value of `x-amz-tagging`."""
    return "&".join(f"{quote(name, safe='')}={quote(value, safe='')}" for name, value in tags.items())
