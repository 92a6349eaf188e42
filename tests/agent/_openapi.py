"""docs/openapi.yaml, and the validation of requests and responses against it."""

import json
import pathlib
import sys

import _selkie

sys.path.append("/usr/lib/python3/dist-packages")  # for an interpreter that is not Debian's
try:
    import jsonschema
    import yaml

    META_SCHEMA = yaml.safe_load(pathlib.Path("/usr/share/openapi-specification/schemas/v3.0/schema.yaml").read_text())
except (ImportError, FileNotFoundError) as error:
    print(f"skipped: OpenAPI: {error} (Debian: python3-jsonschema python3-yaml openapi-specification)")
    sys.exit(77)


def inline(node, root):
    """Replaces each $ref by the object that it refers to. Shared objects keep their identity."""
    if isinstance(node, dict) and "$ref" in node:
        _, components, kind, name = node["$ref"].split("/")
        return root[components][kind][name]
    if isinstance(node, (dict, list)):
        for key in node if isinstance(node, dict) else range(len(node)):
            node[key] = inline(node[key], root)
    return node


TEXT = (_selkie.SOURCE / "docs/openapi.yaml").read_text()
DOCUMENT = yaml.load(TEXT, getattr(yaml, "CSafeLoader", yaml.SafeLoader))
_inlined = json.loads(json.dumps(DOCUMENT))
OPERATIONS = {
    f"{method.upper()} {path}": operation
    for path, methods in inline(_inlined, _inlined)["paths"].items()
    for method, operation in methods.items()
}


def objects_in(node):
    """Yields all JSON objects in a tree."""
    if isinstance(node, dict):
        yield node
    if isinstance(node, (dict, list)):
        for child in node.values() if isinstance(node, dict) else node:
            yield from objects_in(child)


def check_document():
    """Debian has only the schema of OpenAPI 3.0. For this file, version 3.1 differs from it in one point: its Schema
    Objects are JSON Schema 2020-12. So that meta-schema checks them, and OpenAPI's checks everything around them."""
    schemas = [node["schema"] for node in objects_in(DOCUMENT) if "schema" in node]
    for schema in [*schemas, *DOCUMENT["components"]["schemas"].values()]:
        jsonschema.Draft202012Validator.check_schema(schema)
    META_SCHEMA["properties"]["openapi"]["pattern"] = r"^3\.1\.\d+$"
    META_SCHEMA["definitions"]["Schema"] = {"type": "object", "not": {"required": ["$ref"]}}
    jsonschema.Draft4Validator(META_SCHEMA).validate(DOCUMENT)


def parts_of(schema):
    """Yields a schema and those that it is composed of."""
    yield schema
    for part in schema.get("allOf", []) + schema.get("oneOf", []):
        yield from parts_of(part)


def fields_in(value, schema):
    """Yields the fields of a value, and fails if the schema lacks one. The file itself cannot forbid further
    fields, since clients must accept those of later versions."""
    parts = list(parts_of(schema))
    if isinstance(value, list):
        for item in value:
            yield from fields_in(item, next(part["items"] for part in parts if "items" in part))
    elif isinstance(value, dict) and not any("additionalProperties" in part for part in parts):
        for name, field in value.items():
            owner = next((part for part in parts if name in part.get("properties", {})), None)
            if owner is None:
                raise AssertionError(f"openapi.yaml lacks the field {name} of {value}")
            yield id(owner), name
            yield from fields_in(field, owner["properties"][name])


def validate(value, schema):
    """Returns the fields that the value has, in the form of `declared_fields`."""
    jsonschema.Draft202012Validator(schema).validate(value)
    return set(fields_in(value, schema))


def declared_fields(tree):
    """Returns the fields of all schemas in a part of the file, as pairs of the schema's identity and the name."""
    return {(id(node), name) for node in objects_in(tree) for name in node.get("properties", {})}


def body_schema(operation):
    return operation["requestBody"]["content"]["application/json"]["schema"]


def inputs_of(operation):
    """Returns the names of the parameters, or of the fields of the body."""
    if "requestBody" in operation:
        return set(body_schema(operation).get("properties", {}))
    return {parameter["name"] for parameter in operation.get("parameters", [])}
