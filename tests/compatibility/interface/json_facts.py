"""Condenses a JSON document to facts, such as ("muster wait.source", "url=string")."""
import json

TYPES = {dict: "object", list: "array", str: "string", bool: "boolean", int: "integer", float: "number",
         type(None): "null"}
REGISTERED = ("address", "host_name", "port", "secure_port", "vip_address", "zone", "metadata", "check")


def json_facts(place, document, is_fixed):
    """Each field with its type, or with its value if `is_fixed(name)`. The items of an array share one place."""
    for item in document if isinstance(document, list) else []:
        if isinstance(item, (dict, list)):
            yield from json_facts(f"{place}[]", item, is_fixed)
    for name, value in document.items() if isinstance(document, dict) else []:
        has_objects = any(isinstance(one, dict) for one in (value if isinstance(value, list) else [value]))
        if is_fixed(name) and not has_objects:
            yield place, f"{name}={word(value)}"
        else:
            count = f"({len(value)})" if is_fixed(name) and isinstance(value, list) else ""
            yield place, f"{name}={TYPES[type(value)]}{count}"
            yield from json_facts(f"{place}.{name}", value, is_fixed)


def registration_facts(daemon, service, port=None):
    """How the native API shows what the checked instances of a service have registered. `port` differs in each run."""
    for one in daemon.get(f"/v1/services/{service}").json().get("instances", []):
        one["check"].pop("last", None)
        for fact in json_facts(f"instance {service}/{one['id']}", {name: one[name] for name in REGISTERED},
                               lambda _: True):
            yield tuple(text.replace(str(port), "PORT") if port else text for text in fact)


def word(value):
    return json.dumps(value, separators=(",", ":")).replace(" ", r"\u0020")
