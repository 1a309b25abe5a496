# SPDX-License-Identifier: BSD-3-Clause
"""`pvm run` on the lines of GNU parallel and xargs: the same result, or a word on what differs."""
import pytest

from run_lines import ours, table, theirs

pytestmark = pytest.mark.sanitize

# (line with RUN for the program, output)
SAME = [
    ("RUN 'echo {} | tr a b' ::: 'a  c'", "b  c\n"),
    ("f() { echo \"f$1\"; }; export -f f; RUN f {} '|' tr a b ::: 'a c'", "fb c\n"),
    ("seq() { echo mine; }; export -f seq; RUN seq ::: 1", "mine\n"),
    ("RUN V={} printenv V ::: 'a b'", "a b\n"),
    ("RUN cd {} '&&' pwd ::: /", "/\n"),
    ("export P=echo; RUN '$P' ::: a", "a\n"),
    ("f() { printf '<%s>' \"$@\"; }; export -f f; RUN -q f 'a;' '' ::: b", "<a;><><b>"),
    ("RUN {} b ::: 'echo a' echo", "a b\nb\n"),
    ("RUN --gnu -n2 echo '$((1 + 1))' ::: a b $'c\\nd'", "2 a b\n2 c d\n"),
    (r"printf 'a \0b\0c\0d' | RUN -0 -L2 printf [%s]", "[a b][c][d]"),
    ("RUN --halt now,fail=1 ::: 'kill $$' 2>/dev/null; echo $?", "143\n"),
    (r"RUN -0 -r --trim lr printf [%s] ::: $'\n' $'\na\r'", "[a]"),
    ("RUN -L2 printf [%s] ::: 'a ' b c d", "[a b][c][d]"),
    ("RUN --skip-first-line echo ::: a b ::: 1 2", "b 1\nb 2\n"),
    ("RUN -I @ 'echo {} @' ::: a", "{} a\n"),
    ("RUN --gnu -I @ --tag echo {} ::: a", "a\t{} a\n"),
    ("RUN -I @ --tagstring @@ echo ::: a", "aa\ta\n"),
    ("RUN --max-args 2 echo x{}y ::: a b c", "xa by\nxcy\n"),
    ("RUN -N2 printf '%s.' x{}y {2} ::: a b c", "xay.xby.b.xcy."),
    ("RUN -N2 'printf %s. {2} x{}' ::: 'a a' b c", "b.xa a.xb.xc."),
    ("RUN -N2 echo {4} ::: a b ::: 1 2", "2\n2\n"),
    ("RUN -N0 echo {#} {} ::: a b", "1\n2\n"),
    ("seq 5 | RUN -j2 -m echo x{}", "x1 2 3\nx4 5\n"),
    ("seq 5 | RUN -j2 -X echo {#}x{}", "1x1 1x2 1x3\n2x4 2x5\n"),
    ("seq 7 | RUN -j2 -m --max-args 4 echo", "1 2 3 4\n5 6\n7\n"),
    ("seq 5 | RUN --xargs echo", "1 2 3 4 5\n"),
    ("seq 40000 | RUN -X echo word{} | wc -w", "40000\n"),
    ("yes \"it's\" | head -n 5000 | RUN -j1 -m 'echo {} {}' | wc -w", "10000\n"),
    (r"printf 'a \nb\nc\nd' | RUN -L2 printf %s.", "a b.c.d."),
    (r"printf 'a::b\n::' | RUN -d :: printf %s.", "a.b\n."),
    (r"printf 'a\tb' | RUN --delimiter '\t' echo; RUN -d '\054' echo ::: c,d", "a\nb\nc\nd\n"),
    (r"printf 'a b\0' | RUN -d '\0' echo", "a b\n"),
    ("RUN -r echo x ::: '' a", "x a\n"),
    ("seq 2 | RUN --skip-first-line echo", "2\n"),
    ("RUN --trim r echo x{}y ::: ' a '", "x ay\n"),
    ("echo 'a , b' | RUN --trim n -C , echo {1}{2}", "a  b\n"),
    ("seq 99 | RUN --shuf echo >s; sort -nC s || sort -n s | cmp - <(seq 99) && echo mixed; "
     "sort -nC s || echo indeed", "mixed\nindeed\n"),
    ("RUN --shuf echo ::: a b c :::+ 1 2 3 ::: x | sort", "a 1 x\nb 2 x\nc 3 x\n"),
    (r"printf 'a\tb\n1\t2\n' | RUN --header : echo {b}", "2\n"),
    (r"RUN -v --tagstring '{.}\t{#}' echo ::: a.b", "a\t1\techo a.b\na\t1\ta.b\n"),
    ("RUN --tag --dry-run echo ::: a", "a\techo a\n"),
    ("RUN --verbose true ::: a 2>&1; RUN -j1 -t true {%} ::: a 2>&1", "true a\ntrue 1\n"),
    ("RUN --no-notice --willcite --keeporder --linebuffer --jl /dev/null echo ::: a", "a\n"),
    ("RUN --ungroup echo ::: a", "a\n"),
    ("RUN --plus echo {..},{/...},{+/},{+.},{+..},{+...} ::: d.e/a.b.c.z a.b",
     "d.e/a.b,a,d.e,z,c.z,b.c.z\na.b,a.b,,b,,\n"),
    ("RUN --plus echo {%.a},{#a},{/a/x},{1//a/},{:-no} ::: aba.a ''",
     "aba,ba.a,xba.a,b.,aba.a\n,,,,no\n"),
    ("RUN echo {+/} ::: a", "{+/} a\n"),
    (r"for c in '\d+' '[\d]+' '(?:1|2)+'; do RUN -C $c echo {2} ::: ad12b; done", "b\nb\nb\n"),
    (r"for c in '\x1f' '\037' '\x{1f}' '[\x1e-\37]' '\W'; do RUN -C $c echo {2} ::: $'x1f\37b'"
     "; done", "b\n" * 5),
    (r"RUN -C '[\]\-\|]' printf %s. ::: 'a]b-c|d\e'; RUN -C '\x2e|\<' echo ::: 'a.b<c'",
     "a.b.c.d\\e.a b c\n"),
    ("mkdir -p r/s; ln -sfn r/s l; cd l; RUN 'cd ..; ls -d {}' ::: l; "
     "RUN printenv ::: PWD | grep -c /l$", "l\n1\n"),
    ("echo '[[ $1 == a ]] && echo yes' >bare; chmod +x bare; RUN ./bare ::: a", "yes\n"),
]
TABLE = r"printf 'a,b c\n%b' "
# (line, output, status, part of the messages)
TOLD = [
    ("RUN echo {} '>' f ::: a", "a > f\n", 0, '">" as an argument; --shell'),
    ("RUN echo '$HOME' ::: a", "$HOME a\n", 0, "--shell"),
    ("RUN echo '-a 1' ::: a", "-a 1 a\n", 0, "--shell"),
    ("RUN awk \"'{print}'\" ::: /dev/null", "", 1, "--shell"),
    ("RUN -q echo '|' ::: a; RUN awk 'BEGIN {print 1}' ::: a", "| a\n1\n", 0, ""),
    ("ln -s /bin/echo 'my echo'; RUN {} ::: './my echo'; RUN './my echo' ::: a", "\na\n", 0, ""),
    ("RUN {} 'a  b' ::: echo", "a  b\n", 0, "--shell"),
    ("RUN sh -c 'echo {}' ::: a 'b;echo c'", "a\nb\nc\n", 0, 'read "b;echo c" as code'),
    ("""RUN sh -c 'echo "{}"' ::: "it's" '$(echo a)'""", "it's\na\n", 0, '"$(echo a)" as code'),
    (r"RUN -C '\Q.' echo ::: a", "", 255, r"lacks Perl's \Q"),
    ("RUN -C ',(?=a)' echo ::: a", "", 255, "lacks Perl's (?="),
    ("RUN -C ',+?' echo ::: a", "", 255, "lacks Perl's +?"),
    (r"RUN -C '[\D]' echo ::: a", "", 255, r"lacks Perl's \D"),
    ("RUN -C '(,|;)' echo ::: a,b", "a b\n", 0, "a group in --colsep makes no column"),
    (r"RUN -C '[/\]' echo ::: 'a\b'; RUN --csv -C '\x01' echo ::: $'a\1b'", "a b\na b\n", 0, ""),
    (r"printf 'a\rb\r' | RUN echo; printf 'a\r\nb' | RUN echo", "a\nb\na\nb\n", 0, ""),
    (r"printf 'a\nb\rc\n' | RUN echo", "a\nb\nc\n", 0, "line 2: it ends with CR, but earlier"),
    (r"printf 'a\nb\r\n' | RUN echo", "a\nb\n", 0, "line 2: it ends with CR LF, but earlier"),
    (r"touch I $'I\r'; find I? | RUN rm; echo $?; ls I", "255\nI\n", 0, "in the name of a file"),
    (r"touch $'J\rK'; find J?K | RUN echo", "", 255, "line 1: its CR may end the line"),
    (r"printf 'a\n\nb' | RUN echo :::: - :::+ 1 2 3", "", 255, "line 3: a blank line before"),
    (r"printf 'a\n\nb' | RUN -r echo :::: - :::+ 1 2", "a 1\nb 2\n", 0, ""),
    (r"printf 'a\nb\n\n' | RUN echo :::: - :::+ 1 2", "a 1\nb 2\n", 0, ""),
    ("RUN cat ::: <(echo a)", "", 1, "do not inherit descriptors, so they cannot use /dev/fd/"),
    ("RUN cat <(echo a) ::: /dev/null", "", 1, "do not inherit descriptors"),
    ("RUN 'echo {} >&3' ::: a 3>/dev/null", "", 1, "cannot use >&3"),
    ("RUN 'exec 3>&1; cat <(echo {}) >&3' ::: a 3>/dev/null", "a\n", 0, ""),
    ("seq 2 >n; RUN -n 1 echo <n; echo $?", "255\n", 0, "--copies 1 confirms that you mean"),
    ("seq 2 >n; RUN --copies 1 echo <n; :", "\n", 0, "standard input was not read"),
    ("seq 2 | while read n; do RUN -n 1 echo $n; done", "1\n2\n", 0, "--max-args 1"),
    ("RUN -I @ echo {2} ::: a ::: b", "b\n", 0, "columns such as {1} are replaced as well as @"),
    ("RUN -I @ --header : echo {x} ::: x a", "a\n", 0, "columns such as {1} are replaced"),
    ("RUN -I @ echo @ {} ::: a", "a a\n", 0, "{} is replaced as well as @"),
    ("RUN -n 2 echo ::: a", "", 255, "--max-args is the -n of xargs"),
    ("mkfifo p; RUN -n 1 echo <>p", "\n", 0, "--max-args 1"),
    (r"printf 'a\n\nb' | RUN echo", "a\nb\n", 0, "line 2: blank lines are skipped"),
    (r"RUN echo ::: $'a\nb'", "a\nb\n", 0, "is one input"),
    ("RUN echo ::: a :::: /dev/null", "", 0, "source 2 is empty"),
    (r"printf 'a\tb\n1\t2\n' | RUN --header : echo", "1\t2\n", 0, "each line is one input"),
    ("PARALLEL='--will-cite -j1' RUN echo ::: a", "a\n", 0, "$PARALLEL is not read; put -j1"),
    ("PARALLEL=4 RUN true ::: a; PARALLEL=-k RUN --plain true ::: a", "", 0, ""),
    ("PARALLEL_SSH='ssh -l bob' RUN --dry-run -S far x ::: a", "x a\n", 0, "_SSH is not read"),
    ("RUN 'echo $PARALLEL_TMP' ::: a", "a\n", 0, "sets $PARALLEL_TMP"),
    ("RUN --dry-run -S far x ::: a", "x a\n", 0, "this computer gets jobs too"),
    ("for o in -S:,far --hosts=far '--gnu -Sfar'; do RUN --dry-run $o x ::: a; done 2>&1 |"
     "grep -v 'a host that lacks this'", "x a\n" * 3, 0, ""),
    ("RUN --bar true ::: a", "", 0, "1/1 done"),
    ("RUN echo '{= s/a{2}/b/ =}' ::: a", "", 255, "only GNU parallel replaces {= s/a{2}/b/ =}"),
    ("RUN echo {= s/a/b/ =} ::: a", "", 255, "replaces {= s/a/b/ =}"),
    ("RUN --tagstring {=uc=} echo ::: a", "", 255, "replaces {=uc=}"),
    ("RUN --plus echo '{%.*}' ::: a", "", 255, "replaces {%.*}"),
    ("RUN --plus echo {##} ::: a", "", 255, "replaces {##}"),
    ("RUN --memsuspend 1G echo ::: a", "", 255, "--memsuspend, which GNU parallel has; limit"),
    ("RUN -ki echo ::: a", "", 255, "-i, which GNU parallel has; write -I {}"),
    ("RUN --tagstr x echo ::: a", "", 255, "in full, as --tagstring"),
    ("RUN -N2 echo {3} ::: a b", "", 255, "needs 3 columns"),
    ("pvm run -u --tagstring {%} echo ::: a", "", 255, "known at its end"),
    (TABLE + r"'1,2\n1,5,2' | RUN --csv --header : echo {a}", "1\n", 255,
     "line 3: this row has 3 columns, but the header has 2"),
    (TABLE + r"'1,5,2' >t; RUN --csv --header : echo :::: t ::: x y", "", 255, "t, line 2: this"),
    (TABLE + r"'1,5,2' | RUN --csv echo {1}", "a\n", 255, "the first has 2"),
    (TABLE + r"'1,5,2' | RUN -C , echo {1}", "a\n1\n", 0, "the first has 2"),
    (TABLE + r"'1,2,\n3,4' | RUN --csv --header : echo {a}", "1\n3\n", 0, ""),
    (TABLE + r"'2' | RUN --csv --header : echo {a}", "2\n", 0, "has 1 column,"),
    (TABLE + r"""'"1\r\n\r\n""2""x","3\r\n4"\n5,6' | RUN --csv --header : printf %s. {}""",
     '1\n\n"2"x.3\n4.5.6.', 0, ""),
    (TABLE + r"""'"1,2\n3,4\n' | RUN --csv true""", "", 255, "line 2: a quotation mark is not"),
    (TABLE + r"""'"1,2\n"3",4\n' | RUN --csv true""", "", 255, "line 2: a quotation mark is not"),
    (TABLE + "1,2 | RUN --csv --header : echo {A/.}", "", 255, "no column {A/.}"),
    (TABLE + "1,2 | RUN --csv --header : echo '{B  c}'", "", 255, "no column {B  c}"),
    (TABLE + "1,2 | RUN --csv --header : --results r/{z} echo {a}", "", 255, "no column {z}"),
    (TABLE + "1,2 | RUN --csv --header : awk 'BEGIN {print {b c}; exit }'", "2\n", 0, ""),
]


@table("line, out", SAME)
def test_the_result_is_the_same(corner, line, out):
    ours(corner, line, out, 0, "")


@pytest.mark.full
@table("line, out", SAME)
def test_gnu_parallel_gives_that_result(corner, line, out):
    theirs(corner, "export PARALLEL_SHELL=bash; " + line, out)  # or it takes an ancestor's shell


@table("line, out, status, err", TOLD)
def test_a_difference_is_told(corner, line, out, status, err):
    ours(corner, line, out, status, err)
