# SPDX-License-Identifier: BSD-3-Clause
"""Breaks src/transport/shm on purpose, one place at a time, and demands that orders_pair finds it.

A mutation that no longer fits its file is a failure here: write it anew, for what it mutates still
needs a test that bites. Memory orders are not among them, for no order of whole steps shows them,
nor what needs two senders: the models waiter.c and ring.c do.
"""
import os
import subprocess

import pytest

import pvmtest

pytestmark = [pytest.mark.full,
              pytest.mark.skipif(not pvmtest.Build().is_linux(), reason="it needs Linux")]

SOURCE = pvmtest.Build().source
SHM = SOURCE / "src/transport/shm"
MUTATIONS = [
    ("the stamp is stored first", "ring.c",
     "    slot->kind = SHM_MOVE;",
     "    atomic_store(&slot->stamp, shm_stamp(pair->out_next));\n    SHM_POINT(\"mutant\");\n"
     "    slot->kind = SHM_MOVE;"),
    ("the last slot is used for a message", "ring.c",
     "    const uint64_t limit = pair->out_consumed + pair->out_ring_slots - 1;",
     "    const uint64_t limit = pair->out_consumed + pair->out_ring_slots + 1;"),
    ("the old ring is freed at once", "ring.c",
     "pair->rings->end <= consumed", "consumed <= consumed"),
    ("the old ring is freed one slot early", "ring.c",
     "pair->rings->end <= consumed", "pair->rings->end <= consumed + 1"),
    ("a new ring is not cleared", "ring.c",
     "atomic_store_explicit(&first[i].stamp, 0, memory_order_relaxed);",
     "atomic_store_explicit(&first[i].stamp, shm_stamp(i), memory_order_relaxed);"),
    ("MOVE is consumed before it is read", "pair.c",
     "        copy_slot(pair, &slot);\n        if (slot.kind == SHM_PIECES",
     "        shm_ring_consume(pair);\n        pair->in_next--;\n"
     "        pair->in_slot = &pair->in_ring[pair->in_next & pair->in_mask];\n"
     "        copy_slot(pair, &slot);\n        if (slot.kind == SHM_PIECES"),
    ("a slot is given back before it is read", "pair.c",
     "    memcpy(pair->in_bytes, slot",
     "    atomic_store(&pair->in_back->consumed, pair->in_next + 1);\n"
     "    SHM_POINT(\"mutant\");\n    memcpy(pair->in_bytes, slot"),
    ("a body is given back when its slot is", "pair.c",
     "    pair->in_borrow = NULL;\n    buf_drop(&borrow->buf);",
     "    pair->in_borrow = NULL;\n    buf_hold(&borrow->buf);\n    buf_drop(&borrow->buf);\n"
     "    borrow->next = NULL;\n    pair->done_first = pair->done_last = borrow;\n"
     "    pair->done_count = 1;\n    shm_borrow_give_back(pair);"),
    ("a lent body is not held", "lend.c",
     "    buf_hold(piece->buf);\n    body->is_cut = false;", "    body->is_cut = false;"),
    ("what came back stays lent", "lend.c",
     "        pair->lent_bytes -= loan->bytes;", "        (void)loan->bytes;"),
    ("buffers of a loan are not dropped", "lend.c",
     "            buf_drop(loan->bufs.direct[i]);", "            (void)i;"),
    ("the close forgets what is lent", "pair.c",
     "    shm_lend_fini(pair);\n", ""),
    ("the close forgets the rings", "pair.c",
     "    shm_ring_fini(pair);\n", ""),
    ("the bit is set and the summary is not", "inbox.c",
     "    atomic_fetch_or_explicit(&inbox->summary, UINT64_C(1) << word, memory_order_seq_cst);",
     "    (void)word;"),
    ("the last word before sleep is not said", "inbox.c",
     "    atomic_store_explicit(&ready->header->sleeping, ready->sleeps, memory_order_relaxed);",
     "    (void)ready;"),
    ("cooling forgets the bit of the inbox", "inbox.c",
     "    atomic_fetch_and_explicit(&ready->inbox->words[word], ~bit, memory_order_seq_cst);",
     "    (void)bit;"),
]


@pytest.mark.parametrize("name, old, new",
                         [pytest.param(*row, id=what) for what, *row in MUTATIONS])
def test_orders_pair_finds(tmp_path, name, old, new):
    text = (SHM / name).read_text()
    assert text.count(old) == 1
    (tmp_path / name).write_text(text.replace(old, new))
    folders = "src/common", "src/transport", "tests/lib", SHM
    others = ("src/common/base/buf.c", "src/common/base/check.c", "tests/model/orders.c",
              "tests/model/orders_pair.c", *(path for path in SHM.glob("*.c") if path.name != name))
    subprocess.run([os.environ.get("CC", "cc"), "-std=c23", "-O1", "-g", "-w", "-D_GNU_SOURCE",
                    "-DSHM_POINTS", *(f"-I{folder}" for folder in folders), "-o",
                    tmp_path / "mutant", tmp_path / name, *others], cwd=SOURCE, check=True)
    try:
        done = subprocess.run([tmp_path / "mutant", "-1"], stdout=subprocess.PIPE, timeout=120)
    except subprocess.TimeoutExpired:
        return  # it runs for ever: that is found too
    assert done.returncode < 0 or b"not ok" in done.stdout  # a CHECK, or a story
