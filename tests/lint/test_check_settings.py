# SPDX-License-Identifier: BSD-3-Clause
"""tools/check-settings.py finds each kind of mistake, and accepts the right way."""
import importlib

import pytest

tool = importlib.import_module("check-settings")
ROWS = list(tool.rows_of('SETTING(PVM_ONE, SWITCH, "on", 0, "A sentence.", "")\n'))
CASES = [  # the check, a file, a mistake, the right way
    (tool.direct_reads, "src/a.c", 'getenv("PVM_ONE")', 'getenv("HOME")'),
    (tool.direct_reads, "src/a.c", "getenv(setting_name(one))", "settings_text(one)"),
    (tool.direct_reads, "a.py", 'os.environ.get("PVM_ONE")', '_core.setting("PVM_ONE")'),
    (tool.direct_reads, "a.py", '"PVM_ONE" not in os.environ', '"PVMEPID" in os.environ'),
    (tool.unused_rows, "src/a.c", 'unsetenv("PVM_ONE")', "settings_get(SETTING_PVM_ONE)"),
    (tool.stray_names, "src/a.c", '"PVM_TWO=1"', '"PVM_ONE=1"'),
    (tool.stray_names, "src/a.h", '#define ONE "PVM_ONE"', '#define TWO "PVM_TWO"'),
]


@pytest.mark.parametrize("check, name, wrong, right", CASES)
def test_check(check, name, wrong, right):
    assert list(check(ROWS, {name: wrong}))
    assert not list(check(ROWS, {name: right}))
