"""Routes wait only for the brokers and the registry that they need."""
import contextlib
import select
import socket
import time

import pytest

from harness.layouts import add_proxy
from harness.rest import ask, call, cluster_url, own_url

pytestmark = pytest.mark.quick
REQUESTS = 24  # more than an endpoint runs at a time


def statuses_beside(stuck_url, url):
    """Asks `url` for a while. Many requests to `stuck_url` must stay without a response meanwhile."""
    _, _, host, path = stuck_url.split("/", 3)
    with contextlib.ExitStack() as stack:
        address = ("127.0.0.1", int(host.partition(":")[2]))
        stuck = [stack.enter_context(socket.create_connection(address)) for _ in range(REQUESTS)]
        for connection in stuck:
            connection.sendall(f"GET /{path} HTTP/1.1\r\nHost: {host}\r\n\r\n".encode())
        statuses, end = set(), time.monotonic() + 0.5
        while time.monotonic() < end:
            statuses.add(ask("GET", url)[0])
        assert not select.select(stuck, [], [], 0)[0], "the other requests have waited for these"
        return statuses


@pytest.mark.parametrize("layout", ["one"])
def test_a_silent_registry_holds_up_only_the_requests_that_need_it(new_service):
    with socket.create_server(("127.0.0.1", 0)) as registry:
        made = new_service({"admin.schema.registry.url": f"http://127.0.0.1:{registry.getsockname()[1]}"})
        endpoint = made.endpoints[0]
        assert statuses_beside(f"{own_url(endpoint)}/subjects", f"{cluster_url(endpoint)}/topics") == {200}


@pytest.mark.parametrize("layout", ["tenant"])
def test_the_proxys_list_of_clusters_holds_up_no_other_request(new_service):
    made = new_service({})
    endpoint = made.endpoints[0]
    made.brokers[0].pause()
    try:
        # The proxy refuses the second path on a worker, without asking a cluster.
        assert statuses_beside(f"{endpoint}/v3/clusters", f"{endpoint}/barnabas/v1/damaged-replicas") == {501}
    finally:
        made.brokers[0].resume()


@pytest.mark.parametrize("layout", ["one"])
def test_only_the_routes_of_reassignments_ask_the_controller_for_them(new_service):
    """The rule makes that request fail. Which broker a proxy takes for the controller is left to chance."""
    made = new_service({})
    call("POST", f"{cluster_url(made.endpoints[0])}/topics", {"topic_name": "t"})
    add_proxy(made, "--access", "deny cluster")
    url = cluster_url(made.endpoints[0])
    for path in "", "/partitions", "/partitions/0", "/partitions/0/replicas", "/partitions/0/replicas/1":
        call("GET", f"{url}/topics/t{path}")
    call("GET", f"{url}/brokers/1/partition-replicas")
    call("GET", f"{made.endpoints[0]}/barnabas/v1/topics/t/records?offset=0")
    assert ask("GET", f"{url}/topics/t/partitions/-/reassignment")[0] == 403
