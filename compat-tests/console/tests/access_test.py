"""Logins, read-only mode, the proxy's page, and an endpoint that goes away."""
import re
import subprocess

import pytest
from confluent_kafka import Producer
from playwright.sync_api import expect

from console.stage import SMALL, create, standalone, write
from guards.doors import Vault, proxy_users
from guards.encrypted import key_line
from guards.stage import Guard, recipe
from harness.broker import PROGRAM, Broker, Proxy, free_ports
from harness.layouts import TOKEN, add_proxy
from harness.rest import ask, call, cluster_url, own_url
from harness.waiting import wait


def sign_in(page, **fields):
    dialog = page.get_by_role("dialog", name="Sign in")
    for label, text in fields.items():
        dialog.get_by_label(label).fill(text)
    dialog.get_by_role("button", name="Sign in").click()


@pytest.mark.quick
@pytest.mark.parametrize("layout", ["one"])
def test_a_change_asks_for_the_token(new_service, open_tab):
    page = open_tab(new_service(SMALL).endpoints[0], token=None)
    page.visit("topics")
    page.button("Create the first topic").click()
    page.dialog.get_by_label("Name").fill("orders")
    page.confirm("Create")
    sign_in(page, Token="wrong")
    expect(page.get_by_text("did not accept that token")).to_be_visible()
    sign_in(page, Token=TOKEN)
    expect(page.locator("h1")).to_have_text("orders")
    page.button("Sign out").click()
    expect(page.button("Sign out")).to_be_hidden()


@pytest.mark.parametrize("layout", ["secured"])
def test_a_user_has_the_rights_of_the_acls(new_service, open_tab):
    service = new_service({**SMALL, "admin.authentication": "basic"})
    endpoint = service.endpoints[0]
    for topic in ("public", "private"):
        create(service, topic)
        write(service, topic, [{"value": f"in {topic}"}])
    call("PUT", f"{own_url(endpoint)}/users/bob", {"password": "sécret"})
    admin = open_tab(endpoint)
    admin.visit("acls?filter=bob")
    admin.button("Create ACL").click()
    admin.dialog.get_by_label("Principal").fill("User:bob")
    admin.dialog.get_by_label("Name").fill("public")
    admin.confirm("Create")
    expect(admin.rows("acls")).to_have_text(["User:bob*AllowReadTopicpublicDelete"])

    page = open_tab(endpoint, token=None)
    page.visit("topics")
    page.confirm("Cancel")
    page.locator("main").get_by_role("button", name="Sign in").click()
    sign_in(page, User="bob", Password="wrong")
    expect(page.get_by_text("did not accept that password")).to_be_visible()
    sign_in(page, User="bob", Password="sécret")
    expect(page.rows("topics").get_by_role("link")).to_have_text(["public"])
    page.visit("topics/public?live=1")
    expect(page.rows("records")).to_contain_text(["in public"])
    page.button("Delete").click()
    page.confirm("Delete topic")
    expect(page.dialog.get_by_role("alert")).to_contain_text(re.compile("authoriz", re.IGNORECASE))
    for path in ("topics/private", "doctor"):
        page.visit(path)
        expect(page.locator("main [role=alert]:visible")).to_contain_text("Not allowed")

    admin.rows("acls").get_by_role("button").click()
    admin.confirm("Delete ACL")
    expect(admin.get_by_text("Nothing matches the filter")).to_be_visible()
    assert len(call("GET", f"{cluster_url(endpoint)}/acls")["data"]) == 4  # those of alice


@pytest.mark.parametrize("layout", ["secured"])
def test_the_standalone_console_of_a_cluster_with_logins_needs_its_printed_token(new_service, open_tab):
    with standalone(new_service(SMALL), token="") as url:
        endpoint, token = url.split("/console/#token=")
        assert ask("GET", f"{endpoint}/v3/clusters")[0] == 401
        page = open_tab(endpoint, token=token)
        expect(page.rows("brokers")).to_have_count(3)
        assert token not in page.url


