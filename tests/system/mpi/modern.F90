! SPDX-License-Identifier: BSD-3-Clause
! Checks each kind of argument of the module mpi_f08, on any number of ranks.
#define EXPECT(condition) call expect(condition, __LINE__)
module checks
  use, intrinsic :: iso_c_binding
  use mpi_f08
  implicit none
  integer :: rank, ranks, raised = 0
  type(MPI_Comm) :: blamed = MPI_COMM_NULL
contains
  subroutine expect(holds, line)
    logical :: holds
    integer :: line
    if (holds) return
    print *, 'wrong in line', line
    error stop 1
  end subroutine

  subroutine check_messages()
    type(MPI_Request) :: requests(2)
    type(MPI_Status) :: status, statuses(2)
    integer, asynchronous :: got
    integer, target :: room(100)
    integer :: index, count, ierror, section(5), old(MPI_STATUS_SIZE)
    type(c_ptr) :: address
    requests = MPI_REQUEST_NULL
    call MPI_Buffer_attach(room, 400)
    call MPI_Irecv(got, 1, MPI_INTEGER, MPI_ANY_SOURCE, 7, MPI_COMM_WORLD, requests(2))
    call MPI_Bsend(rank, 1, MPI_INTEGER, dest=modulo(rank + 1, ranks), tag=7, comm=MPI_COMM_WORLD)
    ierror = -1
    call MPI_Waitany(2, requests, index, status, ierror)
    call MPI_Get_count(status, MPI_INTEGER, count)
    EXPECT(ierror == MPI_SUCCESS .and. index == 2 .and. requests(2) == MPI_REQUEST_NULL)
    EXPECT(count == 1 .and. status%MPI_SOURCE == got .and. status%MPI_TAG == 7)
    call MPI_Buffer_detach(address, count)
    EXPECT(c_associated(address, c_loc(room)) .and. count == 400)
#ifdef WITH_CONVERSIONS
    call MPI_Status_f082f(status, old)
    call MPI_Status_f2f08(old, statuses(1))
    EXPECT(old(MPI_TAG) == 7 .and. statuses(1)%MPI_TAG == 7)
#endif
    call MPI_Irecv(got, 1, MPI_INTEGER, 0, 8, MPI_COMM_SELF, requests(2))
    call MPI_Isend(ranks, 1, MPI_INTEGER, 0, 8, MPI_COMM_SELF, requests(1))
    call MPI_Waitall(2, requests, statuses)
    call MPI_Waitall(2, requests, MPI_STATUSES_IGNORE)
    EXPECT(statuses(2)%MPI_TAG == 8 .and. got == ranks)
    section = 0
    call MPI_Sendrecv([1, 2, 3], 3, MPI_INTEGER, 0, 9, section(1:5:2), 3, MPI_INTEGER, 0, 9, &
                      MPI_COMM_SELF, MPI_STATUS_IGNORE)
    EXPECT(all(section == [1, 0, 2, 0, 3]) .and. MPI_STATUS_IGNORE%MPI_TAG == 0)
  end subroutine

  subroutine add(invec, inoutvec, len, datatype)
    type(c_ptr), value :: invec, inoutvec
    integer :: len
    type(MPI_Datatype) :: datatype
    integer, pointer :: in(:), inout(:)
    EXPECT(datatype == MPI_INTEGER .and. datatype /= MPI_REAL)
    call c_f_pointer(invec, in, [len])
    call c_f_pointer(inoutvec, inout, [len])
    inout = in + inout
  end subroutine

  subroutine note_error(comm, error_code)
    type(MPI_Comm) :: comm
    integer :: error_code
    blamed = comm
    raised = error_code
  end subroutine

  subroutine check_callbacks()
    procedure(MPI_User_function), pointer :: function
    type(MPI_Op) :: op
    type(MPI_Comm) :: copy
    type(MPI_Errhandler) :: handler
    integer :: number, key
    integer(MPI_ADDRESS_KIND) :: value = 2_MPI_ADDRESS_KIND**40, found
    character(MPI_MAX_OBJECT_NAME) :: name
    logical :: flag
    function => add
    call MPI_Op_create(function, .true., op)
    number = 2
    call MPI_Allreduce(MPI_IN_PLACE, number, 1, MPI_INTEGER, op, MPI_COMM_WORLD)
    call MPI_Reduce_local(5, number, 1, MPI_INTEGER, op)
    EXPECT(number == 2 * ranks + 5)
    call MPI_Comm_create_keyval(MPI_COMM_DUP_FN, MPI_COMM_NULL_DELETE_FN, key, value)
    call MPI_Comm_set_attr(MPI_COMM_WORLD, key, value)
    call MPI_Comm_dup(MPI_COMM_WORLD, copy)
    call MPI_Comm_get_attr(copy, key, found, flag)
    EXPECT(flag .and. MPI_Aint_diff(found, value) == 0)
    call MPI_Comm_set_name(copy, 'my own  ')
    call MPI_Comm_get_name(copy, name, number)
    EXPECT(name == 'my own' .and. number == 6)
    call MPI_Comm_create_errhandler(note_error, handler)
    call MPI_Comm_set_errhandler(copy, handler)
    call MPI_Send(1, 1, MPI_INTEGER, ranks, 0, copy)
    EXPECT(raised == MPI_ERR_RANK .and. blamed == copy)
    call MPI_Comm_free(copy)
    EXPECT(copy == MPI_COMM_NULL)
  end subroutine

  subroutine check_types()
    class(*), allocatable :: anything
    type(c_ptr) :: address
    real(8), pointer :: cells(:)
    integer :: size
    allocate (anything, source=MPI_COMM_SELF)
    size = storage_size(anything) / 8
    EXPECT(size == 4 .and. transfer(anything, 0) == MPI_COMM_SELF%MPI_VAL)
    call MPI_Alloc_mem(16_MPI_ADDRESS_KIND, MPI_INFO_NULL, address)
    call c_f_pointer(address, cells, [2])
    call MPI_Sizeof(cells, size)
    call MPI_Free_mem(cells)
    EXPECT(size == 8 .and. MPI_Wtime() >= 0)
  end subroutine

  subroutine check_windows()
    type(MPI_Win) :: win
    type(c_ptr) :: address
    integer, pointer, asynchronous :: cell
    integer(MPI_ADDRESS_KIND) :: size
    logical :: flag
    call MPI_Win_allocate(4_MPI_ADDRESS_KIND, 4, MPI_INFO_NULL, MPI_COMM_WORLD, address, win)
    call c_f_pointer(address, cell)
    cell = 0
    call MPI_Win_fence(0, win)
    call MPI_Accumulate(2, 1, MPI_INTEGER, 0, 0_MPI_ADDRESS_KIND, 1, MPI_INTEGER, MPI_SUM, win)
    call MPI_Win_fence(0, win)
    call MPI_Win_get_attr(win, MPI_WIN_SIZE, size, flag)
    EXPECT(flag .and. size == 4 .and. (rank > 0 .or. cell == 2 * ranks))
    call MPI_Win_free(win)
    EXPECT(win == MPI_WIN_NULL)
  end subroutine
end module

program modern
  use checks
  implicit none
  call MPI_Init()
  call MPI_Comm_rank(MPI_COMM_WORLD, rank)
  call MPI_Comm_size(MPI_COMM_WORLD, ranks)
  call check_messages()
  call check_callbacks()
  call check_types()
  call check_windows()
  call MPI_Finalize()
  if (rank == 0) print '(a)', 'right'
end program
