"""Holds the results of a run against expectations.txt and prints the verdict on each case.

    compare.py EXPECTATIONS COLLECTED RESULTS [--some]

`--some`: only some cases were asked for; those that did not run are no difference.

A line of the expectations is a case, white space, and its class:

    pass               passes
    pass-with:FEATURE  passes when the server was built with this feature of Cargo.toml; one without answers 501, and is left alone
    empty:FEATURE      passes before the feature is there, because it asks for a refusal only; proves nothing
    waits:FEATURE      does not pass before the feature is there
    not-s3:REASON      asks for something that is not S3; it is not run

Every collected case must have a line and every line a collected case. A case that should wait and passes is as
unexpected as one that should pass and does not: the list is to be true. Exit status 1 on any difference.
"""

import collections
import json
import sys


def read_expectations(path):
    expected = {}
    with open(path, encoding="utf-8") as file:
        for number, line in enumerate(file, 1):
            line = line.strip()
            if not line or line.startswith("#"):
                continue
            name, kind = line.rsplit(None, 1)
            if kind.split(":")[0] not in ("pass", "pass-with", "empty", "waits", "not-s3") or (kind != "pass" and ":" not in kind):
                sys.exit(f"{path}:{number}: no such class: {kind}")
            if name in expected:
                sys.exit(f"{path}:{number}: {name} is there twice")
            expected[name] = kind
    return expected


def main():
    expected = read_expectations(sys.argv[1])
    with open(sys.argv[2], encoding="utf-8") as file:
        collected = {line.split("\t")[0] for line in file if line.strip()}
    with open(sys.argv[3], encoding="utf-8") as file:
        results = json.load(file)
    cases = results["cases"]

    verdicts = collections.Counter()
    for name in sorted(expected.keys() | collected):
        if name not in expected:
            verdict = "FAILED", "collected, without a line in the expectations"
        elif name not in collected:
            verdict = "FAILED", "in the expectations, not collected"
        elif name in cases:
            verdict = judge(expected[name], cases[name])
        elif expected[name].startswith("not-s3:") or "--some" in sys.argv[4:]:
            continue
        else:
            verdict = "FAILED", "not run"
        word, reason = verdict
        verdicts[word] += 1
        print(f"{word:<8}s3-tests: {name}", *(f"        | {line}" for line in reason.splitlines()), sep="\n")

    kinds = collections.Counter(kind for kind in expected.values())
    built_in = sum(count for kind, count in kinds.items() if kind.startswith("pass-with:"))
    waits = sum(count for kind, count in kinds.items() if kind.startswith("waits:"))
    empty = sum(count for kind, count in kinds.items() if kind.startswith("empty:"))
    foreign = sum(count for kind, count in kinds.items() if kind.startswith("not-s3:"))
    by_feature = ", ".join(f"{kind[6:]} {count}" for kind, count in sorted(kinds.items()) if kind.startswith("waits:"))
    print(f"{len(collected)} cases: {kinds['pass'] + built_in} expected to pass, {empty} to pass without proving anything,")
    print(f"  {waits} wait ({by_feature}), {foreign} are not S3")
    if results["unclean"]:
        print(f"{results['unclean']} tests left buckets behind")
    print(f"{verdicts['ok']} passed, {verdicts['FAILED']} failed, {verdicts['skipped']} skipped")
    sys.exit(1 if verdicts["FAILED"] else 0)


def judge(kind: str, case: dict) -> tuple[str, str]:
    """Returns `ok`, `FAILED` or `skipped` for a case that has run, and the reason. Only a pass that proves something is `ok`."""
    kind, _, feature = kind.partition(":")
    passed = case["outcome"] == "passed"
    if kind == "pass-with" and lacks(case, feature):
        return "skipped", f"the server was built without the feature {feature}"
    if kind == "waits":
        return ("FAILED", "should wait and passed: make its line say so") if passed else ("skipped", f"waits for {feature}")
    if not passed:
        return "FAILED", f"should pass and did not: {case.get('reason', '')}"
    return ("skipped", f"proves nothing without {feature}") if kind == "empty" else ("ok", "")


def lacks(case, feature):
    """Whether the server said that it was built without a feature, which is named as the query is that asks for it."""
    return any(missing.endswith(f"?{feature}") for missing in case.get("missing", []))


if __name__ == "__main__":
    main()
