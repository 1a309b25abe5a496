# SPDX-License-Identifier: BSD-3-Clause
"""Notices that an own module has been changed without an import, as %autoreload does it.

A worker only ever imports a whole text. So if the module's memory shows that the edited file has
been taken in, that text is its Source from then on. The Source has a warning for each function or
imported name in which the memory still differs from a new import.

A slot is a global of the module or a member of one of its classes, named as "Model.predict".
"""
import marshal
import os
import sys
import weakref
from collections.abc import Callable, Collection, Iterator, Mapping
from contextlib import suppress
from functools import cached_property
from importlib.util import MAGIC_NUMBER, resolve_name
from itertools import chain
from operator import attrgetter
from types import CodeType, FunctionType
from typing import TYPE_CHECKING, Any

from .._api._pickling import ATOMS, CACHED, Names, Namespace, contents_of

if TYPE_CHECKING:
    from ._sources import Source, Version

WRAPPERS_MAX = 4  # around one function
_WRAPPED: dict[type, Names] = {
    staticmethod: ("__func__",), classmethod: ("__func__",), cached_property: ("func",),
    property: ("fget", "fset", "fdel"), CACHED: ("__wrapped__",)}
_target: Callable[[Any], Any] = weakref.ref.__call__


# ---- in memory ----

def _slots(members: Mapping[str, Any], module: object,
           owner: str = "") -> Iterator[tuple[str, Any]]:
    mangling = "_" + owner[:-1].rpartition(".")[2].lstrip("_")
    for name, value in list(members.items()):
        is_private = owner and str(name).startswith(mangling + "__")
        yield (slot := f"{owner}{name[len(mangling):] if is_private else name}"), value
        if (issubclass(type(value), type) and value.__qualname__ == slot and
                vars(value).get("__module__") == module):
            yield from _slots(vars(value), module, slot + ".")


def _functions_in(value: Any, depth: int = WRAPPERS_MAX) -> list[FunctionType]:
    """The function that a slot holds, and those that decorators have wrapped in it."""
    found, inner = [], [getattr(value, name, None) for name in _WRAPPED.get(type(value), ())]
    if type(value) is FunctionType:
        found.append(value)
        inner += contents_of(value)
    for wrapped in inner if depth else ():
        found += _functions_in(wrapped, depth - 1)
    return found


def _own_functions(names: Namespace) -> list[tuple[str, FunctionType]]:
    """Of a module, each with its slot."""
    return [(slot, function) for slot, value in _slots(names, names.get("__name__"))
            for function in _functions_in(value) if function.__globals__ is names]


# ---- in a text ----

def _codes_in(code: CodeType) -> Iterator[CodeType]:
    for inner in code.co_consts:
        if isinstance(inner, CodeType):
            yield inner
            yield from _codes_in(inner)


def _steps(code: CodeType) -> list[object]:
    """Equal for one function's text, whether it was compiled alone or in its module. Python calls
    the functions of a module that the same text imports by other instructions."""
    import dis
    steps: list[object] = []
    for step in dis.get_instructions(code):
        if isinstance(step.argval, CodeType):
            steps += _steps(step.argval)
        elif step.opcode in dis.hasname:
            steps.append(step.argval)
        elif step.opcode in dis.hasjrel:
            steps.append(step.opname)
        elif step.opname not in ("PUSH_NULL", "EXTENDED_ARG", "NOP"):
            steps += step.opname, type(step.argval), step.argval
    return steps


class Text:
    """The functions and constants in the compiled text of a module."""

    def __init__(self, code: CodeType | None) -> None:
        import dis
        self.codes: dict[str, list[CodeType]] = {}  # by their qualified names
        for inner in _codes_in(code) if code else ():
            self.codes.setdefault(inner.co_qualname, []).append(inner)
        steps = list(dis.get_instructions(code)) if code else []
        self.constants = {store.argval: load.argval for load, store in zip(steps, steps[1:])
                          if store.opname == "STORE_NAME" and type(load.argval) is not tuple and
                          load.opname in ("LOAD_CONST", "LOAD_SMALL_INT", "LOAD_COMMON_CONSTANT")}

    def differs(self, slot: str, function: FunctionType) -> bool:
        """True if the text defines the function with other code. A wrapper has its own name."""
        code, known = function.__code__, self.codes.get(slot, [])
        if "<" in code.co_qualname or code.co_qualname == function.__qualname__:
            known = known + self.codes.get(code.co_qualname, [])
        return bool(known) and code not in known and _steps(code) not in map(_steps, known)

    def misfits(self, names: Namespace, path: str = "") -> tuple[int, int]:
        """How many functions, perhaps only those from `path`, and how many constants are not from
        this text."""
        return (sum(self.differs(slot, function) for slot, function in _own_functions(names)
                    if path in ("", function.__code__.co_filename)),
                sum(type(names.get(name)) is not type(value) or names.get(name) != value
                    for name, value in self.constants.items()))


# ---- between the two ----

def notebook_shell() -> Any:
    """IPython's shell, or None. Unlike IPython.get_ipython(), this imports nothing."""
    kind = getattr(sys.modules.get("IPython.core.interactiveshell"), "InteractiveShell", None)
    return kind.instance() if kind and kind.initialized() else None


def _is_autoreloaded(name: str, path: str) -> bool:
    """True if IPython's %autoreload has noted the file as it is now."""
    with suppress(AttributeError, KeyError, OSError):
        magics = notebook_shell().magics_manager.registry["AutoreloadMagics"]
        return bool(magics._reloader.modules_mtimes[name] == os.stat(path).st_mtime)
    return False


