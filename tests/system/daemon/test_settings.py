# SPDX-License-Identifier: BSD-3-Clause
"""`pvm settings`, and how daemons and tasks treat the spellings and the bad values of variables."""
import json
import re

import pytest

pytestmark = [pytest.mark.generic, pytest.mark.faults]


@pytest.fixture(autouse=True)
def no_variables_of_the_test(vm):
    vm.env = {name: value for name, value in vm.env.items() if not name.startswith("PVM_TEST")}


def shown(outcome):
    """{(name, source): value} of the JSON output."""
    return {(row["name"], row["from"]): row["value"] for row in json.loads(outcome.out)["settings"]}


def of_daemon(outcome):
    return {name: value for (name, source), value in shown(outcome).items() if source == "daemon"}


def test_values_and_sources_are_shown_without_a_virtual_machine(vm):
    outcome = vm.sh("PVM_COPY=' No\r' PVM_GRACE=2m pvm settings --json", err="")
    assert not of_daemon(outcome)
    assert shown(outcome).items() >= {("PVM_COPY", "environment"): "off",
                                      ("PVM_GRACE", "environment"): "120",
                                      ("PVM_DEAD_AFTER", "default"): "20"}.items()
    lines = vm.sh("pvm settings PVM_SEAL").out.splitlines()
    assert lines[1].split() == ["PVM_SEAL", "default", "encrypt"] and len(lines) == 4
    assert "integrity, off or off-forced" in lines[3]
    vm.sh("pvm complete settings PVM_SH", "PVM_SHM_LIMIT\n")
    assert not vm.daemons() and not list(vm.tmp.glob("pvm-*"))


def test_bad_values_and_unknown_names_are_pointed_out_and_no_secret_is_shown(vm):
    outcome = vm.sh("env PVM_SEAL=maybe PVM_SPIN_US=1ms PVM_DEADAFTER=hush PVM_NODE_KEY=hush "
                    "PVMEPID=hush PVM_GCRYPT=0 PVM_JOB=1 pvm settings", status=1)
    said = outcome.err.splitlines()
    assert len(said) == 4 and "hush" not in str(outcome)
    assert said[0] == ("pvm: PVM_SEAL=maybe: must be encrypt, integrity, off or off-forced; "
                       "a daemon refuses it")
    assert "PVM_SPIN_US=1ms" in said[1] and said[1].endswith("using 1")
    assert "PVM_DEADAFTER is set" in said[2] and "mean PVM_DEAD_AFTER?" in said[2]
    for name, words in ("pvm_seal", "mean PVM_SEAL?"), ("PVMEPID", "PVM sets it"):
        assert "hush" not in str(vm.sh(f"PVMEPID=hush pvm settings {name}", status=1, err=words))


def test_every_setting_with_a_range_names_a_value_beyond_it(vm):
    table = (vm.build.source / "src/common/base/settings.def").read_text()
    rows = re.findall(r"SETTING\((\w+), (?:NUMBER|DURATION|SIZE)\(.*?\), \".*?\", (.*?),", table)
    assert len(rows) == len(re.findall(r"SETTING\(\w+, (NUMBER|DURATION|SIZE)", table))
    for name, flags in rows:
        for value, status in ("1e30", int("CAPPED" not in flags)), ("-1e30", 1):
            vm.sh(f"{name}={value} pvm settings {name}", None, status, f"{name}={value}: must be")


def test_a_capped_value_is_named_by_settings_and_in_the_log(vm):
    warning = "PVM_SHM_LIMIT=100g: must be a size in bytes, or with k, m, g or t, of at most 64g"
    vm.sh("PVM_SHM_LIMIT=100g pvm settings", err=warning + "; using 64g")
    vm.sh("PVM_SHM_LIMIT=64g pvm settings", err="")
    vm.sh("PVM_SHM_LIMIT=100g pvm add local", err="")
    assert warning in vm.sh("pvm log").out


def test_the_daemons_values_are_shown_where_they_differ(vm):
    """They come from its options, its profile, and the master."""
    (vm.home / ".pvmprofile").write_text("export PVM_MAX_TASKS=50\n")
    vm.start("-a", "1m", "-eIntegrity")
    assert of_daemon(vm.sh("PVM_GRACE=3 pvm settings --json")) == {
        "PVM_DEAD_AFTER": "60", "PVM_SEAL": "integrity", "PVM_MAX_TASKS": "50",
        "PVM_GRACE": "(no time)"}
    vm.sh("pvm -a 60s -e INTEGRITY conf")
    vm.sh("pvm -a 61 conf", status=1)
    (vm.home / ".pvmprofile").write_text("export PVM_MAJORITY_WAIT=5\n")
    vm.add("local")
    outcome = vm.sh(f"PVMSOCK={vm.host_folder('h0-1')}/sock "
                    "pvm settings --json PVM_MAJORITY_WAIT PVM_DEAD_AFTER")
    assert of_daemon(outcome) == {"PVM_DEAD_AFTER": "60"}
    vm.halt()


def test_so_are_those_of_its_pool_which_it_removes_from_its_environment(vm):
    vm.env.update(PVM_FABRIC="0", PVM_POLICY="Cube")
    vm.start("-pool", "local", "-sz", "4")
    assert of_daemon(vm.sh("pvm settings --json")) == {"PVM_POOL": "local", "PVM_SIZE": "4"}
    vm.halt()


@pytest.mark.parametrize("running, asked, is_named", [
    ("off", "Encrypt", True), ("integrity", "integrity", False), ("encrypt", "integrity", False),
    pytest.param("integrity", "encrypt", True, marks=pytest.mark.full),
    pytest.param("off-forced", "integrity", True, marks=pytest.mark.full),
    pytest.param("off", "off-forced", False, marks=pytest.mark.full)])
def test_a_running_machine_with_a_weaker_seal_than_the_variables_is_named(vm, running, asked,
                                                                          is_named):
    vm.start("-e" + running)
    warning = (f"PVM_SEAL={asked.lower()} has no effect: the virtual machine runs already with "
               f"PVM_SEAL={running},")
    for command in "pvm conf", "pvm -np 1 pvm conf", "pvm run true ::: 1":
        said = vm.sh(f"PVM_SEAL={asked} {command}").err
        assert said.count(warning) == 1 if is_named else said == ""


def test_a_daemon_and_a_task_name_a_bad_value_once_and_go_on(vm):
    warning = "PVM_COPY=never: must be off, on or always; using the default always"
    assert vm.sh("PVM_COPY=never pvm add local").err.count(warning) == 1
    assert warning in vm.sh("pvm log").out
    outcome = vm.sh("PVMTASK=some pvm", text="spawn /bin/true\nspawn /bin/true\n")
    assert outcome.out.count("1 successful") == 2
    assert outcome.err.count("PVMTASK=some: must be a whole number") == 1
