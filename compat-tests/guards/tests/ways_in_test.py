"""Aliases, ids, host names and reloads, and what lasts over HTTP."""
import json
import ssl
import subprocess
import time
import urllib.request
from concurrent.futures import ThreadPoolExecutor

import pytest

from guards.doors import HUSH, OWNER, Caller, Vault, login, proxy_users
from guards.stage import Guard, create, recipe
from harness.broker import PROGRAM, Broker, free_ports, write_properties
from harness.certificates import Certificates
from harness.identity_provider import EXPECTED_CLAIMS, IdentityProvider
from harness.layouts import TOKEN, running
from harness.rest import call, cluster_url, own_url
from harness.waiting import wait
from harness.wire import Connection
from registry.stage import Registry
from rest_proxy.client import RestProxy

pytestmark = [pytest.mark.quick, pytest.mark.xdist_group("ways-in")]
WIDER = HUSH.replace("]", ', {"name": "more", "type": "int", "default": 0}]')
REFUSED = '"error_code":40301'


@pytest.fixture(scope="module")
def provider(tmp_path_factory):
    started = IdentityProvider(tmp_path_factory.mktemp("provider"))
    yield started
    started.stop()


@pytest.fixture(scope="module")
def vault(tmp_path_factory, provider):
    with Vault(tmp_path_factory.mktemp("vault"), {
            "sasl.enabled.mechanisms": "PLAIN,OAUTHBEARER", **EXPECTED_CLAIMS,
            "sasl.oauthbearer.jwks.endpoint.url": f"{provider.url}/keys"}) as broker:
        broker.fill()
        yield broker


@pytest.fixture
def plain(tmp_path):
    """A broker without logins, and with the topic wages."""
    with Broker(tmp_path / "broker") as broker, Connection(broker.address) as client:
        create(client, "wages")
        yield broker


def path_of(url):
    return "/" + url.split("/", 3)[3]


def test_an_alias_gives_no_right(vault):
    registry, rest, endpoint = (Caller(url, login("alice"))
                                for url in (vault.registry, vault.rest, vault.endpoint))
    records = f"{path_of(cluster_url(vault.endpoint))}/topics/own/records"
    for schema in (HUSH, WIDER):  # the owner has made own-key an alias
        assert rest.ask("POST", "/topics/own", {"key_schema": schema, "records": [{}]})[0] == 403
        key = {"type": "AVRO", "schema": schema, "data": {"hush": "", "more": 1}}
        assert REFUSED in rest.ask("POST", records, {"key": key})[1]
    assert REFUSED in rest.ask("POST", records, {"key": {"type": "AVRO", "data": {}}})[1]
    for path in ("own-key", "own-key/versions/1"):
        assert endpoint.ask("GET", f"{path_of(own_url(vault.endpoint))}/subjects/{path}")[0] == 403
    assert call("GET", f"{vault.registry}/subjects/payroll-value/versions") == [1]
    assert registry.ask("PUT", "/config/own-value", {"alias": "payroll-value"})[0] == 403
    registry.call("PUT", "/config/own", {"alias": "own-value"})


def test_the_id_of_a_hidden_schema_neither_encodes_nor_decodes(vault):
    rest = Caller(vault.rest, login("alice"))
    hidden = call("GET", f"{vault.registry}/subjects/payroll-value/versions/1")["id"]
    by_id = {"value_schema_id": hidden, "records": [{"value": {"hush": "x"}}]}
    assert rest.ask("POST", "/topics/own", by_id)[0] == 403
    vault.write("own")
    instance = path_of(rest.call("POST", "/consumers/own", {"format": "avro"})["base_uri"])
    rest.call("POST", f"{instance}/assignments", {"partitions": [{"topic": "own", "partition": 0}]})
    assert rest.ask("GET", f"{instance}/records?timeout=20000")[0] == 403
    # The same schema in her own subject is hers at once, also after a soft deletion.
    Caller(vault.registry, login("alice")).call("POST", "/subjects/own-value/versions", {"schema": HUSH})
    call("DELETE", f"{vault.registry}/subjects/own-value")
    [record] = rest.call("GET", f"{instance}/records?timeout=20000")
    assert record["value"] == {"hush": "hush"}
    rest.call("DELETE", instance)
    call("DELETE", f"{vault.registry}/subjects/own-value?permanent=true")


