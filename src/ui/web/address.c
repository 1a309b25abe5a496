/* SPDX-License-Identifier: BSD-3-Clause */
/* Prints addresses, opens the browser, and finds a pvmweb that already runs. */
#include "web/address.h"

#include "console/launch/web_report.h"
#include "pvm3.h"
#include "system/capture.h"
#include "system/paths.h"
#include "web/model.h"

#include <fcntl.h>
#include <pwd.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/time.h>
#include <unistd.h>

#define TUNNEL_PORT "8100"

enum { ANSWER_S = 10, FILE_PATH_BYTES = 1100 };

int address_claim(struct address *address)
{
    char mailbox[] = WEB_MAILBOX;
    struct timeval limit = {.tv_sec = ANSWER_S};
    int first = 0;
    pvm_initsend(PvmDataDefault);
    pvm_pkint(&model.tid, 1, 1);
    if (pvm_putinfo(mailbox, pvm_getsbuf(), PvmMboxDefault) >= 0)
        return 0;
    if (pvm_recvinfo(mailbox, 0, PvmMboxDefault) > 0 && pvm_upkint(&first, 1, 1) == 0 &&
        pvm_initsend(PvmDataDefault) > 0 && pvm_send(first, TAG_ADDRESS) == 0 &&
        pvm_trecv(first, TAG_ADDRESS, &limit) > 0 &&
        pvm_upkbyte((char *)address, offsetof(struct address, admits_strangers), 1) == 0) {
        pvm_setopt(PvmAutoErr, 0);
        if (pvm_upkbyte(&address->admits_strangers, 1, 1) < 0)
            address->admits_strangers = true;
        address->token[SECRET_TEXT_BYTES - 1] = '\0';
        return 1;
    }
    fprintf(stderr, "pvm web: another one runs as task t%x and does not answer; continue or end it "
                    "in its terminal\n", (unsigned)first);
    return -1;
}

void address_send(struct address address, int tid)
{
    access_make_token(address.token);
    pvm_initsend(PvmDataDefault);
    pvm_pkbyte((char *)&address, offsetof(struct address, admits_strangers), 1);
    pvm_pkbyte(&address.admits_strangers, 1, 1);
    pvm_send(tid, TAG_ADDRESS);
}

static const char *get_variable(const char *name)
{
    const char *value = getenv(name);
    return value && *value ? value : NULL;
}

bool address_is_over_ssh(void)
{
    return get_variable("SSH_CONNECTION") || get_variable("SLURM_JOB_ID");
}

/* Prints one word for a shell. */
static void print_word(const char *before, const char *between, const char *after)
{
    static const char plain[] =
        "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789@:/._-";
    char word[2048];
    const size_t length = str_format(word, sizeof(word), "%s%s%s", before, between, after);
    const char *quote = strspn(word, plain) == length ? "" : "'";
    printf(" %s", quote);
    for (const char *at = word; *at; at++)
        printf(*at == '\'' ? "'\\%c'" : "%c", *at);
    printf("%s", quote);
}

/* The address and port by which the user logged in are known to work; our own name may not. */
static void print_tunnel(const struct address *address, bool is_here)
{
    const struct passwd *account = getpwuid(geteuid());
    const char *user = account ? account->pw_name : "USER", *login = get_variable("SSH_CONNECTION");
    const char *jump = get_variable("SLURM_JOB_ID") ? get_variable("SLURM_SUBMIT_HOST") : NULL;
    char server[64], port[8];
    const bool is_known = is_here && !jump && login &&
                          sscanf(login, "%*s %*s %63s %7[0-9]", server, port) == 2;
    printf("On your own computer:   ssh -N -L");
    print_word(TUNNEL_PORT, ":", address->socket);
    if (jump && !str_equal(jump, address->computer)) {
        printf(" -J");
        print_word(user, "@", jump);
    }
    if (is_known && !str_equal(port, "22"))
        printf(" -p %s", port);
    print_word(user, "@", is_known ? server : address->computer);
    printf("\nthen open               http://localhost:%s/#k=%s\n", TUNNEL_PORT, address->token);
}

static char *file_path(const struct address *address, char path[FILE_PATH_BYTES])
{
    str_format(path, FILE_PATH_BYTES, "%s.html", address->socket);
    return path;
}

void address_remove(const struct address *address)
{
    char path[FILE_PATH_BYTES];
    unlink(address->socket);
    unlink(file_path(address, path));
}

static bool write_file(const struct address *address, const char *path)
{
    const int fd = open(path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, S_IRUSR | S_IWUSR);
    if (fd < 0)
        return false;
    const int length = dprintf(fd,
                               "<!doctype html><meta http-equiv=refresh "
                               "content='0;url=http://127.0.0.1:%s/open?k=%s'>\n",
                               address->port, address->token);
    return close(fd) == 0 && length > 0;
}

/* If this fails, the user still has the printed address. */
static void open_browser(const struct address *address, char *url)
{
    char path[FILE_PATH_BYTES];
    if (!address->admits_strangers)
        capture_nothing((char *[]){PATH_OPENER, url, NULL});
    else if (write_file(address, file_path(address, path)))
        capture_nothing((char *[]){PATH_OPENER, path, NULL});
}

void address_show(const struct address *address, bool opens_browser)
{
    char url[128], computer[sizeof(address->computer)] = "";
    gethostname(computer, sizeof(computer) - 1);
    const bool is_here = str_equal(computer, address->computer);
    const bool needs_tunnel = address_is_over_ssh() || !is_here || !*address->port;
    str_format(url, sizeof(url), "http://127.0.0.1:%s/#k=%s", address->port, address->token);
    if (is_here && *address->port)
        printf("%s\n", url);
    if (needs_tunnel)
        print_tunnel(address, is_here);
    else if (opens_browser &&
             (!OPENER_NEEDS_DISPLAY || get_variable("DISPLAY") || get_variable("WAYLAND_DISPLAY")))
        open_browser(address, url);
}
