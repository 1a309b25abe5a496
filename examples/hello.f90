! SPDX-License-Identifier: BSD-3-Clause
!
! Starts a copy of itself somewhere in the virtual machine and prints what that one says.
!
!   gfortran hello.f90 -o hello $(pkg-config --cflags --libs fpvm3)
!   pvm -np 1 ./hello
program hello
  use pvm3
  implicit none
  integer :: parent, other, started, bufid, info
  character(12) :: text
  character(256) :: myself
  call pvmfparent(parent)
  if (parent >= 0) then
    call pvmfinitsend(PVMDATADEFAULT, bufid)
    call pvmfpack('hello, world')
    call pvmfsend(parent, 1, info)
  else
    call get_command_argument(0, myself)
    call pvmfspawn(myself, PVMTASKDEFAULT, '*', 1, other, started)
    if (started /= 1) stop 1
    call pvmfrecv(other, 1, bufid)
    if (bufid < 0) stop 1
    call pvmfunpack(text)
    print '(a)', text
  end if
  call pvmfexit(info)
end program
