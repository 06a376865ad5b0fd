"""Users with every kind of ACL send every request of acl_cases.py to Apache Kafka and to Barnabas.

Compared are the error codes, the names that are shown or hidden, and the authorized operations. --quick-part
has only the users with one rule.
"""
import contextlib
from collections import defaultdict

import pytest

from harness.broker import Broker, Kafka
from harness.wire import User
from security.acl_answers import SETTINGS, prepare, text_of
from security.acl_cases import CASES, KNOWN, PREFIX, Place, users
from security.guarded_broker import listen

pytestmark = [pytest.mark.quick, pytest.mark.xdist_group("acls")]


def table_of(broker, names, cases):
    """For each case, the users who have got each answer."""
    broker.wait_open()
    with User(broker.port, "admin") as admin:
        topics = prepare(admin, {name: users()[name] for name in names})
    ids = {name: id_ for id_, name in topics.items()}
    table = {case.name: defaultdict(list) for case in cases}
    for name in names:
        place = Place(name, ids[KNOWN], ids[f"{PREFIX}doomed-{name}"])
        with User(broker.port, name) as at_broker, User(broker.controller_port, name) as at_controller:
            for case in cases:
                client = at_controller if case.controller else at_broker
                try:
                    answer = client.ask(case.api, case.values(place), case.version)
                except TimeoutError:
                    pytest.fail(f"{name} gets no answer from {broker.name} to: {case.name}")
                table[case.name][text_of(case, answer, topics, name)].append(name)
    return table


@pytest.fixture(scope="module")
def tables(request, options, tmp_path_factory):
    """Requests change what later ones see, so each user sends all chosen ones in their order."""
    names = [name for name in users() if not options.quick_part or "-" not in name]
    cases = [item.callspec.params["case"] for item in request.session.items if item.path == request.path]
    brokers = [kind(tmp_path_factory.mktemp(kind.name), SETTINGS)
               for kind in (Kafka, Broker) if options.side in (None, kind.name)]
    with contextlib.ExitStack() as stack:
        for broker in brokers:
            listen(broker, {"SASL_PLAINTEXT": "SASL_PLAINTEXT"}, {name: name for name in names},
                   controller="SASL_PLAINTEXT")
            broker.launch()
            stack.callback(broker.stop)
        return [table_of(broker, names, cases) for broker in brokers]


@pytest.mark.parametrize("case", CASES, ids=lambda case: case.name)
def test_same(tables, case, options, note):
    kafka, barnabas = tables[0][case.name], tables[-1][case.name]
    if options.show:
        note("".join(f"\n  {answer}\n      {' '.join(names)}" for answer, names in kafka.items()))
    assert barnabas == kafka
