/* SPDX-License-Identifier: BSD-3-Clause */
/* The address of the page. A virtual machine has one pvmweb, which a mailbox names; a second one
 * gets an address from the first.
 *
 * `ps` shows the arguments of the browser to all. So where other users can connect, the browser
 * gets the path of a private file that leads to the address. Elsewhere it gets the address itself,
 * because a browser in a sandbox, as Ubuntu's, cannot read such a file. */
#ifndef WEB_ADDRESS_H
#define WEB_ADDRESS_H

#include "web/access.h"

/* Only characters, so that it travels as bytes. */
struct address {
    char port[8]; /* "" = no TCP */
    char socket[1024];
    char computer[256];
    char token[SECRET_TEXT_BYTES];
    char admits_strangers; /* as in web/access.h */
};

/* Returns 0 if we are the first, 1 with the first one's |address|, or -1 after printing why not. */
int address_claim(struct address *address);
/* Answers the TAG_ADDRESS of |tid|, with a new token. */
void address_send(struct address address, int tid);
/* Prints the address, or the ssh command that leads to it. */
void address_show(const struct address *address, bool opens_browser);
/* Removes the socket and the file. */
void address_remove(const struct address *address);
bool address_is_over_ssh(void);

#endif
