"""A form refuses what can never apply, replaces nothing, and warns before it cuts anybody off."""
import pytest
from confluent_kafka.admin import (
    AclBinding,
    AclOperation,
    AclPermissionType,
    AdminClient,
    ResourcePatternType,
    ResourceType,
)
from playwright.sync_api import expect

from console.stage import SMALL, command, found, problem
from harness.layouts import AUTHORIZER
from harness.rest import ask, call, cluster_url, own_url
from harness.waiting import wait

SETTINGS = {**SMALL, **AUTHORIZER, "super.users": "User:admin;User:ANONYMOUS"}
pytestmark = pytest.mark.parametrize("layout", ["one", "secured"], scope="module")


def fill(page, **fields):
    for label, text in fields.items():
        page.dialog.get_by_label(label, exact=True).fill(text)


@pytest.mark.quick
def test_a_misspelled_acl_is_refused_and_the_doctor_names_an_existing_one(service, page, name):
    page.visit("acls")
    page.button("Create ACL").click()
    right = {"Principal": "User:dave", "Host": "*", "Name": name}
    for wrong, advice in (({"Principal": "User:dave "}, "Write 'User:dave'."),
                          ({"Host": "localhost"}, "Write '127.0.0.1'."),
                          ({"Name": "ord*"}, "Write 'ord', with the pattern Prefixed.")):
        fill(page, **right | wrong)
        page.confirm("Create")
        expect(problem(page)).to_contain_text(advice)
    assert "dave" not in service.tool("acls", "--list")

    admin = AdminClient(service.of_librdkafka())
    acl = AclBinding(ResourceType.TOPIC, name, ResourcePatternType.LITERAL, "User:dave ", "*",
                     AclOperation.READ, AclPermissionType.DENY)
    admin.create_acls([acl])[acl].result(30)
    finding = found(service.endpoints, "idle-rule")
    assert (finding["severity"], "denies nothing" in finding["summary"]) == ("WARNING", True)
    page.visit("acls?filter=dave")
    page.rows("acls").get_by_role("button").click()
    page.confirm("Delete ACL")
    wait("it is deleted", lambda: "dave" not in service.tool("acls", "--list"))


def test_the_commands_warn_of_a_misspelling(service):
    for words in (("acls", "--deny-principal", "User:eve", "--topic", "t*", "--force"),
                  ("configs", "--alter", "--user", "User:eve")):
        is_acl = words[0] == "acls"
        added = command(service, *words, *(["--add"] if is_acl else ["--add-config", "producer_byte_rate=1"]))
        command(service, *words, *(["--remove"] if is_acl else ["--delete-config", "producer_byte_rate"]))
        assert added.returncode == 0 and b"This probably has no effect." in added.stderr, added


def test_a_quota_needs_a_name_that_can_apply_and_replaces_none(service, endpoint, page):
    page.visit("quotas")
    page.button("Set quota").click()
    for kind, name, advice in (("IP address", "not an ip", "is not an IP address"),
                               ("User", "User:dave", "Write 'dave'.")):
        page.dialog.get_by_label("For").select_option(kind)
        fill(page, Name=name, Value="1000")
        page.confirm("Save")
        expect(problem(page)).to_contain_text(advice)
    call("PATCH", f"{own_url(endpoint)}/quotas",
         {"entity": {"user": "dave"}, "values": {"producer_byte_rate": 5000}})
    fill(page, Name="dave")
    page.confirm("Save")
    expect(problem(page)).to_contain_text("exists")
    described = service.tool("configs", "--describe", "--entity-type", "users")
    assert "producer_byte_rate=5000" in described and "User:dave" not in described


def test_creating_a_user_keeps_the_password_of_an_existing_one(service, endpoint, page):
    call("PUT", f"{own_url(endpoint)}/users/carol", {"password": "first"})
    page.visit("users")
    page.button("Create user").click()
    changes = []
    page.on("response", lambda one: one.request.method == "PUT" and changes.append(one.status))
    for name, advice in (("carol", "carol exists."), ("bob ", "Write 'bob'."), (" ", "is blank")):
        fill(page, Name=name, Password="second")
        page.confirm("Save")
        expect(problem(page)).to_contain_text(advice)
    assert changes == [409, 400, 400]
    admin = AdminClient(service.of_librdkafka())
    assert list(admin.describe_user_scram_credentials().result(30)) == ["carol"]
    page.confirm("Cancel")
    page.button("Delete carol").click()
    expect(page.dialog).to_contain_text("Clients that are connected go on")


def test_a_change_that_can_cut_off_the_brokers_warns_first(service, endpoint, page):
    setting = f"{cluster_url(endpoint)}/broker-configs/max.connections"
    status, answer = ask("PUT", f"{setting}?cautious=true", {"value": "1"})
    assert (status, answer["error_code"]) == (409, 40902)
    call("PUT", f"{own_url(endpoint)}/users/admin", {"password": "old"})
    page.visit("users")
    page.button("Change password admin").click()
    fill(page, Password="new")
    page.confirm("Save")
    if service.security:
        expect(problem(page)).to_contain_text("The brokers log in as User:admin.")
        page.confirm("Save anyway")
    expect(page.get_by_text("The password is set.")).to_be_visible()
    call("DELETE", f"{own_url(endpoint)}/users/admin")
