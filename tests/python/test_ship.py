# SPDX-License-Identifier: BSD-3-Clause
"""With ship=True the environment travels to a bare host; and the cache that keeps it there."""
import contextlib
import fcntl
import json
import os
import shutil
import signal
import subprocess
import sys
import time
import tracemalloc

import cloudpickle
import pytest

import pvm
import pvmtest
from bare_hosts import SHIPS, SITE, bare, environments, make_venv, ship, shipments
from helpers import only_in_full
from pvm import _core
from pvm._deploy import _cache, _archive
from pvmtest import wait_until


def make_old(*paths, days=31):
    for path in paths:
        os.utime(path, (time.time() - days * 86400,) * 2)


@only_in_full
def test_a_leader_passes_package_and_environment_on(box):
    make_venv(box)
    caches = [bare(box, "node1"), bare(box, "node2")]
    for ships in False, True:
        ship(box, f"""
            import pvm
            with pvm.Executor(3, hosts=["node1", "node2"], job="j", ship={ships}) as ex:
                for host in "node1", "node2":
                    ex.options(host=host).submit(exec, "import extra" * {ships}).result()
            pvm.forget("j")
        """)
        names = [[path.name for path in shipments(cache)] for cache in caches]
        assert names[0] == names[1] and len(names[0]) == 1 + ships
    assert not environments(box.tmp / ".cache/pvm/python")


def test_a_venv_travels_once_for_each_content(box):
    make_venv(box)
    box.write("project/edited.py", "VALUE = 7")
    box.write(f"{SITE}/editable.pth", f"{box.tmp}/project\n")
    box.write("env/libown.so", "compiled")
    os.symlink(box.write("outside/data", "linked"), "env/data")
    os.symlink(box.tmp / "outside", "outside/loop")
    os.symlink(box.tmp / "outside", "env/share")
    cache = bare(box, "node1")
    box.write(box.view_of("node1", "project/edited.py"), "VALUE = 'older'")
    told = box.run(["env/bin/python", "-m", "pvm", "check", "--ship", "node1"])
    assert told.status == 0 and f"environment {box.tmp}/env (1 MB) will be sent" in told.out
    out = ship(box, """
        import pvm, subprocess, sys, edited
        def work():
            import extra
            return (subprocess.check_output("tool", text=True).strip() == extra.__file__,
                    open(sys.prefix + "/data").read(), edited.VALUE, int(subprocess.check_output(
                        [sys.executable, "-c", "import edited; print(edited.VALUE)"])))
        class Thing:
            def value(self):
                return __import__("extra").VALUE
        with pvm.Executor(2, hosts=["node1"], ship=True) as ex:
            print(*ex.options(host="node1").submit(work).result())
            print(pvm.actor(Thing, host="node1").value().result())
    """)
    assert out == "True linked 7 7\n1\n"
    first, = environments(cache)
    (first / "kept").touch()
    os.utime(f"{SITE}/extra.py")
    assert ship(box) == "1\n" and environments(cache) == [first] and (first / "kept").exists()
    if pvmtest.FULL:
        os.chmod(first / SITE[4:] / "extra.py", 0o600)
        os.truncate(first / SITE[4:] / "extra.py", 0)
        assert ship(box) == "1\n" and not (first / "kept").exists()
    box.write(f"{SITE}/extra.py", "VALUE = 2")
    assert ship(box) == "2\n" and len(environments(cache)) == 2
    for name in "libown.so", SITE[4:] + "/cloudpickle/cloudpickle.py":
        assert os.path.samefile(*(copy / name for copy in environments(cache)))
    assert not list(box.tmp.glob(f"node1/home/pvm-work/**/{_cache.LISTING}"))


