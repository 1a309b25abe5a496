/* SPDX-License-Identifier: BSD-3-Clause */
/* The address of the page. A virtual machine has one pvmweb, which a mailbox names; a second one
 * gets an address from the first. */
#ifndef WEB_ADDRESS_H
#define WEB_ADDRESS_H

#include "web/access.h"

/* Only characters, so that it travels as bytes. */
struct address {
    char port[8]; /* "" = no TCP */
    char socket[1024];
    char computer[256];
    char token[SECRET_TEXT_BYTES];
};

/* Returns 0 if we are the first, 1 with the first one's |address|, or -1 after printing why not. */
int address_claim(struct address *address);
/* Answers the TAG_ADDRESS of |tid|, with a new token. */
void address_send(struct address address, int tid);
/* Prints the address, or the ssh command that leads to it. */
void address_show(const struct address *address, bool opens_browser);
bool address_is_over_ssh(void);

#endif
