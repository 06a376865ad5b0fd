"""Generates docs/routes.md.

The routes are those of /openapi.json and, for the registry and the REST Proxy, of guards/routes.txt, which
node/tests/route_table_test.cc compares with their routers. Only the rows in the sources have the rights.
"""
import re
from collections.abc import Iterable, Mapping

from guards.doors import routes
from harness.codec import Values
from harness.rest import call
from manual.reference import ORIGIN, as_code, product_sources, table

Route = tuple[str, str]  # path and method
ROW = re.compile(r'"(GET|POST|PUT|PATCH|DELETE)",\s*"(/[^"]*)",\s*(?:"(?:[^"\\]|\\.)*",\s*)*'
                 r"(k[A-Z]\w+|(?:Right)?\{[^}]*Operation::[^}]*\})")
INTRODUCTION = f"""# HTTP routes

{ORIGIN}

[The HTTP endpoint](http.md) explains formats, limits and access rules. `/openapi.json` of a node or a proxy
describes each query parameter, and the fields of bodies and responses. A proxy has
[a few exceptions](http.md#the-proxy).

The column "ACL" has the right that a [user](http.md#users) needs. With *each*, the route checks each resource
that it lists or that the request names. Some routes need [further rights](http.md#further-rights).

The addresses of `barnabas.metrics.listeners` serve only the metrics, at `/` and `/metrics`, and `/-/healthy`.
In place of [another console](drop-in.md#consoles), the image also has that product's health routes."""
# A route is in the section with the longest prefix of its path.
SECTIONS = {
    "": ("Health, metrics and the console", "[Most need no login](http.md#access-rules)."),
    "/v3/clusters": ("Confluent's REST API", "The REST Proxy serves them, too."),
    "/barnabas/v1": ("Records, lag and damage", "See [records](http.md#records) and [lag](http.md#lag)."),
    "/barnabas/v1/backup": ("The backup", "See [its rules](http.md#the-backup)."),
    "/barnabas/v1/clusters": ("State and operations", "See [their rules](http.md#state-and-operations)."),
    "/barnabas/v1/wait": ("Waiting", "See [the conditions](testing.md#waiting)."),
    "/barnabas/v1/test": ("Test controls", "See [how to enable them](testing.md#the-controls)."),
    "/barnabas/v1/proxy": ("The proxy", "See [who may use them](http.md#access-to-a-proxy)."),
}


def rights_in(sources: Iterable[str]) -> dict[Route, str]:
    """The right of each row in these files, in words."""
    constants = {name: value for text in product_sources() if "Right k" in text
                 for name, value in re.findall(r"(k\w+)(\{Operation::[^}]*\})", text)}

    def in_words(right: str) -> str:
        if special := {"kNoRight": "none", "kRightForEach": "*each*"}.get(right):
            return special
        right = right if "{" in right else constants[right]
        operation, resource, *_ = *re.findall(r"::k(\w+)", right), "Cluster"
        resource = re.sub(r"\B(?=[A-Z])", " ", resource).lower()
        return f"{operation} on the {resource}" + (" or the cluster" if "true" in right else "")

    return {(path, method): in_words(right) for text in sources for method, path, right in ROW.findall(text)}


def sources_with(code: str) -> list[str]:
    return [text for text in product_sources() if code in text]


def served_by(url: str) -> dict[Route, Values]:
    return {(path, method.upper()): operation
            for path, methods in call("GET", f"{url}/openapi.json")["paths"].items()
            for method, operation in methods.items()}


def endpoint_sections(node: dict[Route, Values], proxy: dict[Route, Values]) -> list[str]:
    rights = rights_in(sources_with("_rows() {"))
    rows: dict[str, list[list[str]]] = {prefix: [] for prefix in SECTIONS}
    for route, operation in sorted((proxy | node).items()):
        path, method = route
        prefix = max(filter(path.startswith, SECTIONS), key=len)
        is_for_users = prefix not in {"/barnabas/v1/test", "/barnabas/v1/proxy"}
        assert route in rights or not prefix or not is_for_users, f"ROW does not find the right of {route}"
        only = " Only on a node." if route not in proxy else " Only on a proxy." if route not in node else ""
        query = [one["name"] for one in operation.get("parameters", []) if one["in"] == "query"]
        rows[prefix].append([f"`{method} {path}`", operation["summary"] + (only if is_for_users else ""),
                             as_code(query), rights.get(route, "")])
    return [f"## {title}\n\n{note}\n\n" + table(["route", "purpose", "query", "ACL"], rows[prefix])
            for prefix, (title, note) in SECTIONS.items()]


def foreign_table(listed: Iterable[Route], rights: Mapping[Route, str]) -> str:
    """For another product's API, whose rows have no descriptions."""
    return table(["route", "ACL"],
                 [[f"`{method} {path}`", rights.get((path, method), "")] for path, method in sorted(listed)])


def routes_page(node_url: str, proxy_url: str) -> str:
    """The node must have the test controls."""
    node, proxy = served_by(node_url), served_by(proxy_url)
    registry, rest = ({(one.path, one.method) for one in routes(name)} for name in ("registry", "rest"))
    redpanda = rights_in(sources_with("redpanda_admin_rows() {"))
    missing = rights_in(product_sources()).keys() - {*node, *proxy, *registry, *rest, *redpanda}
    assert not missing, f"no section of routes_page.py has these rows of the sources: {sorted(missing)}"
    return "\n\n".join([
        INTRODUCTION, *endpoint_sections(node, proxy),
        "## Schema registry",
        "See [the API](registry.md#the-api) and [the ACLs of subjects](registry.md#logins-and-acls).",
        foreign_table(registry, {}),
        "## REST Proxy",
        "See [the results and further rights](rest-proxy.md#routes).",
        foreign_table(rest, rights_in(sources_with("namespace barnabas::services::rest_proxy"))),
        "## Redpanda's admin API",
        ("[Its port](drop-in.md#redpandas-logins-and-tls) also has `/livez`, a node's routes below `/v1`,\n"
         "and the metrics at `/metrics` and `/public_metrics`."),
        foreign_table(redpanda, {})]) + "\n"
