! SPDX-License-Identifier: BSD-3-Clause
! Times some calls of mpi_calls.c through mpi_f08, with the same arguments and output.
!
!     mpi_steps MS [CALL:BYTES]...
program mpi_steps
    use, intrinsic :: iso_c_binding, only: c_ptr
    use mpi_f08
    implicit none
    integer, parameter :: batches = 9, warm_steps = 40
    integer(MPI_ADDRESS_KIND), parameter :: start = 0
    character(64) :: word, name
    double precision :: ms
    double precision, allocatable :: items(:), results(:)
    integer :: rank, length, argument
    type(MPI_Win) :: window

    call MPI_Init()
    call MPI_Comm_rank(MPI_COMM_WORLD, rank)
    call get_command_argument(1, word)
    read (word, *) ms
    do argument = 2, command_argument_count()
        call get_command_argument(argument, word)
        call measure()
    end do
    call MPI_Finalize()

contains

    subroutine run_steps(steps)
        integer, intent(in) :: steps
        integer :: step
        select case (name)
        case ('ping')
            do step = 1, steps
                if (rank == mod(step, 2)) then
                    call MPI_Send(items, length, MPI_DOUBLE_PRECISION, 1 - rank, 0, MPI_COMM_WORLD)
                else
                    call MPI_Recv(items, length, MPI_DOUBLE_PRECISION, 1 - rank, 0, &
                                  MPI_COMM_WORLD, MPI_STATUS_IGNORE)
                end if
            end do
        case ('allreduce')
            do step = 1, steps
                call MPI_Allreduce(items, results, length, MPI_DOUBLE_PRECISION, MPI_SUM, &
                                   MPI_COMM_WORLD)
            end do
        case ('put')
            do step = 1, steps
                call MPI_Put(items, length, MPI_DOUBLE_PRECISION, 1 - rank, start, length, &
                             MPI_DOUBLE_PRECISION, window)
                call MPI_Win_flush(1 - rank, window)
            end do
        case default
            error stop 'mpi_steps: there is no such call'
        end select
    end subroutine

    ! Returns the seconds of the slowest rank.
    double precision function time_batch(steps) result(slowest)
        integer, intent(in) :: steps
        double precision :: seconds
        call MPI_Barrier(MPI_COMM_WORLD)
        seconds = MPI_Wtime()
        call run_steps(steps)
        seconds = MPI_Wtime() - seconds
        call MPI_Allreduce(seconds, slowest, 1, MPI_DOUBLE_PRECISION, MPI_MAX, MPI_COMM_WORLD)
    end function

    double precision function step_us()
        double precision :: seconds(batches)
        integer :: steps, batch
        call run_steps(warm_steps)
        steps = 2
        do while (time_batch(steps) * 1d3 < ms / batches / 2)
            steps = 2 * steps
        end do
        do batch = 1, batches
            seconds(batch) = time_batch(steps)
        end do
        do batch = 1, (batches - 1) / 2 ! leaves the median as the least
            seconds(minloc(seconds, 1)) = huge(seconds)
        end do
        step_us = minval(seconds) * 1d6 / steps
    end function

    subroutine measure()
        type(c_ptr) :: memory
        integer(MPI_ADDRESS_KIND) :: bytes
        double precision :: us
        name = word(:index(word, ':') - 1)
        read (word(index(word, ':') + 1:), *) bytes
        length = int(bytes / 8)
        allocate (items(length), results(length), source=0d0)
        if (name == 'put') then
            call MPI_Win_allocate(bytes, 8, MPI_INFO_NULL, MPI_COMM_WORLD, memory, window)
            call MPI_Win_lock_all(0, window)
        end if
        us = step_us()
        if (name == 'put') then
            call MPI_Win_unlock_all(window)
            call MPI_Win_free(window)
        end if
        if (rank == 0) print '(a, 1x, f0.4)', trim(word), us
        deallocate (items, results)
    end subroutine
end program
