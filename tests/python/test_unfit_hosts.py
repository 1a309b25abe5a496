# SPDX-License-Identifier: BSD-3-Clause
"""Hosts that have other releases of a package, and the secrets that other computers get."""
import pytest

HEAD = """
    import logging, os, sys, pvm
    logging.basicConfig(stream=sys.stdout, format="%(message)s")
    def attempt(future):
        print(future.exception() or future.result())
"""
REFUSAL = ("node1 has py_model 1.9, but your program was started with 2.0.1; send your environment "
           'with ship=True, install the same version there, or accept it with per_host="model"')


@pytest.fixture
def unequal(box):
    """node1 has another release of model and of its dependency base, and another patch of tool."""
    box.need_own_folders()
    box.fake_nodes()
    for top, versions in ((box.tmp / "site-packages", ("2.0.1", "5.0", "3.1.2")),
                          (box.view_of("node1", "site-packages"), ("1.9", "4.0", "3.1"))):
        for name, version in zip(("model", "base", "tool"), versions):
            box.write(top / f"{name}/__init__.py",
                      "import base\n" * (name != "base") + f"VERSION = {version!r}")
            box.write(top / f"Py_{name}-{version}.dist-info/RECORD", f"{name}/__init__.py,,")
    box.env["PYTHONPATH"] += f":{box.tmp}/site-packages"
    return box


def test_calls_leave_a_host_with_another_release(unequal):
    assert unequal.python(HEAD + """
    import model, tool
    def version(_):
        try:
            import model
        except Exception:
            return "swallowed"
        return model.VERSION
    with pvm.Executor(2, hosts="node1") as ex:
        there = ex.options(host="node1")
        both = ex.options(host=["node1", pvm.me().host], retries=0)
        attempt(there.submit(lambda: tool.VERSION))
        first = there.submit(version, 0)
        first.exception()
        print(set(ex.map(version, range(500))), both.submit(lambda: model.VERSION).result())
        attempt(first)
    """).splitlines() == [
        "3.1", f"node1 is left out: {REFUSAL}", "{'2.0.1'} 2.0.1",
        f"item 1 of version() has no host to run on: {REFUSAL}. Name several hosts in host=, or "
        "none"]


@pytest.mark.parametrize("options", ["", ", job='j'"])
def test_calls_that_have_begun_there_run_again(unequal, options):
    unequal.write("own.py", "import tool, base\ndef version(_): return base.VERSION")
    assert "{'5.0'}" in unequal.python(HEAD + f"""
    import own
    with pvm.Executor(2, hosts="node1"{options}) as ex:
        print(set(ex.map(own.version, range(300))))
    pvm.forget("j")
    """)


@pytest.mark.parametrize("options", [
    "hosts='node1', per_host='model'", "hosts=['node1 setup=true']",
    pytest.param("hosts=['node1 python=' + sys.executable]", marks=pytest.mark.full)])
def test_waivers(unequal, options):
    assert unequal.python(HEAD + f"""
    import model
    with pvm.Executor(1, {options}) as ex:
        attempt(ex.options(host="node1").submit(lambda: model.VERSION))
    """) == "1.9\n"


def test_an_actor_is_made_on_a_host_that_fits(unequal):
    assert unequal.python(HEAD + """
    import model
    class Model:
        def version(self): return model.VERSION
    pvm.add_hosts("node1")
    print([pvm.actor(Model).version().result() for _ in range(2)])
    """).endswith("['2.0.1', '2.0.1']\n")


def test_secrets_travel_only_by_name(box):
    box.need_own_folders()
    box.fake_nodes()
    box.write("node1.env", "unset AWS_SECRET_ACCESS_KEY GITHUB_TOKEN MODE")
    box.env.update(AWS_SECRET_ACCESS_KEY="aws", GITHUB_TOKEN="git", MODE="plain")
    lines = box.python(HEAD + """
    NAMES = "AWS_SECRET_ACCESS_KEY", "GITHUB_TOKEN", "MODE", "TEMP"
    with pvm.Executor(2, hosts="node1", env={"GITHUB_TOKEN": None, "TEMP": "given"}) as ex:
        for host in pvm.me().host, "node1":
            attempt(ex.options(host=host).submit(lambda: "|".join(map(os.getenv, NAMES))))
        print(*ex.options(host="node1").submit(int, "x").exception().__notes__)
    for env in "UNSET", ["A=1"], {"A": 1}:
        try:
            pvm.Executor(env=env)
        except (ValueError, TypeError) as error:
            print(str(error)[:10])
    """).splitlines()
    assert lines[0] == "aws|git|plain|given"
    assert lines[1].endswith("env= with AWS_SECRET_ACCESS_KEY|git|plain|given")
    assert "has not sent the secrets AWS_SECRET_ACCESS_KEY to" in lines[2]
    assert lines[3:] == ["env= names", "env= takes", "env= takes"]
