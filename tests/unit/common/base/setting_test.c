/* SPDX-License-Identifier: BSD-3-Clause */
/* The spellings of each type of setting, and what a bad value leads to. */
#include "base/setting.h"

#include "base/str.h"
#include "tap.h"

struct example {
    enum setting setting;
    const char *text, *meaning;
};

static void check(const struct example *examples, size_t count, bool is_bad)
{
    for (const struct example *one = examples; one < examples + count; one++) {
        char what[128];
        struct setting_value value = setting_parse(one->setting, one->text);
        str_format(what, sizeof(what), "%s=%.*s", setting_name(one->setting),
                   (int)strcspn(one->text, "\r\n"), one->text);
        EQUAL(value.is_bad, is_bad, what);
        SAME_TEXT(setting_text(one->setting, &value), one->meaning, "and its meaning");
    }
}

static void test_good_values(void)
{
    static const struct example examples[] = {
        {SETTING_PVM_COPY, "0", "off"},
        {SETTING_PVM_COPY, " No\r", "off"},
        {SETTING_PVM_COPY, "FALSE", "off"},
        {SETTING_PVM_COPY, "", "always"},
        {SETTING_PVM_COPY, " \r", "always"},
        {SETTING_PVM_BIND, "none", "off"},
        {SETTING_PVM_FABRIC_THREAD, "Yes", "on"},
        {SETTING_PVM_FABRIC_THREAD, "\ttrue\n", "on"},
        {SETTING_PVM_ALLOW_ROOT, "", "on"},
        {SETTING_PVM_ALLOW_ROOT, "0", "off"},
        {SETTING_PVM_COPY, "1", "on"},
        {SETTING_PVM_COPY, "ALWAYS", "always"},
        {SETTING_PVM_POLL, "no", "off"},
        {SETTING_PVM_SEAL, "Off-Forced\r", "off-forced"},
        {SETTING_PVM_POOL, "none", "none"},
        {SETTING_PVM_SPIN_US, "off", "0"},
        {SETTING_PVM_SPIN_US, "010", "10"},
        {SETTING_PVMTASK, "0100", "64"},
        {SETTING_PVMTASK, "0x40", "64"},
        {SETTING_PVMTASKDEBUG, "-1", "-1"},
        {SETTING_PVM_SIZE, " 16384 ", "16384"},
        {SETTING_PVM_DEAD_AFTER, ".25", "0.25"},
        {SETTING_PVM_DEAD_AFTER, "1e2", "100"},
        {SETTING_PVM_DEAD_AFTER, "500ms", "0.5"},
        {SETTING_PVM_DEAD_AFTER, "1.5 MIN", "90"},
        {SETTING_PVM_MAJORITY_WAIT, "010", "8"},
        {SETTING_PVM_MAJORITY_WAIT, "", "86400"},
        {SETTING_PVM_GRACE, "10s", "10"},
        {SETTING_PVM_GRACE, "inf", "1000000"},
        {SETTING_PVM_SHM_LIMIT, "1000", "1000"},
        {SETTING_PVM_SHM_LIMIT, "1.5GiB", "1536m"},
        {SETTING_PVM_SHM_LIMIT, "99999g", "64g"},
        {SETTING_PVM_SHM_LIMIT, "no", "0"},
        {SETTING_PVMDLOGMAX, "9223372036854775807", "4194304t"},
        {SETTING_PVM_PORTS, " 7000-7099\r", "7000-7099"},
        {SETTING_PVM_FABRIC, "0", "off"},
        {SETTING_PVM_FABRIC, "TCP;ofi_rxm", "TCP;ofi_rxm"},
        {SETTING_PVM_WD, " Off ", " Off "},
        {SETTING_PVM_VMID, "Off", "Off"},
    };
    check(examples, ARRAY_LEN(examples), false);
}

static void test_bad_values(void)
{
    static const struct example examples[] = {
        {SETTING_PVM_COPY, "maybe", "always"},
        {SETTING_PVM_ALLOW_ROOT, "please", "on"},
        {SETTING_PVM_POLL, "1", "off"},
        {SETTING_PVM_SEAL, "no", "encrypt"},
        {SETTING_PVM_SEAL, "off off-forced", "encrypt"},
        {SETTING_PVM_SPIN_US, "50us", "50"},
        {SETTING_PVM_SPIN_US, "2.5", "2"},
        {SETTING_PVM_SPIN_US, "-1", "(adapted)"},
        {SETTING_PVM_FABRIC_SENDS, "0", "64"},
        {SETTING_PVMTASK, "64x", "0"},
        {SETTING_PVM_SIZE, "16385", "(none)"},
        {SETTING_PVM_SIZE, "off", "(none)"},
        {SETTING_PVM_DEAD_AFTER, "nan", "20"},
        {SETTING_PVM_DEAD_AFTER, "2h", "20"},
        {SETTING_PVM_DEAD_AFTER, "1,5", "20"},
        {SETTING_PVM_GRACE, "10 seconds", "10"},
        {SETTING_PVM_GRACE, "s", "(no time)"},
        {SETTING_PVM_SHM_LIMIT, "12 apples", "(half of the memory)"},
        {SETTING_PVM_SHM_LIMIT, "0.5", "(half of the memory)"},
        {SETTING_PVM_PORTS, "9-8", "(any)"},
        {SETTING_PVM_VMID, "../x", "default"},
        {SETTING_PVM_TMP, "relative", "/tmp"},
    };
    check(examples, ARRAY_LEN(examples), true);
}

static void test_messages(void)
{
    char text[SETTING_COMPLAINT_BYTES];
    setting_complain(SETTING_PVM_POOL, NULL, "pbs\r", text);
    SAME_TEXT(text, "PVM_POOL=pbs\\x0d: must be local, slurm, command or none", "a variable");
    setting_complain(SETTING_PVM_SIZE, "-sz", "0", text);
    SAME_TEXT(text, "-sz 0 (PVM_SIZE): must be a whole number from 1 to 16384", "an option");
    setting_warn(SETTING_PVM_COPY, "maybe", text);
    SAME_TEXT(text, "PVM_COPY=maybe: must be off, on or always; using the default always",
              "a warning");
}

static void test_table(void)
{
    bool is_found = true, has_default = true;
    for (enum setting setting = 0; setting < SETTING_COUNT; setting++) {
        const char *name = setting_name(setting);
        const struct setting_value value = setting_parse(setting, NULL);
        is_found &= setting_find(name, strlen(name)) == setting;
        has_default &= !value.is_set && !value.is_bad;
    }
    OK(is_found, "each row is found by its name");
    OK(has_default, "each default is allowed");
    EQUAL(setting_find("PVM_FABRIC_", 11), SETTING_COUNT, "the start of a name is none");
}

int main(void)
{
    TEST(test_good_values);
    TEST(test_bad_values);
    TEST(test_messages);
    TEST(test_table);
    return tap_done();
}
