# SPDX-License-Identifier: BSD-3-Clause
"""Writes the entry points for C and Fortran, which translate the arguments for the api_ functions.

In the generated code, NAME_ is the translation of the parameter NAME.
"""
import table
from table import Call, Parameter

# The lengths of arrays that are not parameters of their calls.
LENGTHS = {
    "peers": "comm_peer_count(comm_)",
    "receivers": "SENDBUF == MPI_IN_PLACE ? 0 : comm_peer_count(comm_)",
    "sources": "comm_source_count(comm_)",
    "destinations": "comm_destination_count(comm_)",
    "programs": "comm_spawns_at(comm_, ROOT) ? COUNT : 0",
}


class Entry:
    """The body of an entry point for C."""
    sendbuf = "sendbuf"

    def __init__(self, call: Call):
        self.call = call
        self.checks: list[str] = []  # these run in order until one sets |error|
        self.locals: list[str] = []
        self.arrays: list[str] = []  # are translated after the checks
        self.results: list[str] = []  # run only if the call was made
        self.cleanup: list[str] = []
        self.arguments = [] if call.missing else [self.translate(p) for p in call.parameters]
        if "formed" in call.properties:
            self.arguments.append(str(call.is_large).lower())
        if "persistent" in call.properties:
            del self.arguments[-2]  # no hint has an effect
            self.arrays.append("request_ = &collective_to_persist; (void)info_;")
            self.results.insert(0, "if (error) request_ = NULL;")

    def value(self, name: str) -> str:
        """The value of a parameter that is only an input."""
        return name

    def to_object(self, kind: str, handle: str) -> str:
        return f"HANDLE_OBJECT({handle}, {kind.upper()})"

    def to_handle(self, kind: str, pointer: str) -> str:
        return f"HANDLE_OF({pointer}, {kind.upper()})"

    def is_invalid(self, kind: str, handle: str) -> str:
        """The condition for a handle that is neither null nor an object."""
        return f"{handle} != MPI_{kind.upper()}_NULL"

    def require(self, failure: str, error: str, p: Parameter) -> None:
        self.checks.append(f'if ({failure}) error = entry_invalid(MPI_ERR_{error}, "{p.name}");')

    def translate(self, p: Parameter) -> str:
        """Adds what |p| needs to the body, and returns the argument for the api_ function."""
        if p.is_handle:
            return self.handles(p) if p.is_array else self.handle(p)
        if p.type == "Status" and not p.is_input:
            return f"entry_status({p.name})"
        if p.type == "Status":
            self.require(f"entry_status({p.name}) == MPI_STATUS_IGNORE", "ARG", p)
        is_pointer = p.is_output or p.is_function or p.type == "string"
        if is_pointer and not (p.is_optional or p.is_array or p.type in ("buffer", "Status")):
            self.require(f"!{p.name}", "ARG", p)
        return self.widen(p) if p.widened else p.name

    def widen(self, p: Parameter) -> str:
        if p.is_array:
            return f"counts_of_{'ints' if p.type == 'int' else 'wide'}({p.name})"
        inner = table.WIDENED_TYPES[p.widened][2]
        if not p.is_output:
            return self.value(p.name)
        if p.type == inner:
            return p.name
        self.locals.append(f"MPI_{inner} {p.name}_ = 0;")
        if p.is_input:
            self.arrays.append(f"{p.name}_ = *{p.name};")
        result = f"entry_narrow({p.name}_)" if p.type == "int" else p.name + "_"
        self.results.append(f"if (!error) *{p.name} = {result};")
        return f"&{p.name}_"

    def handle(self, p: Parameter) -> str:
        handle = f"*{p.name}" if p.is_output else self.value(p.name)
        error = table.KINDS[p.type].error
        self.locals.append(f"struct {p.type.lower()} *{p.name}_ = NULL;")
        if p.is_output:
            self.require(f"!{p.name}", error if p.type == "Request" else "ARG", p)
            self.results.append(f"{handle} = {self.to_handle(p.type, p.name + '_')};")
        if p.is_input:
            assignment = f"{p.name}_ = {self.to_object(p.type, handle)}"
            # The owner of the error handler is needed also if an earlier argument is invalid.
            if p.type in ("Comm", "File", "Win") and not p.is_output:
                self.locals.append(assignment + ";")
                assignment = p.name + "_"
            if not p.is_optional:
                self.require(f"!({assignment})", error, p)
            elif p.type == "Request":
                self.require(f"!({assignment}) && {self.is_invalid(p.type, handle)}", error, p)
            elif "=" in assignment:
                self.locals.append(assignment + ";")
        return f"&{p.name}_" if p.is_output else f"{p.name}_"

    def array(self, p: Parameter, element: str, condition: str = "") -> str:
        """Provides the array NAME_, and returns the head of a loop over it."""
        assert p.length
        length = LENGTHS.get(p.length) or self.value(p.length)
        length = length.replace("ROOT", self.value("root")).replace("COUNT", self.value("count"))
        name = p.name
        self.locals += [f"{element}{name}_few[ENTRY_FEW];", f"{element}*{name}_ = {name}_few;",
                        f"MPI_Count {name}_length = 0;"]
        self.arrays += [
            f"{name}_length = {condition}{length.replace('SENDBUF', self.sendbuf)};",
            f'{name}_ = entry_array({name}_few, sizeof({name}_few[0]), {name}_length, {name}, '
            f'"{name}", &error);']
        self.cleanup.append(f"if ({name}_ != {name}_few) free({name}_);")
        return f"for (MPI_Count i = 0; i < {name}_length; i++)"

    def handles(self, p: Parameter) -> str:
        loop = self.array(p, f"struct {p.type.lower()} *")
        handle, pointer = f"{p.name}[i]", f"{p.name}_[i]"
        step = f"{pointer} = {self.to_object(p.type, handle) if p.is_input else 'NULL'};"
        if p.type == "Request":
            step += (f" if (!{pointer} && {self.is_invalid(p.type, handle)})"
                     f' error = entry_invalid(MPI_ERR_REQUEST, "{p.name}");')
        self.arrays.append(f"{loop} {{ {step} }}")
        if p.is_output:
            guard = "" if p.is_input else f"if ({pointer}) "
            self.results.append(f"{loop} {guard}{handle} = {self.to_handle(p.type, pointer)};")
        return p.name + "_"

    def culprit(self) -> str:
        """The kind of object whose handler gets an error, and the object if the call has one."""
        for p in self.call.parameters:
            if p.type == "File":
                return f"OBJECT_FILE, {p.name}_"
            if p.type == "Win" and p.is_input:
                return f"OBJECT_WIN, {p.name}_"
        if self.call.name == "File_delete":
            return "OBJECT_FILE, NULL"
        for p in self.call.parameters:
            if p.type == "Comm" and p.is_input:
                return f"OBJECT_COMM, {p.name}_"
        return "OBJECT_COMM, NULL"

    def refusal(self) -> str:
        comms = [self.to_object(p.type, self.value(p.name)) for p in self.call.parameters
                 if p.type == "Comm" and not p.is_output]
        comm = comms[0] if comms else "NULL"
        return f'int error = entry_refuse("MPI_{self.call.name}", "{self.call.missing}", {comm});'

    def body(self) -> list[str]:
        """Statements that leave the result in |error|."""
        call = self.call
        if call.missing:
            return [self.refusal()]
        name = f'"MPI_{call.name}"'
        is_locked = "unlocked" not in call.properties
        # If entry_lock() shared its literal with entry_fail(), GCC would keep that in a register.
        locking = [f"static const char call_[] = {name};", "entry_lock(call_);"]
        return [
            *(locking if is_locked else []),
            f"int error = {'MPI_SUCCESS' if 'anytime' in call.properties else 'entry_check()'};",
            *self.locals,
            *(f"if (!error) {{ {step} }}" for step in self.checks + self.arrays),
            "if (!error) {",
            f"    error = {call.function}({', '.join(self.arguments)});",
            *("    " + result for result in self.results),
            "}",
            *self.cleanup,
            f"if (error) entry_fail(error, {name}, {self.culprit()});",
            *(["entry_unlock();"] if is_locked else [])]


