# SPDX-License-Identifier: BSD-3-Clause
"""Makes multiprocessing in a worker behave as in a process that the client has spawned, and gives
the subprocesses in a shipped environment the client's modules."""
import io
import os
import pickle
import sys
from collections.abc import Callable
from contextlib import suppress
from functools import partial, wraps
from typing import Any

from .._api._pickling import Reduced
from .._base import _folder, _launch
from .._base._imported import on_import
from .._serialize import _remote_main
from .._serialize._importer import Importer
from ._uses import hide_imports
from ._origin import SUBPROCESS_VARIABLE, Origin

# A child that multiprocessing has started as a new interpreter runs this first.
_RESUME = """import sys
sys.path.insert(0, home)
from pvm._worker._children import resume
from pvm._base._accounts import guard
guard()
sys.path[:] = path
resume(*arguments)
"""
_ADOPT = """import sys
sys.path.insert(0, %a)
from pvm._worker._children import SubprocessImporter
del sys.path[0]
sys.meta_path.insert(0, SubprocessImporter(*%a))
"""


class SubprocessImporter(Importer):
    """In any Python that a call starts from a shipped environment."""

    def __init__(self, worker: int, *arguments: Any) -> None:
        super().__init__(*arguments)
        self._worker = worker
        hide_imports()
        if _folder.top():
            _folder.adopt(())

    def find_spec(self, name: str, *args: Any, **named: Any) -> Any:
        """Each Python looks for sitecustomize. Nobody may answer once the worker has ended."""
        try:
            os.kill(self._worker, 0)
        except OSError:
            return None
        return None if name.endswith("customize") else super().find_spec(name, *args, **named)


def tell_subprocesses(importer: Importer) -> None:
    """Call it after each change of epoch."""
    if os.path.exists(sys.prefix + "/.pvm-digest"):
        arguments = os.getpid(), *importer.arguments()
        os.environ[SUBPROCESS_VARIABLE] = _ADOPT % (_launch.home(), arguments)


def own_tracker() -> tuple[int, int]:
    """In the client: its pid, and its descriptor of the tracker's pipe. Starts the tracker."""
    from multiprocessing import resource_tracker
    return os.getpid(), resource_tracker.getfd() or -1


def _share_tracker(importer: Importer, worker: int, module: Any) -> None:
    """A tracker of the worker's own would remove, at the worker's end, all shared memory that the
    worker has used. It is the last resort where there is no /proc."""
    tracker = module._resource_tracker

    def adopt_and(function: Callable[..., Any], *args: Any, **named: Any) -> Any:
        if tracker._fd is None and os.getpid() == worker and (
                found := importer.ask_client("tracker")):
            with suppress(OSError):
                tracker._fd = os.open("/proc/%d/fd/%d" % found, os.O_WRONLY | os.O_NONBLOCK)
                os.set_blocking(tracker._fd, True)
        return function(*args, **named)

    for name in "ensure_running", "getfd", "register", "unregister":
        function = getattr(module, name)
        setattr(module, name, wraps(function)(partial(adopt_and, function)))


def process_name(index: int) -> str:
    return f"SpawnProcess-{index + 1}"


def _become_child(origin: Origin, index: int, module: Any) -> None:
    own = module.current_process()
    own.authkey, own.name, own._identity = origin.authkey, process_name(index), (index + 1,)
    never_ready, _ = os.pipe()  # the worker does not outlive its parent
    module.process._parent_process = module.process._ParentProcess("MainProcess", origin.pid,
                                                                   never_ready)
    own._parent_pid = origin.pid
    if origin.start_method in module.get_all_start_methods():  # joblib has one of its own
        # As the default, since an import may set the method, which works only once.
        module.context._default_context._default_context = module.get_context(origin.start_method)


def _pickle_script() -> bytes:
    """All globals of the script that can be pickled, as they are now."""
    from .._serialize._by_value import ToWorker
    from .._serialize._script import Script, Snapshot
    script, pickler, own_classes = Script(), ToWorker(io.BytesIO()), set(_remote_main.own_classes)
    script.initialized = set(_remote_main.script_globals())
    pickler.needs = dict.fromkeys(name for name in script.initialized if name[:2] != "__")
    variables = Snapshot(script).variables(pickler)
    _remote_main.own_classes.intersection_update(own_classes)  # they stay the client's
    return pickle.dumps(variables, pickle.HIGHEST_PROTOCOL)


def _pass_code_on(importer: Importer, module: Any) -> None:
    """multiprocessing would have a new interpreter run the script's file, which may not be here."""
    prepare = module.get_preparation_data

    def prepare_with_code(*args: Any) -> Any:
        arguments = _pickle_script(), _folder.other_names, *importer.arguments()
        names = dict(home=_launch.home(), path=sys.path, arguments=arguments)
        data = prepare(*args) | {"pvm": Reduced(exec, _RESUME, names)}
        data.pop("init_main_from_path", None)
        return data
    module.get_preparation_data = prepare_with_code


def _serve_pools(importer: Importer) -> None:
    for package in "multiprocessing", "joblib.externals.loky.backend", "loky.backend":
        on_import(f"{package}.spawn", partial(_pass_code_on, importer))


def resume(script: bytes, folder_names: list[str], *arguments: Any) -> None:
    """Runs in that child, which gets the modules from the client and the script from the worker."""
    importer = Importer(*arguments)
    sys.meta_path.insert(0, importer)
    _serve_pools(importer)
    _folder.other_names[:] = folder_names
    _remote_main.install(script)
    hide_imports()


def adapt(origin: Origin, index: int, importer: Importer) -> None:
    tell_subprocesses(importer)
    _serve_pools(importer)
    on_import("multiprocessing", partial(_become_child, origin, index))
    if importer.is_with_client:
        on_import("multiprocessing.resource_tracker",
                  partial(_share_tracker, importer, os.getpid()))
