# SPDX-License-Identifier: BSD-3-Clause
"""Hosts whose loaders refuse PVM or the user's programs get the libraries too."""
import shlex
import shutil
import sys

import pytest

import fakeslurm
import fakessh
import pvmtest
import systems

pytestmark = [pytest.mark.newer, pytest.mark.seconds(20)]

# It needs libuv, which stands for any library of the system, and a version of glibc 2.35.
PROGRAM = r"""
    #include <pwd.h>
    #include <stdio.h>
    #include <stdlib.h>
    #include <sys/epoll.h>
    #include <unistd.h>
    const char *uv_err_name(int);
    int main(int argc, char **argv)
    {
        epoll_pwait2(-1, NULL, 0, NULL, NULL);
        if (argc > 2)
            return system(argv[2]) != 0;
        printf("%s %s\n", uv_err_name(-2), *argv[1] == '?' ? getpwuid(54321)->pw_name : argv[1]);
    }
"""
TASK = r"""
    #include <pvm3.h>
    #include <stdio.h>
    const char *uv_err_name(int);
    int main(int argc, char **argv)
    {
        int child;
        if (argc > 1 && (pvm_spawn(argv[0], argv + 2, PvmTaskHost, argv[1], 1, &child) != 1 ||
                         pvm_recv(child, 1) < 0))
            return 1;
        if (pvm_parent() > 0)
            pvm_psend(pvm_parent(), 1, "", 0, PVM_BYTE);
        else
            puts(uv_err_name(-2));
        return pvm_exit();
    }
"""
# It looks beside itself in all usual ways, and starts itself again.
BESIDE = r"""
    #include <dlfcn.h>
    #include <libgen.h>
    #include <stdio.h>
    #include <stdlib.h>
    #include <sys/epoll.h>
    #include <unistd.h>
    const char *uv_err_name(int);
    int main(int argc, char **argv)
    {
        char link[4096] = "";
        epoll_pwait2(-1, NULL, 0, NULL, NULL);
        if (argc < 3)
            return execl("/proc/self/exe", argv[0], uv_err_name(-2), "", NULL);
        readlink("/proc/self/exe", link, sizeof(link));
        char *own[] = {realpath(argv[0], NULL), link, realpath("/proc/self/exe", NULL)};
        for (int i = 0; i < 3; i++)
            printf("%d", chdir(dirname(own[i])) == 0 && access("a.so", F_OK) == 0);
        printf("%d%d\n", !!dlopen("a.so", RTLD_NOW), !!dlopen("$ORIGIN/b.so", RTLD_NOW));
        return dlopen("none.so", RTLD_NOW) || !fopen("written", "w") || !dlerror();
    }
"""
OWN = "-Llib -Wl,--no-as-needed -lown"
THERE = "pvm run -S old --no-local -k"
SENT = "so yours were sent too"


@pytest.fixture
def old(vm, hosts):
    vm.ordinary += [r".*copied pvmd", f".*{SENT}", ".*that came with PVM", ".*needs a sent C"]
    del vm.env["PVM_DPATH"]
    vm.write("m.c", PROGRAM)
    vm.sh("cc m.c -o m -luv")
    return hosts.make("old")


def lack_libuv(host):
    systems.without_library(host, host.vm.folder / "m", "libuv.so.1")


def compile_beside(vm):
    vm.write("bin/beside.c", BESIDE)
    vm.sh("""cd bin; cc beside.c -o beside -luv '-Wl,-rpath,$ORIGIN' &&
             cc -shared -x c /dev/null -o a.so && cp a.so b.so""")


def share_folder(vm, host):
    fakessh.own_view(vm.home, host.name).mkdir(parents=True, exist_ok=True)
    vm.write("../login", fakessh.script(shared=[vm.folder], has_own_name=True))


def compile_task(vm, flags=""):
    vm.write("task.c", TASK)
    vm.sh(f"cc task.c -o task -I{vm.build.source}/include -L{vm.build.lib} "
          f"-Wl,-rpath,{vm.build.lib} -lpvm3 -luv {flags}")


