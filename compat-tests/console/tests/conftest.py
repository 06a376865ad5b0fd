"""Debian's Chromium, and tabs that fail their test for a script error or an undocumented request."""
import re
import shutil
from urllib.parse import urlsplit

import pytest
from playwright.sync_api import expect, sync_playwright

from console.stage import standalone
from harness.layouts import TOKEN
from harness.rest import call

expect.set_options(timeout=30_000)


@pytest.fixture(scope="session")
def browser():
    with sync_playwright() as playwright:
        yield playwright.chromium.launch(executable_path=shutil.which("chromium"))


@pytest.fixture(scope="module")
def endpoint(service):
    """That of the layout; for Apache Kafka, that of `barnabas console`."""
    if service.endpoints:
        yield service.endpoints[-1]
        return
    with standalone(service) as url:
        yield url.removesuffix("/console/")


@pytest.fixture
def open_tab(browser):
    """Takes an endpoint, and returns a page on which `page.visit(PATH)` opens a view."""
    contexts, problems = [], []

    def check_log(line):
        if line.type in ("error", "warning") and "Failed to load resource" not in line.text:
            problems.append(line.text)

    def opened(endpoint, token=TOKEN, **options):
        paths = call("GET", f"{endpoint}/openapi.json")["paths"]
        documented = re.compile("|".join(re.sub(r"{\w+}", "[^/]+", path) for path in paths))

        def check(request):
            if not request.url.startswith(endpoint) or not documented.fullmatch(urlsplit(request.url).path):
                problems.append(request.url)

        contexts.append(browser.new_context(**{"timezone_id": "UTC", **options}))
        page = contexts[-1].new_page()
        page.on("request", check)
        page.on("pageerror", lambda error: problems.append(error.stack))
        page.on("console", check_log)
        # The previous view stays until the next one has loaded, and must not meet an expectation.
        page.visit = lambda path: (page.evaluate("document.querySelector('main')?.replaceChildren()"),
                                   page.goto(f"{endpoint}/console/#/{path}"))
        page.button = lambda name: page.get_by_role("button", name=name, exact=True)
        page.dialog = page.get_by_role("dialog").last
        page.confirm = lambda name: page.dialog.get_by_role("button", name=name, exact=True).click()
        page.rows = lambda table: page.locator(f"table[aria-label='{table}'] tbody tr")
        if token:
            page.goto(f"{endpoint}/console/#token={token}")
            expect(page.locator("h1")).to_have_text("Overview")
        return page

    yield opened
    for context in contexts:
        context.close()
    assert not problems


@pytest.fixture
def page(open_tab, endpoint):
    """A tab that has the token."""
    return open_tab(endpoint)
