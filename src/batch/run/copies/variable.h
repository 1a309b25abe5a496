/* SPDX-License-Identifier: BSD-3-Clause */
/* The value of FOLDER_VARIABLE (base/folder_service.h): these words, each followed by a
 * FOLDER_SEPARATOR. */
#ifndef RUN_COPIES_VARIABLE_H
#define RUN_COPIES_VARIABLE_H

enum variable_word {
    VARIABLE_SERVICE, /* its tid */
    VARIABLE_RUN,     /* a random word that tells this run from others */
    VARIABLE_MARK,    /* of the user's folder */
    VARIABLE_SCRIPT,  /* the relative path of the tasks' script in that folder, or "" */
    VARIABLE_NAMES    /* and all further words: run/util/folder.h */
};

#endif