class FortranEntry(Entry):
    """Fortran passes everything by reference, and the lengths of strings at the end."""
    sendbuf = "fortran_buffer(sendbuf)"
    trim = "TRIM_BOTH"

    def declaration(self, p: Parameter) -> str:
        if p.is_handle or p.type == "Status":
            return f"MPI_Fint *{p.name}"
        return p.declaration("*" + p.name if is_by_value(p) else p.name)

    def value(self, name: str) -> str:
        return "*" + name

    def to_object(self, kind: str, handle: str) -> str:
        return f"handle_by_number({handle}, OBJECT_{kind.upper()})"

    def to_handle(self, kind: str, pointer: str) -> str:
        return f"handle_number({pointer}, OBJECT_{kind.upper()})"

    def is_invalid(self, kind: str, handle: str) -> str:
        return f"{handle} != handle_number(NULL, OBJECT_{kind.upper()})"

    def translate(self, p: Parameter) -> str:
        if p.is_handle:
            return super().translate(p)
        if p.widened:
            return self.widen(p)
        if p.type == "string":
            return self.string(p)
        if p.type == "Status":
            return self.status(p)
        if p.type in ("strings", "arguments"):
            return self.strings(p)
        if p.type in ("buffer", "weight", "errcode"):
            return f"fortran_{p.type}({p.name})"
        if p.type == "index":
            self.index(p)
        elif p.type == "bool" and p.is_output and not p.is_array:
            self.results.append(f"if (!error) *{p.name} = *{p.name} != 0;")
        if is_by_value(p):
            return f"*{p.name} != 0" if p.type == "bool" else f"*{p.name}"
        return p.name

    def index(self, p: Parameter) -> None:
        self.locals.append(f"*{p.length or p.name} = MPI_UNDEFINED;")
        self.results.append(f"for (int i = 0; i < *{p.length}; i++) {p.name}[i]++;" if p.length
                            else f"if (*{p.name} != MPI_UNDEFINED) ++*{p.name};")

    def string(self, p: Parameter) -> str:
        name = p.name
        if p.is_input:
            self.locals.append(f"char *{name}_ = NULL;")
            self.checks.append(f"error = fortran_read_string({name}, {name}_length, &{name}_);")
            self.cleanup.append(f"free({name}_);")
        else:
            found = " && *flag" if self.call.parameters[-1].name == "flag" else ""
            if any(other.name == "buflen" for other in self.call.parameters):
                self.locals.append("const bool has_room = *buflen > 0;")
                found += " && has_room"
            self.locals.append(f'char {name}_[{p.length} + 1] = "";')
            self.results.append(
                f"if (!error{found}) fortran_write_string({name}, {name}_length, {name}_);")
        return name + "_"

    def strings(self, p: Parameter) -> str:
        """The commands or the arguments of a spawn."""
        name = p.name
        kind = p.type if p.length else "argv"
        rest = f", *{p.length}" if p.length else ""
        if kind != "strings":
            rest += f", {self.trim}"
        self.locals.append(f"char {'***' if p.type == 'arguments' else '**'}{name}_ = NULL;")
        self.arrays.append(f"if (comm_spawns_at(comm_, *root)) {name}_ = "
                           f"fortran_read_{kind}((const char *){name}, {name}_length{rest});")
        self.cleanup.append(f"fortran_free_{p.type}({name}_);")
        return name + "_"

    def status(self, p: Parameter) -> str:
        """Fortran's array may lack the alignment of MPI_Status, so the call works on a copy."""
        name = p.name
        ignored = f"fortran_ignores({name})"
        if p.is_array:
            self.array(p, "MPI_Status ", f"{ignored} ? 0 : ")
            count = f"{name}_length"
        else:
            self.locals.append(f"MPI_Status {name}_[1];")
            count = f"{ignored} ? 0 : 1"
        if p.is_input:
            self.require(ignored, "ARG", p)
        self.arrays.append(f"fortran_copy_statuses({name}_, {name}, {count});")
        if p.is_output:
            self.results.append(f"fortran_copy_statuses({name}, {name}_, {count});")
        return f"{ignored} ? MPI_STATUS_IGNORE : {name}_"


