/* SPDX-License-Identifier: BSD-3-Clause */
/* Scripts of pvm run: the first line is a value, and the rest the command. */
#include "run/options/template.h"

#include <string.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static const char odd[] = "\1'$\1";

static void try_template(const struct template *template, const struct binding *binding)
{
    struct strbuf argv = {0}, problem = {0};
    const bool is_refused = template_check(template, binding, &problem) < 0;
    CHECK(is_refused == (problem.length > 0));
    template_arguments(template, binding, &argv);
    CHECK(words_count(&argv) == 1);
    if (!template_runs_value(template)) {
        CHECK(!is_refused || str_has_prefix(argv.text, "echo 'pvm run: "));
        /* Only a quoted here-document holds an odd value as it is. */
        CHECK(!strstr(argv.text, odd) || strstr(template->words.text, "<") ||
              strchr(template->words.text, *odd) || strchr(binding->values.text, *odd));
    }
    strbuf_fini(&argv);
    strbuf_fini(&problem);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct strbuf text = {0};
    struct template template = {.is_shell = true, .has_plus = true, .repeats = size % 2};
    struct binding binding = {0};
    text_add(&text, data, size);
    char *command = strchr(text.text, '\n');
    if (command) {
        *command++ = '\0';
        words_add(&template.words, command);
        words_add(&binding.values, text.text);
        words_add(&binding.values, odd);
        try_template(&template, &binding);
    }
    template_fini(&template);
    strbuf_fini(&binding.values);
    strbuf_fini(&text);
    return 0;
}
