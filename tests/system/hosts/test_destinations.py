# SPDX-License-Identifier: BSD-3-Clause
"""A line means what plain ssh reaches with the same words, with every command.

laptop is the user's computer, and has a second sshd on port 2022. Its port 2222 leads to one, as to
a container. box forwards its ports 2201 and 2202 to one and two. All have the accounts ada, bob and
root. PVM_TEST_SEEDS chooses the drawn pairs of lines."""
import collections
import json
import random
import re
import shlex
import shutil
import sys

import pytest

import pvmtest
import wallbed

pytestmark = [pytest.mark.root, pytest.mark.seconds(40)]

HOME = "ada@laptop"
WHERE = "echo $(id -un)@$(hostname)"
CONFIG = """
Host first
    HostName box
    Port 2201
Host admin
    HostName two
    User root
Host other
    HostName localhost
    User bob
Host left right
    HostName localhost
    ProxyJump %n.gate
Host left.gate
    HostName one
Host right.gate
    HostName two
"""
# A name, a port and a gateway.
WAYS = [("one", "", ""), ("one", "22", ""), ("10.78.0.11", "", ""), ("two", "", ""),
        ("box", "", ""), ("box", "2201", ""), ("box", "2202", ""), ("first", "", ""),
        ("first", "2202", ""), ("admin", "", ""), ("other", "", ""), ("laptop", "", ""),
        ("laptop", "2022", ""), ("laptop", "2222", ""), ("localhost", "", ""),
        ("localhost", "2022", ""), ("localhost", "2222", ""), ("localhost", "", "one"),
        ("localhost", "", "two"), ("laptop", "", "box")]
Line = collections.namedtuple("Line", "text name is_bare ssh")


def make_line(draw, way, login):
    name, port, gateway = way
    at = f"{login}@{name}" if login else name
    dash_p, jump = f" -p {port}" * bool(port), f" -J {gateway}" * bool(gateway)
    ssh = f"ssh{jump}{dash_p} {at}"
    forms = [ssh, f"ssh -i key {at}{dash_p}{jump} -L 8080:localhost:80 -t",
             f"ssh{f' -l {login}' * bool(login)}{jump} {name}{f' -o Port={port}' * bool(port)}"]
    options = f" lo={login}" * bool(login) + f" port={port}" * bool(port)
    if gateway:
        forms.append(f"{name}{options} via={gateway}")
    else:
        forms += [at + f":{port}" * bool(port)] * 2 + [name + options]
    text = draw.choice(forms)
    if "via=" in text:
        ssh = f"ssh {gateway} ssh{dash_p} {at}"
    return Line(text, name, not (login or port or gateway or "-i " in text), ssh)


def draw_pair(seed):
    """Most pairs share their name, since those are the ones that could be confused."""
    draw = random.Random(seed)
    first = draw.choice(WAYS)
    second = draw.choice([way for way in WAYS if way[0] == first[0] or draw.random() < 0.1])
    return [make_line(draw, way, draw.choice(["", "", "ada", "bob", "root"]))
            for way in (first, second)]


class Lab:
    def __init__(self, site):
        self.site, self.bed = site, site.bed
        self.machine = site.machine
        build = self.machine.build
        self.machine.env.update(PATH=f"{build.bin}:/usr/bin:/bin",
                                PYTHONPATH=str(build.folder / "python"))
        self.machine.env.pop("PVM_ALLOW_ROOT", None)

    def sh(self, line, status=0):
        outcome = self.machine.run(["bash", "-c", line], wallbed.LIMIT_S)
        assert status in (None, outcome.status), f"{line}: {outcome}"
        return outcome

    def places(self, line):
        return sorted(re.findall(r"\w+@\w+$", self.sh(line).out, re.M))

    def oracle(self, line):
        return self.sh(f"echo {shlex.quote(WHERE)} | {line.ssh} sh").out.strip()

    def names(self):
        return [host["host"] for host in json.loads(self.sh("pvm conf --json").out)["hosts"]]


