# SPDX-License-Identifier: BSD-3-Clause
"""`pvm web` serves only connections of its own user."""
import os
import sys

import pytest

import pvmtest

pytestmark = [pytest.mark.root, pytest.mark.sanitize, pytest.mark.newer, pytest.mark.threads,
              pytest.mark.generic]


@pytest.fixture
def web(web):
    if not web.build.is_linux():
        pytest.skip("only Linux names the owner of a TCP connection")
    return web.start()


def test_another_user_is_refused_even_with_the_key(web):
    if os.geteuid() != 0:
        pytest.skip("needs root")
    web.serve("--relay")
    web.as_user = []
    client = ("import os, socket, sys; os.setuid(65533); s = socket.socket();"
              "s.connect((b'127.0.0.1', int(sys.argv[1]))); s.send(sys.argv[2].encode());"
              "print(s.recv(999))")
    for method in "GET", "POST", "DELETE":
        outcome = web.run([sys.executable, "-c", client, web.port, (
            f"{method} /now HTTP/1.1\r\nHost: localhost\r\n"
            f"Authorization: Bearer {web.key}\r\n\r\n")])
        assert " 403 " in outcome.out and "another user" in outcome.out, outcome


FOREIGN = """set -e
unshare -n sleep 600 & other=$!
trap 'kill $other' EXIT
until [ "$(readlink /proc/$other/ns/net)" != "$(readlink /proc/$$/ns/net)" ]; do sleep 0.01; done
ip link add name here type veth peer name there netns $other
for side in "1 here env" "2 there nsenter -t $other -n"; do
    set -- $side; number=$1 name=$2; shift 2
    "$@" sh -c "ip address add 10.1.1.$number/24 dev $name; ip link set $name up
                echo 1 >/proc/sys/net/ipv4/conf/all/route_localnet"
done
nsenter -t $other -n ip route add 127.0.0.1 via 10.1.1.1
nsenter -t $other -n "$PYTHON" -c "import http.client
for path in '/', '/now':
    server = http.client.HTTPConnection('127.0.0.1', $PORT)
    server.request('GET', path)
    print(server.getresponse().status)"
"""


def test_only_relay_serves_a_browser_whose_socket_is_not_in_the_table(web):
    """The key still guards."""
    web.as_user = []
    if web.run(["unshare", "-n", "ip", "link", "add", "type", "veth"]).status:
        pytest.skip("needs network namespaces")
    web.env["WSL_DISTRO_NAME"] = "Debian"
    for options, statuses in ([], "403 403"), (["--relay"], "200 401"):
        server = web.popen(["unshare", "-n", "sh", "-c", 'ip link set lo up; exec "$@"', "sh",
                            *pvmtest.AS_USER, web.build.pvm, "web", "--no-browser", "--port=8123",
                            *options])
        assert (b"pvm web --relay" in server.stdout.readline()) == (not options)
        outcome = web.run(["nsenter", "-t", server.pid, "-n", "sh", "-c", FOREIGN],
                          env=dict(web.env, PYTHON=sys.executable, PORT="8123"))
        assert outcome.out.split() == statuses.split(), outcome
        server.terminate()
        server.wait()
