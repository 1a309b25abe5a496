# SPDX-License-Identifier: BSD-3-Clause
"""Writes mpi.h, the declarations of the api_ functions, and the predefined objects."""
from collections.abc import Iterable

import table


def prototypes(call: table.Call) -> str:
    parameters = ", ".join(p.declaration(p.name) for p in call.parameters) or "void"
    return "\n".join(f"int {prefix}_{call.name}({parameters});" for prefix in ("MPI", "PMPI"))


def conversions(kind: str) -> str:
    name = "Type" if kind == "Datatype" else kind
    return "\n".join(f"MPI_Fint {prefix}_{name}_c2f(MPI_{kind} handle);\n"
                     f"MPI_{kind} {prefix}_{name}_f2c(MPI_Fint handle);"
                     for prefix in ("MPI", "PMPI"))


def status_members(abi: table.Abi, prefix: str, hidden: list[str]) -> list[str]:
    public = [f"{prefix} MPI_{name};" for name in ("SOURCE", "TAG", "ERROR")]
    members = [f"{prefix} pvm_hidden[2];", *public] if abi is table.MPICH else public + hidden
    return ["    " + member for member in members]


def handle_type(abi: table.Abi, name: str) -> str:
    is_number = abi is table.MPICH and name != "File"
    return f"typedef {'int ' if is_number else f'struct {table.KINDS[name].tag} *'}MPI_{name};"


def handle_value(handle: table.Handle) -> str:
    if handle.symbol == "-":
        return f"((MPI_{handle.kind}){handle.number})"
    return f"PVM_MPI_CAST(MPI_{handle.kind}, &{handle.symbol})"


def redirections(abi: table.Abi) -> list[str]:
    return [f"#define {prefix}_{name} {prefix}X_{name}" for name in table.HIDDEN_FROM_OPEN_MPI
            for prefix in ("MPI", "PMPI") if abi is table.OPEN_MPI]


def mpi_h(abi: table.Abi) -> str:
    is_mpich = abi is table.MPICH
    parts: dict[str, Iterable[str]] = {
        "INTERFACE": ["#define PVM_MPI 1"] + (["#define PVM_MPICH 1"] if is_mpich else []),
        "STATUS": status_members(abi, "int", ["int pvm_unused;", "size_t pvm_hidden;"]),
        "F08_STATUS": status_members(abi, "MPI_Fint", ["MPI_Fint pvm_hidden[3];"]),
        "IN_PLACE": [str(abi.in_place)],
        "STATUS_IGNORE": [str(abi.status_ignore)],
        "INTEGERS": (f"#define MPI_{name} {value if value >= 0 else f'({value})'}"
                     for name, value in table.integers(abi).items()),
        "HANDLE_TYPES": (handle_type(abi, name) for name in table.KINDS),
        "SYMBOLS": (f"extern struct pvm_mpi_{handle.kind.lower()} {handle.symbol};"
                    for handle in table.symbols(abi) if handle.name and handle.symbol != "-"),
        "HANDLES": (f"#define MPI_{handle.name} {handle_value(handle)}"
                    for handle in table.handles(abi) if handle.name),
        "CALLS": [*redirections(abi), *(prototypes(call) for call in table.calls() if call.in_c)],
        "CONVERSIONS": (conversions(kind) for kind in table.KINDS),
    }
    text = (table.HERE / "mpi.h.in").read_text()
    for name, lines in parts.items():
        text = text.replace(f"@{name}@", "\n".join(lines))
    return text


def inner_parameters(call: table.Call) -> str:
    form = ["bool"] if "formed" in call.properties else []
    return ", ".join([*(p.inner_type() for p in call.parameters), *form]) or "void"


def api_h() -> str:
    functions = {call.function: inner_parameters(call)
                 for call in table.calls()
                 if not (call.missing or call.tool_error or "persistent" in call.properties)}
    return "\n".join([
        "/* The functions that implement the calls. Generated from interface/calls.txt. */",
        "#ifndef CALLS_API_H", "#define CALLS_API_H", '#include "datatype/counts.h"',
        '#include "mpi.h"',
        *(f"struct {kind.lower()};" for kind in table.KINDS),
        *(f"int {name}({parameters});" for name, parameters in functions.items()),
        "#endif", ""])


def predefined_c(abi: table.Abi) -> str:
    handles = table.symbols(abi)
    lines = [f"/* The predefined handles. Generated from interface/{abi.constants}. */",
             '#include "abi/predefined.h"']
    if abi is table.OPEN_MPI:
        lines += [f"struct pvm_mpi_{name.lower()} {{ void *object; char rest[{kind.size - 8}]; }};"
                  for name, kind in table.KINDS.items()]
        lines += [f"EXPORTED struct pvm_mpi_{handle.kind.lower()} {handle.symbol} = "
                  f"{{.object = {handle.address or 'NULL'}}};" for handle in handles]
    lines += ["const struct predefined predefined_handles[] = {",
              *(f"    {{{handle.address}, {'NULL' if abi is table.MPICH else '&' + handle.symbol},"
                f" {handle.number}}}," for handle in handles if handle.address),
              "    {}};", "const MPI_Fint predefined_nulls[OBJECT_KINDS] = {",
              *(f"    [OBJECT_{handle.kind.upper()}] = {handle.number},"
                for handle in handles if handle.name.endswith("_NULL")), "};", ""]
    return "\n".join(lines)
