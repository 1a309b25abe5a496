# SPDX-License-Identifier: BSD-3-Clause
"""Computers with their own kernel, systemd and disk, under QEMU, for the tests in tests/guests.

    with guestbed.Bed(build, 2) as (g1, g2):
        g1.user("pvm run -S g2 echo ::: a")  # a script for bash; returns its output, or fails
        g1.login("pvm run --detach ...")     # likewise in a session of logind, which then ends
        g2.root("systemctl start nfs-server")
        g1.user("pvm runs d wait", check=False).status
        g1.cut_power()                       # what its kernel has not written to the disk is lost
        g1.boot()

The guests g1, g2, ... have the system of guestimage.py, and PVM with its Python package in
/usr/local. USER and root log in from each to all. /home, /tmp, /var/tmp and /srv are on the guest's
own ext4 disk, and outlast a cut; all else, such as /etc, is as new after a boot. The disk has no
cache that a cut would lose. The network is a bridge in a namespace of the bed, with no way out.

The processor is emulated, because a virtual computer may have a /dev/kvm under which no guest ever
boots. That is about twenty times slower, so start few programs. Only one guest of each shape ever
boots. Its memory is saved, and all others begin there.
"""
import ctypes
import json
import os
import pathlib
import platform
import shlex
import shutil
import signal
import socket
import subprocess
import sys
import tempfile
import time
import uuid

import guestimage
from guestimage import HOME, NETWORK, PLAIN_PORT, USER, command
from pvmtest import Failure, Outcome, wait_until

LIMIT_S = 600  # of one step
MEGABYTES = 1024
PREFIX = "/usr/local"
PR_SET_PDEATHSIG = 1
TOOLS = {"qemu-system-x86_64": "qemu-system-x86", "mmdebstrap": "mmdebstrap", "mke2fs": "e2fsprogs",
         "ip": "iproute2", "ssh": "openssh-client", "nsenter": "util-linux"}
# With random addresses the emulator would translate a program again at each of its starts.
KERNEL_OPTIONS = ("console=ttyS0 quiet panic=-1 net.ifnames=0 mitigations=off init_on_alloc=0 "
                  "cryptomgr.notests nowatchdog no_timer_check tsc=reliable norandmaps")
# With the instructions that make ciphers and checksums cheap, but none that are slow to emulate.
EMULATED = ("-accel", "tcg", "-cpu", "qemu64,+ssse3,+sse4.1,+sse4.2,+popcnt,+aes,+pclmulqdq")

# Makes a copy of the saved memory one certain guest.
IDENTITY = """
date -s @{now} >/dev/null
echo {name} >/proc/sys/kernel/hostname
echo {boot_id} >/run/boot_id
mount --bind /run/boot_id /proc/sys/kernel/random/boot_id
ip link set eth0 address 52:54:00:00:77:{number:02x} up
ip address add {address}/24 dev eth0
mount -t ext4 -o ro /dev/vdb /usr/local
mount -t ext4 /dev/vdc /mnt
[ -d /mnt/home ] || {{ cp -a --parents /home /tmp /var/tmp /srv /mnt; sync; }}
for folder in /home /tmp /var/tmp /srv; do mount --bind /mnt$folder $folder; done
"""


def reason_not():
    """Why there can be no guests, or None."""
    if os.geteuid() != 0:
        return "needs root"
    if platform.machine() != "x86_64" or not guestimage.release():
        return "the guests need Debian on x86-64"
    for program, package in TOOLS.items():
        if not guestimage.tool(program):
            return package + " is not installed"
    if not os.path.exists("/dev/net/tun") or subprocess.run(
            ["unshare", "--net", "--mount", "--pid", "--fork", "true"], check=False).returncode:
        return "the kernel has no namespaces or no tap devices here"
    return None


def end_with_parent():
    ctypes.CDLL(None).prctl(PR_SET_PDEATHSIG, signal.SIGKILL)


def make_disk(path, *options):
    command("mke2fs", "-q", "-t", "ext4", "-E", "lazy_itable_init=0,lazy_journal_init=0", *options,
            path, "1G")