def make_accounts(bed):
    if not pvmtest.UID:
        pytest.skip("it needs the ordinary user of tools/check.py")
    with open(bed.etc / "passwd", "a") as file:
        print(f"bob:*:{pvmtest.UID + 1}:{pvmtest.UID + 1}::/home/bob:/bin/bash", file=file)
    key = (bed.etc / "host.pub").read_text()
    for host in bed.hosts:
        (bed.home(host) / ".ssh/known_hosts").write_text("* " + key)
        bed.run(host, "sh", "-ec", "for home in /root /home/bob; do mkdir -p $home/.ssh; "
                "cp .ssh/authorized_keys $home/.ssh; done; chown -R bob /home/bob")


@pytest.fixture(scope="module")
def whole_lab(build):
    wallbed.require(tools=())
    with wallbed.site(["laptop", "one", "two", "box"], shares_product=True) as site:
        bed = site.bed
        make_accounts(bed)
        site.configure(CONFIG)
        (bed.home("laptop") / ".bashrc").write_text(f"export PVM_TMP={site.machine.tmp}\n")
        bed.start_server("laptop", "-p", "2022")
        bed.sh("laptop", "cp .ssh/key key; ssh -fNg -L 2222:one:22 one >/dev/null 2>&1")
        bed.sh("box", "ssh -fNg -L 2201:one:22 -L 2202:two:22 box >/dev/null 2>&1")
        yield Lab(site)


@pytest.fixture
def lab(whole_lab):
    whole_lab.machine.start()
    yield whole_lab
    whole_lab.sh("pvm halt", status=None)


def hosts_option(*lines):
    return " ".join("-S " + shlex.quote(line.text) for line in lines)


def write_hostfile(lab, lines, options=""):
    text = "".join(f"{line.text}{options}\n" for line in lines)
    lab.sh(f"printf %s {shlex.quote(text)} >hosts.txt")


def by_run(lab, lines):
    return lab.places(f"pvm run --nonall {hosts_option(*lines)} '{WHERE}'")


def by_hostfile(lab, lines):
    """The run starts the virtual machine, whose daemon reads the file."""
    write_hostfile(lab, lines)
    return lab.places(f"pvm halt; pvm run --nonall -H hosts.txt '{WHERE}'")


def by_np(lab, lines):
    write_hostfile(lab, lines, " slots=1")
    return lab.places(f"pvm -np 3 -H hosts.txt sh -c '{WHERE}'")


def by_mpirun(lab, lines):
    write_hostfile(lab, lines, " slots=1")
    return lab.places("mkdir -p project; cp key hosts.txt project; cd project; "
                      f"pvm mpirun -np 2 --hostfile hosts.txt sh -c '{WHERE}'")


def by_python(lab, lines):
    script = f"""if True:
        import pvm, subprocess
        with pvm.Executor(hosts={[line.text for line in lines]!r}) as pool:
            for host in pvm.hosts():
                print(pool.options(host=host.name).submit(subprocess.getoutput, {WHERE!r}).result())
        """
    return lab.places(shlex.join([sys.executable, "-c", script]))


def by_addhosts(lab, lines):
    lab.sh("pvm add " + shlex.join(line.text for line in lines), status=None)
    return [place for name in lab.names()
            for place in lab.places(f"pvm spawn --host={name} --follow /bin/sh -c '{WHERE}'")]


# The ways to name hosts, and whether they also use the user's own computer.
COMMANDS = {by_run: False, by_hostfile: False, by_mpirun: False, by_np: True,
            by_python: True, by_addhosts: True}


@pytest.mark.parametrize("seed", pvmtest.seeds(1, 12, 200))
@pytest.mark.parametrize("command", COMMANDS, ids=lambda command: command.__name__)
def test_two_lines_reach_what_ssh_reaches(lab, command, seed):
    lines = draw_pair(f"{command.__name__} {seed}")
    expected = {lab.oracle(line) for line in lines} | ({HOME} if COMMANDS[command] else set())
    places = command(lab, lines)
    assert set(places) == expected, lines
    assert command in (by_np, by_mpirun) or places.count(HOME) <= 1, lines


