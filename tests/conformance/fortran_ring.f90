! SPDX-License-Identifier: BSD-3-Clause
!
! covers: FTN-3
! A number goes round a ring of tasks, each of which adds one.
program ring
  use pvm3
  implicit none
  integer, parameter :: members = 4, rounds = 25
  integer :: parent, tids(members), started, me, next, bufid, info, token, i
  call pvmfmytid(me)
  call pvmfparent(parent)
  if (parent >= 0) then
    call pvmfrecv(parent, 1, bufid)
    call pvmfunpack(INTEGER4, next, 1, 1, info)
    do i = 1, rounds
      call pvmfrecv(-1, 2, bufid)
      call pvmfunpack(INTEGER4, token, 1, 1, info)
      call pvmfpsend(next, 3, token + 1, 1, INTEGER4, info)
      call pvmfinitsend(PVMRAW, bufid)
      call pvmfpack(INTEGER4, token + 1, 1, 1, info)
      call pvmfsend(next, 2, info)
    end do
    call pvmfexit(info)
    stop
  end if
  call pvmfspawn('fortran_ring', PVMTASKDEFAULT, '*', members, tids, started)
  do i = 1, members
    next = merge(me, tids(mod(i, members) + 1), i == members)
    call pvmfinitsend(PVMDEFAULT, bufid)
    call pvmfpack(INTEGER4, next, 1, 1, info)
    call pvmfsend(tids(i), 1, info)
  end do
  token = 0
  do i = 1, rounds
    call pvmfinitsend(PVMRAW, bufid)
    call pvmfpack(INTEGER4, token, 1, 1, info)
    call pvmfsend(tids(1), 2, info)
    call pvmftrecv(tids(members), 2, 60, 0, bufid)
    call pvmfunpack(INTEGER4, token, 1, 1, info)
  end do
  print *, 'token', token
  call pvmfexit(info)
end program
