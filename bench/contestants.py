# SPDX-License-Identifier: BSD-3-Clause
"""Runs the measures for each contestant: this project, the original PVM, two MPIs, UCX, libfabric's
own benchmark, and the floors.

play(measure, scale) returns {metric: figure} from the method named after the measure's kind. It
raises Lacking or Failed otherwise. Each call has its own virtual machine, unless it uses keep().
"""
import contextlib
import dataclasses
import glob
import math
import os
import pathlib
import re
import resource
import shutil
import subprocess
import sys
import time

HERE = pathlib.Path(__file__).resolve().parent
sys.path.insert(0, str(HERE.parent / "tests" / "lib"))
import mppbed  # noqa: E402
import pvmtest  # noqa: E402

STEP_S = 150
MEET_S = 20
SETTLE_S = 1
UCX_PORT = 13337
# All contestants use this provider and this interface as the network of the compute nodes.
FABRIC = "tcp;ofi_rxm"
ON_LOOPBACK = {"FI_TCP_IFACE": "lo"}
CC = os.environ.get("CC", "cc")
# Some programs include our private headers, which are C23. An older mpicc knows only this spelling.
COMPILER = ["-D_GNU_SOURCE", "-std=c2x", "-O2"]
CORES = sorted(os.sched_getaffinity(0))


class Failed(Exception):
    """A program of a contestant failed; the text has its last words."""


class Lacking(Failed):
    """The contestant cannot run this measure here, mostly because a program is not installed."""


def need(*programs):
    if missing(*programs):
        raise Lacking(missing(*programs))


def failure_of(name, status, text):
    lines = [line for line in text.splitlines() if line.strip("-= ")]
    return Failed(f"{name}: exit {status}: {lines[-1] if lines else 'no output'}")


def stop(process):
    """SIGTERM comes first, so that mpirun ends its ranks."""
    process.terminate()
    with contextlib.suppress(subprocess.TimeoutExpired):
        process.wait(MEET_S)
    process.kill()


def run(command, stdin=subprocess.DEVNULL, **options):
    """Returns the standard output of a command, or raises Failed."""
    name = pathlib.Path(command[0]).name
    with subprocess.Popen(command, text=True, stdin=stdin, stdout=subprocess.PIPE,
                          stderr=subprocess.PIPE, **options) as process:
        try:
            out, err = process.communicate(timeout=STEP_S)
        except subprocess.TimeoutExpired as late:
            raise Failed(f"{name}: not done after {STEP_S} s") from late
        finally:
            stop(process)
    if process.returncode != 0:
        raise failure_of(name, process.returncode, err or out)
    return out


def values(text):
    """Lines "name value" as a dictionary."""
    return {words[0]: float(words[1]) for words in map(str.split, text.splitlines())
            if len(words) == 2}


def missing(*programs):
    gone = [program for program in programs if not shutil.which(program)]
    return f"no {' and no '.join(gone)}" if gone else None


def listens(port):
    """Returns whether a process listens on that TCP port."""
    ends = [pathlib.Path("/proc/net", name) for name in ("tcp", "tcp6")]
    return any(re.search(f":{port:04X} 0+:0000 0A", end.read_text()) for end in ends
               if end.exists())


@contextlib.contextmanager
def usual_file_limit():
    """The original's spawn takes longer the more files may be open; most users may have 1,024."""
    soft, hard = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (min(soft, 1024), hard))
    try:
        yield
    finally:
        resource.setrlimit(resource.RLIMIT_NOFILE, (soft, hard))


def netpipe_arguments(chunk, out):
    # NetPIPE's own sizes between the bounds, and those near them (-p 3); a fixed number of repeats.
    low, high, repeats = chunk
    return ["-l", str(low), "-u", str(high), "-n", str(repeats), "-o", str(out)]


def node_words(size, scale):
    """The long warm-up covers loading libfabric and connecting."""
    return [f"size={size}", "mode=psend", f"ms={scale['ms']}", f"warm={scale['meet_ms']}"]


def netpipe_results(out):
    """{size: µs} of a file that NetPIPE wrote: "bytes Mibit/s seconds". The rate has more digits
    than the time."""
    rows = [line.split() for line in out.read_text().splitlines()] if out.exists() else []
    found = {row[0]: int(row[0]) * 8e6 / (float(row[1]) * 2 ** 20) for row in rows
             if len(row) == 3 and 0 < float(row[1]) < math.inf}
    if not found:
        raise Failed("NetPIPE wrote no result")
    return found


