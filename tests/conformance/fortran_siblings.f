! SPDX-License-Identifier: BSD-3-Clause
!
! covers: FTN-4
! Siblings find each other by an index from 0.
      program sibs
      include 'fpvm3.h'
      integer tids(3), numt, parent, mytid, bufid, info, i, n, tid
      integer told(3), ok
      call pvmfmytid(mytid)
      call pvmfparent(parent)
      if (parent .ge. 0) then
        ok = 0
        call pvmfrecv(parent, 1, bufid)
        call pvmfunpack(INTEGER4, told, 3, 1, info)
        do 10 i = 1, 3
          call pvmfsiblings(n, i - 1, tid)
          if (n .eq. 3 .and. tid .eq. told(i)) ok = ok + 1
10      continue
        call pvmfsiblings(n, 3, tid)
        call pvmfinitsend(PVMDEFAULT, bufid)
        call pvmfpack(INTEGER4, ok, 1, 1, info)
        call pvmfpack(INTEGER4, tid, 1, 1, info)
        call pvmfsend(parent, 2, info)
        call pvmfexit(info)
        stop
      endif
      call pvmfspawn('fortran_siblings', PVMDEFAULT, '*', 3, tids, numt)
      call pvmfinitsend(PVMDEFAULT, bufid)
      call pvmfpack(INTEGER4, tids, 3, 1, info)
      call pvmfmcast(3, tids, 1, info)
      do 20 i = 1, 3
        call pvmfrecv(tids(i), 2, bufid)
        call pvmfunpack(INTEGER4, ok, 1, 1, info)
        call pvmfunpack(INTEGER4, tid, 1, 1, info)
        print *, 'found', ok, 'behind the last', tid
20    continue
      call pvmfsiblings(n, 0, tid)
      print *, 'alone', n, tid .eq. mytid
      call pvmfsiblings(n, -1, tid)
      print *, n, tid
      call pvmfexit(info)
      end
