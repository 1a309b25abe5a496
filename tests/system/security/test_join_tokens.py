# SPDX-License-Identifier: BSD-3-Clause
"""A join token admits one host, once, before it expires."""
import re
import stat
import time

import pytest

import pvmtest
from attacker import NO_OTHER_HOSTS

pytestmark = [pytest.mark.faults, pytest.mark.seconds(60)]

SHORT_LIFE_S = 8


def tokens(vm):
    return list(vm.host_folder("h0").glob("join-*"))


def ask(vm, life=""):
    """Adds the host `guest` in a console that waits. Returns the console and the token."""
    vm.env.update(NO_OTHER_HOSTS)
    vm.start(vm.write("hosts", f"& guest so=tk{life}\n"))
    console = vm.begin("echo add guest | pvm")
    token, = pvmtest.wait_until(lambda: tokens(vm), "a token")
    pvmtest.wait_until(token.read_text, "it is written")
    return console, token


def begin_join(vm, text, name="guest"):
    """A daemon of that name gets the token by its standard input."""
    with open(vm.write("input-" + name, text.replace("-nguest\n", f"-n{name}\n"))) as token:
        return vm.popen(["pvmd", "-J", "-"], stdin=token)


def refusal(vm, text, mode=0o600):
    """Returns the answer of a daemon to a file with that text."""
    (vm.folder / "copy").write_text(text)
    (vm.folder / "copy").chmod(mode)
    return vm.sh("pvmd -J copy", status=1).err


def test_a_token_makes_one_host_once_and_is_in_nobodys_arguments(vm):
    console, token = ask(vm)
    text = token.read_text()
    assert stat.S_IMODE(token.lstat().st_mode) == 0o600
    vm.sh(f"pvmd -J {token}")
    assert "1 successful" in vm.end(console).out
    assert vm.host_names() == ["h0", "guest"] and not tokens(vm)
    secret = re.search("(?m)^key (.+)", text)[1]
    assert secret not in str([pvmtest.words_of(pid) for pid in vm.processes()])
    assert "already runs" in refusal(vm, text)
    said = refusal(vm, text.replace("-nguest\n", "-nother\n"))
    assert "did not answer" in said and "used" in said
    assert vm.host_names() == ["h0", "guest"]


def test_it_may_come_by_standard_input(vm):
    console, token = ask(vm)
    vm.sh("pvmd -J -", text=token.read_text())
    assert "1 successful" in vm.end(console).out


def test_after_its_time_it_opens_nothing(vm):
    console, token = ask(vm, f":{SHORT_LIFE_S}")
    text, expired = token.read_text(), time.time() + SHORT_LIFE_S + 1.1
    assert re.search("Can't start|0 successful", str(vm.end(console, status=None)))
    assert not tokens(vm)
    time.sleep(max(0, expired - time.time()))
    said = refusal(vm, text)
    assert "expired" in said and "ago" in said


def test_a_damaged_one_is_refused_in_words_and_costs_the_true_one_nothing(vm):
    console, token = ask(vm)
    text = token.read_text()
    at = text.index("\nkey ") + 11
    wrong_key = begin_join(vm, text[:at] + "01"[text[at] == "0"] + text[at + 1:], "key")
    wrong_id = begin_join(vm, re.sub("(?m)^id .*", "id 1234", text), "id")
    for damaged in ("", text[:-20], text[:60], "x" + text, text.replace("-j", "-q"),
                    text + "key 12\n", text.replace("key ", "key zz")):
        assert "join token:" in refusal(vm, damaged)
    assert "others may read" in refusal(vm, text, 0o644)
    vm.sh(f"pvmd -J {token} -nx", status=1, err="-J")
    vm.end(wrong_key, status=1, err="did not answer")
    vm.end(wrong_id, status=None)
    assert vm.host_names() == ["h0"]
    vm.sh(f"pvmd -J {token}")
    assert "1 successful" in vm.end(console).out


def test_two_daemons_with_one_token_are_never_both_in(vm):
    console, token = ask(vm, ":40")
    text = token.read_text()
    joiners = [begin_join(vm, text, name) for name in ("one", "two")]
    refused = [outcome for joiner in joiners if (outcome := vm.end(joiner, status=None)).status]
    assert refused
    for outcome in refused:
        assert "token" in outcome.err or "master" in outcome.err
    vm.end(console, status=None)
    assert len(vm.host_names()) <= 2 and not tokens(vm)


def test_it_goes_with_its_master_however_that_ends(vm):
    vm.env["PVM_SEAL"] = "off"  # which is then named as a possible cause, too
    text = ask(vm)[1].read_text()
    vm.master.kill()
    pvmtest.eventually(lambda: tokens(vm), [], "the token goes with its master")
    said = refusal(vm, text)
    assert "did not answer" in said and "PVM_SEAL=off" in said and "UDP" not in said