@pytest.mark.parametrize("seed", pvmtest.seeds(1, 12, 200))
@pytest.mark.parametrize("detaches", [False, True], ids=["attached", "detached"])
def test_a_line_beside_a_present_host_reaches_what_ssh_reaches(lab, detaches, seed):
    present, line = draw_pair(f"{detaches} {seed}")
    lab.sh("pvm add " + shlex.quote(present.text), status=None)
    is_selected = line.is_bare and line.name == present.name and line.name in lab.names()[1:]
    expected = lab.oracle(present if is_selected and line.name != "localhost" else line)
    job = f"--only-hosts {hosts_option(line)} --once '{WHERE}'"
    command = f"pvm run {job}"
    if detaches:
        command = (f"pvm run --detach --name r{seed} {job} >&2 && pvm runs r{seed} wait >&2 && "
                   f"pvm runs r{seed} fetch")
    assert lab.places(command) == [expected], (present, line)


def test_hosts_keep_their_names_unless_two_clash_and_a_name_of_several_is_refused(lab):
    lab.sh("pvm add box:2201 box:2202 one bob@one")
    assert lab.names() == ["laptop", "box", "box+2202", "one", "one+bob"]
    refusal = lab.sh(f"pvm run --only-hosts -S box --once '{WHERE}'", status=255)
    assert '"box port=2201", "box port=2202"' in refusal.err and not refusal.out
    assert lab.places(f"pvm run --nonall -S one,box+2202 '{WHERE}'") == ["ada@one", "ada@two"]
    assert lab.sh("pvm add ada@one:22 10.78.0.11 first", 1).out.count("Duplicate host") == 3
    assert lab.places(f"pvm run --nonall -S one,ada@one:22 '{WHERE}'") == ["ada@one"]


def test_the_own_computer_is_one_host_under_any_name_but_a_container_is_another(lab):
    lines = "laptop:2022,localhost:2022,10.78.0.10,'ssh -J box laptop',localhost:2222,bob@localhost"
    assert lab.places(f"pvm run --nonall -S {lines} '{WHERE}'") == [HOME, "ada@one", "bob@laptop"]
    assert lab.places(f"pvm run --only-hosts -S localhost:2222 -j1 '{WHERE} #' ::: 1 2 3 4") == [
        "ada@one"] * 4


def test_one_text_of_a_proxy_can_lead_to_several_hosts(lab):
    lab.sh(r"""for host in one two; do
        printf 'Host gate\n HostName %s\nHost *\n Include config\n' $host >$host.conf; done""")
    by_files = ",".join(f"'ssh -F {host}.conf -J gate localhost'" for host in ("one", "two"))
    for lines in "left,right", by_files:
        assert lab.places(f"pvm run --nonall -S {lines} '{WHERE}'") == ["ada@one", "ada@two"]


def test_a_destination_that_fails_is_not_replaced_by_its_namesake(lab):
    lab.sh("pvm add box:2201")
    refusal = lab.sh(f"pvm run --only-hosts -S box:2203 --once '{WHERE}'", status=255)
    assert "Connection refused" in refusal.err and not refusal.out


def test_a_line_takes_no_login_or_port_from_a_namesake_in_the_hostfile(lab):
    lab.sh("pvm halt; echo bob@box:2201 >hosts.txt; pvm hosts.txt </dev/null")
    assert lab.places(f"pvm run --nonall -S box:2202,ada@box '{WHERE}'") == ["ada@box", "ada@two"]
    lab.sh("pvm delete box; pvm add box:2202")  # in its place
    assert lab.places(f"pvm run --nonall -S box '{WHERE}'") == ["bob@two"]


