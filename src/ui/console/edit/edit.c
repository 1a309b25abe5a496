/* SPDX-License-Identifier: BSD-3-Clause */
/* The line editor, using libedit. libedit reads each character through edit_getc(), which also
 * waits for messages and signals. To print meanwhile, we erase the line and have libedit redraw it.
 * Completion is in complete.h. Users bind keys in ~/.editrc under the program name "pvm". */
#include "console/edit/edit.h"

#include "console/edit/complete.h"

#include "base/mem.h"
#include "base/str.h"

#include <errno.h>
#include <histedit.h>
#include <locale.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <unistd.h>
#include <wchar.h>

enum { HISTORY_LINES_MAX = 1000, COLUMNS_DEFAULT = 80, SHOWN_MAX = 200 };

struct editor {
    struct console *console;
    EditLine *edit;
    History *history;
    const char *prompt;
    char *line; /* the last line returned */
    int columns; /* of the screen, as libedit knows it */
    enum wait_result result;
};

static struct editor *editor_of(EditLine *edit)
{
    void *editor = NULL;
    el_get(edit, EL_CLIENTDATA, &editor);
    return editor;
}

static char *prompt_get(EditLine *edit)
{
    return (char *)editor_of(edit)->prompt;
}

/* ---- text above the line ---- */

static int screen_columns(void)
{
    struct winsize size;
    if (ioctl(STDOUT_FILENO, TIOCGWINSZ, &size) || size.ws_col == 0)
        return COLUMNS_DEFAULT;
    return size.ws_col;
}

/* Rows between the prompt's row and the cursor's. */
static int cursor_row(const struct editor *editor)
{
    const LineInfoW *info = el_wline(editor->edit);
    int column = (int)strlen(editor->prompt);
    for (const wchar_t *at = info->buffer; at < info->cursor; at++) {
        const int width = wcwidth(*at);
        column += width > 0 ? width : 0;
    }
    /* Some terminals wrap their text anew when they are resized, others do not. With the smaller
     * number of rows nothing above the line is erased on either. */
    const int columns = screen_columns();
    return column / MAX_OF(columns, editor->columns);
}

/* ECMA-48: CUU, carriage return, ED. Terminals that do not know them are refused in
 * editor_create(). */
static void line_hide(void *context)
{
    const int rows = cursor_row(context);
    if (rows > 0)
        printf("\033[%dA", rows);
    printf("\r\033[J");
}

/* The width is compared before anything is drawn, so SIGWINCH needs no handler. */
static void size_update(struct editor *editor)
{
    const int columns = screen_columns();
    if (columns != editor->columns)
        el_resize(editor->edit);
    editor->columns = columns;
}

static void line_show(void *context)
{
    struct editor *editor = context;
    size_update(editor);
    el_set(editor->edit, EL_REFRESH);
    fflush(stdout);
}

/* ---- characters ---- */

/* Reads one multibyte character. Returns 1, 0 at end of input, or -1 if the wait was ended. */
static int edit_getc(EditLine *edit, wchar_t *character)
{
    struct editor *editor = editor_of(edit);
    struct console *console = editor->console;
    mbstate_t state = {0};
    for (;;) {
        char byte;
        fflush(stdout);
        console->line_hide = line_hide;
        console->line_show = line_show;
        console->editor = editor;
        editor->result = console_wait(console, STDIN_FILENO);
        console->line_hide = NULL;
        if (editor->result != WAIT_READABLE) {
            errno = EINTR;
            return -1;
        }
        if (screen_columns() != editor->columns) {
            line_hide(editor);
            line_show(editor);
        }
        const ssize_t count = read(STDIN_FILENO, &byte, 1);
        if (count < 0 && errno == EINTR)
            continue;
        if (count <= 0) {
            editor->result = WAIT_IDLE;
            return 0;
        }
        const size_t used = mbrtowc(character, &byte, 1, &state);
        if (used == (size_t)-2)
            continue;
        if (used == (size_t)-1)
            *character = (unsigned char)byte; /* invalid in this locale: pass the byte on */
        return 1;
    }
}

/* ---- completion ---- */

/* As in a shell, a file is shown without its folder. */
static const char *name_shown(const char *word)
{
    const char *name = word;
    for (const char *at = word; *at; at++)
        if (*at == '/' && at[1])
            name = at + 1;
    return name;
}

static void candidates_show(const struct word_list *list)
{
    const int count = MIN_OF(list->count, SHOWN_MAX);
    int width = 0;
    for (int i = 0; i < count; i++)
        width = MAX_OF(width, (int)strlen(name_shown(list->words[i])));
    width += 2;
    const int per_row = MAX_OF(screen_columns() / width, 1);
    printf("\n");
    for (int i = 0; i < count; i++)
        printf("%-*s%s", width, name_shown(list->words[i]),
               (i + 1) % per_row == 0 || i + 1 == count ? "\n" : "");
    if (count < list->count)
        printf("and %d more\n", list->count - count);
    fflush(stdout);
}

