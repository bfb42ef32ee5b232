"""Corrects what schemathesis cannot know from the description."""
import re
from urllib.parse import unquote

import schemathesis

LENGTHS = {"service": 255, "id": 512}
NUMBERS = {"port", "secure_port", "disabled_port", "disabled_secure_port", "number", "country_id", "incarnation", "interval_s",
           "duration_s", "ttl_s"}


def within_limits(body: object) -> object:
    """A number in quotes has the limits of its field, which OpenAPI cannot express. 7 is within all of them."""
    if not isinstance(body, dict):
        return body
    return {name: re.sub("[0-9]+", "7", value) if name in NUMBERS and isinstance(value, str) else within_limits(value)
            for name, value in body.items()}


@schemathesis.hook
def filter_body(context, body):
    """Drops empty arrays: they are valid, but schemathesis also generates them as invalid data."""
    return body != []


def is_too_long_only_in_bytes(text: str, limit: int) -> bool:
    return len(text) <= limit < len(text.encode(errors="replace"))


@schemathesis.hook
def filter_path_parameters(context, path_parameters):
    """Names are limited in bytes, but a schema can only count characters."""
    return not any(is_too_long_only_in_bytes(unquote(str((path_parameters or {}).get(name, ""))), length)
                   for name, length in LENGTHS.items())


@schemathesis.hook
def map_query(context, query):
    """A request that waits for a change would take up to a minute."""
    if query and isinstance(query.get("wait_ms"), int) and 100 < query["wait_ms"] <= 60_000:
        query["wait_ms"] = 100
    return query


def real_network(value):
    """The pattern for IPv6 networks also fits texts that are none."""
    if isinstance(value, list):
        return [real_network(one) for one in value]
    return "2001:db8::/32" if re.fullmatch(r"[0-9A-Fa-f]*:[0-9A-Fa-f:.]+/[0-9]{1,3}", str(value)) else value


PAGED_OPERATIONS = ("listServices", "searchInstances", "listHosts")


def fit_page(query):
    """A cursor comes from an earlier page, a page cannot wait, and `q` is limited in words and bytes."""
    if isinstance(query.get("after"), str):
        query["after"] = ""
    wait = str(query.get("wait_ms"))
    if query.keys() & {"limit", "after", "q", "health", "details"} and wait.isdecimal() and int(wait) <= 60_000:
        del query["wait_ms"]
    if isinstance(query.get("q"), str) and len(query["q"]) <= 200:
        query["q"] = query["q"][:15]
    fit_filters(query)


def fit_filters(query):
    """They share a limit of 100 values."""
    for name in ("service", "id", "address", "host", "zone", "renews_at"):
        values = query.get(name)
        if isinstance(values, list) and 20 < len(values) <= 100:
            query[name] = values[:5] + values[-5:]


def with_allowed_check(body):
    """A check excludes a lease. And checks.allow is empty here, so the node accepts only a check for which it neither
    connects nor resolves a name."""
    body = {name: value for name, value in body.items() if name != "lease"} | {"check": {"kind": "none"}}
    if body.get("host_name") is not None and body.get("address") is None:
        body["address"] = "127.0.0.1"
    return body


@schemathesis.hook
def before_call(context, case, kwargs):
    """If a body repeats the names of its path, they must be the same. OpenAPI cannot express this."""
    if case.query and "address" in case.query:
        case.query["address"] = real_network(case.query["address"])
    if case.query and case.operation.definition.raw.get("operationId") in PAGED_OPERATIONS:
        fit_page(case.query)
    if case.query and case.operation.path == "/v1/hosts/drain":
        fit_filters(case.query)
    if (case.query and case.operation.definition.raw.get("operationId") == "orphanedOverrides"
            and case.query.keys() & {"host", "address"} and case.meta and case.meta.generation.mode.is_positive):
        case.query = {name: case.query[name] for name in ("host", "address") if name in case.query}  # no pages of these
    if case.query and case.query.get("all") in (True, "true") and case.meta and case.meta.generation.mode.is_positive:
        case.query = {name: value for name, value in case.query.items() if name not in ("owner", "reason")}  # exclusive
    if within_limits(case.body) != case.body:  # after any assignment, schemathesis takes a missing body for a wrong one
        case.body = within_limits(case.body)
    if case.operation.definition.raw.get("operationId") not in ("register", "registerNew") or not isinstance(case.body, dict):
        return
    if case.body.get("check") and case.meta and case.meta.generation.mode.is_positive:
        case.body = with_allowed_check(case.body)
    # Names that the description forbids stay: they are to be refused.
    fitting = [name for name, length in LENGTHS.items()
               if isinstance(case.body.get(name), str) and len(case.body[name]) <= length]
    if fitting:
        case.body = {name: value for name, value in case.body.items() if name not in fitting}
