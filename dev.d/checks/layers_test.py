#!/usr/bin/env python3
"""Checks every #include of the project against the table of layers (cmake/layers.txt).

    layers_test.py ROOT

A quoted include starts at the project's root; its first part is a folder that the including folder must be
allowed to use. Rows with two parts apply to the inner folders of one folder; tests may include any neighbor.
If such a row allows whole folders, the inner folder is a layer of its own.
Headers that take seconds to compile must not reach a folder through the headers of another one.
No folder but storage sees the mutexes and parts of a log.
Among the clients of a cluster, each kind of request is built in one place.
Namespaces follow folders.
"""
import functools
import re
import sys
from pathlib import Path

INCLUDE = re.compile(r'^\s*#\s*include\s+(?:"([^"]+)"|<([^>]+)>)')
# These add one to three seconds to every file that includes them.
HEAVY = re.compile(r"^(regex|iostream|nlohmann/json\.hpp|boost/beast(/|\.hpp).*)$")
PRIVATE = {f"storage/log/{name}.h" for name in ("log_parts", "log_folder", "log_flusher", "log_journal")}
CLIENTS = ("client/", "services/", "tools/", "apps/", "proxy/http/", "node/seed/", "node/test_controls/")
# A variable, a temporary, an alias or a template argument, but no reference, constant or returned value.
NEW_REQUEST = re.compile(r"protocol::(\w+Request)(?: \w+[;{]|[;({>])")
NAMESPACE = re.compile(r"^namespace barnabas::([\w:]+) \{", re.MULTILINE)
FORWARD_DECLARATIONS = re.compile(r"namespace [\w:]+ \{\n((class|struct|enum) .*;\n|namespace \w+ \{\n)+\}")
TEST_FOLDERS = {"tests", "fuzz", "schemas-check", "compat-tests"}
# These parts of a subject lie elsewhere, because they have another place in the table of layers.
OUTSIDE_THEIR_FOLDER = {"share": "coordinators/delivery/", "transactions": "coordinators/runtime/marker_sink"}


def read_layers(text):
    """Returns the table as {folder: the folders it may include, including itself}."""
    layers = {}
    for text_line in text.replace("\n  ", " ").splitlines():  # an indented line continues a row
        line = text_line.split("#")[0].strip()
        if line:
            folder, _, allowed = line.partition(":")
            layers[folder.strip()] = {folder.strip(), *allowed.split()}
    return layers


def check_table(layers):
    """Checks that each allowed folder is listed further up in the table, which excludes cycles."""
    problems = []
    seen = set()
    for folder, allowed in layers.items():
        problems += [f"cmake/layers.txt: {folder} may include {other}, which is not above it in the table"
                     for other in sorted(allowed - {folder} - seen)]
        seen.add(folder)
    return problems


def layer_of(name, layers):
    """Returns the folder of the table that a file belongs to."""
    inner = "/".join(name.split("/")[:2])
    return inner if any("/" not in allowed for allowed in layers.get(inner, ())) else name.split("/")[0]


def check_file(name, text, layers):
    """Returns the violations in one file; `name` is its path from the root."""
    folder = layer_of(name, layers)
    problems = []
    for number, line in enumerate(text.splitlines(), 1):
        match = INCLUDE.match(line)
        if not match:
            continue
        ours = match[1]
        where = f"{name}:{number}"
        if not ours:
            continue
        target = layer_of(ours, layers)
        if target not in layers or "/" not in ours:
            problems.append(f'{where}: "{ours}" does not start with a folder of the project')
        elif target not in layers[folder]:
            problems.append(f"{where}: {folder} may not include {target} (cmake/layers.txt)")
    return problems


def check_neighbours(name, text, layers):
    """Returns includes of neighbors that the table does not allow for the file's inner folder."""
    inner = "/".join(name.split("/")[:2])
    if inner not in layers or "/tests/" in name or layer_of(name, layers) == inner:
        return []
    problems = []
    for target in includes(text):
        other = "/".join(target.split("/")[:2])
        if other in layers and other.split("/")[0] == name.split("/")[0] and other not in layers[inner]:
            problems.append(f"{name}: {inner} may not include {other} (cmake/layers.txt)")
    return problems


def check_namespaces(name, text):
    """Returns the namespaces of a file that its path does not name."""
    path = Path(name).with_suffix("").parts
    if TEST_FOLDERS & set(path):
        return []
    problems = []
    for namespace in NAMESPACE.findall(FORWARD_DECLARATIONS.sub("", text)):
        remaining = iter(path)  # the order counts
        is_named = all(part in remaining for part in namespace.split("::"))
        if not is_named and not name.startswith(OUTSIDE_THEIR_FOLDER.get(namespace, ())):
            problems.append(f"{name}: the namespace {namespace} does not follow the path")
    return problems


def includes(text):
    """Returns the names that a file includes, both of the project and of libraries."""
    return [match[1] or match[2] for match in map(INCLUDE.match, text.splitlines()) if match]


def check_reach(files):
    """Finds includes of another folder's headers that bring a heavy or a private one; `files` is {path from
    root: text}."""
    found = {name: includes(text) for name, text in files.items()}

    @functools.cache
    def brought_by(header):
        """Returns the heavy and private headers among `header` and all that it includes."""
        if HEAVY.match(header) or header in PRIVATE:
            return {header}
        return set().union(*map(brought_by, found.get(header, [])))

    return [f"{name}: {header} brings {one}, which is {'private' if one in PRIVATE else 'heavy'}"
            for name, ours in found.items()
            for header in ours if header in found and header.split("/")[0] != name.split("/")[0]
            for one in sorted(brought_by(header)) if one in PRIVATE or one not in ours]


def check_requests(files):
    """Returns the requests that the clients of a cluster build in several places."""
    places = {}
    for name, text in files.items():
        if name.startswith(CLIENTS) and not re.search("/(tests|fuzz)/", name):
            for request in NEW_REQUEST.findall(text):
                places.setdefault(request, set()).add(name.rsplit(".")[0])
    return [f"{request} is built in {' and '.join(sorted(names))}; share a function of client/"
            for request, names in sorted(places.items()) if len(names) > 1]


def main(root):
    layers = read_layers((root / "cmake/layers.txt").read_text())
    problems = check_table(layers)
    files = {}
    for folder in [name for name in layers if "/" not in name]:
        for path in sorted((root / folder).rglob("*")):
            if path.suffix in (".h", ".cc", ".cpp"):
                name, text = str(path.relative_to(root)), path.read_text()
                files[name] = text
                problems += check_file(name, text, layers) + check_neighbours(name, text, layers)
                problems += check_namespaces(name, text)
    problems += check_reach(files) + check_requests(files)
    print("\n".join(problems))
    print(f"{len(files)} files read, {len(problems)} breaches")
    return 1 if problems or not files else 0


if __name__ == "__main__":
    sys.exit(main(Path(sys.argv[1])))
