"""Condenses an OpenAPI document to the facts on which a program can depend, such as ("response Node.port", "integer").

An addition to the API only adds facts. A change that can break a program removes one."""
METHODS = ("get", "put", "post", "delete", "patch", "head", "options")


class Condenser:
    def __init__(self, document):
        self.document, self.facts, self.visited = document, set(), set()

    def resolve(self, item):
        while "$ref" in item:
            _, _, kind, name = item["$ref"].split("/")
            item = self.document["components"][kind][name]
        return item

    def add_operation(self, place, operation, shared_parameters):
        self.facts.add((place, "id=" + operation["operationId"]))
        parameters = [self.resolve(one) for one in shared_parameters + operation.get("parameters", [])]
        self.add_required(place, [one["name"] for one in parameters if one.get("required")])
        for parameter in parameters:
            self.add_schema(f"{place} {parameter['in']} {parameter['name']}", parameter["schema"], "request")
        body = self.resolve(operation.get("requestBody", {}))
        if not body.get("required"):
            self.facts.add((place, "needs-no-body"))
        self.add_content(f"{place} body", body, "request")
        for status, response in operation["responses"].items():
            name = response.get("$ref", "").rpartition("/")[2]
            self.facts.add((place, f"{status}={name}" if name else status))
            self.add_response(name or f"{place} {status}", self.resolve(response))

    def add_response(self, place, response):
        self.add_content(place, response, "response")
        for name, header in response.get("headers", {}).items():
            header = self.resolve(header)
            self.add_schema(f"{place} header {name}", header["schema"], "response", header.get("required"))

    def add_content(self, place, message, direction):
        for media_type, content in message.get("content", {}).items():
            self.add_schema(f"{place} {media_type}", content.get("schema", {}), direction)

    def add_required(self, place, names):
        """All names are one fact, so that it is lost when a request needs one more."""
        self.facts.add((place, "needs=" + ",".join(sorted(names))))

    def add_schema(self, place, schema, direction, always=False):
        if always:
            self.facts.add((place, "always"))
        if direction == "response" and self.types(schema) and "null" not in self.types(schema):
            self.facts.add((place, "not-null"))
        self.add_alternative(place, schema, direction)

    def types(self, schema):
        schema = self.resolve(schema)
        own = schema.get("type", [])
        return {own} if isinstance(own, str) else set(own).union(*map(self.types, alternatives(schema)))

    def add_alternative(self, place, schema, direction):
        if "$ref" in schema:
            name = schema["$ref"].rpartition("/")[2]
            self.facts.add((place, name))
            if (direction, name) not in self.visited:
                self.visited.add((direction, name))
                self.add_schema(f"{direction} {name}", self.resolve(schema), direction)
            return
        if alternatives(schema):
            for alternative in alternatives(schema):
                self.add_alternative(place, alternative, direction)
        else:
            self.facts.update((place, kind) for kind in self.types(schema) or ["any"])
        values = schema.get("enum", [schema["const"]] if "const" in schema else [])
        self.facts.update((place, f"={value}") for value in values)
        required = schema.get("required", [])
        if direction == "request" and "properties" in schema:
            self.add_required(place, required)
        for name, field in schema.get("properties", {}).items():
            self.add_schema(f"{place}.{name}", field, direction, direction == "response" and name in required)
        for keyword, suffix in (("items", "[]"), ("additionalProperties", ".*")):
            if isinstance(schema.get(keyword), dict):
                self.add_schema(place + suffix, schema[keyword], direction)


def alternatives(schema):
    return schema.get("anyOf", []) + schema.get("oneOf", [])


def openapi_facts(document):
    condenser = Condenser(document)
    for path, item in document["paths"].items():
        for method in METHODS:
            if method in item:
                condenser.add_operation(f"{method.upper()} {path}", item[method], item.get("parameters", []))
    return condenser.facts
