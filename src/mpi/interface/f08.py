# SPDX-License-Identifier: BSD-3-Clause
"""Writes the module mpi_f08, and the objects and functions that gfortran expects of it.

Its calls are the entry points of `use mpi` under further names. A handle is a structure of one
integer, a status has the same bytes, and an absent ierror is a null pointer.
"""
from collections.abc import Iterator

import fortran
import table
from table import Call, Parameter

# Open MPI 4 and our own source define the types in the first module, and Open MPI 5 in the second.
TYPE_MODULES = "mpi_f08_types", "mpi_types"
OPERATORS = {"eq": "==", "ne": "!="}

IERROR = "integer ierror"
STATE = f"{fortran.ADDRESS} extra_state"
CALLBACK_OWNERS = {"Comm": ("comm", "Comm"), "Type": ("type", "Datatype"), "Win": ("win", "Win")}
# The declarations of each callback's arguments, in their order.
CALLBACK_TYPES = {
    "User_function": ["type(c_ptr), value :: invec", "type(c_ptr), value :: inoutvec",
                      "integer len", "type(MPI_Datatype) datatype"],
    **{f"{kind}_errhandler_function": [f"type(MPI_{kind}) {kind.lower()}", "integer error_code"]
       for kind in ("Comm", "File", "Win")},
    **{f"{name}_copy_attr_function": [
        f"type(MPI_{kind}) old{word}", f"integer {word}_keyval", STATE,
        f"{fortran.ADDRESS} attribute_val_in", f"{fortran.ADDRESS} attribute_val_out",
        "logical flag", IERROR] for name, (word, kind) in CALLBACK_OWNERS.items()},
    **{f"{name}_delete_attr_function": [
        f"type(MPI_{kind}) {kind.lower()}", f"integer {word}_keyval",
        f"{fortran.ADDRESS} attribute_val", STATE, IERROR]
       for name, (word, kind) in CALLBACK_OWNERS.items()},
    "Grequest_query_function": [STATE, "type(MPI_Status) status", IERROR],
    "Grequest_free_function": [STATE, IERROR],
    "Grequest_cancel_function": [STATE, "logical complete", IERROR],
    "Datarep_extent_function": ["type(MPI_Datatype) datatype", f"{fortran.ADDRESS} extent", STATE,
                                IERROR],
    "Datarep_conversion_function": [
        "type(c_ptr), value :: userbuf", "type(MPI_Datatype) datatype", "integer count",
        "type(c_ptr), value :: filebuf", f"{fortran.TYPES['Offset']} position", STATE, IERROR]}


def types() -> Iterator[str]:
    for kind in table.KINDS:
        yield from (f"type, bind(C) :: MPI_{kind}", "  integer(c_int) MPI_VAL", "end type")
    yield from ("type, bind(C) :: MPI_Status", "  integer(c_int) MPI_SOURCE, MPI_TAG, MPI_ERROR",
                "  integer(c_int), private :: hidden(3)", "end type")
    for name in OPERATORS:
        yield f"interface operator(.{name}.)"
        yield from (f"  module procedure ompi_{kind.lower()}_op_{name}" for kind in table.KINDS)
        yield "end interface"


def constants() -> Iterator[str]:
    yield from fortran.numbers()
    for handle in table.handles():
        if handle.name:
            yield (f"type(MPI_{handle.kind}), parameter :: MPI_{handle.name} = "
                   f"MPI_{handle.kind}({handle.number})")
    yield from fortran.special_arguments({"STATUS_IGNORE": "type(MPI_Status) {}",
                                          "STATUSES_IGNORE": "type(MPI_Status) {}(1)"})


def comparisons() -> Iterator[str]:
    for kind in table.KINDS:
        for name in OPERATORS:
            function = f"ompi_{kind.lower()}_op_{name}"
            yield from (f"elemental logical function {function}(a, b)",
                        f"  type(MPI_{kind}), intent(in) :: a, b",
                        f"  {function} = a%MPI_VAL .{name}. b%MPI_VAL", "end function")


