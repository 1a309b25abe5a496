! SPDX-License-Identifier: BSD-3-Clause
! Passes sections of arrays to MPICH's module mpi_f08, on two ranks. The compiler's own assignment to
! the same section gives each expected result.
#define EXPECT(condition) call expect(condition, __LINE__)
program sections
  use mpi_f08
  implicit none
  integer, asynchronous :: a(6, 5, 4), b(6, 5, 4)
  integer :: wanted(6, 5, 4), theirs(6, 5, 4), rank, other, i
  call MPI_Init()
  call MPI_Comm_rank(MPI_COMM_WORLD, rank)
  other = 1 - rank
  a = reshape([(1000 * rank + i, i = 1, size(a))], shape(a))
  theirs = a + 1000 * (other - rank)
  call check_messages()
  call check_datatypes()
  call check_collectives()
  call check_windows()
  call check_errors()
  if (rank == 0) print '(a)', 'right'
  call MPI_Finalize()
contains
  subroutine expect(holds, line)
    logical :: holds
    integer :: line
    if (holds) return
    print *, 'wrong in line', line
    error stop 1
  end subroutine

  subroutine clear()
    b = 0
    wanted = 0
  end subroutine

  ! Every count of items, so that a message ends in each dimension and inside a run.
  subroutine check_messages()
    type(MPI_Request) :: requests(2)
    type(MPI_Status) :: statuses(2)
    integer :: sent(24), count, got
    do count = 0, 24
      call clear()
      call MPI_Irecv(b(2:3, 5:1:-2, :), 24, MPI_INTEGER, other, 0, MPI_COMM_WORLD, requests(1))
      call MPI_Isend(a(::2, 2:5, 1:4:3), int(count, MPI_COUNT_KIND), MPI_INTEGER, other, 0, &
                     MPI_COMM_WORLD, requests(2))
      call MPI_Waitall(2, requests, statuses)
      call MPI_Get_count(statuses(1), MPI_INTEGER, got)
      sent = pack(theirs(::2, 2:5, 1:4:3), .true.)
      sent(count + 1:) = 0
      wanted(2:3, 5:1:-2, :) = reshape(sent, [2, 3, 4])
      EXPECT(got == count .and. all(b == wanted))
    end do
    call MPI_Recv_init(b(1, :, 2), 5, MPI_INTEGER, other, 0, MPI_COMM_WORLD, requests(1))
    do count = 1, 2
      call clear()
      call MPI_Start(requests(1))
      call MPI_Send(a(count, :, 1), 5, MPI_INTEGER, other, 0, MPI_COMM_WORLD)
      call MPI_Wait(requests(1), MPI_STATUS_IGNORE)
      wanted(1, :, 2) = theirs(count, :, 1)
      EXPECT(all(b == wanted))
    end do
    call MPI_Request_free(requests(1))
  end subroutine

  ! A datatype with gaps applies to the section as if that were contiguous. An item of MPI_INTEGER8
  ! covers two of its elements.
  subroutine check_datatypes()
    type(MPI_Datatype) :: gaps
    call clear()
    call MPI_Type_vector(3, 1, 2, MPI_INTEGER, gaps)
    call MPI_Type_commit(gaps)
    call MPI_Sendrecv(a(1, :, 1), 1, gaps, other, 0, b(2, :, 3), 3, MPI_INTEGER, other, 0, &
                      MPI_COMM_WORLD, MPI_STATUS_IGNORE)
    call MPI_Sendrecv(a(:, 1, 1), 2, MPI_INTEGER8, other, 0, b(6, 1, :), 2, MPI_INTEGER8, other, 0, &
                      MPI_COMM_WORLD, MPI_STATUS_IGNORE)
    wanted(2, 1:3, 3) = theirs(1, ::2, 1)
    wanted(6, 1, :) = theirs(1:4, 1, 1)
    EXPECT(all(b == wanted))
    call MPI_Type_free(gaps)
  end subroutine

  subroutine check_collectives()
    type(MPI_Request) :: request
    integer :: turn
    call clear()
    call MPI_Iallreduce(a(1, :, 1), b(::2, 1, 1), 2, MPI_INTEGER, MPI_SUM, MPI_COMM_WORLD, request)
    b(5, 1, 1) = 9 ! is in the section, but not among the items
    call MPI_Wait(request, MPI_STATUS_IGNORE)
    wanted(::2, 1, 1) = [a(1, 1:2, 1) + theirs(1, 1:2, 1), 9]
    b(3, 2, 2 * rank + 1:2 * rank + 2) = rank + 1
    call MPI_Allgather(MPI_IN_PLACE, 0, MPI_INTEGER, b(3, 2, :), 2, MPI_INTEGER, MPI_COMM_WORLD)
    wanted(3, 2, :) = [1, 1, 2, 2]
    EXPECT(all(b == wanted))
    call MPI_Allreduce_init(MPI_IN_PLACE, b(4, :, 4), 5, MPI_INTEGER, MPI_SUM, MPI_COMM_WORLD, &
                            MPI_INFO_NULL, request)
    do turn = 1, 2
      b(4, :, 4) = turn + rank
      call MPI_Start(request)
      call MPI_Wait(request, MPI_STATUS_IGNORE)
      wanted(4, :, 4) = 2 * turn + 1
      EXPECT(all(b == wanted))
    end do
    call MPI_Request_free(request)
  end subroutine

  subroutine check_windows()
    type(MPI_Win) :: win
    call clear()
    call MPI_Win_create(a, int(4 * size(a), MPI_ADDRESS_KIND), 4, MPI_INFO_NULL, MPI_COMM_WORLD, win)
    call MPI_Win_fence(0, win)
    call MPI_Get(b(2, 2, :), 4, MPI_INTEGER, other, 1_MPI_ADDRESS_KIND, 4, MPI_INTEGER, win)
    call MPI_Win_fence(0, win)
    wanted(2, 2, :) = theirs(2:5, 1, 1)
    EXPECT(all(b == wanted))
    call MPI_Win_free(win)
  end subroutine

  subroutine check_errors()
    integer :: error
    call MPI_Comm_set_errhandler(MPI_COMM_WORLD, MPI_ERRORS_RETURN)
    call MPI_Send(a(1, :, 1), 6, MPI_INTEGER, other, 0, MPI_COMM_WORLD, error)
    EXPECT(error == MPI_ERR_COUNT)
    call MPI_Buffer_attach(b(1, :, :), 80, error)
    EXPECT(error == MPI_ERR_BUFFER)
  end subroutine
end program
