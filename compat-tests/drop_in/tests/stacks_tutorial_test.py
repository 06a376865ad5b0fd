"""The stack of docs/guide/start.md on a Docker engine. manual/tests runs the whole page without an engine."""
from drop_in.docker import NETWORK
from harness.broker import free_ports
from manual.reader import Reader, step

# Debian 12 has only the separate program.
DOCKER = f'docker() {{ test "$1" = compose && docker-compose -p {NETWORK}-tutorial "${{@:2}}"; }}'


def test_the_stack_of_the_tutorial(containers, tmp_path):
    with Reader(tmp_path, DOCKER) as reader:
        reader.stand_ins["./dev image"] = lambda: None  # the fixture has run it
        reader.enter("export PATH=$PWD/build/release:$PATH")
        reader.callback(reader.enter, "docker compose -f build/stack.yml down --volumes")
        reader.follow(step(5, {"9092": free_ports(1)[0], "barnabas:swap": containers.swap_image}))