@pytest.mark.parametrize("layout", ["one"])
@pytest.mark.parametrize("program", ["server", "proxy", "console"])
def test_read_only_mode_offers_and_accepts_no_changes(new_service, open_tab, stack, program):
    service = new_service({**SMALL, "admin.read.only": str(program == "server").lower()})
    create(service, "orders")
    write(service, "orders", [{"value": "x"}])
    if program == "proxy":
        add_proxy(service, "--admin-read-only", "true")
    endpoint = service.endpoints[0]
    if program == "console":
        endpoint = stack.enter_context(standalone(service, "--read-only")).removesuffix("/console/")
    page = open_tab(endpoint)
    page.visit("topics/orders?open=1")
    expect(page.locator(".detail")).to_be_visible()
    expect(page.get_by_text("Read-only")).to_be_visible()
    expect(page.get_by_role("button", name=re.compile("Delete|Empty|Write|Send|Import"))).to_have_count(0)
    assert ask("DELETE", f"{cluster_url(endpoint)}/topics/orders") == (
        403, {"error_code": 403, "message": "This endpoint is read-only."})


@pytest.mark.parametrize("layout", ["one"])
def test_the_proxy_shows_its_clusters_refusals_and_faults(new_service, open_tab, stack, tmp_path):
    first, second = new_service(SMALL), new_service(SMALL)
    create(second, "only-second")
    write(second, "only-second", [{"value": "found"}])
    port, other, http, *brokers = free_ports(5)
    (tmp_path / "proxy.yaml").write_text(f"""
clusters:
  - {{name: first, bootstrap_servers: ["{first.address}"], listen: "127.0.0.1:{port}",
     broker_ports: "{brokers[0]}-{brokers[0]}", access: ["deny topic=secret"]}}
  - {{name: second, bootstrap_servers: ["{second.address}"], listen: "127.0.0.1:{other}",
     broker_ports: "{brokers[1]}-{brokers[1]}"}}
admin_listeners: ["http://127.0.0.1:{http}"]
admin_token: {TOKEN}
""")
    proxy = Proxy(tmp_path / "proxy", "", port)
    proxy.command = lambda: [PROGRAM, "proxy", tmp_path / "proxy.yaml"]
    stack.enter_context(proxy)
    wait("HTTP is open", lambda: f"The console is at http://127.0.0.1:{http}/console/" in proxy.log())
    Producer({"bootstrap.servers": proxy.address, "client.id": "curious"}).list_topics("secret", 10)

    page = open_tab(f"http://127.0.0.1:{http}")
    page.get_by_role("link", name="Proxy").click()
    expect(page.rows("refusals").first).to_have_text(re.compile("firstRefusedcurious at .*deny topic=secret"))
    page.button("Change faults first").click()
    page.dialog.get_by_label("Rules").fill("nonsense")
    page.confirm("Apply")
    expect(page.dialog.get_by_role("alert")).to_contain_text("nonsense")
    page.dialog.get_by_label("Rules").fill("Fetch delay=500\n")
    page.confirm("Apply")
    expect(page.rows("clusters").first).to_contain_text("Fetch delay=500")
    page.get_by_role("combobox", name="Cluster").select_option("second")
    expect(page.locator("h1")).to_have_text("Overview")
    page.get_by_role("link", name="Topics").click()
    page.get_by_role("link", name="only-second").click()
    expect(page.rows("records")).to_contain_text(["found"])