def is_by_value(p: Parameter) -> bool:
    return not any(sign in p.declaration("") for sign in "*[")


def function(head: str, statements: list[str]) -> str:
    return "\n".join([head, "{", *("    " + statement for statement in statements), "}"])


def extension_names(call: Call, own: str, *symbols: str) -> list[str]:
    """Exports a persistent collective call under the names that Open MPI 4 gives it."""
    if "persistent" not in call.properties or call.is_large:
        return []
    return [f'ALIAS({own}, "{prefix}{symbol}");' for symbol in symbols
            for prefix in ("", "p" if symbol.islower() else "P")]


def tool_body(call: Call) -> list[str]:
    """The calls of MPI_T have no handles of MPI, no lock and no error handler."""
    if call.tool_error:
        return [f"return tool_fail(MPI_T_ERR_{call.tool_error});"]
    return [f"return {call.function}({', '.join(p.name for p in call.parameters)});"]


def c_entry(call: Call, is_hidden: bool = False) -> str:
    parameters = ", ".join(p.declaration(p.name) for p in call.parameters) or "void"
    head = f"int PMPI_{call.name}({parameters})"
    body = tool_body(call) if "tool" in call.properties else Entry(call).body() + ["return error;"]
    alias = (f'ALIAS(PMPIX_{call.name}, "MPIX_{call.name}");' if is_hidden else
             f"PROFILED({call.name});")
    return "\n".join([function(head, body), alias,
                      *extension_names(call, "PMPI_" + call.name, f"MPIX_{call.name}"), ""])