def test_the_daemon_gets_the_c_library_once_and_check_tells_it(vm, old):
    systems.older_libc(old)
    vm.sh(f"{THERE} echo ::: 1", "1\n", err="its C library does not suit PVM, so yours was sent")
    assert not list(old.home.glob(".cache/pvm/*/new.*"))
    lack_libuv(old)
    vm.write("new.c", 'int sigabbrev_np(int); int main(void) { sigabbrev_np(1); }')
    told = vm.sh("cc new.c -o new && pvm check old").out
    assert told.count("libs    note") == 1 and "came with PVM" not in told
    assert "libc    note" in told and "will be sent too" in told and "libuv.so.1" in told
    assert not list(old.home.glob(".cache/pvm/programs/*/borrowed"))
    assert "pvm" in old.sh("~/.local/bin/pvm --version").out


@pytest.mark.full
def test_a_missing_library_travels_alone_and_the_hosts_programs_do_not_get_it(vm, old):
    lack_libuv(old)
    assert "C library" not in vm.sh(f"{THERE} ./m ::: 1", "ENOENT 1\n", err="): libuv.so.1").err
    done = vm.sh(f"{THERE} ./m 1 ::: 'env; cat /proc/self/maps'")
    assert "libc.so" in done.out and "borrowed" not in done.out and SENT not in done.err


@pytest.mark.parametrize("is_shared", [False, pytest.param(True, marks=pytest.mark.full)])
@pytest.mark.parametrize("lacks_libc", [True, pytest.param(False, marks=pytest.mark.full)])
def test_a_program_runs_among_its_files_however_it_is_started(vm, old, is_shared, lacks_libc):
    if lacks_libc:
        systems.older_libc(old, "GLIBC_2.35")
    else:
        lack_libuv(old)
    if is_shared:
        share_folder(vm, old)
    compile_beside(vm)
    vm.write("job", "#!/bin/sh\ncd bin && timeout 100 ./beside && cksum beside")
    vm.sh("pvm add old")
    vm.sh(f"{THERE} ./job ::: 1", "11111\n" + vm.sh("cd bin; cksum beside").out, err=SENT)
    vm.sh(f"rm bin/written && {THERE} bin/beside ::: 1", "11111\n")
    if pvmtest.FULL:
        for words in "::: bin/beside", "{} ::: bin/beside", "'./m 1 true && bin/beside' ::: 1":
            vm.sh(f"rm bin/written && {THERE} {words}", "11111\n")
        option = "" if is_shared else "--copy-folder"
        for words in "bin/beside", "nice bin/beside":
            vm.sh(f"rm bin/written && pvm -np 1 -S old --no-local {option} {words}", "11111\n")


@pytest.mark.full
@pytest.mark.parametrize("run_path", ["'$ORIGIN/../lib'", "$PWD/lib"])
def test_a_program_with_its_own_library_runs_among_its_files_or_fails(vm, old, run_path):
    compile_beside(vm)
    link = f"cc bin/beside.c -o bin/beside -luv {OWN} -Wl,-rpath,'$ORIGIN':{run_path}"
    vm.sh(f"mkdir lib && cp bin/a.so lib/libown.so && {link} && pvm add old")
    for option in "", "--copy-folder", "--same-path":
        assert "cache" not in vm.sh(f"{THERE} {option} bin/beside ::: 1", "11111\n").err
    vm.sh(f"cp lib/libown.so . && {THERE} bin/beside ::: 1", "11111\n")  # by a starter
    vm.sh(f"{THERE} $PWD/bin/beside ::: 1", status=255, err="use a relative path")
    vm.sh(f"{link}:$HOME && mv lib/libown.so ~ && {THERE} bin/beside ::: 1", status=255,
          err="beside a program that runs from PVM's cache")


@pytest.mark.full
def test_a_job_with_its_own_library_spawns_itself(vm, old):
    vm.start().sh("mkdir lib && cc -shared -x c /dev/null -o lib/libown.so && pvm add old")
    compile_task(vm, f"{OWN} -Wl,-rpath,$PWD/lib")
    for option in "", "--copy-folder":
        vm.sh(f"{THERE} {option} ./task old old ::: h0", "ENOENT\n")


