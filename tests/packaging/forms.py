# SPDX-License-Identifier: BSD-3-Clause
"""forms.py FORM: installs, uses and removes it in a root that has Debian's PVM 3.4.6.
It prints each step, and fails at the first wrong one. test_forms.py makes the root."""
import json
import os
import pathlib
import re
import shlex
import signal
import sys

import computer
from computer import (DIST, HOME, SOURCE, WORK, documented, expect_files, files, finish, pvmtest,
                      root, user, virtual_machine)
from webbed import exchange

MACHINE = os.uname().machine
ARCHIVE = f"{DIST}/pvm-*-linux-{MACHINE}.tar.gz"
DEBIANS = "pvm pvm-dev libpvm3"
TOOLS = {"deb": "gfortran", "rpm": "rpm", "image": "bubblewrap skopeo umoci",
         "source": "clang-22 make meson xz-utils libuv1-dev libssl-dev libedit-dev libxxhash-dev",
         "wheel": "python3-venv python3-cloudpickle"}
WHEEL_LIBRARIES = {"libbsd": "libbsd0", "libcrypto": "libssl3", "libedit": "libedit2",
                   "libfuse3": "libfuse3-3", "libmd": "libmd0", "libmicrohttpd": "libmicrohttpd12",
                   "libtinfo": "libtinfo6", "libuv": "libuv1"}  # and their packages
OPENSSL_WITH_VAES = 3, 1
# Folders that all programs of a user share.
HOME_FOLDERS = rf"{HOME}/\.local(/bin|/share)? d"


def step(words):
    print(words, flush=True)


def openssl_in(text):
    """The version that `pvmd -t` has printed."""
    return tuple(map(int, re.search(r"OpenSSL (\d+)\.(\d+)", text).groups()))


def use_prefix(prefix):
    user.env.update(PATH=f"{prefix}/bin:/usr/bin", PKG_CONFIG_PATH=f"{prefix}/lib/pkgconfig")


def compile_picture(prefix, options=""):
    user(f"cc -O2 {options} -o picture {prefix}/share/doc/pvm/examples/{{picture,scene,png}}.c "
         "$(pkg-config --cflags --libs pvm3) -lm")


def draw():
    said = user(f"rm -f picture.png; {WORK}/picture -q 1 -o picture.png", "; 0 tiles lost")
    assert len(re.findall(r"(?m)^\S+ +in +1 +[1-9]", said)) == 3, said
    assert (WORK / "picture.png").read_bytes().startswith(b"\x89PNG")


def serve_page():
    step("pvm web serves its page and the hosts")
    with virtual_machine():
        server = user.start("exec pvm web --no-browser --relay")  # root is the client
        lines = pvmtest.Lines(server)
        try:
            port, token = pvmtest.wait_until(lambda: re.search(r":(\d+)/#k=(\w+)", lines.next()),
                                             "an address").groups()
            assert "page.js" in exchange(port, "GET", "/")[1]
            key = json.loads(exchange(port, "POST", "/login", {"token": token})[1])["key"]
            pvmtest.wait_until(lambda: "fresh-2" in exchange(
                port, "GET", "/now", headers={"Authorization": f"Bearer {key}"})[1], "the hosts")
        finally:
            server.send_signal(signal.SIGINT)
        finish(server)


def run_cases(chosen, variables=""):
    """Those of tests/debian. None may be skipped."""
    user(f"{variables} /usr/bin/python3 -m pytest --basetemp={WORK}/pytest -k '{chosen}' "
         f"{SOURCE}/tests/debian/test_{{examples,other_programs}}.py", r"= \d+ passed, \d+ desel")


def run_debians_programs(prefix, lib, pvmd):
    # The root has no X server. In /usr our console and tracer have replaced the original's.
    without = "window or console or tracer" if prefix == "/usr" else "window"
    step("tablix2, slang-pvm, netpipe-pvm and pvm-examples run on 4 hosts")
    run_cases(f"four_hosts and not ({without})",
              f"PVM_TEST_INCLUDE={prefix}/include PVM_TEST_LIB={prefix}/{lib} PVM_TEST_PVMD={pvmd}")


