/* SPDX-License-Identifier: BSD-3-Clause */
/* Reads the log file that a failed daemon left behind. */
#include "console/common/lastlog.h"

#include "base/logtext.h"
#include "base/str.h"
#include "base/vmname.h"
#include "console/common/out.h"
#include "run/util/file.h"
#include "settings/settings.h"

#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

enum { TEXT_BYTES_MAX = 256 * 1024 };

/* False unless the user's directory is private: another user could have written the file. */
static bool locate(const char *name, char path[PATH_BYTES])
{
    char folder[PATH_BYTES], machine[VM_NAME_BYTES];

    if (!machines_folder(folder))
        return false;
    vm_name(machine, settings_text(SETTING_PVM_VMID), getenv);
    str_format(path, PATH_BYTES, "%s/%s/%s", folder, machine, name);
    return true;
}

static const char *tail(const char *name, uint64_t lines, char path[PATH_BYTES])
{
    static char text[TEXT_BYTES_MAX + 1];
    const int fd = locate(name, path) ? open(path, O_RDONLY | O_CLOEXEC) : -1;
    if (fd < 0)
        return NULL;
    const bool is_cut = lseek(fd, -TEXT_BYTES_MAX, SEEK_END) > 0;
    const ssize_t length = read(fd, text, TEXT_BYTES_MAX);
    close(fd);
    if (length <= 0)
        return NULL;
    text[length] = '\0';
    const char *cut = is_cut ? strchr(text, '\n') : NULL;
    const char *first = cut ? cut + 1 : text;
    return logtext_tail(first, strlen(first), lines);
}

const char *lastlog_text(uint64_t lines)
{
    char path[PATH_BYTES];
    return tail(LOGTEXT_FAILED, lines, path);
}

static void explain(const char *name, const char *before_path)
{
    char path[PATH_BYTES];
    const char *line = tail(name, 1, path);
    if (!line)
        return;
    line = logtext_without_tid(line);
    out_explain("the last daemon failed (%.*s); %s %s", (int)strcspn(line, "\n"), line, before_path,
                path);
}

void lastlog_explain(void)
{
    explain(LOGTEXT_FAILED, "`pvm log` shows its log,");
}

void lastlog_explain_previous(void)
{
    explain(LOGTEXT_PREVIOUS, "its log is");
}
