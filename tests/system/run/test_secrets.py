# SPDX-License-Identifier: BSD-3-Clause
"""No command sends these to a host unasked (pvm-files(7)): secret files and variables, the keys of
ssh, the entries of a .pvmignore that cannot be read, and the home behind a link. The real ssh
reports its settings here, and the stand-in logs in."""
import shlex
import shutil
import sys

import pytest

pytestmark = [pytest.mark.seconds(15), pytest.mark.skipif(not shutil.which("ssh"), reason="no ssh")]

SHOW = "sh -c 'echo $(find -L . -type f | sort)'"
ON_NORTH = SHOW.replace("echo", "test $(hostname) != north || echo")
PYTHON = f"""if True:
    import pvm, subprocess
    with pvm.Executor(hosts=["north"], copy_folder=True) as pool:
        print(pool.options(host="north").submit(subprocess.getoutput, {SHOW!r}).result())"""
RUN = "pvm run --only-hosts -S north"
# Each prints the files of the copy on north.
COMMANDS = {"run": f"{RUN} --once {SHOW}",
            "detached": f"{RUN} --detach --name r --once {SHOW} >&2 && pvm runs r wait >&2 && "
                        "pvm runs r fetch && pvm runs r remove >&2",
            "np": f"pvm -np 2 --copy-folder -S north {ON_NORTH}",
            "mpirun": f"pvm mpirun --host north {SHOW}",
            "python": shlex.join([sys.executable, "-c", PYTHON])}


@pytest.fixture
def north(vm, hosts):
    host = hosts.make("north")
    hosts.make("south")
    script = vm.home / "ssh"
    question = f'case " $* " in *" -G "*) exec {shutil.which("ssh")} -F ~/config "$@"; esac\nexec'
    script.write_text(script.read_text().replace("exec", question, 1))
    (vm.home / "config").write_text("")
    vm.write("input", "data\n")
    return host


def write_keys(vm, names):
    for name in names:
        vm.write(name, f"secret {name}\n")


def expect_no_secret(vm):
    vm.sh("grep -rls '^secret ' ~/north ~/south", "", status=None)


@pytest.mark.parametrize("command", COMMANDS)
def test_a_command_sends_no_secret(vm, north, command):
    write_keys(vm, ["key.pem"])
    (vm.home / "config").write_text(f"IdentityFile {vm.folder}/key.pem\n")
    vm.sh("cp key.pem copy; ln key.pem hard; ln -s key.pem soft; sed s/secret/public/ hard >alike")
    vm.sh("pvm add north >&2")
    vm.sh(f"{RUN} --once cat soft", "", status=None, err="key for ssh")
    expect_no_secret(vm)
    vm.sh("rm soft")
    vm.sh(COMMANDS[command], "./alike ./input\n")
    expect_no_secret(vm)

    write_keys(vm, ["token"])
    vm.sh("echo token | iconv -t UTF-16 >.pvmignore")
    refusal = vm.sh(COMMANDS[command], status=None)
    assert refusal.status != 0 and ".pvmignore cannot be read" in refusal.err
    assert "save it as UTF-8" in refusal.err and "smaller" not in refusal.err
    expect_no_secret(vm)


def test_secret_files_need_a_line_in_pvmignore(vm, north):
    key = "-----BEGIN OPENSSH PRIVATE KEY-----\nsecret %s\n"
    write_keys(vm, [".env", "app/.env.local", ".netrc", ".ssh/config", ".aws/credentials"])
    for name in "id_rsa", "tls.key", "deploy":
        vm.write(name, key % name)
    vm.write(".env.example", "KEY=\n")
    vm.write("cert.pem", "-----BEGIN CERTIFICATE-----\n")
    vm.sh("chmod 600 deploy input")
    vm.sh(COMMANDS["run"], "./.env.example ./cert.pem ./input\n")
    expect_no_secret(vm)
    vm.write(".pvmignore", "!*\n!.env\n")
    vm.sh(f"{RUN} --once cat .env", "secret .env\n")


@pytest.mark.parametrize("start, option", [
    (f"{RUN} --once", "--env"), ("pvm -np 1 -S north --no-local", "--env"),
    ("pvm mpirun --host north", "-x")])
def test_a_secret_variable_travels_only_by_its_name(vm, north, start, option):
    vm.write("show", '#!/bin/sh\necho "$MY_API_KEY/$SORT_KEY"; exit $1\n')
    vm.sh("chmod +x show; pvm add north >&2")
    vm.env.update(MY_API_KEY="plum", SORT_KEY="2")
    quiet = vm.sh(f"{start} ./show 0",
                  f"PVM has not sent this secret; it needs {option} MY_API_KEY/2\n")
    assert "MY_API_KEY" not in quiet.err
    vm.sh(f"{start} ./show 1", status=1, err="MY_API_KEY")
    vm.sh(f"{start} {option} MY_API_KEY ./show 0", "plum/2\n")
    vm.sh(f"{start} printenv MY_API_KEY", "plum\n")
    vm.sh("pvm delete north >&2")
    vm.sh("pvm run --once ./show 0; pvm -np 1 ./show 0; pvm mpirun -n 1 ./show 0", "plum/2\n" * 3)