def test_a_run_waits_for_its_own_host_when_another_takes_the_name(lab):
    """box:2203 is not up at first, and the only job on one lasts until all others are done."""
    lab.bed.sh("one", "rm -f /tmp/begun /tmp/done")
    wait = "touch /tmp/begun; until test -e /tmp/done; do sleep 0.1; done"
    job = shlex.quote(f"if test {{}} = 1; then {wait}; else {WHERE}; fi")
    lab.sh(f"(pvm run --only-hosts -j1 -S box:2203,one {job} ::: 1 2 3 >out; touch ended) "
           "</dev/null >/dev/null 2>&1 &")
    pvmtest.wait_until(lab.bed.path("one", "/tmp/begun").exists, "the first job runs")
    lab.sh("pvm add box:2202")
    lab.bed.sh("box", "ssh -Ng -L 2203:box:22 box </dev/null >/dev/null 2>&1 & echo $! >pid")
    try:
        out = lab.bed.home("laptop") / "out"
        pvmtest.wait_until(lambda: out.read_text().count("\n") == 2, "two jobs are done", 90)
        assert out.read_text() == "ada@box\n" * 2
    finally:
        lab.bed.sh("one", "touch /tmp/done")
        pvmtest.wait_until((lab.bed.home("laptop") / "ended").exists, "the run ends")
        lab.bed.sh("box", "kill $(cat pid)")
    assert "box" in lab.names()


def test_a_threshold_of_an_executor_holds_for_the_host_of_its_line(lab):
    lab.sh("pvm add box:2201")
    script = """if True:
        import pvm
        with pvm.Executor(hosts=["box:2202 memfree=900T"]) as pool:
            print(pool.options(host="box").submit(abs, -1).result())
        """
    outcome = lab.sh(shlex.join([sys.executable, "-c", script]), status=None)
    assert re.search(r"box\+2202.*900 TiB", outcome.err), outcome


def test_an_executor_does_not_take_a_namesake_for_its_host(lab):
    script = """if True:
        import os, pvm
        with pvm.Executor(hosts=["box:2201"]) as pool:
            for port in 2201, 2202:
                os.system(f"pvm delete box >&2; pvm add box:{port} >&2")
                future = pool.options(host="box").submit(lambda: os.uname().nodename)
                print(type(future.exception()).__name__ if future.exception() else future.result())
        """
    assert lab.sh(shlex.join([sys.executable, "-c", script])).out.split() == ["one", "HostLost"]


def test_add_takes_an_ssh_command_without_quotes(lab):
    lab.sh("pvm add ssh root@box -Cp 2202 -L 8080:localhost:80 slots=3 one "
           "ssh -o 'ProxyCommand=ssh -W %h:%p box' bob@two")
    assert lab.places(f"pvm run --nonall --no-local -S box,one,two '{WHERE}'") == [
        "ada@one", "bob@two", "root@two"]


def test_a_default_login_is_not_for_the_own_computer(lab):
    lab.sh(r"printf '* lo=bob\nlaptop\nlocalhost\none\n' >hosts.txt")
    assert lab.places(f"pvm run --nonall -H hosts.txt '{WHERE}'") == [HOME, "bob@one"]
    lab.sh(f"""{sys.executable} -c 'import pvm; pvm.start("hosts.txt")'""")
    assert lab.names() == ["laptop", "one"]


def test_a_relative_key_is_in_the_callers_directory(lab):
    line = "ssh -F none -o IdentitiesOnly=yes -i my.pem ada@one"
    lab.sh(f"mkdir -p 'a b'; cp key 'a b/my.pem'; echo {line} >'a b/hosts'")
    for command in f"pvm add '{line}'", "pvm hosts </dev/null", "pvm halt; pvm hosts </dev/null":
        lab.sh(f"cd 'a b'; {command}")
        assert lab.names()[1:] == ["one"]
        lab.sh("pvm delete one")


