"""JAAS texts, and which of them applies."""
import pytest

from access.gate import escaped, takes_plain
from harness.broker import Broker
from harness.secured import PLAIN, SCRAM

pytestmark = pytest.mark.quick
ENABLED = {"sasl.enabled.mechanisms": "PLAIN"}
PROPERTY = "-Djava.security.auth.login.config"
NAMES = ["alice", "bob", "a.b", "a-b", "c$", "ünï"]
VALUES = ["one", "two", "a.b-c_d", "x1", '"with blank"', '"semi;colon}"', r'"q\"q"', r'"back\\slash"',
          r'"t\tab"', r'"\101\7\400\x"', '"// no comment"', '"#1"', '"${the.password}"',
          '"<${the.password}${/}>"', '"${open"', '"${{kept}}x"', "'single'", '"ü東"', '"it\'s"',
          '"open to the end\n']
GAPS = [" ", " ", "\n", "\r\n", "\t", " // note\n", "// note ;\r", "/* a=b; */", " /**/ ", "/ one slash\n"]


def module_from(dice):
    words = [dice.choice([PLAIN, PLAIN, f'"{PLAIN}"', SCRAM]),
             dice.choice(["required", "REQUIRED", "optional"])]
    for name in dice.choices(NAMES, k=dice.randint(0, 3)):
        words += [dice.choice([f"user_{name}", f'"user_{name}"', f'"user_{name}@x"']), "=",
                  dice.choice(VALUES)]
    return "".join(word + dice.choice(GAPS) for word in words) + ";"


def file_from(dice):
    contexts = dice.sample(["KafkaServer", '"gate.KafkaServer"', "other.KafkaServer", "Client"],
                           dice.randint(1, 4))
    return "".join(
        f"{name} {{{''.join(module_from(dice) for _ in range(dice.choice((0, 1, 2, 2, 3))))}\n}};\n"
        for name in contexts)


def compare(gate, answer, text):
    """Java's users get in with their passwords, and no other one with any of them."""
    users = dict(zip(answer[::2], answer[1::2], strict=True))
    passwords = {*users.values(), "one", "two", "real", "${the.password}"}
    names = [name + ending for name in NAMES for ending in ("", "@x") if f"user_{name}{ending}" in text]
    assert {name: password for name in names for password in passwords
            if takes_plain(gate.port, name, password)} == users, text
    gate.close()


def test_generated_files_have_javas_users(new_gate, oracle, cases, tmp_path):
    path, compared = tmp_path / "jaas.conf", 0
    for dice in cases * 2:
        path.write_bytes((text := file_from(dice)).encode())
        if (answer := oracle.ask("jaas-file", str(path))) is not None:
            compared += 1
            gate = new_gate("SASL_PLAINTEXT", ENABLED, KAFKA_OPTS=f"{PROPERTY}={path} -Dthe.password=real")
            compare(gate.start(), answer, text)
    assert compared > len(cases) / 4


def test_generated_settings_have_kafkas_users(new_gate, oracle, cases):
    for dice in cases:
        text = module_from(dice).replace("${the.", "$the.")  # here a placeholder ends the start
        settings = {**ENABLED, "listener.name.gate.plain.sasl.jaas.config": escaped(text)}
        compare(new_gate("SASL_PLAINTEXT", settings, KAFKA_OPTS="-Dthe.password=real").start(),
                oracle.ask("jaas-setting", text), text)


@pytest.fixture
def files(tmp_path):
    """In each, the password of admin is the file's name."""
    for name in ("right", "wrong", "with blank", ".java.login.config"):
        (tmp_path / name).write_text(f'KafkaServer {{ {PLAIN} required user_admin="{name}"; }};')
    return tmp_path


