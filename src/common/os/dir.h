/* SPDX-License-Identifier: BSD-3-Clause */
/* A daemon's directory, which holds all its files. Each host has its own, so that one computer can
 * run several hosts and virtual machines.
 *
 *   ${PVM_TMP:-/tmp}/pvm-<uid>/<vmid>/<host>/  lock sock log join-* carry-* starter-* told-*
 *                                               account*
 *   ${PVM_TMP:-/tmp}/pvm-<uid>/<vmid>/here     link to the <host> that other programs connect to
 *
 * Every level must be a real directory of this user with mode 0700. The daemon and its watchdog
 * hold `lock` with flock() while they live. The next holder removes the files of a dead daemon, so
 * a crash never blocks a start. A daemon accepts connections if its lock is held and `sock` exists.
 * A lock on <vmid> serialises changes of `here`; a function that changes it may wait 0.5 s.
 *
 * A shared flock() on pvm-<uid> makes systemd-tmpfiles skip everything below it, tmpfiles.d(5). */
#ifndef OS_DIR_H
#define OS_DIR_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* The links through which tasks may reach this daemon's libraries (pvmd/tasks/own_library.h). */
#define DIR_LIBRARY_LINKS "libpvm3.so.3", "libgpvm3.so.3", "libfpvm3.so.3", "pvm3"

enum { DIR_PATH_BYTES_MAX = 4096, DIR_ERROR_BYTES = 1024 };

struct host_dir {
    char tmp_path[DIR_PATH_BYTES_MAX];
    char user_path[DIR_PATH_BYTES_MAX]; /* .../pvm-<uid> */
    char vm_path[DIR_PATH_BYTES_MAX];   /* .../pvm-<uid>/<vmid> */
    char path[DIR_PATH_BYTES_MAX];      /* .../pvm-<uid>/<vmid>/<host> */
    char sock_path[DIR_PATH_BYTES_MAX];
    int lock_fd;
    int user_fd; /* holds the shared lock; valid only while |lock_fd| is */
};

enum dir_result { DIR_OK, DIR_ERROR, DIR_TAKEN /* another daemon serves this host */ };

/* Creates the directories, takes the lock and removes stale files. Waits up to 4 s for the watchdog
 * of a dead daemon. NULL or "" means /tmp for |tmp| and "default" for |vmid|. Unsafe bytes of
 * |host| are written as %XX. On failure it holds nothing and writes a message to |error|. */
enum dir_result dir_open(struct host_dir *dir, const char *tmp, const char *vmid, const char *host,
                         char error[DIR_ERROR_BYTES]);
/* Fills in the paths as dir_open() does, and touches no file. 0, or -1 with |error|. */
int dir_locate(struct host_dir *dir, const char *tmp, const char *vmid, const char *host,
               char error[DIR_ERROR_BYTES]);
/* Makes the directories and the lock again if the lock was removed; never waits. 0: it was there;
 * 1: |lock_fd| is a new lock, and socket and log have to be made again; -1 with |error|. */
int dir_restore(struct host_dir *dir, char error[DIR_ERROR_BYTES]);
/* True if the directory has no entry |name|. */
bool dir_lacks(const struct host_dir *dir, const char *name);
/* True if `here` points to this host. */
bool dir_is_here(const struct host_dir *dir);
/* Writes |pid| into the lock file, so that a second daemon can name it in its error. */
void dir_set_owner(const struct host_dir *dir, long pid);
/* Returns that pid, or 0 if the lock is free. If the process with that pid here is not the holder,
 * it returns DIR_OWNER_UNSEEN: the daemon has died and its watchdog cleans up, or it runs in
 * another container or computer that shares PVM_TMP. dir_locate() is enough. */
enum { DIR_OWNER_UNSEEN = -1 };
long dir_owner(const struct host_dir *dir);
/* Notes that this daemon is in the virtual machine number |machine| of |starter|, unless 0. */
void dir_set_starter(const struct host_dir *dir, uint64_t starter, uint64_t machine);
/* Returns as dir_owner(), for a daemon of this user that is in another machine of |starter|. */
long dir_find_forerunner(const struct host_dir *dir, uint64_t starter, uint64_t machine);
/* Creates an empty log file. Returns its descriptor, or -1 with errno. */
int dir_open_log(const struct host_dir *dir);
/* Removes the join tokens (pvmd/state/token.h) join-<number>-*, or all of them if |number| is 0. */
void dir_remove_token(const struct host_dir *dir, uint64_t number);
/* The socket for `pvmd -carry` is named after the start of the daemon's public |key|. */
enum { DIR_CARRY_BYTES = 32 };
void dir_carry_name(const uint8_t *key, char name[DIR_CARRY_BYTES]);
void dir_remove_carry(const struct host_dir *dir);
/* Finds the path of that socket, in any of this user's directories below |tmp|. */
bool dir_find_carry(const char *tmp, const char *name, char path[DIR_PATH_BYTES_MAX]);
/* True if a live daemon serves this host. dir_locate() is enough. */
bool dir_is_served(const struct host_dir *dir);
/* Finds the socket of another live daemon of this virtual machine on this computer. */
bool dir_find_living(const struct host_dir *dir, char sock_path[DIR_PATH_BYTES_MAX]);
/* Points `here` to this host unless it points to another live daemon. |take_over| does so even
 * then, because a user who starts a master expects to reach it. Returns 0, or -1 with errno: EBUSY
 * if another process, perhaps a stopped one, keeps <vmid> locked. */
int dir_claim_here(const struct host_dir *dir, bool take_over);
/* For the daemon of a Slurm job (base/vmname.h): points `here` of the name without the job at this
 * host, for programs outside of the job and for libraries that know no jobs. It never displaces a
 * living daemon of that name, and that of another job only with |take_over|. */
void dir_link_job(const struct host_dir *dir, bool take_over);
/* Removes the socket and, if `here` points to us, passes it to another live daemon. */
void dir_abandon(const struct host_dir *dir);
/* Does as dir_abandon(), and removes lock file, directory and, unless |keep_log|, the log file. The
 * lock stays held until dir_close(). Neither function does anything if our lock file was removed
 * and another daemon has taken over the directory. */
void dir_remove(const struct host_dir *dir, bool keep_log);
void dir_close(struct host_dir *dir);

#endif
