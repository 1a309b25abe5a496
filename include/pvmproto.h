/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Message numbers for tasks that take a daemon's part: hosters, taskers, resource managers,
 * tracers. The numbers are those of PVM 3.4.6. Messages between task and daemon (TM) and between
 * daemons (DM) are listed because programs print them; this implementation's own are in
 * src/common/wire/msgs.def.
 */
#ifndef PVMPROTO_H
#define PVMPROTO_H
#define _PVMPROTO_H_ /* programs test for the original's guard */

/* Versions: daemon to daemon, task to daemon, resource manager. */
#define DDPROTOCOL               2316
#define TDPROTOCOL               1318
#define SDPROTOCOL               4302

/* Contexts that belong to the system, from the top down. */
#define BASECONTEXT              0
#define SYSCTX_FIRST             ((int)0x7ffff)
#define SYSCTX_TC                (SYSCTX_FIRST - 0)
#define SYSCTX_TM                (SYSCTX_FIRST - 1)
#define SYSCTX_SG                (SYSCTX_FIRST - 2)
#define SYSCTX_DG                (SYSCTX_FIRST - 3)
#define SYSCTX_RS4               (SYSCTX_FIRST - 4)
#define SYSCTX_RS5               (SYSCTX_FIRST - 5)
#define SYSCTX_RS6               (SYSCTX_FIRST - 6)
#define SYSCTX_RS7               (SYSCTX_FIRST - 7)
#define SYSCTX_RS8               (SYSCTX_FIRST - 8)
#define SYSCTX_RS9               (SYSCTX_FIRST - 9)
#define SYSCTX_LAST              (SYSCTX_FIRST - 9)
#define NUM_SYSCTX               (SYSCTX_FIRST - SYSCTX_LAST + 1)

/* Task to daemon. */
#define TM_FIRST                 ((int)0x80010001)
#define TM_CONNECT               (TM_FIRST + 0)
#define TM_CONN2                 (TM_FIRST + 1)
#define TM_EXIT                  (TM_FIRST + 2)
#define TM_ADDHOST               (TM_FIRST + 3)
#define TM_DELHOST               (TM_FIRST + 4)
#define TM_CONFIG                (TM_FIRST + 5)
#define TM_MSTAT                 (TM_FIRST + 6)
#define TM_HALT                  (TM_FIRST + 7)
#define TM_TICKLE                (TM_FIRST + 8)
#define TM_SPAWN                 (TM_FIRST + 9)
#define TM_PSTAT                 (TM_FIRST + 10)
#define TM_SENDSIG               (TM_FIRST + 11)
#define TM_TASK                  (TM_FIRST + 12)
#define TM_MCA                   (TM_FIRST + 13)
#define TM_NOTIFY                (TM_FIRST + 14)
#define TM_DB                    (TM_FIRST + 15)
#define TM_SCHED                 (TM_FIRST + 16)
#define TM_TASKER                (TM_FIRST + 17)
#define TM_HOSTER                (TM_FIRST + 18)
#define TM_TRACER                (TM_FIRST + 19)
#define TM_HOSTSYNC              (TM_FIRST + 20)
#define TM_SETOPT                (TM_FIRST + 21)
#define TM_GETOPT                (TM_FIRST + 22)
#define TM_CONTEXT               (TM_FIRST + 23)
#define TM_SHMCONN               (TM_FIRST + 24)
#define TM_LAST                  (TM_FIRST + 24)

/* Daemon to daemon. */
#define DM_FIRST                 ((int)0x80020001)
#define DM_ADD                   (DM_FIRST + 0)
#define DM_ADDACK                (DM_FIRST + 1)
#define DM_EXEC                  (DM_FIRST + 2)
#define DM_EXECACK               (DM_FIRST + 3)
#define DM_SENDSIG               (DM_FIRST + 4)
#define DM_HTUPD                 (DM_FIRST + 5)
#define DM_HTUPDACK              (DM_FIRST + 6)
#define DM_HTCOMMIT              (DM_FIRST + 7)
#define DM_SLCONF                (DM_FIRST + 8)
#define DM_STARTACK              (DM_FIRST + 9)
#define DM_TASK                  (DM_FIRST + 10)
#define DM_TASKACK               (DM_FIRST + 11)
#define DM_DELHOST               (DM_FIRST + 12)
#define DM_DELHOSTACK            (DM_FIRST + 13)
#define DM_NULL                  (DM_FIRST + 14)
#define DM_TASKOUT               (DM_FIRST + 15)
#define DM_PSTAT                 (DM_FIRST + 16)
#define DM_PSTATACK              (DM_FIRST + 17)
#define DM_HALT                  (DM_FIRST + 18)
#define DM_MCA                   (DM_FIRST + 19)
#define DM_NOTIFY                (DM_FIRST + 20)
#define DM_NOTIFYACK             (DM_FIRST + 21)
#define DM_DB                    (DM_FIRST + 22)
#define DM_DBACK                 (DM_FIRST + 23)
#define DM_RESET                 (DM_FIRST + 24)
#define DM_RESETACK              (DM_FIRST + 25)
#define DM_HTDEL                 (DM_FIRST + 26)
#define DM_HOSTSYNC              (DM_FIRST + 27)
#define DM_HOSTSYNCACK           (DM_FIRST + 28)
#define DM_LAST                  (DM_FIRST + 28)

