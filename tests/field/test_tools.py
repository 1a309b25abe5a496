# SPDX-License-Identifier: BSD-3-Clause
"""Real tools give the same status, output and files under `pvm run` as in a shell loop."""
import functools
import re
import shlex
import shutil
import subprocess

import pytest

import environment
import judge
import pvmtest
import signals
import sites
from computers import SYSTEM_PATH, VirtualMachine
from tool_cases import ALWAYS, CASES, CLEANED

pytestmark = pytest.mark.seconds(30)

LIMIT_S = 120
BY_NAME = {case.name: case for case in CASES}
# A job says that it has come, and waits. So both computers take part, and a cleaner finds a job.
GATE = 'echo $$ >"$HOME/.signals/came"; until test -e "$HOME/.signals/go"; do sleep 0.02; done; '
RUN = "pvm run -k -j1 -S north"
WAYS = {
    "attached": RUN + " --no-local JOB ::: INPUTS",
    "detached": RUN + """ --no-local --detach --name sweep JOB ::: INPUTS >~/told || cat ~/told
        pvm runs sweep wait >>~/told; status=$?
        pvm runs sweep fetch && pvm runs sweep remove >>~/told || cat ~/told; exit $status""",
    "beside": RUN + ",: JOB ::: INPUTS",
}
LOOP = """failed=0
for input in INPUTS; do bash -c JOB - "$input" </dev/null || failed=$((failed + 1)); done
exit $failed"""


def require(build, case):
    for program, _, package in (word.partition(":") for word in case.debian.split()):
        if not shutil.which(program, path=SYSTEM_PATH):
            pytest.skip(f"{package or program} is not installed")
    if absent := environment.missing(environment.folder_in(build.folder), case.conda.split()):
        pytest.skip(f"{absent[0]} of conda-forge is not installed")


def rounds(vm, case, run):
    """Makes the project, and yields the Result of run() before and after the edit."""
    for name in ("LC_ALL", "PYTHONPATH", "PYTHONDONTWRITEBYTECODE", "LD_LIBRARY_PATH", "MAKELEVEL"):
        vm.env.pop(name, None)
    # pvmd(8): "If the client has no TZ, the time zone is that of the host."
    vm.env.update(LANG="C.UTF-8", TZ="UTC", SHELL="/bin/bash")
    if case.conda:
        vm.env["PATH"] += f":{environment.folder_in(vm.build.folder)}/bin"
    for step in case.project + "\nfind . -exec touch -hd 2020-02-02 {} +", case.edit:
        vm.sh("set -e\n" + step, limit_s=LIMIT_S)
        done = run()
        tree = judge.tree_of(vm.folder, case.varying)
        read = vm.sh(case.reader, status=None)
        yield judge.Result(done.status, f"{done.out}the reader {read}", done.err, tree)


@functools.cache
def in_a_loop(build, name):
    case = BY_NAME[name]
    job = case.job.replace("{}", "${1}").replace("{.}", "${1%.*}")
    job = re.sub(r"'[^']*'", lambda quoted: quoted[0].replace("${1}", "'$1'"), job)
    line = LOOP.replace("INPUTS", case.inputs).replace("JOB", shlex.quote(job))
    with VirtualMachine(build) as vm:
        results = list(rounds(vm, case, lambda: vm.sh(line, status=case.failures, limit_s=LIMIT_S)))
    assert all("the reader ended with 0" in result.out for result in results), results
    assert results[0] != results[1], "the edit changes nothing"
    return results


def under_pvm(vm, north, case, way, has_cleaner):
    homes = [north.home, vm.home] if way == "beside" else [north.home] * has_cleaner
    job = GATE * bool(homes) + case.job
    before = judge.tree_of(vm.folder)
    with open(vm.home / "said", "w") as said:
        child = vm.begin(WAYS[way].replace("INPUTS", case.inputs).replace("JOB", shlex.quote(job)),
                         stderr=said)

    def pid_in(home):
        return (home / ".signals/came").exists() and (home / ".signals/came").read_text().strip()

    def err():
        return (vm.home / "said").read_text()

    pvmtest.wait_until(lambda: all(map(pid_in, homes)) or child.poll() is not None or
                       "north gets no jobs" in err(), "the jobs have come")
    if has_cleaner and pid_in(north.home):
        subprocess.run([sites.CLEANER, pid_in(north.home)], check=True)
    for home in homes:
        (home / ".signals/go").touch()
    out, _ = child.communicate(timeout=LIMIT_S)
    for home in homes:
        (home / ".signals/go").unlink()
        (home / ".signals/came").unlink(missing_ok=True)
    if way != "beside":  # there a job works in the folder itself
        assert not judge.unkept(before, judge.tree_of(vm.folder)), err()
    return pvmtest.Outcome(child.returncode, out.decode(), err())


def compare(vm, hosts, case, way, traits):
    require(vm.build, case)
    wanted = in_a_loop(vm.build, case.name)
    north = signals.prepare(vm, sites.make(hosts, "north", traits))
    has_cleaner = sites.cleaner in traits
    accepted = ALWAYS + case.accepted + [CLEANED] * has_cleaner
    accepted += case.beside * (way == "beside")
    got = rounds(vm, case, lambda: under_pvm(vm, north, case, way, has_cleaner))
    for number, pair in enumerate(zip(wanted, got), 1):
        found = judge.differences(*pair, accepted)
        if found:
            pytest.fail("\n".join([f"in run {number}:", *found[:20]]), pytrace=False)


@pytest.mark.full
@pytest.mark.parametrize("way", WAYS)
@pytest.mark.parametrize("name", BY_NAME)
def test_tool(vm, hosts, name, way):
    compare(vm, hosts, BY_NAME[name], way, sites.drawn(f"{name} {way}"))


@pytest.mark.parametrize("name, way", [("coreutils", "attached"),
                                       pytest.param("program", "detached", marks=pytest.mark.full),
                                       pytest.param("gzip", "beside", marks=pytest.mark.full)])
def test_on_a_host_with_all_traits(vm, hosts, name, way):
    compare(vm, hosts, BY_NAME[name], way, sites.TRAITS)
