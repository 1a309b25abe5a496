/* SPDX-License-Identifier: BSD-3-Clause */
/* Compiles the files of page/ into the program. */
#include "web/page_files.h"

#include "base/check.h"
#include "base/str.h"

static const unsigned char index_html[] = {
#embed "page/index.html"
};
static const unsigned char page_css[] = {
#embed "page/page.css"
};
static const unsigned char actions_js[] = {
#embed "page/actions.js"
};
static const unsigned char calls_js[] = {
#embed "page/calls.js"
};
static const unsigned char chart_js[] = {
#embed "page/chart.js"
};
static const unsigned char dom_js[] = {
#embed "page/dom.js"
};
static const unsigned char jobs_js[] = {
#embed "page/jobs.js"
};
static const unsigned char log_js[] = {
#embed "page/log.js"
};
static const unsigned char machine_js[] = {
#embed "page/machine.js"
};
static const unsigned char page_js[] = {
#embed "page/page.js"
};
static const unsigned char panel_js[] = {
#embed "page/panel.js"
};
static const unsigned char problems_js[] = {
#embed "page/problems.js"
};
static const unsigned char ranks_js[] = {
#embed "page/ranks.js"
};
static const unsigned char runs_js[] = {
#embed "page/runs.js"
};
static const unsigned char store_js[] = {
#embed "page/store.js"
};
static const unsigned char tasks_js[] = {
#embed "page/tasks.js"
};
static const unsigned char time_js[] = {
#embed "page/time.js"
};
static const unsigned char traffic_js[] = {
#embed "page/traffic.js"
};

static constexpr char HTML[] = "text/html; charset=utf-8";
static constexpr char STYLE[] = "text/css; charset=utf-8";
static constexpr char SCRIPT[] = "text/javascript; charset=utf-8";

static const struct page_file files[] = {
    {"/", HTML, index_html, sizeof(index_html)},
    {"/page.css", STYLE, page_css, sizeof(page_css)},
    {"/actions.js", SCRIPT, actions_js, sizeof(actions_js)},
    {"/calls.js", SCRIPT, calls_js, sizeof(calls_js)},
    {"/chart.js", SCRIPT, chart_js, sizeof(chart_js)},
    {"/dom.js", SCRIPT, dom_js, sizeof(dom_js)},
    {"/jobs.js", SCRIPT, jobs_js, sizeof(jobs_js)},
    {"/log.js", SCRIPT, log_js, sizeof(log_js)},
    {"/machine.js", SCRIPT, machine_js, sizeof(machine_js)},
    {"/page.js", SCRIPT, page_js, sizeof(page_js)},
    {"/panel.js", SCRIPT, panel_js, sizeof(panel_js)},
    {"/problems.js", SCRIPT, problems_js, sizeof(problems_js)},
    {"/ranks.js", SCRIPT, ranks_js, sizeof(ranks_js)},
    {"/runs.js", SCRIPT, runs_js, sizeof(runs_js)},
    {"/store.js", SCRIPT, store_js, sizeof(store_js)},
    {"/tasks.js", SCRIPT, tasks_js, sizeof(tasks_js)},
    {"/time.js", SCRIPT, time_js, sizeof(time_js)},
    {"/traffic.js", SCRIPT, traffic_js, sizeof(traffic_js)},
};

const struct page_file *page_files_find(const char *path)
{
    for (size_t i = 0; i < ARRAY_LEN(files); i++)
        if (str_equal(files[i].path, path))
            return &files[i];
    return nullptr;
}
