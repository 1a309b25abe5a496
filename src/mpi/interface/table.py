# SPDX-License-Identifier: BSD-3-Clause
"""Reads calls.txt and the tables of constants, which describe their own formats."""
import dataclasses
import functools
import pathlib
import re
from collections.abc import Iterator

HERE = pathlib.Path(__file__).parent


@dataclasses.dataclass(frozen=True)
class Abi:
    """The binary interface of another MPI."""
    name: str  # is also a property of the calls that only it has
    constants: str  # the file that has its numbers
    in_place: int  # the address that MPI_IN_PLACE is
    status_ignore: int


OPEN_MPI = Abi("openmpi", "constants.txt", 1, 0)
MPICH = Abi("mpich", "mpich_constants.txt", -1, 1)
# mpi4py looks for each call of MPI 4 when it is loaded. It imitates this one if the library lacks
# it, so finding it would change a result that works with Open MPI. The library for that interface
# therefore has it with the prefix MPIX_, to which mpi.h leads.
HIDDEN_FROM_OPEN_MPI = ("Type_contiguous_c",)


@dataclasses.dataclass(frozen=True)
class Kind:
    """A kind of handle."""
    tag: str  # of the structure that a handle points to; C++ puts it into the names of functions
    size: int  # of a predefined object, which executables copy
    error: str  # the class of the error for a null handle


KINDS = {
    "Comm": Kind("ompi_communicator_t", 512, "COMM"),
    "Datatype": Kind("ompi_datatype_t", 512, "TYPE"),
    "Errhandler": Kind("ompi_errhandler_t", 1024, "ARG"),
    "File": Kind("ompi_file_t", 1536, "FILE"),
    "Group": Kind("ompi_group_t", 256, "GROUP"),
    "Info": Kind("ompi_info_t", 256, "INFO"),
    "Message": Kind("ompi_message_t", 256, "REQUEST"),
    "Op": Kind("ompi_op_t", 2048, "OP"),
    "Request": Kind("ompi_request_t", 256, "REQUEST"),
    "Win": Kind("ompi_win_t", 512, "WIN"),
}

# The types for MPI_SIZEOF: the names that Open MPI's symbols give them, their declarations in
# Fortran, and their sizes.
SIZEOF_TYPES = {
    "character": ("character", 1),
    "logical": ("logical", 4),
    **{f"int{8 * size}": (f"integer({size})", size) for size in (1, 2, 4, 8)},
    **{f"real{8 * size}": (f"real({size})", size) for size in (4, 8, 16)},
    **{f"complex{8 * size}": (f"complex({size})", 2 * size) for size in (4, 8, 16)},
}

# These types are declared in the same way for input and output.
FIXED_TYPES = {
    "arguments": "char ***{}",
    "pointer": "void *{}",  # is never Fortran's MPI_BOTTOM or MPI_IN_PLACE, unlike a buffer
    "procedure": "void (*{})(void)",
    "ranges": "int {}[][3]",
    "strings": "char *{}[]",
}
# These are ints in C. In Fortran a bool is LOGICAL, an index counts from 1, and an array of weights
# may be MPI_UNWEIGHTED or MPI_WEIGHTS_EMPTY, and one of errcodes MPI_ERRCODES_IGNORE.
INT_TYPES = {"int", "bool", "index", "weight", "errcode"}
# In Fortran each of these has a hidden length.
TEXT_TYPES = {"string", "strings", "arguments"}
# The meaning of these types in a call's plain form, in its large form, and in its api_ function.
WIDENED_TYPES = {"count": ("int", "Count", "Count"), "disp": ("int", "Aint", "Aint"),
                 "span": ("Aint", "Count", "Aint")}
POINTED_TYPES = {"buffer": "void", "string": "char", "Status": "MPI_Status"}
PARAMETER = re.compile(r"(?:(?P<type>\w+) |(?P<alone>[A-Z]\w*|buffer|ranges|string)$)?"
                       r"(?P<mode>[*&]?)(?P<name>\w*)(?:\[(?P<length>\w*)\])?(?P<optional>\??)")


@dataclasses.dataclass(frozen=True)
class Parameter:
    type: str
    name: str
    is_input: bool
    is_output: bool
    length: str | None  # None unless it is an array, and "" if the length is not given
    is_optional: bool
    widened: str  # its key in WIDENED_TYPES, or ""

    @property
    def is_handle(self) -> bool:
        return self.type in KINDS

    @property
    def is_function(self) -> bool:
        return self.type == "procedure" or "_function" in self.type

    @property
    def is_array(self) -> bool:
        return self.length is not None and self.type != "string"

    @property
    def has_hidden_length(self) -> bool:
        """Fortran passes the length of a string after all arguments."""
        return self.type in TEXT_TYPES

    def declaration(self, name: str) -> str:
        """In C, as mpi.h has it."""
        if self.type in FIXED_TYPES:
            return FIXED_TYPES[self.type].format(name)
        base = "int" if self.type in INT_TYPES else POINTED_TYPES.get(self.type, "MPI_" + self.type)
        const = "" if self.is_output or self.is_function else "const "
        if self.is_array and self.type != "weight":  # compilers warn of MPI_UNWEIGHTED as an array
            return f"{const}{base} {'*' + name if self.type == 'Status' else name + '[]'}"
        if self.is_array or self.is_output or self.is_function or self.type in POINTED_TYPES:
            return f"{const}{base} *{name}"
        return f"{base} {name}"

    def inner_type(self) -> str:
        """As an api_ function has it."""
        if self.widened and self.is_array:
            return "struct counts"
        if self.widened:
            return f"MPI_{WIDENED_TYPES[self.widened][2]}{' *' if self.is_output else ''}"
        if not self.is_handle:
            return self.declaration("").strip()
        return f"struct {self.type.lower()} {'**' if self.is_output or self.is_array else '*'}"


