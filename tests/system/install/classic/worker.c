/* SPDX-License-Identifier: BSD-3-Clause */
/* Gets a number from its parent and answers ten times as much, with a word. */
#include <stdio.h>
#include "pvm3.h"

int main()
{
    int number;

    pvm_recv(pvm_parent(), 1);
    pvm_upkint(&number, 1, 1);
    number *= 10;
    pvm_initsend(PvmDataDefault);
    pvm_pkint(&number, 1, 1);
    pvm_pkstr("done");
    pvm_send(pvm_parent(), 2);
    pvm_exit();
    return 0;
}
