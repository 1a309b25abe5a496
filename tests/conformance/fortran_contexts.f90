! SPDX-License-Identifier: BSD-3-Clause
!
! covers: FTN-3
! A message of one context is not seen in another.
program contexts
  use pvm3
  implicit none
  integer :: me, mine, old, bufid, info
  call pvmfmytid(me)
  call pvmfnewcontext(mine)
  call pvmfgetcontext(old)
  print *, mine > 0, old
  call pvmfsetcontext(mine, old)
  print *, old
  call pvmfinitsend(PVMDEFAULT, bufid)
  call pvmfsend(me, 4, info)
  call pvmfsetcontext(PVMOK, old)
  print *, old == mine
  call pvmftrecv(-1, 4, 0, 100000, bufid)
  print *, 'in the base context', bufid
  call pvmfsetcontext(mine, old)
  call pvmftrecv(-1, 4, 60, 0, bufid)
  print *, 'in its own', bufid > 0
  call pvmfexit(info)
end program