@dataclasses.dataclass(frozen=True)
class Call:
    name: str
    parameters: tuple[Parameter, ...]
    properties: frozenset[str]
    missing: str  # the feature for whose lack it is refused, or ""
    tool_error: str  # the error class with which this call of MPI_T always fails, or ""
    function: str  # which implements it

    @property
    def is_large(self) -> bool:
        return self.name.endswith("_c")

    @property
    def in_c(self) -> bool:
        return not self.properties & {"fortran", "f08"}

    @property
    def in_fortran(self) -> bool:
        return not self.properties & {"c", "f08"} and not self.is_large

    @property
    def in_f08(self) -> bool:
        return self.in_f08_of_mpich and not self.is_large

    @property
    def in_f08_of_mpich(self) -> bool:
        return not self.properties & {"c", "old"}


@dataclasses.dataclass(frozen=True)
class Handle:
    """A predefined handle."""
    kind: str
    name: str  # "" if mpi.h does not have it
    number: int  # -1 if Fortran does not have it
    symbol: str  # "-" in MPICH's interface
    address: str  # of the object, in C; "" for a null handle


def sections(file: str) -> Iterator[tuple[str, str]]:
    """Each entry of a table, with the heading above it."""
    heading = ""
    for line in re.sub(r"\n +", " ", (HERE / file).read_text()).splitlines():
        if line.startswith("["):
            heading = line.strip("[]")
        elif line and not line.startswith("#"):
            yield heading, line


def parse_parameter(text: str) -> Parameter:
    found = PARAMETER.fullmatch(text)
    if not found:
        raise ValueError(f"calls.txt: cannot parse the parameter '{text}'")
    type_ = found["type"] or found["alone"] or "int"
    widened = type_ if type_ in WIDENED_TYPES else ""
    return Parameter(WIDENED_TYPES[type_][0] if widened else type_, found["name"] or type_.lower(),
                     found["mode"] != "*", found["mode"] != "", found["length"],
                     found["optional"] != "", widened)


def large_form(call: Call) -> Call:
    parameters = tuple(dataclasses.replace(p, type=WIDENED_TYPES[p.widened][1]) if p.widened else p
                       for p in call.parameters)
    return dataclasses.replace(call, name=call.name + "_c", parameters=parameters)


@functools.cache
def calls() -> list[Call]:
    found: list[Call] = []
    for heading, line in sections("calls.txt"):
        words, _, detail = heading.partition(": ")
        properties = frozenset(words.split())
        name, _, rest = line.partition(" ")
        if "symbols" in properties:
            continue
        if rest.startswith("= "):
            model = next(call for call in reversed(found) if call.name == rest[2:])
            inherited = model.properties & {"formed"}
            call = dataclasses.replace(model, name=name, properties=properties | inherited)
            if "persistent" in properties:
                *others, request = model.parameters
                call = dataclasses.replace(
                    call, parameters=(*others, parse_parameter("Info ?"), request))
        else:
            prefix = "api_fortran_" if "fortran" in properties else "api_"
            parameters = tuple(parse_parameter(text) for text in rest.split(", ") if text)
            missing, tool_error = ("", detail) if "tool" in properties else (detail, "")
            call = Call(name, parameters, properties, missing, tool_error, prefix + name.lower())
        found.append(call)
        is_plain = "old" in properties or rest.endswith("_c")
        if any(p.widened for p in call.parameters) and not is_plain:
            found.append(large_form(call))
    return found


def listed_symbols(abi: Abi, word: str) -> dict[str, str]:
    """The entries under the headings that have this |word|, each with the text after the colon."""
    other = MPICH if abi is OPEN_MPI else OPEN_MPI
    found = {}
    for heading, line in sections("calls.txt"):
        words, _, detail = heading.partition(": ")
        if {"symbols", word} <= set(words.split()) and other.name not in words.split():
            found.update(dict.fromkeys(line.split(), detail))
    return found


def parse_number(text: str) -> int:
    """Hexadecimal numbers are the bits of an int."""
    return (int(text, 0) + 2**31) % 2**32 - 2**31


def integers(abi: Abi = OPEN_MPI) -> dict[str, int]:
    entries = (entry.split("=") for heading, line in sections(abi.constants) if heading == "int"
               for entry in line.split())
    return {name: parse_number(value) for name, value in entries}


def handles(abi: Abi = OPEN_MPI) -> list[Handle]:
    found = []
    for kind, line in sections(abi.constants):
        if kind not in KINDS:
            continue
        name, number, *rest = line.split()
        symbol, address = rest[0] if rest else "-", "".join(rest[1:])
        if name == "-":
            found.append(Handle(kind, "", -1 if number == "-" else int(number), symbol, address))
            continue
        if not address and not name.endswith("_NULL"):
            address = f"&{kind.lower()}_predefined[{kind.upper()}_{name}]"
        found.append(Handle(kind, name, parse_number(number), symbol, address))
    return found


def symbols(abi: Abi) -> list[Handle]:
    """The predefined handles without their second names."""
    first: dict[tuple[str, str | int], Handle] = {}
    for handle in handles(abi):
        first.setdefault((handle.kind, handle.number if abi is MPICH else handle.symbol), handle)
    return list(first.values())
