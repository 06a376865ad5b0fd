"""The services that run beside a cluster end with code 0 at a signal, whether they serve or still wait."""
import signal
import socket

import pytest

from harness.broker import Broker

pytestmark = [pytest.mark.quick, pytest.mark.parametrize("command", ["registry", "rest-proxy", "console"])]


class Service(Broker):
    def __init__(self, folder, name, servers):
        super().__init__(folder / name)
        self.name, self.servers = name, servers

    def command(self):
        return [self.binary, self.name, "--listen", self.address, "--bootstrap-server", self.servers]


def test_a_signal_ends_the_service(tmp_path, command):
    with Broker(tmp_path / "broker") as broker:
        for number in (signal.SIGTERM, signal.SIGINT):
            with Service(tmp_path, command, broker.address) as service:
                service.process.send_signal(number)
                assert service.process.wait(10) == 0, service.log()


def test_a_signal_ends_the_wait_for_a_silent_broker(tmp_path, command):
    with socket.create_server(("127.0.0.1", 0)) as silent:
        silent.settimeout(10)
        service = Service(tmp_path, command, f"127.0.0.1:{silent.getsockname()[1]}")
        service.launch()
        try:
            with silent.accept()[0]:
                service.process.terminate()
                assert service.process.wait(10) == 0, service.log()
        finally:
            service.kill()
