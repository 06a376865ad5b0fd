"""The compose file of docs/tiered-storage.md."""
import re

from drop_in.docker import NETWORK, docker
from harness.broker import ROOT
from harness.waiting import wait


def test_the_compose_file_of_the_manual(tmp_path, containers, stack):
    page = (ROOT / "docs/tiered-storage.md").read_text()
    text = re.search(r"```yaml\n(.*?)```", page, re.DOTALL)[1]
    file = tmp_path / "compose.yml"
    # The clients run in the container, so the host's port may be in use.
    file.write_text(text.replace("image: barnabas", f"image: {containers.image}")
                    .replace("9092:9092", "127.0.0.1::9092"))

    def compose(*words, data=b""):
        return docker("-p", NETWORK, "-f", str(file), *words, data=data, program="docker-compose")

    def tool(call, data=b""):
        return compose("exec", "-T", "kafka", *call.split(), "--bootstrap-server", "localhost:9092",
                       "--topic", "events", data=data)

    stack.callback(compose, "down", "--volumes")
    stack.callback(lambda: print(compose("logs", "--tail", "20")))
    compose("up", "-d")
    tool("kafka-topics --create --config remote.storage.enable=true")
    tool("kafka-configs --alter --add-config local.retention.ms=1")
    tool("kafka-console-producer", b"old\n")
    wait("the record is copied", lambda: "events:0:0" in tool("kafka-get-offsets --time latest-tiered"),
         seconds=400, pause=3)
    compose("down")
    docker("volume", "rm", f"{NETWORK}_data")
    compose("up", "-d")
    compose("exec", "-T", "kafka", "barnabas", "storage", "restore", "--bootstrap-server", "localhost:9092",
            "--override", "barnabas.remote.url=" + re.search(r"file://\S+", text)[0])
    assert tool("kafka-console-consumer --from-beginning --max-messages 1") == "old\n"