def test_the_highest_id_stops_nobody(vault):
    alice, owner = (Caller(vault.registry, header) for header in (login("alice"), OWNER))
    highest = {"schema": '"int"', "id": 2**31 - 1}
    alice.call("PUT", "/mode/:.ids:own", {"mode": "IMPORT"})
    assert alice.ask("POST", "/subjects/:.ids:own/versions", highest)[0] == 403
    owner.call("POST", "/subjects/:.ids:own/versions", highest)
    for kind in ("long", "float"):
        added = owner.call("POST", f"/subjects/:.ids:{kind}/versions", {"schema": f'"{kind}"'})
        assert owner.call("GET", f"/contexts/.ids/schemas/ids/{added['id']}")["schema"] == f'"{kind}"'


def test_the_rules_of_a_proxy_apply_to_subjects(vault, tmp_path):
    with Guard(tmp_path, vault.address, f"{vault.for_proxy()}access: deny topic=payroll") as proxy:
        owner, subjects = Caller(proxy.http, OWNER), f"{path_of(own_url(proxy.http))}/subjects"
        listed = [one["subject"] for one in owner.call("GET", subjects)["data"]]
        assert "hush-value" in listed
        assert "payroll-value" not in listed
        for path in ("payroll-value", "payroll-value/versions/1", "own-key"):
            assert owner.ask("GET", f"{subjects}/{path}")[0] == 403
        for topic, subject in (("payroll", "payroll"), ("payroll", "new"), ("hush", "payroll")):
            value = {"type": "AVRO", "schema": WIDER, "subject": f"{subject}-value",
                     "data": {"hush": "", "more": 1}}
            records = f"{path_of(cluster_url(proxy.http))}/topics/{topic}/records"
            assert REFUSED in owner.ask("POST", records, {"value": value})[1]
    assert call("GET", f"{vault.registry}/subjects/payroll-value/versions") == [1]
    assert "new-value" not in call("GET", f"{vault.registry}/subjects")


def test_a_user_of_a_proxy_registers_a_schema_only_with_a_record(vault, tmp_path):
    settings = (f"{vault.for_proxy()}client_security: {proxy_users(tmp_path / 'users', 'ann')}\n"
                "access: deny api=Produce topic=closed")
    with Guard(tmp_path, vault.address, settings, "admin_authentication: basic") as proxy:
        ann, topics = Caller(proxy.http, login("ann")), "/v3/clusters/default/topics"
        value = {"type": "AVRO", "schema": '"long"', "data": 1}
        for topic, status in (("closed", 403), ("first", 200), ("second", 200)):
            ann.call("POST", topics, {"topic_name": topic})
            assert ann.ask("POST", f"{topics}/{topic}/records", {"value": value})[0] == status
    assert "closed-value" not in call("GET", f"{vault.registry}/subjects")


def group_members(vault, group):
    return call("GET", f"{cluster_url(vault.endpoint)}/consumer-groups/{group}/consumers")["data"]


@pytest.mark.parametrize("loss", ["token", "password", "topic", "group"])
def test_what_lasts_ends_with_the_login_or_the_right(vault, provider, name, loss):
    call("POST", f"{cluster_url(vault.endpoint)}/topics", {"topic_name": name})
    call("PUT", f"{own_url(vault.endpoint)}/users/{name}", {"password": name})
    for kind in ("TOPIC", "GROUP"):
        vault.acl(name, kind, name)
    header = f"Bearer {provider.token(6, name)}" if loss == "token" else login(name)
    endpoint, rest = Caller(vault.endpoint, header), Caller(vault.rest, header)
    instance = path_of(rest.call("POST", f"/consumers/{name}")["base_uri"])
    rest.call("POST", f"{instance}/subscription", {"topics": [name]})
    assert group_members(vault, name)
    awaited = f"groups/{name}/assigned?members=2&" if loss == "group" else f"topics/{name}/records?"
    with ThreadPoolExecutor() as pool, \
            endpoint.open("GET", f"/barnabas/v1/topics/{name}/records/live") as tail:
        waits = [pool.submit(endpoint.ask, "GET", f"/barnabas/v1/wait/{awaited}timeout_ms=35000"),
                 pool.submit(rest.ask, "GET", f"{instance}/records?timeout=30000")]
        if loss == "password":
            call("DELETE", f"{own_url(vault.endpoint)}/users/{name}")
        elif loss != "token":
            vault.acl(name, loss.upper(), name, "DENY")
        assert [one.result()[0] for one in waits] == [401 if loss in {"token", "password"} else 403] * 2
        if loss != "group":
            assert b"event: failure" in tail.read()
    wait("the consumer has left its group", lambda: not group_members(vault, name), 10)


