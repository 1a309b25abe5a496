# SPDX-License-Identifier: BSD-3-Clause
"""The real tools that test_tools.py runs under `pvm run` and in a shell loop."""
from typing import NamedTuple

from judge import Accepted

RUN, FILES, MAN = "run.md", "files.md", "reference/pvm-files.7.md"
ALWAYS = [
    Accepted(RUN, "`fetch` prints the output of the jobs.",
             said=r"pvm run: sweep: (\d) of \1 jobs have ended, \d failed(; their .*)?"),
    Accepted(RUN, "If the run still needs your computer, the command prints a warning.",
             said=r"pvm run: two hosts have no majority after a loss: .*"),
    Accepted(RUN, "It does not print the output of the jobs.",
             said=r"pvm run: the results are kept on north; `pvm runs sweep fetch` brings them"),
    Accepted(RUN, "A job that fails is reported and logged.",
             said=r"pvm run: (job \d failed on \w+ \(exit status \d+\)|"
                  r"\d/\d done, \d failed, 0 lost).*"),
    Accepted(FILES, "PVM moves your old file into the directory `.pvm-replaced`",
             files=".pvm-replaced .pvm-replaced/.gitignore .pvm-replaced/2???-*",
             said=r"pvm run: jobs have removed \d+ files?; .* kept in .pvm-replaced/.*"),
]
LEFT = "Venvs and `__pycache__` that a job makes stay on the host"
PYCACHE = Accepted(MAN, LEFT, files="*__pycache__*")
VENV = Accepted(MAN, LEFT, said="pvm run: north: job . has made .venv, which stays on that host.*")
FAILED = [Accepted(RUN, "A job that fails is reported and logged.",
                   said=r"job \d failed on north .*|    .*|.* jobs failed; .*"),
          Accepted(MAN, "The files of a failed or cancelled job get their names",
                   said=r"pvm run: failed jobs have replaced files of yours, .*")]
# For a host with a cleaner.
CLEANED = Accepted("reference/pvmd.8.md",
                   "If another cleaner removes old files from it, the jobs of that host are "
                   "repeated in new copies", said="pvm run: north: (a cleaner has removed files .*|"
                   r"lost; \d jobs? (is|are) back in the queue .*)")


class Case(NamedTuple):
    """All are lines of bash in the project's folder, but for the first two."""
    name: str
    debian: str  # PROGRAM:PACKAGE for each program that it needs, or only PROGRAM if they are equal
    project: str  # makes the files
    job: str  # with {} for an input, and {.} for that without its extension
    inputs: str
    edit: str  # comes before the second run
    varying: str = ""  # files with times or paths in them, whose bytes no two runs share
    reader: str = ":"  # prints what matters in those
    accepted: list[Accepted] = []
    failures: int = 0  # jobs that fail in the loop
    conda: str = ""
    beside: list[Accepted] = []  # accepted only if jobs run in the folder itself too


# Prints a sequence of $2 bases with the name $1, which is its seed too.
DNA = r"""dna() { echo ">s$1"; awk -v x=$1 -v n=$2 'BEGIN { for (i = 0; i < n; i++) {
    x = x * 16807 % 2147483647; printf "%s", substr("ACGT", int(x / 7) % 4 + 1, 1) }
    print "" }'; }
"""
VCF = r"""vcf() { printf '##fileformat=VCFv4.2\n##contig=<ID=1>\n'
    printf '#CHROM\tPOS\tID\tREF\tALT\tQUAL\tFILTER\tINFO\n'
    for p in $(seq $1 7 90); do printf '1\t%d\t.\tA\tT\t%d\t.\t.\n' $p $p; done; }
"""

