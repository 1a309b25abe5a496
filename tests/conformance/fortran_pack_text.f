! SPDX-License-Identifier: BSD-3-Clause
!
! covers: FTN-4
! A string is packed without length or terminator. Unpacking too much
! fails.
      program ptext
      include 'fpvm3.h'
      integer mytid, bufid, info, bytes, tag, tid
      character*12 line
      call pvmfmytid(mytid)
      call pvmfinitsend(PVMDEFAULT, bufid)
      call pvmfpack(STRING, 'abcdef', 6, 1, info)
      call pvmfpack(STRING, 'a-b-c-', 3, 2, info)
      call pvmfpack(STRING, ' ', 0, 1, info)
      print *, 'nothing', info
      call pvmfsend(mytid, 1, info)
      call pvmfrecv(-1, -1, bufid)
      call pvmfbufinfo(bufid, bytes, tag, tid, info)
      print *, bytes
      line = '............'
      call pvmfunpack(STRING, line, 6, 1, info)
      print *, line, info
      call pvmfunpack(STRING, line(7:), 3, 2, info)
      print *, line, info
      call pvmfunpack(STRING, line, 12, 1, info)
      print *, info
      call pvmfexit(info)
      end
