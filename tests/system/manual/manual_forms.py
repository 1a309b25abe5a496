# SPDX-License-Identifier: BSD-3-Clause
"""Reads the forms of commands from a manual page in mdoc(7), and spells them out as arguments."""
import collections
import re

MACROS = {"Ar", "Cm", "Fl", "Ic", "Li", "No", "Pa"}
GLUE = "\0"  # joins the words on both sides

# |kind| is the macro that the form begins with, |command| the last .It Ic up to it.
Form = collections.namedtuple("Form", "page heading kind command tokens")


def tokens_of(line):
    """The words of a macro line. Op, which lasts to the end of the line, becomes Oo ... Oc."""
    words = line[1:].split()
    return ["Oo" if word == "Op" else word for word in words] + ["Oc"] * words.count("Op")


def forms_of(path):
    """Every form of the synopsis, and every list item that is an option, keyword or command."""
    forms, heading, command = [], "", None
    text = path.read_text()
    for line in text.splitlines():
        tokens = tokens_of(line)
        if line.startswith((".Sh ", ".Ss ")):
            heading, command = line[4:], None
        elif heading == "SYNOPSIS" and tokens[0] == "Nm":
            name = tokens[1:] or [re.search(r"(?m)^\.Nm (\S+)", text)[1]]
            forms.append(Form(path.name, heading, "Nm", None, ["Nm"] + name))
        elif heading == "SYNOPSIS" and forms:
            forms[-1].tokens.extend(tokens)
        elif line.startswith((".It Fl", ".It Cm", ".It Ic")):
            command = tokens[2] if tokens[1] == "Ic" else command
            for part in " ".join(tokens[1:]).split(" , "):
                words = part.split()
                words = words if words[0] in MACROS else [tokens[1]] + words
                forms.append(Form(path.name, heading, tokens[1], command, words))
    return forms


def combinations(parts):
    """Each part is a list of choices. Varies one part at a time, then takes every last choice."""
    first = [choices[0] for choices in parts]
    rows = [first[:i] + [choice] + first[i + 1:]
            for i, choices in enumerate(parts) for choice in choices]
    return [sum(row, []) for row in rows + [[choices[-1] for choices in parts]]]


def choices_of(tokens):
    """Consumes |tokens| up to the matching Oc."""
    choices, parts, macro = [], [], "Cm"
    while tokens and (token := tokens.pop(0)) != "Oc":
        if token == "|":
            choices, parts = choices + combinations(parts), []
        elif token == "Oo":
            parts.append([[]] + choices_of(tokens))
        elif token == "Ns" and tokens[0] == "Oo":
            del tokens[0]
            parts.append([[]] + [[GLUE] + choice for choice in choices_of(tokens)])
        elif token == "Ns":
            parts.append([[GLUE]])
        elif token in MACROS:
            macro = token
            if token == "Fl" and tokens[:1] == ["Ns"]:
                parts.append([["-"]])
        elif token != "...":
            parts.append([[{"Fl": "-%s", "Ar": "{%s}"}.get(macro, "%s") % token]])
    return choices + combinations(parts)


def spellings(tokens):
    """Command lines such as "-T {tracefile} full": the shortest, each choice alone, the longest."""
    lines = (" ".join(words).replace(" %s " % GLUE, "").replace("\\&", "")
             for words in choices_of(list(tokens)))
    return list(dict.fromkeys(lines))