@only_in_full  # test_current_code.py has the verdict on another version
def test_a_package_beside_the_venv_does_not_travel(box):
    make_venv(box)
    for top, version in (box.tmp, 2), (box.view_of("node1", ""), 1):
        box.write(top / "site-packages/numpy/__init__.py", "")
        box.write(top / f"site-packages/numpy-{version}.dist-info/METADATA", f"Version: {version}")
    box.write(f"{SITE}/system.pth", f"{box.tmp}/site-packages\n")
    bare(box, "node1")
    told = box.run(["env/bin/python", "-m", "pvm", "check", "--ship", "node1"])
    assert told.status == 0 and "note   node1 has" in told.out
    assert "this has numpy 2; " in told.out and "only that" in told.out
    script = """
        import pvm
        def use():
            import numpy
        with pvm.Executor(1, hosts=["node1"], ship=True) as ex:
            print(ex.options(host="node1").submit(use).exception() or "", end="")
    """
    assert "into the venv itself, since ship=True sends only that" in ship(box, script)
    shutil.copytree("site-packages", SITE, dirs_exist_ok=True)
    assert ship(box, script) == ""


@only_in_full
def test_a_conda_environment_needs_no_python_there(box):
    library = os.path.dirname(os.__file__)
    own = box.tmp / "env/lib" / os.path.basename(library)
    unused = "test config-* *-packages __pycache__ idlelib lib2to3 sitecustomize.py pydoc_data"
    shutil.copytree(library, own, ignore=shutil.ignore_patterns(*unused.split()))
    box.write("env/conda-meta/history", "")
    box.write("env/pkgs/large", "")
    box.write(own / "extra.py", f"VALUE = '{box.tmp}/env/share'")
    shutil.copytree(cloudpickle.__path__[0], own / "cloudpickle")
    os.mkdir("env/bin")
    shutil.copy(sys.executable, "env/bin/python")
    ship(box, "import os, sysconfig; os.makedirs(sysconfig.get_path('purelib'))")
    box.write("node1/own/extra.py", "VALUE = 'of the host'")
    box.write("node1/own/sitecustomize.py", "import sys; sys.version_info = 3, 9, 0")
    box.write("node1/home/" + SITE.replace("env", ".local") + "/usercustomize.py", "import extra; "
              "extra.VALUE = 'of the user there'")
    cache = bare(box, "node1", before="export PYTHONPATH=$PVM_TMP/own")
    del box.env["PYTHONPATH"]
    box.write(own / "sitecustomize.py", f"import sys; sys.path.append({pvm.__path__[0][:-4]!r})")
    out = ship(box, """
        import pvm, sys
        with pvm.Executor(1, hosts=["node1"], ship=True) as ex:
            print(*ex.options(host="node1").submit(lambda data: (
                sys.executable, __import__("extra").VALUE), ex.put(bytes(1 << 20))).result())
    """)
    copy, = environments(cache)
    assert out == f"{copy}/bin/python {copy}/share\n" and not (copy / "pkgs").exists()
    assert not (copy / "bin/python").is_symlink()
    told = box.run(["env/bin/python", "-m", "pvm", "check", "--ship", "node1"])
    assert told.status == 0 and "will be sent, with the interpreter" in told.out
    without_seed = "\n    import pvm._deploy._seed as seed; del seed.pack"
    assert ship(box, without_seed + SHIPS) == f"{copy}/share\n"


@only_in_full
def test_a_host_that_sees_the_environment_gets_no_copy(box):
    make_venv(box)
    cache = bare(box, "node1", shared=["env"])
    assert ship(box) == "1\n" and not environments(cache)


def test_ship_refuses(box, monkeypatch):
    monkeypatch.setattr(sys, "prefix", str(box.tmp))
    with pytest.raises(ValueError, match="is in none; make one by `python3 -m venv`"):
        pvm.Executor(ship=True)
    box.write("pyvenv.cfg", "")
    os.truncate(box.write("large", ""), _archive.BYTES_MAX + 10**8)
    with pytest.raises(ValueError, match="has 16.1 GB, and ship=True sends at most 16; make a"):
        pvm.Executor(ship=True)
    with pytest.raises(TypeError, match="ship must be True or False"):
        pvm.Executor(ship="no")


