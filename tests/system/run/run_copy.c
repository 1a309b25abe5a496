/* SPDX-License-Identifier: BSD-3-Clause */
/* For `pvm run -n`: each copy sends its index to the next sibling and prints the one it gets. */
#include <pvm3.h>
#include <stdio.h>
#include <stdlib.h>

int main(void)
{
    int *tids, got = -1, index = atoi(getenv("PVM_INDEX"));
    const int count = pvm_siblings(&tids);
    if (count != atoi(getenv("PVM_COUNT")) || tids[index] != pvm_mytid())
        return 1;
    pvm_psend(tids[(index + 1) % count], 1, &index, 1, PVM_INT);
    pvm_precv(-1, 1, &got, 1, PVM_INT, NULL, NULL, NULL);
    printf("%d", got);
    return pvm_exit() < 0;
}
