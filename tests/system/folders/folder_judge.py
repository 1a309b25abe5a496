# SPDX-License-Identifier: BSD-3-Clause
"""Judges a drawn run by its Result, that of the oracle, and the tree before both.

The contract holds however the run ends. Each content of the user's folder can still be found: under
its name, beside it, or in .pvm-replaced. So can all that a job's last attempt has written in a
copy. Only a job that works in the folder itself may overwrite a file.

Further, a run equals the oracle, or announces its exception, or fails for a cause that the case
has, with the status and the message of that cause. The witness tells where each job has run, so an
exception for one host excuses only the jobs of that host."""
import collections
import re

from folder_case import (COMMON, FOLDER, LOG, OWN, REPLACED, TABLE, TMPFS_HOST, differences,
                         key_of)

BESIDE = r"\.(?:job|failed|earlier)\d+(?:-\d+)?"
KEPT = re.escape(REPLACED) + r"/(?:[^/]+/(?:changed|removed|failed)/)?"
OWN_FILES = r"\.pvm-made|\.pvm-record|used|replaced-by-failures"
OWN_MARK = re.escape(REPLACED) + rf"/(\.gitignore|[^/]+/({OWN_FILES}))"
AUTHOR = r"(?:job \d+|a task)"
NO_ROOM = r"cannot write .*: No space left on device"
LACKS_VENV = r"job \d+ looked for .*your active venv"


class Wrong(AssertionError):
    """The arguments are the kind of fault, and the details."""

    def __str__(self):
        return "\n".join(map(str, self.args))


def is_announced(said, host=None, files=None):
    """Whether one line of standard error names |host|, and one of |files|."""
    def has(line, name):
        return re.search(r"(?<![\w-])%s(?![\w-])" % re.escape(name), line)

    other_news = "controller|standby|no majority|journal|results are kept on|: lost|failed on"
    lines = [line for line in re.split(r"\n|\. ", said) if not re.search(other_news, line)]
    return any((host is None or has(line, host)) and
               (files is None or any(has(line, name) for name in files)) for line in lines)


def is_kept(name):
    return name.split("/")[0] == REPLACED


def is_in_venv(name):
    return re.match(r"k\d+\.env(/|$)", name)


def origin_of(name):
    """The name that a file beside it, or in .pvm-replaced, stands for."""
    return re.sub(f"^{KEPT}|{BESIDE}$", "", name)


def has_same_content(one, other):
    kinds = other and {one.kind, other.kind}
    return other and one.content == other.content and (
        len(kinds) == 1 or kinds == {"file", "program"})


def brief(entry):
    return entry and f"{entry.kind} {entry.content.strip()[:40]!r} ({len(entry.content)})"


class Trial:
    def __init__(self, case, before, wanted, got):
        self.case, self.before, self.wanted, self.got = case, before, wanted, got
        self.changes = differences(before, wanted.tree)
        self.places, self.written = {}, set()  # of the last attempts
        for what, key, host in got.events:
            if what == "begins":
                self.places[key] = host
                self.written.discard(key)
            elif what == "written" and self.places.get(key) == host:
                self.written.add(key)
        self.versions = collections.defaultdict(list)  # name: the names that stand for it
        for name in got.tree:
            for origin in {name, re.sub("^" + KEPT, "", name), origin_of(name)}:
                self.versions[origin].append(name)

    def events(self, what):
        return [event for event in self.got.events if event.what == what]

    def keys_where(self, is_chosen):
        return {key for key, host in self.places.items() if is_chosen(host)}

    def has(self, name, entry):
        return any(has_same_content(entry, self.got.tree[each]) for each in self.versions[name])

    def says(self, pattern):
        return re.search(pattern, self.got.said)

    def expect(self, pattern, kind):
        if not self.says(pattern):
            raise Wrong(kind, "no line has: " + pattern)
        return self.says(pattern)

    def lines(self, name):
        """Those of all versions of a common file."""
        return [line for each in self.versions[name] for line in lines_of(self.got.tree, each)]


def lines_of(tree, name):
    return tree[name].content.splitlines() if name in tree else []


