/* SPDX-License-Identifier: BSD-3-Clause */
/* Host lines and whole hostfiles: items HF-1..HF-8. */
#include "hostfile/hostfile.h"

#include "base/mem.h"
#include "base/str.h"
#include "tap.h"

static char log_text[4096];

static void keep_log(void *context, enum log_level level, const char *line)
{
    size_t length = strlen(log_text);
    (void)context;
    (void)level;
    str_format(log_text + length, sizeof(log_text) - length, "%s\n", line);
}

static const struct log_sink sink = {keep_log, NULL, LOG_LEVEL_DEBUG};

static void read_file(struct hostfile *hostfile, const char *text)
{
    log_text[0] = '\0';
    hostfile_init(hostfile);
    EQUAL(hostfile_read(hostfile, "hosts", text, &sink), 0, "the file is read");
}

static void test_options(void)
{
    struct host_spec spec;
    char error[256];
    EQUAL(host_spec_parse("  node1 lo=me dx=/x/pvmd ep=$HOME/bin:/b wd=/tmp bx=gdb so=ms ip=n1 "
                          "id=v sp=500", &spec, error, sizeof(error)), 0, "all options");
    SAME_TEXT(spec.name, "node1", "name");
    SAME_TEXT(spec.login, "me", "lo=");
    SAME_TEXT(spec.daemon, "/x/pvmd", "dx=");
    SAME_TEXT(spec.path, "$HOME/bin:/b", "ep= as it stands: the daemon expands it");
    SAME_TEXT(spec.directory, "/tmp", "wd=");
    SAME_TEXT(spec.debugger, "gdb", "bx=");
    SAME_TEXT(spec.address, "n1", "ip=");
    SAME_TEXT(spec.vmid, "v", "id=");
    EQUAL(spec.speed, 500, "sp=");
    EQUAL(host_spec_starter(&spec), HOST_STARTER_MANUAL, "so=ms is by hand");
    host_spec_fini(&spec);
    host_spec_parse("n sp=1 sp=2 lo=a lo=b", &spec, error, sizeof(error));
    SAME_TEXT(spec.login, "a", "of two, the earlier one counts");
    EQUAL(spec.speed, 1, "also of numbers");
    EQUAL(host_spec_starter(&spec), HOST_STARTER_SSH, "the rest goes by ssh");
    host_spec_fini(&spec);
}

static void test_quotes_and_brackets(void)
{
    struct host_spec spec;
    char error[256];
    EQUAL(host_spec_parse("n 'wd=/my dir' ep=\"/a b\":/c dx='\"/x y\"/pvmd'", &spec, error,
                          sizeof(error)), 0, "blanks in quotes");
    SAME_TEXT(spec.directory, "/my dir", "belong to the word");
    SAME_TEXT(spec.path, "/a b:/c", "wherever the quotes are");
    SAME_TEXT(spec.daemon, "\"/x y\"/pvmd", "and quotes in others are kept, for the shell there");
    host_spec_fini(&spec);
    host_spec_parse("[2001:db8::7] lo=me", &spec, error, sizeof(error));
    SAME_TEXT(spec.name, "[2001:db8::7]", "an address in brackets is a name");
    SAME_TEXT(spec.address, "2001:db8::7", "and is connected to without them");
    host_spec_fini(&spec);
    host_spec_parse("[::1] ip=other", &spec, error, sizeof(error));
    SAME_TEXT(spec.address, "other", "unless ip= says otherwise");
    host_spec_fini(&spec);
}

static void refused(const char *line, const char *words)
{
    struct host_spec spec;
    char error[256] = "";
    EQUAL(host_spec_parse(line, &spec, error, sizeof(error)), -1, line);
    OK(strstr(error, words), words);
}

