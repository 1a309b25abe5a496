# SPDX-License-Identifier: BSD-3-Clause
"""Three tests at the places where `make check` has no others, and the test of the transcripts."""
from types import SimpleNamespace

import pytest

from planting import CRASH, accepts, planted
from sides import Outcome
from stage import Stage
from test_examples import test_master_slave, test_meetings  # noqa: F401
from test_other_programs import test_fortran  # noqa: F401


@pytest.fixture(scope="module", params=["four_hosts", "on_nodes"])
def place(request):
    return request.param


@planted(lost_line={"out": "b\n"}, repeated_line={"out": "t40003 a\nb\nb\n"},
         other_task={"out": "t40003 a\nt40004\n"}, crash={"status": CRASH},
         unexpected_error={"err": "libpvm [t40002]: pvm_send(): Bad parameter\n"})
def test_a_transcript_shows_each_difference(tmp_path, change, is_right):
    (tmp_path / "witness").mkdir()
    (tmp_path / "recorded").write_text("$ hello\nt0 a\nb\n")
    outcome = Outcome(change.get("out", "t40003 a\nb\n"), change.get("err", ""),
                      change.get("status", 0))
    stage = Stage(SimpleNamespace(tmp=tmp_path, hosts=1, call=lambda *_: outcome))
    stage.tell("hello")
    assert accepts(stage.check_transcript, tmp_path / "recorded", False) == is_right
