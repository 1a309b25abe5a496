! SPDX-License-Identifier: BSD-3-Clause
! Checks each kind of argument that the bindings translate, on any number of ranks.
#define EXPECT(condition) call expect(condition, __LINE__)
module checks
#ifdef WITH_MODULE
  use mpi
  implicit none
#else
  implicit none
  include 'mpif.h'
#endif
  integer :: ierr, rank, ranks, raised = 0, blamed
  integer(MPI_ADDRESS_KIND) :: deleted = 0
  integer(MPI_ADDRESS_KIND), parameter :: LARGE = 2_MPI_ADDRESS_KIND**40
contains
  subroutine expect(holds, line)
    logical :: holds
    integer :: line
    if (holds) return
    print *, 'wrong in line', line
    error stop 1
  end subroutine

  subroutine check_messages()
    integer :: requests(2), indices(2), index, count, got(1), type
    integer :: status(MPI_STATUS_SIZE), statuses(MPI_STATUS_SIZE, 2)
    integer(MPI_ADDRESS_KIND) :: address(1)
    integer, volatile :: far(1)
    logical :: flag
    requests(1) = MPI_REQUEST_NULL
    call MPI_Irecv(got, 1, MPI_INTEGER, MPI_ANY_SOURCE, 7, MPI_COMM_WORLD, requests(2), ierr)
    call MPI_Send([rank], 1, MPI_INTEGER, modulo(rank + 1, ranks), 7, MPI_COMM_WORLD, ierr)
    call MPI_Waitany(2, requests, index, status, ierr)
    call MPI_Get_count(status, MPI_INTEGER, count, ierr)
    EXPECT(index == 2 .and. requests(2) == MPI_REQUEST_NULL .and. count == 1)
    EXPECT(status(MPI_SOURCE) == modulo(rank - 1, ranks) .and. status(MPI_TAG) == 7)
    call MPI_Testany(2, requests, index, flag, MPI_STATUS_IGNORE, ierr)
    EXPECT(flag .and. index == MPI_UNDEFINED)

    call MPI_Get_address(far, address(1), ierr)
    call MPI_Type_create_struct(1, [1], address, [MPI_INTEGER], type, ierr)
    call MPI_Type_commit(type, ierr)
    call MPI_Irecv(MPI_BOTTOM, 1, type, 0, 8, MPI_COMM_SELF, requests(2), ierr)
    call MPI_Send([42], 1, MPI_INTEGER, 0, 8, MPI_COMM_SELF, ierr)
    call MPI_Waitsome(2, requests, count, indices, statuses, ierr)
    EXPECT(count == 1 .and. indices(1) == 2 .and. statuses(MPI_TAG, 1) == 8 .and. far(1) == 42)
    call MPI_Waitall(2, requests, MPI_STATUSES_IGNORE, ierr)
    call MPI_Type_free(type, ierr)
    EXPECT(type == MPI_DATATYPE_NULL .and. all(MPI_STATUSES_IGNORE == 0))
    EXPECT(MPI_Aint_diff(MPI_Aint_add(address(1), LARGE), address(1)) == LARGE)
  end subroutine

  subroutine add(in, inout, count, type)
    integer :: count, type, in(count), inout(count)
    EXPECT(type == MPI_INTEGER)
    inout = in + inout
  end subroutine

  subroutine check_collectives()
    integer :: op, values(1), grid, dims(2), coords(2), graph, ins, outs
    logical :: periods(2), weighted
    call MPI_Op_create(add, .false., op, ierr)
    values = rank + 1
    call MPI_Allreduce(MPI_IN_PLACE, values, 1, MPI_INTEGER, op, MPI_COMM_WORLD, ierr)
    call MPI_Reduce_local([5], values, 1, MPI_INTEGER, op, ierr)
    EXPECT(values(1) == ranks * (ranks + 1) / 2 + 5)
    call MPI_Op_free(op, ierr)
    call MPI_Cart_create(MPI_COMM_WORLD, 2, [ranks, 1], [.true., .false.], .false., grid, ierr)
    call MPI_Cart_get(grid, 2, dims, periods, coords, ierr)
    EXPECT(periods(1) .and. .not. periods(2) .and. coords(1) == rank)
    call MPI_Comm_free(grid, ierr)
    EXPECT(grid == MPI_COMM_NULL)
    call MPI_Dist_graph_create_adjacent(MPI_COMM_SELF, 1, [0], MPI_UNWEIGHTED, 1, [0], &
                                        MPI_UNWEIGHTED, MPI_INFO_NULL, .false., graph, ierr)
    call MPI_Dist_graph_neighbors_count(graph, ins, outs, weighted, ierr)
    EXPECT(ins == 1 .and. .not. weighted)
  end subroutine

  subroutine check_strings()
    character(len=MPI_MAX_OBJECT_NAME) :: name
    character(len=20) :: value
    integer :: info, length
    logical :: flag
    name = repeat('x', len(name))
    call MPI_Comm_set_name(MPI_COMM_SELF, 'my own   ', ierr)
    call MPI_Comm_get_name(MPI_COMM_SELF, name, length, ierr)
    EXPECT(name == 'my own' .and. length == 6)
    call MPI_Info_create(info, ierr)
    call MPI_Info_set(info, '  key ', ' a value ', ierr)
    value = 'unchanged'
    call MPI_Info_get(info, 'other', len(value), value, flag, ierr)
    EXPECT(.not. flag .and. value == 'unchanged')
    call MPI_Info_get(info, 'key', len(value), value, flag, ierr)
    EXPECT(flag .and. value == 'a value')
    call MPI_Info_free(info, ierr)
  end subroutine

  subroutine copy_plus(comm, key, state, in, out, flag, error)
    integer :: comm, key, error
    integer(MPI_ADDRESS_KIND) :: state, in, out
    logical :: flag
    out = in + state
    flag = .true.
    error = MPI_SUCCESS
  end subroutine

  subroutine note_deletion(comm, key, value, state, error)
    integer :: comm, key, error
    integer(MPI_ADDRESS_KIND) :: value, state
    deleted = value
    error = MPI_SUCCESS
  end subroutine

  subroutine note_error(comm, code)
    integer :: comm, code
    blamed = comm
    raised = code
  end subroutine

  subroutine check_callbacks()
    integer :: key, old_key, copy, number, handler
    integer(MPI_ADDRESS_KIND) :: value
    logical :: flag
    call MPI_Comm_create_keyval(copy_plus, note_deletion, key, LARGE, ierr)
    call MPI_Keyval_create(MPI_DUP_FN, MPI_NULL_DELETE_FN, old_key, 0, ierr)
    call MPI_Comm_set_attr(MPI_COMM_WORLD, key, LARGE, ierr)
    call MPI_Attr_put(MPI_COMM_WORLD, old_key, -3, ierr)
    call MPI_Comm_dup(MPI_COMM_WORLD, copy, ierr)
    call MPI_Comm_get_attr(copy, old_key, value, flag, ierr)
    EXPECT(flag .and. value == -3)
    call MPI_Attr_get(MPI_COMM_WORLD, MPI_TAG_UB, number, flag, ierr)
    EXPECT(flag .and. number >= 32767)
    call MPI_Comm_create_errhandler(note_error, handler, ierr)
    call MPI_Comm_set_errhandler(copy, handler, ierr)
    call MPI_Send([1], 1, MPI_INTEGER, ranks, 0, copy, ierr)
    EXPECT(ierr == MPI_ERR_RANK .and. raised == ierr .and. blamed == copy)
    call MPI_Comm_free(copy, ierr)
    EXPECT(deleted == 2 * LARGE)
  end subroutine

  subroutine query(state, status, error)
    integer(MPI_ADDRESS_KIND) :: state
    integer :: status(MPI_STATUS_SIZE), error
    call MPI_Status_set_elements(status, MPI_INTEGER, int(state), error)
    call MPI_Status_set_cancelled(status, .false., error)
  end subroutine

  subroutine release(state, error)
    integer(MPI_ADDRESS_KIND) :: state
    integer :: error
    deleted = state
    error = MPI_SUCCESS
  end subroutine

  subroutine cancel(state, is_complete, error)
    integer(MPI_ADDRESS_KIND) :: state
    logical :: is_complete
    integer :: error
    EXPECT(.not. is_complete)
    error = MPI_SUCCESS
  end subroutine

  subroutine check_generalized()
    integer :: request, status(MPI_STATUS_SIZE), count
    integer(MPI_ADDRESS_KIND), save :: state = 9
    call MPI_Grequest_start(query, release, cancel, state, request, ierr)
    call MPI_Cancel(request, ierr)
    call MPI_Grequest_complete(request, ierr)
    call MPI_Wait(request, status, ierr)
    call MPI_Get_count(status, MPI_INTEGER, count, ierr)
    EXPECT(count == 9 .and. deleted == 9)
  end subroutine

  subroutine check_windows()
    integer :: win, key
    integer, volatile :: cells(2)
    integer(MPI_ADDRESS_KIND) :: base, address, second = 1
    logical :: flag
    cells = -1
    call MPI_Win_create(cells, 8 * second, 4, MPI_INFO_NULL, MPI_COMM_WORLD, win, ierr)
    call MPI_Win_fence(0, win, ierr)
    call MPI_Put(rank, 1, MPI_INTEGER, modulo(rank + 1, ranks), second, 1, MPI_INTEGER, win, ierr)
    call MPI_Win_fence(0, win, ierr)
    call MPI_Win_get_attr(win, MPI_WIN_BASE, base, flag, ierr)
    call MPI_Get_address(cells, address, ierr)
    EXPECT(flag .and. base == address .and. all(cells == [-1, modulo(rank - 1, ranks)]))
    call MPI_Win_create_keyval(MPI_WIN_DUP_FN, note_deletion, key, LARGE, ierr)
    call MPI_Win_set_attr(win, key, 3 * LARGE, ierr)
    call MPI_Win_free(win, ierr)
    EXPECT(win == MPI_WIN_NULL .and. deleted == 3 * LARGE)
  end subroutine
end module

program bindings
  use checks
  implicit none
  integer :: size
  call MPI_Init(ierr)
  call MPI_Comm_rank(MPI_COMM_WORLD, rank, ierr)
  call MPI_Comm_size(MPI_COMM_WORLD, ranks, ierr)
  call check_messages()
  call check_collectives()
  call check_strings()
  call check_callbacks()
  call check_generalized()
  call check_windows()
#ifdef WITH_MODULE
  call MPI_Sizeof([(1.0, 2.0)], size, ierr)
  EXPECT(size == 8)
#endif
  EXPECT(MPI_Wtime() >= 0 .and. MPI_Wtick() > 0)
  call MPI_Finalize(ierr)
  if (rank == 0) print '(a)', 'right'
end program