static void test_refusals(void)
{
    refused("n 'wd=/my dir", "quote");
    char line[HOST_LINE_BYTES_MAX + 10];
    refused("", "no host name");
    refused("   ", "no host name");
    refused("node via=", "write gateways as in");
    refused("node via=a,-oProxyCommand=x", "write gateways as in");
    refused("node via=ann@", "write gateways as in");
    refused("node xx=1", "unknown option \"xx=1\": known are lo= dx=");
    refused("node lo", "unknown option");
    refused("node sp=fast", "sp= takes a positive number");
    refused("* sp=1", "for hostfiles only");
    refused("& node", "for hostfiles only");
    refused("local:0", "must be 1 to 4094");
    refused("local:5000", "must be 1 to 4094");
    memset(line, 'x', sizeof(line));
    line[sizeof(line) - 1] = '\0';
    refused(line, "longer than 4096 bytes");
    line[300] = '\0';
    refused(line, "is not a host name");
    str_copy(line, sizeof(line), "node");
    for (int i = 0; i < HOST_WORDS_MAX; i++)
        str_copy(line + strlen(line), sizeof(line) - strlen(line), " lo=a");
    refused(line, "more than 64 words");
    refused("a gpus=0,1", "gpus= counts the GPUs");
    refused("a gpu=2", "write gpus=2");
}

static void test_file(void)
{
    struct hostfile file;
    read_file(&file, "# comment\n"
                     "\n"
                     "first sp=10\n"
                     "* ep=/all lo=you\n"
                     "second\r\n"
                     "third lo=me\n"
                     "bad zz=9\n"
                     "* wd=/other\n"
                     "& later sp=7\n"
                     "&$ twice\n"
                     "local:3");
    EQUAL(file.count, 6, "six hosts");
    OK(!file.specs[0].path, "a default holds only below its line");
    SAME_TEXT(file.specs[1].path, "/all", "then it does");
    SAME_TEXT(file.specs[2].login, "me", "but what a line says goes first");
    OK(!file.specs[3].path, "a new * forgets the old one");
    OK(file.specs[3].deferred && !file.specs[3].duplicate_allowed, "& is remembered, not started");
    OK(file.specs[4].deferred && file.specs[4].duplicate_allowed, "& and $ together");
    EQUAL(file.specs[5].local_count, 3, "local:3 is three hosts of this machine");
    EQUAL(host_spec_starter(&file.specs[5]), HOST_STARTER_LOCAL, "without ssh");
    EQUAL(file.errors, 1, "one line is left out");
    OK(strstr(log_text, "hosts:7: unknown option \"zz=9\""), "with its place in the file");
    hostfile_fini(&file);
}

/* The hosts of |file| in the plain spelling, each followed by a bar. */
static void spell(const struct hostfile *file, struct strbuf *text)
{
    for (size_t i = 0; i < file->count; i++) {
        const struct host_spec *spec = &file->specs[i];
        const char *const options[][2] = {{"lo", spec->login}, {"ip", spec->address},
                                          {"port", spec->port}, {"wd", spec->directory},
                                          {"slots", spec->slots}, {"gpus", spec->gpus},
                                          {"ssh", spec->ssh}};
        strbuf_addf(text, "%s%s", spec->deferred ? "&" : "", spec->name);
        for (size_t j = 0; j < ARRAY_LEN(options); j++) {
            if (options[j][1])
                strbuf_addf(text, " %s=%s", options[j][0], options[j][1]);
        }
        strbuf_addf(text, "|");
    }
}

