# SPDX-License-Identifier: BSD-3-Clause
"""Draws command lines, and compares which rank runs where, and with what environment, with the
answers of Open MPI's mpirun. Every host gets a number of slots, so the answers hold on any
computer. Open MPI reaches its hosts through a script that starts their daemons on this one."""
import pathlib
import random
import shlex
import shutil
import subprocess

import pytest

import oracle
import pvmtest

HOSTS = ["north", "south", "east"]
REFUSED = "refused"
REPORT = """
    #!/bin/sh
    echo $OMPI_COMM_WORLD_RANK/$OMPI_COMM_WORLD_SIZE ${WHERE:-here} \\
        $OMPI_COMM_WORLD_LOCAL_RANK/$OMPI_COMM_WORLD_LOCAL_SIZE $OMPI_COMM_WORLD_NODE_RANK \\
        "${PWD##*/}" "V=$V" "$@"
"""
AGENT = """
    #!/bin/sh
    export WHERE=$1 TMPDIR=$HOME/tmp-$1
    shift
    mkdir -p "$TMPDIR" && exec sh -c "$*"
"""
OPEN_MPI = ("mpirun.openmpi --allow-run-as-root --mca if_base_do_not_resolve 1 --mca rtc ^hwloc "
            "--mca oob_tcp_if_include lo --mca plm_rsh_no_tree_spawn 1 --bind-to none "
            "--mca plm_rsh_agent $PWD/agent")


def version():
    if not shutil.which("mpirun.openmpi"):
        return None
    text = subprocess.run(["mpirun.openmpi", "--version"], capture_output=True, text=True).stdout
    return text.splitlines()[0] if " 4.1." in text else None


RECORDING = oracle.Recording(pathlib.Path(__file__).parent / "expected/mpirun.txt",
                             "openmpi-bin 4.1", version)


def draw_hosts(draw, slots):
    """Returns the options that name these hosts, and the text of the hostfile."""
    form = draw.choice(["list", "repeated", "file", "file", "selection"])
    if form == "list":
        names = ",".join(f"{name}:{count}" for name, count in slots.items())
        return [draw.choice(["-H", "-host", "--host"]), names], ""
    if form == "repeated":
        return ["--host", ",".join(name for name in slots for _ in range(slots[name]))], ""
    spellings = ["{} slots={}", "{} slots = {} # comment", "{}\tcpu={}", "{} max_slots={}"]
    lines = [draw.choice(spellings).format(*host) for host in slots.items()]
    words = [draw.choice(["--hostfile", "-hostfile", "-machinefile"]), "hosts"]
    if form == "selection":
        del slots[draw.choice(list(slots))]
        chosen = draw.sample(list(slots), len(slots))
        words += ["--host", ",".join(f"{name}:{slots[name]}" for name in chosen)]
    return words, "\n".join(lines) + "\n"


def draw_program(draw, number, count):
    words = [draw.choice(["-n", "-np", "--np", "-c"]), str(count)] if count else []
    if draw.random() < 0.4:
        words += ["-x", f"V=value {number}"]
    if draw.random() < 0.3:
        return words + [draw.choice(["--wdir", "-wd"]), "sub", "../report", f"p{number}"]
    return words + ["./report", f"p{number}", *draw.choice([[], ["-n", "7"]])]


def draw_case(seed):
    draw = random.Random(seed)
    names = draw.sample(HOSTS + ["localhost"], draw.randint(2, 4))
    slots = {name: draw.randint(1, 4) for name in names}
    words, hostfile = draw_hosts(draw, slots)
    total, least = sum(slots.values()), min(slots.values())
    per_node = draw.randint(1, least)
    policy = draw.choice([[], [], ["--map-by", "slot"], ["--map-by", "node"], ["--map-by", "node"],
                          ["-bynode"], ["--map-by", "core"], ["--rank-by", "node"],
                          ["--map-by", "node", "--rank-by", "slot"], ["-N", str(per_node)],
                          ["--map-by", f"ppr:{per_node}:node"]])
    words += policy
    if "-N" in policy or any("ppr" in word for word in policy):
        counts = [draw.choice([0, draw.randint(1, per_node * len(slots))])]
    elif draw.random() < 0.3:
        words.append("--oversubscribe")
        counts = [draw.randint(1, 2 * total + 1)]
    elif draw.random() < 0.5 and total > 1 and words[0] in ("--hostfile", "-hostfile"):
        first = draw.randint(1, total - 1)
        counts = [first, draw.randint(1, total - first)]
    else:
        counts = [draw.choice([0, draw.randint(1, total)])]
    for number, count in enumerate(counts):
        words += [":"] * (number > 0) + draw_program(draw, number, count)
    return shlex.join(words), hostfile


def ranks_of(vm, launcher, case):
    vm.write("hosts", case[1])
    done = vm.sh(f"{launcher} {case[0]} </dev/null || echo {REFUSED}")
    return REFUSED if REFUSED in done.out else "|".join(sorted(done.out.splitlines()))


def test_ranks_run_where_and_as_open_mpi_runs_them(vm, hosts):
    for name in HOSTS:
        hosts.make(name).at_login(f"export WHERE={name}")
    vm.write("report", REPORT)
    vm.write("agent", AGENT)
    vm.write("sub/file", "")
    vm.sh("pvm add " + " ".join(HOSTS))
    compared, differences = 0, []
    seeds = pvmtest.seeds(32, 150)
    for seed in seeds:
        case = draw_case(seed)
        expected = RECORDING.answer(case, lambda: ranks_of(vm, OPEN_MPI, case))
        if expected == REFUSED:
            continue
        compared += 1
        found = ranks_of(vm, "pvm mpirun", case)
        if found != expected:
            differences.append(f"seed {seed}: {case}\n  expected {expected}\n  found    {found}")
    if differences:
        pytest.fail("\n".join(differences), pytrace=False)
    assert compared >= len(seeds) * 3 // 4