CASES = [
    # ---- rewriting in place, and temporary names ----
    Case("gzip", "gzip", "for n in 1 2 3; do seq ${n}000 >$n.txt; done; chmod 640 2.txt",
         "gzip {}", "*.txt", "gunzip 1.txt.gz 2.txt.gz; echo more >>1.txt; touch -r 2.txt 1.txt",
         "*.gz", "zcat *.gz | cksum"),
    Case("zstd", "zstd", "for n in 1 2 3; do seq ${n}000 >$n.csv; done",
         "zstd -q --rm {}", "*.csv", "zstd -qd --rm 1.csv.zst 3.csv.zst; echo 0 >>3.csv"),
    Case("sed", "sed", """for n in 1 2 3; do printf '#!/bin/sh\\nrate=%s\\n' $n >$n.sh; done
                          chmod 750 1.sh; echo 's/rate=/rate=1/' >rules""",
         "sed -i.bak -f rules {}", "*.sh", "echo 's/rate/step/' >rules"),
    Case("zip", "zip unzip", "for n in 1 2 3; do mkdir d$n; seq $n >d$n/a; seq 9 >d$n/b; done",
         "zip -qX -FS {}.zip {}/*", "d?", "rm d1/a; seq 5 >d2/c; touch -d 2021-02-02 d2/c"),
    Case("imagemagick", "mogrify:imagemagick",
         "for c in red green blue; do convert -size 64x64 gradient:$c-white $c.jpg; done",
         "mogrify -resize 50% {}", "*.jpg", "convert -size 64x64 gradient: red.jpg"),
    Case("sox", "sox", "for f in 220 440 880; do sox -Rn -r 8000 -b 16 $f.wav synth 1 sin $f vol .5"
         "; done; mkdir out", "sox -R {} out/{.}.flac reverse norm -3", "*.wav",
         "sox -Rn -r 8000 -b 16 440.wav synth 2 square 440 vol .5"),
    # ---- modes and links ----
    Case("tar", "tar", """for n in 1 2 3; do
                            mkdir -p p$n/{bin,empty}; seq $n >p$n/bin/go; chmod 555 p$n/bin/go
                            seq 3 >p$n/key; chmod 600 p$n/key; chmod 750 p$n/empty
                            ln -s bin/go p$n/link; ln -s nowhere p$n/broken
                            tar cf $n.tar --mtime=@0 p$n; rm -rf p$n; done; echo no >4.tar""",
         "tar xf {} 2>&1", "*.tar",
         "rm -rf p1; seq 7 >p2/key; tar cf 3.tar --mtime=@0 p2/key; rm 2.tar", failures=1,
         accepted=[Accepted(RUN, "A job that fails is reported and logged.",
                            said=r"job \d failed on north .*|    tar: .*|.* jobs failed; .*")]),
    Case("rsync", "rsync", "mkdir -p data/sub; seq 5 >data/a; seq 6 >data/sub/b; ln -s a data/l",
         "rsync -a --delete data/ {}", "m1 m2 m3", "rm -r data/sub; seq 8 >data/c"),
    # ---- locale and time zone ----
    Case("coreutils", "sort:coreutils", r"for n in 1 2 3; do printf 'b\nA\na\nB\n%s.5\n' $n >$n.txt"
         "; done", "sort {} | tee {.}.sorted; seq 0.5 1.5; date -d @86400 '+%A %H:%M'; umask",
         "*.txt", "echo Z >>2.txt"),
    # ---- indexes beside the input ----
    Case("bwa", "bwa", DNA + "for n in 1 2 3; do dna $n 900 >$n.fa; dna $n 70; done >reads.fasta",
         "bwa index {} 2>{.}.log && bwa mem {} reads.fasta >{.}.sam 2>>{.}.log", "*.fa",
         DNA + "dna 3 800 >1.fa", "*.log", "grep -c 'Real time' *.log"),
    Case("samtools", "samtools", DNA + "for n in 1 2 3; do dna $n 300; done >ref.fa",
         "samtools faidx ref.fa {}:5-40", "s1 s2 s3",
         DNA + "for n in 3 2 1; do dna $n 200; done >ref.fa; rm ref.fa.fai"),
    Case("bcftools", "bcftools", VCF + "for n in 1 2 3; do vcf $n >$n.vcf; done",
         "bcftools sort -Oz -o {}.gz {} 2>/dev/null && bcftools index -f {}.gz && "
         r"bcftools query -r 1:10-30 -f '%POS\n' {}.gz", "*.vcf", VCF + "vcf 5 >2.vcf"),
    Case("tabix", "tabix", r"for n in 1 2 3; do seq $n 9 99 | sed 's/.*/c\t&\t1&/' >$n.bed; done",
         "bgzip {} && tabix -f -p bed {}.gz && tabix {}.gz c:1-20", "*.bed",
         r"bgzip -d 1.bed.gz; bgzip -d 2.bed.gz; printf 'd\t1\t2\n' >>1.bed"),
    Case("hmmer", "hmmbuild:hmmer",
         DNA + "for n in 1 2 3; do dna $n 60 >$n.afa; dna $n 200; done >db.fa",
         "hmmbuild --dna -o /dev/null {.}.hmm {} && hmmpress -f {.}.hmm && "
         "hmmscan {.}.hmm db.fa | grep '^>>'", "*.afa", DNA + "dna 2 80 >1.afa",
         "*.hmm *.h3m", "grep -v ^DATE *.hmm | cksum"),
    Case("gdal", "gdalinfo:gdal-bin",
         "for n in 1 2; do gdal_create -q -outsize 64 64 -burn $n $n.tif; done",
         "gdalinfo -stats {} | grep MEAN && gdaladdo -q -ro {} 2", "*.tif",
         "gdal_create -q -outsize 32 32 -burn 9 1.tif"),
    # ---- databases, locks and memory maps ----
    Case("sqlite", "sqlite3", """for n in 1 2 3; do sqlite3 $n.db 'pragma journal_mode=wal' \
                                   "create table t(x); insert into t values($n)"; done
                                 echo 'insert into t select sum(x) from t;' >step.sql""",
         "sqlite3 {} '.read step.sql' 'select * from t'", "*.db",
         "echo 'update t set x = x * 10; vacuum;' >step.sql"),
    Case("sqlite-reader", "sqlite3", """sqlite3 all.db 'pragma journal_mode=wal' \
                                          'create table t(x); insert into t values(1), (2), (3)'""",
         "sqlite3 all.db 'select sum(x) * {} from t'", "1 2 3",
         "sqlite3 all.db 'insert into t values(40)'"),
    Case("blast", "makeblastdb:ncbi-blast+",
         DNA + "for n in 1 2; do dna $n 900 >$n.fa; dna $n 70; done >query.fasta",
         "makeblastdb -in {} -dbtype nucl -logfile /dev/null && "
         "blastn -db {} -query query.fasta -outfmt 6", "*.fa", DNA + "dna 2 500 >1.fa",
         "*.nin *.njs *.ndb *.ntf", "for f in *.fa; do blastdbcmd -db $f -entry all; done"),
    Case("rrdtool", "rrdtool", """for n in 1 2 3; do rrdtool create $n.rrd -b 1000000200 \
                                    DS:t:GAUGE:600:U:U RRA:LAST:0.5:1:9; done
                                  echo 1000000500:21.5 >sample""",
         "rrdtool update {} $(cat sample)", "*.rrd", "echo 1000000800:19 >sample",
         "*.rrd", "for f in *.rrd; do rrdtool dump $f | grep -v NaN; done"),
    Case("hdf5", "h5import:hdf5-tools", "for n in 1 2 3; do seq $n $((n + 5)) >$n.txt; done\n"
         "echo first >set", "h5import {} -d 2,3 -p $(cat set) -t TEXTIN -s 32 -o {.}.h5", "*.txt",
         "echo second >set", "*.h5", "h5dump *.h5"),
    Case("netcdf", "ncgen:netcdf-bin",
         """for n in 1 2 3; do
              echo "netcdf a { dimensions: x = 2; variables: int t(x); data: t = $n, 5; }" >$n.cdl
            done""", "ncgen -k nc4 -o {.}.nc {} && nccopy -k classic {.}.nc {.}.cdf", "*.cdl",
         "sed -i s/5/6/ 2.cdl", "*.nc", "for f in *.nc; do ncdump $f; done"),
    # ---- plugins, interpreters and their own children ----
    Case("ffmpeg", "ffmpeg", "for n in 1 2; do ffmpeg -v error -f lavfi -i testsrc=d=$n:s=32x32:r=3"
         " $n.avi; done", "mkdir -p {.} && ffmpeg -nostdin -v error -y -i {} {.}/%02d.png", "*.avi",
         "ffmpeg -y -v error -f lavfi -i rgbtestsrc=d=2:s=32x32:r=3 1.avi"),
    Case("graphviz", "dot:graphviz", 'for n in 1 2 3; do echo "digraph { a -> $n }" >$n.gv; done',
         "dot -Tsvg -O {}", "*.gv", "sed -i s/a\\ /b\\ / 3.gv"),
    Case("gnuplot", "gnuplot:gnuplot-nox", """for n in 1 2 3; do seq $n 0.5 9 >$n.dat; done
             echo 'set term svg; set output ARG1.".svg"; plot ARG1' >plot.gp""",
         "gnuplot -c plot.gp {}", "*.dat", "sed -i 's/$/ with lines/' plot.gp"),
    Case("ghostscript", "gs:ghostscript",
         'for n in 1 2 3; do echo "0 0 moveto ${n}0 50 lineto stroke showpage" >$n.ps; done',
         "gs -q -sDEVICE=pnggray -r20 -o {.}-%d.png {}", "*.ps", "echo showpage >>1.ps"),
    Case("R", "Rscript:r-base-core", """echo 'n <- 5' >settings.R; cat >fit.R <<'END'
source("settings.R"); seed <- commandArgs(TRUE); set.seed(as.integer(seed))
fits <- parallel::mclapply(list(rnorm(n), rnorm(n)), mean, mc.cores = 2)
saveRDS(fits, paste0(seed, ".rds")); write.csv(fits, paste0(seed, ".csv")); print(fits[[1]])
END""", "Rscript fit.R {}", "1 2", "echo 'n <- 9' >settings.R"),
    Case("octave", "octave-cli:octave", "echo 'function y = f(n) y = magic(n); end' >f.m",
         "octave-cli -H --eval 'm = f({}); disp(trace(m)); save m{}.txt m'", "3 4",
         "sed -i s/magic/hilb/ f.m", "m?.txt", "grep -v '^# Created' m?.txt"),
    Case("python", "python3", "echo 'RATE = 2' >model.py\n"
         "echo 'import model, sys; print(model.RATE * int(sys.argv[1]))' >sim.py",
         "python3 sim.py {} >{}.out", "1 2 3", "echo 'RATE = 30' >model.py", accepted=[PYCACHE]),
    Case("latex", "pdflatex:texlive-latex-base", r"""echo 'One' >common.tex; for n in a b; do
             printf '%s\n' '\documentclass{article}\begin{document}\tableofcontents' \
               "\section{$n}\label{s}\input{common} \ref{s}\end{document}" >$n.tex; done""",
         "pdflatex -interaction=batchmode {}", "a b", r"echo '\section{Two}' >common.tex",
         "*.pdf *.log", "grep -ho 'Output written.*page\\|Warning.*' *.log"),
    Case("gromacs", "gmx:gromacs", r"""gmx -quiet solvate -cs spc216 -box 1.9 -o water.gro 2>&1
             printf '#include "oplsaa.ff/%s.itp"\n' forcefield spc >topol.top
             printf '[ system ]\nw\n[ molecules ]\nSOL %d\n' $(grep -c OW water.gro) >>topol.top
             printf 'integrator=steep\nnsteps=3\nrvdw=0.8\nrcoulomb=0.8\nrlist=0.8\n' >a.mdp
             sed s/=3/=5/ a.mdp >b.mdp""",
         "{ gmx grompp -f {} -c water.gro -po {.}.used.mdp -o {.}.tpr && "
         "gmx mdrun -nt 1 -deffnm {.}; } >{.}.said 2>&1", "?.mdp", "sed -i s/=3/=4/ a.mdp",
         "*.log* *.said *.tpr* *.used.mdp*", "grep -h '^Potential Energy' ?.log"),
    # ---- builds ----
    Case("make", "make cc:gcc", r"""for n in 1 2; do mkdir p$n
               echo "int f(void) { return $n; }" >p$n/f.c
               echo 'int f(void), printf(const char *, ...);
                     int main(void) { printf("%d\n", f()); }' >p$n/sim.c
               printf '%s\n' 'sim: sim.c libf.so; cc $< -L. -lf -Wl,-rpath,\$$ORIGIN -o $@' \
                 'libf.so: f.c; cc -shared -fPIC $< -o $@' >p$n/Makefile; done""",
         "make --no-print-directory -C {} && {}/sim", "p?", "sed -i s/1/7/ p1/f.c"),
    Case("program", "cc:gcc", r"""echo 'int f(int x) { return 2 * x; }' >f.c
             echo 'int f(int), atoi(const char *), printf(const char *, ...);
                   int main(int n, char **words) { printf("%d\n", f(atoi(words[1]))); }' >sim.c
             cc -shared -fPIC f.c -o libf.so
             cc sim.c -L. -Wl,--no-as-needed,-rpath,'$ORIGIN' -lf -lm -o sim""",
         "chmod +x sim; ./sim {} >{}.out", "1 2 3",
         "sed -i s/2/5/ f.c; cc -shared -fPIC f.c -o libf.so"),
    Case("gfortran", "gfortran", """echo 'module m; integer :: k = 2; end module' >m.f90
             for n in 1 2; do echo "use m; print *, k * $n; end" >p$n.f90; done""",
         "gfortran m.f90 {} -o {.} && ./{.}", "p?.f90", "sed -i s/2/3/ m.f90"),
    # CMake refuses a cache with another path, hence --fresh: "Results may contain the copy's path."
    Case("cmake", "cmake make cc:gcc", """echo 'int main(void) { return N; }' >sim.c
             printf '%s\\n' 'cmake_minimum_required(VERSION 3.24)' 'project(sim C)' \
               'add_executable(sim sim.c)' 'add_compile_definitions(N=${N})' >CMakeLists.txt""",
         "cmake --fresh -B b{} -DN={} >/dev/null && cmake --build b{}; b{}/sim; echo $?", "1 2",
         "sed -i 's/N;/N + 10;/' sim.c", "b?/CMake* b?/Makefile b?/*.cmake",
         "for n in 1 2; do b$n/sim; echo $?; done"),
    Case("ninja", "ninja:ninja-build", r"""for n in 1 2 3; do
             mkdir p$n; seq $n >p$n/in; echo a >p$n/h
             printf '%s\n' 'rule cat' ' command = cat $in h >$out; echo $out: h >$out.d' \
               ' depfile = $out.d' ' deps = gcc' 'build out: cat in' >p$n/build.ninja; done""",
         "ninja -C {}", "p?", "echo b >p1/h", "p?/.ninja_log p?/.ninja_deps",
         "for p in p?; do ninja -C $p -n; done"),
    # The second job's test fails, and after the edit with another number.
    Case("cargo", "cargo", r"""for n in 1 2; do cargo -q new --vcs none p$n
             echo "const N: u8 = $n;" 'fn main() { println!("{}", N); }
                   #[test] fn odd() { assert!(N % 2 == 1); }' >p$n/src/main.rs
             printf '[profile.dev]\nincremental = false\nstrip = true\n' >>p$n/Cargo.toml
             done""",
         "cd {} && cargo -q run --offline && cargo -q test --offline >test.log 2>&1", "p?",
         "sed -i 's/u8 = /u8 = 1/' p?/src/main.rs", "p?/target/* p?/test.log",
         "for p in p?; do $p/target/debug/$p; grep -o '. passed; . failed' $p/test.log; done",
         FAILED, failures=1),
    Case("pytest", "pytest-3:python3-pytest",
         """for n in 1 2; do mkdir t$n; echo "def test(): assert $n % 2" >t$n/test_it.py; done""",
         "cd {} && pytest-3 -q --junitxml report.xml >test.log", "t?",
         "sed -i 's/assert /assert 1/' t?/test_it.py", "t?/report.xml t?/test.log",
         "grep -o 'failures=...\\|message=[^>]*' t?/report.xml", [*FAILED, PYCACHE], failures=1),
    # ---- hidden folders and caches ----
    Case("git", "git", "for n in 1 2; do mkdir -p new/r$n; seq $n >new/r$n/f; done",
         "cd {} && git init -qb main && git add f && GIT_COMMITTER_DATE=2020-02-02T12:00Z "
         "git -c user.name=A -c user.email=a@example.org commit -qm One --date=2020-02-02T12:00Z",
         "new/*", "mv new old; for n in 3 4; do mkdir -p new/r$n; seq $n >new/r$n/f; done",
         "*/.git/index", "for r in */r?; do git -C $r fsck; git -C $r status -s; done"),
    Case("mercurial", "hg:mercurial", "for n in 1 2; do mkdir -p new/r$n; seq $n >new/r$n/f; done",
         "hg init {} && hg -R {} commit -qAm One -u A -d '0 0'", "new/*",
         "mv new old; for n in 3 4; do mkdir -p new/r$n; seq $n >new/r$n/f; done",
         "*/.hg/*dirstate*", "for r in */r?; do hg -R $r status -A; done"),
    Case("snakemake", "snakemake", """for n in 1 2; do mkdir w$n; seq $n >w$n/in; done
             printf '%s\\n' 'rule count:' ' input: "in"' ' output: "out"' \
               ' shell: "wc -l <{input} >{output}"' >Snakefile""",
         "snakemake -c1 -d {} --quiet all && rm -r {}/.snakemake/log", "w?", "seq 9 >w1/in",
         "*/.snakemake/metadata/*"),
    Case("uv", "python3", """printf '[project]\\nname = "sim"\\nversion = "1"\\n' >pyproject.toml
             echo 'requires-python = ">=3.9"' >>pyproject.toml
             echo 'import sys; print(sys.prefix != sys.base_prefix, sys.argv[1])' >sim.py
             uv sync -q --offline --python /usr/bin/python3""",
         "uv run -q --offline --python /usr/bin/python3 sim.py {} >{}.out", "1 2 3",
         "echo 'print(2)' >>sim.py", ".venv/bin/activate*", ".venv/bin/python sim.py 0",
         [VENV, PYCACHE], conda="uv"),
    Case("papermill", "", """$(dirname $(command -v papermill))/python - <<'END'
from nbformat import v4, write
cells = [v4.new_code_cell("n = 0", id="a", metadata={"tags": ["parameters"]}),
         v4.new_code_cell("print(n * 7, file=open(f'{n}.txt', 'w'), flush=True); n + 100", id="b")]
write(v4.new_notebook(cells=cells, metadata={"kernelspec": dict(
    name="python3", display_name="Python", language="python")}), "in.ipynb")
END""",
         "papermill in.ipynb {}.ipynb -p n {} --no-progress-bar 2>{}.log", "1 2",
         "sed -i 's/n + 100/n + 200/' in.ipynb", "?.ipynb ?.log", "grep -h '^ *\"[12]0.\"' ?.ipynb",
         conda="papermill ipykernel"),
]
