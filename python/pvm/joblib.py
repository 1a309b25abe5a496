# SPDX-License-Identifier: BSD-3-Clause
"""Importing this registers the joblib backend "pvm", which scikit-learn uses too.

parallel_backend("pvm") shares one pvm.Executor() until the program ends.
parallel_backend("pvm", executor=ex) uses yours.
"""
import operator
from collections.abc import Callable
from concurrent.futures import Future
from typing import Any

from joblib import register_parallel_backend  # type: ignore[import]
from joblib._parallel_backends import AutoBatchingMixin, ParallelBackendBase  # type: ignore[import]

from .executor import Executor


class Backend(AutoBatchingMixin, ParallelBackendBase):  # type: ignore[misc]
    supports_timeout = supports_retrieve_callback = True
    default_n_jobs = -1
    _shared: Executor | None = None

    def __init__(self, executor: Executor | None = None, **options: Any) -> None:
        super().__init__(**options)
        self._given = executor
        self._futures: set[Future[Any]] = set()

    @property
    def _executor(self) -> Executor:
        if self._given:
            return self._given
        if Backend._shared is None or Backend._shared._broken:
            Backend._shared = Executor()
        return Backend._shared

    def effective_n_jobs(self, n_jobs: int | None) -> int:
        if n_jobs == 0:
            raise ValueError("n_jobs must not be 0; -1 means all workers")
        if n_jobs is not None and n_jobs > 0:
            return n_jobs
        return max(self._executor._max_workers + 1 + (n_jobs or -1), 2)  # 1 would run here

    def submit(self, func: Callable[[], Any],
               callback: Callable[[Future[Any]], object] | None = None) -> Future[Any]:
        call: Callable[..., Any] = operator.call  # as an argument, its arrays are not copied
        future = self._executor.submit(call, func)
        setattr(future, "get", future.result)  # for joblib before 1.3
        self._futures.add(future)
        future.add_done_callback(self._futures.discard)
        if callback:
            future.add_done_callback(callback)
        return future

    apply_async = submit  # its name before joblib 1.5

    def retrieve_result_callback(self, future: Future[Any]) -> Any:
        return future.result()

    def abort_everything(self, ensure_ready: bool = True) -> None:
        for future in list(self._futures):
            self._executor.kill(future)

    def terminate(self) -> None:
        self.reset_batch_stats()


register_parallel_backend("pvm", Backend)