class Emulator:
    """A QEMU process with its monitor, and the line to the shell in the guest."""

    def __init__(self, guest, *options):
        bed, self.log = guest.bed, guest.log
        pairs = {name: socket.socketpair() for name in ("monitor", "shell")}
        words = ["qemu-system-x86_64", *bed.shape, "-nodefaults", "-display", "none", "-no-reboot",
                 "-kernel", bed.image / "kernel", "-initrd", bed.image / "initrd",
                 "-device", "vmgenid",  # so each copy of the memory has other random numbers
                 "-serial", f"file:{self.log}", "-serial", "chardev:shell",
                 "-mon", "monitor,mode=control", "-device", "virtio-net-pci,netdev=net,romfile=",
                 "-netdev", f"tap,id=net,ifname={guest.name},script=no,downscript=no", *options]
        for name, (_, far) in pairs.items():
            words += ["-chardev", f"socket,id={name},fd={far.fileno()}"]
        for path, mode in ((bed.image / "root", "readonly=on"), (bed.product, "readonly=on"),
                           (guest.disk, "cache=unsafe")):
            words += ["-drive", f"file={path},if=virtio,format=raw,{mode}"]
        self.process = bed.popen(words, pass_fds=[far.fileno() for _, far in pairs.values()])
        self.lines = {}
        for name, (near, far) in pairs.items():
            with near, far:
                near.settimeout(LIMIT_S)
                self.lines[name] = near.makefile("rw", errors="replace")

    def tell(self, name, text):
        print(text, file=self.lines[name], flush=True)

    def hear(self, name):
        if line := self.lines[name].readline():
            return line
        raise Failure("the emulator has ended: " + self.log.read_text(errors="replace")[-2000:])

    def ask(self, verb, **arguments):
        self.tell("monitor", json.dumps({"execute": verb, "arguments": arguments}))
        while "return" not in (answer := json.loads(self.hear("monitor"))):
            if "error" in answer:
                raise Failure(f"{verb}: {answer['error']}")
        return answer["return"]

    def save(self, path):
        """Waits for the end of the boot, and writes the memory to |path|."""
        while guestimage.READY not in self.hear("shell"):
            pass
        self.ask("qmp_capabilities")
        self.ask("migrate", uri="exec:cat >" + shlex.quote(str(path)))
        wait_until(lambda: self.ask("query-migrate").get("status") == "completed",
                   "the memory is saved", LIMIT_S)

    def run(self, script):
        """For a guest that starts from saved memory."""
        self.ask("qmp_capabilities")
        wait_until(lambda: self.ask("query-status")["running"], "the guest runs", LIMIT_S)
        self.tell("shell", f"(set -e\n{script}) </dev/null; echo status $?")
        said = ""
        while not (line := self.hear("shell")).startswith("status "):
            said += line
        if line.split() != ["status", "0"]:
            raise Failure("the guest does not start: " + said)

    def kill(self):
        self.process.kill()
        self.process.wait()
        for line in self.lines.values():
            line.close()


class Guest:
    def __init__(self, bed, number):
        self.bed, self.number = bed, number
        self.name, self.address = f"g{number}", f"{NETWORK}{number}"
        self.disk, self.log, self.control = (bed.folder / f"{self.name}.{ending}"
                                             for ending in ("disk", "log", "ssh"))
        self.emulator, self.clients = None, []
        make_disk(self.disk)
        bed.ip(f"tuntap add {self.name} mode tap", f"link set {self.name} master bridge0 up")

    def save_memory(self, path):
        self.emulator = Emulator(self)
        self.emulator.save(path)
        self.cut_power()

    def boot(self):
        name = "memory-" + guestimage.key_of(self.bed.shape, command("qemu-system-x86_64",
                                                                     "--version"))
        memory = guestimage.made_once(self.bed.image / name, self.save_memory)
        self.emulator = Emulator(self, "-incoming", "exec:cat " + shlex.quote(str(memory)))
        self.emulator.run(IDENTITY.format(now=time.time(), boot_id=uuid.uuid4(), name=self.name,
                                          number=self.number, address=self.address))
        master = self.ssh("root", "-p", PLAIN_PORT, "-S", self.control, "-M", "-N")
        wait_until(lambda: self.control.exists() or master.poll() is not None, "ssh", LIMIT_S)
        if master.poll() is not None:
            raise Failure(f"no ssh to {self.name}")

    def cut_power(self):
        if self.emulator:
            self.emulator.kill()
        for client in self.clients:
            client.kill()
            client.wait()
        self.emulator, self.clients = None, []
        self.control.unlink(missing_ok=True)

    def ssh(self, account, *words, **more):
        image = self.bed.image
        options = (f"UserKnownHostsFile={image / 'known_hosts'}", "HostKeyAlias=guest",
                   "BatchMode=yes", "LogLevel=error", *guestimage.CHEAP_SSH.splitlines())
        self.clients.append(self.bed.popen(
            ["ssh", "-F", "none", "-i", image / "key", *("-o" + option for option in options),
             f"{account}@{self.address}", *words], **more))
        return self.clients[-1]

    def start(self, way, script, **more):
        """The Popen of |script|, run as by the method with the name |way|. A cut ends it."""
        if way == "login":
            return self.ssh(USER, "--", script, **more)
        if way == "user":
            script = (f"cd {HOME}; HOME={HOME} USER={USER} LOGNAME={USER} exec setpriv "
                      f"--reuid={USER} --regid={USER} --clear-groups bash -c {shlex.quote(script)}")
        return self.ssh("root", "-p", PLAIN_PORT, "-S", self.control, "--", script, **more)

    def run(self, way, script, text="", check=True):
        """Its output; without |check| its Outcome. |text| is its input."""
        child = self.start(way, script, stdin=subprocess.PIPE, stdout=subprocess.PIPE,
                           stderr=subprocess.PIPE)
        streams = child.communicate(text.encode(), timeout=LIMIT_S)
        outcome = Outcome(child.returncode, *(data.decode(errors="replace") for data in streams))
        if check and outcome.status != 0:
            raise Failure(f"on {self.name}: {script}\n{outcome}")
        return outcome.out if check else outcome

    def root(self, script, **more):
        return self.run("root", script, **more)

    def user(self, script, **more):
        """As USER in HOME, unseen by logind, which is cheaper than a login."""
        return self.run("user", script, **more)

    def login(self, script, **more):
        return self.run("login", script, **more)


