"""The numbers of librdkafka's suite that test TLS and SASL, each with the listeners that it needs."""
import pytest

from librdkafka.scenarios import Setup


@pytest.mark.alone  # on a busy machine, librdkafka reports a refused certificate with another error code
def test_certificates_0097(must_pass):
    must_pass(Setup(protocol="SSL"), "0097")


@pytest.mark.parametrize("number", ["0142", pytest.param("0135", marks=pytest.mark.quick)])
def test_passwords(must_pass, number):
    must_pass(Setup(nodes=3, protocol="SASL_SSL", mechanism="SCRAM-SHA-512", session=10_000), number)


def test_tokens_0126(must_pass):
    must_pass(Setup(nodes=3, protocol="SASL_PLAINTEXT", mechanism="OIDC"), "0126")
