! SPDX-License-Identifier: BSD-3-Clause
!
! The master in Fortran, with the workers in C.
      program fmast
      include 'fpvm3.h'
      integer tids(3), numt, bufid, info, i, answer, total
      call pvmfspawn('worker', PVMDEFAULT, '*', 3, tids, numt)
      total = 0
      do 10 i = 1, numt
        call pvmfinitsend(PVMDEFAULT, bufid)
        call pvmfpack(INTEGER4, i, 1, 1, info)
        call pvmfsend(tids(i), 1, info)
10    continue
      do 20 i = 1, numt
        call pvmfrecv(-1, 2, bufid)
        call pvmfunpack(INTEGER4, answer, 1, 1, info)
        total = total + answer
20    continue
      write (*, '(i1, a, i3)') numt, ' workers, sum', total
      call pvmfexit(info)
      end