def test_a_copied_program_and_a_loaded_library_get_what_they_need(vm, old):
    lack_libuv(old)
    vm.write("job", f"""
        #!/bin/sh
        mkdir run; cp m run/renamed; run/renamed 1; cp m /tmp/far; /tmp/far 2; rm -r run
        {sys.executable} -Sc 'import ctypes; print(bool(ctypes.CDLL("./m.so").uv_err_name))'
    """)
    vm.sh(f"cc -shared -fPIC m.c -o m.so -luv && {THERE} ./job ::: 1", "ENOENT 1\nENOENT 2\nTrue\n")
    if pvmtest.FULL:
        vm.sh("pvm -np 1 -S old --no-local --copy-folder ./job", "ENOENT 1\nENOENT 2\nTrue\n")


@pytest.mark.full
def test_a_pool_loads_a_library_of_the_folder_or_names_the_remedy(vm, old):
    lack_libuv(old)
    vm.sh("cc -shared -fPIC m.c -o m.so -luv && chmod -x m.so && rm m")
    done = vm.python("""
        import ctypes, pvm
        with pvm.Executor(1, hosts=["old"], copy_folder=True) as ex:
            there = ex.options(host="old")
            print(there.submit(lambda: bool(ctypes.CDLL("./m.so").uv_err_name)).result())
            print(there.submit(ctypes.CDLL, "libnone.so").exception().__notes__)
    """)
    assert done.out.startswith("True\n") and "install that library on old" in done.out


@pytest.mark.full
def test_a_debugger_follows_programs_with_and_without_sent_libraries(vm, old):
    if not shutil.which("gdb"):
        pytest.skip("needs gdb")
    lack_libuv(old)
    vm.write("plain.c", "int main(int argc, char **argv) { return argc; }")
    vm.write("job", "#!/bin/sh\ngdb -batch -ex 'break main' -ex 'run a' -ex 'print argc' ./$1")
    build = "cc -g -fdebug-prefix-map=$PWD=."  # gdb reads the source
    done = vm.sh(f"{build} plain.c -o plain; {build} m.c -o m -luv; {THERE} ./job ::: plain m")
    assert done.out.count("$1 = 2\n") == 2, done


@pytest.mark.full
def test_a_further_start_does_not_read_a_large_program(vm, old):
    lack_libuv(old)
    vm.write("job", "#!/bin/sh\n./m 1 true; ./m 1 'grep rchar /proc/$PPID/io'")
    done = vm.sh(f"truncate -s 30M m && {THERE} ./job ::: 1")
    assert int(done.out.split()[1]) < 1 << 20


@pytest.mark.full
def test_a_program_that_may_not_find_itself_is_named(vm, old):
    systems.older_libc(old, "GLIBC_2.35")
    compile_beside(vm)
    vm.sh(f"{THERE} bin/beside ::: 1", err="/proc/self/exe names another file")
    assert "/proc/self/exe" not in vm.sh(f"{THERE} ./m ::: 1").err


@pytest.mark.full
def test_an_installation_in_the_hosts_home_is_found(vm, old):
    shutil.copytree(vm.build.bin.parent, old.home / ".local", symlinks=True)
    old.as_root(f"mount -t tmpfs none {vm.build.bin}")
    vm.sh(f"{THERE} echo ::: 1", "1\n")
    assert not list(old.home.glob(".cache/pvm/*/pvmd"))


@pytest.mark.full
def test_a_script_starts_a_program_at_the_users_path(vm, old):
    lack_libuv(old)
    vm.write("job", f"#!/bin/sh\n{vm.folder}/m $1 && ./m 1 true $(seq 600)")
    vm.sh(f"{THERE} --same-path ./job ::: 1", "ENOENT 1\n", err=SENT)


@pytest.mark.full
def test_own_libraries_and_run_paths_work_in_place_and_output_stays_clean(vm, old):
    systems.older_libc(old, "GLIBC_2.35")
    compile_beside(vm)
    libc = systems.libraries_of("/bin/sh")["libc.so.6"].rpartition("/")[0]
    vm.sh(f"""pvm add old; cd bin; cp a.so libown.so; cc beside.c -o beside -luv -L. \
              -Wl,--no-as-needed -lown '-Wl,--disable-new-dtags,-rpath,$ORIGIN:{libc}'""")
    vm.sh(f"{THERE} bin/beside ::: 1", "11111\n")
    vm.write("job", "#!/bin/sh\n./m 1 2>&1; ./m 2 <&- 2>&-")
    vm.sh("pvm -np 1 -S old --no-local --copy-folder ./job", "ENOENT 1\nENOENT 2\n")