# As for a host with an old daemon, the environment goes in pieces.
NO_MIRROR = """
    import contextlib, pvm._deploy._mirror as mirror
    mirror.copy_on = lambda *_: contextlib.nullcontext("")
"""
# The client stops itself in the middle of its first copy of the environment.
PAUSES = NO_MIRROR + """
    import os, signal
    from pvm._deploy import _archive
    pieces = _archive.Environment.pieces
    def pausing(self):
        _archive.Environment.pieces = pieces
        for number, piece in enumerate(pieces(self)):
            if number == 3:
                os.kill(os.getpid(), signal.SIGSTOP)
            yield piece
    _archive.Environment.pieces = pausing
"""


def paused_client(box, cache):
    with open("env/noise", "wb") as file:
        file.write(os.urandom(8 * _cache.PIECE_BYTES))
    client = box.popen(["env/bin/python", box.write("paused.py", PAUSES + SHIPS)])
    wait_until(lambda: pvmtest.is_stopped(client.pid) and list(cache.glob("new.*/bin")),
               "the copy is under way")
    return client


@only_in_full
@pytest.mark.parametrize("victim", ["receiver", "client"])
def test_an_interrupted_copy(box, victim):
    make_venv(box)
    cache = bare(box, "node1")
    box.start()
    client = paused_client(box, cache)
    if victim == "client":
        client.kill()
        wait_until(lambda: not list(cache.glob("new.*")), "the draft is removed")
        assert not environments(cache) and ship(box) == "1\n"
    else:
        os.kill(*box.started("pvm._deploy._installer"), signal.SIGKILL)
        client.send_signal(signal.SIGCONT)
        assert client.communicate()[0] == b"1\n"
    assert len(environments(cache)) == 1 and not list(cache.glob("new.*"))


@only_in_full
def test_two_clients_at_once_send_one_copy(box):
    make_venv(box)
    cache = bare(box, "node1")
    box.start()
    first = paused_client(box, cache)
    second = box.popen(["env/bin/python", box.write(
        "second.py", NO_MIRROR + "    import logging; logging.basicConfig(level='INFO')" + SHIPS)])

    def locks():
        return [path for pid in box.started("pvm._deploy._installer")
                for path, _ in pvmtest.open_files(pid) if path.endswith(".lock")]

    wait_until(lambda: len(locks()) == 2, "the second receiver waits")
    first.send_signal(signal.SIGCONT)
    out, told = second.communicate()
    assert first.communicate()[0] == out == b"1\n" and b"MB) to node1" not in told
    assert len(environments(cache)) == 1


# ---- shipments and the cache, without a daemon ----

def shipment_of(folder):
    root = os.path.abspath(folder)
    return _archive.Archive("it", lambda: _archive.tree(root, "", lambda _: False))


def wanted(digest, *more):
    return _cache.Wanted(json.dumps([_core.places(), {}]), digest, 1, *more)


def store(shipment, *more):
    copy = wanted(shipment.digest(), *more)
    if not copy.is_there:
        copy.store(shipment.pieces())
    return copy.folder


def test_the_files_of_a_conda_environment_name_the_copy(box):
    def files(prefix):
        room = bytes(255 - len(prefix))
        return {"text": b"'%s/share:%s' -I%s/include /a/env2 /b/a/env" % (prefix, prefix, prefix),
                "binary": b"x" * (_cache.PIECE_BYTES - 3) + b"\0%s/ssl:%s/etc" % (prefix, prefix) +
                room * 2 + b"\0next", "no room": b"/a/env/ssl\0next" + bytes(300)}

    for name, data in files(b"/a/env").items():
        box.write("tree/" + name, "").write_bytes(data)
    folder = store(shipment_of("tree"), "/a/env")
    for name, data in files(folder.encode()).items():
        assert open(f"{folder}/{name}", "rb").read() == data
    assert _cache._is_whole(folder)


def test_what_a_process_leaves_that_is_killed_while_it_removes_its_folder_goes_later(box):
    script = box.write("ending.py", """if True:
        import os, sys
        from pvm._deploy import _cache
        folder = _cache.private_folder([["", os.getcwd(), "/cache"]], 0)
        for name in "abcd":
            os.mkdir(f"{folder}/{name}")
        steps = iter(range(int(sys.argv[1]), -1, -1))
        sys.addaudithook(lambda event, _: event in ("os.remove", "os.rmdir") and
                         not next(steps) and os._exit(9))""")
    for step in range(6):  # four copies, the file USED and the folder
        assert box.run([sys.executable, script, step]).status == 9
        assert len(os.listdir("cache/python")) == 1
    assert box.run([sys.executable, script, 6]).status == 0
    assert os.listdir("cache/python") == []