class Bed:
    """|count| guests. With |numa_nodes| their processors and memory are dealt out to that many.
    |programs| of the build are put into /usr/local/bin."""

    def __init__(self, build, count=1, processors=1, numa_nodes=1, programs=()):
        self.build, self.count, self.programs = build, count, programs
        self.image = guestimage.get(build)
        self.shape = [*EMULATED, "-smp", f"{processors},sockets={processors}", "-m", MEGABYTES,
                      "-append", KERNEL_OPTIONS]
        each = processors // numa_nodes
        for node in range(numa_nodes if numa_nodes > 1 else 0):
            self.shape += [
                "-object", f"memory-backend-ram,id=m{node},size={MEGABYTES // numa_nodes}M",
                "-numa", f"node,memdev=m{node},cpus={node * each}-{node * each + each - 1}"]
        self.folder = self.product = self.network = None
        self.guests = []

    def __enter__(self):
        try:
            self.folder = pathlib.Path(tempfile.mkdtemp(prefix="pvmg-"))
            self.product = self.folder / "product"
            self.install(self.folder / "prefix")
            make_disk(self.product, "-O", "^has_journal", "-d", self.folder / "prefix")
            self.make_network()
            for number in range(1, self.count + 1):
                self.guests.append(Guest(self, number))
                self.guests[-1].boot()
        except BaseException:
            self.__exit__()
            raise
        return self.guests

    def __exit__(self, *unused):
        for guest in self.guests:
            guest.cut_power()
        if self.network:
            self.network.communicate()
        shutil.rmtree(self.folder)

    def install(self, prefix):
        """Fills what will be PREFIX."""
        shutil.copytree(self.build.stage, prefix, symlinks=True)
        for program in self.programs:
            shutil.copy(program, prefix / "bin")
        package = self.build.folder / "python" / "pvm"
        if package.exists():
            folder = prefix / "lib/python{}.{}/dist-packages/pvm".format(*sys.version_info)
            shutil.copytree(package, folder, ignore=shutil.ignore_patterns("*.p", "__pycache__"))
            (folder.parents[1] / "stage").symlink_to(PREFIX)  # where it looks for the libraries
            command(sys.executable, "-m", "compileall", "-q", "-s", prefix, "-p", PREFIX, folder)

    def make_network(self):
        """The namespace lasts as long as a process that waits for the end of its input."""
        self.network = subprocess.Popen(["unshare", "--net", "sh", "-c", "echo; exec cat"],
                                        stdin=subprocess.PIPE, stdout=subprocess.PIPE)
        if not self.network.stdout.readline():
            raise Failure("no namespace for the network")
        self.ip("link add bridge0 up type bridge", f"address add {NETWORK}254/24 dev bridge0")

    def in_network(self, words):
        return ["nsenter", "--net", "--target", str(self.network.pid), *map(str, words)]

    def ip(self, *lines):
        command(*self.in_network([guestimage.tool("ip"), "-batch", "-"]), input="\n".join(lines))

    def popen(self, words, stdin=subprocess.DEVNULL, **more):
        """Starts a program in the bed's network. It does not outlive this process."""
        return subprocess.Popen(self.in_network(words), stdin=stdin, preexec_fn=end_with_parent,
                                **more)
