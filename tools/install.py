#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""`make install`: checks the prefix, builds only the files that are installed, and installs them.

    PREFIX=DIR [DESTDIR=DIR] [JOBS=N] install.py BUILD [meson option...]
    PREFIX=DIR [DESTDIR=DIR] [JOBS=N] install.py BUILD --agents

The second form is `make agents`. It adds the files for hosts with the other processor to an
installation. A later `make install` renews them.

Under sudo only the installation and ldconfig run as root, and the build folder stays the user's.
The last lines name what was left out.
"""
import json
import os
import pathlib
import pwd
import shlex
import shutil
import subprocess
import sys
from typing import Any

SOURCE = pathlib.Path(__file__).resolve().parent.parent
AGENTS = "lib/pvm3/agent"
# option, its installed target, what that is, Debian package
OPTIONAL = (("web", "pvmweb", "`pvm web`", "libmicrohttpd-dev"),
            ("fabric", "pvm3fabric", "the fabric, the fast network between nodes", "libfabric-dev"),
            ("fuse", "pvm-fs", "your software on other hosts, and --share-folder", "libfuse3-dev"),
            ("fortran", "pvm3.mod", "`use pvm3` in Fortran", "gfortran"))


def objection(destination: pathlib.Path) -> str:
    """The reason why nothing can be installed in |destination|, or ""."""
    if (destination / "include").resolve() == SOURCE / "include":
        return f"installing in {destination} would overwrite the source directory {SOURCE}"
    existing = next(p for p in (destination, *destination.parents) if os.path.exists(p))
    if not existing.is_dir():
        return f"{existing} is not a directory"
    if not any(os.access(p, os.W_OK) for p in (existing, destination / "bin")):
        return f"you may not write to {existing}"
    return ""


def introspect(build: pathlib.Path, topic: str) -> Any:
    return json.loads((build / "meson-info" / f"intro-{topic}.json").read_text())


def builder_of(build: pathlib.Path) -> dict[str, Any]:
    """Arguments for subprocess: the user who called sudo, if that user can build in |build|."""
    if os.geteuid() != 0 or os.environ.get("SUDO_UID", "0") == "0":
        return {}
    try:
        user = pwd.getpwuid(int(os.environ["SUDO_UID"]))
    except (KeyError, ValueError):
        return {}
    builder: dict[str, Any] = dict(
        user=user.pw_uid, group=user.pw_gid,
        extra_groups=os.getgrouplist(user.pw_name, user.pw_gid),
        env=dict(os.environ, HOME=user.pw_dir, USER=user.pw_name, LOGNAME=user.pw_name))
    existing = next(p for p in (build, *build.parents) if p.exists())
    probe = ["sh", "-c", 'test -w "$0" && test -r "$1"', str(existing), str(SOURCE / "meson.build")]
    return builder if subprocess.call(probe, **builder) == 0 else {}


def hand_back(build: pathlib.Path, builder: dict[str, Any]) -> None:
    """Gives the builder what root has made there, such as the log of `meson install`."""
    if builder and (build / "meson-private").is_dir():
        for _, folders, files, fd in os.fwalk(build):
            for name in folders + files:
                if os.lstat(name, dir_fd=fd).st_uid == 0:
                    os.chown(name, builder["user"], builder["group"], dir_fd=fd,
                             follow_symlinks=False)


def configure(build: pathlib.Path, prefix: str, options: list[str],
              builder: dict[str, Any]) -> None:
    subprocess.check_call([SOURCE / "tools" / "setup.sh", build, f"--prefix={prefix}", *options],
                          **builder)
    if any(o["name"] == "prefix" and o["value"] != prefix
           for o in introspect(build, "buildoptions")):
        subprocess.check_call(["meson", "configure", build, f"-Dprefix={prefix}"], **builder)
    # This updates the list of targets. Meson prints some pages, which matter only if it fails.
    subprocess.check_output(["ninja", "-C", build, "build.ninja"], text=True, **builder)


def install(build: pathlib.Path, builder: dict[str, Any]) -> None:
    targets = [os.path.relpath(target["filename"][0], build)
               for target in introspect(build, "targets") if target["installed"]]
    subprocess.check_call([SOURCE / "tools" / "compile.py", build, *targets], **builder)
    subprocess.check_output(["meson", "install", "-C", build, "--no-rebuild", "--quiet"], text=True)


def install_agents(build: pathlib.Path, destination: pathlib.Path, builder: dict[str, Any]) -> None:
    subprocess.check_call([SOURCE / "tools" / "agents.sh", build / "agents"], **builder)
    made, folder = build / "agents/agent", destination / AGENTS
    shutil.copytree(made, folder, dirs_exist_ok=True)
    log = build / "meson-logs/install-log.txt"  # for `make uninstall`
    if log.exists() and f"{destination}/bin/pvmd\n" in (listed := log.read_text()):
        paths = sorted((folder / path.relative_to(made) for path in made.rglob("*")), reverse=True)
        log.write_text("".join(f"{path}\n" for path in (*paths, folder)) + listed)
    print(f"installed the files for hosts with the other processor in {folder}")


def tell_loader() -> None:
    """Linux finds a library in /usr/local/lib only by the cache of ldconfig."""
    ldconfig = shutil.which("ldconfig", path=os.pathsep.join([*os.get_exec_path(), "/sbin"]))
    if sys.platform == "linux" and os.geteuid() == 0 and ldconfig and subprocess.call([ldconfig]):
        print("ldconfig failed; programs may need LD_LIBRARY_PATH")


def tell_use(prefix: str) -> None:
    if f"{prefix}/bin" not in os.get_exec_path():
        print(f"to use it: export PATH={shlex.quote(prefix + '/bin')}:$PATH")
    if os.environ.get("SHELL", "").endswith("zsh") and prefix != "/usr/local":
        print("for completion, before compinit in ~/.zshrc: "
              f"fpath+=({shlex.quote(prefix + '/share/zsh/site-functions')})")
    folder = prefix + "/lib/pkgconfig"
    if " " in prefix:
        print("the prefix has a blank, at which aimk and $(pkg-config ...) split it; to compile, "
              "quote -I and -L yourself")
    elif prefix not in ("/usr", "/usr/local") and os.path.isdir(folder):
        print(f"to compile: export PKG_CONFIG_PATH={shlex.quote(folder)}; "
              "cc program.c $(pkg-config --cflags --libs pvm3)")


def name_left_out(build: pathlib.Path) -> None:
    installed = {target["name"] for target in introspect(build, "targets") if target["installed"]}
    options = {option["name"]: option["value"] for option in introspect(build, "buildoptions")}
    for option, target, what, package in OPTIONAL:
        if target not in installed and options[option] != "disabled":
            package = package if sys.platform == "linux" else package.removesuffix("-dev")
            print(f"left out: {what}; install {package} and run `make install` again")


def main() -> None:
    build = pathlib.Path(sys.argv[1]).resolve()
    # Not every shell expands the ~ of PREFIX=~/folder.
    prefix = os.path.abspath(os.path.expanduser(os.environ.get("PREFIX", "")))
    staging = os.environ.get("DESTDIR", "")
    if staging:
        staging = os.environ["DESTDIR"] = os.path.abspath(os.path.expanduser(staging))
    destination = pathlib.Path(staging + prefix)
    reason = objection(destination) if os.environ.get("PREFIX") else "PREFIX is empty"
    only_agents = sys.argv[2:] == ["--agents"]
    if only_agents and not (destination / "bin/pvmd").exists():
        sys.exit(f"make: {destination} has no PVM; give the PREFIX of `make install`")
    if only_agents and reason:
        sys.exit(f"make: {reason}; use sudo")
    if reason:
        sys.exit(f"make: {reason}; name another directory: make install PREFIX=$HOME/.local")
    print(f"building in {build}", flush=True)
    builder = builder_of(build)
    try:
        hand_back(build, builder)
        if only_agents:
            return install_agents(build, destination, builder)
        configure(build, prefix, sys.argv[2:], builder)
        install(build, builder)
        if (build / "agents/agent").is_dir() and (destination / AGENTS).is_dir():
            install_agents(build, destination, builder)
    except subprocess.CalledProcessError as failure:
        sys.exit(f"{failure.output or ''}make: {failure.cmd[0]} failed; its reason is above")
    except KeyboardInterrupt:
        sys.exit(130)
    finally:
        hand_back(build, builder)
    if not staging:
        tell_loader()
    print(f"installed in {destination}")
    if not staging:
        tell_use(prefix)
    name_left_out(build)


if __name__ == "__main__":
    main()