static void test_forms(void)
{
    static const char *const forms[][2] = {
        {"a # Anna's desk\nb#old\nc lo=me\t# it's \"slow", "a|b|c lo=me|"},
        {"a wd=/x#1,2\nb 'wd=/y #2,'", "a wd=/x#1,2|b wd=/y #2,|"},
        {"\357\273\277a\n\357\273\277# a second file\nb", "a|b|"},
        {"a\302\240lo=me\302\240\nb\342\200\213\n\032", "a lo=me|b|"},
        {"a\r\nb\r\n", "a|b|"},
        {"# old Mac\ra\rb\r", "a|b|"},
        {"me@a\nme@corp.example@b", "a lo=me|b lo=me@corp.example|"},
        {"* lo=all port=23\nme@a:22\nb", "a lo=me port=22|b lo=all port=23|"},
        {"a:2222\nssh://me@b:2200\nc port=222", "a port=2222|b lo=me port=2200|c port=222|"},
        {"a slots=4\nb slots=2 max_slots=8 lo=me\nc cpu=2", "a slots=4|b lo=me slots=2|c|"},
        {"a slots=0\nb slots=all", "a|b|"},
        {"* gpus=2\na\nb gpus=0", "a gpus=2|b gpus=0|"},
        {"a\na\nb\na\nb", "a|b|"},
        {"a,b, c ,d,\n,,\n\"e\";\"f\";", "a|b|c|d|e|f|"},
        {"&a, you@b lo=me", "&a lo=me|&b lo=you|"},
        {"a, lo=me, wd=/x,\nb,lo=me,wd=/y,slots=2", "a lo=me wd=/x|b lo=me wd=/y slots=2|"},
        {"2001:db8::7\n2001:DB8:0:0:0:0:0:22", "2001:db8::7|2001:DB8:0:0:0:0:0:22|"},
        {"::ffff:192.0.2.1\nme@fe80::1%eth0", "::ffff:192.0.2.1|fe80::1%eth0 lo=me|"},
        {"me@[fe80::1%eth0]:2222", "[fe80::1%eth0] lo=me ip=fe80::1%eth0 port=2222|"},
        {"a ip=[::1]\nb ip=::2", "a ip=::1|b ip=::2|"},
        {"a:2201\na:2202\nme@a\na\na:2201", "a port=2201|a port=2202|a lo=me|a|"},
        {"ssh me@a -p 34446 -L 80:localhost:80 slots=2 # rented", "a lo=me port=34446 slots=2|"},
        {"ssh -4tCi key -J x,y -- a", "a ssh=-4 -C -ikey -Jx,y|"},
        {"ssh -oUser=me -o 'port 23' -o 'A b' a", "a lo=me port=23 ssh=-oA\\ b|"},
        {"ssh -l me you@a\nssh you@b -l me", "a lo=me|b lo=you|"},
        {"ssh -p 23 ssh://a:2200\nssh -p 23 b,c", "a port=23|b port=23|c port=23|"},
        {"ssh\nssh lo=me", "ssh|ssh lo=me|"},
        {"a:1 ip=a\n7 so=tk\nlocal:22", "a:1 ip=a|7|local:22|"},
    };
    for (size_t i = 0; i < ARRAY_LEN(forms); i++) {
        struct hostfile file;
        struct strbuf text = {0};
        read_file(&file, forms[i][0]);
        spell(&file, &text);
        strbuf_addf(&text, "%s", log_text);
        SAME_TEXT(strbuf_text(&text), forms[i][1], "a form is taken without complaint");
        strbuf_fini(&text);
        hostfile_fini(&file);
    }
}

static void test_mistakes(void)
{
    static const char *const mistakes[][2] = {
        {"a:4", "write \"a slots=4\" if it counts processes, or \"a port=4\" for a port of ssh"},
        {"ssh -p 22", "names no host"},
        {"ssh a -i", "-i of ssh needs a value"},
        {"ssh -W b:22 a", "not an option of an ssh login"},
        {"ssh a uptime", "unknown option \"uptime\""},
        {"a ssh='-i key'", "join each option to its value"},
        {"a:70000", "from 1 to 65535"},
        {"a:/home/me", "is not a port"},
        {"a port=ssh", "is not a port"},
        {"a speed=3", "write sp=3"},
        {"a user=me", "write lo=me"},
        {"a lo = me", "without blanks"},
        {"a b c", "commas between hosts"},
        {"192.0.2.1 a", "unknown option \"a\""},
        {"a,4", "\"4\" is not a host name"},
        {"a lo=me, b", "a line of its own"},
        {"a,&b", "at the start of a line"},
        {"node[01-04,07]", "name each host"},
        {"node{1..4}", "name each host"},
        {"[2001:db8::7", "as in [2001:db8::7]"},
        {"lo=me", "with * for options"},
        {"me@", "is not a host name"},
        {"-oBatchMode", "is not a host name"},
        {"//old", "before a comment"},
        {";old", "before a comment"},
        {"a 'wd=/x", "close it with '"},
        {"&", "no host name"},
        {"first sp=2", "in line 1, with other options"},
        {"first ip=b", "in line 1, with other options"},
    };
    for (size_t i = 0; i < ARRAY_LEN(mistakes); i++) {
        struct hostfile file;
        char text[128];
        str_format(text, sizeof(text), "first\r\n\r%s\nlast\n", mistakes[i][0]);
        read_file(&file, text);
        OK(file.count == 2 && str_has_prefix(log_text, "hosts:3: "), mistakes[i][0]);
        OK(strstr(log_text, mistakes[i][1]), mistakes[i][1]);
        hostfile_fini(&file);
    }
    refused("a,b", "put blanks between them");
}

