# SPDX-License-Identifier: BSD-3-Clause
"""The rule for the folder of `pvm run` (pvm-files(7)), in single cases."""
import os

import pytest

import fakessh
from computers import Hosts
from desk import Desk
from run_lines import require_system_of, table

pytestmark = [pytest.mark.generic, pytest.mark.seconds(15)]

QUIET = ""  # a copy causes no message
# (line, output, status, part of the messages). Each begins in an empty folder that only this
# computer has; $THERE is north's folder of that name.
LINES = [
    ("""mkdir out lib; echo 'f=10' >lib/s; ln -s lib/s link
        script sim '. ./link; echo $(($1 * f)) >"$(dirname "$0")/out/$1"'
        RUN ./sim ::: 1 2; sed -i s/10/20/ lib/s; RUN $PWD/sim ::: 2 3; ls out; cat out/*
        ls ~/north/home/.cache/pvm""", "1\n2\n3\n10\n40\n60\nfolders\nprograms\n", 0,
     QUIET),
    # A host that comes after an edit gets the script with which the run began.
    ("""script s 'echo old >$1; test $1 = 1 || exit 0; sed -i s/old/new/ s; pvm add north south >&2
          until test -e 2; do sleep .05; done'
        pvm delete north south >&2; pvm run -j1 ./s ::: 1 2; cat 1 2""", "old\nold\n", 0,
     None),
    # Each job finds the folder as it was, whatever the last job of its slot has done.
    ("""mkdir -p d/e; echo a >d/e/f; echo b >g
        RUN --per-host '*' 'cat [g] [d]/e/f; ls -R | wc -l; eval {}; false' ::: 'echo >>g' \\
          'rm -r d' 'mv d x' 'rm -r d; mkdir -p d/e' 'echo >>d/e/f' 'mkdir n; ln g n; echo >>n/g' \\
          'rm g; mkdir g' : |
          paste -s | sed 's/b.a.9.//g; s/b.a.9/same/'; cat g x/e/f""", "same\nb\n\na\n", 0,
     "8 failed"),
    ("""mkdir -p todo/x old; echo 1 >todo/x/1; echo 2 >two; echo 3 >k; echo 4 >old/4
        RUN 'eval {}' ::: 'mv todo done' 'gzip two' 'chmod 751 k' 'rm -r old; echo 5 >old'
        find ./* -type f | sort; stat -c %a k; ls""",
     "./done/x/1\n./k\n./old\n./two.gz\n751\ndone\nk\nold\ntwo.gz\n", 0, "removed 3 files"),
    ("echo 0 >all; RUN 'echo {} >>all' ::: 1 2; cat all*", "0\n1\n2\n", 0, QUIET),
    ("""RUN 'echo a >{}; truncate -s 300M {}; echo b >>{}; truncate -s 600M {}' ::: f
        stat -c %s f; du -m f; head -1 f; dd if=f bs=2 skip=150M count=1 status=none""",
     "629145600\n1\tf\na\nb\n", 0, QUIET),
    ("echo 0 >f; RUN 'ln -sf {} f' ::: g; readlink f", "g\n", 0, QUIET),
    ("echo 0 >f; RUN 'eval {}' ::: 'echo 1 >f' 'rm f'; cat f", "1\n", 0, "it has changed here"),
    ("mkdir ../data; echo 1 >../data/f; ln -s ../data .; RUN 'cat data/f; rm -r data; :' ::: 1"
     "; cat ../data/f; test ! -h data", "1\n1\n", 0, "have removed 1 file"),
    ("""mkdir -p .git __pycache__ env out sub/big; touch .git/a env/pyvenv.cfg out/a b.h5 sub/c.h5
        printf '# none\\n*.h5\\nout/*\\nbig/\\n' >.pvmignore; echo sub >.gitignore
        RUN 'find . | sort | xargs; mkdir __pycache__; : >__pycache__/{}; echo new >out/a' ::: 1
        cat out/a; ls __pycache__; pvm run --dry-run -S north true ::: 1 2>&1 | grep -c 'out/$'""",
     ". ./.gitignore ./.pvmignore ./out ./sub\nnew\n1\n", 0, "without being sent"),
    (r"""mkdir -p a/b/raw c/d e; touch a/b/x.log a/keep.log c/d/f e/f raw top a/top '#'
        printf '\xef\xbb\xbf*.log \r\n\r\n!keep.log\r\n**/raw/\n \nc/**\n./top\n#\n/e' >.pvmignore
        RUN 'find * | sort | xargs; : {}' ::: 1""", "# a a/b a/keep.log a/top c raw\n", 0,
     QUIET),
    # A file that the job was not sent is kept, unless it is equal.
    ("""mkdir out; echo out/ >.pvmignore; echo old | tee out/1 out/2 >../up; echo 3 >out/3
        RUN 'mkdir -p out; echo {} >out/{}' ::: 1 2 3 2>&1 | grep -o 'being sent'
        script s 'ls -A; mkdir out; echo 4 | tee out/1 >../up'; RUN ./s ::: 4; cat out/* ../up
        cd .pvm-replaced; grep . out/*; cat .$(dirname $OLDPWD)/up.earlier1""",
     "being sent\n.pvmignore\ns\n4\n2\n3\n4\nout/1.earlier1:old\nout/1.earlier2:1\n"
     "out/2.earlier1:old\nold\n", 0, "without being sent yours"),
    ("""echo a >a; echo old | tee log >named; RUN --transfer --return named 'cat {} >named' ::: a
        RUN --detach --name a --transfer 'cat {} >log' ::: a >/dev/null
        pvm runs a wait >/dev/null; pvm runs a remove >/dev/null; cat named log .pvm-replaced/*""",
     "a\na\nold\nold\n", 0, "which is now .pvm-replaced/log.earlier1"),
    ("echo 1 >f; RUN 'ln -s $(pwd -P)/f {}' ::: link; cat link", "1\n", 0, QUIET),
    ("echo 1 >f; RUN 'mkdir {}; ln -s $(pwd -P)/f {}/link; chmod a-w {}' ::: d; chmod u+w d"
     "; cat d/link", "1\n", 0, QUIET),
    # A file of the cache is sent again only if it is damaged, and earlier states go.
    ("""echo first >a; echo b >b; echo c >c; RUN true ::: 1
        cd $(dirname $(grep -rlxI first ~/north/home/.cache/pvm/folders)); cache=$PWD
        b=$(ls -i $(grep -lx b *)); chmod u+w *; echo x >$(grep -lx c *); cd - >/dev/null
        echo second >a; RUN cat ::: a b c; cd $cache; grep -c first * | grep -c :1
        [ "$(ls -i $(grep -lx b *))" = "$b" ]""", "second\nb\nc\n0\n", 0, QUIET),
    # A directory that is too large, or the home: jobs get what the command names.
    ("""truncate -s 3G big; mkdir -p in/d out; echo 1 | tee in/a in/d/b 'c c' >unnamed
        script sim 'cat "$1" >$2'; RUN ./sim {} out/{#} ::: in/a 'c c'
        echo in/d/b | RUN ./sim {} out/3; echo in/d | RUN 'cat {}/b >>out/3'
        RUN 'cat in/*/b {} >out/4' ::: in/a; grep -c . out/*""",
     "out/1:1\nout/2:1\nout/3:2\nout/4:2\n", 0, QUIET),
    ("""truncate -s 3G big; echo 1 | tee a >b; pvm run --dry-run -S north cat a big ::: 1 2>&1 |
        grep -o 'only what the command names\\|  [a-z]*$'""",
     "only what the command names\n  a\n", 0, None),
    ("""truncate -s 3G big; echo 1 >a; echo 2 >b
        echo a | RUN --detach --name a 'cp {} {}.out' >/dev/null; pvm runs a wait >/dev/null
        echo b | pvm runs a add >/dev/null; pvm runs a wait >/dev/null; cat *.out
        pvm runs a remove >/dev/null""", "1\n2\n", 0, None),
    ("cd; echo a >in; RUN 'cp {} made' ::: in; cat made; ls north/home | grep -cx made; rm in made",
     "a\n0\n", 0, QUIET),
    # A directory of the host's own.
    ("""mkdir -p $THERE; echo new >f; echo old >$THERE/f; script s 'cat f >$1'
        RUN ./s ::: 1; RUN --return {} ./s ::: 2; RUN --workdir . cat ::: f
        RUN --detach --name a ./s ::: 3 >/dev/null 2>&1; pvm runs a wait >/dev/null 2>&1
        pvm runs a remove >/dev/null 2>&1; cat 1 2 3; ls $THERE""", "old\nnew\nnew\nnew\nf\n", 0,
     QUIET),
    ("mkdir -p $THERE; script s 'echo $1'; RUN --workdir . ./s ::: 1", "1\n", 0, QUIET),
    ("""mkdir ../bin; echo k=1 >../bin/k; script ../bin/s 'cat "${0%/*}"/k; :'
        PATH=$(dirname $PWD)/bin:$PATH RUN s ::: 1""", "", 255, "bin/k beside a program that runs"),
    ("""mkdir -p $THERE bin; echo new >f; echo old >$THERE/f; show() { cat f; }; export -f show
        script bin/tool 'echo old'; cp -r bin $THERE; script bin/tool 'echo new'
        PATH=$PWD/bin:$PATH
        for line in 'sort {} | uniq' 'cd .; cat {}' show 'tool {} | cat'; do
            RUN "$line" ::: f; done
        RUN {} ::: bin/tool""", "new\n" * 5, 0, QUIET),
    # Another build of a program.
    ("""mkdir -p ../bin $THERE/../bin; PATH=$(dirname $PWD)/bin:$PATH; script ../bin/tool 'echo new'
        script $THERE/../bin/tool 'echo old'; RUN tool ::: 1""", "new\n", 0, QUIET),
    # Paths that lead out of the copy; test_outside_files.py has more.
    ("""mkdir -p env/bin; : >env/pyvenv.cfg; ln -s $(command -v python3) env/bin/python
        RUN env/bin/python ::: 1""", "", 255, "A venv is never copied"),
    ("""mkdir sub; echo 1 >in; script ../up 'cat in'
        RUN 'cd sub && cat ../in; cd ..; ../up {}' ::: 1""", "1\n1\n", 0, QUIET),
    ("OUT=$PWD/out RUN 'mkdir $OUT; echo {} >$OUT/a' ::: 1; cat out/a", "1\n", 0, QUIET),
    # Options that name files.
    ("echo a >f; RUN --bf f 'echo {} >f; echo $(cat f; ls)' ::: 1 2", "1 f\n2 f\n", 0, "as f.job2"),
    ("echo a >f; : >g; RUN --bf f ls ::: .", "", 255, "whose g was not sent"),
    ("truncate -s 17M f; RUN --bf f 'echo {} >>f' ::: 1", "", 1, "Permission denied"),
    # Detached.
    ("""echo 1 >in; mkdir out; script sim 'cat in >out/$1; rm -f gone'; : >gone
        RUN --detach --name a ./sim ::: x >/dev/null; pvm runs a wait >/dev/null; echo 2 >in
        pvm runs a add y >/dev/null; pvm runs a wait >/dev/null; cat out/*; ls
        pvm runs a remove >/dev/null""", "1\n2\nin\nout\nsim\n", 0, "removed 1 file"),
    ("""RUN --detach --name a 'until rm $PVM_TMP/go; do sleep .05; done; echo {} >first' ::: 1
        RUN --detach --name b --after a 'cat first >second; : {}' ::: 1; : >~/north/go
        pvm runs b wait; pvm runs a remove --force; pvm runs b remove; grep -x 1 second""",
     None, 0, "has sent it, after the earlier runs"),
    ("""echo 1 >f; pvm run --detach --name a --only-hosts -S : cat ::: f >/dev/null 2>&1
        pvm runs a wait >/dev/null; grep -rlc pvm-folder ~/.local/state | wc -l
        pvm runs a remove --force >/dev/null""", "0\n", 0, None),
    ("pvm run -n 3 true", "", 0, QUIET),
]
PRELUDE = """script() { printf '#!/bin/sh\\n%s\\n' "$2" >"$1"; chmod +x "$1"; }
mkdir p; cd p; THERE=~/north$PWD; """


@pytest.fixture(scope="module")
def common_desk(build):
    if not fakessh.has_namespaces():
        pytest.skip("no user namespaces")
    with Desk(build) as desk:
        hosts = Hosts(desk)
        for name in "north", "south":
            hosts.make(name)
        desk.start().sh("pvm add north south")
        yield desk
        desk.sh("pvm halt")


@table("line, out, status, err", LINES)
def test_line(corner, line, out, status, err):
    require_system_of(line, corner.build)
    if err == "Permission denied" and os.geteuid() == 0:
        pytest.skip("root may write any file")
    corner.sh(PRELUDE + line.replace("RUN", "pvm run -kj1 --only-hosts -S north"), out, status, err)