def _essence(value: Any) -> object:
    """Equal for two objects that the same text has made. None if that cannot be told."""
    from .._api._digest import digest
    members = vars(value).values() if issubclass(type(value), type) else [value]
    if codes := [function.__code__ for member in members for function in _functions_in(member)]:
        return set(map(digest, codes))
    with suppress(Exception):
        return digest(value) if type(value) in {*ATOMS, tuple, list, dict, set} else None
    return None


class Watch:
    """One import of a module. on_loss() is called when the code of one of its functions ends."""

    def __init__(self, version: "Version", names: Namespace,
                 on_loss: Callable[[Any], None]) -> None:
        self._version, self._names, self._on_loss = version, names, on_loss
        self._source: "Source | None" = None  # once it may differ from the version's
        self._imported = weakref.WeakSet(function.__code__ for _, function in _own_functions(names)
                                         if function.__code__.co_filename == version.path)
        self._functions: list[weakref.ref[FunctionType]] = []
        self._codes: list[weakref.ref[CodeType]] = []  # theirs at the last look
        self._views: list[Collection[object]] = []  # of the values in the module and its classes
        self.ids: list[int] = []  # of all these values and codes
        self._changed_imports: set[str] = set()  # own modules that have changed since this import
        self.is_due = False  # for a look, although it has not changed itself

    def note_change_of(self, module: str) -> None:
        if os.fsencode(module.rpartition(".")[2]) in ((self._source or self._version).text or b""):
            self._changed_imports.add(module)
            self.is_due = True

    def _present_ids(self) -> list[int]:
        codes = map(attrgetter("__code__"), filter(None, map(_target, self._functions)))
        return list(map(id, chain(codes, *self._views)))

    def may_have_changed(self) -> bool:
        """Runs no Python code for each slot, unlike look()."""
        return self._present_ids() != self.ids

    def look(self) -> "Source | None":
        """The module's new Source, if there is one."""
        self.is_due, own = False, _own_functions(self._names)
        slots = dict(_slots(self._names, self._version.name))
        self._functions = [weakref.ref(function) for _, function in own]
        self._codes = [weakref.ref(function.__code__, self._on_loss) for _, function in own]
        self._views = [self._names.values(), *(
            vars(slots[owner]).values() for owner in {slot.rpartition(".")[0] for slot in slots}
            if issubclass(type(slots.get(owner)), type))]
        self.ids = self._present_ids()
        patched = [(slot, function) for slot, function in own
                   if function.__code__ not in self._imported and not (  # as by dataclasses:
                       function.__code__.co_filename == "<string>" and slot.endswith("__"))]
        text = self._version.read_again()
        is_edited = text != (self._source or self._version).text
        if not (is_edited or patched or self._changed_imports or self._source):
            return None
        source = old = self._source or self._version.source
        if text is not None and (is_edited or old.problem):
            source = self._take_text(old, text)
        if source.digest != self._version.source.digest:
            imported = Text(self._version.source.compiled())
            patched += [pair for pair in own if not imported.differs(*pair)]
        self._source = source._replace(warnings=(*self._explain(source, patched),
                                                 *self._explain_imports(source.text)))
        return None if self._source == old else self._source

    def _take_text(self, old: "Source", text: bytes) -> "Source":
        """`old`, unless the memory fits `text` better. An edit of a default value or a list does
        not show there, so %autoreload decides a tie."""
        from .._api._digest import digest
        try:
            code = compile(text, old.path, "exec", dont_inherit=True)
        except (SyntaxError, ValueError):
            return old
        imported, edited = Text(old.compiled()), Text(code)
        edited.constants = imported.constants | edited.constants  # a removed one proves nothing
        before, after = imported.misfits(self._names), edited.misfits(self._names)
        if after < before or after == before and _is_autoreloaded(self._version.name, old.path):
            return old._replace(text=text, code=MAGIC_NUMBER + marshal.dumps(code), problem="",
                                digest=digest([old.digest, text]))
        return old

    def _explain(self, source: "Source", patched: list[tuple[str, FunctionType]]) -> Iterator[str]:
        text, name = Text(source.compiled()), self._version.name
        for slot in sorted({slot for slot, function in patched if text.differs(slot, function)}):
            yield (f"{name}.{slot} has other code in the client than in {source.path}, and a "
                   f"worker has that of the file; importlib.reload({name})")

    def _explain_imports(self, text: bytes) -> Iterator[str]:
        """After `from model import K` a change of model leaves K behind, but not in a worker."""
        name = self._version.name
        for module, own, theirs in _imports_from(text, self._names, self._changed_imports):
            old, new = self._names.get(own), getattr(sys.modules.get(module), theirs, None)
            if old is not new and _essence(old) != _essence(new):
                yield (f"{name}.{own} is from before the change of {module}, and a worker has the "
                       f"new one; importlib.reload({name})")


def _imports_from(text: bytes, names: Namespace,
                  modules: Collection[str]) -> Iterator[tuple[str, str, str]]:
    """Those at the top level: the module, the name here, and the name there."""
    if not modules:
        return
    import ast
    for node in ast.parse(text).body:
        if isinstance(node, ast.ImportFrom):
            module = resolve_name("." * node.level + (node.module or ""), names.get("__package__"))
            for alias in node.names if module in modules else ():
                if alias.name != "*":
                    yield module, alias.asname or alias.name, alias.name
                else:
                    yield from ((module, name, name) for name in dir(sys.modules.get(module))
                                if name[0] != "_" and name in names)
