# SPDX-License-Identifier: BSD-3-Clause
"""With --copy-folder, bwa leaves the same files on a host as without PVM."""
import re
import shutil

import pytest

import fakessh
import transcripts
from tool_cases import DNA

pytestmark = pytest.mark.full


@pytest.mark.skipif(not shutil.which("bwa"), reason="bwa is not installed")
def test_bwa_as_the_guide_shows_it(vm, hosts):
    """bwa reads only the beginning of the padded file, but all of it travels."""
    hosts.make("north")
    (vm.home / "hosts.txt").write_text(fakessh.host_lines(["north"]))
    vm.sh(DNA + """mkdir index; for n in $(seq 20); do dna $n 900; dna $n 70 >$n.fq; done >index/ref
        bwa index index/ref; truncate -s 1G index/ref.pac
        for n in $(seq 20); do bwa mem index/ref $n.fq >../$n.sam; done""")
    page = (transcripts.SOURCE / "docs/files.md").read_text()
    block, = (text for _, reason, _, text in re.findall(transcripts.BLOCK, page) if "bwa" in reason)
    vm.sh(block.replace("hosts.txt", "hosts.txt --no-local"), limit_s=300)
    vm.sh("for n in $(seq 20); do grep -q 70M $n.sam && cmp $n.sam ../$n.sam || exit; done")
