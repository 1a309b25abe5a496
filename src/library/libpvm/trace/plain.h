/* SPDX-License-Identifier: BSD-3-Clause */
/* Renames the public calls to their untraced versions, which the library defines and uses itself.
 * So internal calls produce no trace events. traced.c defines the public names as wrappers.
 *
 * Include it before pvm3.h, as api.h does. Each row of traced.def needs a line here, or linking
 * fails. */
#ifndef LIBPVM_PLAIN_H
#define LIBPVM_PLAIN_H

#define pvm_addhosts pvmi_addhosts
#define pvm_addmhf pvmi_addmhf
#define pvm_archcode pvmi_archcode
#define pvm_bufinfo pvmi_bufinfo
#define pvm_config pvmi_config
#define pvm_delete pvmi_delete
#define pvm_delhosts pvmi_delhosts
#define pvm_delinfo pvmi_delinfo
#define pvm_delmhf pvmi_delmhf
#define pvm_exit pvmi_exit
#define pvm_freebuf pvmi_freebuf
#define pvm_freecontext pvmi_freecontext
#define pvm_getcontext pvmi_getcontext
#define pvm_getfds pvmi_getfds
#define pvm_getmboxinfo pvmi_getmboxinfo
#define pvm_getminfo pvmi_getminfo
#define pvm_getopt pvmi_getopt
#define pvm_getrbuf pvmi_getrbuf
#define pvm_getsbuf pvmi_getsbuf
#define pvm_halt pvmi_halt
#define pvm_initsend pvmi_initsend
#define pvm_insert pvmi_insert
#define pvm_kill pvmi_kill
#define pvm_lookup pvmi_lookup
#define pvm_mcast pvmi_mcast
#define pvm_mkbuf pvmi_mkbuf
#define pvm_mstat pvmi_mstat
#define pvm_mytid pvmi_mytid
#define pvm_newcontext pvmi_newcontext
#define pvm_notify pvmi_notify
#define pvm_nrecv pvmi_nrecv
#define pvm_parent pvmi_parent
#define pvm_pkbyte pvmi_pkbyte
#define pvm_pkcplx pvmi_pkcplx
#define pvm_pkdcplx pvmi_pkdcplx
#define pvm_pkdouble pvmi_pkdouble
#define pvm_pkfloat pvmi_pkfloat
#define pvm_pkint pvmi_pkint
#define pvm_pklong pvmi_pklong
#define pvm_pkshort pvmi_pkshort
#define pvm_pkstr pvmi_pkstr
#define pvm_pkuint pvmi_pkuint
#define pvm_pkulong pvmi_pkulong
#define pvm_pkushort pvmi_pkushort
#define pvm_precv pvmi_precv
#define pvm_probe pvmi_probe
#define pvm_psend pvmi_psend
#define pvm_pstat pvmi_pstat
#define pvm_putinfo pvmi_putinfo
#define pvm_recv pvmi_recv
#define pvm_recvf pvmi_recvf
#define pvm_recvinfo pvmi_recvinfo
#define pvm_reg_hoster pvmi_reg_hoster
#define pvm_reg_rm pvmi_reg_rm
#define pvm_reg_tasker pvmi_reg_tasker
#define pvm_reg_tracer pvmi_reg_tracer
#define pvm_send pvmi_send
#define pvm_sendsig pvmi_sendsig
#define pvm_setcontext pvmi_setcontext
#define pvm_setminfo pvmi_setminfo
#define pvm_setopt pvmi_setopt
#define pvm_setrbuf pvmi_setrbuf
#define pvm_setsbuf pvmi_setsbuf
#define pvm_siblings pvmi_siblings
#define pvm_spawn pvmi_spawn
#define pvm_start_pvmd pvmi_start_pvmd
#define pvm_tasks pvmi_tasks
#define pvm_tickle pvmi_tickle
#define pvm_trecv pvmi_trecv
#define pvm_upkbyte pvmi_upkbyte
#define pvm_upkcplx pvmi_upkcplx
#define pvm_upkdcplx pvmi_upkdcplx
#define pvm_upkdouble pvmi_upkdouble
#define pvm_upkfloat pvmi_upkfloat
#define pvm_upkint pvmi_upkint
#define pvm_upklong pvmi_upklong
#define pvm_upkshort pvmi_upkshort
#define pvm_upkstr pvmi_upkstr
#define pvm_upkuint pvmi_upkuint
#define pvm_upkulong pvmi_upkulong
#define pvm_upkushort pvmi_upkushort

#endif
