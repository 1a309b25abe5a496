/* SPDX-License-Identifier: BSD-3-Clause */
/* Turns mailboxes that hold only ints into text, and back. A line is NAME INDEX COUNT NUMBER...
 *
 *   mailboxes PATTERN   prints those whose names match
 *   mailboxes           stores those of standard input, as persistent entries */
#include <pvm3.h>

#include <stdio.h>
#include <stdlib.h>

static int print_entry(char *name, int index)
{
    int bytes = 0;
    if (pvm_bufinfo(pvm_recvinfo(name, index, PvmMboxDefault), &bytes, nullptr, nullptr) < 0)
        return -1;
    printf("%s %d %d", name, index, bytes / 4);
    for (int number; bytes > 0 && pvm_upkint(&number, 1, 1) == 0; bytes -= 4)
        printf(" %d", number);
    return printf("\n");
}

static int print_matches(char *pattern)
{
    struct pvmmboxinfo *boxes;
    int count = 0;
    int status = pvm_getmboxinfo(pattern, &count, &boxes);
    for (int i = 0; i < count; i++)
        for (int k = 0; status >= 0 && k < boxes[i].mi_nentries; k++)
            status = print_entry(boxes[i].mi_name, boxes[i].mi_indices[k]);
    return status;
}

static int read_number(void)
{
    char word[16];
    if (scanf("%15s", word) != 1)
        exit(1);
    return (int)strtol(word, nullptr, 10);
}

static int store_input(void)
{
    char name[256];
    int status = 0;
    while (status >= 0 && scanf("%255s", name) == 1) {
        const int index = read_number();
        pvm_initsend(PvmDataDefault);
        for (int count = read_number(); count > 0; count--)
            pvm_pkint(&(int){read_number()}, 1, 1);
        status = pvm_putinfo(name, pvm_getsbuf(),
                             PvmMboxPersistent | PvmMboxOverWritable |
                                 (int)PvmMboxDirectIndex(index));
    }
    return status;
}

int main(int argc, char **argv)
{
    const int status = argc > 1 ? print_matches(argv[1]) : store_input();
    return pvm_exit() < 0 || status < 0 ? 1 : 0;
}
