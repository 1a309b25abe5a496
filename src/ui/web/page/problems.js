// SPDX-License-Identifier: BSD-3-Clause
// The list "Needs a look", the title that names the worst, and the teams. The rules are in
// src/ui/health.
import {dismiss, taskButtons} from "./actions.js";
import {button, byId, counted, element, setText, update} from "./dom.js";
import {openJob, openPanel} from "./panel.js";
import {ago, livingHosts, livingTasks, store} from "./store.js";

const SPEAK_EVERY_MS = 10000;
let spokenMs = -Infinity;

const hasEnded = () => store.last.joined && store.last.over > 0;

/** @param {Problem} problem */
function buttonsOf({kind, key, tasks, run}) {
  const kept = store.runs.get(run || ""), hide = button("dismiss", () => dismiss(key));
  if (kept) {
    const last = kind === "failed jobs" ? kept.run.failures.slice(-1) : [];
    return [...last.map(job => button("last failure", () => openJob(kept.id, job))),
      ...kept.ended && kind !== "resting host" ? [hide] : []];
  }
  if (kind === "lost host") return [hide];
  if (kind === "failed tasks") return [button("output", () => openPanel(tasks[0])), hide];
  return tasks.length ? taskButtons(tasks) : [];
}

/** The worst problem, and the failed jobs of the current runs. */
function troubleOf() {
  const {problems: [worst], failed_jobs: failed} = store.last;
  return [worst && worst.kind !== "failed jobs" && worst.title,
    failed && `${counted(failed, "job")} failed`].filter(Boolean).join(", ");
}

/** @param {string} trouble "" if all is well */
function drawTitle(trouble) {
  const size = !store.last.joined ? ["no daemon on this host"]
    : [counted(livingHosts().length, "host"), counted(livingTasks().length, "task")];
  const summary = [store.last.name, ...size, ""].join(" · ");
  const verdict = trouble || "all well";
  setText(byId("summary"), summary);
  setText(byId("verdict"), verdict);
  byId("verdict").className = trouble && "bad";
  document.title = summary + verdict;
  if (performance.now() < spokenMs + SPEAK_EVERY_MS) return;
  spokenMs = performance.now();
  setText(byId("spoken"), hasEnded() ? `${summary}ended` : document.title);
}

const describeMember = (/** @type {string} */ tid, /** @type {number} */ seat) =>
  `${seat} on ${(store.tasks.get(tid) || {host: "no host"}).host} (${tid})`;

function drawTeams() {
  const {teams} = store.last;
  byId("teams").hidden = !teams.length;
  update(byId("teams-list"), teams.flatMap(({state, text, members, committed, stored}) => [
    element("p", text, ["recovering", "failed"].includes(state) ? {class: "bad"} : {}),
    element("p", [`Members: ${members.split(" ").map(describeMember).join(", ")}`,
      committed && `Last commit: ${ago(store.last.now - committed)}`,
      stored && `Last checkpoint: ${ago(store.last.now - stored)}`].filter(Boolean).join(". "),
    {class: "dim"}),
  ]));
}

export function drawProblems() {
  drawTeams();
  const {problems, problem_count: count} = store.last;
  const items = problems.map(problem => element("li", [
    element("p", [element("strong", problem.title)]),
    ...problem.text.split("\n").map(line => element("p", line)),
    element("div", buttonsOf(problem), {class: "bar"})], {class: "bad"}));
  if (count > problems.length) items.push(element("li", `and ${count - problems.length} more`));
  update(byId("problems"), items.length ? items : [element("li", "Nothing.", {class: "dim"})]);
  if (byId("notice").textContent) drawTitle("not connected");
  else if (!hasEnded()) drawTitle(troubleOf());
  else drawTitle([`machine ended ${ago(store.last.over)}`, troubleOf()].filter(Boolean).join(", "));
}