def test_the_proxy_shows_keys_and_asks_before_a_plain_copy(open_tab, stack, tmp_path):
    broker = stack.enter_context(Broker(tmp_path / "broker"))
    (tmp_path / "keys").write_text(key_line("shop.1"))
    proxy = stack.enter_context(Guard(tmp_path / "proxy", broker.address,
                                      f"encrypt: topic=cards key=shop\nencryption_keys: {tmp_path}/keys"))
    topics = f"{cluster_url(proxy.http)}/topics"
    for topic in ("cards", "visits"):
        call("POST", topics, {"topic_name": topic})
    call("POST", f"{topics}/cards/records", {"value": {"type": "STRING", "data": "number"}})
    page = open_tab(proxy.http)
    page.visit("topics")
    expect(page.rows("topics")).to_contain_text(["Key shop", "Plain text"])
    page.visit("topics/cards")
    expect(page.get_by_text("New values are encrypted with the key shop.")).to_be_visible()
    page.button("Send all again").click()
    page.dialog.get_by_label("To topic").fill("visits")
    page.confirm("Preview")
    expect(page.dialog.get_by_role("alert")).to_contain_text("as plain text")
    page.dialog.get_by_label("Allow plain text").check()
    page.confirm("Preview")
    page.confirm("Send 1 record")
    page.locator("table.records td.value").click()
    page.button("Send again").click()
    page.dialog.get_by_label("Topic", exact=True).fill("visits")
    page.confirm("Send")
    expect(page.dialog.get_by_role("alert")).to_contain_text("stores plain text")
    page.confirm("Send")
    expect(page.get_by_text("of visits, at offset 1.")).to_be_visible()


def test_the_proxy_shows_all_tenants_to_the_token_and_one_to_its_user(open_tab, stack, tmp_path):
    vault = stack.enter_context(Vault(tmp_path / "broker"))
    vault.fill()
    call("POST", f"{cluster_url(vault.endpoint)}/topics", {"topic_name": "users.ann.orders"})
    settings = (f"{vault.for_proxy()}{recipe('The tenant by login')}\n"
                f"client_security: {proxy_users(tmp_path / 'users', 'ann')}\n")
    proxy = stack.enter_context(Guard(tmp_path, vault.address, settings, "admin_authentication: basic"))
    owner, page = open_tab(proxy.http), open_tab(proxy.http, token=None)
    owner.visit("topics")
    expect(owner.rows("topics")).to_contain_text(["payroll", "users.ann.orders"])
    page.visit("topics")
    sign_in(page, User="ann", Password="ann")
    expect(page.rows("topics").get_by_role("link")).to_have_text(["orders"])
    for tab, count in ((owner, 3), (page, 0)):
        expect(tab.get_by_role("link", name=re.compile("^(Clients|Users|Proxy)$"))).to_have_count(count)
    page.visit("subjects")
    expect(page.get_by_text("No subjects yet")).to_be_visible()

    page.visit("topics/orders?live=1")
    for count in (1, 2):  # the reload ends the tail, and the console resumes it
        vault.write("users.ann.orders")
        expect(page.rows("records")).to_have_count(count)
        proxy.configure(f"{settings}access: deny topic=other{count}", "admin_authentication: basic")
        call("POST", f"{proxy.http}/barnabas/v1/proxy/reload")


@pytest.mark.parametrize("layout", ["one"])
def test_a_page_says_when_it_is_out_of_date_and_continues_after_a_restart(new_service, open_tab):
    service = new_service(SMALL)
    create(service, "orders")
    write(service, "orders", [{"value": "before"}])
    page = open_tab(service.endpoints[0])
    page.visit("topics/orders?live=1")
    expect(page.rows("records")).to_have_count(1)
    assert service.brokers[0].stop() == 0
    expect(page.get_by_text("no longer up to date")).to_be_visible()
    service.brokers[0].start()
    write(service, "orders", [{"value": "after"}])
    expect(page.locator("td.value")).to_have_text(["after", "before"])
    expect(page.get_by_text("no longer up to date")).to_be_hidden()


@pytest.mark.parametrize(("words", "message"), [
    (["console", "--read-only", "-b", ""], "--brokers has an empty value"),
    (["console", "--bootstrap-server", "127.0.0.1:1", "--listen", "nonsense"], "cannot start"),
    (["doctor", "--patience", "0"], "from 1 to 3600"),
    (["doctor", "--watch", "3"], "need --bootstrap-server")])
def test_a_wrong_command_line_is_explained(words, message):
    done = subprocess.run([PROGRAM, *words], capture_output=True, text=True, timeout=30, check=False)
    assert done.returncode == 1
    assert message in done.stderr
