#!/usr/bin/env python3
"""Rewrites the manual's pages on the operations and schemas of the native API from openapi.json.

Each operation needs two extensions. `x-roles` lists the sets of roles of which a token must have one. `x-example` has
the `target` of a request, and its `body` if it takes one."""
import json
import shlex
from collections import Counter
from collections.abc import Iterator
from pathlib import Path
from typing import Any

Json = dict[str, Any]

ROOT = Path(__file__).resolve().parents[2]
DOCUMENT: Json = json.loads(Path(__file__).with_name("openapi.json").read_text(encoding="utf-8"))
SCHEMAS_PAGE = "native-api-schemas.md"
WIDTH = 116
GENERATED = "`proto/v1/reference.py` generates this page from [the OpenAPI document](../../proto/v1/openapi.json)."
OPERATIONS_HEAD = f"""# Operations of the native API

[The native API](native-api.md) explains the conventions and the [errors](native-api.md#errors).
[Schemas]({SCHEMAS_PAGE}) describes the fields. If your node requires tokens, add
`-H "Authorization: Bearer $TOKEN"` to the examples, and use a token with the operation's [role](roles.md).

{GENERATED}"""
SCHEMAS_HEAD = f"""# Schemas of the native API

This page describes the request and response bodies of the [operations](native-api-operations.md). A field in bold is
required in a request, and always present in a response. A nested field in bold is absent if its parent object is.

{GENERATED}"""
# Nearly every operation can get these, so they would only bury its own errors.
GENERAL_ERRORS = {"400", "401", "403", "405", "408", "412", "413", "415", "417", "429", "431", "500", "503"}
# Many operations return an instance. Only these show it in their example.
SHOW_THE_INSTANCE = {"PUT /v1/services/{service}/instances/{id}", "PUT /v1/services/{service}/instances/{id}/drain"}
# The responses from which the console and the CLI make their overviews. Few programs read them, so the page of the
# schemas only names them.
OVERVIEWS = ("Alerts", "CallEnd", "Calls", "Diff", "HostPage", "InstancePage", "InstanceRow", "OverrideList",
             "SelfPreservation", "Summary", "WatcherList")
# The types of fields that only responses fill.
IGNORED_TYPES = {f"[{name}]({SCHEMAS_PAGE}#{name.lower()})" for name in ("Shown", "ShownObjects")}


def resolved(item: Json) -> Json:
    if "$ref" not in item:
        return item
    _, _, kind, name = item["$ref"].split("/")
    return {**DOCUMENT["components"][kind][name], **item}


def operations() -> Iterator[tuple[str, str, Json]]:
    """The method, path and description of each, with the parameters of its path."""
    for path, item in DOCUMENT["paths"].items():
        for method, operation in item.items():
            if method != "parameters":
                parameters = item.get("parameters", []) + operation.get("parameters", [])
                yield method.upper(), path, {**operation, "parameters": parameters}


def table(head: list[str], rows: list[list[str]]) -> str:
    lines = ["| " + " | ".join(" ".join(cell.split()).replace("|", "\\|") for cell in row) + " |"
             for row in (head, *rows)]
    return "\n".join([lines[0], "|---" * len(head) + "|", *lines[1:]])


def alternatives(schema: Json) -> list[Json]:
    return [*schema.get("anyOf", []), *schema.get("oneOf", [])]


def type_of(schema: Json) -> str:
    if "$ref" in schema:
        name = schema["$ref"].rpartition("/")[2]
        return f"[{name}]({SCHEMAS_PAGE}#{'overviews' if name in OVERVIEWS else name.lower()})"
    if "enum" in schema or "const" in schema:
        values = schema.get("enum", [schema.get("const")])
        return ", ".join(f"`{value if isinstance(value, str) else json.dumps(value)}`" for value in values)
    if alternatives(schema):
        return " or ".join(dict.fromkeys(map(type_of, alternatives(schema))))
    kinds = schema.get("type", "any")
    names = {"array": f"array of {type_of(schema['items'])}"} if "items" in schema else {}
    if "minimum" in schema and "maximum" in schema:
        names["integer"] = f"integer ({schema['minimum']} to {schema['maximum']})"
    if schema.get("maxItems") == 0:
        names["array"] = "`[]`"
    return " or ".join(names.get(kind, kind) for kind in ([kinds] if isinstance(kinds, str) else kinds))


def meaning(described: Json, schema: Json) -> str:
    default = f" Default: `{json.dumps(schema['default'])}`." if "default" in schema else ""
    return f"{described.get('description', '')}{default}"


def fields(schema: Json, path: str = "") -> Iterator[list[str]]:
    """A row for each field, also of the objects within it that have no name of their own."""
    for name, field in schema.get("properties", {}).items():
        full = f"{path}.{name}" if path else name
        yield [f"**`{full}`**" if name in schema.get("required", []) else f"`{full}`", type_of(field),
               meaning(field, field)]
        yield from fields(field, full)
    variants = [list(fields(alternative, path)) for alternative in alternatives(schema)]
    for number, rows in enumerate(variants):
        yield from (row for row in rows if number == 0 or not all(row in other for other in variants))
    for key, suffix in (("items", "[]"), ("additionalProperties", ".KEY")):
        if isinstance(schema.get(key), dict):
            yield from fields(schema[key], path + suffix)


def compact(value: Any, indent: str = "") -> str:
    """JSON with as many members on each line as fit."""
    flat = json.dumps(value)
    if not isinstance(value, dict | list) or len(indent + flat) < WIDTH - 20:  # leaves room for its key
        return flat
    inner = indent + "  "
    members = ([f"{json.dumps(key)}: {compact(one, inner)}" for key, one in value.items()] if isinstance(value, dict)
               else [compact(one, inner) for one in value])
    lines: list[str] = []
    for member in members:
        if lines and "\n" not in lines[-1] + member and len(lines[-1] + member) < WIDTH:
            lines[-1] += ", " + member
        else:
            lines.append(inner + member)
    return flat[0] + "\n" + ",\n".join(lines) + "\n" + indent + flat[-1]


