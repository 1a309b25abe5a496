! SPDX-License-Identifier: BSD-3-Clause
!
! covers: FTN-1 FTN-4
! The classic program: it starts copies of itself, sends each a piece of
! work and adds up what comes back.
      program wsum
      include 'fpvm3.h'
      integer ncopy
      parameter (ncopy = 3)
      integer mytid, parent, tids(ncopy), numt, bufid, info, i, n
      real*8 part, total
      call pvmfmytid(mytid)
      call pvmfparent(parent)
      if (parent .ge. 0) then
        call pvmfrecv(parent, 1, bufid)
        call pvmfunpack(INTEGER4, n, 1, 1, info)
        part = 0.5d0 * n * (n + 1)
        call pvmfinitsend(PVMDEFAULT, bufid)
        call pvmfpack(REAL8, part, 1, 1, info)
        call pvmfsend(parent, 2, info)
        call pvmfexit(info)
        stop
      endif
      call pvmfspawn('fortran_worker_sum', PVMDEFAULT, '*', ncopy,
     &               tids, numt)
      print *, 'started', numt
      do 10 i = 1, numt
        call pvmfinitsend(PVMDEFAULT, bufid)
        call pvmfpack(INTEGER4, 100 * i, 1, 1, info)
        call pvmfsend(tids(i), 1, info)
10    continue
      total = 0
      do 20 i = 1, numt
        call pvmftrecv(-1, 2, 60, 0, bufid)
        if (bufid .le. 0) print *, 'CANNOT GO ON: no answer'
        call pvmfunpack(REAL8, part, 1, 1, info)
        total = total + part
20    continue
      print *, 'total', total
      call pvmfexit(info)
      print *, 'exit', info
      end