/* Task to task, and output of tasks. */
#define TC_FIRST                 ((int)0x80030001)
#define TC_CONREQ                (TC_FIRST + 0)
#define TC_CONACK                (TC_FIRST + 1)
#define TC_TASKEXIT              (TC_FIRST + 2)
#define TC_NOOP                  (TC_FIRST + 3)
#define TC_OUTPUT                (TC_FIRST + 4)
#define TC_SETTRACE              (TC_FIRST + 5)
#define TC_SETTMASK              (TC_FIRST + 6)
#define TC_SETTRCBUF             (TC_FIRST + 7)
#define TC_SETTRCOPT             (TC_FIRST + 8)
#define TC_SHMAT                 (TC_FIRST + 9)
#define TC_OUTPUTX               (TC_FIRST + 10)
#define TC_SIBLINGS              (TC_FIRST + 11)
#define TC_LAST                  (TC_FIRST + 11)

/* Resource manager, hoster, tasker. */
#define SM_FIRST                 ((int)0x80040001)
#define SM_SPAWN                 (SM_FIRST + 0)
#define SM_EXEC                  (SM_FIRST + 1)
#define SM_EXECACK               (SM_FIRST + 2)
#define SM_TASK                  (SM_FIRST + 3)
#define SM_CONFIG                (SM_FIRST + 4)
#define SM_ADDHOST               (SM_FIRST + 5)
#define SM_DELHOST               (SM_FIRST + 6)
#define SM_ADD                   (SM_FIRST + 7)
#define SM_ADDACK                (SM_FIRST + 8)
#define SM_NOTIFY                (SM_FIRST + 9)
#define SM_TASKX                 (SM_FIRST + 10)
#define SM_HOSTX                 (SM_FIRST + 11)
#define SM_HANDOFF               (SM_FIRST + 12)
#define SM_SCHED                 (SM_FIRST + 13)
#define SM_STHOST                (SM_FIRST + 14)
#define SM_STHOSTACK             (SM_FIRST + 15)
#define SM_STTASK                (SM_FIRST + 16)
#define SM_LAST                  (SM_FIRST + 16)

/* Kinds of mailbox request. */
#define TMDB_PUT                 1
#define TMDB_REMOVE              2
#define TMDB_GET                 3
#define TMDB_NAMES               4
#define TMDB_RESET               5

/* Settings of a task that its daemon knows. */
#define TS_OUTTID                1
#define TS_OUTCTX                2
#define TS_OUTTAG                3
#define TS_TRCTID                4
#define TS_TRCCTX                5
#define TS_TRCTAG                6

/* Settings given to a new host. */
#define DM_SLCONF_EP             1
#define DM_SLCONF_BP             2
#define DM_SLCONF_WD             3
#define DM_SLCONF_SCHED          4
#define DM_SLCONF_TRACE          5

/* Second word of an output message when it is not a length. */
#define TO_EOF                   0
#define TO_SPAWN                 (-1)
#define TO_NEW                   (-2)
/* Not in PVM 3.4.6: with a PvmOutputCode in this range TO_EOF comes when the process has ended, and
 * a third word has its status as waitpid() gives it. The word is missing if nobody knows it. */
#define TO_STATUS_FIRST          (-0x60000000)
#define TO_STATUS_LAST           (-0x50000001)

/* States of a daemon. */
#define PVMDNORMAL               1
#define PVMDHTUPD                2
#define PVMDSTARTUP              3
#define PVMDPRIME                4
#define PVMDHALTING              5
#define PVMDSHUTDOWN             6
#define PVMDISTASK               7

/* Sizes and times of the original's daemons: kept for programs that print them. */
#define DDFRAGHDR                16
#define TDFRAGHDR                16
#define DDMINRETRIES             10
#define DDMAXRTT                 9
#define DDMINTIMEOUT             (2 * DDMAXRTT * DDMINRETRIES)
#define DDERRRETRY               300000
#define DDPINGTIME               60
#define DDBAILTIME               300
#define FFFIN                    8
#define FFDAT                    4
#define FFACK                    16
#define MAXHDR                   (DDFRAGHDR + MSGHDRLEN) /* the program defines MSGHDRLEN */
#define TDSOCKNAME               "%s/pvmd.%d" /* this implementation makes no such file */

/* The original's sequence numbers, which have 16 bits: the next one, and two orders. */
#define NEXTSEQNUM(n)            (((n) + 1) % 0x10000)
#define SEQLESSTHAN(a, b)        ((a) < (b) ? (b) - (a) < 0x8000 : (a) - (b) >= 0x8000)
#define SEQNUMCOMPARE(a, b)      ((a) < (b) || ((a) > 0x8000 && (b) < 0x8000))

#endif
