! SPDX-License-Identifier: BSD-3-Clause
!
! Spawns a worker on each host that is named, which multiplies the number in its file `number` by 3,
! and prints the sum. For test_separate_hosts.py.
program separate_hosts
  use pvm3
  implicit none
  integer :: parent, worker, started, bufid, info, i, factor, number, total
  character(200) :: own, host
  call pvmfparent(parent)
  if (parent >= 0) then
    call pvmfrecv(parent, 1, bufid)
    call pvmfunpack(factor)
    open (10, file='number', action='read')
    read (10, *) number
    call pvmfinitsend(PVMDATADEFAULT, bufid)
    call pvmfpack(factor * number)
    call pvmfsend(parent, 1, info)
  else
    call get_command_argument(0, own)
    do i = 1, command_argument_count()
      call get_command_argument(i, host)
      call pvmfspawn(own, PVMTASKHOST, host, 1, worker, started)
      if (started /= 1) error stop 'a worker does not start'
      call pvmfinitsend(PVMDATADEFAULT, bufid)
      call pvmfpack(3)
      call pvmfsend(worker, 1, info)
    end do
    total = 0
    do i = 1, command_argument_count()
      call pvmfrecv(-1, 1, bufid)
      call pvmfunpack(number)
      total = total + number
    end do
    print '(i0)', total
  end if
  call pvmfexit(info)
end program