@pytest.mark.parametrize(("variables", "chosen"), [
    ({"KAFKA_OPTS": "-Xmx1g\n{0}={1}/right\n-Dother=1\n"}, "right"),
    ({"KAFKA_OPTS": "{0}={1}/wrong {0}={1}/right"}, "right"),
    ({"KAFKA_OPTS": "{0}={1}/right", "JAVA_TOOL_OPTIONS": "{0}={1}/wrong"}, "right"),
    ({"KAFKA_OPTS": "{0}={1}/wrong", "EXTRA_ARGS": "{0}={1}/right"}, "right"),
    ({"KAFKA_OPTS": '{0}="{1}/with blank"'}, "with blank"),
    ({"HOME": "{1}"}, ".java.login.config"),
    *(pytest.param(*row, marks=pytest.mark.kafka) for row in [
        ({"JAVA_TOOL_OPTIONS": "{0}=file:{1}/with%20blank"}, "with blank"),
        ({"JAVA_TOOL_OPTIONS": "{0}={1}/wrong", "JDK_JAVA_OPTIONS": "-Dat={1} '{0}==${{at}}/with blank'"},
         "with blank"),
        ({"_JAVA_OPTIONS": "{0}={1}/right", "JDK_JAVA_OPTIONS": "{0}={1}/wrong"}, "right")])])
def test_javas_choice_of_the_file(new_gate, files, variables, chosen):
    gate = new_gate("SASL_PLAINTEXT", ENABLED,
                    **{name: text.format(PROPERTY, files) for name, text in variables.items()})
    assert takes_plain(gate.start().port, "admin", chosen)


@pytest.mark.kafka
@pytest.mark.parametrize(("prefix", "chosen"), [("", "right"), ("listener.name.gate.", "right"),
                                                ("listener.name.gate.plain.", "setting")])
def test_only_the_setting_of_a_mechanism_replaces_the_file(new_gate, files, prefix, chosen):
    settings = {**ENABLED, f"{prefix}sasl.jaas.config": f'{PLAIN} required user_admin="setting";'}
    gate = new_gate("SASL_PLAINTEXT", settings, JAVA_TOOL_OPTIONS=f"{PROPERTY}={files}/right").start()
    assert [word for word in ("right", "setting") if takes_plain(gate.port, "admin", word)] == [chosen]


def test_a_placeholder_without_a_property_ends_the_start(new_gate, tmp_path):
    (tmp_path / "jaas").write_text(f'KafkaServer {{ {PLAIN} required user_admin="${{admin.password}}"; }};')
    assert "-Dadmin.password" in new_gate("SASL_PLAINTEXT", ENABLED,
                                          KAFKA_OPTS=f"{PROPERTY}={tmp_path}/jaas").refusal()


def test_a_stored_entry_applies_from_the_next_start(new_gate):
    key = "listener.name.gate.plain.sasl.jaas.config"
    gate = new_gate("SASL_PLAINTEXT", {**ENABLED, key: f"{PLAIN} required user_old=one;"}).start()
    change = gate.tool(f"configs --alter --broker 1 --add-config '{key}=[{PLAIN} required user_new=one;]'")
    assert change.returncode == 0, change.stderr
    gate.broker.stop()
    gate.broker.start()
    assert [takes_plain(gate.port, user, "one") for user in ("old", "new")] == [False, True]


def test_the_setting_serves_a_mechanism_that_the_file_lacks(new_gate, tmp_path):
    scram = "org.apache.kafka.common.security.scram.ScramLoginModule"
    (tmp_path / "jaas").write_text(f"KafkaServer {{ {scram} required; }};")
    settings = {**ENABLED, "sasl.jaas.config": f'{PLAIN} required user_admin="setting";'}
    gate = new_gate("SASL_PLAINTEXT", settings, JAVA_TOOL_OPTIONS=f"{PROPERTY}={tmp_path}/jaas").start()
    assert takes_plain(gate.port, "admin", "setting")


def test_a_single_node_starts_if_the_map_gives_plaintext_a_login(tmp_path):
    """Kafka then uses no login between brokers, and so needs no settings for Kerberos."""
    settings = {"listener.security.protocol.map": "PLAINTEXT:SASL_PLAINTEXT,CONTROLLER:PLAINTEXT", **ENABLED,
                "listener.name.plaintext.plain.sasl.jaas.config": f'{PLAIN} required user_a="b";'}
    broker = Broker(tmp_path, settings)
    del broker.settings["inter.broker.listener.name"]
    broker.change({})
    with broker:
        assert "Connections to other nodes through listener PLAINTEXT" in broker.log()
