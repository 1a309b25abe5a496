! SPDX-License-Identifier: BSD-3-Clause
!
! covers: FTN-3
! Blocks of a matrix go to workers and come back doubled, whatever order they finish in.
program matrix_blocks
  use pvm3
  implicit none
  integer, parameter :: size = 240, workers = 3, band = size / workers
  integer :: parent, tids(workers), started, bufid, info, i, first
  real(8) :: whole(size, size), part(size, band)
  call pvmfparent(parent)
  if (parent >= 0) then
    call pvmfrecv(parent, 1, bufid)
    call pvmfunpack(INTEGER4, first, 1, 1, info)
    call pvmfunpack(REAL8, part, size * band, 1, info)
    part = 2 * part
    call pvmfinitsend(PVMDEFAULT, bufid)
    call pvmfpack(INTEGER4, first, 1, 1, info)
    call pvmfpack(REAL8, part, size * band, 1, info)
    call pvmfsend(parent, 2, info)
    call pvmfexit(info)
    stop
  end if
  call pvmfspawn('fortran_matrix_blocks', PVMTASKDEFAULT, '*', workers, tids, started)
  forall (i = 1:size) whole(:, i) = i
  do i = 1, started
    first = 1 + (i - 1) * band
    call pvmfinitsend(PVMDEFAULT, bufid)
    call pvmfpack(INTEGER4, first, 1, 1, info)
    call pvmfpack(REAL8, whole(:, first:first + band - 1), size * band, 1, info)
    call pvmfsend(tids(i), 1, info)
  end do
  whole = 0
  do i = 1, started
    call pvmftrecv(-1, 2, 60, 0, bufid)
    call pvmfunpack(INTEGER4, first, 1, 1, info)
    call pvmfunpack(REAL8, whole(1, first), size * band, 1, info)
  end do
  print *, started, sum(whole), all(whole(7, :) == [(2 * i, i = 1, size)])
  call pvmfexit(info)
end program
