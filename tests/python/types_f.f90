! SPDX-License-Identifier: BSD-3-Clause
! As types_c.c, for the types of Fortran.
program types
  implicit none
  include 'fpvm3.h'
  integer(1) :: i1(2)
  integer(2) :: i2(2)
  integer :: i4(2), parent, info
  real :: r4(2)
  real(8) :: r8(2)
  complex :: c8(2)
  complex(8) :: c16(2)
  character(7) :: text

  call pvmfparent(parent)
  call pvmfrecv(parent, 1, info)
  call pvmfinitsend(PVMDEFAULT, info)
  call pvmfunpack(BYTE1, i1, 2, 1, info)
  call pvmfpack(BYTE1, i1 + i1, 2, 1, info)
  call pvmfunpack(INTEGER2, i2, 2, 1, info)
  call pvmfpack(INTEGER2, i2 + i2, 2, 1, info)
  call pvmfunpack(INTEGER4, i4, 2, 1, info)
  call pvmfpack(INTEGER4, i4 + i4, 2, 1, info)
  call pvmfunpack(REAL4, r4, 2, 1, info)
  call pvmfpack(REAL4, r4 + r4, 2, 1, info)
  call pvmfunpack(REAL8, r8, 2, 1, info)
  call pvmfpack(REAL8, r8 + r8, 2, 1, info)
  call pvmfunpack(COMPLEX8, c8, 2, 1, info)
  call pvmfpack(COMPLEX8, c8 + c8, 2, 1, info)
  call pvmfunpack(COMPLEX16, c16, 2, 1, info)
  call pvmfpack(COMPLEX16, c16 + c16, 2, 1, info)
  call pvmfunpack(STRING, text, 7, 1, info)
  call pvmfpack(STRING, text, 7, 1, info)
  call pvmfsend(parent, 2, info)
  call pvmfexit(info)
end program
