/* SPDX-License-Identifier: BSD-3-Clause */
/* Whose value of a variable holds for the work of a worker. */
#include "base/environment.h"

#include "tap.h"

#include <string.h>

#define LIST(...) ((const char *const[]){__VA_ARGS__, NULL})

static bool gives(const char *const *brought, const char *const *own, unsigned flags,
                  const char *expected)
{
    struct strbuf merged = {0};
    environment_merge(&merged, brought, own, flags);
    for (size_t i = 0; i + 1 < merged.length; i++)
        if (!merged.text[i])
            merged.text[i] = ' ';
    const bool is_equal = str_equal(strbuf_text(&merged), expected);
    strbuf_fini(&merged);
    return is_equal;
}

static void test_places(void)
{
    const char *const *client = LIST("A=1", "HOME=/c", "HOMER=x", "PVMSOCK=c", "SSH_TTY=c",
                                     "PATH=/c");
    const char *const *own = LIST("A=2", "B=2", "HOME=/w", "PVMSOCK=w", "PATH=/w");
    OK(gives(client, own, ENVIRONMENT_SAME_COMPUTER,
             "A=1 HOME=/c HOMER=x SSH_TTY=c PVMSOCK=w PATH=/c"),
       "on the same computer only the way to the daemon is the worker's");
    OK(gives(client, own, 0, "A=1 HOMER=x B=2 HOME=/w PVMSOCK=w PATH=/c:/w"),
       "another computer keeps its login, and what the client lacks");
    OK(gives(LIST("PVM_COPIES=4", "PVM_RSH=c"), LIST("PVM_COPIES=2", "PVM_RSH=w"), 0,
             "PVM_COPIES=4 PVM_RSH=w"),
       "the settings of a team go with its program");
    OK(gives(LIST("A="), LIST("AB=1"), 0, "A= AB=1"),
       "an empty value is one, and no PATH is made up");
    const char *const *login = LIST("SSH_CLIENT=a", "SHLVL=0");
    OK(gives(LIST("SHLVL=3"), login, 0, "SSH_CLIENT=a SHLVL=1") &&
           gives(login, LIST("SHLVL=3"), ENVIRONMENT_SAME_COMPUTER, "SSH_CLIENT=a SHLVL=1"),
       "the work is not the first shell of a login");
    OK(gives(client, LIST("SSH_CLIENT=a", "SHLVL=2"), 0,
             "A=1 HOMER=x SSH_CLIENT=a SHLVL=2 PATH=/c"),
       "a deeper level stays");
}

static void test_profile(void)
{
    const char *const *client = LIST("A=1", "B=1", "PATH=/c");
    const char *const *own = LIST("A=2", "B=2", "PATH=/front:/w", "PVMD_PROFILE_NAMES=PATH A",
                                  "PVMD_PROFILE_PATH=/front");
#define TOLD "PVMD_PROFILE_NAMES=PATH A PVMD_PROFILE_PATH=/front"
    OK(gives(client, own, 0, "B=1 A=2 " TOLD " PATH=/front:/c:/w"), "the profile wins");
    OK(gives(client, own, ENVIRONMENT_SAME_COMPUTER, "B=1 A=2 " TOLD " PATH=/front:/c:/w"),
       "also on the same computer");
    OK(gives(client, own, ENVIRONMENT_SAME_COMPUTER | ENVIRONMENT_NO_PROFILE,
             "A=1 B=1 " TOLD " PATH=/c"),
       "unless it has no say");
}