def test_a_poll_ends_with_the_login_while_its_consumer_waits_for_deletion(vault, provider):
    rest = Caller(vault.rest, f"Bearer {provider.token(4, 'root')}")
    instance = path_of(rest.call("POST", "/consumers/closing")["base_uri"])
    rest.call("POST", f"{instance}/subscription", {"topics": ["hush"]})
    with ThreadPoolExecutor() as pool:
        poll = pool.submit(rest.ask, "GET", f"{instance}/records?timeout=15000")
        time.sleep(0.5)  # nothing shows that a poll has arrived
        rest.ask("DELETE", instance)
        assert poll.result()[0] in {401, 403}


def test_a_reload_closes_http_at_once(plain, tmp_path):
    with Guard(tmp_path / "proxy", plain.address, "") as proxy, ThreadPoolExecutor() as pool:
        stranger, owner = Caller(proxy.http), Caller(proxy.http, OWNER)
        records = "/barnabas/v1/topics/wages/records"
        for settings, status in (("access: deny topic=wages", 403),
                                 (f"client_security: {proxy_users(tmp_path / 'users', 'ann')}", 401)):
            with stranger.open("GET", f"{records}/live") as tail:
                waiting = pool.submit(stranger.ask, "GET", "/barnabas/v1/wait/topics/wages/records")
                proxy.configure(settings)
                owner.call("POST", "/barnabas/v1/proxy/reload")
                assert stranger.ask("GET", records)[0] == status
                assert waiting.result()[0] in {status, 503}
                assert b"event: waiting" in tail.read()
            proxy.configure("")
            owner.call("POST", "/barnabas/v1/proxy/reload")
        with owner.open("GET", f"{records}/live") as tail:
            proxy.configure("", "admin_read_only: true\nadmin_authentication: basic")
            proxy.file.write_text(proxy.file.read_text().replace(TOKEN, "other"))
            owner.call("POST", "/barnabas/v1/proxy/reload")
            assert b"event: failure" in tail.read()
        assert "no client_security has users" in proxy.log()
        assert owner.ask("GET", records)[0] == 401
        assert Caller(proxy.http, "Bearer other").ask("POST", "/barnabas/v1/proxy/reload")[0] == 403


@pytest.mark.parametrize("settings", ["access: deny principal=User:ANONYMOUS topic=wages",
                                      "access: [allow principal=Proxy:http, deny topic=wages]",
                                      "tenants: User:ANONYMOUS=guest.",
                                      "name_prefix: red.\nschema_registry: http://127.0.0.1:1"])
def test_http_gives_a_stranger_no_more_than_a_rule_for_strangers(plain, tmp_path, settings):
    with Guard(tmp_path / "proxy", plain.address, settings) as proxy:
        assert Caller(proxy.http).ask("GET", "/barnabas/v1/topics/wages/records")[0] == 401


def test_a_user_of_a_proxy_has_only_the_clusters_that_know_the_password(plain, tmp_path):
    first = f"client_security: {proxy_users(tmp_path / 'first', 'ann')}\n"
    proxy = Guard(tmp_path / "proxy", plain.address, first, "admin_authentication: basic")
    second = (f"  - name: second\n    bootstrap_servers: {plain.address}\n"
              f"    listen: {proxy.other_address()}\n"
              f"    client_security: {proxy_users(tmp_path / 'second', 'carol')}\n"
              f"    tenants: '*=users.{{user}}.'\n")
    proxy.file.write_text(proxy.file.read_text() + second)
    with proxy:
        carol = Caller(proxy.http, login("carol"))
        [cluster] = carol.call("GET", "/v3/clusters")["data"]
        assert carol.call("GET", f"{path_of(cluster['metadata']['self'])}/topics")["data"] == []
        for path in ("/v3/clusters/default/topics", "/barnabas/v1/topics/wages/records?cluster=default"):
            assert carol.ask("GET", path)[0] == 404
        carol.call("POST", "/v3/clusters/second/topics", {"topic_name": "mine"})
    assert "users.carol.mine" in plain.tool("topics --list")


def test_the_token_sees_the_whole_cluster_with_the_recipe_for_tenants(plain, tmp_path):
    settings = f"{recipe('The tenant by login')}\nclient_security: {proxy_users(tmp_path / 'users', 'ann')}"
    with Guard(tmp_path / "proxy", plain.address, settings) as proxy:
        [topic] = call("GET", f"{cluster_url(proxy.http)}/topics")["data"]
        assert topic["topic_name"] == "wages"