# ---- the contract ----

def check_old_contents(trial):
    in_place = {key for _, key, host in trial.events("begins") if trial.case.works_in_place(host)}

    def is_overwritten(name):
        if key_of(name) in in_place - trial.written and not is_kept(name):
            return True  # its job was ended in the middle
        return name in trial.changes and (key_of(name) in in_place if key_of(name) else in_place)

    def has_grown(name, entry):
        now = trial.got.tree.get(name)
        return now and now.kind == entry.kind == "file" and now.content.startswith(entry.content)

    if lost := [name for name, entry in trial.before.items()
                if not (trial.has(name, entry) or has_grown(name, entry) or is_overwritten(name))]:
        raise Wrong("an old content is lost", *lost[:6])
    for name in COMMON, TABLE:
        if lost := set(lines_of(trial.before, name)) - set(trial.lines(name)):
            raise Wrong("old lines of a common file are lost", name, sorted(lost))


def check_new_contents(trial):
    """A name without a key is written by all jobs. A job's line in the table is its last deed, so
    a cancel may come before it."""
    keys = trial.written & trial.keys_where(trial.case.gets_copy)
    names = [name for name in trial.changes if name not in (COMMON, TABLE) and
             not is_in_venv(name) and (key_of(name) in keys if key_of(name) else keys)]
    if lost := [name for name in names if trial.wanted.tree.get(name, FOLDER) != FOLDER and
                not trial.has(name, trial.wanted.tree[name])]:
        raise Wrong("a job's file is lost", *lost[:6])
    keys = trial.written
    for name in COMMON, TABLE:
        lines = {line for line in lines_of(trial.wanted.tree, name) if key_of(line) in keys}
        if lost := lines - set(trial.lines(name)):
            raise Wrong("lines of a common file are lost", name, sorted(lost))


def check_strangers(trial):
    """Each new file has an old content or a job's whole result, unless its job was cut short."""
    cut_short = trial.places.keys() - trial.written
    wanted, tree = trial.wanted.tree, trial.got.tree
    for name in differences(trial.before, tree):
        origin, entry = origin_of(name), tree.get(name, FOLDER)
        if origin in (COMMON, TABLE):
            if extra := (collections.Counter(lines_of(tree, name)) -
                         collections.Counter(lines_of(wanted, origin))):
                raise Wrong("a common file has a wrong or repeated line", name, sorted(extra))
        elif entry == FOLDER or key_of(name) in cut_short or re.fullmatch(OWN_MARK, name):
            continue
        elif trial.case.hazard == "cancel" and re.search(r"k\d+\.built", name):
            continue  # a job builds before it begins
        elif not any(has_same_content(entry, each.get(origin)) for each in (trial.before, wanted)):
            raise Wrong("a file is neither an old one nor a result",
                        f"{name}: {brief(entry)}, not {brief(wanted.get(origin))}")
    if any(is_kept(name) and not re.fullmatch(OWN_MARK, name) and entry != FOLDER
           for name, entry in tree.items()) and "*" not in lines_of(tree, REPLACED + "/.gitignore"):
        raise Wrong("Git would see " + REPLACED)


def find_refusal(case, host):
    """Returns the cause for which |host| may get no jobs, and its message; or None."""
    if case.hazard == "full host" and host == TMPFS_HOST:
        return "a host has no room", NO_ROOM
    if case.way_out == "venv" and case.gets_copy(host):
        return "a host lacks the venv", LACKS_VENV
    return None


def exclusions(said):
    """Each host that gets no jobs, with the cause."""
    return [(host, cause)
            for hosts, cause in re.findall(r"(\w+(?:, \w+)*) gets? no jobs: (.*)", said)
            for host in hosts.split(", ")]


def misses_file_of_host(trial, host, cause):
    """pvm-files(7): the verdict is bad if a program misses a file that "only the host's own
    version of your directory has"."""
    found = re.match(rf"job \d+ looked for (.*), which only the directory of that name on {host} ",
                     cause)
    return found and trial.case.states[host] in OWN and found[1] not in trial.before


