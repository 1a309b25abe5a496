/* SPDX-License-Identifier: BSD-3-Clause */
/* Receives two items of each type and a string, and returns the items doubled. */
#include <pvm3.h>

#define DOUBLE(name, type, parts)                                                                  \
    do {                                                                                           \
        type items[2 * (parts)];                                                                   \
        pvm_upk##name(items, 2, 1);                                                                \
        for (int i = 0; i < 2 * (parts); i++)                                                      \
            items[i] += items[i];                                                                  \
        pvm_pk##name(items, 2, 1);                                                                 \
    } while (0)

int main(void)
{
    char text[100];
    pvm_recv(pvm_parent(), 1);
    pvm_initsend(PvmDataDefault);
    DOUBLE(byte, char, 1);
    DOUBLE(short, short, 1);
    DOUBLE(int, int, 1);
    DOUBLE(float, float, 1);
    DOUBLE(double, double, 1);
    DOUBLE(cplx, float, 2);
    DOUBLE(dcplx, double, 2);
    DOUBLE(long, long, 1);
    DOUBLE(ushort, unsigned short, 1);
    DOUBLE(uint, unsigned, 1);
    DOUBLE(ulong, unsigned long, 1);
    pvm_upkstr(text);
    pvm_pkstr(text);
    pvm_send(pvm_parent(), 2);
    return pvm_exit();
}
