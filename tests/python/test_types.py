# SPDX-License-Identifier: BSD-3-Clause
"""The examples of the documents pass `mypy --strict`, and mistakes do not."""
import sys

import pytest

from helpers import need
from transcripts import blocks_of

pytestmark = pytest.mark.full

# Under --strict an ignore that is not needed is an error too.
USES = """import pvm
from typing import assert_type
def size(values: list[int]) -> int: return len(values)
def square(number: int) -> int: return number * number
class Model:
    def fit(self, rate: float, *, steps: int = 1) -> str: return ""
async def use(ex: pvm.Executor) -> None:
    assert_type(await ex.submit(square, 2), int)
    assert_type(ex.submit(size, ex.put([1, 2])), pvm.Future[int])
    assert_type(ex.submit(size, [ex.submit(square, ex.submit(square, 2))]).result(), int)
    ex.options(retry_on=(OSError, KeyError), host=["a", "b"])
    ex.submit(square, "2")  # type: ignore
    with pvm.actor(Model) as model:
        assert_type(model, pvm.Actor[Model])
        assert_type(await model[Model.fit](0.5, steps=2), str)
        assert_type(model[Model.fit].options(timeout=1)(ex.submit(square, 2)).result(), str)
        model[Model.fit]("fast")  # type: ignore
        model[Model.fit](0.5, step=2)  # type: ignore
        model[list.pop]  # type: ignore
        pvm.kill(model.fit(0.5))
"""


def test_examples(box):
    need("mypy")
    pages = ("docs/python.md", "README.md", "python/README.md", "docs/reference/pvm.team.3.md",
             "docs/reference/pvm-python.7.md")
    texts = [block.text for page in pages for block in blocks_of(page)
             if block.language == "python" or (block.file_name() or "").endswith(".py")]
    files = [box.write(f"example{number}.py", text) for number, text in enumerate([USES, *texts])]
    box.write("mypy.ini", "[mypy]\n[mypy-joblib]\nignore_missing_imports = True\n"
                          "[mypy-dask.*]\nignore_missing_imports = True\nfollow_imports = skip\n")
    outcome = box.run([sys.executable, "-m", "mypy", "--strict", *files], 500)
    assert outcome.status == 0, outcome.out
