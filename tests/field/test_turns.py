# SPDX-License-Identifier: BSD-3-Clause
"""A task sends to several tasks of another host in turns. The fences that keep this order disturb
no receiver. tests/random judges the order itself."""
import pytest

# "turns SCENE" spawns two workers on the other host.
TURNS = r"""
    #include <fcntl.h>
    #include <poll.h>
    #include <pvm3.h>
    #include <stdio.h>
    #include <stdlib.h>
    #include <string.h>
    #include <unistd.h>

    enum { ECHO = 1, WATCH, COMPUTE, PASS, SETTING, END, LONG_BYTES = 16 << 20, MANY = 40000 };

    static int is_readable(void)
    {
        int *fds;
        pvm_getfds(&fds);
        return poll(&(struct pollfd){fds[0], POLLIN}, 1, 0);
    }

    static void say(int tid, int tag, int number)
    {
        pvm_psend(tid, tag, &number, 1, PVM_INT);
    }

    static int hear(int tid)
    {
        int number;
        pvm_precv(tid, -1, &number, 1, PVM_INT, NULL, NULL, NULL);
        return number;
    }

    static int work(int master)
    {
        for (int tag = 0, number; tag != END;) {
            pvm_precv(-1, -1, &number, 1, PVM_INT, NULL, &tag, NULL);
            if (tag == WATCH)
                is_readable();
            if (tag == SETTING)
                number = getenv("PVM_HOST_ORDER") != NULL;
            say(tag == PASS ? number : master, ECHO, number);
            if (tag == WATCH) {
                close(open(GATE, O_RDONLY));
                say(master, ECHO, is_readable());
            }
            if (tag == COMPUTE)
                pause();
        }
        return pvm_exit();
    }

    int main(int argc, char **argv)
    {
        int tids[2];
        pvm_setopt(PvmRoute, PvmDontRoute);
        if (argc == 1)
            return work(pvm_parent());
        if (pvm_spawn(argv[0], NULL, PvmTaskHost | PvmHostCompl, ".", 2, tids) != 2)
            return 1;
        const int first = tids[0], second = tids[1];
        if (strcmp(argv[1], "select") == 0) {
            say(first, WATCH, 0);
            hear(first);
            say(second, ECHO, 0);
            hear(second);
            close(open(GATE, O_WRONLY));
            printf("readable %d\n", hear(first));
            say(second, END, 0);
        } else if (strcmp(argv[1], "setting") == 0) {
            say(first, SETTING, 0);
            printf("inherited %d\n", hear(first));
            say(second, END, 0);
        } else if (strcmp(argv[1], "pass") == 0) {
            for (int i = 0; i < 20; i++) {
                say(first, ECHO, 0);
                hear(first);
                say(second, PASS, first);
                hear(first);
            }
            say(second, END, 0);
            puts("served");
        } else {
            say(first, COMPUTE, 0);
            hear(first);
            if (strcmp(argv[1], "multicast") == 0) {
                pvm_initsend(PvmDataRaw);
                pvm_pkbyte(calloc(1, LONG_BYTES), LONG_BYTES, 1);
                pvm_mcast((int[]){first}, 1, ECHO);
            }
            for (int i = 0; i < MANY && strcmp(argv[1], "many") == 0; i++) {
                say(first, ECHO, i);
                say(second, ECHO, i);
            }
            say(second, END, -1);
            while (hear(second) != -1)
                continue;
            puts("served");
        }
        pvm_kill(first);
        return pvm_exit();
    }
"""


@pytest.fixture
def turns(vm, build):
    vm.write("turns.c", TURNS)
    vm.sh(f"mkfifo gate; cc turns.c -o turns -DGATE=\\\"$PWD/gate\\\" -I{build.include} "
          f"-L{build.lib} -Wl,-rpath,{build.lib} -lpvm3")
    vm.start().add("local:1")


def test_a_turn_away_makes_no_descriptor_readable(vm, turns):
    assert vm.sh("$PWD/turns select").out == "readable 0\n"


def test_a_receive_fetches_the_fence_that_the_daemon_keeps(vm, turns):
    assert vm.sh("$PWD/turns pass").out == "served\n"


def test_spawned_tasks_inherit_the_setting(vm, turns):
    assert vm.sh("PVM_HOST_ORDER=off $PWD/turns setting").out == "inherited 1\n"


@pytest.mark.parametrize("unread", [pytest.param("many", marks=pytest.mark.full), "multicast"])
def test_a_worker_that_computes_holds_up_no_other(vm, turns, unread):
    assert vm.sh(f"$PWD/turns {unread}").out == "served\n"
