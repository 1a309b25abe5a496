! SPDX-License-Identifier: BSD-3-Clause
!
! covers: FTN-3
! stderr: ignored
! A message handler gets the buffer by value and may read and answer.
module answering
  use pvm3
  implicit none
  integer :: seen = 0
contains
  integer function twice(bufid) bind(c)
    integer, value :: bufid
    integer :: number, info, active, bytes, tag, tid
    call pvmfgetrbuf(active)
    call pvmfbufinfo(bufid, bytes, tag, tid, info)
    call pvmfunpack(INTEGER4, number, 1, 1, info)
    print *, 'handled', number, tag, active == bufid
    seen = seen + 1
    call pvmfinitsend(PVMDEFAULT, active)
    call pvmfpack(INTEGER4, 2 * number, 1, 1, info)
    call pvmfsend(tid, 8, info)
    twice = 0
  end function
end module

program handlers
  use answering
  implicit none
  integer :: me, mhid, bufid, info, answer
  call pvmfmytid(me)
  call pvmfaddmhf(-1, 7, -1, 0, twice, mhid)
  print *, 'handler', mhid
  call pvmfaddmhf(me, 7, -1, 0, twice, info)
  print *, 'overlapping', info
  call pvmfinitsend(PVMDEFAULT, bufid)
  call pvmfpack(INTEGER4, 21, 1, 1, info)
  call pvmfsend(me, 7, info)
  call pvmftrecv(me, 8, 60, 0, bufid)
  call pvmfunpack(INTEGER4, answer, 1, 1, info)
  print *, 'answer', answer, seen
  call pvmfdelmhf(mhid, info)
  print *, 'removed', info
  call pvmfdelmhf(mhid, info)
  print *, 'again', info
  call pvmfexit(info)
end program
