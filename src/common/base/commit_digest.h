/* SPDX-License-Identifier: BSD-3-Clause */
/* `pvm --check-restart` appends DIGEST_UNTIL and the number of a commit to the variable of
 * base/checkpoint.h. After each commit, a member then sends it a *digest* in the context 0: the
 * words of the head, and for each region its words and the name of its type.
 *
 * In the named commit the member first has its image stored, and after the digest it waits to be
 * killed. */
#ifndef BASE_COMMIT_DIGEST_H
#define BASE_COMMIT_DIGEST_H

#define DIGEST_UNTIL " until="

enum { DIGEST_TAG = 2 /* follows OWNER_TAG_STOPPED */, DIGEST_TYPE_BYTES = 8 };
enum { DIGEST_VERSION, DIGEST_IS_PICKLE, DIGEST_REGIONS, DIGEST_HEAD_WORDS };
enum { DIGEST_COUNT, DIGEST_IS_SMALL, DIGEST_HASH_HIGH, DIGEST_HASH_LOW, DIGEST_REGION_WORDS };

#endif
