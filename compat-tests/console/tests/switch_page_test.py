"""An operator switches a cluster of the proxy in the console."""
from playwright.sync_api import expect

from harness import calls
from harness.broker import Broker
from harness.waiting import eventually
from proxy.switching import Switch, append, at, read_all


def test_hold_wait_switch_and_release(open_tab, tmp_path, stack):
    old, new = (stack.enter_context(Broker(tmp_path / name)) for name in ("old", "new"))
    for broker in (old, new):
        assert calls.create(broker.address, "orders", [1]) == 0
    eventually("it has a record", lambda: calls.produce(old.address, "orders") == 0)
    append(at(new), read_all(at(old)))
    assert calls.produce(old.address, "orders") == 0
    proxy = stack.enter_context(Switch(tmp_path / "proxy", old.address, new.address))
    page = open_tab(proxy.http)
    page.visit("proxy")
    page.button("Switch to new default").click()
    expect(page.dialog).to_contain_text("Offsets left to compare: 1 of 2")
    expect(page.dialog).to_contain_text("Little is left")
    page.dialog.get_by_role("button", name="Cancel").click()
    page.button("Hold writes default").click()
    page.confirm("Hold writes")
    expect(page.rows("targets")).to_contain_text("Held")
    page.button("Switch to new default").click()
    expect(page.dialog).to_contain_text("0 of 1")
    page.confirm("Switch")
    expect(page.dialog.locator(".problem")).to_contain_text("orders-0 lags")
    append(at(new), read_all(at(old)))
    expect(page.dialog).to_contain_text("Ready")
    expect(page.dialog).to_contain_text("The mirror has written duplicates")
    page.confirm("Switch")
    expect(page.button("Switch to origin default")).to_be_visible()
    page.button("Release writes default").click()
    page.confirm("Release writes")
    expect(page.rows("targets")).to_contain_text("Open")
    page.visit("topics")
    expect(page.rows("topics")).to_contain_text("orders")
