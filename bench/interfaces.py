# SPDX-License-Identifier: BSD-3-Clause
"""Measures the same few calls through C, Fortran and mpi4py, with both binary interfaces.

Each program is built for one MPI, and runs under that and under `pvm mpirun`. mpi4py for Open MPI
is the system's; BENCH_MPICH_PYTHON names an interpreter that has one for MPICH.
"""
# mypy: allow-untyped-calls
import functools
import itertools
import os
import time
from typing import Any, Iterator, Optional

import same_binary
from contestants import HERE, Failed, Lacking, missing, run, values
from goals import KIB, MPIS, OURS, Goal, Measure, Scale, Topic
from same_binary import HOST, HOSTS, STAGES

KINDS = dict(zip(MPIS, ("openmpi", "mpich")))
PYTHONS = {"openmpi": "/usr/bin/python3", "mpich": os.environ.get("BENCH_MPICH_PYTHON", "")}
LANGUAGES = {"c": "C", "fortran": "Fortran", "python": "mpi4py"}
SOURCES = {"c": ("mpicc", "mpi_calls.c"), "fortran": ("mpifort", "mpi_steps.f90")}
LONG_PING = f"ping:{128 * KIB}"
CALLS = {"ping:8": "a message of 8 B", LONG_PING: "a message of 128 KiB",
         "allreduce:8": "allreduce of 8 B", "put:8": "window, put of 8 B"}
OBJECTS = {"objects:0": "allgather of a small object"}
START = "start"


@functools.cache
def has_mpi4py(python: str) -> bool:
    try:
        run([python, "-c", "import mpi4py"])
    except (Failed, OSError):
        return False
    return True


def absent(build: Any, measure: Measure) -> Optional[str]:
    """Returns the reason why a measure cannot run here, or None."""
    language, kind = measure.words.split()
    if language == "python" and not has_mpi4py(PYTHONS[kind]):
        return f"no mpi4py for {kind}; see bench/README.md"
    compilers = [] if language == "python" else [f"{SOURCES[language][0]}.{kind}"]
    reason: Optional[str] = missing(*compilers, *(["gfortran"] if language == "fortran" else []))
    return reason or same_binary.absent(build, measure)


def program(player: Any, language: str, kind: str) -> list[str]:
    if language == "python":
        return [PYTHONS[kind], str(HERE / "mpi_steps.py")]
    compiler, source = SOURCES[language]
    path = player.work / f"{language}_{kind}"
    if not path.exists():
        run([f"{compiler}.{kind}", "-O2", "-o", str(path), str(HERE / source)])
    return [str(path)]


def play(player: Any, measure: Measure, scale: Scale) -> dict[str, float]:
    if reason := absent(player.build, measure):
        raise Lacking(reason)
    command = [*program(player, *measure.words.split()), str(scale["data_ms"])]
    words = [word for word in measure.metrics if word != START]
    figures: dict[str, float] = values(same_binary.mpirun(player, measure, command + words))
    if START in measure.metrics:
        begin = time.monotonic()
        same_binary.mpirun(player, measure, command)
        figures[START] = (time.monotonic() - begin) * 1e6
    return figures


def metrics_of(language: str, kind: str, place: str) -> dict[str, str]:
    """Between hosts Open MPI 4.1 has no windows at mpi4py's thread level."""
    titles = {**CALLS, **OBJECTS, START: "start and end"} if language == "python" else dict(CALLS)
    if (language, kind, place) == ("python", "openmpi", HOSTS):
        del titles["put:8"]
    return {word: title + ", µs" for word, title in titles.items()}


def measures() -> Iterator[Measure]:
    """same_binary.py has C with Open MPI."""
    for place, language, mpi in itertools.product(STAGES, LANGUAGES, MPIS):
        kind, stage = KINDS[mpi], STAGES[place]
        if (language, kind) != ("c", "openmpi"):
            yield Measure(f"{language}_{kind}_{place}", f"{stage}, {LANGUAGES[language]} for {mpi}",
                          play, f"{language} {kind}", metrics_of(language, kind, place),
                          (OURS, mpi), stage=stage, feels_distance=place == HOST)


def goals_of(measure: Measure) -> Iterator[Goal]:
    """A long message between hosts also pays for the cipher, so its row only informs."""
    for word, title in measure.metrics.items():
        is_sealed = word == LONG_PING and not same_binary.is_local(measure)
        yield Goal(f"{measure.title}: {title.removesuffix(', µs')}", measure.key, word,
                   None if is_sealed else 1, measure.who[1:])


MEASURES = list(measures())
TOPIC = Topic("mpi_interfaces", "MPI in each language, with both binary interfaces", MEASURES,
              [goal for measure in MEASURES for goal in goals_of(measure)])
