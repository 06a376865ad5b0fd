"""Data survives a change of the image line and `docker-compose up -d`.

A stand-in for another image has that image's volumes, user and log directory, and Barnabas's files.
"""
import json
import uuid

import pytest

from drop_in.docker import docker, log_of, succeeds
from drop_in.stacks import KRAFT
from harness.waiting import wait

pytestmark = pytest.mark.xdist_group("fixed-ports")
DATA = "/var/lib/kafka/data"
# The declared volumes, the path that stacks mount, the log directory, and the user.
FAMILIES = {
    "confluent": (f"{DATA} /etc/kafka/secrets", DATA, DATA, 1000),
    "confluent-parent": (f"{DATA} /etc/kafka/secrets", "/var/lib/kafka", DATA, 1000),
    "apache": (f"{DATA} /etc/kafka/secrets /mnt/shared/config", DATA, DATA, 1000),
    "bitnami": ("", "/bitnami/kafka", "/bitnami/kafka/data", 1001),
    "wurstmeister": ("/kafka", "/kafka", "/kafka/kafka-logs-kafka", 0),
    "debezium": ("/kafka/data /kafka/logs /kafka/config", "/kafka/data", "/kafka/data/1", 1001),
}
TOPIC = ["--bootstrap-server", "localhost:9092", "--topic", "kept"]


class Project:
    """A compose file with one broker."""

    def __init__(self, folder):
        self.folder = folder
        self.name = f"drop-in-{uuid.uuid4().hex[:8]}"
        self.volumes = []
        self.variables = {**KRAFT, "KAFKA_ADVERTISED_LISTENERS": "PLAINTEXT://localhost:9092"}
        self.used_volumes = set()

    def mount(self, kind, path):
        (self.folder / "bound").mkdir()
        (self.folder / "bound").chmod(0o777)
        self.volumes = [{"named": "named:", "bound": "./bound:", "unnamed": ""}[kind] + path]

    def compose(self, *words):
        docker("-p", self.name, "-f", str(self.folder / "stack.json"), *words, program="docker-compose")

    def up(self, image):
        """Returns the log when the broker has started or ended."""
        service = {"image": image, "container_name": self.name, "hostname": "kafka", "network_mode": "none",
                   "extra_hosts": ["kafka:127.0.0.1"], "environment": self.variables, "volumes": self.volumes}
        (self.folder / "stack.json").write_text(json.dumps({"services": {"kafka": service},
                                                            "volumes": {"named": {}}}))
        self.compose("up", "-d")
        names = docker("inspect", "-f", "{{range .Mounts}}{{.Name}} {{end}}", self.name)
        self.used_volumes.update(names.split())
        wait("the start", lambda: any(text in log_of(self.name) for text in ("Server started", "FATAL")), 30)
        return log_of(self.name)

    def write(self, value):
        docker("exec", "-i", self.name, "kafka-console-producer", *TOPIC, data=f"{value}\n".encode())

    def has(self, *values):
        return [*values] == docker("exec", self.name, "kafka-console-consumer", *TOPIC, "--partition", "0",
                                   "--offset", "0", "--max-messages", str(len(values)),
                                   "--timeout-ms", "5000").split()

    def remove(self):
        print(log_of(self.name)[-2500:])  # shown after a failure
        succeeds("rm", "-f", self.name)
        succeeds("volume", "rm", "-f", f"{self.name}_named", *self.used_volumes)


@pytest.fixture
def project(tmp_path, stack):
    made = Project(tmp_path)
    stack.callback(made.remove)
    return made


@pytest.fixture(scope="module", params=FAMILIES)
def family(request, image):
    """Yields the stand-in's name, its declared volumes, and the path that stacks mount."""
    declared, path, directory, user = FAMILIES[request.param]
    name = f"drop-in-{request.param}-{uuid.uuid4().hex[:8]}"
    docker("build", "-t", name, "-", data=f"""
        FROM scratch
        COPY --from={image} / /
        RUN mkdir -p {directory} && chown -R {user} {path}
        {declared and f"VOLUME {declared}"}
        USER {user}
        ENTRYPOINT ["env", "KAFKA_LOG_DIRS={directory}", "barnabas", "container"]""".encode())
    yield name, declared, path
    docker("rmi", name)