def bare_entry(symbol: str, result: str) -> str:
    """For a function that does not look at its arguments."""
    name = symbol.lower()
    return (function(f"static int {name}(void)", [f"return {result};"]) +
            f'\nALIAS({name}, "{symbol}");\nALIAS({name}, "P{symbol}");\n')


def refused_in_fortran(symbol: str, feature: str, names: list[str]) -> str:
    """The place of |ierror| is unknown, so this ends the run even if the error handler returns."""
    own = "refuse_" + symbol.lower()
    return (function(f"static void {own}(void)",
                     [f'pvm_mpi_refuse_fatally("{symbol}", "{feature}");']) +
            "".join(f'\nALIAS({own}, "{name}");' for name in names) + "\n")


def sizeof_function(own: str, size: int) -> str:
    return function(f"static void {own}(void *x, MPI_Fint *size, MPI_Fint *ierror)",
                    [f"*size = {size};", "if (ierror) *ierror = MPI_SUCCESS;"])


def sizeof_entry(name: str, size: int) -> str:
    """Open MPI has a procedure for each type and rank. None of them needs to look at |x|."""
    ranks = ["scalar", *(f"r{rank}" for rank in range(1, 16))]
    return "\n".join([
        sizeof_function("sizeof_" + name, size),
        *(f'ALIAS(sizeof_{name}, "{prefix}_sizeof_{name}_{rank}_");'
          for prefix in ("mpi", "pmpi") for rank in ranks)])


def fortran_function(entry: FortranEntry, own: str) -> str:
    call = entry.call
    parameters = [*map(entry.declaration, call.parameters), "MPI_Fint *ierror",
                  *(f"int {p.name}_length" for p in call.parameters if p.has_hidden_length)]
    return function(f"static void {own}({', '.join(parameters)})",
                    entry.body() + ["if (ierror) *ierror = error;"])


def fortran_names(call: Call, own: str) -> str:
    return f"FORTRAN_NAMES({own}, {call.name.lower()}, {call.name.upper()}, {call.name});"


def fortran_entry(call: Call) -> str:
    name = call.name.lower()
    own = ("fortran_" if call.in_fortran else "f08_") + name
    lines = [fortran_function(FortranEntry(call), own)]
    if call.in_fortran:
        lines.append(fortran_names(call, own))
    if call.in_f08:
        lines.append(f"F08_NAMES({own}, {name});")
    lines += extension_names(call, own, f"mpix_{name}_", f"mpix_{name}_f08_")
    return "\n".join([*lines, ""])


def source(entries: list[str]) -> str:
    headers = ["abi/descriptor.h", "abi/fortran.h", "abi/fortran_strings.h", "calls/api.h",
               "calls/collective_lengths.h", "calls/tool.h", "runtime/collective.h"]
    return "\n".join(["/* Generated from interface/calls.txt. */",
                      *(f'#include "{header}"' for header in headers), "#include <stdlib.h>", "",
                      *entries, ""])


def is_common(call: Call) -> bool:
    return not (call.is_large or call.missing or call.properties & {"tool", "persistent"})


def c_entries() -> str:
    return source([c_entry(call) for call in table.calls() if call.in_c and is_common(call)])


def rare_entries(abi: table.Abi) -> str:
    """The rest of C, which is less optimised."""
    return source([
        *(c_entry(call, abi is table.OPEN_MPI and call.name in table.HIDDEN_FROM_OPEN_MPI)
          for call in table.calls() if call.in_c and not is_common(call)),
        *(bare_entry(symbol, f'entry_refuse("{symbol}", "{feature}", NULL)')
          for symbol, feature in table.listed_symbols(abi, "refused").items()),
        *(bare_entry(symbol, f"tool_fail(MPI_T_ERR_{error})")
          for symbol, error in table.listed_symbols(abi, "tool").items())])


def fortran_entries() -> str:
    refused = table.listed_symbols(table.OPEN_MPI, "refused")
    return source([*(fortran_entry(call) for call in table.calls()
                     if call.in_fortran or call.in_f08),
                   *(refused_in_fortran(symbol, feature, [
                       prefix + symbol.lower() + suffix
                       for prefix in ("", "p") for suffix in ("_", "_f08_")])
                     for symbol, feature in refused.items()),
                   *(sizeof_entry(name, size) for name, (_, size) in table.SIZEOF_TYPES.items())])
