/* SPDX-License-Identifier: BSD-3-Clause */
/* The options of a pasted ssh command. The login and the port become lo= and port=. Options for
 * terminals and forwardings are dropped, and the rest becomes the value of ssh=: words such as
 * -i/home/ann/key.pem between blanks, in which a backslash quotes the next character. */
#ifndef HOSTFILE_SSH_OPTIONS_H
#define HOSTFILE_SSH_OPTIONS_H

#include "hostfile/hostspec.h"

enum ssh_option_kind {
    SSH_OPTION_REFUSED, /* ssh does not know it, or would run no command with it */
    SSH_OPTION_FLAG,
    SSH_OPTION_WITH_VALUE
};

/* It begins as zeros, except for |directory|. The caller frees |words|. */
struct ssh_options {
    const char *directory; /* is put before relative file names; NULL leaves them alone */
    struct strbuf words;
    bool has_relative_file;
};

enum ssh_option_kind ssh_option_kind(char letter);
/* True if the next word is the value of the last option in |word|, such as -Cp. */
bool ssh_word_needs_value(const char *word);
/* Adds one option to |options| or |spec|. |value| is "" for a flag. As in ssh, the first login and
 * the first port count. Returns 0, or -1 without memory. */
int ssh_option_take(struct ssh_options *options, struct host_spec *spec, char letter,
                    const char *value);
/* True if each word of this value of ssh= is an option, so that none can replace the host. */
bool ssh_options_are_valid(const char *words);

#endif