@pytest.mark.parametrize("kind", ["named", "unnamed", "bound"])
def test_data_survives_the_swap_and_the_way_back(containers, project, family, kind):
    stand_in, declared, path = family
    if kind != "unnamed" or path not in declared.split():
        project.mount(kind, path)
    project.up(stand_in)
    project.write("before")
    assert "hides the folder" not in project.up(containers.swap_image)
    project.write("after")
    assert project.has("before", "after")
    project.up(stand_in)
    assert project.has("before", "after")


@pytest.mark.parametrize("path", ["/kafka", "/kafka/data", "/bitnami", "/var/lib/barnabas", "/var/lib/kafka"])
def test_new_data_is_in_the_named_volume(containers, project, path):
    project.mount("named", path)
    project.up(containers.swap_image)
    project.write("one")
    for image in (containers.swap_image, containers.image):
        project.compose("down")
        project.up(image)
        assert project.has("one")


@pytest.mark.parametrize(("path", "variables"), [
    ("/kafka", {}), ("/var/lib/kafka", {}), ("/var/lib/kafka", {"KAFKA_LOG_DIRS": DATA})])
def test_a_new_stack_starts_with_a_folder_of_the_host(containers, project, path, variables):
    project.mount("bound", path)
    project.variables |= variables
    assert "Server started" in project.up(containers.swap_image)


def test_a_mounted_volume_is_used_without_variables(containers, project):
    project.mount("named", "/bitnami/kafka")
    variables = project.variables
    for value, project.variables in (("one", variables), ("two", {})):
        project.up(containers.swap_image)
        project.write(value)
        project.compose("down")
    project.up(containers.image)
    assert project.has("one", "two")


def test_data_of_a_release_without_variables_stays_in_use(containers, project):
    project.mount("named", "/bitnami/kafka")
    project.up(containers.image)
    docker("exec", "-u", "0", project.name, "cp", "-a", "/bitnami/kafka/data", "/var/lib/barnabas/")
    project.variables = {"KAFKA_LOG_DIRS": "/var/lib/barnabas/data"}
    project.up(containers.image)
    project.write("one")
    project.variables = {}
    log = project.up(containers.image)
    assert project.has("one")
    assert "/bitnami/kafka/data has data" in log
    assert "/var/lib/barnabas/data is in an unnamed volume" in log


@pytest.mark.parametrize("path", ["/bitnami/kafka", "/var/lib/barnabas"])
def test_a_mounted_volume_with_data_beats_an_unnamed_one(containers, project, path):
    project.mount("named", path)
    project.up(containers.swap_image)
    project.write("one")
    docker("exec", "-u", "0", project.name, "cp", "-a", f"{path}/data/.", DATA)
    project.write("two")
    project.variables["KAFKA_LOG_DIRS"] = DATA
    project.up(containers.swap_image)
    del project.variables["KAFKA_LOG_DIRS"]
    log = project.up(containers.swap_image)
    assert project.has("one", "two")
    assert f"{DATA} has data" in log


@pytest.mark.parametrize("directory", ["/kafka/data/1", "/kafka/kafka-logs-other"])
def test_data_in_an_unnamed_volume_is_served(containers, project, directory):
    project.mount("bound", "/bitnami/kafka")
    project.variables["KAFKA_LOG_DIRS"] = directory
    project.up(containers.swap_image)
    project.write("one")
    del project.variables["KAFKA_LOG_DIRS"]
    assert f"{directory} is in an unnamed volume" in project.up(containers.swap_image)
    assert project.has("one")


@pytest.mark.parametrize("directory", [f"{DATA}/folder", "/kafka/own"])
def test_a_broker_does_not_start_empty_beside_data(containers, project, directory):
    project.variables["KAFKA_LOG_DIRS"] = directory
    project.up(containers.swap_image)
    project.write("one")
    del project.variables["KAFKA_LOG_DIRS"]
    assert f"beside data in {directory}" in project.up(containers.swap_image)
    assert containers.exit_code(project.name) == 1
    project.variables["KAFKA_LOG_DIRS"] = directory
    project.up(containers.swap_image)
    assert project.has("one")