def run_ranks():
    step("pvm mpicc builds a program that also calls PVM, and pvm mpirun runs it on 3 hosts")
    (WORK / "count.c").write_text(documented("docs/mpi.md", "count.c", "c"))
    user("pvm mpicc count.c -o count")
    with virtual_machine():  # the state of a run is the user's, and outlives the package
        user(f"XDG_STATE_HOME={WORK}/state pvm mpirun --host fresh,fresh-1,fresh-2 ./count",
             "total 135")


def expect_private_mpi(paths):
    step("no file has the place of one of Open MPI or MPICH")
    public = re.findall(r"(?m)^(?!.*/(?:pvm3/mpi|doc/pvm)(?:/|$)).*/(?:lib)?(?:mpi|open-).*", paths)
    assert all(f"/pvm3/mpi/libmpi.so.{number}" in paths for number in (40, 12))
    assert not public, public


def run_programs(prefix, lib, installed_by):
    step("the demo's program compiles, and draws on 3 hosts")
    with virtual_machine():
        compile_picture(prefix)
        draw()
    step("pvm run works, and pvm version names the form")
    with virtual_machine():
        user("pvm run -k echo job {} ::: 1 2", "job 1\njob 2\n")
        user("pvm version", installed_by)
    run_ranks()
    run_debians_programs(prefix, lib, f"{prefix}/bin/pvmd")


def run_service(unit):
    step("the commands of the user service start and stop a virtual machine")
    text = pathlib.Path(unit).read_text().replace("%i", "default").replace("%h", str(HOME))
    keys = dict(re.findall(r"(?m)^(\w+)=(.*)", text.replace('="-', '="')))
    daemon = user.start("{Environment} {ExecStart}".format_map(keys))
    daemon.stdout.readline()
    user("pvm add local; pvm conf", "2 hosts")
    user("{Environment} {ExecStop}".format_map(keys))
    finish(daemon)
    computer.expect_no_process()


def run_system_programs(lib, installed_by):
    run_programs("/usr", lib, installed_by)
    serve_page()
    step("tablix2 needs no variable")
    with virtual_machine():
        user(f"tablix2 -n 3 {SOURCE}/tests/debian/helpers/school.xml; test -s result0.xml")
    step("no link is broken, and the agents are there")
    user("find /usr/lib*/pvm3 -xtype l", r"\A\Z")
    user(f"/usr/lib/pvm3/agent/pvmd-{MACHINE} -t")
    run_service("/usr/lib/systemd/user/pvm@.service")


def download():
    """Gives the user the archive and its signature; a release without one gets a test key."""
    user(f"cp {ARCHIVE} .")
    if (DIST / "allowed_signers").exists():
        user(f"cp {DIST}/{{allowed_signers,SHA256SUMS,SHA256SUMS.sig}} .")
    else:
        user("sha256sum *.tar.gz >SHA256SUMS; ssh-keygen -q -t ed25519 -N '' -f key; "
             "ssh-keygen -Y sign -f key -n file SHA256SUMS; "
             "echo pvm $(cat key.pub) >allowed_signers")


def archive():
    before, prefix = files(), HOME / ".local/share/pvm"
    download()
    step("the documented lines verify and install it, as an ordinary user")
    user(documented("docs/install.md", "verify") + documented("docs/install.md", "install.sh"),
         r"(?s)Good .*tar.gz: OK")
    step("a changed archive fails the verification")
    user(f"echo >>$(ls *.tar.gz); ! ({documented('docs/install.md', 'verify')})", "FAILED")
    user("rm -r pvm-*")
    user.env.update(PATH=f"{HOME}/.local/bin:/usr/bin", PKG_CONFIG_PATH=f"{prefix}/lib/pkgconfig")
    run_programs(prefix, "lib", "archive")
    user(documented("docs/install.md", "pvm@.service"))
    run_service(HOME / ".config/systemd/user/pvm@.service")
    step("removing it leaves no file")
    user(f"rm -r ~/.config; {prefix}/install.sh --uninstall")
    expect_files(before, HOME_FOLDERS)