def callbacks() -> Iterator[str]:
    yield "abstract interface"
    for name, statements in CALLBACK_TYPES.items():
        arguments = [statement.split()[-1] for statement in statements]
        yield from fortran.procedure("subroutine", "MPI_" + name, arguments, statements)
    yield "end interface"
    for name in CALLBACK_OWNERS:
        prefix = "MPI_" + name.upper()
        yield f"procedure(MPI_{name}_copy_attr_function) {prefix}_NULL_COPY_FN, {prefix}_DUP_FN"
        yield f"procedure(MPI_{name}_delete_attr_function) {prefix}_NULL_DELETE_FN"
    yield "procedure(MPI_Datarep_conversion_function) MPI_CONVERSION_FN_NULL"


def declaration(p: Parameter) -> list[str]:
    if p.type == "pointer":
        return [f"type(c_ptr) {p.name}"]
    if p.type == "F08_status":
        return [f"type(MPI_Status) {p.name}"]
    if p.is_handle or p.type == "Status":
        return [f"type(MPI_{p.type}) {p.name}{'(*)' if p.is_array else ''}"]
    return fortran.declaration(p)


def interface(name: str, call: Call) -> list[str]:
    statements = [line for p in call.parameters for line in declaration(p)]
    return [f"interface {name}",
            *fortran.procedure("subroutine", name + "_f08",
                               [*(p.name for p in call.parameters), "ierror"],
                               [*statements, "integer, optional :: ierror"]),
            "end interface"]


def interfaces(prefix: str) -> Iterator[str]:
    for call in table.calls():
        if call.in_f08:
            yield from interface(prefix + call.name, call)
    yield from fortran.other_interfaces(prefix, "integer, optional :: ierror")


def module() -> str:
    return "\n".join([
        "! The Message Passing Interface 3.1, as PVM implements it. See pvm-mpi(7).",
        "module mpi_f08_types", "use, intrinsic :: iso_c_binding, only: c_int", "implicit none",
        "private c_int", *types(), *constants(), "contains", *comparisons(), "end module",
        "module mpi_f08", "use, intrinsic :: iso_c_binding, only: c_ptr", "use mpi_f08_types",
        "implicit none", *callbacks(), *interfaces("MPI_"), *interfaces("PMPI_"), "end module", ""])


def type_hash(name: str) -> int:
    """The number by which gfortran knows a type."""
    value = 0
    for byte in name.encode():
        value = (value * 65599 + byte) % 2**32
    return value % 10**8


def type_objects(owner: str, kind: str) -> Iterator[str]:
    """The objects with which a polymorphic variable holds a value of the type."""
    prefix, name = f"__{owner}_MOD___", f"{owner}_Mpi_{kind.lower()}"
    type_, copy = ("MPI_Status", "copy_status") if kind == "Status" else ("MPI_Fint", "copy_handle")
    yield f"EXPORTED {type_} {prefix}def_init_{name};"
    yield f'ALIAS({copy}, "{prefix}copy_{name}");'
    yield (f"EXPORTED struct fortran_type {prefix}vtab_{name} = {{.hash = {type_hash(name)}, "
           f".bytes = sizeof({type_}), .initial = &{prefix}def_init_{name}, .copy = {copy}}};")


def common_functions() -> list[str]:
    lines = ["/* Generated from the table of constants. */", '#include "abi/fortran.h"']
    for name, type_ in ("handle", "MPI_Fint"), ("status", "MPI_Status"):
        lines.append(f"static void copy_{name}(const void *from, void *to) "
                     f"{{ memcpy(to, from, sizeof({type_})); }}")
    for name, operator in OPERATORS.items():
        lines.append(f"static int {name}(MPI_Fint *a, MPI_Fint *b) {{ return *a {operator} *b; }}")
    return lines


def objects_c() -> str:
    lines = common_functions()
    for name in OPERATORS:
        lines += [f'ALIAS({name}, "__{owner}_MOD_ompi_{kind.lower()}_op_{name}");'
                  for owner in TYPE_MODULES for kind in table.KINDS]
    numbers = {handle.name.lower(): handle.number for handle in table.handles() if handle.name}
    numbers |= {"complex4": 73, "session_null": 0}  # only in Open MPI 5
    for name, number in numbers.items():
        lines += [f"EXPORTED MPI_Fint {symbol} = {number};" for symbol in
                  ("ompi_f08_mpi_" + name.removesuffix("_t"), f"__mpi_f08_types_MOD_mpi_{name}")]
    for owner in TYPE_MODULES:
        for kind in *table.KINDS, "Status":
            lines += type_objects(owner, kind)
    return "\n".join([*lines, ""])
