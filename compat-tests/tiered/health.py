"""What the brokers report about their store."""
import urllib.request

from harness.layouts import Service
from harness.rest import call, own_url


def metric(service: Service, name: str) -> float:
    """The sum over all labels, on the first broker."""
    with urllib.request.urlopen(f"{service.endpoints[0]}/metrics", timeout=10) as response:
        lines = [line for line in response.read().decode().splitlines() if line.startswith(name)]
    assert lines, f"there is no metric {name}"
    return sum(float(line.split()[-1]) for line in lines)


def has_store_finding(service: Service) -> bool:
    found = call("GET", f"{own_url(service.endpoints[0])}/findings?patience_seconds=1")
    return "object-store" in str(found["data"])