def upgrade_under_job():
    """Installs the same files under a higher version, while the job's master is stopped."""
    root(r"""mkdir /srv/newer; cd /srv/newer
             for deb in ../dist/*.deb; do
                 dpkg-deb -R $deb files
                 sed -i -E 's/^Version: .*|\(= [^)]*/&+1/g' files/DEBIAN/control
                 dpkg-deb -Znone -b files .; rm -r files
             done""")
    job = user.start(f"exec {WORK}/picture -q 36 -s status -o picture.png")
    pvmtest.wait_until((WORK / "status").exists, "the job draws")
    job.send_signal(signal.SIGSTOP)
    root("apt-get install /srv/newer/*.deb", "4 upgraded")
    programs = [pvmtest.executable_of(pid) for pid in computer.processes()]
    assert "/usr/bin/pvmd (deleted)" in programs and job.poll() is None, programs
    job.send_signal(signal.SIGCONT)
    finish(job, "; 0 tiles lost")
    user("pvm add local; pvm delete fresh-1")
    draw()


def deb():
    before = files()
    step("apt installs it over Debian's version")
    root("apt-get install ./*.deb; apt-get check", "3 upgraded, .* 0 to remove")
    run_system_programs(f"lib/{MACHINE}-linux-gnu", "Debian package")
    expect_private_mpi(root(f"dpkg -L {DEBIANS} pvm-agents"))
    step("users have their manual pages without pvm-dev")
    for page in ("pvm-faults pvm-files pvm-mpi pvm-mpp pvm-parallel pvm-python pvm-settings "
                 "pvm_fabric").split():
        root(f"dpkg -S /usr/share/man/man7/{page}.7.gz", r"\Apvm: ")
    step("pkg-config serves Fortran")
    user(f"gfortran {SOURCE}/examples/hello.f90 $(pkg-config --cflags --libs fpvm3)")
    step("pvm mpifort has the module mpi")
    user("echo 'use mpi; call MPI_Init(i); end' >init.f90; pvm mpifort init.f90")
    step("a job outlives an upgrade, and a new host joins after it")
    with virtual_machine():
        upgrade_under_job()
    step("going back to Debian's version leaves no file")
    root(documented("docs/install.md", "--allow-downgrades"), "3 downgraded")
    root("apt-get autopurge")
    expect_files(before)


def rpm():
    root(f"dpkg --purge --force-depends {DEBIANS}; echo /usr/lib64 >/etc/ld.so.conf.d/rpm.conf; "
         "ldconfig")
    before = files()
    step("it provides the library, and needs only glibc 2.17")
    root("rpm -qp --provides *.rpm", re.escape("libpvm3.so.3()(64bit)"))
    needs = root("rpm -qp --requires *.rpm")
    assert max(map(int, re.findall(r"GLIBC_2\.(\d+)", needs))) <= 17, needs
    assert not re.search(r"(?m)^lib(?!(c|m|dl|rt|pthread|[fg]?pvm3)\.so)", needs), needs
    assert "libmpi" not in root("rpm -qp --provides *.rpm")
    expect_private_mpi(root("rpm -qpl *.rpm"))
    step("rpm installs it")  # its database knows none of Debian's packages
    root("rpm -U --nodeps *.rpm; rpm -V --nodeps pvm")
    user.env["PKG_CONFIG_PATH"] = "/usr/lib64/pkgconfig"
    run_system_programs("lib64", "RPM package")
    step("removing it leaves no file")
    root("rpm -e pvm")
    expect_files(before)
    root(f"apt-get install {DEBIANS}")


def conda():
    before, prefix = files(), "/opt/conda/env"
    micromamba = f"/opt/conda/micromamba --offline -y -r /srv/mamba -p {prefix}"
    step("micromamba installs it")
    root(f"{micromamba} install ./pvm-*.conda")
    use_prefix(prefix)
    run_programs(prefix, "lib", "conda package")
    step("removing it leaves no file")
    root(f"{micromamba} remove --force pvm")
    expect_files(before, f"{prefix}/conda-meta/history ")


def start_container(name):
    """Adds a host that runs the image as an engine would, with the user's folder as a volume."""
    process = json.loads((WORK / "bundle/config.json").read_text())["process"]
    adding = user.start(f"pvm add '{name} so=tk ep={WORK}'")
    token, = pvmtest.wait_until(lambda: [path for path in pathlib.Path("/tmp").glob(
        f"pvm-*/default/fresh/join-*-{name}") if path.stat().st_size], "a token")
    container = user.start(
        f"cp -a bundle/rootfs {name}; cat {token} | env -i {shlex.join(process['env'])} bwrap "
        f"--unshare-all --share-net --as-pid-1 --hostname {name} --uid {process['user']['uid']} "
        f"--bind {name} / --proc /proc --dev /dev --ro-bind {WORK} {WORK} "
        f"{shlex.join(process['args'])}")
    pvmtest.wait_until(lambda: (adding.poll(), container.poll()) != (None, None), "it joins")
    assert container.poll() is None, container.communicate()[0]
    finish(adding, "1 successful")
    return container