def test_an_image_whose_file_was_changed_is_not_the_environment(box, monkeypatch):
    monkeypatch.setattr(sys, "prefix", str(box.write("env/pyvenv.cfg", "").parent))
    box.write("env/bin/python", "", 0o755)
    box.write("env/lib/module.py", "1")
    os.makedirs(SITE)
    mark = _archive.Environment().mark
    assert mark.is_here()
    box.write("env/lib/module.py", "22")
    assert not mark.is_here()


def test_an_unchanged_tree_is_not_read_again(box, monkeypatch):
    def is_read():
        checks = []
        digests.append(shipment_of("tree").digest(lambda: checks.append(1)))
        return bool(checks)

    digests, file = [], box.write("tree/a", "1")
    monkeypatch.setattr(_core, "has_ctime", lambda _: True)
    monkeypatch.setattr(_archive, "TICK_NS", 10**15)
    assert is_read() and is_read(), "a file that has just been written may change unnoticed"
    monkeypatch.setattr(_archive, "TICK_NS", 0)
    assert is_read() and not is_read() and len(set(digests)) == 1
    before = file.stat()
    wait_until(lambda: file.write_text("2") and file.stat().st_ctime_ns != before.st_ctime_ns,
               "the clock has moved")
    os.utime(file, ns=(before.st_atime_ns, before.st_mtime_ns))
    assert is_read() and not is_read() and len(set(digests)) == 2
    monkeypatch.setattr(_core, "has_ctime", lambda _: False)
    assert is_read() and is_read()


def test_the_font_cache_is_no_part_of_a_conda_environment(box):
    box.write("env/var/cache/fontconfig/.leave", "")
    before = list(_archive._environment_at("env"))
    box.write("env/var/cache/fontconfig/new.cache-9", "")
    assert list(_archive._environment_at("env")) == before


def test_calls_fail_after_an_upgrade_of_a_package_that_they_import(box):
    make_venv(box)
    for name in "extra", "unused":
        box.write(f"{SITE}/{name}-1.0.dist-info/RECORD", f"{name}.py,,")
    assert ship(box, f"""
        import os, extra, pvm
        def upgrade(name, old, new):
            before = os.stat("{SITE}").st_ctime_ns
            os.rename(f"{SITE}/{{name}}-{{old}}.dist-info", f"{SITE}/{{name}}-{{new}}.dist-info")
            while os.stat("{SITE}").st_ctime_ns == before:
                os.utime("{SITE}")
            try:
                print(ex.submit(lambda: extra.VALUE).result())
            except pvm.Error as error:
                print(error)
        with pvm.Executor(1, ship=True) as ex:
            upgrade("unused", "1.0", "2.0")
            upgrade("extra", "1.0", "1.0.1")
            upgrade("extra", "1.0.1", "1.1")
    """).splitlines() == ["1", "1", "extra has changed from 1.0 to 1.1 since this executor sent "
                          "your environment; create a new executor, or accept both versions with "
                          'per_host="extra"']


def test_memory_does_not_grow_with_the_size(box):
    os.truncate(box.write("tree/zeros", ""), pvmtest.size(16, 48) << 20)
    with open("tree/noise", "wb") as file:
        file.write(os.urandom(8 << 20))
    tracemalloc.start()
    folder = store(shipment_of("tree"))
    peak = tracemalloc.get_traced_memory()[1]
    tracemalloc.stop()
    assert peak < 4 << 20 and subprocess.call(["diff", "-rx", ".pvm-*", "tree", folder]) == 0


def test_a_tree_that_changes_is_not_stored_under_its_old_digest(box):
    box.write("tree/a", "1")
    shipment = shipment_of("tree")
    shipment.digest()
    box.write("tree/a", "2")
    with pytest.raises(ValueError, match="has changed meanwhile"):
        store(shipment)
    assert not shipments(box.tmp / ".cache/pvm/python")