def test_no_port_serves_a_page_of_another_site(tmp_path, stack):
    registry, rest = (f"http://127.0.0.1:{port}" for port in free_ports(2))
    service = stack.enter_context(running("one", tmp_path, {
        "barnabas.registry.listeners": registry, "barnabas.rest.listeners": rest,
        "admin.allowed.hosts": "*.example.org"}))
    own_registry = Registry(tmp_path / "registry", service, ["--property", "host.name=kafka.example.org"])
    own_rest = RestProxy(tmp_path / "rest", service, ["--property", "admin.allowed.hosts=*.example.org"])
    proxy = Guard(tmp_path / "proxy", service.addresses[0], "", "admin_allowed_hosts: ['*.example.org']")
    for program in (own_registry, own_rest, proxy):
        stack.enter_context(program)
    for url, path in ((registry, "/subjects"), (rest, "/topics"), (proxy.http, "/v3/clusters"),
                      (own_registry.url, "/subjects"), (own_rest.url, "/topics")):
        status, text = Caller(url).ask("GET", path, Host="other.example.com:8081")
        assert status == 403
        assert ("admin_allowed_hosts" if url == proxy.http else "admin.allowed.hosts") in text
        for host in ("schema-registry:8081", "proxy", "rest.kafka.svc.cluster.local", "kafka.example.org"):
            assert Caller(url).ask("GET", path, Host=host)[0] == 200, (url, host)


@pytest.mark.quick
def test_monitors_but_no_pages_may_use_any_name(tmp_path, stack):
    exporter = f"http://127.0.0.1:{free_ports(1)[0]}"
    service = stack.enter_context(running("one", tmp_path, {"barnabas.metrics.listeners": exporter}))
    proxy = stack.enter_context(Guard(tmp_path / "proxy", service.addresses[0], ""))
    node, host = service.endpoints[0], "kafka-1.example.com:9080"
    shared = ["/metrics", "/livez", "/readyz", "/barnabas/v1/lag-metrics"]
    for url, paths in ((node, [*shared, "/readyz/in-sync", "/v1/status/ready"]), (proxy.http, shared),
                       (exporter, ["/", "/metrics", "/-/healthy"])):
        for path in paths:
            assert Caller(url).ask("GET", path, Host=host)[0] == 200, (url, path)
            for page in ({"User-Agent": "Mozilla/5.0 (X11)"}, {"Accept-Language": ""}):
                assert Caller(url).ask("GET", path, Host=host, **page)[0] == 403, (url, path)
    for url in (node, proxy.http):
        assert Caller(url).ask("GET", "/v3/clusters", Host=host)[0] == 403


def test_programs_reach_the_registry_and_the_rest_proxy_by_any_name(tmp_path):
    registry, rest = free_ports(2)
    with Broker(tmp_path, {"barnabas.registry.listeners": f"http://0.0.0.0:{registry}",
                           "barnabas.rest.listeners": f"http://0.0.0.0:{rest}"}) as broker:
        wait("the start", lambda: "Kafka Server started" in broker.log())
        for port, path in ((registry, "/subjects"), (rest, "/topics")):
            caller, host = Caller(f"http://127.0.0.1:{port}"), f"service.namespace:{port}"
            assert caller.ask("GET", path, Host=host)[0] == 200
            for browser in ({"User-Agent": "Mozilla/5.0 (X11)"}, {"Origin": f"http://{host}"}):
                assert caller.ask("GET", path, Host=host, **browser)[0] == 403
            assert f"the host '{host}' is not allowed" in broker.log()


def test_the_endpoint_of_a_proxy_has_https(plain, tmp_path):
    certificates = Certificates(tmp_path / "certificates", bits=0)
    file = write_properties(tmp_path / "https.properties", {
        "ssl.keystore.type": "PEM", "ssl.keystore.location": certificates / "broker.pem"})
    proxy = Guard(tmp_path / "proxy", plain.address, "")
    proxy.http = proxy.http.replace("http:", "https:")
    for more, code in (("", 1), (f"admin_security: {file}", 0)):
        proxy.configure("", more)
        checked = subprocess.run([PROGRAM, "proxy", "--check", proxy.file], capture_output=True, check=False)
        assert (checked.returncode, b"admin_security" in checked.stderr) == (code, bool(code))
    context = ssl.create_default_context(cafile=certificates / "ca.pem")
    with proxy, urllib.request.urlopen(f"{proxy.http}/v3/clusters", context=context) as answer:
        assert json.load(answer)["data"][0]["metadata"]["self"].startswith(proxy.http)