@pytest.mark.full
def test_a_program_that_gets_the_daemons_c_library_is_named(vm, old):
    systems.older_libc(old)
    vm.write("new.c", 'int sigabbrev_np(int); int main(void) { sigabbrev_np(1); }')
    vm.sh(f"cc new.c -o new && {THERE} ./new ::: 1", err="new, which gets the one that came with")


@pytest.mark.full
def test_jobs_get_no_hook_where_all_programs_load(vm, old):
    vm.write("audit.c", """
        #include <sys/stat.h>
        int la_version(int version) { return mkdir("/tmp/audited", 0700), version; }
    """)
    vm.sh("""cc -shared -fPIC audit.c -o audit.so &&
             cc m.c -o unused -luv '-Wl,--audit,$ORIGIN/audit.so'""")
    assert "LD_PRELOAD" not in vm.sh(f"{THERE} ::: env").out
    assert not (old.tmp / "audited").exists()


@pytest.mark.full
def test_no_changed_binary_comes_back_and_a_job_may_build_its_own(vm, old):
    systems.older_libc(old, "GLIBC_2.35")
    vm.sh("pvm add old; cp m before")
    vm.sh(f"{THERE} './m {{}} && cp m first' ::: 1", "ENOENT 1\n", err="and the C library")
    vm.sh(f"{THERE} 'cp m second && ./m {{}}' ::: 2", "ENOENT 2\n")
    vm.sh("cmp before m && cmp m first && cmp m second")
    vm.sh(f"{THERE} 'cp /bin/echo m && ./m {{}}' ::: 3", "3\n")


@pytest.mark.full
@pytest.mark.parametrize("flags", ["-no-pie", "-s -z now"])
def test_a_library_of_the_user_with_a_run_path_finds_what_was_sent(vm, old, flags):
    systems.older_libc(old, "GLIBC_2.35")
    lack_libuv(old)
    vm.sh(f"""cc -shared -fPIC m.c -o libown.so -luv -Wl,--enable-new-dtags,-rpath,/none &&
              cc {flags} -o outer -L. -lown -Wl,-rpath,$PWD""")
    vm.sh(f"{THERE} ./outer ::: 1", "ENOENT 1\n", err=SENT)


@pytest.mark.full
def test_tasks_spawn_themselves_on_hosts_without_any_c_library(vm, old, hosts):
    systems.busybox(old)
    systems.busybox(hosts.make("older"))
    compile_task(vm)
    vm.start().sh("pvm add old older")
    vm.sh("./task old old older h0", "ENOENT\n", err=SENT)


@pytest.mark.full
def test_a_detached_run_borrows_from_the_users_computer(vm, old):
    lack_libuv(old)
    vm.sh(f"pvm add old && {THERE} --detach --name far ./m ::: 1 2")
    vm.sh("pvm runs far wait >&2 && pvm runs far fetch", "ENOENT 1\nENOENT 2\n")


@pytest.mark.full
def test_accounts_are_found_by_the_hosts_own_module(vm, old):
    vm.write("nss.c", """
        #include <pwd.h>
        int _nss_lab_getpwuid_r(uid_t uid, struct passwd *user)
        {
            *user = (struct passwd){"ada", "*", uid, uid, "", "/", "/bin/sh"};
            return 1;
        }
    """)
    vm.sh(f"cc -shared -fPIC nss.c -o {old.home}/libnss_lab.so.2")
    vm.sh(f"/sbin/ldconfig -X -C {old.home}/cache {old.home}", status=None)
    systems.replace_file(old, "/etc/ld.so.cache", (old.home / "cache").read_bytes())
    systems.replace_file(old, "/etc/nsswitch.conf", b"passwd: lab\nhosts: files\n")
    systems.older_libc(old, "GLIBC_2.35")
    vm.sh(f"{THERE} ./m ::: '?'", "ENOENT ada\n", err=SENT)


@pytest.mark.faults
def test_what_cannot_work_is_told_with_its_remedy(vm, old):
    vm.write("trap.c", "#include <signal.h>\nint main(void) { return raise(SIGILL); }")
    vm.sh("""cc trap.c -o trap && cc -shared trap.c -o stub.so -Wl,-soname,libnvidia-none.so.1 &&
             cc -o gpu stub.so && pvm add old""")
    for line, words in [(f"{THERE} ./gpu ::: 1", "drivers are not sent; install it there"),
                        ("pvm spawn -old ./gpu", "drivers are not sent; install it there"),
                        (f"{THERE} ./trap ::: 1", "compile without -march=native")]:
        done = vm.sh(line, status=None)
        assert done.status != 0 and words in done.out + done.err