def test_a_detached_run_stores_no_secret_variable(vm, north):
    vm.env.update(MY_API_KEY="plum-of-the-shell")
    vm.sh("pvm run -S north --detach --name r --once true && pvm runs r wait")
    vm.sh("grep -rls plum-of-the-shell ~", "", status=None)


def test_keys_are_found_however_they_are_named(vm, north):
    names = ["flag", "option", "of-rsh", "north.by-token", "jump", "second-jump", "proxy", "via",
             "wrapped"]
    write_keys(vm, names)
    vm.write("empty", "")
    (vm.home / "config").write_text(f"""
        IdentityFile {vm.folder}/empty
        Match user north
            IdentityFile {vm.folder}/%r.by-token
            ProxyJump %r.gate,ann@[::1]:2022
        Host north.gate
            IdentityFile {vm.folder}/jump
            ProxyCommand sh -c "{vm.home}/ssh -i '{vm.folder}/proxy' -W %h:%p outer"
        Match host ::1 user ann
            IdentityFile {vm.folder}/second-jump
        Host outer
            ProxyCommand autossh -i {vm.folder}/wrapped %h
        Host gateway
            IdentityFile {vm.folder}/via
        """)
    vm.env["PVM_RSH"] += f" -i {vm.folder}/of-rsh"
    (vm.home / "closed.env").write_text("exit 1\n")  # so the gateway runs no ssh of its own
    vm.ordinary.append('.*host "inner": not added.*')
    vm.sh("pvm add 'ssh -i flag -o IdentityFile=option north@127.0.0.9' 'inner via=closed@gateway'",
          status=None)
    listed = vm.sh("pvm run --dry-run -S south true ::: 1").err
    assert "(2 files" in listed and "  empty\n" in listed and "(your key for ssh)" in listed


def test_keys_that_no_login_has_named_stay_too(vm, north):
    write_keys(vm, ["of-agent", "deferred", "relative"])
    vm.write("../hosts", "north\n&west ssh=-ideferred\n")
    vm.sh("echo public >of-agent.pub; pvm add 'ssh -i of-agent.pub south' north")
    vm.env["PVM_RSH"] += " -i relative"
    vm.sh(f"mv of-agent moved; pvm run --only-hosts -H ../hosts --once {SHOW}",
          "./input ./of-agent.pub\n")
    expect_no_secret(vm)
    vm.sh(f"{RUN} --basefile moved --once true", status=255, err="remove its link")
    vm.sh(f"rm -r ~/.local/state/pvm/ssh-keys; {RUN} --basefile moved --once cat moved",
          "secret of-agent\n")


def test_options_send_no_key(vm, north):
    """Nobody has logged in with it yet."""
    write_keys(vm, ["keys/key.pem"])
    for options in "--basefile keys", "--detach --transfer":
        vm.sh(f"rm -rf ~/.local; pvm run -S 'ssh -i keys/key.pem north' {options} ls ::: keys",
              status=255, err="keys/key.pem: it is your key for ssh")


def test_a_host_that_joins_later_gets_no_key(vm, north):
    write_keys(vm, ["late.pem"])
    (vm.home / "config").write_text(f"Match user south\nIdentityFile {vm.folder}/late.pem\n")
    vm.sh("pvm add north >&2")
    vm.sh("""{ echo a; until test -e a.out; do sleep .05; done
               pvm add south >&2; pvm delete north >&2; echo b; } |
             pvm run --no-local 'ls *.pem >{}.out; :'; cat a.out b.out""", "late.pem\n",
          err="late.pem is the key of a new host")
    vm.sh("grep -rls '^secret ' ~/south", "", status=None)


def test_a_pvmignore_that_cannot_be_read_is_an_error(vm, north):
    for making, cause in ("ln -s moved", "link to a missing file"), ("mkdir", "Is a directory"):
        vm.sh(f"rm -rf .pvmignore; {making} .pvmignore; {RUN} true ::: 1", "", 255, cause)


def test_the_rules_for_the_home_apply_behind_links(vm, north):
    vm.write("../users/ann/.token", "secret \n")
    vm.write("../users/ann/data/notes", "notes\n")
    vm.write("../users/ann/.cache/model", "weights\n")
    vm.sh("ln -s ../users/ann home; ln -s ../users all; pvm add north >&2")
    as_ann = "HOME=~/users/ann "
    vm.write("../users/sets", "sets\n")
    vm.sh(f"{as_ann}{RUN} --once {SHOW}", "", 255, "listed ../users/ann")
    vm.sh(f"{as_ann}{RUN} --per-host ../users/ann --once {SHOW}", "./all/sets ./input\n")
    for command in "cat ::: home/.token", "--once 'cat all/ann/*/n* | wc'", \
            "--once 'echo >>home/data/notes'":
        vm.sh(f"{as_ann}{RUN} {command}", "", 1, "is your home directory")
    vm.sh(f"echo echo ran >home/s.sh; {as_ann}{RUN} --once sh home/s.sh; rm home/s.sh", "ran\n")
    vm.sh(f"rm all; {as_ann}pvm mpirun --copy-folder --host north {SHOW}",
          "./home/data/notes ./input\n")
    vm.sh(f"rm home; ln -s ../users/ann/.cache cache; {as_ann}{RUN} cat ::: cache/model",
          "weights\n", err="")
    expect_no_secret(vm)