def test_another_master_knows_the_lines_without_a_login(lab):
    lab.sh("pvm add box:2201 box:2202 box; pvm delete laptop", status=None)
    pvm = f"PVM_VMID={lab.machine.vmid} {lab.machine.build.pvm}"
    lab.site.allow_logins(False)
    try:
        run = f"{pvm} run --nonall -S box:2202,box:2201,box '{WHERE}'"
        assert sorted(re.findall(r"^ada@\w+$", lab.bed.sh("box", run), re.M)) == [
            "ada@box", "ada@one", "ada@two"]
    finally:
        lab.site.allow_logins(True)
        lab.bed.sh("box", f"{pvm} halt")


@pytest.mark.parametrize("option", ["-S box:2202", ""], ids=["named", "present"])
def test_a_resumed_run_returns_to_its_destination(lab, option):
    name = f"again{len(option)}"
    lab.sh("pvm add " + ("box:2201 " if option else "") + "box:2202")
    job = f"'{WHERE}; test -e /tmp/{name}'"
    lab.sh(f"pvm run --detach --name {name} --no-local {option and '--only-hosts'} {option} "
           f"--once {job}; pvm runs {name} wait; pvm halt", status=None)
    lab.bed.await_empty("two")
    lab.bed.sh("two", f"touch /tmp/{name}")
    lab.sh(f"pvm runs {name} retry && pvm runs {name} wait")
    assert set(lab.places(f"pvm runs {name} fetch")) == {"ada@two"}
    lab.sh(f"pvm runs {name} remove", status=None)


def test_a_run_resumes_on_the_own_computer_without_the_default_login(lab):
    lab.sh(r"printf '* lo=bob\nlaptop\ntwo\n' >hosts.txt")
    lab.sh(f"pvm run --detach --name own -H hosts.txt --no-local --once '{WHERE}; test -e /tmp/own'"
           "; pvm runs own wait; pvm halt", status=None)
    lab.bed.await_empty("two")
    lab.bed.sh("two", "touch /tmp/own")
    lab.sh("pvm runs own retry && pvm runs own wait")
    assert lab.places("pvm runs own fetch") == ["bob@two"]
    lab.sh("pvm runs own remove", status=None)


def test_a_run_is_not_resumed_on_a_namesake(lab):
    lab.sh("pvm run --detach --name taken --no-local -S box:2202 --once 'sleep 999'")
    lab.sh("pvm halt")
    lab.bed.await_empty("two")
    lab.sh("pvm add box:2201")
    refusal = lab.sh("pvm runs taken resume --force", status=255)
    assert "another host has that name now" in refusal.err
    lab.sh("pvm delete box; pvm runs taken remove", status=None)


def test_a_daemon_of_root_serves_no_other_user(lab):
    lab.sh("pvm add admin")
    socket = "/tmp/pvm-0/*/admin/sock"
    lab.bed.run("two", "sh", "-c", f"chmod -R a+rwx /tmp/pvm-0; test -S {socket}")
    said = lab.bed.sh("two", f"""{sys.executable} -c '
import glob, socket
client = socket.socket(socket.AF_UNIX)
client.connect(glob.glob("{socket}")[0])
print(client.recv(1))'""")
    lab.bed.run("two", "chmod", "-R", "go=", "/tmp/pvm-0")
    assert said == "b''\n"


@pytest.mark.skipif(not shutil.which("nft"), reason="nft is not installed")
def test_first_contact_with_a_rented_machine_takes_one_login(make_site):
    """It has only root, lacks PVM, and lets nothing but ssh in."""
    site = make_site(["laptop", "rented"], shares_product=False)
    make_accounts(site.bed)
    site.wall("rented")
    job = f"pvm run --only-hosts -S 'ssh root@rented -p 22' --once '{WHERE}'"
    assert Lab(site).places(job) == ["root@rented"]
    log, = site.bed.folder.glob("sshd-rented-*")
    assert log.read_text().count("Accepted publickey") == 1
    site.bed.await_empty("rented")