def test_brokers_may_share_a_volume(containers, tmp_path):
    def start(name, **variables):
        return containers.start_broker("-v", f"{tmp_path}:/kafka", variables={
            "KAFKA_LOG_DIRS": f"/kafka/{name}", **variables})

    tmp_path.chmod(0o755)
    running = start("one")
    docker("stop", start("other-cluster"))
    address = f"1@{containers.address(running)}:9093"
    member = containers.start("-v", f"{tmp_path}:/kafka", variables={
        "KAFKA_LOG_DIRS": "/kafka/member", "KAFKA_NODE_ID": "2", "KAFKA_PROCESS_ROLES": "broker",
        "KAFKA_CONTROLLER_QUORUM_VOTERS": address})
    wait("the directory", lambda: "Log directories: /kafka/member" in log_of(member), 30)


def test_the_mounted_volume_with_data_beats_an_empty_one(containers, project):
    project.mount("named", "/bitnami/kafka")
    project.up(containers.image)
    project.write("one")
    project.volumes.append(f"./bound:{DATA}")
    project.up(containers.image)
    assert project.has("one")


def test_a_named_volume_of_an_engine_in_a_container_gets_the_data(containers, project):
    volume = project.folder / f"volumes/{'a' * 64}/_data/volumes/shop/_data"
    project.volumes = [f"{volume}:/bitnami/kafka"]
    project.up(containers.swap_image)
    assert (volume / "data/meta.properties").exists()


def test_the_unnamed_volume_of_the_plain_image_stays_in_use(containers, project):
    project.up(containers.image)
    project.write("one")
    project.up(containers.swap_image)
    assert project.has("one")


@pytest.mark.parametrize("parent", ["/var/lib/kafka", "/kafka"])
def test_covered_data_is_reported(containers, project, parent):
    project.mount("bound", parent)
    project.up(containers.image)
    project.write("one")
    assert "which has data" in project.up(containers.swap_image)
    assert containers.exit_code(project.name) == 1
    (project.folder / "bound/barnabas.has-data").unlink()  # other images and earlier versions write none
    project.compose("down")
    assert "which may have data" in project.up(containers.swap_image)
    assert containers.exit_code(project.name) == 1
    (project.folder / "bound/notes.txt").touch()
    docker("start", project.name)
    wait("the second refusal", lambda: log_of(project.name).count("which may have data") == 2, 30)
    project.compose("down")
    project.up(containers.image)
    assert project.has("one")


def test_a_folder_that_was_new_when_it_was_covered_stops_no_later_container(containers, project):
    project.mount("bound", "/var/lib/kafka")
    project.variables["KAFKA_LOG_DIRS"] = DATA
    for _ in range(2):
        assert "Server started" in project.up(containers.swap_image)
        project.compose("down")


def test_the_directory_of_another_host_is_not_taken_from_its_node(containers, project):
    project.mount("bound", "/kafka")
    project.variables["KAFKA_LOG_DIRS"] = "/kafka/kafka-logs-other"
    project.up(containers.image)
    project.write("one")
    del project.variables["KAFKA_LOG_DIRS"]
    project.variables |= {"KAFKA_NODE_ID": "2", "KAFKA_CONTROLLER_QUORUM_VOTERS": "2@localhost:9093"}
    assert "belongs to node" not in project.up(containers.image)


def test_log_dirs_does_not_leave_wurstmeisters_volume(containers, project):
    project.mount("named", "/kafka")
    project.variables["KAFKA_LOG_DIRS"] = "/kafka/data"
    assert "To keep log.dirs in that volume" in project.up(containers.swap_image)
    assert containers.exit_code(project.name) == 1


@pytest.mark.parametrize("path", ["/var/lib/kafka", "/kafka"])
def test_log_dirs_may_be_the_parent_of_a_declared_volume(containers, project, path):
    project.mount("bound", path)
    project.variables["KAFKA_LOG_DIRS"] = path
    project.up(containers.image)
    project.write("one")
    project.up(containers.swap_image)
    assert project.has("one")


def test_the_images_differ_only_in_their_volumes(containers):
    plain, swap = json.loads(docker("inspect", containers.image, containers.swap_image))
    assert plain["RootFS"] == swap["RootFS"]
    # Compose 2 needs these. Compose 1 also passes on the volumes that only the earlier image declares.
    assert {*swap["Config"]["Volumes"]} - {*plain["Config"]["Volumes"]} == {
        DATA, "/kafka", "/kafka/data", "/data", "/datalog"}
