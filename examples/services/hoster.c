/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * A hoster: starts the daemons of new hosts by a shell command of your own, all of them at once.
 *
 *     hoster 'ssh -J gateway "$HOST" "$COMMAND"'
 *     hoster 'srun -w "$HOST" sh -c "$COMMAND"'
 *
 * $HOST is what was added (login@host with lo=), $OPTIONS the text of its so=, $COMMAND what has to
 * run there. Whatever the command prints until the line of the new daemon comes is ignored; after a
 * minute it is given up. Without an argument it is `ssh "$HOST" "$COMMAND"`.
 */
#include <pvm3.h>
#include <pvmproto.h>

#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

enum { HOSTS_MAX = 64, TEXT_BYTES = 8192 };

struct start {
    int tid;
    FILE *output;
    char answer[TEXT_BYTES];
};

/* A text of at most TEXT_BYTES - 1 bytes: what a daemon sends is shorter. */
static void next_text(const char *variable)
{
    static char text[TEXT_BYTES];
    pvm_upkstr(text);
    if (variable)
        setenv(variable, text, 1);
}

/* Starts the user's command and returns its output, or NULL. */
static FILE *run(void)
{
    char *argv[] = {"timeout", "60", "sh", "-c", getenv("HOSTER_COMMAND"), NULL};
    int ends[2];
    if (pipe(ends) < 0)
        return NULL;
    pid_t pid = fork();
    if (pid == 0) {
        dup2(ends[1], 1);
        close(ends[0]);
        close(ends[1]);
        signal(SIGCHLD, SIG_DFL);
        execvp(argv[0], argv);
        _exit(127);
    }
    close(ends[1]);
    return fdopen(ends[0], "r");
}

static void begin(struct start *start)
{
    pvm_upkint(&start->tid, 1, 1);
    next_text("OPTIONS");
    next_text("HOST");
    next_text("COMMAND");
    next_text(NULL); /* for Windows */
    next_text(NULL); /* id= */
    start->output = run();
}

/* Reads the new daemon's answer line. */
static void finish(struct start *start)
{
    char line[TEXT_BYTES];
    strcpy(start->answer, "PvmCantStart");
    while (start->output && fgets(line, sizeof(line), start->output)) {
        line[strcspn(line, "\n")] = '\0';
        if (strncmp(line, "ddpro<", 6) == 0)
            strcpy(start->answer, line);
    }
    if (start->output)
        fclose(start->output);
}

/* The answer must carry the wait id of |request|. */
static void serve(int request)
{
    static struct start starts[HOSTS_MAX];
    struct pvmminfo asked, answer;
    int count;

    pvm_getminfo(request, &asked);
    pvm_upkint(&count, 1, 1);
    if (count > HOSTS_MAX)
        count = HOSTS_MAX; /* the master reports the others as failed */
    for (int i = 0; i < count; i++)
        begin(&starts[i]);
    for (int i = 0; i < count; i++)
        finish(&starts[i]);

    pvm_initsend(PvmDataDefault);
    pvm_pkint(&count, 1, 1);
    for (int i = 0; i < count; i++) {
        pvm_pkint(&starts[i].tid, 1, 1);
        pvm_pkstr(starts[i].answer);
    }
    pvm_getminfo(pvm_getsbuf(), &answer);
    answer.wid = asked.wid;
    pvm_setminfo(pvm_getsbuf(), &answer);
    pvm_send(asked.src, SM_STHOSTACK);
}

int main(int argc, char **argv)
{
    signal(SIGCHLD, SIG_IGN); /* nobody waits for the commands */
    setenv("HOSTER_COMMAND", argc > 1 ? argv[1] : "ssh \"$HOST\" \"$COMMAND\"", 1);
    pvm_setopt(PvmResvTids, 1); /* needed to talk to daemons */
    if (pvm_reg_hoster() < 0)
        return 1;
    pvm_setopt(PvmNoReset, 1); /* survive the console's `reset` */
    for (int request; (request = pvm_recv(-1, SM_STHOST)) > 0;)
        serve(request);
    return 1; /* the daemon is gone */
}
