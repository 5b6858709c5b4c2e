"""Prints the console's table of Kubernetes' fields. eng/kubernetes-fields.sh runs this.

usage: kubernetes_fields.py GO_SOURCES VERSIONS

The table is read from the tags of the Go types, because the .proto files lack JSON's names and what is inlined or left out.
Pages/kubernetes-protobuf.js describes its form.
"""
import json
import re
import sys
from pathlib import Path

META = "k8s.io/apimachinery/pkg/apis/meta/v1"
SCALARS = {"string": "string", "bool": "bool", "int32": "int", "int64": "int", "float64": "double", "[]byte": "bytes"}

# Types that write their JSON themselves.
SPECIAL = {
    (META, "Time"): "time",
    (META, "MicroTime"): "microtime",
    (META, "Duration"): "duration",
    (META, "FieldsV1"): "json",
    ("k8s.io/apimachinery/pkg/api/resource", "Quantity"): "quantity",
    ("k8s.io/apimachinery/pkg/util/intstr", "IntOrString"): "intorstring",
    ("k8s.io/apimachinery/pkg/runtime", "RawExtension"): "json",
}

# Types whose JSON is that of one of their fields.
CHOICES = {
    "ExtraValue": "1:=:[]string",
    "JSONSchemaPropsOrArray": "1:=:*JSONSchemaProps 2:=?:[]JSONSchemaProps",
    "JSONSchemaPropsOrBool": "1:=:bool 2:=?:*JSONSchemaProps",
    "JSONSchemaPropsOrStringArray": "1:=:*JSONSchemaProps 2:=?:[]string",
}

root = Path(sys.argv[1])
packages = {}
messages = {}


def package_of(path):
    """The API version of a Go package, and its types: name -> (definition, imports of its file)."""
    if path not in packages:
        group, types = "meta.k8s.io" if path == META else None, {}
        for file in sorted((root / path).glob("*.go")):
            if file.name.endswith("_test.go") or "generated" in file.name:
                continue
            text = re.sub(r"(?m)^\s*//.*\n", "", re.sub(r"(?ms)^\s*/\*.*?\*/", "", file.read_text()))
            imports = {alias or target.rsplit("/")[-1]: target for alias, target in re.findall(r'(?m)^(?:import|\t) ?(\w*) ?"(k8s\.io/[^"]+)"', text)}
            for name, definition in re.findall(r"(?ms)^type (\w+) (?:= )?(struct ?\{\}|struct \{.*?^\}|\S+)", text):
                types[name] = (definition, imports)
            if found := re.search(r'GroupName = "(.*)"', text):
                group = found[1]
        packages[path] = (None if group is None else f"{group}/{Path(path).name}".lstrip("/"), types)
    return packages[path]


def type_of(go, path, imports, home):
    """The table's word for a Go type that stands in the package `path`. Messages of the package `home` need no API version."""
    if go in SCALARS:
        return SCALARS[go]
    if found := re.fullmatch(r"(\*|\[\]|map\[[\w.]+\])(.+)", go):
        return ("{}" if found[1].startswith("map") else found[1]) + type_of(found[2], path, imports, home)
    alias, _, name = go.rpartition(".")
    path = imports[alias] if alias else path
    if (path, name) in SPECIAL:
        return SPECIAL[path, name]
    if name == "JSON":
        return "json"
    version, types = package_of(path)
    definition, imports = types[name]
    if not definition.startswith("struct") and name not in CHOICES:
        return type_of(definition, path, imports, home)
    add(path, name)
    return name if path == home else f"{version}.{name}"


def add(path, name):
    """Adds a message, and all that it refers to."""
    version, types = package_of(path)
    key = f"{version}.{name}"
    if key in messages:
        return
    messages[key] = CHOICES.get(name)
    if name not in CHOICES:
        definition, imports = types[name]
        lines = [line.strip() for line in definition.split("\n")[1:-1]]
        messages[key] = " ".join(field_of(line, path, imports) for line in lines if line and "TypeMeta" not in line)


def field_of(line, path, imports):
    declaration, tags, _ = line.split("`")
    number = re.search(r'protobuf:"\w+,(\d+)', tags)[1]
    name, *options = re.search(r'json:"([^"]*)"', tags)[1].split(",")
    *go_name, go_type = declaration.split()
    # Only an embedded type without a name is inlined, whatever the options say.
    name = name or "".join(go_name)
    mark = "!" if "omitzero" in options else "?" if "omitempty" in options else ""
    return f"{number}:{name}{mark if name else ''}:{type_of(go_type, path, imports, path)}"


for pattern in ("k8s.io/api/*/v*/register.go", "k8s.io/apiextensions-apiserver/pkg/apis/*/v*/register.go"):
    for register in sorted(root.glob(pattern)):
        package = str(register.parent.relative_to(root))
        for kind, (body, _) in package_of(package)[1].items():
            # What has no metadata of an object is never stored.
            if "TypeMeta" in body and "ObjectMeta" in body:
                add(package, kind)

json.dump({
    "about": "Names, numbers and types of the fields of Kubernetes' objects. eng/kubernetes-fields.sh makes this file.",
    "source": f"Debian's {sys.argv[2]}",
    "licence": "Copyright The Kubernetes Authors. Licensed under the Apache License, Version 2.0.",
    "messages": dict(sorted(messages.items())),
}, sys.stdout, indent=0)
print()
