/* SPDX-License-Identifier: BSD-3-Clause */
/* Writes the script. */
#include "pvmd/hosts/launcher.h"

#include "base/copies.h"
#include "os/starter_ssh.h"
#include "system/file.h"

#include <errno.h>
#include <limits.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

enum { SCRIPT_BYTES_MAX = 2 * PATH_MAX - 1 };

/* The script prefers a `pvm` that follows it in PATH. One without pvm-run beside it is the console
 * of PVM 3.4, which takes options and a hostfile, so the script passes it over for a command.
 * Before it runs the copy, it checks the owner: once the copy has gone from /tmp, another user can
 * make that path. */
static const char body[] =
    "\nbehind=\n"
    "IFS=:\n"
    "for folder in $PATH; do\n"
    "    if [ \"$folder/pvm\" -ef \"$0\" ]; then\n"
    "        behind=1\n"
    "    elif [ \"$behind\" ] && [ -f \"$folder/pvm\" ] && [ -x \"$folder/pvm\" ]; then\n"
    "        [ -x \"$folder/pvm-run\" ] && exec \"$folder/pvm\" \"$@\"\n"
    "        case $1 in [a-z]*) [ -f \"$1\" ] || continue; esac\n"
    "        exec \"$folder/pvm\" \"$@\"\n"
    "    fi\n"
    "done\n"
    "top=${copy%/*}\n"
    "if [ -O \"${top%/agent}\" ] && [ ! -h \"${top%/agent}\" ]; then\n"
    "    for pvm in \"$copy/pvm\" \"$copy/" COPY_FITTED "/pvm\" \"$top\"/*/pvm; do\n"
    "        [ -O \"$pvm\" ] && \"$pvm\" --version >/dev/null 2>&1 && exec \"$pvm\" \"$@\"\n"
    "    done\n"
    "fi\n"
    "echo \"pvm: the copy in $copy is gone, or does not run here; add this host again\" >&2\n"
    "exit 127\n";

/* True if |path| is free, or holds an outdated script of ours. */
static bool is_wanted(const char *path, const struct strbuf *script)
{
    struct stat facts;
    struct strbuf old = {0};
    if (lstat(path, &facts) < 0)
        return errno == ENOENT;
    const bool is_outdated = S_ISREG(facts.st_mode) &&
                             file_read(path, SCRIPT_BYTES_MAX, &old) == 0 &&
                             str_has_prefix(strbuf_text(&old), COPY_LAUNCHER_HEAD) &&
                             !str_equal(old.text, script->text);
    strbuf_fini(&old);
    return is_outdated;
}

void launcher_install(const char *folder)
{
    char path[PATH_MAX];
    struct stat facts;
    struct strbuf script = {0};
    const char *home = getenv("HOME");
    str_format(path, sizeof(path), "%s/pvm", folder);
    if (access(path, X_OK) < 0 || !home || *home != '/' || stat(home, &facts) < 0 ||
        facts.st_uid != geteuid())
        return;
    strbuf_addf(&script, COPY_LAUNCHER_HEAD "copy=");
    shell_quote(&script, folder);
    strbuf_addf(&script, "%s", body);
    str_format(path, sizeof(path), "%s" COPY_LAUNCHER, home);
    if (!script.failed && is_wanted(path, &script)) {
        file_make_parents(path, S_IRWXU);
        /* After a power cut an empty file would no longer be known as ours. */
        file_replace(path, script.text, script.length, FILE_SYNCED | FILE_EXECUTABLE);
    }
    strbuf_fini(&script);
}
