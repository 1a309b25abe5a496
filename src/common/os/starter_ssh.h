/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The commands that start a daemon on another host by ssh (or PVM_RSH), and on this one.
 */
#ifndef OS_STARTER_SSH_H
#define OS_STARTER_SSH_H

#include "base/str.h"

#include <stdbool.h>

/* The fate of a command that has exited with 0 too early. */
#define STARTER_NO_ANSWER "ended without the answer of a new pvmd"

struct starter_target {
    const char *address;  /* where to log in */
    const char *login;    /* NULL = ssh's default */
    const char *port;     /* NULL = the usual one */
    const char *via;      /* [LOGIN@]NAME[,...]: log in to each, and run ssh there; NULL = none */
    const char *options;  /* of ssh, between blanks; a backslash quotes a character. NULL = none */
    const char *control_path; /* the socket of a connection that logins share; NULL = none */
    bool opens_control;   /* this login becomes that connection, unless there is one */
    const char *daemon;   /* dx= or PVM_DPATH: a command for the shell there; NULL = look for it */
    const char *own_path; /* absolute path of this daemon's program */
    const char *arguments; /* of the new daemon, quoted for a shell, starting with a blank */
};

/* argv of the ssh, or of |rsh| (PVM_RSH: words separated by blanks; NULL or "" = ssh), freed by
 * word_list_free(). NULL without memory. */
char **starter_ssh_argv(const struct starter_target *target, const char *rsh);
/* The same for a login that only ends. */
char **starter_ssh_probe_argv(const struct starter_target *target, const char *rsh);
/* A copy of the |argv| of a login that does not use the connection of a ControlMaster. NULL when it
 * is another program than ssh, or without memory. */
char **starter_ssh_unshared_argv(char *const *argv);
/* argv that prints ssh's settings for |target|, without connecting. NULL when |rsh| is another
 * program than ssh, or without memory. */
char **starter_ssh_settings_argv(const struct starter_target *target, const char *rsh);
/* The environment for |argv| if that runs ssh, freed by word_list_free(); else NULL.
 *
 * Options do not reach the ssh to a jump host, which would prompt, or send empty passwords that
 * count against the account. The environment does, so it names this program as SSH_ASKPASS. */
char **starter_ssh_environment(char *const *argv);
/* True if ssh has started this process in that role. */
bool starter_ssh_is_asking(int argc, char **argv);
/* Declines the |prompt|. Where ssh would take that for an empty password, it says why and ends
 * that ssh. Returns the exit status. */
int starter_ssh_decline(const char *prompt);
/* True if the ssh agent at |socket| should replace the |present| one. It does unless only the
 * present socket exists. This may block. */
bool starter_agent_replaces(const char *socket, const char *present);
/* Makes |socket| the SSH_AUTH_SOCK of all processes that are started from now on. */
void starter_use_agent(const char *socket);
/* Returns static advice for the last error line of a failed start: " (...)", or "". */
const char *starter_advice(const char *last_error);
/* True if ssh says by |line| that the server has ended the connection before the login, as it does
 * beyond MaxStartups. */
bool starter_is_drop(const char *line);
/* True if ssh says by |line| that the login was refused. Another attempt would only count against
 * the account. */
bool starter_is_refusal(const char *line);
/* True if |line| only follows from the |earlier| one, in which a jump host has failed. */
bool starter_says_less(const char *line, const char *earlier);
/* Appends only the remote shell's command, as a person would type it (so=ms). */
void starter_remote_command(struct strbuf *text, const struct starter_target *target);
/* argv that starts another daemon on this machine, from the same program when |daemon| is NULL. */
char **starter_local_argv(const struct starter_target *target);
/* Appends |word| so that a shell (sh, csh or fish) reads it as one word. */
void shell_quote(struct strbuf *text, const char *word);
/* True if that takes no quotes. */
bool shell_is_plain(const char *word);

/* A hoster may split its command at blanks, or pass it through any number of shells. So no word may
 * need quotes. If this is a daemon's first argument, the others have %XX for each such byte. */
#define STARTER_ESCAPED "-s:escaped"
/* Appends |word| in that form. */
void starter_escape(struct strbuf *text, const char *word);
/* Restores such arguments in place. */
void starter_unescape(int argc, char **argv);

#endif
