// SPDX-License-Identifier: BSD-3-Clause
// Every call that only reads a text takes a string literal, and still takes a char *.
#include <pvm3.h>
#include <pvmtev.h>

#include <cstdio>

void compiles(char *text, char **texts, int *n)
{
    const char *words[] = {"a", nullptr};
    pvm_spawn("a", words, 0, "a", 1, n), pvm_spawn(text, texts, 0, NULL, 1, n);
    pvm_start_pvmd(1, words, 0), pvm_addhosts(words, 1, n), pvm_delhosts(words, 1, n);
    pvm_mstat("a"), pvm_archcode("a"), pvm_inquire("a", 0, 0, texts), pvm_perror("a");
    pvm_export("a"), pvm_unexport("a"), pvm_pkstr("a"), pvm_pkbyte("a", 1, 1);
    pvm_psend(0, 0, "a", 1, PVM_BYTE), pvm_reg_tracer(0, 0, 0, 0, "a", 0, 0);
    pvm_putinfo("a", 0, 0), pvm_recvinfo("a", 0, 0), pvm_delinfo("a", 0, 0);
    pvm_getmboxinfo("a", n, 0), pvm_insert("a", 0, 0), pvm_lookup("a", 0, n), pvm_delete("a", 0);
    pvm_lvgroup("a"), pvm_gsize("a"), pvm_getinst("a", 0), pvm_gettid("a", 0);
    pvm_barrier("a", 0), pvm_bcast("a", 0), pvm_freezegroup("a", 0);
    pvm_reduce(PvmSum, n, 1, PVM_INT, 0, "a", 0), pvm_gather(n, n, 1, PVM_INT, 0, "a", 0);
    pvm_scatter(n, n, 1, PVM_INT, 0, "a", 0);
}

int main()
{
    std::printf("instance %d\n", pvm_joingroup("literals"));
    return pvm_exit();
}