static void test_folders(void)
{
    const char *const *client = LIST("PATH=/venv:/usr/local/bin:/usr/bin:/c");
    const char *const *own = LIST("PATH=/usr/local/bin:/module:/bin:/w");
    OK(gives(client, own, 0, "PATH=/venv:/usr/local/bin:/module:/usr/bin:/c:/bin:/w"),
       "the host's software stands between the user's and the system's");
    OK(gives(LIST("PATH=/a::/bin:/a"), own, ENVIRONMENT_SAME_COMPUTER, "PATH=/a::/bin:/a"),
       "the client's own computer changes nothing");
    OK(gives(LIST("PATH=/usr/local/bin:/venv:/bin"), LIST("PATH=/module:/bin"), 0,
             "PATH=/venv:/module:/usr/local/bin:/bin"),
       "also if a folder of the system precedes the user's");
    OK(gives(LIST("PYTHONPATH=/c"), LIST("PYTHONPATH=", "PVMD_PROFILE_NAMES=PYTHONPATH"), 0,
             "PYTHONPATH= PVMD_PROFILE_NAMES=PYTHONPATH"),
       "a profile can keep the client's folders out");
    OK(gives(LIST("PATH=/bin:"), LIST("PATH=/bin"), 0, "PATH=/bin:"), "an empty name stays");
    OK(gives(LIST("LD_LIBRARY_PATH=/c"), LIST("LD_LIBRARY_PATH=/w:/c"), 0, "LD_LIBRARY_PATH=/c:/w"),
       "the host's libraries follow");
    OK(gives(LIST("MODULEPATH=/c", "LMOD_CMD=c"),
             LIST("MODULEPATH=/w", "PVMD_PROFILE_NAMES=MODULEPATH LMOD_*",
                  "PVMD_PROFILE_JOINED=MODULEPATH"),
             ENVIRONMENT_SAME_COMPUTER | ENVIRONMENT_ONLY_PROFILE, "MODULEPATH=/w:/c"),
       "the profile's folders lead, and what it has unset stays so");
}

static void test_locale(void)
{
    const char *const *own = LIST("LANG=de", "LC_NUMERIC=de", "TZ=X", "B=2");
    OK(gives(LIST("LANG=C"), own, 0, "LANG=C TZ=X B=2"), "the locale of a login fills no gap");
    OK(gives(LIST("LANG=C"), own, ENVIRONMENT_PARTIAL, "LANG=C LC_NUMERIC=de TZ=X B=2") &&
           gives(LIST(NULL), own, 0, "LANG=de LC_NUMERIC=de TZ=X B=2"),
       "it stays if the client has brought only some variables, or none");
    OK(gives(LIST("A=1"), LIST("LANG=de", "PVMD_PROFILE_NAMES=LANG"), 0,
             "A=1 LANG=de PVMD_PROFILE_NAMES=LANG"),
       "that of the profile wins");
}

static void test_secrets(void)
{
    struct strbuf list = {0};
    bool is_right = true;
    for (const char *const *at = LIST("AWS_SECRET_ACCESS_KEY=k", "OPENAI_API_KEY=k", "API_KEY=k",
                                      "PASSWORD=k", "DB_PASSWORD", "HF_TOKEN=k");
         *at; at++)
        is_right &= environment_is_secret(*at);
    OK(is_right, "keys, tokens and passwords are secrets");
    for (const char *const *at = LIST("PAD_TOKEN=k", "SORT_KEY=k", "USE_PASSWORD=no",
                                      "API_KEY=", "API_KEY_FILE=k", "MYAPI_KEY=k", "A=B_SECRET");
         *at; at++)
        is_right &= !environment_is_secret(*at);
    OK(is_right, "settings with similar names are not");
    OK(environment_is_named_in("API_KEY=k", "curl -u \"${API_KEY}\"") &&
           !environment_is_named_in("API_KEY=k", "$MY_API_KEY $API_KEY2"),
       "a command names one by a whole word");
    environment_add_withheld(&list, "API_KEY=plum", "--env ");
    OK(environment_is_withheld(list.text) && strstr(list.text, "--env API_KEY") &&
           !strstr(list.text, "plum"),
       "the stand-in names the option");
    OK(gives(LIST(list.text), LIST("A=1"), ENVIRONMENT_SAME_COMPUTER, list.text) &&
           gives(LIST(list.text), LIST("API_KEY=own"), 0, "API_KEY=own"),
       "it gives way only to the worker's own value");
    strbuf_fini(&list);
}

int main(void)
{
    test_places();
    test_profile();
    test_folders();
    test_locale();
    test_secrets();
    return tap_done();
}
