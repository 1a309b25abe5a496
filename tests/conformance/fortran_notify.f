! SPDX-License-Identifier: BSD-3-Clause
!
! covers: FTN-3
! The end of a task is told by a message that holds its tid.
      program notif
      include 'fpvm3.h'
      integer tids(2), numt, parent, bufid, info, tid, n, tag, from
      call pvmfparent(parent)
      if (parent .ge. 0) then
        call pvmfrecv(parent, 1, bufid)
        call pvmfexit(info)
        stop
      endif
      call pvmfspawn('fortran_notify', PVMDEFAULT, '*', 2, tids, numt)
      call pvmfnotify(PVMTASKEXIT, 9, 2, tids, info)
      print *, 'notify', info
      call pvmfkill(tids(1), info)
      call pvmftrecv(-1, 9, 60, 0, bufid)
      call pvmfunpack(INTEGER4, tid, 1, 1, info)
      call pvmfbufinfo(bufid, n, tag, from, info)
      print *, 'first', tid .eq. tids(1), n, tag
      call pvmfsendsig(tids(2), 15, info)
      call pvmftrecv(-1, 9, 60, 0, bufid)
      call pvmfunpack(INTEGER4, tid, 1, 1, info)
      print *, 'second', tid .eq. tids(2)
      call pvmfpstat(tids(1), info)
      print *, 'pstat', info
      call pvmfnotify(PVMTASKEXIT, -9, 2, tids, info)
      print *, 'bad tag', info
      call pvmfexit(info)
      end
