# SPDX-License-Identifier: BSD-3-Clause
"""Stories of Debian's examples for mailboxes, contexts and message handlers; see stage.py."""
import contextlib

from stage import STORY_LIMIT_S, Running, expect


def mailboxes(stage):
    """Persistent entries are listed; the others ended with their owner."""
    for flags in ("m", "p", "mp"):
        stage.tell("lmbi", "3", flags, "e")
        stage.tell("gmbi", "*lmbi*")
    with Running(stage, "lmbi", "2", "o", "w") as waits:
        waits.expect("waiting for exit request")
        stage.tell("gmbi", "*lmbi1")
    stage.expect_programs({"lmbi": 4, "gmbi": 4})


def service_in_mailbox(stage):
    """A server is found by its name, serves, keeps its entry from others, and is ended."""
    with Running(stage, "task0", "counter", "m") as server:
        said = server.expect(r"(?s).*waiting for service request\.\n")[0]
        for _ in range(2):
            stage.tell("task1", "counter", "0", "d")
        stage.tell("rme", "counter", "0")
        stage.tell("task_end", "counter", "0")
        said += server.expect(r"(?s).*handled 3 service requests\.\n")[0]
        stage.note("task0 counter m", said)
        server.process.wait(STORY_LIMIT_S)
    stage.tell("task1", "counter", "0", "d")
    stage.expect_programs({"task0": 1, "task1": 3, "rme": 1, "task_end": 1})


def contexts(stage):
    """Tasks begin in the context of who started them, and leave it, and hear only their own."""
    for child in ("inherit1", "inherit3"):
        stage.tell("inherita", child)
    stage.tell("inheritb")
    stage.expect_programs({"inherita": 2, "inheritb": 1, "inherit1": 1, "inherit2": 4,
                           "inherit3": 1})


LOAD, DELETE, HIT, SERVER_ENDS = "1", "2", "4", "9"


def handlers(stage):
    """A server adds a message handler for its client, is called by it, deletes it, and ends."""
    with contextlib.ExitStack() as both:
        server = both.enter_context(Running(stage, "mhf_server"))
        server.expect(r"startup\.\.\.")
        client = both.enter_context(Running(stage, "mhf_tickle"))

        def choose(*answers):
            for question, answer in answers:
                client.expect(question)
                client.type(answer)
        choose(("Selection: ", LOAD), ("tag: ", "7"), ("ctx: ", "5"), ("Selection: ", "3"))
        server.expect("loaded SC3")
        choose(("Selection: ", HIT), ("tag: ", "7"), ("ctx: ", "5"), ("Selection: ", "3"),
               ("string_catcher3: ", "well"))
        server.expect(r"string_catcher3 received message -->> <well>")
        server.expect(r"strings match <well>")
        choose(("Selection: ", DELETE), ("id: ", "9"))
        server.expect("DMH: AFTER delete")
        choose(("Selection: ", HIT), ("tag: ", "7"), ("ctx: ", "5"), ("Selection: ", "3"),
               ("string_catcher3: ", "gone"))
        server.expect(r"NO HIT.*local <gone>")
        choose(("Selection: ", SERVER_ENDS))
        expect([one.process.wait(STORY_LIMIT_S) for one in (server, client)], [0, 0], "ends")
    stage.expect_programs({"mhf_server": 1, "mhf_tickle": 1})


STORIES = [
    (mailboxes, ["lmbi", "gmbi"]),
    (service_in_mailbox, ["task0", "task1", "rme", "task_end"]),
    (contexts, ["inherita", "inheritb", "inherit1", "inherit2", "inherit3"]),
    (handlers, ["mhf_server", "mhf_tickle"]),
]
