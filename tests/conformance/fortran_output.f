! SPDX-License-Identifier: BSD-3-Clause
!
! covers: FTN-4
! stderr: ignored
! The parent prints its children's output, and waits for it on leaving.
      program outp
      include 'fpvm3.h'
      integer tids(2), numt, parent, old, info
      call pvmfparent(parent)
      if (parent .ge. 0) then
        print *, 'a line of a child'
        call pvmfexit(info)
        stop
      endif
      call pvmfsetopt(PVMSHOWTIDS, 0, old)
      call pvmfspawn('fortran_output', PVMDEFAULT, '*', 1, tids, numt)
      call pvmfcatchout(1, info)
      call pvmfspawn('fortran_output', PVMDEFAULT, '*', 2, tids, numt)
      call pvmfexit(numt)
      print *, info, old, numt
      end