def test_python_works_with_the_hosts_c_library(vm, old):
    systems.older_libc(old, own_programs=[sys.executable])
    assert vm.python("""
        import pvm
        with pvm.Executor(2, hosts=["old"]) as ex:
            maps = ex.options(host="old").submit(lambda: open("/proc/self/maps").read()).result()
        print("for-old-libc" in maps)
    """).out == "True\n"


@pytest.mark.full
def test_a_library_that_lacks_a_function_is_replaced_only_if_the_start_needs_that(vm, old):
    vm.sh("cc -shared -x c /dev/null -o empty.so -Wl,-soname,libuv.so.1")
    systems.replace_file(old, systems.libraries_of(vm.folder / "m")["libuv.so.1"],
                         (vm.folder / "empty.so").read_bytes())
    old.as_root(f"mount -t tmpfs none {vm.build.bin}")
    vm.sh("cc m.c -o m -luv -z lazy && pvm add old")
    assert SENT not in vm.sh(f"{THERE} ./m 1 ::: true").err
    vm.sh(f"{THERE} ./m ::: 1", status=1, err="link with -Wl,-z,now")
    vm.sh(f"cc m.c -o m -luv -Wl,-z,now && {THERE} ./m ::: 1", "ENOENT 1\n", err=SENT)


@pytest.mark.faults
@pytest.mark.full
def test_compute_nodes_that_are_older_than_their_login_host(vm, old, hosts):
    node, slurm = hosts.make("node"), vm.home / "slurm"
    node.as_root = (mounts := []).append
    systems.older_libc(node)
    lack_libuv(node)
    fakeslurm.install(slurm, 2)
    (slurm / "hooks/task").write_text("enter=" + str(vm.write("../enter", f"""#!/bin/sh
        exec {shlex.join(fakessh.in_namespaces("m", "; ".join(mounts)))} "$@" """)))
    vm.env.update(PATH=f"{slurm}/bin:{vm.env['PATH']}", SLURM_CONF=str(slurm / "nodes"),
                  FAKE_SLURM=str(slurm))
    vm.sh("pvm run -S 'local slurm=1' --no-local ./m ::: 1", "ENOENT 1\n", err=SENT)
    compile_task(vm)
    vm.sh("pvm -np 2 -S 'local slurm=1' --no-local ./task", "ENOENT\n" * 2, err=SENT)


@pytest.mark.full
@pytest.mark.parametrize("lacks_libc", [False, True])
def test_a_library_that_the_job_chooses_goes_before_the_one_that_was_sent(vm, old, lacks_libc):
    if lacks_libc:
        systems.older_libc(old, "GLIBC_2.35")
    lack_libuv(old)
    vm.write("own.c", 'const char *uv_err_name(int code) { return "chosen"; }')
    vm.sh(f"cc -shared -fPIC own.c -o {old.home}/libuv.so.1")
    vm.sh(f"{THERE} 'export LD_LIBRARY_PATH=$HOME; ./m {{}}' ::: 1", "chosen 1\n")
    vm.sh("cc m.c -o m -luv '-Wl,--enable-new-dtags,-rpath,$ORIGIN'")
    vm.sh(f"{THERE} './m 1; cp ~/libuv.so.1 .; ./m {{}}' ::: 2", "ENOENT 1\nchosen 2\n")


@pytest.mark.full
@pytest.mark.faults
def test_python_on_musl_is_refused_with_the_remedy(vm):
    """The words are those of musl's own loader about the extension."""
    vm.write("open.c", """
        #include <dlfcn.h>
        #include <stdio.h>
        int main(int argc, char **argv) { dlopen(argv[1], RTLD_NOW); puts(dlerror()); }
    """)
    if vm.sh("musl-gcc open.c -o open", status=None).status:
        pytest.skip("musl-tools is not installed")
    words = vm.sh(f"./open {vm.build.folder}/python/pvm/_core.abi3.so").out
    assert "uses the C library musl" in vm.python(f"""
        from pvm._base._launch import explain_failure
        print(explain_failure("alpine", {words!r}))
    """).out
