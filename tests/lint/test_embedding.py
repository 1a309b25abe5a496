# SPDX-License-Identifier: BSD-3-Clause
"""A change of an embedded file must reach the program, also with a ccache that does not know
#embed. meson.build explains `embed_args`."""
import json
import re


def test_each_source_that_embeds_a_file_is_compiled_with_embed_args(build):
    entries = json.loads((build.folder / "compile_commands.json").read_text())
    sources = ((entry, build.folder / entry["file"]) for entry in entries)
    embedding = [entry for entry, path in sources
                 if path.exists() and re.search(rb"(?m)^#\s*embed\b", path.read_bytes())]
    assert embedding
    assert [entry["file"] for entry in embedding if "-Xpreprocessor" not in entry["command"]] == []
