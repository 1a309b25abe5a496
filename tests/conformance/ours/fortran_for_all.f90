! SPDX-License-Identifier: BSD-3-Clause
!
! covers: FTN-3
! needs: groups
! The calls that give every member a result.
program all
  use pvmcoll
  implicit none
  integer :: parent, tids(2), info(6), me, gathered(3), dealt(3), uneven(3), turned(6)
  integer(8) :: values(5000)
  character(5) :: word
  call pvmfparent(parent)
  call pvmfjoingroup('for all', me)
  if (parent < 0) call pvmfspawn('fortran_for_all', PVMDEFAULT, '*', 2, tids, info(1))
  call pvmfbarrier('for all', 3, info(1))
  values = 2_8**40 + me
  call pvmfallreduce(PvmSum, values, 5000, INTEGER8, 1, 'for all', info(1))
  call pvmfallgather(gathered, me + 1, 1, INTEGER4, 1, 'for all', info(2))
  call pvmfalltoall(dealt, gathered + 10 * me, 1, INTEGER4, 1, 'for all', info(3))
  call pvmfallgatherv(uneven, [0, 1, 2], gathered + 10 * me, me, INTEGER4, 1, 'for all', info(4))
  call pvmfalltoallv(turned, [1, 1, 1] * (2 - me), gathered + 10 * me, [2, 1, 0], INTEGER4, 1, &
                     'for all', info(5))
  call pvmffixorder('for all', info(6))
  if (parent < 0) print '(*(i0, :, 1x))', values(1), values(5000), gathered, dealt, uneven, turned, info
  call pvmfsplit('for all', 0, -me, 'back ', info(1))
  word = merge('right', 'wrong', me == 2)
  call pvmfbroadcast(word, 5, BYTE1, 1, 'back', 0, info(2))
  call pvmfgatherv(uneven, [2, 1, 0], gathered + 10 * me, me, INTEGER4, 1, 'back', 2, info(3))
  call pvmfscatterv(dealt, 2 - me, gathered + 10 * me, [0, 1, 2], INTEGER4, 1, 'back', 1, info(4))
  if (parent < 0) print '(a, *(1x, i0))', word, uneven, dealt(:2), info(:4)
  call pvmfexit(info(1))
end program
