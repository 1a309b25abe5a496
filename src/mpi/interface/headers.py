# SPDX-License-Identifier: BSD-3-Clause
"""Writes mpi.h, the declarations of the api_ functions, and the predefined objects."""
import table


def prototypes(call: table.Call) -> str:
    parameters = ", ".join(p.declaration(p.name) for p in call.parameters) or "void"
    return "\n".join(f"int {prefix}_{call.name}({parameters});" for prefix in ("MPI", "PMPI"))


def conversions(kind: str) -> str:
    name = "Type" if kind == "Datatype" else kind
    return "\n".join(f"MPI_Fint {prefix}_{name}_c2f(MPI_{kind} handle);\n"
                     f"MPI_{kind} {prefix}_{name}_f2c(MPI_Fint handle);"
                     for prefix in ("MPI", "PMPI"))


def mpi_h() -> str:
    parts = {
        "INTEGERS": (f"#define MPI_{name} {value if value >= 0 else f'({value})'}"
                     for name, value in table.integers().items()),
        "HANDLE_TYPES": (f"typedef struct {kind.tag} *MPI_{name};"
                         for name, kind in table.KINDS.items()),
        "SYMBOLS": (f"extern struct pvm_mpi_{handle.kind.lower()} {handle.symbol};"
                    for handle in table.symbols() if handle.name),
        "HANDLES": (f"#define MPI_{handle.name} PVM_MPI_CAST(MPI_{handle.kind}, &{handle.symbol})"
                    for handle in table.handles() if handle.name),
        "CALLS": (prototypes(call) for call in table.calls() if call.in_c),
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
                 if not call.missing and "persistent" not in call.properties}
    return "\n".join([
        "/* The functions that implement the calls. Generated from interface/calls.txt. */",
        "#ifndef CALLS_API_H", "#define CALLS_API_H", '#include "datatype/counts.h"',
        '#include "mpi.h"',
        *(f"struct {kind.lower()};" for kind in table.KINDS),
        *(f"int {name}({parameters});" for name, parameters in functions.items()),
        "#endif", ""])


def predefined_c() -> str:
    symbols = table.symbols()
    lines = ["/* The predefined handles. Generated from interface/constants.txt. */",
             '#include "abi/predefined.h"']
    lines += [f"struct pvm_mpi_{name.lower()} {{ void *object; char rest[{kind.size - 8}]; }};"
              for name, kind in table.KINDS.items()]
    lines += [f"EXPORTED struct pvm_mpi_{handle.kind.lower()} {handle.symbol} = "
              f"{{.object = {handle.address or 'NULL'}}};" for handle in symbols]
    lines += ["const struct predefined predefined_handles[] = {",
              *(f"    {{&{handle.symbol}, {handle.number}}},"
                for handle in symbols if handle.address),
              "    {NULL, 0}};", ""]
    return "\n".join(lines)