static void test_relative_files(void)
{
    static const char *const texts[][2] = {
        {"a\r\n\n&2/ssh -i k me@b sp=2\nc", "a\r\n\n&2/me@b ssh='-i/my\\ d/k' sp=2\nc"},
        {"ssh -o IdentityFile=k a", "a ssh='-oIdentityFile=\"/my\\ d\"/k'"},
        {"ssh -i ~/k -i /k -i $HOME/k -F none a", "ssh -i ~/k -i /k -i $HOME/k -F none a"},
        {"ssh -i k -Z a", "ssh -i k -Z a"},
    };
    for (size_t i = 0; i < ARRAY_LEN(texts); i++) {
        struct strbuf anchored = {0};
        const bool has_changed = host_lines_anchor(texts[i][0], "/my d", &anchored);
        SAME_TEXT(strbuf_text(&anchored), texts[i][1], "a relative file gets the directory");
        EQUAL(has_changed, !str_equal(texts[i][0], texts[i][1]), "and the caller learns of it");
        strbuf_fini(&anchored);
    }
}

static void test_encodings(void)
{
    static const char wide[][5] = {"\377\376a\0", "\376\377\0a", "a\0b\0", "\0a\0b"};
    for (size_t i = 0; i < ARRAY_LEN(wide); i++)
        OK(strstr(hostfile_fault(wide[i], 4), "save it as UTF-8"), "UTF-16 is refused");
    OK(!hostfile_fault("a # M\374ller", 10) && !hostfile_fault("", 0), "Latin-1 and nothing pass");
}

static void test_added_later(void)
{
    struct hostfile file;
    struct host_spec spec;
    char error[128];
    read_file(&file, "& later sp=7 ep=/later\n* lo=all\n");
    host_spec_parse("later wd=/w", &spec, error, sizeof(error));
    EQUAL(hostfile_complete(&file, &spec), 0, "a host that the file knows");
    EQUAL(spec.speed, 7, "has what the file says");
    SAME_TEXT(spec.path, "/later", "all of it");
    SAME_TEXT(spec.directory, "/w", "and what was said now");
    OK(!spec.login, "its line was above the *");
    host_spec_fini(&spec);
    host_spec_parse("other", &spec, error, sizeof(error));
    hostfile_complete(&file, &spec);
    SAME_TEXT(spec.login, "all", "one that it does not know has the last defaults");
    host_spec_fini(&spec);
    hostfile_fini(&file);
}

static void test_limits(void)
{
    struct hostfile file;
    char *text = mem_alloc(HOST_LINE_BYTES_MAX * 2);
    memset(text, 'y', HOST_LINE_BYTES_MAX * 2);
    str_copy(text + HOST_LINE_BYTES_MAX + 100, 20, "\nnext\nnext sp=2\n");
    read_file(&file, text);
    EQUAL(file.count, 1, "a line too long is left out, a name twice counts once");
    OK(strstr(log_text, "hosts:1: longer than 4096 bytes"), "both are told: length");
    OK(strstr(log_text, "hosts:3: this host is named above"), "and name");
    hostfile_fini(&file);
    mem_free(text);
}

static void test_without_memory(void)
{
    for (uint64_t nth = 1; nth < 20; nth++) {
        struct hostfile file;
        hostfile_init(&file);
        mem_fail_at(nth, 0);
        int result = hostfile_read(&file, "hosts", "* lo=a\none ep=/x\ntwo wd=/y\n", &sink);
        mem_fail_at(0, 0);
        OK(result == -1 || file.count + file.errors >= 1, "no memory is an error and nothing else");
        hostfile_fini(&file);
    }
}

int main(void)
{
    TEST(test_options);
    TEST(test_quotes_and_brackets);
    TEST(test_refusals);
    TEST(test_forms);
    TEST(test_mistakes);
    TEST(test_relative_files);
    TEST(test_encodings);
    TEST(test_file);
    TEST(test_added_later);
    TEST(test_limits);
    TEST(test_without_memory);
    return tap_done();
}
