"""Reads the values of the Helm chart and the properties of the Spring starter from the sources in a checkout."""
import json
import re
from xml.etree import ElementTree

from openapi_facts import Condenser


def texts(folder, pattern):
    return "\n".join(path.read_text(encoding="utf-8") for path in sorted(folder.rglob(pattern)))


def chart_facts(checkout):
    """What the schema accepts, and which of these values the templates use."""
    chart = checkout / "deploy" / "helm"
    text = (chart / "values.schema.json").read_text(encoding="utf-8")
    definitions = json.loads(text)["definitions"]

    def inlined(schema):
        if "$ref" in schema:
            return definitions[schema["$ref"].rpartition("/")[2]]
        return {name: value for part in [schema, *schema.pop("allOf", [])] for name, value in part.items()}
    condenser = Condenser({})
    condenser.add_schema("values", json.loads(text, object_hook=inlined), "request")
    templates = texts(chart / "templates", "*")
    used = {f"values{path}" for path in re.findall(r"\.Values((?:\.\w+)+)", templates)}
    for names in re.findall(r'range \$key := list((?: "\w+")+)', templates):
        used.update(f"values.{name}" for name in re.findall(r"\w+", names))
    return condenser.facts | {(place, "used") for place in used}


def starter_facts(checkout):
    """The names that a program's build and settings have. The starter's unit tests check what the properties do."""
    starter = checkout / "client" / "spring"
    pom, sources = ElementTree.parse(starter / "pom.xml"), texts(starter, "src/main/**/*.java")
    modules = [ElementTree.parse(starter / one.text / "pom.xml") for one in pom.findall("{*}modules/{*}module")]
    facts = {("artifact", f"{pom.findtext('{*}groupId')}:{one.findtext('{*}artifactId')}") for one in modules}
    facts.update(("auto-configuration", name) for name in texts(starter, "src/main/**/*.imports").split())
    facts.update(("property", name) for name in re.findall(r'"((?:muster|eureka|spring)\.[a-z.-]+)"', sources))
    facts.update(("condition", name) for name in re.findall(r"@ConditionalOn\w*DiscoveryEnabled", sources))
    # These methods return the properties eureka.client.*.
    return facts | {("EurekaClientConfig", name) for name in re.findall(r"\bconfig\.([a-z]\w+)\(", sources)}
