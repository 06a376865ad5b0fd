"""Requests to the HTTP endpoints of a layout."""
import base64
import json
import urllib.error
import urllib.request
from typing import Any

from harness.layouts import TOKEN


def ask(method: str, url: str, body: object = None, user: str = "") -> tuple[int, Any]:
    """Returns the status and the decoded body. `user` is NAME:PASSWORD; without one, sends the token."""
    login = f"Basic {base64.b64encode(user.encode()).decode()}" if user else f"Bearer {TOKEN}"
    request = urllib.request.Request(url, None if body is None else json.dumps(body).encode(), method=method,
                                     headers={"Authorization": login, "Content-Type": "application/json"})
    try:
        response = urllib.request.urlopen(request, timeout=40)
    except urllib.error.HTTPError as error:
        response = error
    with response:
        return response.status, json.loads(response.read() or "null")


def call(method: str, url: str, body: object = None) -> Any:
    """The same for a request that must succeed. Returns the body."""
    status, answer = ask(method, url, body)
    assert status < 300, f"{method} {url}: {status} {answer}"
    return answer


def cluster_url(endpoint: str) -> str:
    return str(call("GET", f"{endpoint}/v3/clusters")["data"][0]["metadata"]["self"])


def own_url(endpoint: str) -> str:
    """Of the cluster's routes under /barnabas/v1."""
    return cluster_url(endpoint).replace("/v3/", "/barnabas/v1/")
