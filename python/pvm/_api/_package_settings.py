# SPDX-License-Identifier: BSD-3-Clause
"""Finds what a program has set in installed packages, for _serialize/_settings.py to repeat.

A package changes its own state all the time, and most of that belongs to one process. So only two
things count: what the top level of the script assigns, and well-known options that calls set.

Stored jobs name the functions for workers.
"""
import importlib
import linecache
import sys
import threading
from collections.abc import Callable, Iterator
from contextlib import suppress
from functools import cache
from typing import TYPE_CHECKING, Any, NamedTuple

from .._base._imported import is_installed, top_of

if TYPE_CHECKING:
    import ast

Path = tuple[tuple[bool, Any], ...]  # each step is whether it takes an item, and its key
Options = Iterator[tuple[str, object, object]]  # the name, the value and the default


class Setting(NamedTuple):
    """A worker calls repeat(module, trail, value) once it has imported the package."""

    repeat: Callable[[str, Path, Any], None]
    module: str
    trail: Path
    value: object
    is_certain: bool = True  # or else the script may have skipped the assignment


# ---- options ----

def _decimal_options(decimal: Any) -> Options:
    context, default = decimal.getcontext(), decimal.DefaultContext
    for name in "prec", "rounding", "Emin", "Emax", "capitals", "clamp":
        yield name, getattr(context, name), getattr(default, name)
    yield "traps", dict(context.traps), dict(default.traps)


_NUMPY_ERRORS = {"divide": "warn", "over": "warn", "under": "ignore", "invalid": "warn"}
_NUMPY_PRINTING = {"precision": 8, "suppress": False, "threshold": 1000, "linewidth": 75}


def _numpy_options(numpy: Any) -> Options:
    """The other ways to treat an error need a handler."""
    values = numpy.geterr() | numpy.get_printoptions()
    return ((name, values[name], default)
            for name, default in (_NUMPY_ERRORS | _NUMPY_PRINTING).items()
            if values[name] not in ("call", "log"))


def _set_numpy_option(numpy: Any, name: str, value: object) -> None:
    (numpy.seterr if name in _NUMPY_ERRORS else numpy.set_printoptions)(**{name: value})


def _pandas_options(pandas: Any) -> Options:
    config = pandas._config.config
    return ((name, pandas.get_option(name), option.defval)
            for name, option in config._registered_options.items()
            if name not in config._deprecated_options)


def _matplotlib_options(matplotlib: Any) -> Options:
    """Only the client has a screen. A colormap may be that of a package which no call imports."""
    for name in matplotlib.rcParamsOrig:
        if not name.startswith(("backend", "interactive")):
            value, default = matplotlib.rcParams[name], matplotlib.rcParamsOrig[name]
            if name == "image.cmap" and isinstance(value, str) and value != default:
                value = value, getattr(matplotlib, "colormaps", {}).get(value)
            yield name, value, default


def _set_matplotlib_option(matplotlib: Any, name: str, value: Any) -> None:
    """A colormap's own name stays free, since its package may still register it."""
    if name == "image.cmap" and isinstance(value, tuple):
        value, colormap = value
        if colormap is not None and value not in matplotlib.colormaps:
            value += " (script)"
            matplotlib.colormaps.unregister(value)
            matplotlib.colormaps.register(colormap, name=value)
    matplotlib.rcParams[name] = value


_OPTIONS: dict[str, tuple[Callable[[Any], Options], Callable[[Any, str, Any], object]]] = {
    "decimal": (_decimal_options, lambda m, name, value: setattr(m.getcontext(), name, value)),
    "jax": (lambda m: iter([("jax_enable_x64", m.config.jax_enable_x64, False)]),
            lambda m, name, value: m.config.update(name, value)),
    "matplotlib": (_matplotlib_options, _set_matplotlib_option),
    "numpy": (_numpy_options, _set_numpy_option),
    "pandas": (_pandas_options, lambda m, name, value: m.set_option(name, value)),
    "torch": (lambda m: iter([("dtype", m.get_default_dtype(), m.float32)]),
              lambda m, _, value: m.set_default_dtype(value)),
}
_changed: dict[tuple[str, str], object] = {}  # by package and name; one that is reset stays


def _find_options() -> Iterator[Setting]:
    """Each thread has its own options of decimal and numpy. A package may be half imported."""
    is_main = threading.current_thread() is threading.main_thread()
    for package in sorted(_OPTIONS.keys() & sys.modules.keys()):
        if is_main or package not in ("decimal", "numpy"):
            with suppress(Exception):
                _changed.update(((package, name), value)
                                for name, value, default in _OPTIONS[package][0](
                                    sys.modules[package])
                                if (package, name) in _changed or repr(value) != repr(default))
    for (package, name), value in _changed.items():
        yield Setting(set_option, package, ((False, name),), value)


# ---- assignments ----

def _statements(nodes: "list[ast.AST]", is_certain: bool) -> "Iterator[tuple[ast.AST, bool]]":
    """All but those of functions and classes."""
    import ast
    for node in nodes:
        if not isinstance(node, (ast.FunctionDef, ast.AsyncFunctionDef, ast.ClassDef, ast.expr)):
            yield node, is_certain
            is_guard = isinstance(node, ast.If) and ast.unparse(
                node.test) == "__name__ == '__main__'"
            yield from _statements(list(ast.iter_child_nodes(node)), is_certain and is_guard)