def body_of(message: Json) -> str:
    types = (type_of(content.get("schema", {})) if kind.endswith("json") else f"`{kind}`"
             for kind, content in message.get("content", {}).items())
    return " or ".join(dict.fromkeys(types))


def response_examples(operation: Json) -> list[Any]:
    return [content["example"] for response in operation["responses"].values()
            for content in response.get("content", {}).values() if "example" in content]


def example(method: str, path: str, operation: Json) -> str:
    request = operation["x-example"]
    words = ["curl", *(["-X", method] if method != "GET" else []), "localhost:8761" + request["target"]]
    if "application/octet-stream" in operation["responses"].get("200", {}).get("content", {}):
        words += ["-o", "FILE"]
    body = f" \\\n       -d {shlex.quote(json.dumps(request['body']))}" if "body" in request else ""
    shown = [one.strip() if isinstance(one, str) else compact(one) for one in response_examples(operation)]
    if (body_of(resolved(operation["responses"].get("200", {}))).startswith("[Instance]")
            and f"{method} {path}" not in SHOW_THE_INSTANCE):
        shown = [json.dumps({key: one[key] for key in ("service", "id", "status")})[:-1] + ", …}"
                 for one in response_examples(operation)]
    return "\n".join(["```console", f"$ {shlex.join(words)}{body}", *shown, "```"])


def roles_of(operation: Json) -> str:
    return " or ".join(" and ".join(f"`{role}`" for role in roles) or "none" for roles in operation["x-roles"])


def parameter_table(parameters: list[Json]) -> str:
    return table(["parameter", "in", "type", "meaning"],
                 [[f"`{one['name']}`" + (" (required)" if one.get("required") else ""), one["in"],
                   type_of(one["schema"]), meaning(one, one["schema"])] for one in parameters])


def response_rows(operation: Json) -> list[tuple[str, str, str]]:
    return [(status, body_of(resolved(response)), resolved(response)["description"])
            for status, response in operation["responses"].items()
            if status not in GENERAL_ERRORS or "$ref" not in response]


def common_responses() -> list[tuple[str, str, str]]:
    """For each status from 300, its most frequent meaning, if several operations have that."""
    counts = Counter(row for _, _, operation in operations() for row in response_rows(operation))
    by_status = {row[0]: row for row, count in reversed(counts.most_common()) if count > 2 and row[0] >= "300"}
    return sorted(by_status.values())


def section(method: str, path: str, operation: Json) -> Iterator[str]:
    yield f"### `{method} {path}`"
    yield f"{operation['summary']}. {operation.get('description', '')}".strip()
    facts = [f"* Role: {roles_of(operation)}"]
    if "requestBody" in operation:
        facts.append(f"* Request body: {body_of(operation['requestBody'])}")
    if shared := [f"`{resolved(one)['name']}`" for one in operation["parameters"] if "$ref" in one]:
        facts.append(f"* [Common parameters](#common-parameters): {', '.join(shared)}")
    common = common_responses()
    responses = response_rows(operation)
    facts += [f"* Response {status}: {text} {body and f'Body: {body}'}".strip()
              for status, body, text in responses if (status, body, text) not in common]
    if statuses := [row[0] for row in responses if row in common]:
        facts.append(f"* [Common responses](#common-responses): {', '.join(statuses)}")
    yield "\n".join(facts)
    if own := [one for one in operation["parameters"] if "$ref" not in one]:
        yield parameter_table(own)
    yield example(method, path, operation)


def operations_page() -> Iterator[str]:
    yield OPERATIONS_HEAD
    for tag in DOCUMENT["tags"]:
        tagged = [one for one in operations() if tag["name"] in one[2]["tags"]]
        yield f"## {tag['description']}"
        yield table(["operation", "purpose"],
                    [[f"[`{method} {path}`](#{method.lower()}-{path.translate(str.maketrans('', '', '/{}.'))})",
                      operation["summary"]] for method, path, operation in tagged])
        for one in tagged:
            yield from section(*one)
    yield "## Common parameters"
    yield parameter_table(list(DOCUMENT["components"]["parameters"].values()))
    yield "## Common responses"
    yield table(["response", "body", "meaning"], [list(row) for row in common_responses()])


def schemas_page() -> Iterator[str]:
    yield SCHEMAS_HEAD
    for name, schema in sorted(DOCUMENT["components"]["schemas"].items()):
        if name in OVERVIEWS:
            continue
        yield f"## {name}"
        yield f"{schema.get('description', '')} Type: {type_of(schema)}.".strip()
        rows = list(fields(schema))
        ignored = [row for row in rows if row[1] in IGNORED_TYPES and not row[2]]
        if rows:
            yield table(["field", "type", "meaning"], [row for row in rows if row not in ignored])
        if ignored:
            names = ", ".join(row[0] for row in ignored)
            yield f"A request may also have these fields, which [the node ignores](#shown): {names}."
    yield "## Overviews"
    yield ("The console and the CLI make their overviews from these schemas, whose fields are in "
           f"[the OpenAPI document](../../proto/v1/openapi.json): {', '.join(OVERVIEWS)}.")


def pages() -> dict[Path, str]:
    return {ROOT / "docs" / "reference" / name: "\n\n".join(blocks) + "\n"
            for name, blocks in (("native-api-operations.md", operations_page()), (SCHEMAS_PAGE, schemas_page()))}


if __name__ == "__main__":
    for page, text in pages().items():
        page.write_text(text, encoding="utf-8")
