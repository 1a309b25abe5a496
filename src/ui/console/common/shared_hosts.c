/* SPDX-License-Identifier: BSD-3-Clause */
/* Removes the marks of hosts. */
#include "console/common/shared_hosts.h"

#include "console/common/out.h"
#include "run/protocol/host_marks.h"
#include "run/protocol/host_meaning.h"
#include "run/util/file.h"

#include <sys/stat.h>

void hosts_share(const char *lines)
{
    struct host_list list = {0};
    struct strbuf freed = {0};
    host_list_add_file(&list, "", lines);
    host_meaning_bind_all(&list);
    if (list.count > 0)
        host_marks_clear(&list, &freed);
    WORDS_EACH(name, &freed)
        out_explain("%s was added by a run for itself; now all runs use it", name);
    strbuf_fini(&freed);
    host_list_fini(&list);
}

void hosts_share_file(const char *path)
{
    struct strbuf text = {0};
    struct stat status;
    if (stat(path, &status) == 0 && S_ISREG(status.st_mode) && read_file(path, &text) == 0)
        hosts_share(strbuf_text(&text));
    strbuf_fini(&text);
}
