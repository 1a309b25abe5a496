/* SPDX-License-Identifier: BSD-3-Clause
 *
 * For programs that register as a service: reading what comes, packing what goes, with the message
 * numbers that tie answers to questions, and a second process that is an ordinary task.
 */
#ifndef CONF_SERVICE_H
#define CONF_SERVICE_H

#include "conf_mbox.h" /* box_halt() */

#include <pvmproto.h>

char *pvmnametag(int tag, int *found);

/* The next message with a reserved tag; those about tasks that come and go by themselves are passed
 * over. */
static CONF_UNUSED struct pvmminfo service_take(void)
{
    struct pvmminfo info;
    for (;;) {
        pvm_getminfo(conf_take(-1, -1), &info);
        const int is_news = info.wid == 0 && (info.tag == SM_EXECACK || info.tag == SM_TASKX);
        if (info.tag < 0 && !is_news)
            return info;
    }
}

/* Waits for |tag| alone. */
static CONF_UNUSED struct pvmminfo service_take_tag(int tag)
{
    struct pvmminfo info;
    pvm_getminfo(conf_take(-1, tag), &info);
    return info;
}

static CONF_UNUSED int service_int(void)
{
    int value = -12345;
    pvm_upkint(&value, 1, 1);
    return value;
}

static CONF_UNUSED const char *service_text(void)
{
    static char text[8][4096];
    static int next;
    char *to = text[next++ % 8];
    strcpy(to, "nothing");
    pvm_upkstr(to);
    return to;
}

/* Behind the last '/'. */
static CONF_UNUSED const char *service_last_part(const char *path)
{
    const char *slash = strrchr(path, '/');
    return slash ? slash + 1 : path;
}

/* |format| of i and s; sent with the message number |wid|. */
static CONF_UNUSED void service_say(int tid, int tag, int wid, const char *format, ...)
{
    struct pvmminfo info;
    va_list arguments;
    pvm_initsend(PvmDataDefault);
    va_start(arguments, format);
    for (const char *at = format; *at; at++) {
        int value = *at == 'i' ? va_arg(arguments, int) : 0;
        if (*at == 'i')
            pvm_pkint(&value, 1, 1);
        else
            pvm_pkstr(va_arg(arguments, char *));
    }
    va_end(arguments);
    pvm_getminfo(pvm_getsbuf(), &info);
    info.wid = wid;
    pvm_setminfo(pvm_getsbuf(), &info);
    pvm_send(tid, tag);
}

/* Starts this program as a separate process that enrols by itself. The caller must not print while
 * that process does. */
static CONF_UNUSED pid_t service_process(const char *role)
{
    fflush(stdout);
    const pid_t pid = fork();
    if (pid == 0) {
        execl("/proc/self/exe", conf_program, role, (char *)NULL);
        _exit(9);
    }
    return pid;
}

static CONF_UNUSED void service_process_end(pid_t pid)
{
    int status = 0;
    waitpid(pid, &status, 0);
    printf("the other process ended with %d\n", status);
}

#endif
