# SPDX-License-Identifier: BSD-3-Clause
"""Each story of the files *_stories.py, in each of its ways and in each of its places."""
import functools
import importlib
import sysconfig

import pytest

import day
import fakessh
import releases
from judge import Result
from story import Story, faults, quick_cases

pytestmark = pytest.mark.seconds(10)

TOPICS = [importlib.import_module(path.stem).STORIES
          for path in sorted(day.HERE.glob("*_stories.py"))]
STORIES = {story.name: story for topic in TOPICS for story in topic}
QUICK = {case for topic in TOPICS for case in quick_cases(topic)}
CASES = [pytest.param(name, way, place,
                      marks=[] if (name, way, place) in QUICK else [pytest.mark.full])
         for name, story in STORIES.items()
         for way in story.ways.split() for place in story.places.split()]


@functools.cache
def on_one_computer(build, name):
    return day.results(build, STORIES[name], "plain", "alone")


def last_release(build, way):
    if reason := releases.missing(build):
        pytest.skip(reason)
    old = releases.make(build)
    if way == "pool":  # a build without tests has the package only with this option
        headers = sysconfig.get_path("include")
        releases.run(["meson", "configure", old.folder, f"-Dpython_headers={headers}"])
        releases.run(["ninja", "-C", old.folder, "python-package"])
    return old


@pytest.mark.parametrize("name, way, place", CASES)
def test_story(build, name, way, place):
    if place != "alone" and not fakessh.has_namespaces():
        pytest.skip("no user namespaces")
    if way == "pool" and not (build.folder / "python/pvm/_core.abi3.so").exists():
        pytest.skip("the Python package needs Python's headers and a build without sanitizers")
    story = STORIES[name]
    found = faults(story, on_one_computer(build, name), day.results(build, story, way, place),
                   lambda: day.results(last_release(build, way), story, way, place))
    if found:
        pytest.fail("\n".join(found), pytrace=False)


def test_make_check_has_each_way_of_each_topic():
    assert QUICK <= {case.values for case in CASES}, "`quick` names a case that does not exist"
    topic = [Story("loud", "run tasks", {}, [], error="no room"),
             Story("plain", "run pool", {}, [], places="alone shared"),
             Story("named", "pool detached", {}, [], quick="pool-beside")]
    assert quick_cases(topic) == {("named", "pool", "beside"), ("named", "detached", "copies"),
                                  ("plain", "run", "shared")}


GOOD = Result(0, "1\n", "", {"a.out": "1"})
REFUSED = Result(1, "", "pvm: no room; free some\n", {})


@pytest.mark.parametrize("ours, released, passes", [
    (GOOD, GOOD, True),
    (GOOD._replace(err="pvm: expected\n"), GOOD, True),
    (GOOD._replace(err="pvm: beware\n"), GOOD, False),
    (GOOD._replace(out="1\n1\n"), REFUSED, False),
    (GOOD._replace(tree={}), REFUSED, False),
    (GOOD._replace(tree={"a.out": "1", "a.out.failed1": "1"}), REFUSED, False),
    (REFUSED, REFUSED, True),
    (REFUSED, GOOD, False),
    (REFUSED._replace(status=0), REFUSED, False),
    (REFUSED._replace(status=255), REFUSED, True),
    (REFUSED._replace(status=139), REFUSED, False),
    (REFUSED._replace(err="pvm: another error\n"), REFUSED, False)])
def test_the_judge(ours, released, passes):
    story = Story("any", "run", {}, ["step"], warnings=["pvm: expected"], error="no room")
    assert passes == (not faults(story, [GOOD], [ours], lambda: [released]))
