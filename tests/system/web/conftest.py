# SPDX-License-Identifier: BSD-3-Clause
"""A machine with `pvm web`, and Chromium. lib/webbed.py has their methods."""
import pytest

import webbed


@pytest.fixture(scope="session", autouse=True)
def pvmweb(build):
    if not (build.bin / "pvmweb").exists():
        pytest.skip("pvmweb is not built: it needs libmicrohttpd")


@pytest.fixture
def web(build):
    with webbed.Web(build) as machine:
        yield machine


@pytest.fixture(scope="module")
def chromium(build):
    if not webbed.has_browser():
        pytest.skip("needs chromium and chromedriver")
    with webbed.Browser(build) as browser:
        browser.begin()
        yield browser


@pytest.fixture
def browser(chromium, web):
    """An error of a script fails the test."""
    web.env["PVM_VMID"] = web.vmid = "default"
    chromium.resize(1400, 800)
    yield chromium
    assert not chromium.script_errors()


@pytest.fixture
def page(browser, web):
    """The browser, with `web` started and serving."""
    web.env["PVM_DEAD_AFTER"] = "600"  # a stopped host is silent until it is killed
    web.start().serve()
    return browser