def check_hosts(trial):
    case = trial.case
    for host, cause in exclusions(trial.got.said):
        if misses_file_of_host(trial, host, cause):
            continue
        refusal = find_refusal(case, host)
        if not refusal or not re.match(refusal[1], cause):
            raise Wrong("a host is refused for a cause that it has not", host, cause)
    if not set(trial.places.values()) <= set(case.hosts):
        raise Wrong("jobs have not run on the chosen hosts")
    for _, _, host in trial.events("sees"):
        if case.gets_copy(host):
            raise Wrong("a job that should run in a copy sees what is left out", host)


# ---- a run that has done all its jobs ----

def judge_one_name(trial, name):
    """Jobs that append to one file do so in any order, or each leaves a numbered copy."""
    def lines(tree, each):
        return sorted(lines_of(tree, each))

    names = [each for each in trial.versions[name] if not is_kept(each)]
    if all(lines(trial.got.tree, each) == lines(trial.wanted.tree, each)
           for each in [name, *names]):
        return set()
    if not trial.keys_where(trial.case.gets_copy) or not is_announced(trial.got.said, files=[name]):
        raise Wrong("a common file differs in silence", names)
    for each in set(trial.versions[name]) - set(names) - set(trial.before):
        visible = {line for other in names for line in lines_of(trial.got.tree, other)}
        if set(lines_of(trial.got.tree, each)) - visible and each not in trial.got.said:
            raise Wrong("lines of a common file are put away in silence", each)
    return {"announced: several jobs write one name"}


def leave_open_files(trial, tree):
    """Makes |tree| what it is if the jobs in a copy leave the open files alone."""
    in_copy = trial.keys_where(trial.case.gets_copy)
    names = [name for name in trial.case.open_names
             if name in trial.changes and key_of(name) in in_copy]
    for _, name, _ in trial.events("gone"):
        if name in names or name not in trial.changes:
            raise Wrong("an open file is taken from its name", name)
    for name in names:
        pattern = re.escape(name)
        if name in tree:
            stored = trial.expect(rf"so it is stored as ({pattern}\.job\d+(-\d+)?)",
                                  "an open file is not announced")
            tree[stored[1]] = tree[name]
        else:
            trial.expect(rf"{AUTHOR} removed {pattern} on {trial.places[key_of(name)]}, but it "
                         "(stays|cannot be removed here): ", "an open file is not announced")
        tree[name] = trial.before[name]
    return {"announced: an open file is left alone"} if names else set()


def leave_venvs(trial, tree):
    """Takes the venvs out of |tree| that jobs have made in a copy."""
    in_copy = trial.keys_where(trial.case.gets_copy)
    names = [name for name in trial.changes if is_in_venv(name) and key_of(name) in in_copy]
    if not names:
        return set()
    trial.expect(AUTHOR + r" has made .*k\d+\.env.*, which stays on that host",
                 "a venv stays on a host in silence")
    for name in names:
        del tree[name]
    return {"announced: a venv stays on a host"}


def check_removals(trial):
    count = sum(bool(re.match(rf"{re.escape(REPLACED)}/[^/]+/removed/", name)) and entry != FOLDER
                for name, entry in trial.got.tree.items() if name not in trial.before)
    told = re.findall(r"jobs have removed (\d+) files?; .*?\.pvm-replaced/([^/]*)", trial.got.said)
    if sum({run: int(number) for number, run in told}.values()) != count:
        raise Wrong("the number of removed files is not told", f"{count}, but it says {told}")


def judge_hazard(trial):
    hazard, hosts = trial.case.hazard, trial.places.values()
    if hazard == "cleaner" and trial.events("cleaned"):
        words = (" is left out: .* as by a cleaner" if trial.case.way == "executor" else
                 ": a cleaner has removed files")
        trial.expect(trial.events("cleaned")[0].host + words, "a cleaner is not announced")
        return {"announced: a cleaner"}
    if hazard == "tight host" and TMPFS_HOST in hosts:
        trial.expect(TMPFS_HOST + r".* so it runs only [123] jobs? at a time",
                     "a host with little room is not announced")
        return {"announced: a host has little room"}
    if hazard == "full here" and trial.case.way == "detached":
        if [event.subject for event in trial.events("refused")] != ["255"]:
            raise Wrong("`wait` does not fail on a full disk")
        trial.expect(NO_ROOM, "a full disk is not named")
        return {"failed, and fetched later: the disk here is full"}
    return set()


