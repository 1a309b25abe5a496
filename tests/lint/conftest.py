# SPDX-License-Identifier: BSD-3-Clause
"""Lets these tests import the modules of tools/, and run its checks on small trees."""
import pathlib
import subprocess
import sys

import pytest

TOOLS = pathlib.Path(__file__).resolve().parents[2] / "tools"
sys.path.append(str(TOOLS))


@pytest.fixture
def run_tool(tmp_path):
    """Writes the files of a dict into tmp_path, and runs a tool with that folder as its root."""
    def run(tool, files, *words):
        for name, text in files.items():
            (tmp_path / name).parent.mkdir(parents=True, exist_ok=True)
            (tmp_path / name).write_text(text)
        return subprocess.run([sys.executable, TOOLS / tool, "--root", tmp_path, *words],
                              cwd=tmp_path, text=True, capture_output=True, check=False)
    return run