def milliseconds(action):
    begin = time.monotonic()
    action()
    return {"ms": (time.monotonic() - begin) * 1e3}


class Contestant:
    def __init__(self, name, work):
        self.name = name
        self.work = work / re.sub(r"\W", "", name)
        self.work.mkdir()
        self.kept, self.keeping = None, contextlib.ExitStack()

    def keep(self, start):
        """Enters the context that |start| returns, once until rest()."""
        if not self.kept:
            self.kept = self.keeping.enter_context(start())
        return self.kept

    def rest(self):
        self.kept = None
        self.keeping.close()

    def absent(self):
        """Returns the reason why the contestant cannot run on this machine, or None."""
        return None

    def takes_part(self, measure):
        return self.name in measure.who

    def play(self, measure, scale):
        if self.absent():
            raise Lacking(self.absent())
        try:
            if callable(measure.kind):
                return measure.kind(self, measure, scale)
            return self.play_kind(measure, scale)
        except pvmtest.Failure as failure:
            raise Failed(str(failure)) from failure

    def play_kind(self, measure, scale):
        return getattr(self, "play_" + measure.kind)(measure, scale)

    def play_busy(self, measure, scale):
        """Runs a pattern while one other process computes, for as long as this one lives."""
        loop = f"while kill -0 {os.getpid()}; do :; done"
        with subprocess.Popen(["/bin/sh", "-c", loop], start_new_session=True) as neighbour:
            try:
                words = f"{measure.words} neighbour={neighbour.pid}"
                return self.play_patterns(dataclasses.replace(measure, words=words), scale)
            finally:
                neighbour.kill()

    def compile(self, target, sources, *more, compiler=CC):
        path = self.work / target
        if not path.exists():
            run([compiler, *COMPILER, "-o", str(path), *[str(HERE / s) for s in sources], *more])
        return str(path)

    def many_tasks(self, name, words):
        """Runs a floor whose processes load an empty shared library in place of ours."""
        self.compile("libempty.so", [], "-shared", "-xc", os.devnull)
        program = self.compile(name, [name + ".c"], f"-L{self.work}", "-Wl,--no-as-needed",
                               "-lempty")
        return values(run([program, *words], cwd=self.work,
                          env=dict(os.environ, LD_LIBRARY_PATH=str(self.work))))


class Floor(Contestant):
    """The machine itself, without a library. Of |build| it takes only the cipher."""

    def __init__(self, name, work, build):
        super().__init__(name, work)
        self.build = build

    def takes_part(self, measure):
        return bool(measure.floor) or super().takes_part(measure)

    def play_kind(self, measure, scale):
        if measure.kind == "netpipe":
            low, high, _ = scale["heat"]
            return {str(size): self.floor([measure.floor, str(size)], scale["data_ms"])["p50_us"]
                    for size in measure.metrics if low <= size <= high}
        return self.floor(measure.floor.format(**scale).split(),
                          scale["asleep_ms" if measure.floor == "wake" else "ms"])

    def distance_us(self):
        """Returns the time in which a cache line goes from one core to the other now."""
        return self.floor(["line"], 2)["p50_us"]

    def floor(self, words, ms):
        if words[0] in ("answer", "tasks"):
            return self.many_tasks("floor_tasks", words)
        program = self.compile("floor", ["floor.c"])
        return values(run([program, *words], env=dict(os.environ, MS=str(ms))))


class OverSsh(Contestant):
    """Tools that work through ssh. |build| serves only to make the hosts."""

    def __init__(self, name, work, build, *programs):
        super().__init__(name, work)
        self.build, self.programs = build, programs

    def absent(self):
        return missing(*self.programs)


