"""A command of the program that serves HTTP beside the brokers of a layout."""
from collections.abc import Sequence
from pathlib import Path

from harness.broker import Broker, Command
from harness.layouts import Service


class Beside(Broker):
    """A subclass sets `name` to the command."""

    def __init__(self, folder: Path, service: Service, options: Sequence[str] = ()) -> None:
        super().__init__(folder)
        self.url = f"http://{self.address}"
        self.words: Command = ["--bootstrap-server", ",".join(service.addresses), "--command-config",
                               service.client_file(), *options]

    def command(self) -> Command:
        return [self.binary, self.name, "--listen", self.address, *self.words]