def judge_whole_run(trial):
    wanted, got = trial.wanted, trial.got
    if got.out != wanted.out:
        raise Wrong("another output")
    if not set(trial.case.keys) <= set(trial.places):
        raise Wrong("jobs have not run")
    tree = dict(wanted.tree)
    outcomes = leave_open_files(trial, tree) | leave_venvs(trial, tree) | judge_hazard(trial)

    def is_excused(name):
        return is_kept(name) or origin_of(name) in (COMMON, TABLE)

    if names := [name for name in differences(tree, got.tree) if not is_excused(name)]:
        raise Wrong("other files", *(f"{name}: {brief(got.tree.get(name))}, not "
                                     f"{brief(tree.get(name))}" for name in names[:6]))
    check_removals(trial)
    for name in COMMON, TABLE:
        outcomes |= judge_one_name(trial, name)
    return outcomes


# ---- failures ----

def check_part_of_output(trial):
    if collections.Counter(trial.got.out) - collections.Counter(trial.wanted.out):
        raise Wrong("another output")


def judge_refusal(trial):
    if trial.got.out or trial.places or trial.got.tree != trial.before:
        raise Wrong("an unexpected failure, or a run that is refused has done something")
    if trial.case.hazard == "full here":
        trial.expect(f"cannot write {LOG}: No space", "a failure with another message")
        return {"failed: no room for the log of a detached run"}
    refusals = {host: find_refusal(trial.case, host) for host in trial.case.hosts}
    if not all(refusals.values()):
        raise Wrong("an unexpected failure")
    for host, (_, message) in refusals.items():
        trial.expect(rf"\b{host}(, \w+)* gets? no jobs: {message}",
                     "a failure with another message")
    trial.expect("no host can run the jobs", "a failure with another message")
    return {"failed: " + cause for cause, _ in refusals.values()}


def judge_cancel(trial):
    """A job that was ended in a copy has done all its deeds, and its names show that."""
    if trial.got.status != 255:
        raise Wrong("a cancelled run has another status")
    message = {"attached": "cancelled by `pvm runs`",
               "detached": r"has stopped with \d+ jobs? left: it was cancelled"}[trial.case.way]
    trial.expect(message, "a failure with another message")
    check_part_of_output(trial)
    ended = {key for _, key, host in trial.events("hold") if trial.case.gets_copy(host)}
    if names := [name for name in differences(trial.wanted.tree, trial.got.tree)
                 if key_of(name) in ended and origin_of(name) == name and not is_in_venv(name)]:
        raise Wrong("a cancelled job's files lack their names", *names[:6])
    return {"failed: cancelled" + ", with jobs in a copy" * bool(ended)}


def judge(case, before, wanted, got):
    """Returns the kinds of loud outcome, or raises Wrong."""
    trial = Trial(case, before, wanted, got)
    # An attached run has no other place for the results that the user's disk cannot take.
    has_no_room = case.hazard == "full here" and case.way == "attached" and got.status == 255
    check_old_contents(trial)
    if not has_no_room:
        check_new_contents(trial)
    check_strangers(trial)
    check_hosts(trial)
    if has_no_room:
        trial.expect(NO_ROOM, "a failure with another message")
        check_part_of_output(trial)
        return {"failed: the disk here is full"}
    if case.hazard == "cancel":
        return judge_cancel(trial)
    if got.status == 255 and case.open_names and trial.says("has the file of that name open"):
        return {kind.replace("announced", "failed") for kind in judge_whole_run(trial)}
    if got.status == 255:
        return judge_refusal(trial)
    if got.status != 0:
        raise Wrong("an unexpected failure")
    return judge_whole_run(trial)
