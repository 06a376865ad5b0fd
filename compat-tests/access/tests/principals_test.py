"""Subjects and mapping rules, compared with Java's answers."""
import pytest
from cryptography import x509
from cryptography.x509.name import _ASN1Type

from access.gate import escaped

pytestmark = pytest.mark.quick
KINDS = ["2.5.4.3", "2.5.4.3", "2.5.4.11", "2.5.4.10", "2.5.4.7", "2.5.4.8", "2.5.4.9", "2.5.4.5", "2.5.4.12",
         "0.9.2342.19200300.100.1.1", "0.9.2342.19200300.100.1.25", "1.2.840.113549.1.9.1", "1.2.3.4"]
WORDS = ["alice", "Bob", "ops-1", "a.b", "x_y", " ", "  ", ",", "+", "=", "#", ";", '"', "\\", "<>", "/",
         "$1", "\r", "\t", "Jürgen", "ß", "ΟΔΟΣ", "東京", "@"]
ATOMS = [".", "a", "CN=", ",", r"\w", r"\d", r"\s", r"\W", "[^,]", "[a-z]", "[A-Z&&[^B]]", "[a-c[x-z]]",
         r"[\w.-]", r"[^\p{Alnum}]", r"\p{Alnum}", r"\p{Alpha}", r"\P{Lower}", r"\p{Punct}", r"\p{L}",
         r"\p{Lu}", r"\pL", r"\p{IsAlphabetic}", r"\p{IsLatin}", r"\p{javaLowerCase}", r"[\p{Upper}\d_]",
         r"\u00fc", r"\x41", r"\0141", r"\Q.\E", r"\\", "[]a]", "[a&&]", "[[:alpha:]]", r"[^a-z&&[^\d]]",
         r"[\d-z]", "[+--]"]
# No \b: whether it knows letters outside ASCII depends on the version of Java.
GUARDS = ["", "", "", "(?=.*OU=)", "(?!.*Bob)", "(?i)", "(?s)", "(?iu)", "(?U)", "(?<=CN=)", "(?<!O)", "^"]


def certificate_with(pki, name, dice):
    """Returns the certificate in PEM."""
    def attribute():
        value = "".join(dice.choices(WORDS, k=dice.randint(1, 3)))
        # No BMPString: older updates of Java 17 misread it.
        encodings = [_ASN1Type.UTF8String] * 4 + [_ASN1Type.UniversalString]
        encodings += [_ASN1Type.IA5String, _ASN1Type.T61String] if value.isascii() else []
        return x509.NameAttribute(x509.ObjectIdentifier(dice.choice(KINDS)), value, dice.choice(encodings))

    groups = [x509.RelativeDistinguishedName({attribute() for _ in range(dice.choice((1, 1, 2, 3)))})
              for _ in range(dice.randint(1, 4))]
    pki.issue(name, subject=x509.Name(groups))
    return (pki / f"{name}.crt").read_text()


def rule_from(dice):
    def piece():
        return dice.choice(ATOMS) + dice.choice(["", "", "+", "*", "+?", "*+", "{1,3}", "?"])

    pattern = f"{dice.choice(GUARDS)}.*?{dice.choice(GUARDS)}({piece()}{piece()})(?<rest>{piece()}|)"
    pattern += dice.choice([".*", ".*$"])
    replacement = dice.choice(["$1", "$1", "<$1|$2>", "${rest}-$1", "$1$5", r"\$1\/$12", "$0"])
    return f"RULE:{pattern}/{replacement}/{dice.choice(['', '', 'L', 'U'])}"


def test_generated_subjects_are_written_as_in_java(new_gate, pki, oracle, cases):
    gate = new_gate("SSL", pki.settings()).start()
    for dice in cases * 5:
        text = certificate_with(pki, "client", dice)
        assert [gate.name_of(pki / "client.pem")] == oracle.ask("principal", "DEFAULT", text), text


def test_generated_rules_map_as_in_kafka(new_gate, pki, oracle, cases):
    for dice in cases:
        rules = dice.choice([",", " , ", ",,"]).join(
            [rule_from(dice), *dice.choices([rule_from(dice), "DEFAULT", ""])])
        if oracle.ask("rules", rules) is None:
            continue
        gate = new_gate("SSL", {**pki.settings(), "ssl.principal.mapping.rules": escaped(rules)}).start()
        for _ in range(8):
            text = certificate_with(pki, "client", dice)
            assert [gate.name_of(pki / "client.pem")] == (oracle.ask("principal", rules, text) or [None]), (
                rules, oracle.ask("principal", "DEFAULT", text))
        gate.close()


@pytest.mark.kafka
def test_look_ahead_and_a_group_of_attributes(new_gate, pki):
    rules = r"RULE:^(?=.*OU=ops)CN=(\p{Alnum}+),.*$/$1/U,DEFAULT"
    gate = new_gate("SSL", {**pki.settings(), "ssl.principal.mapping.rules": escaped(rules)}).start()
    assert gate.name_of(pki.issue("one", subject="CN=bob1,OU=ops")) == "BOB1"
    assert gate.name_of(pki.issue("two", subject="CN=bob+UID=7,O=x")) == "CN=bob+UID=7,O=x"


def test_the_tools_take_javas_expressions(new_gate):
    gate = new_gate("PLAINTEXT", {}).start()
    for topic in ("Orders", "orders-dead", "x1"):
        assert gate.tool(f"topics --create --topic {topic}").returncode == 0
    for pattern, found in (("(?i)orders.*(?<!-dead)", "Orders"), (r"\p{Alpha}\p{Digit}", "x1")):
        assert gate.tool(f"topics --list --topic '{pattern}'").stdout.split() == [found]
