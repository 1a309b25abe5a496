# SPDX-License-Identifier: BSD-3-Clause
"""Writes what Fortran programs import from MPICH, if gfortran has compiled them.

mpif.h and the module mpi have the usual entry points. So has the module mpi_f08, except that it
passes each buffer by a descriptor, which may describe a section of an array, and that the arguments
of a spawn keep their leading blanks.
"""
import re
from collections.abc import Iterator

import entries
import f08
import table
from table import Call, Parameter

SESSION_NULL = 0x38000000
# The handles of mpi_f08 and of the module mpi, which MPICH's comparisons name.
TYPES = [*table.KINDS, "Session"]
# The specific names of MPI_SIZEOF in the module mpi, of MPICH 4 and 5, with their sizes.
OLD_SIZEOF = {"ch": 1, "ch1": 1, "l": 4, "l4": 4, "i": 4, "i1": 1, "i2": 2, "i4": 4, "i8": 8,
              "r": 4, "d": 8, "r4": 4, "r8": 8, "cx": 8, "cx8": 8, "cx16": 16}


class DescriptorEntry(entries.FortranEntry):
    """See abi/descriptor.h for the uses of a buffer."""
    sendbuf = "descriptor_address(sendbuf)"
    trim = "TRIM_END"

    def __init__(self, call: Call):
        self.replaced: dict[str, str] = {}
        super().__init__(call)

    def declaration(self, p: Parameter) -> str:
        if p.type == "buffer":
            return f"const struct descriptor *{p.name}"
        return super().declaration(p)

    def translate(self, p: Parameter) -> str:
        if p.type == "buffer":
            return self.buffer(p)
        argument = super().translate(p)
        return self.replaced.get(p.name, argument)

    def buffer(self, p: Parameter) -> str:
        call, name = self.call, p.name
        names = [other.name for other in call.parameters]
        following = call.parameters[names.index(name) + 1:][:2]
        is_collective = ({"recvbuf", "inoutbuf"} & set(names) and
                         not re.match("I?[Ss]endrecv", call.name))
        has_items = [other.widened or other.type for other in following] == ["count", "Datatype"]
        if not is_collective and not has_items and name not in ("inbuf", "outbuf"):
            if name != "location" and not call.name.endswith("_end"):
                self.checks.append(f'error = descriptor_check_whole({name}, "{name}");')
            return f"descriptor_address({name})"
        self.locals.append(f"struct buffer_use {name}_ = {{}};")
        if has_items and not is_collective:
            count, type_ = (other.name for other in following)
            self.arrays.append(f"error = descriptor_retype({name}, *{count}, {type_}_, &{name}_);")
            self.replaced |= {count: f"{name}_.count", type_: f"{name}_.type"}
        else:
            is_output = str(p.is_output).lower()
            self.arrays.append(f"error = descriptor_stage({name}, {is_output}, &{name}_);")
        request = "error ? NULL : request_" if "request" in names else "NULL"
        self.cleanup.append(f"descriptor_end_use(&{name}_, {request});")
        return f"{name}_.items"


def f08_names(symbol: str, suffix: str) -> list[str]:
    """MPICH 4 and 5 name the forms for large counts differently."""
    prefix, name = symbol.lower().split("_", 1)
    stems = [name + suffix]
    if name.endswith("_c"):
        stems.append(f"{name.removesuffix('_c')}{suffix}large_")
    return [f"{start}_{stem}" for start in (prefix, f"p{prefix}r") for stem in stems]


def has_descriptor(call: Call) -> bool:
    return any(p.type == "buffer" for p in call.parameters)


def differs_in_f08(call: Call) -> bool:
    return has_descriptor(call) or call.name.startswith("Comm_spawn")


def f08_aliases(call: Call, own: str) -> Iterator[str]:
    for name in f08_names("MPI_" + call.name, "_f08ts_" if has_descriptor(call) else "_f08_"):
        yield f'ALIAS({own}, "{name}");'
    if call.name in ("Status_f082f", "Status_f2f08"):
        yield from (f'ALIAS({own}, "__mpi_f08_types_MOD_{prefix}_{call.name.lower()}");'
                    for prefix in ("mpi", "pmpi"))


def shared_entry(call: Call) -> Iterator[str]:
    own = "fortran_" + call.name.lower()
    yield entries.fortran_function(entries.FortranEntry(call), own)
    yield entries.fortran_names(call, own)
    if call.in_f08_of_mpich and not differs_in_f08(call):
        yield from f08_aliases(call, own)


def f08_entry(call: Call) -> Iterator[str]:
    own = "f08_" + call.name.lower()
    yield entries.fortran_function(DescriptorEntry(call), own)
    yield from f08_aliases(call, own)


def refusals() -> Iterator[str]:
    refused = table.listed_symbols(table.MPICH, "refused")
    for symbol, feature in (refused | {"MPI_Register_datarep_c": "this call in Fortran"}).items():
        yield entries.refused_in_fortran(symbol, feature, [
            f"{symbol.lower()}_", f"p{symbol.lower()}_", *f08_names(symbol, "_f08_"),
            *f08_names(symbol, "_f08ts_")])


def fortran_entries() -> str:
    return entries.source([text for call in table.calls() if call.in_fortran
                           for text in shared_entry(call)])


def f08_entries() -> str:
    """The entry points that only mpi_f08 has, and the refusals."""
    calls = [call for call in table.calls()
             if call.in_f08_of_mpich and (differs_in_f08(call) or not call.in_fortran)]
    return entries.source([*(text for call in calls for text in f08_entry(call)), *refusals()])


def sizeof_entries() -> Iterator[str]:
    symbols = {f"__mpi_sizeofs_MOD_mpi_sizeof_{name}{shape}": size
               for name, size in OLD_SIZEOF.items() for shape in ("", "v")}
    for name, (_, size) in table.SIZEOF_TYPES.items():
        symbols[f"__mpi_f08_types_MOD_mpi_sizeof_{name if name.isalpha() else 'x' + name}"] = size
    for size in sorted(set(symbols.values())):
        yield entries.sizeof_function(f"sizeof_{size}", size)
    yield from (f'ALIAS(sizeof_{size}, "{symbol}");' for symbol, size in symbols.items())


def objects_c() -> str:
    lines = f08.common_functions()
    for kind in TYPES:
        for function, word in ("eq", "eq"), ("ne", "neq"):
            symbols = [f"__mpi_constants_MOD_{kind.lower()}{word}",
                       *(f"__mpi_f08_types_MOD_mpi_{kind.lower()}_{form.format(word)}"
                         for form in ("{}", "f08_{}_f", "f_{}_f08"))]
            lines += [f'ALIAS({function}, "{symbol}");' for symbol in symbols]
    numbers = {handle.name: handle.number for handle in table.handles(table.MPICH)}
    for name, number in (numbers | {"SESSION_NULL": SESSION_NULL}).items():
        full_name = name.lower() if name.startswith("MPIX_") else "mpi_" + name.lower()
        lines.append(f"EXPORTED MPI_Fint __mpi_f08_compile_constants_MOD_{full_name} = {number};")
    for owner in "mpi_f08_types", "mpi_constants":
        for kind in *TYPES, "Status":
            lines += f08.type_objects(owner, kind)
    return "\n".join([*lines, *sizeof_entries(), ""])