/* Puts |text| in the place of |word|, which ends at the cursor. */
static bool word_replace(EditLine *edit, const char *word, const char *text)
{
    const size_t characters = mbstowcs(NULL, word, 0);
    if (characters == (size_t)-1 || mbstowcs(NULL, text, 0) == (size_t)-1)
        return false;
    el_deletestr(edit, (int)characters);
    return el_insertstr(edit, text) == 0;
}

static unsigned char key_complete(EditLine *edit, int key)
{
    struct editor *editor = editor_of(edit);
    const LineInfo *info = el_line(edit);
    struct completion completion;
    struct strbuf text = {0};
    unsigned char answer = CC_ERROR;
    char *line = mem_strndup(info->buffer, (size_t)(info->cursor - info->buffer));
    if (!line)
        return CC_ERROR;
    complete(editor->console, line, false, &completion);
    if (completion_text(&completion, &text)) {
        if (word_replace(edit, line + completion.start, strbuf_text(&text)))
            answer = CC_REFRESH;
    } else if (completion.candidates.list.count > 1) {
        candidates_show(&completion.candidates.list);
        answer = CC_REDISPLAY;
    }
    completion_fini(&completion);
    strbuf_fini(&text);
    mem_free(line);
    return answer;
}

/* ---- the editor ---- */

static int terminal_is_able(void)
{
    const char *term = getenv("TERM");
    return isatty(STDIN_FILENO) && isatty(STDOUT_FILENO) && term && *term &&
           !str_equal(term, "dumb");
}

static int editor_prepare(struct editor *editor)
{
    HistEvent event;
    EditLine *edit = editor->edit = el_init("pvm", stdin, stdout, stderr);
    editor->history = history_init();
    if (!edit || !editor->history)
        return -1;
    history(editor->history, &event, H_SETSIZE, HISTORY_LINES_MAX);
    history(editor->history, &event, H_SETUNIQUE, 1);
    el_set(edit, EL_CLIENTDATA, editor);
    el_set(edit, EL_PROMPT, prompt_get);
    el_set(edit, EL_EDITOR, "emacs");
    el_set(edit, EL_SIGNAL, 0);
    el_set(edit, EL_HIST, history, editor->history);
    el_set(edit, EL_GETCFN, edit_getc);
    /* The narrow el_set() copies the two texts and never frees them. */
    el_wset(edit, EL_ADDFN, L"pvm-complete", L"complete the word", key_complete);
    el_set(edit, EL_BIND, "^I", "pvm-complete", NULL);
    el_set(edit, EL_BIND, "^R", "em-inc-search-prev", NULL);
    el_source(edit, NULL);
    return 0;
}

struct editor *editor_create(struct console *console, const char *prompt)
{
    if (!terminal_is_able())
        return NULL;
    setlocale(LC_CTYPE, "");
    struct editor *editor = mem_calloc(1, sizeof(*editor));
    if (!editor)
        return NULL;
    editor->console = console;
    editor->prompt = prompt;
    if (editor_prepare(editor)) {
        editor_destroy(editor);
        return NULL;
    }
    return editor;
}

void editor_destroy(struct editor *editor)
{
    if (!editor)
        return;
    if (editor->edit)
        el_end(editor->edit);
    if (editor->history)
        history_end(editor->history);
    mem_free(editor->line);
    mem_free(editor);
}

enum wait_result editor_line(struct editor *editor, const char **line)
{
    int count = 0;
    HistEvent event;
    editor->result = WAIT_IDLE;
    fflush(stdout);
    size_update(editor);
    /* libedit prepares the terminal only after the prompt; keys typed between would echo twice. */
    el_set(editor->edit, EL_PREP_TERM, 1);
    const char *text = el_gets(editor->edit, &count);
    if (!text || count <= 0) {
        /* Ctrl-D also yields no line, although the last wait returned a key. */
        if (editor->result == WAIT_READABLE)
            editor->result = WAIT_IDLE;
        if (editor->result != WAIT_IDLE)
            printf("\n");
        return editor->result;
    }
    mem_free(editor->line);
    const size_t length = strcspn(text, "\n");
    editor->line = mem_strndup(text, length);
    if (!editor->line)
        return WAIT_LOST;
    if (length > strspn(editor->line, " \t"))
        history(editor->history, &event, H_ENTER, editor->line);
    *line = editor->line;
    return WAIT_READABLE;
}
