"""Starts a proxy with the settings that docs/proxy-operations.md shows."""
import re
import signal
import textwrap
from collections.abc import Mapping
from pathlib import Path

from harness.broker import ROOT, Command, Proxy
from harness.waiting import wait

PEERS_PYTHON = ROOT / "build/proxy-peers/bin/python"  # has kafka-python and AWS's signers


def examples(heading: str, replaced: Mapping[str, object], file: str = "proxy-operations.md") -> list[str]:
    """The fenced or else the indented blocks of a section, with the addresses and paths of the test."""
    page = (ROOT / "docs" / file).read_text()
    section = page.split(f"# {heading}\n")[1].split("\n#")[0]
    for shown, used in replaced.items():
        assert shown in section, f"'{heading}' does not show {shown}"
        section = section.replace(shown, str(used))
    fenced = re.findall(r"^```\w+\n(.*?)^```", section, re.MULTILINE | re.DOTALL)
    indented = re.findall(r"(?:^    .*\n)+", section, re.MULTILINE)
    return fenced or [textwrap.dedent(block) for block in indented]


class ProxyWithFile(Proxy):
    """`barnabas proxy FILE`, with one cluster."""

    def write(self, cluster: str, rest: str = "") -> Path:
        """`cluster` has lines of YAML; the addresses are added unless it has them."""
        for key, value in (("bootstrap_servers", self.upstream), ("listen", self.address)):
            if f"{key}:" not in cluster:
                cluster = f"{key}: {value}\n{cluster}"
        file = self.folder / "proxy.yaml"
        file.write_text(f"clusters:\n-\n{textwrap.indent(cluster, '  ')}\n{rest}\n")
        return file

    def reload(self) -> None:
        wait("it has started, and takes signals", lambda: "Proxy started" in self.log())
        self.process.send_signal(signal.SIGHUP)
        wait("it has read the settings", lambda: "Reload: " in self.log())

    def command(self) -> Command:
        return [self.binary, "proxy", self.folder / "proxy.yaml"]
