"""Reads the routes of the server from the tables in its source code."""

import pathlib
import re

CRATES = pathlib.Path(__file__).resolve().parents[2] / "crates"
METHODS = ("GET", "PUT", "POST", "DELETE")


def search(file: str, pattern: str) -> list[tuple[str, ...]]:
    """Returns the groups of all matches. A table that has moved or has a new form ends the program."""
    [source] = CRATES.glob(f"*/src/{file}")
    found = [match.groups() for match in re.finditer(pattern, source.read_text(), re.MULTILINE | re.DOTALL)]
    if not found:
        raise SystemExit(f"{source} has no routes that match {pattern}")
    return found


def s3_operations() -> list[str]:
    """Returns the operations of S3. The operation `Iam` stands for the actions of IAM and STS, which have their own lists."""
    return [name for (name,) in search("s3/operation.rs", r'^ +(\w+) "[\w:*]+";') if name != "Iam"]


def sub_resources(table: str) -> dict[str, tuple[str, str]]:
    """Returns the method and the sub-resource of each operation in a table. A method with a body has priority."""
    [(text,)] = search("api/s3/route.rs", rf"sub_resources! \{{ {table}_SUB_RESOURCES \{{(.*?)\}}\}}")
    rows = [(name, cells.split()) for name, cells in re.findall(r'"([\w-]+)":([^;]+);', text)]
    order = sorted(enumerate(METHODS), key=lambda column: column[1] in ("PUT", "POST"))
    return {cells[index]: (method, name) for index, method in order for name, cells in rows if cells[index] != "-"}


def actions(service: str) -> list[str]:
    """Returns the actions of `Iam` or `Sts`."""
    [(names,)] = search("api/iam/action.rs", rf"^ +{service}Action:(.*?)\}}")
    return names.split()


def match_arms(file: str) -> list[str]:
    """Returns `METHOD name` for each arm of a match on method and name. An arm without a name matches the id of a link."""
    arms = search(file, r'^ +\("([A-Z]+)", (?:"([^"]*(?:" \| "[^"]+)*)"|_, Some)')
    return [f"{method} {name}" for method, names in arms for name in ("share-links/ID" if names is None else names).split('" | "')]


def console_paths() -> list[str]:
    """Returns the paths of the console that are no calls: the page, its files, and each prefix below `/-/`."""
    [(prefixes,)] = search("console/mod.rs", r'Some\(\(("api"[^,]*), _\)\)')
    [(thumbnail,)] = search("console/thumbnails.rs", r'const PATH: &str = "([^"]+)"')
    return ["/", "/-/FILE", "/-/logo", thumbnail, *(f"/-/{prefix}/" for prefix in re.findall(r"\w+", prefixes) if prefix != "api")]


def admin_endpoints() -> dict[str, tuple[str, str]]:
    """Returns the method and the path of each operation of the admin API."""
    rows = search("api/admin/endpoints.rs", r'endpoint\(\s*"([A-Z]+)",\s*"([^"]+)",\s*Operation::(\w+)')
    return {name: (method, path) for method, path, name in rows}


def minio_probes() -> list[str]:
    """Returns the paths of MinIO's health checks and metrics."""
    found = search("api/minio/mod.rs", r'"(health/[a-z/]+)"') + search("api/minio/metrics.rs", r'"((?:v2|prometheus|metrics)/[a-z0-9/]+)"')
    return list(dict.fromkeys(path for (path,) in found))


def all_routes() -> list[str]:
    """Returns the names of all routes, each after the name of its API."""
    apis = {
        "s3": s3_operations(),
        "iam": actions("Iam"),
        "sts": actions("Sts"),
        "console": [*console_paths(), *match_arms("console/calls.rs"), *match_arms("console/share_links.rs"), *match_arms("console/users.rs"),
                    *(route.replace(" ", " account") for route in match_arms("console/account.rs")),
                    *(route.replace(" ", " files/") for route in dict.fromkeys(match_arms("console/file_calls.rs")))],
        "admin": list(admin_endpoints()),
        "minio": [*match_arms("api/minio/dispatch.rs"), *minio_probes()],
    }
    return [f"{api} {name}" for api, names in apis.items() for name in names]
