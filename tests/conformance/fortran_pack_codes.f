! SPDX-License-Identifier: BSD-3-Clause
!
! covers: FTN-4
! Invalid types, no buffer, and negative counts.
      program pcodes
      include 'fpvm3.h'
      integer what, bufid, info, i
      integer*8 v(2)
      do 10 what = 0, 8
        v(1) = 0
        call pvmfpack(what, v, 1, 1, info)
        print *, what, info
        call pvmfunpack(what, v, 1, 1, info)
        print *, what, info
10    continue
      call pvmfinitsend(PVMRAW, bufid)
      do 20 i = 9, 13
        call pvmfpack(i, v, 1, 1, info)
        print *, i, info
        call pvmfunpack(-i, v, 1, 1, info)
        print *, -i, info
20    continue
      call pvmfpack(INTEGER4, v, -1, 1, info)
      print *, 'count -1', info
      call pvmfinitsend(5, bufid)
      print *, 'encoding 5', bufid
      call pvmfexit(info)
      end
