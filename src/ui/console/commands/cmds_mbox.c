/* SPDX-License-Identifier: BSD-3-Clause */
/* Commands about mailboxes: names, put, reset. Layout: CON-18, CON-20. */
#include "console/commands/cmds.h"

#include "base/each.h"

#include <string.h>

int pvmreset(int mytid, int kill_tasks, char *class_name, int index);

static void entry_print(int index, int owner, int flags)
{
    out_row();
    out_number("index", "\tindex=%d", index);
    out_tid("owner", " owner=0x%x", owner);
    out_head("/%d", owner);
    out_number("flags", " flags=0x%x", flags);
    out_row_end();
}

int command_names(struct console *console, int argc, char **argv)
{
    struct pvmmboxinfo *classes;
    int count;
    if (pvm_getmboxinfo(argc > 1 ? argv[1] : NULL, &count, &classes) < 0)
        return 1;
    out_list("names");
    ARRAY_EACH(class, classes, count) {
        out_row();
        out_text("name", "<%s>:\n", class->mi_name);
        out_list("entries");
        for (int k = 0; k < class->mi_nentries; k++)
            entry_print(class->mi_indices[k], class->mi_owners[k], class->mi_flags[k]);
        out_list_end();
        out_row_end();
    }
    out_list_end();
    return 0;
}

/* The entry holds one number. */
int command_put(struct console *console, int argc, char **argv)
{
    int value = loose_number(argv[3]);
    const int mid = pvm_mkbuf(PvmDataDefault);
    const int previous = pvm_setsbuf(mid);
    int status = pvm_pkint(&value, 1, 1);
    pvm_setsbuf(previous);
    if (status == 0)
        status = pvm_putinfo(argv[1], mid, loose_number(argv[2]));
    if (status < 0)
        out_say("%s\n", pvm_strerror());
    pvm_freebuf(mid);
    return status < 0;
}

int command_reset(struct console *console, int argc, char **argv)
{
    if (argc == 1)
        return pvmreset(console->tid, 1, NULL, -1) < 0;
    if (strcmp(argv[1], "info") != 0) {
        out_say("\"%s\" arg to reset not valid\n", argv[1]);
        out_explain("`help reset` shows the arguments");
        return 1;
    }
    char *class = argc > 2 ? argv[2] : NULL;
    return pvmreset(console->tid, 0, class, argc > 3 ? loose_number(argv[3]) : -1) < 0;
}