def image():
    before, prefix = files(), WORK / "master"
    user(f"mkdir {prefix}; tar xf {ARCHIVE} -C {prefix} --strip-components=1")
    use_prefix(prefix)
    step("skopeo converts it, and umoci unpacks it")
    root(f"cd {WORK}; skopeo copy oci-archive:$(ls {DIST}/*-image-*) docker-archive:image.tar; "
         "skopeo copy docker-archive:image.tar oci:oci:pvm; "
         "umoci unpack --image oci:pvm bundle; chmod 755 bundle")
    step("two containers join by token, draw with the master, and end at halt")
    compile_picture(prefix, "-static")
    with virtual_machine("conf"):
        containers = [start_container(name) for name in ("box1", "box2")]
        draw()
    for container in containers:
        finish(container)
    run_debians_programs(prefix, "lib", WORK / "bundle/rootfs/usr/bin/pvmd")  # as by COPY --from
    step("it leaves no file")
    expect_files(before)


def source():
    before = files()
    step("an ordinary user compiles and installs it")
    user(f"tar xf {DIST}/pvm-*.tar.xz; "
         "make -C pvm-*/ install CC=clang-22 PREFIX=~/.local OFFLINE=1 "
         "MESON_OPTIONS=--buildtype=plain")
    use_prefix(HOME / ".local")
    run_programs(HOME / ".local", "lib", "source")
    run_service(HOME / ".local/share/systemd/user/pvm@.service")
    step("removing it leaves no file")
    user("make -C pvm-*/ uninstall")
    expect_files(before, HOME_FOLDERS)


def wheel():
    user("python3 -m venv --system-site-packages ~/env")
    before = files()
    step("pip installs it, and an executor works on 3 hosts")
    user(f"~/env/bin/pip install --no-index --no-cache-dir {DIST}/*.whl")
    user("~/env/bin/python -c 'import pvm\nwith pvm.Executor(hosts=[\"local:2\"]) as ex: "
         "print(sum(ex.map(lambda x: x * x, range(10))))'", "285")
    computer.expect_no_process()
    use_prefix(HOME / "env")
    step("pvm version names the form")
    user("pvm version", "Python wheel")
    serve_page()
    run_ranks()
    step("it brings only the libraries that it must, each with its licence")
    runtime, = HOME.glob("env/lib/*/site-packages/pvm/_runtime")
    brought = {path.name.partition("-pvm")[0] for path in runtime.glob("lib/*-pvm.so*")}
    assert brought == set(WHEEL_LIBRARIES), brought
    assert openssl_in(user(f"{runtime}/bin/pvmd -t")) >= OPENSSL_WITH_VAES
    for name in *WHEEL_LIBRARIES.values(), "libxxhash-dev", "Apache-2.0", "LGPL-2.1":
        assert (runtime / f"licenses/{name}.txt").stat().st_size
    metadata, = runtime.parents[1].glob("pvm-*.dist-info/METADATA")
    assert "LGPL-2.1-or-later" in metadata.read_text()
    assert "LicenseRef" not in metadata.read_text()
    step("it has the daemon and the extension for the other processor")
    user(f"{runtime}/bin/pvmd -bundle list", " aarch64 ")
    user("~/env/bin/python -c 'from pvm._deploy import _archive\n"
         "_archive.package([], \"aarch64\")'")
    assert (runtime / "licenses/agent/glibc").stat().st_size
    step("removing it leaves no file")
    user("~/env/bin/pip uninstall -y pvm")
    expect_files(before)


FORMS = {form.__name__: form for form in (archive, deb, rpm, conda, image, source, wheel)}


def main(name):
    computer.set_up()
    root("apt-get install " + TOOLS.get(name, ""))
    FORMS[name]()
    use_prefix("/usr")
    step("Debian's version is intact, and works again")
    root(f"dpkg --verify {DEBIANS}", r"\A\Z")
    run_cases("original and hello")


if __name__ == "__main__":
    main(sys.argv[1])
