! SPDX-License-Identifier: BSD-3-Clause
!
! covers: FTN-4
! Receives with an expired timeout, with none, and with a waiting
! message; a sleep of one second.
      program limits
      include 'fpvm3.h'
      integer mytid, bufid, info, before, after, rate
      call pvmfmytid(mytid)
      call pvmftrecv(-1, 5, 0, 20000, bufid)
      print *, 'nothing in 20 ms', bufid
      call pvmftrecv(-1, 5, 0, 0, bufid)
      print *, 'nothing now', bufid
      call pvmfnrecv(-1, 5, bufid)
      print *, 'nothing now', bufid
      call pvmfinitsend(PVMDEFAULT, bufid)
      call pvmfsend(mytid, 5, info)
      call pvmftrecv(mytid, 5, -1, 0, bufid)
      print *, 'without a limit', bufid .gt. 0
      call pvmftrecv(5, 5, 0, 0, bufid)
      print *, bufid
      call system_clock(before, rate)
      call pvmfsleep(1)
      call system_clock(after)
      print *, after - before .ge. rate * 0.99
      call pvmfexit(info)
      end
