! SPDX-License-Identifier: BSD-3-Clause
!
! covers: FTN-3
! A task that leaves and enrols again is a new task without a parent.
program leave_and_return
  use pvm3
  implicit none
  integer :: first, second, parent, status, info
  call pvmfmytid(first)
  call pvmfexit(info)
  print *, info
  call pvmfmytid(second)
  call pvmfparent(parent)
  print *, first /= second, parent
  call pvmfpstat(first, status)
  print *, 'the old one', status
  call pvmfpstat(second, status)
  print *, 'the new one', status
  call pvmfexit(info)
  call pvmfexit(info)
  print *, info
end program