class Ucx(Contestant):
    """UCX's own benchmark; the number of repeats is fitted to about the time of the others."""

    def absent(self):
        return missing("ucx_perftest")

    def takes_part(self, measure):
        return bool(measure.ucx)

    def play_kind(self, measure, scale):
        size = int(measure.ucx.split()[-1])
        repeats = max(20, min(scale["ucx"] // 20, scale["ucx"] * 50 // size))
        command = ["ucx_perftest", "-p", str(UCX_PORT)]
        with subprocess.Popen(command, stdout=subprocess.DEVNULL,
                              stderr=subprocess.DEVNULL) as server:
            try:
                pvmtest.wait_until(lambda: listens(UCX_PORT) or server.poll() is not None,
                                   "ucx_perftest listens", MEET_S)
                text = run([*command, "127.0.0.1", "-t", *measure.ucx.split(), "-n", str(repeats),
                            "-w", str(repeats // 10), "-f", "-v"])
            finally:
                server.terminate()
        # iterations, p50 and two average latencies, two bandwidths, two message rates
        row = [float(word) for word in text.strip().splitlines()[-1].split(",")]
        if "per_s" in measure.metrics:
            return {"per_s": row[-1]}
        return {"p50_us": row[1], "us": row[3]}


class Pingpong(Contestant):
    """fi_pingpong runs all of its sizes, because the first one includes the time to connect."""
    PORT = 47592  # its default

    def absent(self):
        return missing("fi_pingpong")

    def play_nodes(self, measure, scale):
        command = ["fi_pingpong", "-p", FABRIC, "-e", "rdm", "-m", "tagged", "-S", "all",
                   "-I", str(scale["fi_trips"])]
        env = dict(os.environ, **ON_LOOPBACK)
        with subprocess.Popen(command, env=env, stdout=subprocess.DEVNULL,
                              stderr=subprocess.DEVNULL) as server:
            try:
                pvmtest.wait_until(lambda: listens(self.PORT) or server.poll() is not None,
                                   "fi_pingpong listens", MEET_S)
                rows = [line.split() for line in run([*command, "127.0.0.1"], env=env).splitlines()]
            finally:
                server.terminate()
        # bytes, sent, acknowledged, in all, seconds, MB/s, µs one way, transfers
        times = {row[0]: float(row[6]) for row in rows[1:]}
        names = {size: f"{size >> 20}m" if size >= 1 << 20 else f"{size >> 10}k" if size >= 1024
                 else str(size) for size in measure.metrics}
        return {size: times[name] for size, name in names.items()}


class Mpi(Contestant):
    """The launcher always gets |arguments|, inside one host also |local|, and |yielding| when ranks
    share a core. |build| serves only to make hosts."""
    BINDING = {"pin=spread": "core", "pin=none": "none", "pin=one": "none"}

    def __init__(self, name, work, build, kind, netpipe, arguments=(), local=(), yielding=()):
        super().__init__(name, work)
        self.build = build
        self.launcher, self.compiler, self.netpipe = f"mpirun.{kind}", f"mpicc.{kind}", netpipe
        self.arguments, self.local, self.yielding = arguments, local, yielding

    def absent(self):
        return missing(self.launcher)

    def program(self, source, *more):
        need(self.compiler)
        return self.compile(source, [source + ".c", *more], compiler=self.compiler)

    def patterns(self):
        return self.program("patterns", "collectives.c", "world_mpi.c")

    def mpirun(self, words):
        """Returns the launcher's command for the n= and pin= among |words|."""
        count = next((word[2:] for word in words if word.startswith("n=")), "2")
        more = next((["--bind-to", self.BINDING[w]] for w in words if w in self.BINDING), [])
        if "pin=one" in words or int(count) > len(CORES):
            if not self.yielding:
                raise Lacking("it cannot yield to ranks on the same core")
            more = ["--bind-to", "none", *self.yielding]
        return [self.launcher, *self.arguments, *self.local, *more, "-np", count]

    def play_netpipe(self, measure, scale):
        need(self.netpipe)
        out = self.work / "out"
        out.unlink(missing_ok=True)
        run([*self.mpirun(measure.command(scale)), self.netpipe,
             *netpipe_arguments(scale["heat"], out)], cwd=self.work)
        return netpipe_results(out)

    def play_patterns(self, measure, scale):
        words = measure.command(scale)
        return values(run([*self.mpirun(words), self.patterns(), *words], cwd=self.work))

    def play_job(self, measure, scale):
        self.patterns()
        return milliseconds(lambda: self.play_patterns(measure, scale))

    def play_spawn(self, measure, scale):
        """Standard input stays open, so that the launcher forwards nothing to an ended rank."""
        command = [self.launcher, *self.arguments, "-np", measure.command(scale)[1], "/bin/true"]
        # Open MPI 4.1 starts many ranks by threads, and then hangs if they end at once.
        env = dict(os.environ, OMPI_MCA_odls_base_cutoff="100000")
        reader, writer = os.pipe()
        with open(reader, "rb") as silent, open(writer, "wb"):
            return milliseconds(lambda: run(command, silent, env=env))

    def play_nodes(self, measure, scale):
        program = self.patterns()
        command = [self.launcher, *self.arguments, "--mca", "pml", "cm", "--mca", "mtl", "ofi",
                   "--mca", "mtl_ofi_provider_include", FABRIC, "-np", "2", program]
        env = dict(os.environ, **ON_LOOPBACK)
        return {size: values(run([*command, "ping", *node_words(size, scale)], env=env))["us"]
                for size in measure.metrics}


class Pvm(Contestant):
    """NPpvm is Debian's unmodified binary; LD_LIBRARY_PATH selects its library."""

    def __init__(self, name, work, build, tree):
        super().__init__(name, work)
        self.build, self.tree, self.more = build, tree, {}

    def machine(self, hosts=1):
        """A context manager for a running machine. Tasks of host i use its environments[i]."""
        raise NotImplementedError

    def program(self, source, *more):
        lib = self.tree.lib if not self.tree.missing() else self.build.lib
        return self.compile(source, [source + ".c", *more], f"-I{self.tree.include}", f"-L{lib}",
                            "-lgpvm3", "-lpvm3")

    def patterns(self):
        return self.program("patterns", "collectives.c", "world_pvm.c")

    def task(self, machine, command):
        outcome = machine.run(command, STEP_S, env=dict(machine.env, **self.more))
        if outcome.status != 0:
            raise failure_of(pathlib.Path(command[0]).name, outcome.status,
                             outcome.err or outcome.out)
        return values(outcome.out)

    def run_program(self, program, measure, scale, hosts=1):
        with self.machine(hosts) as machine:
            return self.task(machine, [program, *measure.command(scale)])

    def play_patterns(self, measure, scale):
        return self.run_program(self.patterns(), measure, scale)

    def play_spawn(self, measure, scale):
        return self.run_program(self.program("spawner"), measure, scale)

    def play_growth(self, measure, scale):
        return self.run_program(self.program("growth"), measure, scale)

    def play_hosts(self, measure, scale):
        return self.run_program(self.program("adder"), measure, scale)

    def play_job(self, measure, scale):
        """Includes the start and the halt of the daemon, as the time of mpirun does."""
        program = self.patterns()

        def job():
            with self.machine() as machine:
                self.task(machine, [program, *measure.command(scale)])
                machine.halt()
        return milliseconds(job)

    def play_old(self, measure, scale):
        program = self.program("old_ways")
        hosts, *words = measure.command(scale)
        with usual_file_limit(), self.machine(int(hosts)) as machine:
            return self.task(machine, [program, *words])

    def play_direct(self, measure, scale):
        program = self.patterns()
        with self.machine(2) as machine:
            machine.env["BENCH_DIRECT"] = "1"
            return self.task(machine, [program, *measure.command(scale)])

    def play_netpipe(self, measure, scale):
        return self.netpipe(measure, scale, 1, {})

    def play_across(self, measure, scale):
        shim = self.compile("route.so", ["route_shim.c"], "-shared", "-fPIC")
        return self.netpipe(measure, scale, 2, {"LD_PRELOAD": shim})

    def netpipe(self, measure, scale, hosts, more):
        need("NPpvm", "taskset")
        bound = [["taskset", "-c", str(core)] if "pin=spread" in measure.words else []
                 for core in (CORES[0], CORES[1 % len(CORES)])]
        out = self.work / "out"
        out.unlink(missing_ok=True)
        with self.machine(hosts) as machine:
            environments = [dict(one, **more) for one in machine.environments]
            pvmtest.wait_until(lambda: self.game(machine, environments, bound, scale["heat"], out),
                               "the two NPpvm meet", MEET_S)
        return netpipe_results(out)

    def game(self, machine, environments, bound, chunk, out):
        """Returns False if the two NPpvm did not find each other: each looks only once."""
        receiver = machine.popen([*bound[0], "NPpvm",
                                  *netpipe_arguments(chunk, self.work / "receiver")],
                                 env=environments[-1], stdout=subprocess.DEVNULL,
                                 stderr=subprocess.DEVNULL)
        try:
            while receiver.poll() is None:
                time.sleep(0.02)
                sender = machine.run([*bound[1], "NPpvm", "-h", "localhost",
                                      *netpipe_arguments(chunk, out)], STEP_S,
                                     env=environments[0])
                if sender.status == 0:
                    receiver.wait(MEET_S)
                    return True
                if "clean machine" not in sender.out + sender.err:
                    raise Failed(f"NPpvm: {sender}")
        except subprocess.TimeoutExpired as late:
            raise Failed("NPpvm: the receiver does not end") from late
        finally:
            receiver.kill()
        return False


class OriginalBuild:
    """The paths of Debian's packages, in the form of pvmtest.Build."""
    pvmd, pvm = pathlib.Path("/usr/bin/pvmd"), pathlib.Path("/usr/bin/pvm")
    helpers = examples = pathlib.Path("/nonexistent")
    lib = pathlib.Path((glob.glob("/usr/lib/*/libpvm3.so.3") + ["/usr/lib/none"])[0]).parent

    @staticmethod
    def is_linux() -> bool:
        return True


class Original(Pvm):
    """Its tasks ask for direct routes, as a program that wants speed would."""
    SPACE = ("ip link set lo up && for i in 1 2 3 4; do ip addr add 10.9.0.$i/32 dev lo; done && "
             "echo ready && exec cat")

    def __init__(self, name, work, tree):
        super().__init__(name, work, OriginalBuild, tree)
        self.more = {"BENCH_DIRECT": "1"}

    def absent(self):
        return missing("/usr/bin/pvmd")

    @contextlib.contextmanager
    def machine(self, hosts=1):
        name = "10.9.0.1" if hosts > 1 else "127.0.0.1"
        more = {"PVM_ROOT": "/usr/lib/pvm3", "PVM_PATH": "/usr/bin"}  # where its group server is
        with pvmtest.Machine(self.build, more, name) as machine:
            machine.environments = [machine.env]
            if hosts > 1:
                self.start_several(machine, hosts)
            else:
                machine.start()
            yield machine

    def start_several(self, machine, hosts):
        """
        Each daemon needs an address outside 127.0.0.0/8, so they run in a network namespace. The
        stand-in for rsh gives each further daemon its own PVM_TMP.
        """
        space = machine.popen(["unshare", "-Urn", "sh", "-c", self.SPACE], stdin=subprocess.PIPE)
        if space.stdout.readline() != b"ready\n":
            words = space.stderr.read().decode().strip()
            raise Failed("no namespace for a second daemon: " + words)
        machine.wrap = ["nsenter", "-t", str(space.pid), "-U", "-n", "--preserve-credentials"]
        shell = machine.tmp / "rsh"
        shell.write_text(f"#!/bin/sh\nexport PVM_TMP={machine.tmp}/$1\nshift\nexec sh -c \"$*\"\n")
        shell.chmod(0o755)
        machine.env["PVM_RSH"] = str(shell)
        machine.start()
        for number in range(2, hosts + 1):
            folder = machine.tmp / f"10.9.0.{number}"
            folder.mkdir()
            machine.environments.append(dict(machine.env, PVM_TMP=str(folder)))
            machine.add(folder.name)
            pvmtest.wait_until(lambda: list(folder.glob("pvmd.*")), f"{folder.name} has a daemon")


class Ours(Pvm):
    def __init__(self, name, work, tree):
        super().__init__(name, work, tree, tree)

    def absent(self):
        return self.build.missing()

    @contextlib.contextmanager
    def machine(self, hosts=1):
        with pvmtest.Machine(self.build) as machine:
            hostfile = machine.tmp / "hosts"
            hostfile.write_text("local\n" * (hosts - 1))
            machine.start(str(hostfile))
            found = pvmtest.wait_until(lambda: self.sockets(machine, hosts), "all hosts are there")
            if hosts > 1:  # a daemon has its socket before it gets tasks
                pvmtest.wait_until(lambda: len(machine.host_names()) == hosts, "all have joined")
            machine.environments = [dict(machine.env, PVMSOCK=str(path)) for path in found]
            yield machine

    @staticmethod
    def sockets(machine, hosts):
        """The sockets of all |hosts| daemons, the master's first, or None when some are missing."""
        own = machine.host_folder(machine.name)
        found = [path for path in own.parent.glob("*/sock") if not path.parent.is_symlink()]
        return sorted(found, key=lambda p: p.parent != own) if len(found) == hosts else None

    def play_nodes(self, measure, scale):
        """The nodes share no memory. The policy of the CM-5 adds a proxy to the route."""
        if measure.words == "native" and not (self.build.lib / "libpvm3fabric.so").exists():
            raise Lacking("built without libfabric")
        program = self.patterns()
        settings = {"native": {"fabric": FABRIC}, "daemon": {"fabric": "off"},
                    "proxy": {"fabric": "off", "policy": "partition", "partition_min": 2}}
        more = mppbed.environment("far", **{"policy": "default", "size": 2,
                                            **settings[measure.words]})
        found = {}
        for size in measure.metrics:
            with pvmtest.Machine(self.build, dict(more, **ON_LOOPBACK)) as machine:
                machine.start()
                words = ["aside", "n=3", *node_words(size, scale)]
                found[size] = self.task(machine, [program, *words])["us"]
        return found

    def play_bare_daemon(self, measure, scale):
        return self.many_tasks("floor_daemon", measure.command(scale))

    def play_static(self, measure, scale):
        try:
            program = self.compile("static", ["spawner.c"], f"-I{self.tree.include}", "-static",
                                   str(self.tree.lib / "libpvm3.a"))
        except Failed as failure:
            raise Lacking("cc -static fails") from failure
        return self.run_program(program, measure, scale)

    def play_idle(self, measure, scale):
        program = self.patterns()
        with self.machine(scale["idle_hosts"]) as machine:
            lead = machine.popen([program, *measure.command(scale)], stdin=subprocess.PIPE)
            if lead.stdout.readline() != b"ready\n":
                raise Failed("idle: " + lead.stderr.read().decode().strip())
            tasks = set(machine.tasks("patterns")) - {lead.pid}
            daemons = [p for p in machine.processes() if p not in tasks and p != lead.pid]
            time.sleep(SETTLE_S)
            before = {pid: activity(pid) for pid in [*tasks, *daemons]}
            time.sleep(scale["idle_s"])
            spent = {pid: [b - a for a, b in zip(before[pid], activity(pid))] for pid in before}
            lead.stdin.close()
            lead.wait(MEET_S)
        return {"task_wakeups": sum(spent[pid][0] for pid in tasks),
                "daemon_wakeups": max(spent[pid][0] for pid in daemons) / scale["idle_s"],
                "cpu_percent": sum(s[1] for s in spent.values()) / 1e7 / scale["idle_s"]}


def activity(pid):
    """How often the threads of a process were woken, and for how many ns they ran."""
    woken = ran_ns = 0
    for thread in pathlib.Path(f"/proc/{pid}/task").iterdir():
        status = (thread / "status").read_text()
        woken += int(re.search(r"\nvoluntary_ctxt_switches:\s*(\d+)", status).group(1))
        ran_ns += int((thread / "schedstat").read_text().split()[0])
    return woken, ran_ns


def make(build, work):
    """Returns all contestants in the order of the columns."""
    tree = pvmtest.Build(build)
    return [
        Ours("ours", work, tree),
        Original("PVM 3.4.6", work, tree),
        Mpi("Open MPI", work, tree, "openmpi", "NPopenmpi",
            ["--allow-run-as-root", "--oversubscribe"],
            ["--mca", "pml", "ob1", "--mca", "btl", "self,vader"],
            ["--mca", "mpi_yield_when_idle", "1"]),
        Mpi("MPICH", work, tree, "mpich", "NPmpich2"),
        Ucx("UCX", work),
        Pingpong("fi_pingpong", work),
        Contestant("Ray", work),
        Contestant("Dask", work),
        OverSsh("rsync, parallel", work, tree, "rsync", "parallel"),
        OverSsh("sshfs", work, tree, "sshfs"),
        Floor("floor", work, tree),
    ]