def test_a_stalled_copy_holds_up_no_other(box, monkeypatch):
    monkeypatch.setattr(_cache, "STALL_S", 0)
    box.write("tree/a", "1")
    shipment = shipment_of("tree")
    with open(wanted(shipment.digest()).folder + ".lock", "w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        assert os.path.exists(store(shipment) + "/a")


def test_only_compiled_and_large_files_stay_those_of_the_mirror(box):
    source = box.write("mirror/file", "text", 0o444)
    for name, mode in ("template.txt", 0o600), ("env.py", 0o600), ("libz.so.1", 0o444):
        _cache._take(name, 0o600, str(source), 4, None)
        assert os.stat(name).st_mode & 0o777 == mode


def test_only_an_intact_file_is_shared_with_an_earlier_copy(box):
    source = box.write("mirror/file", "text", 0o444)
    for number, (text, mode) in enumerate([("text", 0o600), ("edit", 0o600), ("text", 0o700)]):
        twin = box.write(f"earlier/{number}", text, mode)
        _cache._take(str(number), 0o600, str(source), 4, None, str(twin))
        assert open(str(number)).read() == "text" and twin.samefile(str(number)) == (number == 0)


def test_expiry(box):
    folders = {}
    for name in "old", "recent", "running":
        box.write(f"{name}/{name}", "")
        folders[name] = store(shipment_of(name))
    drafts = [box.write(f".cache/pvm/python/new.{name}", "")
              for name in (f"old/{_cache.USED}", f"busy/{_cache.USED}", "mine/a")]
    with contextlib.closing(open(f"{folders['running']}/{_cache.USED}")) as used:
        fcntl.flock(used, fcntl.LOCK_SH)
        make_old(drafts[0], drafts[2], drafts[2].parent,
                 *(f"{folder}/{_cache.USED}" for folder in folders.values()))
        make_old(f"{folders['recent']}/{_cache.USED}", days=29)
        wanted("0" * 64)
    assert [os.path.exists(path) for path in [*folders.values(), *drafts]] == [0, 1, 1, 0, 1, 1]


def test_the_least_recently_used_copy_goes_above_the_bound(box, monkeypatch):
    monkeypatch.setattr(_cache, "KEPT_BYTES_MAX", 1)
    folders = []
    for days in 1, 2, 3:
        folders.append(store(shipment_of(box.write(f"{days}/{days}", "").parent)))
        make_old(f"{folders[-1]}/{_cache.USED}", days=days)
    assert list(map(os.path.exists, folders)) == [True, False, True]


def test_a_copy_outside_of_the_home_is_not_looked_for_on_other_hosts(box, monkeypatch):
    for cache, is_named in (".cache/pvm", True), ("pvm-0/agent", False):
        folder = str(box.write(f"{cache}/python/0/{_cache.DIGEST}", "").parent)
        monkeypatch.setattr(pvm._base._launch, "home", lambda: folder)
        monkeypatch.setattr(sys, "prefix", folder)
        assert (folder in pvm._base._launch.python_arguments("a")) == is_named
        assert (pvm._base._launch.interpreter() == sys.executable) == is_named


def test_each_level_of_a_place_must_be_the_users_alone(box, monkeypatch):
    box.write("tree/a", "1")
    monkeypatch.setenv("XDG_CACHE_HOME", str(box.tmp / "large"))
    first = store(shipment := shipment_of("tree"))
    assert os.path.dirname(first) == f"{box.tmp}/large/pvm/python"
    for level in "large", "large/pvm", "large/pvm/python":
        os.chmod(level, 0o707)
        assert store(shipment).startswith(f"{box.tmp}/.cache/pvm/python/")
        os.chmod(level, 0o700)
    os.chmod(first, 0o707)
    assert store(shipment) != first and not os.path.exists(first)
    for level in "large", ".cache":
        os.chmod(level, 0o707)
    os.symlink("tree", f"pvm-{os.getuid()}")
    with pytest.raises(_cache.Unfit, match=f"agent: .*/pvm-{os.getuid()} is not yours alone"):
        store(shipment)
