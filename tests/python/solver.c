/* SPDX-License-Identifier: BSD-3-Clause */
/* A worker in C that doubles an array. */
#include <pvm3.h>
#include <stdlib.h>

int main(void)
{
    int count = 0;
    pvm_recv(pvm_parent(), 1);
    pvm_upkint(&count, 1, 1);
    double *values = calloc((size_t)count, sizeof(*values));
    if (!values || pvm_upkdouble(values, count, 1) < 0)
        return 1;
    for (int i = 0; i < count; i++)
        values[i] *= 2;
    pvm_initsend(PvmDataDefault);
    pvm_pkdouble(values, count, 1);
    pvm_send(pvm_parent(), 2);
    free(values);
    return pvm_exit();
}
