# SPDX-License-Identifier: BSD-3-Clause
"""`pvm run --copy-folder`."""
import os
import re
import tempfile

import pytest

import fakessh
from computers import write

RUN = "pvm run -kj1 --no-local -S north --copy-folder"


@pytest.fixture(autouse=True)
def north(hosts):
    """The host north lacks the folder, and south has an old one."""
    hosts.make("south")
    write(fakessh.own_view(hosts.vm.home, "south", "project/factor"), "old\n")
    return hosts.make("north")


def test_jobs_run_in_a_copy_also_beside_an_own_folder(vm):
    vm.sh("echo 7 >factor; pvm run --no-local -S south --copy-folder cp factor ::: out")
    assert vm.read("out") == "7\n"


@pytest.mark.parametrize("way", ["", "--detach --name a"])
def test_named_files_do_not_count_for_the_limit(vm, way):
    vm.sh("truncate -s 201M old.out; truncate -s 101M index; echo c >code; echo a >a; echo b >b;"
          "truncate -s 100M unused")
    done = vm.sh(f"{RUN} {way} --basefile index --transfer --return '*.out' "
                 "'echo $(ls) >{}.out; cat code {} >{}.new' ::: a b" +
                 " && pvm runs a wait && pvm runs a remove" * bool(way))
    assert "(2 files, 100.0 MiB)" in done.err and "lacks" not in done.err
    assert vm.sh("cat a.out a.new b.new").out == "a code index unused\nc\na\nc\nb\n"


def test_the_line_on_a_large_folder_has_a_command_that_works(vm):
    vm.sh("mkdir 'my data'; truncate -s 201M 'my data/raw'; echo c >code")
    job = "'cat code; wc -c <{}' ::: 'my data/raw'"
    said = vm.sh(f"{RUN} {job}", status=255).err
    command, = re.findall(r"north gets no jobs: .* write `(pvm run .*) \.\.\.`", said)
    assert vm.sh(f"{command} --no-local -S north {job}").out == f"c\n{201 << 20}\n"


@pytest.mark.parametrize("size", ["1K", "201M"])
def test_a_link_stays_one_where_its_target_is_seen(vm, size):
    """The hosts share /var/tmp with the user, but not her home."""
    with tempfile.TemporaryDirectory(dir="/var/tmp") as shared:
        vm.sh(f"truncate -s {size} {shared}/raw ../raw; ln -s {shared} data; ln -s ../raw own")
        if size == "201M":
            said = vm.sh(f"{RUN} true ::: 1", status=255).err
            assert "does not see" in said and "the link own leads" in said
            vm.sh("rm own; echo >own")
        done = vm.sh(f"echo data/raw | {RUN} --transfer 'readlink data own; ls data; : {{}}'")
        assert done.out == f"{shared}\nraw\n" and os.listdir(shared) == ["raw"]
