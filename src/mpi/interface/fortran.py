# SPDX-License-Identifier: BSD-3-Clause
"""Writes mpif.h and the module mpi."""
from collections.abc import Iterator

import table
from table import Call, Parameter

OWN_INTEGERS = {"STATUS_SIZE": 6, "SOURCE": 1, "TAG": 2, "ERROR": 3, "ADDRESS_KIND": 8,
                "OFFSET_KIND": 8, "COUNT_KIND": 8, "INTEGER_KIND": 4}
# Each is alone in a common block, by whose address the library knows it.
SPECIAL_ARGUMENTS = {
    "BOTTOM": "integer {}",
    "IN_PLACE": "integer {}",
    "STATUS_IGNORE": "integer {}(MPI_STATUS_SIZE)",
    "STATUSES_IGNORE": "integer {}(MPI_STATUS_SIZE,1)",
    "UNWEIGHTED": "integer {}(1)",
    "WEIGHTS_EMPTY": "integer {}(1)",
    "ERRCODES_IGNORE": "integer {}(1)",
    "ARGV_NULL": "character {}(1)",
    "ARGVS_NULL": "character {}(1,1)",
}
CALLBACKS = [f"{kind}{name}_FN" for kind in ("", "COMM_", "TYPE_", "WIN_")
             for name in ("NULL_COPY", "NULL_DELETE", "DUP")] + ["CONVERSION_FN_NULL"]
ADDRESS = "integer(kind=MPI_ADDRESS_KIND)"
FUNCTIONS = {"WTIME": ("double precision", ()), "WTICK": ("double precision", ()),
             "AINT_ADD": (ADDRESS, ("base", "disp")), "AINT_DIFF": (ADDRESS, ("addr1", "addr2"))}
TYPES = {"bool": "logical", "string": "character(len=*)", "Aint": ADDRESS,
         "Offset": "integer(kind=MPI_OFFSET_KIND)", "Count": "integer(kind=MPI_COUNT_KIND)"}


def numbers() -> Iterator[str]:
    integers = {name: value - 1 if name.startswith("MAX_") else value  # no NUL ends a string
                for name, value in table.integers().items() if not name.startswith("T_")}
    integers |= OWN_INTEGERS
    for name, value in integers.items():
        type_ = "integer(kind=8)" if name == "DISPLACEMENT_CURRENT" else "integer"
        yield from (f"{type_} MPI_{name}", f"parameter (MPI_{name}={value})")
    for name in ("SUBARRAYS_SUPPORTED", "ASYNC_PROTECTS_NONBLOCKING"):
        yield from (f"logical MPI_{name}", f"parameter (MPI_{name}=.false.)")


def special_arguments(overrides: dict[str, str]) -> Iterator[str]:
    for name, declaration in (SPECIAL_ARGUMENTS | overrides).items():
        yield declaration.format("MPI_" + name)
        yield f"common /mpi_fortran_{name.lower()}/ MPI_{name}"


def constants() -> Iterator[str]:
    """Statements that are valid in fixed and in free form, and in Fortran 77 as far as possible."""
    yield from numbers()
    for handle in table.handles():
        if handle.name:
            yield f"integer MPI_{handle.name}"
            yield f"parameter (MPI_{handle.name}={handle.number})"
    yield from special_arguments({})
    yield from (f"external MPI_{name}" for name in CALLBACKS)


def mpif_h() -> str:
    statements = list(constants())
    for name, (type_, _) in FUNCTIONS.items():
        statements += [f"{type_} MPI_{name}, PMPI_{name}", f"external MPI_{name}, PMPI_{name}"]
    return ("! The Message Passing Interface 3.1, as PVM implements it. See pvm-mpi(7).\n" +
            "".join(f"      {statement}\n" for statement in statements))


def unchecked(name: str) -> list[str]:
    """Declares an argument that may have any type and rank."""
    return [f"!GCC$ ATTRIBUTES NO_ARG_CHECK :: {name}", f"type(*), dimension(*) :: {name}"]


def declaration(p: Parameter) -> list[str]:
    if p.type in ("buffer", "pointer", "F08_status"):
        return unchecked(p.name)
    if p.type in ("strings", "arguments"):
        return [f"character(len=*) {p.name}({'*' if p.type == 'strings' else f'{p.length},*'})"]
    if p.is_function:
        return [f"external {p.name}"]
    shape = "(*)" if p.is_array else ""
    if p.type == "Status":
        shape = "(MPI_STATUS_SIZE,*)" if p.is_array else "(MPI_STATUS_SIZE)"
    elif p.type == "ranges":
        shape = "(3,*)"
    return [f"{TYPES.get(p.type, 'integer')} {p.name}{shape}"]


def procedure(kind: str, name: str, arguments: list[str], statements: list[str]) -> list[str]:
    listed = ", &\n      ".join(arguments)
    return [f"  {kind} {name}({listed})", "    import",
            *("    " + statement for statement in statements), f"  end {kind}"]


def subroutine(prefix: str, call: Call) -> list[str]:
    statements = [line for p in call.parameters for line in declaration(p)]
    return procedure("subroutine", prefix + call.name,
                     [*(p.name for p in call.parameters), "ierror"],
                     [*statements, "integer ierror"])


def interfaces(prefix: str) -> Iterator[str]:
    yield "interface"
    for call in table.calls():
        if call.in_fortran:
            yield from subroutine(prefix, call)
    yield "end interface"
    yield from other_interfaces(prefix, "integer ierror")


def other_interfaces(prefix: str, ierror: str) -> Iterator[str]:
    """For the calls that are not in the table. |ierror| declares that argument."""
    yield "interface"
    for name, (type_, arguments) in FUNCTIONS.items():
        yield from procedure("function", prefix + name, list(arguments),
                             [f"{type_} {', '.join((prefix + name, *arguments))}"])
    yield from procedure("subroutine", prefix + "Pcontrol", ["level"], ["integer level"])
    yield from procedure("subroutine", prefix + "F_sync_reg", ["buf"], unchecked("buf"))
    yield from ("end interface", f"interface {prefix}Sizeof")
    for name, (type_, _) in table.SIZEOF_TYPES.items():
        yield from procedure("subroutine", f"{prefix}sizeof_{name}_scalar", ["x", "size", "ierror"],
                             [f"{type_} x(..)", "integer size", ierror])
    yield "end interface"


def module() -> str:
    return "\n".join([
        "! The Message Passing Interface 3.1, as PVM implements it. See pvm-mpi(7).",
        "module mpi", "implicit none", *constants(), *interfaces("MPI_"), *interfaces("PMPI_"),
        "end module mpi", ""])