def _place_of(target: "ast.AST", imported: dict[str, tuple[str, Path]]) -> tuple[str, Path] | None:
    import ast
    if isinstance(target, ast.Name):
        return imported.get(target.id)
    if isinstance(target, ast.Attribute):
        step: tuple[bool, Any] = False, target.attr
        owner = _place_of(target.value, imported)
    elif isinstance(target, ast.Subscript) and isinstance(target.slice, ast.Constant):
        step, owner = (True, target.slice.value), _place_of(target.value, imported)
    else:
        return None
    return (owner[0], (*owner[1], step)) if owner else None


@cache
def _assigned_places(script: str) -> dict[tuple[str, Path], int]:
    """For each module and trail, the first line that assigns it for certain, or else 0."""
    import ast
    imported: dict[str, tuple[str, Path]] = {}
    places: dict[tuple[str, Path], int] = {}
    try:
        tree = ast.parse("".join(linecache.getlines(script)))
    except (SyntaxError, ValueError):  # it has been edited since
        return {}
    for node, is_certain in _statements([*tree.body], True):
        if isinstance(node, ast.Import):
            imported |= {name.asname or top_of(name.name):
                         (name.name if name.asname else top_of(name.name), ())
                         for name in node.names}
        elif isinstance(node, ast.ImportFrom) and node.module and not node.level:
            imported |= {name.asname or name.name: (node.module, ((False, name.name),))
                         for name in node.names}
        elif isinstance(node, (ast.Assign, ast.AugAssign, ast.AnnAssign)):
            for target in node.targets if isinstance(node, ast.Assign) else [node.target]:
                for part in target.elts if isinstance(target, ast.Tuple) else [target]:
                    if not isinstance(part, ast.Name) and (place := _place_of(part, imported)):
                        places[place] = places.get(place) or (node.lineno if is_certain else 0)
    return places


def _part_at(module: str, trail: Path) -> Any:
    """A submodule is an attribute only after its import."""
    part: Any = importlib.import_module(module)
    for is_item, key in trail:
        if not is_item and hasattr(part, "__path__") and not hasattr(part, key):
            importlib.import_module(f"{part.__name__}.{key}")
        part = part[key] if is_item else getattr(part, key)
    return part


def _value_at(module: str, trail: Path) -> object:
    """A class would unwrap a staticmethod."""
    owner, (is_item, key) = _part_at(module, trail[:-1]), trail[-1]
    if isinstance(owner, type) and not is_item and isinstance(vars(owner).get(key), staticmethod):
        return vars(owner)[key]
    return _part_at(module, trail)


def _line_reached(script: str) -> int:
    frame = sys._current_frames().get(threading.main_thread().ident or 0)
    while frame and (frame.f_code.co_name, frame.f_code.co_filename) != ("<module>", script):
        frame = frame.f_back
    return frame.f_lineno if frame else sys.maxsize


def _find_assignments() -> Iterator[Setting]:
    """The settings of the standard library, such as sys.stdout, belong to their process. Those in
    rcParams are options."""
    script = getattr(sys.modules["__main__"], "__file__", None) or ""
    for (module, trail), line in _assigned_places(script).items() if script else ():
        file = getattr(sys.modules.get(module), "__file__", None) or ""
        if (top_of(module) not in (*sys.stdlib_module_names, "pvm") and is_installed(file) and
                (False, "rcParams") not in trail):
            with suppress(Exception):
                yield Setting(assign, module, trail, _value_at(module, trail),
                              0 < line <= _line_reached(script))


def _package_of(module: str) -> str:
    """A namespace, such as google, is none."""
    parts = module.split(".")
    names = (".".join(parts[:count]) for count in range(1, len(parts)))
    return next((name for name in names if getattr(sys.modules.get(name), "__file__", 0)), module)


def find() -> dict[str, list[Setting]]:
    """By package."""
    found: dict[str, list[Setting]] = {}
    for setting in *_find_options(), *_find_assignments():
        found.setdefault(_package_of(setting.module), []).append(setting)
    return found


# ---- in a worker ----

def set_option(package: str, trail: Path, value: object) -> None:
    _OPTIONS[package][1](sys.modules[package], trail[0][1], value)


def assign(module: str, trail: Path, value: object) -> None:
    owner, (is_item, key) = _part_at(module, trail[:-1]), trail[-1]
    if is_item:
        owner[key] = value
    else:
        setattr(owner, key, value)


def force(setting: Setting, stand_in: object) -> None:
    """Puts `stand_in` in the place of the value, past the checks of pandas and matplotlib."""
    package, name = sys.modules.get(setting.module), setting.trail[0][1]
    if setting.repeat is set_option and setting.module == "pandas":
        table, key = getattr(package, "_config").config._get_root(name)
    elif setting.repeat is set_option and setting.module == "matplotlib":
        table, key = getattr(package, "rcParams"), name
    else:
        return setting.repeat(setting.module, setting.trail, stand_in)
    if key not in table:
        raise KeyError(key)
    dict.__setitem__(table, key, stand_in)
