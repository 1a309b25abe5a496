/* SPDX-License-Identifier: BSD-3-Clause */
/* The value of FOLDER_VARIABLE (base/folder_service.h): these words, each followed by a
 * FOLDER_SEPARATOR. */
#ifndef RUN_COPIES_INVITATION_H
#define RUN_COPIES_INVITATION_H

enum invitation_word {
    INVITATION_SERVICE, /* its tid */
    INVITATION_RUN,     /* a random word that tells this run from others */
    INVITATION_MARK,    /* of the user's folder */
    INVITATION_SCRIPT,  /* the relative path of the tasks' script in that folder, or "" */
    INVITATION_NAMES    /* and all further words: run/util/folder.h */
};

#endif
