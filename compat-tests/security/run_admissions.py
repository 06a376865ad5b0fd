#!/usr/bin/env python3
"""Tries right and wrong passwords, certificates and tokens, and checks who gets in.

    run_admissions.py [--peer]

The expected outcomes are those of Apache Kafka, which --peer shows. The last line is `N passed, N failed,
N skipped`.
"""
import argparse
import socket
import ssl
import struct
import sys
import time
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parent.parent))
from any_message import frame
from check_list import expect, run_checks
from guarded_broker import Guarded
from identity_provider import IdentityProvider
from secured import Certificates

from broker import ROOT, broker_kind

ALICE = "\0alice\0alice"


def passwords(at: Guarded) -> None:
    expect(at.admits("USERS", "PLAIN", ALICE), True, "the right password")
    for wrong in ("\0alice\0bob", "\0eve\0alice", "\0alice\0", ""):
        expect(at.admits("USERS", "PLAIN", wrong), False, repr(wrong))
    expect(at.admits("USERS", "CRAM-MD5", ALICE), False, "an unknown mechanism")
    expect(at.admits("USERS"), False, "no login")


def certificates(at: Guarded) -> None:
    foreign = Certificates(at.broker.folder / "foreign").folder / "client.pem"
    expect(at.admits("CERTIFIED", tls=at.tls(at.certificates.folder / "client.pem")), True, "a trusted one")
    expect(at.admits("CERTIFIED", tls=at.tls(foreign)), False, "a foreign one")
    expect(at.admits("CERTIFIED", tls=at.tls()), False, "none")
    expect(at.admits("USERS", "PLAIN", ALICE, at.tls()), False, "TLS on a port without it")


def passwords_need_no_certificate(at: Guarded) -> None:
    """The broker-wide ssl.client.auth does not apply to SASL_SSL."""
    expect(at.admits("BOTH", "PLAIN", ALICE, at.tls()), True, "a password over TLS")


def resumed_sessions(at: Guarded) -> None:
    """Only for Barnabas: Apache Kafka does not resume this client's session of TLS 1.2."""
    request = frame("ApiVersions", 0, {})
    for version in (ssl.TLSVersion.TLSv1_2, ssl.TLSVersion.TLSv1_3):
        context = at.tls(at.certificates.folder / "client.pem")
        context.maximum_version = version
        session = None
        for resumed in (False, True):
            plain = socket.create_connection(("127.0.0.1", at.ports["CERTIFIED"]), timeout=10)
            with context.wrap_socket(plain, server_hostname="localhost", session=session) as client:
                client.sendall(struct.pack(">i", len(request)) + request)
                expect((bool(client.recv(10_000)), client.session_reused), (True, resumed), version.name)
                session = client.session


def claims_of_tokens(at: Guarded) -> None:
    now = int(time.time())
    right: list[dict[str, object]] = [{}, {"scope": None}, {"scope": ["a", "b"]}, {"aud": ["other", "kafka"]},
                                      {"nbf": now + 10}]
    wrong: list[dict[str, object]] = [
        {"aud": "other"}, {"aud": "other kafka"}, {"aud": None}, {"iss": "theirs"}, {"iss": None},
        {"sub": None}, {"iat": None}, {"exp": None}, {"exp": now - 100}, {"nbf": now + 300}]
    expect([claims for claims in right + wrong if at.admits_token(at.token(**claims))], right, "accepted")


def tokens_for_other_services(at: Guarded) -> None:
    """A listener without an audience of its own accepts only tokens that name none."""
    expect(at.admits_token(at.token(aud=None), "NOAUDIENCE"), True, "no audience")
    expect(at.admits_token(at.token(aud="payroll"), "NOAUDIENCE"), False, "an audience")


def keys_over_https(at: Guarded) -> None:
    """Another broker gets its keys from a provider, if its trust store covers the provider's certificate."""
    for is_trusted in (True, False):
        other = Guarded(type(at.broker), at.broker.folder / f"https-{is_trusted}")
        certificate = (other if is_trusted else at).certificates.folder / "broker.pem"
        other.provider = IdentityProvider(other.broker.folder / "keys", certificate)
        other.broker.change({"sasl.oauthbearer.jwks.endpoint.url": f"{other.provider.url}/keys"})
        other.broker.enter = []  # which allows only the file
        with other.broker:
            expect(other.admits("USERS", "PLAIN", ALICE), True, "a password")  # all ports are open then
            expect(other.admits_token(other.token()), is_trusted, "a token of that provider")
            expect(other.admits_token(at.token()), False, "a token of another one")


CHECKS = (passwords, certificates, passwords_need_no_certificate, claims_of_tokens, tokens_for_other_services)


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--peer", action="store_true")
    peer = parser.parse_args().peer
    guarded = Guarded(broker_kind(peer), ROOT / "build/compat/admissions")
    with guarded.broker:
        return run_checks(CHECKS if peer else (*CHECKS, resumed_sessions, keys_over_https), guarded)


if __name__ == "__main__":
    sys.exit(main())
