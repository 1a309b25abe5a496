/* SPDX-License-Identifier: BSD-3-Clause
 *
 * covers: NTF-1 QRK-23
 * A wildcard receive gets notices too, in order of arrival. Their source is the daemon.
 */
#include "conf.h"

static void worker(void)
{
    conf_take(pvm_parent(), 1);
}

static void run(void)
{
    int tid = conf_spawn("worker"), bytes = 0, tag = 0, source = 0, ended = 0;
    CODE(pvm_notify(PvmTaskExit, 5, 1, &tid));
    conf_signal(tid, 1);
    conf_take(-1, -1);
    CODE(pvm_bufinfo(pvm_getrbuf(), &bytes, &tag, &source));
    printf("%d bytes, tag %d, source %x\n", bytes, tag, (unsigned)source);
    CODE(pvm_upkint(&ended, 1, 1));
    YES(ended == tid);
    tid = conf_spawn("worker");
    CODE(pvm_notify(PvmTaskExit, 6, 1, &tid));
    conf_signal(tid, 1);
    conf_take((int)0x80000000, -1);
    CODE(pvm_upkint(&ended, 1, 1));
    YES(ended == tid);
}

CONF_MAIN(run, {"worker", worker})
